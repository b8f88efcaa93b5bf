import type { Stream } from './dice.ts';
import { MS } from './settings.ts';
import type { World } from './world.ts';

/** The time budget of one turn. */
export const WHOLE_TURN_MS = 8;

/** The clock of one machine. It may run fast or slow, and jump within a turn as on an overloaded CPU. */
export class HostClock {
  /** Its speed; 1 is exact. */
  readonly rate: number;
  /** The total time that its processes have worked on commands. */
  workedMs = 0;
  readonly #world: World;
  readonly #startMs: number;
  readonly #slowness: Stream;
  /** The total time that slow turns have added to this clock. */
  #lateMs = 0;
  /** The time until which its process was busy. */
  #workedUntilMs = 0;

  constructor(world: World, id: string, hostIndex: number, rate: number) {
    this.#world = world;
    this.rate = rate;
    this.#startMs = 1_000 * (hostIndex + 1);
    this.#slowness = world.dice.of('slow turns', id);
  }

  /** Reads the clock, which may make the current turn a slow one. */
  read(): number {
    const { slowTurns } = this.#world.mesh.weather;
    if (slowTurns > 0 && this.#slowness.chance(slowTurns)) this.#lateMs += WHOLE_TURN_MS;
    return this.nowMs;
  }

  /** Lets time pass while the process applies a command. */
  work(ms: number): void {
    this.#workedUntilMs = this.nowMs + ms;
    this.workedMs += ms;
  }

  /** The most time that can have passed within turns, in total. */
  get addedMs(): number {
    return this.workedMs + this.#lateMs;
  }

  /** The simulated microseconds until this clock shows `ms`. */
  usUntil(ms: number): number {
    return (Math.max(1, ms - this.nowMs) * MS) / this.rate;
  }

  /** The time on this clock. Unlike `read`, this has no effect on the run. */
  get nowMs(): number {
    const nowMs = Math.floor((this.#world.nowUs / MS) * this.rate) + this.#startMs + this.#lateMs;
    return Math.max(nowMs, this.#workedUntilMs);
  }
}

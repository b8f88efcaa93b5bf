import { DAY_MS } from '../../../src/base/units.ts';
import { MS } from './settings.ts';
import type { World } from './world.ts';

/** The wall clocks start at 08:00 UTC on a day in January. */
const START_MS = 1_800_000_000_000;
const SHORT_DAY_MS = 240;
const CHECK_EVERY_MS = 15;

/** The true wall-clock time. It can be sped up, because the faults of a run last only about two seconds. */
export class Calendar {
  readonly #world: World;
  #skippedMs = 0;

  constructor(world: World) {
    this.#world = world;
  }

  get nowMs(): number {
    return START_MS + Math.floor(this.#world.nowUs / MS) + this.#skippedMs;
  }

  /** Leaders look for due timers often. Until the faults end, a day is only the moments around 08:00. */
  speedUp(): void {
    let day = 0;
    this.#repeat(SHORT_DAY_MS, () => {
      if (!this.#world.isFaultPhase) return;
      day += 1;
      this.#skippedMs += START_MS + day * DAY_MS - SHORT_DAY_MS / 2 - this.nowMs;
    });

    this.#repeat(CHECK_EVERY_MS, () => {
      for (const host of this.#world.hosts)
        if (host.process?.node.core?.role === 'leader')
          host.act(({ service }) => service.nodeCommands.recurring.submitDue('every-second'));
    });
  }

  #repeat(everyMs: number, action: () => void): void {
    this.#world.in(everyMs * MS, () => {
      action();
      this.#repeat(everyMs, action);
    });
  }
}

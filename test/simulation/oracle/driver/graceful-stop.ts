/*
 * Checks a graceful stop. It ends within its three phases, whatever the other nodes do. If no phase has timed
 * out, the node has ended its incarnation, so that its clients are logged out at once.
 */

import type { DriverCheck, Watched } from './driver-check.ts';
import type { Notices } from './notices.ts';

const STOPS = 'A Node Stops Gracefully, Or In Time';
/** A stopping node hands over, lets its commands settle, and ends its incarnation. */
const PHASES = 3;

export class GracefulStop implements DriverCheck {
  readonly #watched: Watched;
  readonly #notices: Notices;
  #beganAtTick: number | null = null;
  /** A stop ends before its turn applies entries, so it goes by the state after the turn before. */
  #hadIncarnation = false;

  constructor(watched: Watched, notices: Notices) {
    this.#watched = watched;
    this.#notices = notices;
  }

  /** The node is told to stop, perhaps not for the first time. */
  onStop(): void {
    this.#beganAtTick ??= this.#watched.ticks;
  }

  afterTurn(): void {
    const hadIncarnation = this.#hadIncarnation;
    this.#hadIncarnation = this.#notices.incarnation !== null;
    if (this.#beganAtTick === null) return;

    const { process, settings, counts } = this.#watched;
    const ticks = this.#watched.ticks - this.#beganAtTick;
    if (!process.node.stopped) {
      if (ticks >= PHASES * settings.stopPhaseTicks)
        this.#watched.fail(STOPS, `still runs after ${ticks} ticks`);
      return;
    }

    if (ticks >= settings.stopPhaseTicks) return;
    if (hadIncarnation) this.#watched.fail(STOPS, `stops after ${ticks} ticks, with a live incarnation`);
    counts.cleanStops += 1;
  }
}

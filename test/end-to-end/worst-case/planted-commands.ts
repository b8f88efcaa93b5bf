/*
 * Lines with which longest-turn.deep.test.ts controls its node. The chat itself refuses them as invalid.
 *
 * - `planted|speed|N` makes the clock run N times as fast.
 * - `planted|PAUSE|N` does N units of work in small pieces, with that kind of pause between them.
 */

import { Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { countEntries } from '../../../src/base/work.ts';
import type { Clock } from './counted-turns.ts';

const PIECE_UNITS = 100;

const PAUSES: Readonly<Record<string, () => Promise<unknown> | undefined>> = {
  none: () => undefined,
  promise: () => Promise.resolve(),
  tick: () => new Promise((resolve) => process.nextTick(resolve)),
  turn: () => nextTurn(),
};

async function work(pause: string, units: number): Promise<void> {
  for (let done = 0; done < units; done += PIECE_UNITS) {
    countEntries(PIECE_UNITS);
    const paused = PAUSES[pause]!();
    if (paused !== undefined) await paused;
  }
}

/** Runs each planted line that a socket of this process receives, before the socket's listeners get it. */
export function plantCommands(clock: Clock): void {
  const emit = Reflect.get(Socket.prototype, 'emit') as (event: string, ...args: unknown[]) => boolean;
  Object.assign(Socket.prototype, {
    emit(this: Socket, event: string, ...args: unknown[]): boolean {
      const [bytes] = args;
      const isShort = event === 'data' && Buffer.isBuffer(bytes) && bytes.length < 64;
      const [, word, number] = (isShort && /planted\|(\w+)\|(\d+)/.exec(bytes.toString())) || [];
      if (word === 'speed') clock.speed = Number(number);
      if (word === undefined || word === 'speed') return emit.call(this, event, ...args);
      void work(word, Number(number)).then(() => emit.call(this, event, ...args));
      return true;
    },
  });
}

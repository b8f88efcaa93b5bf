/*
 * Checks what the real machine stores and lists for timers. The comparison of results with the model shows
 * that no message is missing, and `settle.ts` that no timer stays due.
 */

import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { accountIndex } from '../../../src/chat/ids.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';
import type { ReferenceTimers } from './reference-timers.ts';

export class TimerChecks {
  readonly #machine: ChatMachine;
  readonly #trueTimeMs: () => number;
  /** The occurrences that have stored a message or a notice of their failure. */
  readonly #fired = new Set<string>();

  constructor(machine: ChatMachine, trueTimeMs: () => number) {
    this.#machine = machine;
    this.#trueTimeMs = trueTimeMs;
  }

  /** Call this before the model applies the command. `lines`: how many the machine has stored for it. */
  checkFire(model: ReferenceTimers, body: Extract<CommandBody, { kind: 'fire' }>, lines: number): void {
    if (lines === 0) return;
    const timer = model.find(body.account, body.number);
    const name = `item ${body.number} of account ${body.account}`;
    if (timer === undefined || timer.status === 'cancelled')
      throw new BrokenInvariant('A Cancelled Timer Stores Nothing', `${name} stored a message`);

    // Each request has a new text, so the owner's retry of a failure counts as another occurrence.
    const occurrence = `${name}, "${timer.text}" at ${iso(body.timing.dueMs)}`;
    if (lines > 1 || this.#fired.has(occurrence))
      throw new BrokenInvariant('An Occurrence Stores One Message', `${occurrence} stored a second one`);
    this.#fired.add(occurrence);

    const earlyMs = timer.dueMs - this.#trueTimeMs();
    if (earlyMs > 0) throw new BrokenInvariant('No Timer Fires Early', `${name} was ${earlyMs} ms early`);
  }

  /** Checks that Later lists the model's timers, with their texts and failures. */
  checkLists(model: ReferenceTimers): void {
    for (const account of new Set(model.all.map(({ owner }) => owner.index))) {
      const listed = (this.#machine.conversations().later(accountIndex(account)) ?? []).map((it) =>
        [it.number, it.status, it.due ?? iso(0), it.text, it.reason, it.failed].join(' '),
      );
      const expected = model
        .of(account)
        .map(({ number, status, dueMs, text, failure }) =>
          [number, status, iso(dueMs), text, failure?.reason, failure && iso(failure.dueMs)].join(' '),
        );

      if (listed.join() !== expected.join())
        throw new BrokenInvariant(
          'Later Lists What Is Not Sent',
          `account ${account} has\n${listed.join('\n')}\nand the model says\n${expected.join('\n')}`,
        );
    }
  }
}

const iso = (timeMs: number): string => new Date(timeMs).toISOString();

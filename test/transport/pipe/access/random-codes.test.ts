/*
 * Sends right, wrong and used codes at the edges of their window and of each delay. The earlier requests and
 * their replies alone decide what the next reply must be.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { HOUR_MS } from '../../../../src/base/units.ts';
import { FLOOR } from '../../../../src/chat/version-table.ts';
import { Dice } from '../../../chat/privacy/dice.ts';
import { assertCovering } from '../../../support/assert-covering.ts';
import { SEED, STEP_MS } from '../../../support/authenticator.ts';
import { Situations } from '../../../support/generated-runs.ts';
import { NEXT } from '../../../support/next-rules.ts';
import { randomRuns } from '../../../support/test-depth.ts';
import { ANN, GuardedChat, NEW_SEED } from './guarded-chat.ts';

/** The delay after each wrong code in a row. All further ones get an hour. */
const DELAYS_MS = [0, 0, 0, 0, 30, 60, 120, 240, 480, 960, 1_920].map((seconds) => seconds * 1_000);
const situations = new Situations<string>('an hour', 'otp code-used', 'move-factor ok', 'unenrol ok');

/** What the replies since the last enrolment imply. Codes up to the step `spent` have been used. */
const enrolled = (seed: string, spent: number) => ({ seed, spent, wrong: 0, delayedUntilMs: 0 });

function check(dice: Dice): void {
  const chat = new GuardedChat(dice.pick(FLOOR, NEXT));
  const [caller, isGuessing] = [chat.caller(), dice.oneIn(3)];
  let past: ReturnType<typeof enrolled> | null = null;

  for (let attempts = 0; attempts < 40; attempts += 1) {
    const delayMs = (past?.delayedUntilMs ?? 0) - chat.nowMs;
    const edgeMs = delayMs > 0 ? delayMs : dice.below(3) * STEP_MS - (chat.nowMs % STEP_MS);
    chat.wait(Math.max(0, edgeMs - dice.pick(0, 0, 0, 1, 1, dice.below(STEP_MS))));
    chat.isDateSettled = !dice.oneIn(5);

    // A phone may be one step off. A new one may have the seed of the old one.
    const off = isGuessing && !dice.oneIn(20) ? dice.pick(-2, 2) : dice.pick(-2, -1, 0, 1, 2);
    const newOff = dice.pick(-1, 0, 1);
    const [step, newSeed] = [Math.floor(chat.nowMs / STEP_MS), dice.pick(SEED, NEW_SEED)];
    const newPhone = `${newSeed}|${chat.code(newOff, newSeed)}`;
    if (past === null) {
      caller.must(`enrol|${newPhone}|${ANN}`);
      past = enrolled(newSeed, step + newOff);
      continue;
    }

    const use = dice.pick('otp', 'otp', 'otp', 'unenrol', 'move-factor');
    const fields = [use, chat.code(off, past.seed), ...(use === 'move-factor' ? [newPhone] : []), ANN];
    const reply = caller.ask(fields.join('|'));
    const title = `${use} with a code ${off} steps off at ${chat.nowMs}, after ${JSON.stringify(past)}`;
    situations.note(`${use} ${reply}`);

    if (chat.nowMs < past.delayedUntilMs) {
      expect(reply, title).toBe('codes-delayed');
      expect(caller.reply, title).toContain(`in ${Math.ceil((past.delayedUntilMs - chat.nowMs) / 1_000)} s`);
    } else if (Math.abs(off) > 1) {
      expect(reply, title).toBe('wrong-code');
      past.delayedUntilMs = chat.nowMs + (chat.isDateSettled ? (DELAYS_MS[past.wrong++] ?? HOUR_MS) : 30_000);
      situations.note('an hour', past.wrong > DELAYS_MS.length + 2);
    } else expect(reply, title).toBe(step + off > past.spent ? 'ok' : 'code-used');
    if (reply !== 'ok') continue;

    if (use === 'unenrol') past = null;
    else if (use === 'otp') past = enrolled(past.seed, step + off);
    else past = enrolled(newSeed, step + (newSeed === past.seed ? Math.max(off, newOff) : newOff));
  }
}

it('a second factor accepts each code of its window once, and delays codes after wrong ones', async () => {
  const property = fc.property(fc.noBias(fc.nat()), (seed) => check(new Dice(seed)));
  await assertCovering(property, randomRuns(120), situations.reached);
});

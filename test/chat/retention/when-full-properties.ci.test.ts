/*
 * The three promises of `whenFull=refuse` (docs/reference/limits.md), for generated commands. The properties
 * run one state machine, and rely on its own count of memory.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DAY_MS } from '../../../src/base/units.ts';
import { withoutYielding } from '../../../src/base/work.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { messageId } from '../../../src/chat/ids.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { SPACE_LIMITS, sizeOf, takenOfRest, usageOf } from '../../../src/chat/state/space.ts';
import { removalCommands } from '../../../src/node/history/purge-messages.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { send } from '../harness.ts';
import { NODE, inspectedChat, isSuccess } from '../inspected-chat.ts';
import { finishUpkeep } from '../limit-checker.ts';
import { Dice } from '../privacy/dice.ts';
import { applyStep } from '../random-log.ts';
import { Situations } from '../situations.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { COMMAND_KINDS, themedSteps } from '../themed-steps.ts';
import { FLOOD_KINDS, FloodedChat, USERS } from './flooded-chat.ts';
import { LossChecker } from './loss-checker.ts';

const seeds = fc.noBias(fc.nat());

it('a message or file goes only by a command that deletes it, or by historyDays', async () => {
  const reached = new Situations();
  await reached.assert(
    fc.property(seeds, (seed) => {
      const dice = new Dice(seed);
      const { chat, state } = inspectedChat({
        storedMessages: dice.pick(40, 120),
        stateBytes: dice.pick(75_000, 500_000),
        accounts: 8,
      });
      const steps = themedSteps(chat, state, dice);
      const checker = new LossChecker(state, reached);

      // The stretches under `delete-oldest` leave marks of trimming, and unfinished work.
      for (let at = 0; at < 800; at += 1) {
        if (at % 100 === 0) {
          const body = { kind: 'when-full', mode: dice.oneIn(3) ? 'delete-oldest' : 'refuse' } as const;
          checker.check(body, chat.do(NODE, body));
        }
        if (dice.oneIn(300)) chat.advanceTime(DAY_MS);

        const step = steps.next().value;
        checker.check(step.kind === 'command' ? step.body : null, applyStep(chat, step));
      }
    }),
    randomRuns(180),
    [
      ...COMMAND_KINDS,
      'expired',
      'deleted',
      'own-files-full filesOfSenderMB',
      'file-space-full filesMB',
      'chat-full memoryMB',
      'allowance-used storedMessages',
    ],
  );
});

/** eve sends commands of these kinds, and the usage must stay within the limit. */
function flood(
  flooded: FloodedChat,
  dice: Dice,
  kinds: typeof FLOOD_KINDS,
  count: number,
  reached?: Situations,
): void {
  const { state, limit } = flooded;
  for (let at = 0; at < count; at += 1) {
    const kind = dice.among(kinds)!;
    if (isSuccess(flooded.flood(kind)) && takenOfRest(state, limit) > 0) reached?.add(kind);
    if (usageOf(state, limit) > sizeOf(state, limit)) throw new Error(`${kind} has exceeded ${limit}.`);
  }
}

describe.each(SPACE_LIMITS)('with a small %s', (limit) => {
  it('one user and their webhooks cannot fill the chat for a bystander', async () => {
    const reached = new Situations();
    await reached.assert(
      fc.property(seeds, (seed) => {
        const dice = new Dice(seed);
        const flooded = new FloodedChat(dice, limit);
        flood(flooded, dice, [...FLOOD_KINDS, 'found', 'add', 'hook'], 400);
        flooded.equipFlooder();
        flooded.fill('eve', 'near');

        // A few kinds together can undo each other, and so repeat without end. Then each kind has its turn.
        flood(
          flooded,
          dice,
          Array.from({ length: 10 }, () => dice.among(FLOOD_KINDS)!),
          500,
          reached,
        );
        flooded.fill('eve', 'refused');
        // In reverse order, eve leaves her rooms only after she has used them.
        for (const kind of FLOOD_KINDS.toReversed()) flood(flooded, dice, [kind], 30, reached);
        flooded.fill('eve', 'refused');

        flooded.logIn('eve', 'plain');
        flooded.do('eve', { kind: 'delete', id: 'eve123' });
        finishUpkeep(flooded.state, (body) => flooded.chat.do(NODE, body));
        flood(flooded, dice, ['post'], 30);

        expect(flooded.logIn('ann', 'client')).toMatchObject({ kind: 'logged-in' });
        expect(flooded.do('ann', send('#team', 'hello'))).toMatchObject({ kind: 'done' });
        expect(flooded.do('ann', send('bob', 'hello'))).toMatchObject({ kind: 'sent' });
        expect(flooded.upload('ann', 100)).toMatchObject({ kind: 'done' });
      }),
      randomRuns(36),
      ['login', 'read', 'erase', 'leave', 'rank', 'block', 'unhook'],
    );
  });

  it('a full chat can be repaired', async () => {
    await fc.assert(
      fc.property(seeds, (seed) => {
        const dice = new Dice(seed);
        const flooded = new FloodedChat(dice, limit);
        const { chat, state } = flooded;
        const operate = (command: OperatorCommand) =>
          chat.do(NODE, { kind: 'operate', operator: 'root', command });

        flooded.upload('ann', 1);
        const message = state.lastMessage;
        flooded.do('eve', { kind: 'react', message, emoji: '👍' });
        flood(flooded, dice, FLOOD_KINDS, 300);
        flooded.equipFlooder();
        for (const name of USERS) flooded.fill(name, 'refused');
        expect(flooded.upload('fay', 1)).toMatchObject({
          why: expect.stringMatching(/-full$/),
          subject: limit,
        });

        // Logging in, reading and backing up work.
        for (const name of USERS) expect(flooded.logIn(name, 'client').kind).toBe('logged-in');
        expect(flooded.do('ann', { kind: 'read', conversation: '#team', message, seen: true }).kind).toBe(
          'done',
        );
        expect(copyOf(chat.machine, NEXT_RULES).recomputeHash()).toBe(chat.machine.stateHash());

        // No deletion takes space. Plain connections are used, because a client's request stores its result.
        const expectNoGrowth = (body: CommandBody, name?: string): void => {
          const before = usageOf(state, limit);
          const wasNearlyFull = takenOfRest(state, limit) > 0;
          const result = name === undefined ? chat.do(NODE, body) : flooded.do(name, body);
          expect(result).not.toMatchObject({ subject: limit });
          if (wasNearlyFull) expect(usageOf(state, limit), body.kind).toBeLessThanOrEqual(before);
        };
        for (const name of USERS) flooded.logIn(name, 'plain');
        expectNoGrowth({ kind: 'unhook', room: '#lair', name: 'lasting' }, 'eve');
        expectNoGrowth({ kind: 'delete', id: 'fay123' }, 'fay');
        for (let at = 1; at <= 80; at += 1)
          expectNoGrowth(
            { kind: dice.pick('erase', 'erase', 'unpin'), message: messageId(message + at) },
            'eve',
          );
        expect(operate({ kind: 'ban', name: 'eve', note: '' }).kind).toBe('ordered');

        // Either a higher limit or a purge ends the refusals.
        if (dice.oneIn(3)) {
          chat.do(NODE, {
            kind: 'limit-chat',
            memoryMB: 2,
            storedMessages: 100_000,
            accounts: null,
            mailboxMessages: null,
          });
          chat.do(NODE, { kind: 'limit-files', file: 1e6, inAll: 1e9, ofSender: 1e9 });
        } else {
          const people = chat.machine.people();
          const { account } = people.byName('eve')!;
          const written = withoutYielding(people.writtenBy({ name: 'eve', room: '#team', sinceMs: 0 }));
          for (const body of removalCommands(account, written, { last: state.lastMessage }))
            expectNoGrowth(body);

          for (const { waiting, received } of withoutYielding(
            people.writtenBy({ storedBy: account, sinceMs: 0 }),
          ))
            expectNoGrowth({
              kind: 'purge-step',
              account,
              part: { kind: 'lines', messages: [...waiting, ...received] },
            });
          expect(state.messageMetadata.get(message)?.reactions).toEqual([]);
          expect(usageOf(state, limit)).toBeLessThan(sizeOf(state, limit) / 2);
        }
        expect(flooded.upload('ann', 100).kind).toBe('done');
      }),
      { numRuns: randomRuns(36), endOnFailure: true },
    );
  });
});

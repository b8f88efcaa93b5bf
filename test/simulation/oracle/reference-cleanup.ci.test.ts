/*
 * Compares the chat with the reference model while rooms are abandoned, restored and purged. A simulated
 * cluster reaches these commands only a few times in a run.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { accountIndex, clientKey, conversationIndex } from '../../../src/chat/ids.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { ModelChecker } from '../../chat/conversations/model-checker.ts';
import { send, type TestConnection } from '../../chat/harness.ts';
import { NODE, inspectedChat } from '../../chat/inspected-chat.ts';
import { Dice } from '../../chat/privacy/dice.ts';
import { Situations } from '../../chat/situations.ts';
import { copyOf } from '../../chat/snapshot/snapshot-helpers.ts';
import { NEXT, NEXT_RULES } from '../../support/next-rules.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { checkNothingIsLost } from './full-chat-checks.ts';
import type { ReferenceConversations } from './reference-conversations.ts';

const USERS = ['ann', 'bob', 'eve'];
const LIMITS = { accounts: 20, storedMessages: 10_000, stateBytes: 2 ** 30, outstandingPerClient: 64 };

/** A chat and its model under `whenFull=refuse`. `apply` asserts that both give the same result. */
function refusingChat() {
  const { chat } = inspectedChat(LIMITS);
  const checker = new ModelChecker(chat, LIMITS);
  const { model } = checker;
  const apply = (connection: TestConnection, body: CommandBody, number: number | null = null): void =>
    checker.apply({ kind: 'command', connection, number, body });

  model.upgradeTo(NEXT);
  apply(NODE, { kind: 'when-full', mode: 'refuse' });
  return { chat, checker, model, conversations: model.state.conversations!, apply };
}

const operate = (command: OperatorCommand): CommandBody => ({ kind: 'operate', operator: 'root', command });

function userCommand(dice: Dice, { rooms, lines }: ReferenceConversations): CommandBody {
  const room = dice.among(rooms)?.name ?? '#hall';
  const name = dice.among(USERS)!;
  const message = dice.among([...lines.values()].filter(({ kind }) => kind === 'text'))?.id;
  if (dice.oneIn(4)) return { kind: 'leave', room };
  if (dice.oneIn(4)) return send(dice.oneIn(6) ? name : room, 'x');
  if (dice.oneIn(8) && message !== undefined) return { kind: dice.pick('erase', 'pin'), message };

  return dice.pick<CommandBody[]>(
    { kind: 'found', room: dice.pick('#hall', '#den'), entry: 'open', shows: dice.pick('all', 'joining') },
    { kind: 'join', room },
    { kind: 'add', room, name },
    { kind: dice.pick('add', 'invite', 'remove'), room, name },
    dice.oneIn(3) ? { kind: 'talk', names: USERS } : { kind: 'hook', room, name: 'feed', key: 'k1' },
  );
}

function nodeCommand(dice: Dice, { all, lines, hooks }: ReferenceConversations): CommandBody {
  const name = dice.among(USERS)!;
  const number = dice.among(all.filter(({ status }) => status === 'abandoned'))?.number ?? 1;
  const account = accountIndex(dice.among([...lines.values()])?.sender ?? 0);
  const room = conversationIndex(dice.among(all.filter(({ status }) => status !== 'gone'))?.number ?? 1);
  const bot = accountIndex(hooks.hooks[0]?.bot.index ?? 1);
  const messages = Array.from(lines.values(), ({ id }) => id);
  if (dice.oneIn(20)) return operate({ kind: 'delete', name });

  return dice.pick<CommandBody[]>(
    operate({ kind: 'restore-room', number, name, newName: '' }),
    operate({ kind: 'restore-room', number, name, newName: dice.pick('#den', '#attic') }),
    operate({ kind: 'delete-room', number }),
    operate({ kind: 'purge', name, sinceMs: 0, accounts: dice.below(2) }),
    { kind: 'post', key: 'k1', text: 'x' },
    { kind: 'purge-step', account, part: { kind: 'webhook', bot } },
    { kind: 'purge-step', account, part: { kind: 'lines', messages } },
    { kind: 'purge-step', account, part: { kind: 'room', room } },
  );
}

it('purges, and commands for abandoned rooms, leave the lines and views of the reference model', async () => {
  const reached = new Situations();
  await reached.assert(
    fc.property(fc.noBias(fc.nat()), (seed) => {
      const dice = new Dice(seed);
      const { chat, checker, model, conversations, apply } = refusingChat();
      const users = USERS.map((name) => ({ name, connection: chat.connect() }));

      for (let at = 1; at <= 400; at += 1) {
        const { name, connection } = dice.among(users)!;
        const exists = model.state.names.includes(name);
        if (!exists) apply(connection, { kind: 'create', name, passwordHash: null });
        else if (dice.oneIn(5)) apply(NODE, nodeCommand(dice, conversations));
        else apply(connection, userCommand(dice, conversations));

        checkNothingIsLost(conversations, chat.machine);
        if (at % 20 === 0) checker.compareViews();
      }

      expect(copyOf(chat.machine, NEXT_RULES).recomputeHash()).toBe(chat.machine.stateHash());
      for (const [effect, count] of Object.entries(model.state.cleanup!.counts))
        if (count > 0) reached.add(effect);
    }),
    randomRuns(120),
    ['restoredRooms', 'deletedRooms', 'fullPurges', 'purgedLines', 'purgedWebhooks', 'purgedRooms'],
  );
});

it.each([
  { results: 32, isExpired: false },
  { results: 33, isExpired: true },
])('a purge treats a client with $results results as the reference model does', ({ results, isExpired }) => {
  const { chat, checker, apply } = refusingChat();
  const eve = chat.connect();
  apply(eve, { kind: 'hello', client: clientKey('c1'), floor: 1 });
  apply(eve, { kind: 'create', name: 'eve', passwordHash: null }, 1);
  for (let number = 2; number <= results; number += 1) apply(eve, send('nobody', 'x'), number);

  apply(NODE, operate({ kind: 'purge', name: 'eve', sinceMs: 0, accounts: 1 }));
  apply(eve, send('nobody', 'x'), results + 1);

  expect(checker.outcomes.has('expired')).toBe(isExpired);
});

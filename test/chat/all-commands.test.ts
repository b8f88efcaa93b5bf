import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { ByteWriter } from '../../src/chat/bytes/byte-writer.ts';
import { ChatMachine } from '../../src/chat/chat-machine.ts';
import { encodeCommand } from '../../src/chat/command-codec.ts';
import { LOGGED } from '../../src/chat/commands/index.ts';
import { recomputeBytes } from '../../src/chat/state/chat-state.ts';
import { AuditEntry, Invitation } from '../../src/chat/state/people.ts';
import { Setting } from '../../src/chat/state/settings-and-hooks.ts';
import { connectionNumber } from '../../src/chat/ids.ts';
import type { CommittedCommand } from '../../src/base/ordered-log.ts';
import { seededRandom } from '../../src/raft/core/random.ts';
import { NEXT, NEXT_RULES } from '../support/next-rules.ts';
import { randomRuns } from '../support/random-runs.ts';
import { AllCommands } from './all-commands.ts';
import { Chat, lyingIn, n1 } from './harness.ts';
import { take, type Step } from './random-log.ts';
import { copyOf } from './snapshot/carry.ts';

const SMALL = {
  mailboxMessages: 30,
  storedMessages: 400,
  accounts: 8,
  clientsPerAccount: 3,
  clientsWithoutAccount: 3,
  outstandingPerClient: 50,
  stateBytes: 500_000,
};
const STEPS = 800;
const BY_NODES = new Set(LOGGED.flatMap(({ kind, by }) => (by === 'node' ? [kind] : [])));

/** Fails unless hash and size are those of what is in the state. */
function checkSums(machine: ChatMachine): void {
  expect(machine.recomputeHash()).toBe(machine.stateHash());
  expect(recomputeBytes(machine.freeze())).toBe(machine.room().usedBytes);
}

/** The same command with a few other bytes: whatever it is then, no replica may stop for it. */
function damaged(chat: Chat, step: Step, random: ReturnType<typeof seededRandom>): CommittedCommand | null {
  if (step.kind !== 'command' || random.below(4) > 0) return null;
  const { node, number } = step.seat;
  const bytes = encodeCommand({ connection: connectionNumber(number), request: null, body: step.body });
  for (let left = 1 + random.below(3); left > 0; left -= 1)
    bytes[2 + random.below(bytes.length - 2)] =
      [0, 1, 2, 127, 128, 255, random.below(256)][random.below(7)] ?? 0;
  const incarnation = chat.incarnations.get(node) ?? 0;
  return { index: 0, node, incarnation, clusterTimeMs: chat.nowMs, ...lyingIn(bytes) };
}

const NODE = { node: n1, number: 0 };

/** Takes back what was imported, and deletes all accounts. What is left of conversations goes step by step. */
function deleteEverybody(chat: Chat): void {
  const origins = chat.machine
    .whole()
    .facts()
    .rooms.map(({ origin }) => origin);
  chat.do(NODE, { kind: 'unbring', by: 'root', from: '', origins: origins.filter((it) => it !== '') });
  for (const name of chat.names())
    chat.do(NODE, { kind: 'operate', by: 'root', order: { kind: 'delete', name } });
  for (let at = 0; at < SMALL.storedMessages; at += 1) {
    chat.do(NODE, { kind: 'depart' });
    chat.do(NODE, { kind: 'trim' });
  }
}

/** Kinds of records that belong to the chat, and to nobody in it. */
const OF_THE_CHAT: readonly number[] = [Setting.item, AuditEntry.item, Invitation.item];

function leftIn(machine: ChatMachine) {
  const { conversations, tables } = machine.freeze();
  const writer = new ByteWriter();
  const kinds = tables.flatMap((table) => Array.from(table.writeItems(writer), () => writer.view()[0] ?? 0));
  const { accounts, messages } = machine.counts();
  return {
    accounts,
    messages,
    conversations: [...conversations.table.values()].length,
    records: kinds.filter((kind) => !OF_THE_CHAT.includes(kind)),
  };
}

it('all commands together come to the same on every replica, by whatever way it got there, and leave nothing behind', () => {
  fc.assert(
    fc.property(fc.nat(), (seed) => {
      const random = seededRandom(seed);
      const chat = new Chat(SMALL, new ChatMachine({ rules: NEXT_RULES }));
      let other = new Chat(SMALL, new ChatMachine({ rules: NEXT_RULES }));
      const commands = new AllCommands(chat, random, BY_NODES);
      const [first, last] = [random.below(100), 100 + random.below(200)];
      for (let at = 0; at < STEPS; at += 1) {
        const version = at === first ? 1 + random.below(NEXT - 1) : at === last ? NEXT : 0;
        for (const { machine } of [chat, other]) machine.behaviourChanged(version);
        const step = commands.next();
        const result = take(chat, step);
        expect(take(other, step), JSON.stringify(step)).toEqual(result);
        expect(other.machine.stateHash(), JSON.stringify(step)).toBe(chat.machine.stateHash());
        const odd = damaged(chat, step, random);
        if (odd !== null) {
          const what = Buffer.from(odd.bytes).toString('hex');
          expect(other.machine.apply(odd), what).toEqual(chat.machine.apply(odd));
          expect(other.machine.stateHash(), what).toBe(chat.machine.stateHash());
        }
        if (random.below(100) > 0) continue;
        checkSums(chat.machine);
        // From here on, the other one is a node that was given a snapshot.
        other = chat.with(copyOf(chat.machine, NEXT_RULES));
        expect(other.machine.room()).toEqual(chat.machine.room());
        expect(other.machine.counts()).toEqual(chat.machine.counts());
        if (random.below(4) > 0) continue;
        for (const { machine } of [chat, other]) {
          machine.expireClients();
          machine.skipMessageNumbers(100);
          machine.suspendIntegrations();
        }
        expect(other.machine.stateHash()).toBe(chat.machine.stateHash());
      }
      checkSums(chat.machine);
      deleteEverybody(chat);
      checkSums(chat.machine);
      expect(leftIn(chat.machine)).toEqual({ accounts: 0, messages: 0, conversations: 0, records: [] });
    }),
    { numRuns: randomRuns(60), endOnFailure: true },
  );
});

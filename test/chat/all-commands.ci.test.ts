/*
 * Fuzzes two replicas of the chat's state machine with commands of every kind, corrupted commands and
 * snapshots, and compares their results and state hashes.
 *
 * The rules that decide commands have numbered versions, and `behaviourChanged(n)` upgrades to version n.
 * `NEXT` is the last version, which may be unreleased. Each run upgrades twice, at random steps. At the other
 * steps it passes 0, which changes nothing.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { ByteWriter } from '../../src/chat/bytes/byte-writer.ts';
import { ChatMachine } from '../../src/chat/chat-machine.ts';
import { encodeCommand } from '../../src/chat/command-codec.ts';
import { LOGGED_COMMANDS } from '../../src/chat/commands/index.ts';
import { recomputeBytes } from '../../src/chat/state/chat-state.ts';
import { AuditEntry, Invitation } from '../../src/chat/state/people.ts';
import { Setting } from '../../src/chat/state/settings-and-hooks.ts';
import { SPENT_FOR_MS } from '../../src/chat/state/spent-uploads.ts';
import { connectionNumber } from '../../src/chat/ids.ts';
import type { CommittedCommand } from '../../src/base/ordered-log.ts';
import { seededRandom } from '../../src/raft/core/random.ts';
import { NEXT, NEXT_RULES } from '../support/next-rules.ts';
import { randomRuns } from '../support/test-depth.ts';
import { AllCommands } from './all-commands.ts';
import { Chat, byteRange, n1 } from './harness.ts';
import { applyStep, type Step } from './random-log.ts';
import { copyOf } from './snapshot/snapshot-helpers.ts';
import { expectEqual } from '../support/expect-equal.ts';

const SMALL_LIMITS = {
  mailboxMessages: 30,
  storedMessages: 400,
  accounts: 8,
  clientsPerAccount: 3,
  clientsWithoutAccount: 3,
  outstandingPerClient: 50,
  stateBytes: 500_000,
};
const STEPS = 800;
const NODE_COMMANDS = new Set(
  LOGGED_COMMANDS.flatMap(({ kind, sender }) => (sender === 'node' ? [kind] : [])),
);

/** Asserts that the incrementally maintained hash and size equal the recomputed ones. */
function expectHashAndSize(machine: ChatMachine): void {
  expect(machine.recomputeHash()).toBe(machine.stateHash());
  expect(recomputeBytes(machine.freeze())).toBe(machine.memoryUse().usedBytes);
}

/**
 * For one command in four, returns a copy with a few corrupted bytes, which must not crash a replica.
 * Otherwise returns null.
 */
function maybeCorrupted(
  chat: Chat,
  step: Step,
  random: ReturnType<typeof seededRandom>,
): CommittedCommand | null {
  if (step.kind !== 'command' || random.below(4) > 0) return null;
  const { node, number } = step.connection;
  const bytes = encodeCommand({ connection: connectionNumber(number), request: null, body: step.body });
  // The first two bytes, the format and the command's code, stay intact. Boundary values are preferred.
  for (let left = 1 + random.below(3); left > 0; left -= 1)
    bytes[2 + random.below(bytes.length - 2)] =
      [0, 1, 2, 127, 128, 255, random.below(256)][random.below(7)] ?? 0;
  const incarnation = chat.incarnations.get(node) ?? 0;
  return { index: 0, node, incarnation, clusterTimeMs: chat.nowMs, ...byteRange(bytes) };
}

/** Connection number 0 stands for the node itself, which submits operator and maintenance commands. */
const NODE = { node: n1, number: 0 };

/**
 * Undoes all imports (`unbring`), deletes all accounts, and runs the incremental cleanup commands (`depart`
 * and `trim`) until nothing is left to do.
 */
function deleteAllAccounts(chat: Chat): void {
  const origins = chat.machine
    .exportViews()
    .facts()
    .rooms.map(({ origin }) => origin);
  chat.do(NODE, {
    kind: 'unbring',
    operator: 'root',
    from: '',
    origins: origins.filter((origin) => origin !== ''),
  });
  for (const name of chat.names())
    chat.do(NODE, { kind: 'operate', operator: 'root', command: { kind: 'delete', name } });
  // The IDs of an account's uploads stay until their tickets have expired.
  chat.advanceTime(SPENT_FOR_MS + 60_000);
  for (let at = 0; at < SMALL_LIMITS.storedMessages; at += 1) {
    chat.do(NODE, { kind: 'depart' });
    chat.do(NODE, { kind: 'trim' });
  }
}

/** Kinds of records that belong to no account, and so survive the deletion of all accounts. */
const GLOBAL_RECORD_KINDS: readonly number[] = [Setting.item, AuditEntry.item, Invitation.item];

/** Counts the data that is left in the state. The first byte of a serialized record is its kind. */
function remainingData(machine: ChatMachine) {
  const { conversations, tables } = machine.freeze();
  const writer = new ByteWriter();
  const kinds = tables.flatMap((table) => Array.from(table.writeItems(writer), () => writer.view()[0] ?? 0));
  const { accounts, messages } = machine.counts();
  return {
    accounts,
    messages,
    conversations: [...conversations.table.values()].length,
    records: kinds.filter((kind) => !GLOBAL_RECORD_KINDS.includes(kind)),
  };
}

it('replicas agree on random commands, and deleting all accounts leaves no data', () => {
  fc.assert(
    fc.property(fc.nat(), (seed) => {
      const random = seededRandom(seed);
      const chat = new Chat(SMALL_LIMITS, new ChatMachine({ rules: NEXT_RULES }));
      let replica = new Chat(SMALL_LIMITS, new ChatMachine({ rules: NEXT_RULES }));
      const commands = new AllCommands(chat, random, NODE_COMMANDS);
      const [firstUpgradeStep, lastUpgradeStep] = [random.below(100), 100 + random.below(200)];

      for (let at = 0; at < STEPS; at += 1) {
        const version =
          at === firstUpgradeStep ? 1 + random.below(NEXT - 1) : at === lastUpgradeStep ? NEXT : 0;
        for (const { machine } of [chat, replica]) machine.behaviourChanged(version);

        // Both replicas apply the same step, and sometimes a corrupted copy of it.
        const step = commands.next();
        const result = applyStep(chat, step);
        expectEqual(applyStep(replica, step), result, JSON.stringify(step));
        expectEqual(replica.machine.stateHash(), chat.machine.stateHash(), JSON.stringify(step));
        const corrupted = maybeCorrupted(chat, step, random);
        if (corrupted !== null) {
          const hex = Buffer.from(corrupted.bytes).toString('hex');
          expectEqual(replica.machine.apply(corrupted), chat.machine.apply(corrupted), hex);
          expectEqual(replica.machine.stateHash(), chat.machine.stateHash(), hex);
        }

        // About one step in 100 also tests a snapshot.
        if (random.below(100) > 0) continue;
        expectHashAndSize(chat.machine);
        // Replace the second replica with one that is restored from a snapshot.
        replica = chat.withMachine(copyOf(chat.machine, NEXT_RULES));
        expect(replica.machine.memoryUse()).toEqual(chat.machine.memoryUse());
        expect(replica.machine.counts()).toEqual(chat.machine.counts());

        // A quarter of those also make three changes that are not commands.
        if (random.below(4) > 0) continue;
        for (const { machine } of [chat, replica]) {
          machine.expireClients();
          machine.skipMessageNumbers(100);
          machine.suspendIntegrations();
        }
        expect(replica.machine.stateHash()).toBe(chat.machine.stateHash());
      }

      expectHashAndSize(chat.machine);
      deleteAllAccounts(chat);
      expectHashAndSize(chat.machine);
      expect(remainingData(chat.machine)).toEqual({
        accounts: 0,
        messages: 0,
        conversations: 0,
        records: [],
      });
    }),
    { numRuns: randomRuns(60), endOnFailure: true },
  );
});

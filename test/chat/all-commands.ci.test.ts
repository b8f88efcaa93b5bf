/*
 * Fuzzes two replicas of the chat's state machine with commands of every kind, corrupted commands and
 * snapshots, and compares their results and state hashes. Two further properties play such commands while
 * limits change, and while personal values are traced.
 *
 * `NEXT` is the last version of the rules, which may be unreleased. Each run upgrades twice, at random steps.
 * At the other steps it passes 0 to `behaviourChanged`, which changes nothing.
 *
 * Each kind of command must succeed, and each kind of record must pass through a snapshot. `limit-checker.ts`
 * checks that the upkeep deletes what exceeds a limit, and `personal-values.ts` gives each traced value a
 * marker. `belongings.ts` checks that a ban and the like end all that an account has. The word `Exempt`
 * marks each exception, with its reason.
 *
 * A deleted personal value must be in neither the snapshot nor the administrators' lists, in any case of its
 * letters. One email address is tried in several fields and spellings. `test/chat/bounds` overflows the fixed
 * bounds, and `test/chat/caches` compares the caches' meters with the real heap.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { Alarm } from '../../src/chat/state/alarms.ts';
import { DAY_MS } from '../../src/base/units.ts';
import { ByteWriter } from '../../src/chat/bytes/byte-writer.ts';
import type { ChatMachine } from '../../src/chat/chat-machine.ts';
import { encodeCommand } from '../../src/chat/command-codec.ts';
import type { CommandBody } from '../../src/chat/commands/index.ts';
import { ChatState, recomputeBytes } from '../../src/chat/state/chat-state.ts';
import { AuditEntry, Invitation, Person } from '../../src/chat/state/people.ts';
import { Setting } from '../../src/chat/state/settings-and-hooks.ts';
import { RESERVED_DAYS } from '../../src/chat/state/reserved-names.ts';
import { connectionNumber } from '../../src/chat/ids.ts';
import type { CommittedCommand } from '../../src/base/ordered-log.ts';
import { NEXT, NEXT_RULES } from '../support/next-rules.ts';
import { randomRuns } from '../support/test-depth.ts';
import { kindOf } from './all-commands.ts';
import { byteRange, type Chat } from './harness.ts';
import { NODE, inspectedChat, isSuccess } from './inspected-chat.ts';
import { LimitChecker } from './limit-checker.ts';
import { PersonalValues } from './personal-values.ts';
import { Dice } from './privacy/dice.ts';
import { Situations } from './situations.ts';
import { COMMAND_KINDS, themedSteps } from './themed-steps.ts';
import { applyStep, type Step } from './random-log.ts';
import { copyOf } from './snapshot/snapshot-helpers.ts';
import { expectEqual } from '../support/expect-equal.ts';
import { abandonedRoomsOf } from './cleanup-makers.ts';
import { watchFactors } from './random-factors.ts';
import { BELONGING_SITUATIONS, watchBelongings } from './belongings.ts';
import { checkGuests } from './guest-invariants.ts';

const SMALL_LIMITS = {
  mailboxMessages: 30,
  storedMessages: 400,
  accounts: 8,
  clientsPerAccount: 3,
  clientsWithoutAccount: 3,
  outstandingPerClient: 50,
  stateBytes: 500_000,
};
const STEPS = 1_000;
const seeds = fc.noBias(fc.nat());

/** Asserts that the incrementally maintained hash and size equal the recomputed ones. */
function expectHashAndSize(machine: ChatMachine): void {
  expect(machine.recomputeHash()).toBe(machine.stateHash());
  expect(recomputeBytes(machine.freeze())).toBe(machine.memoryUse().usedBytes);
}

/**
 * For one command in four, returns a copy with a few corrupted bytes, which must not crash a replica.
 * Otherwise returns null.
 */
function maybeCorrupted(chat: Chat, step: Step, random: Dice): CommittedCommand | null {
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

/**
 * Undoes all imports (`unbring`), deletes all accounts and abandoned rooms, and runs the incremental cleanup
 * commands (`depart` and `trim`) until nothing is left to do.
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
  for (let at = 0; at < SMALL_LIMITS.storedMessages; at += 1) {
    chat.do(NODE, { kind: 'depart' });
    for (const number of abandonedRoomsOf(chat))
      chat.do(NODE, { kind: 'operate', operator: 'root', command: { kind: 'delete-room', number } });
    chat.do(NODE, { kind: 'trim' });
  }

  // Reserved names, and the IDs of an account's uploads, stay until they have expired.
  expect(chat.machine.counts().messages).toBe(0);
  chat.advanceTime((RESERVED_DAYS + 1) * DAY_MS);
  do chat.do(NODE, { kind: 'trim' });
  while (chat.machine.conversations().needsTrimming);
}

/** Kinds of records that belong to no account, and so survive the deletion of all accounts. */
const GLOBAL_RECORD_KINDS: readonly number[] = [Setting.item, AuditEntry.item, Invitation.item, Alarm.item];

/** The kind of each record in the state's tables, which is the first byte of its serialized form. */
function recordKinds(machine: ChatMachine): readonly number[] {
  const writer = new ByteWriter();
  return machine
    .freeze()
    .tables.flatMap((table) => Array.from(table.writeItems(writer), () => writer.view()[0] ?? 0));
}

/** Counts the data that is left in the state, apart from the built-in account and its `Person`. */
function remainingData(machine: ChatMachine) {
  const { conversations, people } = machine.freeze();
  const { accounts, messages } = machine.counts();
  const builtIn = people.builtInAccount === 0 ? 0 : 1;
  const records = recordKinds(machine).filter((kind) => !GLOBAL_RECORD_KINDS.includes(kind));
  return {
    accounts: accounts - builtIn,
    messages,
    conversations: [...conversations.table.values()].length,
    records: records.toSpliced(records.indexOf(Person.item), builtIn),
  };
}

it('replicas agree on random commands, and deleting all accounts leaves no data', async () => {
  const reached = new Situations();
  await reached.assert(
    fc.property(seeds, (seed) => {
      const random = new Dice(seed);
      const { chat, state } = inspectedChat(SMALL_LIMITS, 1);
      let replica = inspectedChat(SMALL_LIMITS, 1).chat;
      const steps = themedSteps(chat, state, random);
      const acceptedCodes = new Map<number, number>();
      const [firstUpgradeStep, lastUpgradeStep] = [random.below(100), 100 + random.below(200)];

      for (let at = 0; at < STEPS; at += 1) {
        const version =
          at === firstUpgradeStep ? 1 + random.below(NEXT - 1) : at === lastUpgradeStep ? NEXT : 0;
        for (const { machine } of [chat, replica]) machine.behaviourChanged(version);

        // Both replicas apply the same step, and sometimes a corrupted copy of it.
        const step = steps.next().value;
        const checkFactors = watchFactors(chat, state, step, acceptedCodes);
        const checkBelongings = watchBelongings(chat, state, step, reached);
        const result = applyStep(chat, step);
        if (isSuccess(result)) checkBelongings();
        if (checkFactors()) reached.add('a login with a code');
        if (checkGuests(state)) reached.add('a guest in a room');
        expectEqual(applyStep(replica, step), result, JSON.stringify(step));
        expectEqual(replica.machine.stateHash(), chat.machine.stateHash(), JSON.stringify(step));
        if (step.kind === 'command' && isSuccess(result)) reached.add(kindOf(step.body));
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
        for (const kind of recordKinds(replica.machine)) reached.add(`restored record ${kind}`);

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
    randomRuns(240),
    [
      'a login with a code',
      'a guest in a room',
      ...COMMAND_KINDS,
      ...BELONGING_SITUATIONS,
      ...new ChatState().tables.types.map(({ item }) => `restored record ${item}`),
    ],
  );
});

it('every object stays within the limits while they change', async () => {
  const reached = new Situations();
  await reached.assert(
    fc.property(seeds, (seed) => {
      const dice = new Dice(seed);
      const { chat, state } = inspectedChat(SMALL_LIMITS);
      const steps = themedSteps(chat, state, dice);
      const checker = new LimitChecker(state, reached);

      const submit = (body: CommandBody): void => {
        chat.do(NODE, body);
        checker.checkGrowth(body.kind);
      };
      const configure = (historyLines: number): void => {
        const sizes = { rooms: dice.pick(2, 20), roomMembers: dice.pick(2, 9), historyDays: dice.pick(1, 9) };
        submit({ kind: 'configure', limits: { ...state.conversations.limits, ...sizes, historyLines } });
      };

      for (let at = 0; at < STEPS; at += 1) {
        const step = steps.next().value;
        applyStep(chat, step);
        checker.checkGrowth(JSON.stringify(step));
        if (!dice.oneIn(60)) continue;

        // Exempt: a conversation that undelivered messages have made too long is shortened only by its next
        // lines, or by a lower limit. So `historyLines` is lowered before each check.
        configure(100);
        configure(dice.pick(2, 5, 40));
        if (dice.oneIn(2)) configure(dice.pick(2, 5, 40));
        submit({ kind: 'limit-files', file: 25, inAll: dice.pick(25, 100), ofSender: 40 });
        submit({
          kind: 'limit-chat',
          memoryMB: null,
          storedMessages: state.messages.live + dice.pick(10, 200),
          accounts: null,
          mailboxMessages: dice.pick(2, 30),
        });
        checker.checkUpkeep(submit);
      }
    }),
    randomRuns(240),
    [
      ...['accounts', 'mailboxMessages', 'clientsPerAccount', 'rooms', 'roomMembers'].map((it) => `at ${it}`),
      ...['rooms', 'roomMembers', 'historyLines', 'historyDays', 'filesMB', 'storedMessages'].map(
        (it) => `above ${it}`,
      ),
    ],
  );
});

/** Each kind of personal value, and the commands that must have ended one. */
const ENDINGS: Readonly<Record<string, readonly string[]>> = {
  text: ['edit', 'edit-post', 'erase', 'unsay', 'delete-before', 'send'],
  file: ['edit', 'erase', 'unsay', 'delete-before'],
  name: ['profile', 'operate delete'],
  status: ['profile'],
  away: ['profile'],
  hours: ['profile'],
  picture: ['picture', 'operate remove-picture', 'operate delete'],
  address: ['mail', 'set-mail', 'operate address', 'delete', 'operate delete'],
  invitee: ['register', 'operate revoke', 'operate invite-team'],
  'audit note': ['operate delete'],
  password: ['change-password', 'choose-password', 'operate reset', 'operate delete'],
  'app password': [
    'app',
    'unapp',
    'change-password',
    'sign-out',
    'operate log-out',
    'operate ban',
    'operate delete',
  ],
  subscription: ['push', 'unpush', 'end-push', 'operate log-out', 'operate ban', 'operate delete'],
  'login code': ['make-pass', 'login', 'operate log-out'],
  'ban reason': ['operate unban', 'operate delete'],
  'login.secret': ['operate login'],
};

it("a personal value that should be gone is in neither the snapshot nor the administrators' lists", async () => {
  const reached = new Situations();
  await reached.assert(
    fc.property(seeds, (seed) => {
      const { chat, state } = inspectedChat(SMALL_LIMITS);
      const dice = new Dice(seed);
      const steps = themedSteps(chat, state, dice);
      const values = new PersonalValues(chat, state, dice, reached);

      for (let at = 0; at < STEPS; at += 1) values.apply(steps.next().value);
    }),
    randomRuns(240),
    [
      ...Object.entries(ENDINGS).flatMap(([what, kinds]) => kinds.map((kind) => `${what} by ${kind}`)),
      'a marker in the snapshot',
      "a marker in the administrators' lists",
    ],
  );
});

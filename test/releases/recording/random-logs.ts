/* Random logs with commands of every kind, under limits that are small enough to be reached. */

import { LOGGED_COMMANDS, type CommandBody } from '../../../src/chat/commands/index.ts';
import { clientKey, connectionNumber } from '../../../src/chat/ids.ts';
import { OPERATOR_COMMANDS } from '../../../src/chat/operator/index.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import { VERSION_WITH } from '../../../src/chat/version-table.ts';
import { Chat, logout, type TestConnection } from '../../chat/harness.ts';
import { NODE } from '../../chat/inspected-chat.ts';
import { Dice } from '../../chat/privacy/dice.ts';
import { applyStep, type Submission } from '../../chat/random-log.ts';
import { themedSteps } from '../../chat/themed-steps.ts';
import type { Log } from '../recorded-logs.ts';
import { LogWriter } from './log-writer.ts';
import { ScriptedChat } from './scripted-chat.ts';

const SMALL_LIMITS: ChatLimits = {
  mailboxMessages: 30,
  storedMessages: 400,
  accounts: 8,
  clientsPerAccount: 3,
  clientsWithoutAccount: 3,
  outstandingPerClient: 50,
  stateBytes: 500_000,
};

/** Each of the two nodes takes 20,000 of these bytes. */
const TIGHT_LIMITS: ChatLimits = {
  mailboxMessages: 5,
  storedMessages: 40,
  accounts: 5,
  clientsPerAccount: 2,
  clientsWithoutAccount: 2,
  outstandingPerClient: 20,
  stateBytes: 70_000,
};

/** A part of a log under one version. */
interface Stretch {
  readonly version: number;
  readonly steps: number;
}

/** Returns the random logs that end under this version. */
export function randomLogs(version: number): readonly Log[] {
  const earlier = Array.from({ length: version - 1 }, (_, at) => ({ version: at + 1, steps: 100 }));
  const previous = { version: Math.max(1, version - 1), steps: 600 };
  const first = { version: Math.ceil(version / 3), steps: 400 };

  const plans: readonly [title: string, ChatLimits, readonly Stretch[]][] = [
    ['random commands', SMALL_LIMITS, [{ version, steps: 2_000 }]],
    ['random commands at tight limits', TIGHT_LIMITS, [{ version, steps: 1_000 }]],
    ['random commands after an upgrade', SMALL_LIMITS, [previous, { version, steps: 800 }]],
    ['random commands after skipped versions', TIGHT_LIMITS, [first, { version, steps: 400 }]],
    ['random commands under every version', SMALL_LIMITS, [...earlier, { version, steps: 400 }]],
  ];
  const logs = plans.map(([title, limits, stretches], at) => ({
    title,
    entries: play(new Dice(100 * version + at), limits, stretches),
  }));
  return [...logs, { title: 'random talk of four users', entries: playTalk(new Dice(version), version) }];
}

/** Among all kinds of commands, those of one room or one message rarely meet. Here, they nearly always do. */
function playTalk(dice: Dice, version: number): Log['entries'] {
  const limits = { mailboxMessages: 40, storedMessages: 300 };
  const chat = new ScriptedChat(Math.max(1, version - 1), version, limits);
  chat.limit({ rooms: 3, roomMembers: 3, roomsOfAccount: 2, blocked: 1, historyLines: 25 });

  const name = (): string => dice.pick('ann', 'ben', 'cem', 'dan');
  const room = (): string => dice.pick('#hall', '#hall', '#den', '#den', '#nook', '#attic');
  const message = (): number => Math.max(1, chat.lastMessage - dice.below(8));
  const lines: readonly (() => string)[] = [
    () => `3|${room()}|hi`,
    () => `3|${dice.pick(room(), name())}|hello @ann`,
    () => `create|${room()}${dice.pick('', '|all', '|invited')}`,
    () => `${dice.pick('join', 'join', 'join', 'leave')}|${room()}`,
    () => `${dice.pick('invite', 'invite', 'add', 'remove')}|${room()}|${name()}`,
    () => `rank|${room()}|${name()}|${dice.pick('operator', 'operator', 'member', 'banned', 'none')}`,
    () => `${dice.pick('edit', 'edit', 'reply')}|${message()}|changed`,
    () => `${dice.pick('delete', 'delete', 'pin', 'unpin')}|${message()}`,
    () => dice.pick(`block|${name()}`, `unblock|${name()}`, `unblock|${name()}`, `4|${name()}123`),
  ];

  for (let step = 0; step < 1_200; step += 1) {
    if (step === 300) chat.upgrade();
    chat.type(name(), dice.among(lines)!());
  }
  return chat.machine.entries;
}

function play(dice: Dice, limits: ChatLimits, stretches: readonly Stretch[]): Log['entries'] {
  const machine = new LogWriter();
  const chat = new Chat(limits, { machine, version: 1 });
  chat.do(NODE, logout);
  const steps = themedSteps(chat, machine.state, dice);

  for (const { version, steps: count } of stretches) {
    machine.behaviourChanged(version);

    for (const end = machine.entries.length + count; machine.entries.length < end;) {
      machine.claimsNextVersion = dice.oneIn(10);
      const step = steps.next().value;

      // Most commands are unknown to an early version. A few of those suffice.
      if (step.kind !== 'command') applyStep(chat, step);
      else if (versionOf(step.body) <= version + 1 || dice.oneIn(20)) submit(chat, dice, step);
    }
  }
  return machine.entries;
}

function versionOf(body: CommandBody): number {
  if (body.kind === 'operate') return OPERATOR_COMMANDS[body.command.kind].sinceVersion;
  return LOGGED_COMMANDS.find(({ kind }) => kind === body.kind)!.sinceVersion;
}

/** Prefers clients to plain connections, because their results are stored, and so are part of the hash. */
function submit(chat: Chat, dice: Dice, { connection, number, body }: Submission): void {
  const isNew = connection.number !== 0 && chat.view(connection) === undefined;
  const greets = isNew && !body.kind.startsWith('hello') && !dice.oneIn(4);
  if (greets) {
    const isDevice = chat.machine.rulesVersion >= VERSION_WITH.devices && !dice.oneIn(3);
    const client = clientKey(`${connection.node} ${connection.number}`);
    chat.do(connection, { kind: isDevice ? 'hello-device' : 'hello', client, floor: 1 });
  }

  const requestNumber = greets ? 1 : number;
  if (requestNumber === null) {
    chat.do(connection, body);
    return;
  }

  // A short fingerprint keeps the log small. Half of the reused numbers conflict, and half are repeats.
  const result = chat.doNumbered(connection, requestNumber, body, dice.pick('a', 'b'));
  if (result.kind === 'too-many-outstanding') raiseFloor(chat, connection);
}

/** Confirms all results of the connection's client. */
function raiseFloor(chat: Chat, connection: TestConnection): void {
  const client = chat.machine.clientAt(connection.node, connectionNumber(connection.number))!;
  const { next, receivedUpTo } = chat.machine.client(client)!;
  chat.do(connection, { kind: receivedUpTo === null ? 'hello' : 'hello-device', client, floor: next });
}

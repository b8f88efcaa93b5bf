import { describe, expect, it } from 'vitest';
import { ByteReader } from '../../src/chat/bytes/byte-reader.ts';
import { COMMANDS, LOGGED, QUESTIONS, type CommandBody } from '../../src/chat/commands/index.ts';
import type { Command, CommandExtension } from '../../src/chat/rules/command.ts';
import { commandWordOf } from '../../src/chat/schema/line.ts';
import { ORDERS, order, type Order } from '../../src/chat/operator/index.ts';
import { AUDIT_KINDS } from '../../src/chat/state/people.ts';
import { ChatMachine } from '../../src/chat/chat-machine.ts';
import { seededRandom } from '../../src/raft/core/random.ts';
import { NEXT_RULES } from '../support/next-rules.ts';
import { PipeHarness } from '../transport/pipe/pipe-harness.ts';
import { Chat, loggedIn, n1, type Seat } from './harness.ts';

/*
 * While nodes of an earlier release are in the cluster, it goes by the rules that they know. They cannot read what a later version brings, and change nothing; so
 * nothing may come of it elsewhere. All of this is taken from the declarations: a new command, order or word is here as soon as it is declared.
 */

/** Clusters that are upgraded node by node go by this version or a later one. */
const OLDEST = 4;

const COMMANDS_IN_LOG = LOGGED as readonly unknown[] as readonly Command<CommandBody>[];

/** The value that these bytes stand for; null if they stand for none. */
function valueIn<Value>(read: (reader: ByteReader) => Value, bytes: readonly number[]): Value | null {
  const reader = new ByteReader();
  reader.open(Uint8Array.from(bytes));
  try {
    return read(reader);
  } catch {
    return null;
  }
}

const MAX_BYTES = 64;

/** The same with as many zeros behind them as it takes. */
function withZeros<Value>(read: (reader: ByteReader) => Value, bytes: readonly number[] = []): Value {
  const value = valueIn(read, bytes);
  if (value !== null) return value;
  if (bytes.length === MAX_BYTES) throw new Error('Zeros stand for nothing here: find another example.');
  return withZeros(read, [...bytes, 0]);
}

/** Some command of this kind: whatever it is, a node that knows only the version before cannot read it. */
const someOf = ({ codec }: Command<CommandBody>): CommandBody => withZeros((reader) => codec.read(reader));

const TRIES = 200_000;

/** A command with something that is newer than the command itself. */
function newerOf({ kind, codec }: Command<CommandBody>, newer: CommandExtension<CommandBody>): CommandBody {
  const random = seededRandom(1);
  for (let i = 0; i < TRIES; i += 1) {
    // Mostly zeros, so that the later fields of long commands are reached.
    const bytes = Array.from({ length: 1 + random.below(16) }, () =>
      random.below(2) === 0 ? 0 : random.below(10),
    );
    // A later field ends its command, and needs the code of that field before it.
    for (const end of [[], [2, 1], [3, 1, 97]]) {
      const body = valueIn((reader) => codec.read(reader), [...bytes, ...end]);
      if (body !== null && newer.isIn(body)) return body;
    }
  }
  throw new Error(`No bytes were found that stand for what is new in ${kind}.`);
}

const orderOf = (kind: Order['kind']): CommandBody => ({
  kind: 'operate',
  by: 'root',
  order: withZeros((reader) => order.read(reader), [AUDIT_KINDS.indexOf(kind)]),
});

const isByNode = (kind: string): boolean =>
  COMMANDS_IN_LOG.some((it) => it.kind === kind && it.by === 'node');

/** What came with a version of the rules, and with which. */
type News = readonly [since: number, what: string, body: CommandBody];

const NEWS: readonly News[] = [
  ...COMMANDS_IN_LOG.filter(({ since }) => since > OLDEST).map((it): News => [
    it.since,
    `the command ${it.kind}`,
    someOf(it),
  ]),
  ...Object.values(ORDERS)
    .filter(({ since }) => since > OLDEST)
    .map(({ since, kind }): News => [since, `the order ${kind}`, orderOf(kind)]),
  ...COMMANDS_IN_LOG.flatMap((it) =>
    it.newer
      .filter(({ since }) => since > OLDEST)
      .map((newer): News => [newer.since, `what is new in ${it.kind}`, newerOf(it, newer)]),
  ),
];

/** A node with the present program, in a cluster that goes by an earlier version of the rules. */
function mixed(version: number): Chat {
  const chat = new Chat({}, new ChatMachine({ rules: NEXT_RULES }));
  chat.machine.behaviourChanged(version);
  return chat;
}

describe.each(NEWS)('since version %i: %s', (since, _what, body) => {
  const seat = (chat: Chat): Seat =>
    isByNode(body.kind) ? { node: n1, number: 0 } : loggedIn(chat, 'program', 'ann');
  const give = (chat: Chat, at: Seat) =>
    isByNode(body.kind) ? chat.do(at, body) : chat.ask(at, 2, body, 'fingerprint');

  it('comes to nothing while the cluster goes by the version before, and nothing of it is remembered', () => {
    const chat = mixed(since - 1);
    const at = seat(chat);
    const before = chat.machine.stateHash();
    expect(give(chat, at)).toEqual({ kind: 'unreadable' });
    expect(chat.machine.stateHash()).toBe(before);
  });

  it('is known after the upgrade', () => {
    const chat = mixed(since - 1);
    chat.machine.behaviourChanged(since);
    const at = seat(chat);
    expect(give(chat, at).kind).not.toBe('unreadable');
    expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
  });
});

const TYPED = [...COMMANDS, ...QUESTIONS]
  .filter(({ since }) => since > OLDEST)
  .map(({ since, spoken }) => ({ since, line: spoken.line, word: commandWordOf(spoken.line) }));

it.each(TYPED)('a node refuses $line as unknown until the cluster knows it', ({ since, line, word }) => {
  const [before, after] = [since - 1, since].map((version) => {
    const chat = new PipeHarness({}, {}, NEXT_RULES.slice(0, version));
    chat.pass(10);
    const ann = chat.person('ann');
    const hash = chat.cluster.machine.stateHash();
    return { answer: ann.says(line).join('\n'), changed: chat.cluster.machine.stateHash() !== hash };
  });
  expect(before?.answer).toContain(`"${word}" is no command`);
  expect(before?.changed).toBe(false);
  expect(after?.answer).not.toContain('is no command');
});

import { describe, expect, it } from 'vitest';
import { ByteReader } from '../../src/chat/bytes/byte-reader.ts';
import { LOGGED_COMMANDS, type CommandBody } from '../../src/chat/commands/index.ts';
import type { Command, CommandExtension } from '../../src/chat/rules/command.ts';
import {
  OPERATOR_COMMANDS,
  operatorCommandCodec,
  type OperatorCommand,
} from '../../src/chat/operator/index.ts';
import { AUDIT_KINDS } from '../../src/chat/state/people.ts';
import { ChatMachine } from '../../src/chat/chat-machine.ts';
import { seededRandom } from '../../src/raft/core/random.ts';
import { NEXT_RULES } from '../support/next-rules.ts';
import { Chat, loggedInClient, n1, type TestConnection } from './harness.ts';

/*
 * The rules that decide commands have numbered versions. During a rolling upgrade, the cluster uses the
 * version that its oldest nodes know. Those nodes cannot decode newer commands and ignore them, so newer
 * nodes must ignore them too, with the result `unreadable`. Old logs can hold such commands.
 *
 * The cases are generated from the declarations, so a new command, operator command or field is covered
 * automatically. Example commands are made by decoding bytes.
 */

/** The oldest version of the rules that is checked. */
const OLDEST_VERSION = 4;

const COMMANDS_IN_LOG = LOGGED_COMMANDS as readonly unknown[] as readonly Command<CommandBody>[];

/** Decodes the bytes, or returns null if they are invalid. */
function tryDecode<Value>(read: (reader: ByteReader) => Value, bytes: readonly number[]): Value | null {
  const reader = new ByteReader();
  reader.open(Uint8Array.from(bytes));
  try {
    return read(reader);
  } catch {
    return null;
  }
}

const MAX_BYTES = 64;

/** Decodes the bytes after appending as many zeros as they need. */
function decodePadded<Value>(read: (reader: ByteReader) => Value, bytes: readonly number[] = []): Value {
  const value = tryDecode(read, bytes);
  if (value !== null) return value;
  if (bytes.length === MAX_BYTES) throw new Error('Zeros do not decode here. Find another example.');
  return decodePadded(read, [...bytes, 0]);
}

/** An arbitrary command of this kind, decoded from zeros. */
const exampleOf = ({ codec }: Command<CommandBody>): CommandBody =>
  decodePadded((reader) => codec.read(reader));

const TRIES = 200_000;

/** Searches random bytes for a command that uses `extension`, which a later version added to the command. */
function exampleWithExtension(
  { kind, codec }: Command<CommandBody>,
  extension: CommandExtension<CommandBody>,
): CommandBody {
  const random = seededRandom(1);
  for (let i = 0; i < TRIES; i += 1) {
    // Mostly zeros, so that the later fields of long commands are reached.
    const bytes = Array.from({ length: 1 + random.below(16) }, () =>
      random.below(2) === 0 ? 0 : random.below(10),
    );
    // The second byte of `operate` is the code of its operator command, if the operator's name is empty.
    if (kind === 'operate') bytes.splice(0, 2, 0, random.below(AUDIT_KINDS.length));

    // Optional fields come last, each after its code. So also try the endings "field 2 is 1" and "field 3 is
    // the text 'a'".
    for (const ending of [[], [2, 1], [3, 1, 97]]) {
      const body = tryDecode((reader) => codec.read(reader), [...bytes, ...ending]);
      if (body !== null && extension.isUsedBy(body)) return body;
    }
  }
  throw new Error(`Found no bytes that use the extension of ${kind}.`);
}

/** An arbitrary operator command of this kind. Its code is its position in `AUDIT_KINDS`. */
const operatorCommandOf = (kind: OperatorCommand['kind']): CommandBody => ({
  kind: 'operate',
  operator: 'root',
  command: decodePadded((reader) => operatorCommandCodec.read(reader), [AUDIT_KINDS.indexOf(kind)]),
});

const isNodeCommand = (kind: string): boolean =>
  COMMANDS_IN_LOG.some((command) => command.kind === kind && command.sender === 'node');

/** Something that a version of the rules added, with an example command. */
type Addition = readonly [since: number, what: string, body: CommandBody];

const ADDITIONS: readonly Addition[] = [
  ...COMMANDS_IN_LOG.filter(({ sinceVersion }) => sinceVersion > OLDEST_VERSION).map((command): Addition => [
    command.sinceVersion,
    `the command ${command.kind}`,
    exampleOf(command),
  ]),
  ...Object.values(OPERATOR_COMMANDS)
    .filter(({ sinceVersion }) => sinceVersion > OLDEST_VERSION)
    .map(({ sinceVersion, kind }): Addition => [
      sinceVersion,
      `the operator command ${kind}`,
      operatorCommandOf(kind),
    ]),
  ...COMMANDS_IN_LOG.flatMap((command) =>
    command.extensions
      .filter(({ sinceVersion }) => sinceVersion > OLDEST_VERSION)
      .map((extension): Addition => [
        extension.sinceVersion,
        `a new field or value of ${command.kind}`,
        exampleWithExtension(command, extension),
      ]),
  ),
];

/** A chat on the current release, in a cluster that still uses an older version of the rules. */
function chatOnVersion(version: number): Chat {
  const chat = new Chat({}, { version, machine: new ChatMachine({ rules: NEXT_RULES }) });
  return chat;
}

describe.each(ADDITIONS)('added in rules version %i: %s', (since, _what, body) => {
  const senderIn = (chat: Chat): TestConnection =>
    isNodeCommand(body.kind) ? { node: n1, number: 0 } : loggedInClient(chat, 'program', 'ann');
  const submit = (chat: Chat, sender: TestConnection) =>
    // `loggedInClient` has used request number 1.
    isNodeCommand(body.kind) ? chat.do(sender, body) : chat.doNumbered(sender, 2, body, 'fingerprint');

  it('is unreadable under the previous version, and changes nothing', () => {
    const chat = chatOnVersion(since - 1);
    const sender = senderIn(chat);
    const before = chat.machine.stateHash();
    expect(submit(chat, sender)).toEqual({ kind: 'unreadable' });
    expect(chat.machine.stateHash()).toBe(before);
  });

  it('is readable after the upgrade', () => {
    const chat = chatOnVersion(since - 1);
    chat.machine.behaviourChanged(since);
    const sender = senderIn(chat);
    expect(submit(chat, sender).kind).not.toBe('unreadable');
    expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
  });
});

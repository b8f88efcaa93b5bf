import type { Pause } from '../../base/cold-store.ts';
import type { Help, Terminal } from '../decide/command.ts';
import { lineReader, type LineReader } from '../declare/line.ts';
import type { AccountIndex } from '../ids.ts';
import type { Refusal } from '../state/result.ts';
import type { ConversationViews } from './conversation-views.ts';
import type { Line } from './conversation-types.ts';
import { fieldsOf, historyLine } from './lines.ts';

/** Who asks, and from what the node answers. */
export interface Asker {
  /** The present state: after a `yield` it may have changed. */
  readonly views: ConversationViews;
  readonly account: AccountIndex;
  readonly reader: 'program' | 'person';
  /** Whether the kinds of lines carry their flags. */
  readonly wantsFlags?: boolean;
  /** The line with file addresses that can be opened. */
  readonly readable: (line: Line) => Line;
  /** Whether the request is about to time out. An answer that can be continued then returns what it has. */
  readonly isLate: () => boolean;
  /** Whether the connection is to be told who comes and goes. */
  readonly watchPeople: (wanted: 'on' | 'off') => void;
  /** From now on, a device is sent its new entries of Activity. */
  readonly watchActivity: () => void;
}

/** `words`: the last line, for people. `end`: the same for programs, where they decide by it. */
export type Answer =
  | { readonly lines: Iterable<string>; readonly words: string; readonly end?: string }
  | { readonly refused: Refusal; readonly subject: string };

/** What may take more than a millisecond is a generator, which yields about that often: then others have their turn. */
export type Answering = Answer | Generator<Pause, Answer>;

type AnswerTo<Asked> = (asker: Asker, asked: Asked) => Answering;

interface Declared<Asked> {
  /** As it is typed, with the signs of `declare/line.ts` for its parts. */
  readonly line: string;
  /** For a line whose parts those signs cannot describe. */
  readonly read?: LineReader<Asked>;
  /** The version of the rules from which on there is an answer. */
  readonly since: number;
  readonly help: Help;
  readonly terminal: Terminal;
  /** `by-node`: it takes more than the state of the chat, and `transport/pipe/answers.ts` answers it. */
  readonly answer: AnswerTo<Asked> | 'by-node';
}

/** A command that changes nothing: a node answers it from its own copy of the state, and the log never sees it. */
export interface Question<Asked = unknown> {
  readonly kind: string;
  readonly since: number;
  readonly answer: AnswerTo<Asked> | 'by-node';
  readonly spoken: {
    readonly line: string;
    readonly read: LineReader<Asked>;
    readonly help: Help;
    readonly terminal: Terminal;
    readonly about: 'conversations';
  };
}

export function question<const Kind extends string, Asked extends object = object>(
  kind: Kind,
  { line, read = lineReader(line) as LineReader<Asked>, since, help, terminal, answer }: Declared<Asked>,
): Question<{ readonly kind: Kind } & Asked> {
  return {
    kind,
    since,
    answer,
    spoken: {
      line,
      read: read as LineReader<{ readonly kind: Kind } & Asked>,
      help,
      terminal,
      about: 'conversations',
    },
  };
}

export const counted = (count: number, one: string, several = `${one}s`): string =>
  `${count} ${count === 1 ? one : several}`;

/** A line for each, and their number; or why the subject is not shown. */
export const listed = <It>(
  found: readonly It[] | Refusal,
  subject: string,
  lineOf: (it: It) => string,
  ...what: readonly [one: string, several?: string]
): Answer =>
  typeof found === 'string'
    ? { refused: found, subject }
    : { lines: lazily(found, lineOf), words: counted(found.length, ...what) };

/** Names: people read them in one line. */
export const named = (names: readonly string[], what: string, reader: Asker['reader']): Answer =>
  reader === 'person'
    ? { lines: [], words: `${what}: ${names.length === 0 ? 'nobody' : names.join(', ')}` }
    : { lines: names, words: counted(names.length, 'name') };

/** Lines of conversations, with all fields for programs. `where`: whether people are told the conversation, too. */
export const linesFor = (
  { reader, readable, wantsFlags }: Pick<Asker, 'reader' | 'readable' | 'wantsFlags'>,
  lines: readonly Line[],
  where: boolean,
): Iterable<string> =>
  lazily(lines, (line) =>
    reader === 'person' ? historyLine(readable(line), where) : fieldsOf(readable(line), wantsFlags),
  );

/** Each line is made when it is its turn to be written. */
export function* lazily<It>(found: Iterable<It>, lineOf: (it: It) => string): Iterable<string> {
  for (const it of found) yield lineOf(it);
}

import { COMMANDS, QUESTIONS, SPOKEN, type TypedCommand, type TypedQuestion } from '../commands/index.ts';
import { send } from '../commands/send.ts';
import { isFault, wordOf, type Fault, type LineReader } from '../declare/line.ts';
import { refusalText } from '../text/refusals.ts';
import { echo } from '../text/visible-text.ts';
import type { Reply } from './replies.ts';

/** A question about conversations. */
export type Asked = Exclude<TypedQuestion, { readonly kind: 'list' }>;

/** What one line asks for. */
export type Request =
  | TypedCommand
  | Extract<TypedQuestion, { readonly kind: 'list' }>
  /** About conversations. Answered from the node's own copy of the state. */
  | { readonly kind: 'question'; readonly question: Asked }
  | { readonly kind: 'bye' }
  /** The greeting of an IRC client. */
  | { readonly kind: 'irc' }
  | { readonly kind: 'help' }
  /** The client lets its passwords wait for their turn, and wants to be told its place. */
  | { readonly kind: 'queue' }
  /** A device accepts this many more lines. `all`: it wants no gap, however far behind it is. */
  | { readonly kind: 'credit'; readonly lines: number; readonly all: boolean }
  /** The connection wants the flags of lines. */
  | { readonly kind: 'flags' }
  /** A login on a device that the node keeps for the account, as IRC clients cannot keep a client ID. */
  | {
      readonly kind: 'attach';
      readonly id: string;
      /** Empty: the first free device. */
      readonly device: string;
      readonly password: string | null;
    }
  /** `why` is for a person. `asked` tells an attempt at `hello`, whose answer is a notice, from everything else. */
  | {
      readonly kind: 'invalid';
      readonly why: string;
      readonly asked: 'hello' | 'other';
      readonly newer?: Fault['newer'];
    };

/** A line, taken apart. */
export interface ParsedLine {
  readonly tag: string | null;
  /** The line without its tag. */
  readonly command: string;
  readonly request: Request;
}

interface ParseLimits {
  /** Characters of the pattern of `2|pattern`. */
  readonly maxPatternLength: number;
}

type Invalid = Extract<Request, { readonly kind: 'invalid' }>;
type Parser = (rest: string | null) => Request | Fault;

/** Files saved on Windows may begin with this. */
const BYTE_ORDER_MARK = '\u{feff}';
/** The first lines of every IRC client. A person who chats here types none of them. */
const IRC = /^(?:CAP (?:LS|REQ)\b|NICK \S+$|PASS \S+$|USER \S+ \S+ \S+ )/i;

const TAG = /^[A-Za-z0-9_-]{1,64}$/;
const CREDIT = /^(\d{1,9})(\|all)?$/;
const WHOLE_NUMBER = /^[1-9][0-9]*$/;

/** How to read a line, by the word that it begins with. */
const PARSERS: ReadonlyMap<string, Parser> = new Map([
  ...COMMANDS.map(({ kind, spoken }): [string, Parser] => {
    const read = spoken.read as LineReader<object>;
    return [
      wordOf(spoken.line),
      (rest) => {
        const typed = read(rest);
        return isFault(typed) ? typed : ({ kind, ...typed } as Request);
      },
    ];
  }),
  ...QUESTIONS.map(({ kind, spoken }): [string, Parser] => {
    const read = spoken.read as LineReader<object>;
    return [
      wordOf(spoken.line),
      (rest) => {
        const asked = read(rest);
        if (isFault(asked)) return asked;
        const question = { kind, ...asked };
        return (kind === 'list' ? question : { kind: 'question', question }) as Request;
      },
    ];
  }),
]);

/** Takes a line apart: its tag, if it has one, and what it asks for. Total: what cannot be understood is an `invalid` request. */
export const parseLine = (read: string, limits: ParseLimits): ParsedLine => {
  const line = read.startsWith(BYTE_ORDER_MARK) ? read.slice(1) : read;
  if (!line.startsWith('#')) return { tag: null, command: line, request: parseCommand(line, limits) };
  const tag = tagOf(line);
  if (tag === null) {
    const request = invalid('a tag is # and 1 to 64 of A-Z a-z 0-9 _ - and a |, as in #7|2');
    return { tag: null, command: line, request };
  }
  const command = line.slice(tag.length + 2);
  return { tag, command, request: parseCommand(command, limits) };
};

/** The result for a line that could not be decoded. Its first bytes are known, so that the error can carry its tag. */
export const unreadableLine = (head: string, why: string): ParsedLine => ({
  tag: tagOf(head),
  command: '',
  request: invalid(why),
});

/** The number that a client's tag is, or null: a whole number from 1, written plainly. */
export const commandNumber = (tag: string): number | null => {
  if (!WHOLE_NUMBER.test(tag)) return null;
  const number = Number(tag);
  return Number.isSafeInteger(number) ? number : null;
};

const tagOf = (line: string): string | null => {
  const bar = line.indexOf('|');
  if (bar === -1 || !line.startsWith('#')) return null;
  const tag = line.slice(1, bar);
  return TAG.test(tag) ? tag : null;
};

const parseCommand = (command: string, { maxPatternLength }: ParseLimits): Request => {
  // Nearly every line is one of these.
  if (command.startsWith('3|')) {
    const typed = send.spoken.read(command.slice(2));
    return isFault(typed) ? invalid(typed.fault) : { kind: 'send', to: typed.to, text: typed.text };
  }
  const bar = command.indexOf('|');
  const word = (bar === -1 ? command : command.slice(0, bar)).trim();
  const rest = bar === -1 ? null : command.slice(bar + 1);
  if (word === '')
    return invalid(rest === null ? 'the line is empty' : 'the command is missing before the first |');
  const parse = PARSERS.get(word.toLowerCase());
  // A lone `hello` comes from a person who greets, not from a program.
  if (parse === undefined || (word === 'hello' && rest === null)) return parseOther(word, rest);
  const request = parse(rest);
  if (isFault(request)) {
    const { fault: why, newer } = request;
    return { ...invalid(why, word === 'hello' ? 'hello' : 'other'), ...(newer && { newer }) };
  }
  return request.kind === 'list' && (request.pattern?.length ?? 0) > maxPatternLength
    ? invalid(`the pattern is longer than ${maxPatternLength} characters`)
    : request;
};

/** Reads commands for the connection itself, and rejects unknown ones. */
const parseOther = (word: string, rest: string | null): Request => {
  const lower = word.toLowerCase();
  switch (lower) {
    case 'bye':
    case 'quit':
    case 'exit':
      return rest === null ? { kind: 'bye' } : invalid(`${lower} stands alone`);
    case 'help':
    case '/help':
    case '?':
      return { kind: 'help' };
    case 'queue':
      return rest?.trim() === 'on' ? { kind: 'queue' } : invalid('queue is written queue|on');
    case 'flags':
      return rest?.trim() === 'on' ? { kind: 'flags' } : noCommand(word);
    case 'credit': {
      const [, lines, all] = CREDIT.exec(rest ?? '') ?? [];
      return lines === undefined
        ? invalid('credit takes a number of lines, as in credit|1000 or credit|1000|all')
        : { kind: 'credit', lines: Number(lines), all: all !== undefined };
    }
    default:
      return rest === null && IRC.test(word) ? { kind: 'irc' } : noCommand(word);
  }
};

/** The reply to an unknown command. */
export const noCommand = (word: string): Invalid =>
  invalid(refusalText('no-command', { subject: echo(word) }));

const invalid = (why: string, asked: 'hello' | 'other' = 'other'): Invalid => ({
  kind: 'invalid',
  why,
  asked,
});

/** The column of what is typed is at least so wide. */
const TYPED = 20;

const HELP = new Map<number, Reply>();

/** The commands for people, by a version of the rules. No line of it can be taken for a message, which begins with a name and a colon. */
export function helpFor(version: number): Reply {
  const reply = HELP.get(version) ?? writeHelp(version);
  HELP.set(version, reply);
  return reply;
}

function writeHelp(version: number): Reply {
  const rows = SPOKEN.flatMap(({ since, spoken: { line, help }, ...it }) => [
    ...(since <= version && typeof help === 'string' ? [{ line, help }] : []),
    ...('newer' in it ? it.newer.flatMap((newer) => (newer.since <= version ? (newer.row ?? []) : [])) : []),
  ]);
  const width = Math.max(TYPED, ...rows.map(({ line }) => line.length + 2));
  return {
    code: 'ok',
    before: rows.map(({ line, help }) => `${line.padEnd(width)}${help}`),
    text: `${'bye'.padEnd(width)}log off`,
    facts: null,
  };
}

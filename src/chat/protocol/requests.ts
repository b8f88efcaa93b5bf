/*
 * Parses a line of the pipe protocol (docs/reference/protocol.md), such as `#7|3|ann|hello`, into a request.
 * A line has an optional tag (`#7`), which the reply repeats, a command word (`3`, which sends a message),
 * and arguments. Commands and queries declare their own parsers. `OTHER_WORDS` declares all other words.
 *
 * The end of the file builds the reply to `help`. It depends on the version of the rules, which is the
 * feature level that the cluster runs.
 */

import { parsePositive, parseWhole } from '../../base/whole-number.ts';
import {
  COMMANDS,
  QUERIES,
  PROTOCOL_REQUESTS,
  type ParsedCommand,
  type ParsedQuery,
} from '../commands/index.ts';
import { CLIENT_ID } from '../commands/delivery/hello.ts';
import { send } from '../commands/messages/send.ts';
import { fault, isFault, commandWordOf, firstField, type Fault, type LineReader } from '../schema/line.ts';
import { refusalText } from '../text/refusals.ts';
import { quoteInput } from '../text/visible-text.ts';
import type { Feature } from '../version-table.ts';
import type { Reply } from './replies.ts';
import { SIGN_IN_FORMS } from './sign-in-forms.ts';

/** A query (a read-only request) about conversations. */
export type ConversationQuery = Exclude<ParsedQuery, { readonly kind: 'list' }>;

/** The request in one line of the pipe protocol (docs/reference/protocol.md). */
export type Request =
  | ParsedCommand
  | Extract<ParsedQuery, { readonly kind: 'list' }>
  /** A read-only request about conversations. It is answered from the node's own copy of the state. */
  | { readonly kind: 'query'; readonly query: ConversationQuery }
  | { readonly kind: 'bye' }
  /** The greeting of an IRC client. */
  | { readonly kind: 'irc' }
  | { readonly kind: 'help' }
  /** The client opts in to having its password checks queued, and is then sent its position in the queue. */
  | { readonly kind: 'queue' }
  /**
   * Flow control for a device, a client that receives the history lines of all its conversations. It accepts
   * this many more lines. With `all`, none are skipped, however far behind it is.
   */
  | { readonly kind: 'credit'; readonly lines: number; readonly all: boolean }
  /** Requests that history lines include their flags field. */
  | { readonly kind: 'flags' }
  /** Names the account as which the client of the next `hello` should be logged in. */
  | { readonly kind: 'expect'; readonly id: string }
  /** Names the program, for the label that the next `hello` gives its client. */
  | { readonly kind: 'agent'; readonly name: string }
  /** Names the previous ID of the client of the next `hello`. */
  | { readonly kind: 'replaces'; readonly clientId: string }
  /** Starts or ends the beats, by which a client notices that its node has gone silent. */
  | { readonly kind: 'beats'; readonly isOn: boolean }
  /** Checks whether another node responds to this one. */
  | { readonly kind: 'reach'; readonly node: string }
  /** Checks the password of the account that is logged in, which can count as a recent sign-in. */
  | { readonly kind: 'verify'; readonly password: string | null }
  /**
   * Logs in to the account `id` as one of the devices that the node manages for it, because IRC clients
   * cannot store a client ID of their own.
   */
  | {
      readonly kind: 'attach';
      readonly id: string;
      /** The device to use. Empty selects the first free one. */
      readonly device: string;
      readonly password: string | null;
    }
  /**
   * A malformed request. `why` is the error for the user. `asked` is `hello` for a failed handshake, whose
   * reply has another format.
   */
  | { readonly kind: 'invalid'; readonly why: string; readonly asked: 'hello' | 'other' };

/** A parsed request line. */
export interface ParsedLine {
  readonly tag: string | null;
  /** The line without its tag. */
  readonly command: string;
  readonly request: Request;
}

interface ParseLimits {
  /** The longest pattern in `2|pattern`, in characters. */
  readonly maxPatternLength: number;
}

type Invalid = Extract<Request, { readonly kind: 'invalid' }>;
/**
 * Parses `rest`, the text after the command word and its `|`. It is null if the line has no `|`. A parser
 * returns null to refuse the line as an unknown command, without a usage.
 */
type Parser = (rest: string | null) => Request | Fault | null;

/** A word of the protocol that is neither a command nor a query. */
interface OtherWord {
  /** The word, and a placeholder for each argument. The floods and the fuzzer build their lines from it. */
  readonly syntax: string;
  /** Set if it needs a feature above the floor. A node refuses it by the extension of its command. */
  readonly feature?: Feature;
  readonly parse: Parser;
}

/** Files saved on Windows may begin with this. */
const BYTE_ORDER_MARK = '\u{feff}';
/** The first lines that IRC clients send. Users of this protocol type none of them. */
const IRC_GREETING = /^(?:CAP (?:LS|REQ)\b|NICK \S+$|PASS \S+$|USER \S+ \S+ \S+ )/i;

const TAG = /^[A-Za-z0-9_-]{1,64}$/;
/** The arguments of `credit`: `1000` or `1000|all`. */
const CREDIT = /^(\d{1,9})(\|all)?$/;

/** The words of the commands that may follow the prefix `seen`. */
const AFTER_SEEN: ReadonlySet<string> = new Set(['3', 'reply', 'comment', 'files']);

/** Parses `seen|17|3|ann|hello`. It is a prefix, because a message's text takes the rest of its line. */
const parseSeen: Parser = (rest) => {
  const [digits, command] = firstField(rest);
  const [word, args] = firstField(command);
  const seenUpTo = parseWhole(digits);
  const parse = AFTER_SEEN.has(word.toLowerCase()) ? PARSERS.get(word.toLowerCase()) : undefined;
  if (seenUpTo === null || parse === undefined)
    return fault(
      'seen takes a message number or 0, then 3, reply, comment or files, as in seen|17|3|to|text',
    );

  const request = parse(args);
  return request === null || isFault(request) ? request : ({ ...request, seenUpTo } as Request);
};

const parseCredit: Parser = (rest) => {
  const [, count = '', all] = CREDIT.exec(rest ?? '') ?? [];
  const lines = parseWhole(count, { notation: 'padded' });
  if (lines === null) return fault('credit takes a number of lines, as in credit|1000 or credit|1000|all');
  return { kind: 'credit', lines, all: all !== undefined };
};

const parseBeats: Parser = (rest) => {
  const value = rest?.trim();
  return value === 'on' || value === 'off' ? { kind: 'beats', isOn: value === 'on' } : null;
};

/** The requests about the connection itself, and the prefixes of commands. */
export const OTHER_WORDS: readonly OtherWord[] = [
  ...['bye', 'quit', 'exit'].map((word): OtherWord => ({
    syntax: word,
    parse: (rest) => (rest === null ? { kind: 'bye' } : fault(`${word} stands alone`)),
  })),
  ...['help', '/help', '?'].map((word): OtherWord => ({ syntax: word, parse: () => ({ kind: 'help' }) })),
  {
    syntax: 'queue|on',
    parse: (rest) => (rest?.trim() === 'on' ? { kind: 'queue' } : fault('queue is written queue|on')),
  },
  { syntax: 'flags|on', parse: (rest) => (rest?.trim() === 'on' ? { kind: 'flags' } : null) },
  { syntax: 'credit|1000|all', parse: parseCredit },
  { syntax: 'beats|on', parse: parseBeats },
  { syntax: 'reach|node', parse: (rest) => (rest === null ? null : { kind: 'reach', node: rest.trim() }) },
  { syntax: 'expect|id', parse: (rest) => (rest === null ? null : { kind: 'expect', id: rest.trim() }) },
  { syntax: 'agent|text', parse: (rest) => (rest === null ? null : { kind: 'agent', name: rest }) },
  {
    syntax: 'replaces|clientId',
    // The pattern keeps out the IDs of IRC's devices, which anybody can guess.
    parse: (rest) => (rest !== null && CLIENT_ID.test(rest) ? { kind: 'replaces', clientId: rest } : null),
  },
  { syntax: 'verify|password', parse: (rest) => ({ kind: 'verify', password: rest || null }) },
  { syntax: 'seen|17|3|to|text', parse: parseSeen },
  ...SIGN_IN_FORMS,
];

/** The parser for each command word. */
const PARSERS: ReadonlyMap<string, Parser> = new Map([
  ...COMMANDS.map(({ kind, protocol }): [string, Parser] => {
    const parse = protocol.parse as LineReader<object>;
    return [
      commandWordOf(protocol.syntax),
      (rest) => {
        const args = parse(rest);
        return isFault(args) ? args : ({ kind, ...args } as Request);
      },
    ];
  }),
  ...QUERIES.map(({ kind, protocol }): [string, Parser] => {
    const parse = protocol.parse as LineReader<object>;
    return [
      commandWordOf(protocol.syntax),
      (rest) => {
        const args = parse(rest);
        if (isFault(args)) return args;
        const query = { kind, ...args };
        // `list`, which lists accounts, is a request of its own. All other queries are wrapped.
        return (kind === 'list' ? query : { kind: 'query', query }) as Request;
      },
    ];
  }),
  ...OTHER_WORDS.map(({ syntax, parse }): [string, Parser] => [commandWordOf(syntax), parse]),
]);

/**
 * Parses a line into its optional tag and its request. Never throws, but returns an `invalid` request
 * instead.
 */
export const parseLine = (rawLine: string, limits: ParseLimits): ParsedLine => {
  const line = rawLine.startsWith(BYTE_ORDER_MARK) ? rawLine.slice(1) : rawLine;
  if (!line.startsWith('#')) return { tag: null, command: line, request: parseCommand(line, limits) };

  const tag = tagOf(line);
  if (tag === null) {
    const request = invalid('a tag is # and 1 to 64 of A-Z a-z 0-9 _ - and a |, as in #7|2');
    return { tag: null, command: line, request };
  }

  // Skip the tag, with the `#` before it and the `|` after it.
  const command = line.slice(tag.length + 2);
  return { tag, command, request: parseCommand(command, limits) };
};

/**
 * The result for a line that could not be decoded. Its first bytes are known, so that the error can carry its
 * tag.
 */
export const unreadableLine = (head: string, why: string): ParsedLine => ({
  tag: tagOf(head),
  command: '',
  request: invalid(why),
});

/** The result for a line whose parser has thrown. It keeps the command, by which a retry is recognized. */
export function unparsedLine(line: string, why: string): ParsedLine {
  const tag = tagOf(line);
  const command = tag === null ? line : line.slice(tag.length + 2);
  return { tag, command, request: invalid(why, commandWordOf(command) === 'hello' ? 'hello' : 'other') };
}

/**
 * Parses a client's tag as a request number, which is a plain decimal integer from 1. Returns null otherwise.
 */
export const commandNumber = (tag: string): number | null => parsePositive(tag);

const tagOf = (line: string): string | null => {
  const bar = line.indexOf('|');
  if (bar === -1 || !line.startsWith('#')) return null;
  const tag = line.slice(1, bar);
  return TAG.test(tag) ? tag : null;
};

const parseCommand = (command: string, { maxPatternLength }: ParseLimits): Request => {
  // Fast path for `3|recipient|text`, which sends a message, because nearly every line is one.
  if (command.startsWith('3|')) {
    const typed = send.protocol.parse(command.slice(2));
    return isFault(typed) ? invalid(typed.fault) : { kind: 'send', to: typed.to, text: typed.text };
  }

  const bar = command.indexOf('|');
  const word = (bar === -1 ? command : command.slice(0, bar)).trim();
  const rest = bar === -1 ? null : command.slice(bar + 1);
  if (word === '')
    return invalid(rest === null ? 'the line is empty' : 'the command is missing before the first |');

  // A bare `hello` is a person's greeting, not a client's handshake.
  const lower = word.toLowerCase();
  if (lower === 'hello' && rest === null) return noCommand(word);

  const request = PARSERS.get(lower)?.(rest) ?? null;
  if (request === null) return rest === null && IRC_GREETING.test(word) ? { kind: 'irc' } : noCommand(word);
  if (isFault(request)) return invalid(request.fault, word === 'hello' ? 'hello' : 'other');
  return request.kind === 'list' && (request.pattern?.length ?? 0) > maxPatternLength
    ? invalid(`the pattern is longer than ${maxPatternLength} characters`)
    : request;
};

/** The `invalid` request for an unknown command word. */
export const noCommand = (word: string): Invalid =>
  invalid(refusalText('no-command', { subject: quoteInput(word) }));

const invalid = (why: string, asked: 'hello' | 'other' = 'other'): Invalid => ({
  kind: 'invalid',
  why,
  asked,
});

/** The minimum width of the command column in `help`. */
const MIN_COLUMN_WIDTH = 20;

/** Caches the `help` reply per version of the rules. */
const helpCache = new Map<number, Reply>();

/**
 * Returns the `help` reply for a version of the rules. None of its lines looks like a message, which begins
 * with a name and a colon.
 */
export function helpFor(version: number): Reply {
  const reply = helpCache.get(version) ?? buildHelp(version);
  helpCache.set(version, reply);
  return reply;
}

function buildHelp(version: number): Reply {
  // One row per command of this version, and one per later addition to a command that this version includes.
  const rows: { readonly line: string; readonly help: string }[] = [];
  for (const request of PROTOCOL_REQUESTS) {
    const { syntax, help } = request.protocol;
    if (request.sinceVersion <= version && typeof help === 'string') rows.push({ line: syntax, help });

    const extensions = 'extensions' in request ? request.extensions : [];
    for (const { sinceVersion, helpRow } of extensions)
      if (sinceVersion <= version && helpRow !== undefined) rows.push(helpRow);
  }

  const width = Math.max(MIN_COLUMN_WIDTH, ...rows.map(({ line }) => line.length + 2));
  return {
    code: 'ok',
    before: rows.map(({ line, help }) => `${line.padEnd(width)}${help}`),
    text: `${'bye'.padEnd(width)}log off`,
    facts: null,
  };
}

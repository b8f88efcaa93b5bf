/*
 * How a query, a read-only request of the pipe protocol, is declared (`defineQuery`), and helpers that build
 * its answer. A `Line` is one item of a conversation's history, while an answer's `lines` are lines of
 * output.
 */

import type { Pausing } from '../../base/cold-store.ts';
import type { GuestAccess, Help } from '../rules/command.ts';
import type { SlashCommands } from '../rules/slash-command.ts';
import { lineReader, type LineReader } from '../schema/line.ts';
import type { AccountIndex } from '../ids.ts';
import type { Refusal } from '../state/result.ts';
import { firstVersionWith, type Feature } from '../version-table.ts';
import type { ConversationViews } from './conversation-views.ts';
import type { Line } from './conversation-types.ts';
import { fieldsOf, historyLine } from './format-lines.ts';
import type { GuestSafeViews } from './guest-safe-views.ts';
import type { ReadScope } from './message-reader.ts';

/** What a query's handler gets: the calling account, and the views that answer it. */
export interface QueryContext<Views = GuestSafeViews> {
  /** The current state. It may change at each `yield`. */
  readonly views: Views;
  readonly account: AccountIndex;
  /** The name of the app password with which the caller logged in, if any. */
  readonly appPassword?: string;
  /** The cluster time at which the caller's login ends. */
  readonly loginDeadlineMs?: number;
  /** The ID of the sign-in that the caller's login comes from. */
  readonly signInId?: string;
  /** The conversations that the query covers. The default is the account's own. */
  readonly scope?: ReadScope;
  /** Programs get `|`-separated fields, and people get readable text. */
  readonly reader: 'program' | 'person';
  /** Whether each line's kind is followed by its flags, as in `text+thread`. */
  readonly wantsFlags?: boolean;
  /** Returns the line with its file address made absolute. */
  readonly readable: (line: Line) => Line;
  /** Whether the request is about to time out. An answer that can be continued then returns what it has. */
  readonly isLate: () => boolean;
  /** Whether a program's next request waits for this one. */
  readonly delaysNext?: () => boolean;
  /** Whether this user's notifications are paused now, by the node's clock. */
  readonly isPaused?: (name: string) => boolean;
  /** Turns presence updates for the connection on or off. */
  readonly watchPeople: (wanted: 'on' | 'off') => void;
  /** Subscribes the connection to new entries in its Activity (mentions and thread replies). */
  readonly watchActivity: () => void;
}

/**
 * A reply or a refusal. `words` is the reply's last line, a summary such as `2 rooms`. If `end` is set,
 * programs get it as the last line instead, because they parse it.
 */
export type Answer =
  | { readonly lines: Iterable<string>; readonly words: string; readonly end?: string }
  | { readonly refused: Refusal; readonly subject: string };

/**
 * An answer that may take over a millisecond is a generator. It yields about that often, so that other work
 * can run.
 */
export type AnswerOrGenerator = Answer | Pausing<Answer>;

type QueryHandler<Args, Views> = (context: QueryContext<Views>, args: Args) => AnswerOrGenerator;

/** The declaration of a query. */
type QueryOptions<Args> = CommonOptions<Args> &
  (HandlerOptions<Args, 'allowed', GuestSafeViews> | HandlerOptions<Args, 'refused', ConversationViews>);

interface HandlerOptions<Args, Access extends GuestAccess, Views> {
  /** Only a query that refuses guests can use all views. */
  readonly forGuests: Access;
  /**
   * `by-node` if the answer needs more than the chat's state. `transport/pipe/answers.ts` then produces it.
   */
  readonly answer: QueryHandler<Args, Views> | 'by-node';
}

interface CommonOptions<Args> {
  /** The syntax of the request, with the placeholders of `schema/line.ts`. */
  readonly syntax: string;
  /** A custom parser, for a line that those placeholders cannot describe. */
  readonly parse?: LineReader<Args>;
  /** Set if the query reads the data of a feature above the floor. A cluster without it refuses the query. */
  readonly feature?: Feature;
  readonly help: Help;
  readonly slashCommand: SlashCommands;
}

/**
 * A request that only reads. A node answers it from its own copy of the state, and it never enters the log.
 */
export interface Query<Args = unknown, Views = ConversationViews> {
  readonly kind: string;
  /** The oldest version of the rules under which a node answers it. */
  readonly sinceVersion: number;
  readonly forGuests: GuestAccess;
  readonly answer: QueryHandler<Args, Views> | 'by-node';
  /** The request's syntax and help in the pipe protocol. */
  readonly protocol: {
    readonly syntax: string;
    readonly parse: LineReader<Args>;
    readonly help: Help;
    readonly slashCommand: SlashCommands;
    readonly scope: 'conversations';
  };
}

/** Declares a query. Its parser is derived from `syntax`, unless `parse` is given. */
export function defineQuery<const Kind extends string, Args extends object = object>(
  kind: Kind,
  {
    syntax,
    parse = lineReader(syntax) as LineReader<Args>,
    feature,
    help,
    slashCommand,
    forGuests,
    answer,
  }: QueryOptions<Args>,
): Query<{ readonly kind: Kind } & Args> {
  return {
    kind,
    sinceVersion: firstVersionWith(feature),
    forGuests,
    answer,
    protocol: {
      syntax,
      parse: parse as LineReader<{ readonly kind: Kind } & Args>,
      help,
      slashCommand,
      scope: 'conversations',
    },
  };
}

/** Formats the request for the next page, which must cover the same conversations. */
export const nextRequest = ({ scope }: QueryContext, query: string): string =>
  scope === 'with-open-rooms' ? `preview|${query}` : query;

/** Formats a count with its noun, as in `1 room` or `2 rooms`. */
export const counted = (count: number, one: string, several = `${one}s`): string =>
  `${count} ${count === 1 ? one : several}`;

/** Builds an answer with one line per item and their count, or passes on the refusal. */
export const listAnswer = <Item>(
  items: readonly Item[] | Refusal,
  subject: string,
  formatItem: (item: Item) => string,
  ...noun: readonly [one: string, several?: string]
): Answer =>
  typeof items === 'string'
    ? { refused: items, subject }
    : { lines: formatLazily(items, formatItem), words: counted(items.length, ...noun) };

/** Builds an answer that lists names, in one line for people and one per line for programs. */
export const namesAnswer = (
  names: readonly string[],
  label: string,
  reader: QueryContext['reader'],
): Answer =>
  reader === 'person'
    ? { lines: [], words: `${label}: ${names.length === 0 ? 'nobody' : names.join(', ')}` }
    : { lines: names, words: counted(names.length, 'name') };

/**
 * Formats lines of conversations, with all fields for programs. With `withConversation`, lines for people
 * name their conversation.
 */
export const linesFor = (
  { reader, readable, wantsFlags }: Pick<QueryContext, 'reader' | 'readable' | 'wantsFlags'>,
  lines: readonly Line[],
  withConversation: boolean,
): Iterable<string> =>
  formatLazily(lines, (line) =>
    reader === 'person'
      ? historyLine(readable(line), withConversation)
      : fieldsOf(readable(line), wantsFlags),
  );

/** Formats each line only when it is about to be written. */
export function* formatLazily<Item>(
  items: Iterable<Item>,
  formatItem: (item: Item) => string,
): Iterable<string> {
  for (const item of items) yield formatItem(item);
}

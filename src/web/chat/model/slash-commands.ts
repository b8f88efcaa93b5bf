/* Parses slash commands, such as `/join #lobby`, into effects that the composer carries out. */

import { MINUTE_MS } from '../../../base/units.ts';
import { ME } from '../../../chat/text/markup.ts';
import {
  addressIn,
  ambiguousName,
  readLeadingName,
  type AmbiguousName,
  type NameResolver,
} from '../../../chat/text/names.ts';
import { escapeText } from '../../../chat/text/visible-text.ts';
import { requestLine, type RequestLine } from '../../../client/request-lines.ts';
import { emptyState, type ChatState } from './chat-state.ts';
import { isRoom } from './conversation.ts';
import { supports, type Feature } from './features.ts';
import { isGuestUser, type RoleState } from './guests.ts';
import { knownNames, type KnownNames } from './names.ts';
import { preferActive } from './people-order.ts';

/** What the page does for a typed command. */
export type Effect =
  | { readonly kind: 'post'; readonly text: string }
  /** Sends protocol lines, and then opens a conversation, if one is named. */
  | { readonly kind: 'send'; readonly lines: readonly RequestLine[]; readonly open?: string }
  /** Opens a conversation, and posts the text there unless it is empty. */
  | { readonly kind: 'message'; readonly to: string; readonly text: string }
  /** Adds people to the room, as its list of people does. */
  | { readonly kind: 'add'; readonly names: readonly string[] }
  | { readonly kind: 'search'; readonly words: string }
  | { readonly kind: 'remind'; readonly note: string }
  | { readonly kind: 'leave' | 'unmute' | 'help' };

interface SlashCommand {
  /** The command's name, followed by its aliases. */
  readonly names: readonly [string, ...string[]];
  /** The translation key of its description, which includes its arguments. */
  readonly help: `slash${string}`;
  readonly needsRoom?: true;
  /** The command is unknown until the cluster supports this. */
  readonly feature?: Feature;
  /** The command is unknown to guests. */
  readonly isForMembers?: true;
  /**
   * For a command that names people: how many of its first words are searched for among the profiles before
   * it runs, because the page may not have loaded those people.
   */
  readonly nameWords?: number;
  /**
   * Parses `rest`, the text after the command's name, which was typed in `conversation`. `resolve` returns
   * the rooms or accounts that a typed name can mean.
   * @returns null if the arguments are invalid.
   */
  readonly read: (
    rest: string,
    conversation: string,
    resolve: NameResolver,
    known: KnownNames,
  ) => Effect | AmbiguousName | null;
}

const SHRUG = String.raw`¯\_(ツ)_/¯`;
const MAX_NAMES = 50;

const send = (...lines: readonly RequestLine[]): Effect => ({ kind: 'send', lines });
/** Collapses whitespace, because a line break would end the protocol line. */
const inOneLine = (text: string): string => text.replaceAll(/\s+/g, ' ');

/** Reads the name of somebody to add or to write to. A deactivated namesake does not make it ambiguous. */
function readRecipient(text: string, known: KnownNames, next?: 'text'): ReturnType<typeof readLeadingName> {
  const resolve = knownNames(known);
  const found = readLeadingName(text, resolve, next);
  if (found?.kind !== 'ambiguous') return found;

  const candidates = found.candidates.map((it) => it.replace(/^@/, ''));
  const meant = preferActive(known.people, found.typed, candidates);
  return readLeadingName(text, (typed) => resolve(typed).filter((name) => meant.includes(name)), next);
}

/** Creates the parser for a command that takes people, as in `@ann, Ben Okafor`. */
const forPeople =
  (
    readName: typeof readRecipient,
    effectOf: (names: readonly string[], room: string) => Effect,
  ): SlashCommand['read'] =>
  (typed, room, _, known) => {
    const names = new Set<string>();
    for (const part of typed.split(','))
      for (let rest = part.trim(); rest !== '';) {
        const person = readName(rest, known);
        if (person?.kind !== 'name') return person;
        if (isRoom(person.name) || names.size === MAX_NAMES) return null;
        names.add(person.name);
        rest = person.rest;
      }
    return names.size === 0 ? null : effectOf([...names], room);
  };

const parseInvite = forPeople(readRecipient, (names) => ({ kind: 'add', names }));
const parseRemove = forPeople(
  (text, known) => readLeadingName(text, knownNames(known)),
  (names, room) => send(...names.map((name) => requestLine('remove', room, name))),
);

function parseJoin(rest: string, _: string, resolve: NameResolver): Effect | AmbiguousName | null {
  const typed = isRoom(rest) ? rest : `#${rest}`;
  const candidates = resolve(typed);
  if (candidates.length > 1) return ambiguousName(typed, candidates);
  // A room that the page does not know is tried as typed, if that is a valid name.
  const room = candidates[0] ?? addressIn(typed);
  return room === null ? null : { kind: 'send', lines: [requestLine('join', room)], open: room };
}

const parseMessage: SlashCommand['read'] = (rest, _, __, known) => {
  // `text` says that a message follows the name, so that an exact account name takes none of its words.
  const to = readRecipient(rest, known, 'text');
  return to?.kind === 'name' ? { kind: 'message', to: to.name, text: to.rest } : to;
};

/** Parses the duration of `/dnd`: `30`, `30m`, `2h` or `off`. The default is an hour. */
function parseDnd(rest: string): Effect | null {
  if (rest === 'off') return send(requestLine('profile', 'quiet', ''));
  const [, count, unit] = /^(\d{1,4}) ?(m|min|h)?$/.exec(rest || '1h') ?? [];
  if (count === undefined) return null;

  const minutes = unit === 'h' ? Number(count) * 60 : Number(count);
  const end = new Date(Date.now() + minutes * MINUTE_MS);
  return send(requestLine('profile', 'quiet', end.toISOString()));
}

/** Rejects arguments to a command that takes none, because the user probably means another conversation. */
const withoutArguments = (rest: string, effect: Effect): Effect | null => (rest === '' ? effect : null);

// prettier-ignore
export const SLASH_COMMANDS = [
  { names: ['me'], help: 'slashMe', read: (rest) => (rest === '' ? null : { kind: 'post', text: ME + rest }) },
  { names: ['shrug'], help: 'slashShrug', read: (rest) => ({ kind: 'post', text: `${rest} ${SHRUG}`.trim() }) },
  { names: ['msg', 'dm', 'query', 'open'], help: 'slashMsg', nameWords: 1, read: parseMessage },
  { names: ['search'], help: 'slashSearch', read: (rest) => ({ kind: 'search', words: inOneLine(rest) }) },
  { names: ['remind'], help: 'slashRemind', read: (note) => ({ kind: 'remind', note }) },
  { names: ['join', 'j'], help: 'slashJoin', isForMembers: true, read: parseJoin },
  { names: ['leave', 'part'], help: 'slashLeave', needsRoom: true, read: (rest) => withoutArguments(rest, { kind: 'leave' }) },
  { names: ['invite'], help: 'slashInvite', isForMembers: true, needsRoom: true, nameWords: MAX_NAMES, read: parseInvite },
  { names: ['remove', 'kick'], help: 'slashRemove', isForMembers: true, needsRoom: true, nameWords: MAX_NAMES, read: parseRemove },
  { names: ['topic'], help: 'slashTopic', needsRoom: true, read: (rest, room) => (rest === '' ? null : send(requestLine('topic', room, escapeText(inOneLine(rest))))) },
  { names: ['mute'], help: 'slashMute', read: (rest, conversation) => withoutArguments(rest, send(requestLine('notify', conversation, 'none'))) },
  { names: ['unmute'], help: 'slashUnmute', read: (rest) => withoutArguments(rest, { kind: 'unmute' }) },
  { names: ['status'], help: 'slashStatus', read: (rest) => send(requestLine('profile', 'status', inOneLine(rest))) },
  { names: ['back', 'active'], help: 'slashBack', read: (rest) => withoutArguments(rest, send(requestLine('profile', 'away', ''))) },
  { names: ['dnd', 'quiet'], help: 'slashDnd', read: parseDnd },
  { names: ['nick'], help: 'slashNick', read: (rest) => (rest === '' ? null : send(requestLine('profile', 'name', inOneLine(rest)))) },
  { names: ['help'], help: 'slashHelp', read: () => ({ kind: 'help' }) },
] as const satisfies readonly SlashCommand[];

type KnownCommand = (typeof SLASH_COMMANDS)[number];

/** The part of the state that decides which commands the user has. */
type CommandState = RoleState & Pick<ChatState, 'rules'>;

export const isAvailable = ({ feature, isForMembers }: SlashCommand, state: CommandState): boolean =>
  (feature === undefined || supports(state, feature)) && !(isForMembers && isGuestUser(state));

/** Why a command cannot run. Its text stays in the field. */
export type CommandError =
  | { readonly kind: 'unknown' | 'needs-room'; readonly name: string }
  | { readonly kind: 'usage'; readonly name: string; readonly help: KnownCommand['help'] };

/** Matches the start of a command, but not `/etc/hosts` or `// a comment`. */
const COMMAND_START = /^(\/\/?)([a-z]+)(?:\s|$)/i;

const commandNamed = (name: string): KnownCommand | undefined =>
  SLASH_COMMANDS.find(({ names }) => names.some((alias) => alias === name.toLowerCase()));

/**
 * Returns the words of a command that may start a person's name. Load the matching profiles before reading
 * it.
 */
export function personWordsIn(text: string): readonly string[] {
  const [start = '', slashes, name = ''] = COMMAND_START.exec(text) ?? [];
  const command: SlashCommand | undefined = slashes === '/' ? commandNamed(name) : undefined;
  if (command?.nameWords === undefined) return [];
  const words = text.slice(start.length).match(/[^\s,@]+/g) ?? [];
  return words.slice(0, command.nameWords).filter((word) => !isRoom(word));
}

/**
 * Parses the composer's text. A command with two slashes is posted as a message: `//join` posts `/join`.
 * @returns null for an ordinary message.
 */
export function readSlashCommand(
  text: string,
  conversation: string,
  known: KnownNames & Partial<CommandState> = emptyState,
): Effect | CommandError | AmbiguousName | null {
  const [start, slashes, name = ''] = COMMAND_START.exec(text) ?? [];
  if (start === undefined) return null;
  const named = commandNamed(name);
  const command = named !== undefined && isAvailable(named, { ...emptyState, ...known }) ? named : undefined;

  if (slashes === '//') {
    if (command === undefined) return null;
    // The space keeps `/me` from being shown as an action.
    const literal = text.slice(1);
    return { kind: 'post', text: literal.startsWith(ME) ? ` ${literal}` : literal };
  }

  if (command === undefined) return { kind: 'unknown', name };
  if ('needsRoom' in command && !isRoom(conversation)) return { kind: 'needs-room', name };

  const effect = command.read(text.slice(start.length).trim(), conversation, knownNames(known), known);
  return effect ?? { kind: 'usage', name, help: command.help };
}

import { ME } from '../../../chat/text/markup.ts';
import { nameFault } from '../../../chat/text/visible-text.ts';
import { isRoom } from './conversation.ts';

/** What the page does for a typed command. */
export type Effect =
  | { readonly kind: 'post'; readonly text: string }
  /** Sends protocol lines, and then opens a conversation, if one is named. */
  | { readonly kind: 'send'; readonly lines: readonly string[]; readonly open?: string }
  /** Opens a conversation, and posts the text there unless it is empty. */
  | { readonly kind: 'message'; readonly to: string; readonly text: string }
  | { readonly kind: 'search'; readonly words: string }
  | { readonly kind: 'leave' | 'help' };

interface SlashCommand {
  /** The command's name, followed by its aliases. */
  readonly names: readonly [string, ...string[]];
  /** The translation key of its description, which includes its arguments. */
  readonly help: `slash${string}`;
  readonly needsRoom?: true;
  /** Parses the arguments. @returns null if they are invalid. */
  readonly read: (rest: string, conversation: string, findRoom: FindRoom) => Effect | null;
}

/** Returns the name of the room with a typed name or display name. */
type FindRoom = (typed: string) => string | undefined;

const SHRUG = String.raw`¯\_(ツ)_/¯`;
const MINUTE_MS = 60_000;
const MAX_NAMES = 50;

const send = (...lines: readonly string[]): Effect => ({ kind: 'send', lines });
/** Collapses whitespace, because a line break would end the protocol line. */
const inOneLine = (text: string): string => text.replaceAll(/\s+/g, ' ');

/** `ann`, `@ann` or `#lobby`, without the `@`; null if it is not a valid name. */
function nameIn(word: string): string | null {
  return nameFault(word.replace(/^[@#]/, '')) === null ? word.replace(/^@/, '') : null;
}

/** One protocol line for each person in `@ann, ben`. */
function forPeople(command: string, room: string, rest: string): Effect | null {
  const names = rest
    .split(/[\s,]+/)
    .filter(Boolean)
    .map(nameIn);
  const isValid =
    names.length > 0 && names.length <= MAX_NAMES && names.every((it) => it !== null && !isRoom(it));
  return isValid ? send(...names.map((name) => `${command}|${room}|${name}`)) : null;
}

function join(rest: string, _: string, findRoom: FindRoom): Effect | null {
  const room = findRoom(rest) ?? nameIn(isRoom(rest) ? rest : `#${rest}`);
  return room === null ? null : { kind: 'send', lines: [`join|${room}`], open: room };
}

function message(rest: string, _: string, findRoom: FindRoom): Effect | null {
  const [word = ''] = rest.split(/\s/, 1);
  const to = (isRoom(word) ? findRoom(word) : undefined) ?? nameIn(word);
  return to === null ? null : { kind: 'message', to, text: rest.slice(word.length).trim() };
}

/** Parses the duration of `/dnd`: `30`, `30m`, `2h` or `off`. The default is an hour. */
function parseDnd(rest: string): Effect | null {
  if (rest === 'off') return send('profile|quiet|');
  const [, count, unit] = /^(\d{1,4}) ?(m|min|h)?$/.exec(rest || '1h') ?? [];
  if (count === undefined) return null;
  const end = new Date(Date.now() + Number(count) * (unit === 'h' ? 60 : 1) * MINUTE_MS);
  return send(`profile|quiet|${end.toISOString()}`);
}

/** Rejects arguments to a command that takes none, because the user probably means another conversation. */
const withoutArguments = (rest: string, effect: Effect): Effect | null => (rest === '' ? effect : null);

// prettier-ignore
export const SLASH_COMMANDS = [
  { names: ['me'], help: 'slashMe', read: (rest) => (rest === '' ? null : { kind: 'post', text: ME + rest }) },
  { names: ['shrug'], help: 'slashShrug', read: (rest) => ({ kind: 'post', text: `${rest} ${SHRUG}`.trim() }) },
  { names: ['msg', 'dm', 'query', 'open'], help: 'slashMsg', read: message },
  { names: ['search'], help: 'slashSearch', read: (rest) => ({ kind: 'search', words: inOneLine(rest) }) },
  { names: ['join', 'j'], help: 'slashJoin', read: join },
  { names: ['leave', 'part'], help: 'slashLeave', needsRoom: true, read: (rest) => withoutArguments(rest, { kind: 'leave' }) },
  { names: ['invite'], help: 'slashInvite', needsRoom: true, read: (rest, room) => forPeople('invite', room, rest) },
  { names: ['remove', 'kick'], help: 'slashRemove', needsRoom: true, read: (rest, room) => forPeople('remove', room, rest) },
  { names: ['topic'], help: 'slashTopic', needsRoom: true, read: (rest, room) => (rest === '' ? null : send(`topic|${room}|${inOneLine(rest)}`)) },
  { names: ['mute'], help: 'slashMute', read: (rest, here) => withoutArguments(rest, send(`notify|${here}|none`)) },
  { names: ['unmute'], help: 'slashUnmute', read: (rest, here) => withoutArguments(rest, send(`notify|${here}|${isRoom(here) ? 'mentions' : 'all'}`)) },
  { names: ['status'], help: 'slashStatus', read: (rest) => send(`profile|status|${inOneLine(rest)}`) },
  { names: ['away'], help: 'slashAway', read: (rest) => (rest === '' ? null : send(`profile|away|${inOneLine(rest)}`)) },
  { names: ['back', 'active'], help: 'slashBack', read: (rest) => withoutArguments(rest, send('profile|away|')) },
  { names: ['dnd', 'quiet'], help: 'slashDnd', read: parseDnd },
  { names: ['nick'], help: 'slashNick', read: (rest) => (rest === '' ? null : send(`profile|name|${inOneLine(rest)}`)) },
  { names: ['help'], help: 'slashHelp', read: () => ({ kind: 'help' }) },
] as const satisfies readonly SlashCommand[];

type KnownCommand = (typeof SLASH_COMMANDS)[number];

/** Why a command cannot run. Its text stays in the field. */
export type CommandError =
  | { readonly kind: 'unknown' | 'needs-room'; readonly name: string }
  | { readonly kind: 'usage'; readonly name: string; readonly help: KnownCommand['help'] };

/** Matches the start of a command, but not `/etc/hosts` or `// a comment`. */
const COMMAND = /^(\/\/?)([a-z]+)(?:\s|$)/i;

/** Parses the text of the field. A second slash posts a command as text. @returns null for an ordinary message. */
export function readSlashCommand(
  text: string,
  conversation: string,
  findRoom: FindRoom = () => undefined,
): Effect | CommandError | null {
  const [start, slashes, name = ''] = COMMAND.exec(text) ?? [];
  if (start === undefined) return null;
  const command = SLASH_COMMANDS.find(({ names }) => names.some((it) => it === name.toLowerCase()));
  if (slashes === '//') {
    // The space keeps `/me` from being shown as an action.
    const literal = text.slice(1);
    return command === undefined
      ? null
      : { kind: 'post', text: literal.startsWith(ME) ? ` ${literal}` : literal };
  }
  if (command === undefined) return { kind: 'unknown', name };
  if ('needsRoom' in command && !isRoom(conversation)) return { kind: 'needs-room', name };
  return (
    command.read(text.slice(start.length).trim(), conversation, findRoom) ?? {
      kind: 'usage',
      name,
      help: command.help,
    }
  );
}

/*
 * The slash commands of the terminal chat: their lookup, help pages and tab completion, and two helpers for
 * the protocol lines that they produce.
 *
 * A "form" is one way to type a command. It has a `usage`, such as `/invite NAME`, and in `line` the template
 * of the protocol line that it sends. `talk` is the name of the main help page.
 */

import { COMMANDS, PROTOCOL_REQUESTS } from '../../chat/commands/index.ts';
import {
  HELP_PAGES,
  slashCommandsOf,
  type HelpPage,
  type TerminalAction,
  type SlashCommand,
} from '../../chat/rules/slash-command.ts';
import { commandWordOf } from '../../chat/schema/line.ts';
import { NEWEST } from '../../chat/version-table.ts';
import { namesInList } from '../../chat/text/read-replies.ts';
import { escapeText } from '../../chat/text/visible-text.ts';
import type { ClientReply } from '../client-types.ts';
import { requestLine } from '../request-lines.ts';
import { readMember } from '../rooms.ts';

type LocalAction = 'quit' | 'help' | 'raw';

/** Commands that this client handles locally. */
const LOCAL_COMMANDS: readonly SlashCommand<LocalAction>[] = [
  {
    usage: '/quit',
    line: 'quit|IGNORED',
    action: 'quit',
    help: 'quit (or Ctrl-D, Ctrl-C); your account stays',
    helpPage: 'talk',
  },
  {
    usage: '/help [PAGE]',
    line: 'help|PAGE',
    action: 'help',
    help: 'show this help, or one of the pages below',
    helpPage: 'talk',
  },
  {
    usage: '/raw LINE',
    line: 'raw|LINE',
    action: 'raw',
    help: 'send a raw protocol line',
    helpPage: 'messages',
  },
];

const ALIASES: Readonly<Record<string, string>> = { '/exit': '/quit', '/bye': '/quit' };

export type KnownForm = SlashCommand<TerminalAction | LocalAction>;

/**
 * All slash commands, in declaration order. Most are declared together with the protocol command that they
 * send.
 */
const FORMS: readonly KnownForm[] = [
  ...PROTOCOL_REQUESTS.filter(({ sinceVersion }) => sinceVersion <= NEWEST).flatMap(({ protocol }) =>
    slashCommandsOf(protocol.slashCommand),
  ),
  ...LOCAL_COMMANDS,
];

/** Returns the command word, such as `/invite` for `/invite NAME`. */
const verbOf = ({ usage }: Pick<SlashCommand, 'usage'>): string => usage.split(' ', 1)[0] ?? '';

/** The words of all slash commands, in alphabetical order. */
export const SLASH_WORDS: readonly string[] = [...new Set(FORMS.map(verbOf))].toSorted();

/**
 * Looks up a command such as `/create`; undefined if it is unknown. The typed arguments (`rest`) choose
 * between forms, as in `/create ann` and `/create #den`.
 */
export function findForm(verb: string, rest: string): KnownForm | undefined {
  const forms = FORMS.filter((form) => verbOf(form) === (ALIASES[verb] ?? verb));
  const takesRoom = ({ usage }: KnownForm): boolean => usage.includes(' #');
  const isRoomTyped = rest.startsWith('#');
  return forms.find((form) => takesRoom(form) === isRoomTyped) ?? forms[0];
}

/** For each protocol command that ends in free text, the index of that field. */
const TEXT_FIELD_INDEX: ReadonlyMap<string, number> = new Map(
  COMMANDS.filter(({ protocol }) => protocol.textField !== null).map(({ protocol }) => [
    commandWordOf(protocol.syntax),
    protocol.syntax.split('|').length - 1,
  ]),
);

/**
 * Escapes the newlines and tabs in the text field of a protocol line. Only a device (a client that receives
 * all conversations) may send these escapes.
 */
export function escapeTextField(line: string): string {
  const parts = line.split('|');
  const textIndex = TEXT_FIELD_INDEX.get(parts[0] ?? '');
  if (textIndex === undefined || parts.length <= textIndex) return line;

  const text = parts.slice(textIndex).join('|');
  return [...parts.slice(0, textIndex), escapeText(text)].join('|');
}

export const WELCOME = '/to NAME or /to #ROOM opens a conversation. /help lists all commands.';

/** The widths of the help's command column and of a whole help line. */
const COMMAND_COLUMN_WIDTH = 22;
const MAX_COLUMNS = 78;

const HELP_FOOTER = 'Tab completes names. Pasted text is sent as one message. // escapes a /.';

/**
 * Builds a help page from the command declarations, in lines of up to 78 columns. It ends with a summary of
 * the other pages.
 */
export function helpFor(requestedPage = ''): string {
  const page = HELP_PAGES.find((it) => it === requestedPage.toLowerCase()) ?? 'talk';
  const others = HELP_PAGES.filter((it) => it !== page).flatMap((it) => ['', ...pageSummary(it)]);
  return [...FORMS.filter((it) => it.helpPage === page).map(helpLine), ...others, '', HELP_FOOTER].join('\n');
}

const helpLine = ({ usage, help }: (typeof FORMS)[number]): string =>
  `${usage.padEnd(COMMAND_COLUMN_WIDTH)}${help}`;

/** Lists the commands of another help page, as in `/help rooms        /rooms /join`. */
function pageSummary(page: HelpPage): readonly string[] {
  const lines = [''];
  for (const verb of new Set(FORMS.filter((form) => form.helpPage === page).map(verbOf))) {
    const last = lines.pop() ?? '';
    if (COMMAND_COLUMN_WIDTH + last.length + verb.length >= MAX_COLUMNS) lines.push(last, verb);
    else lines.push(last === '' ? verb : `${last} ${verb}`);
  }

  return lines.map((line, at) => {
    const label = at === 0 ? `/help ${page}` : '';
    return label.padEnd(COMMAND_COLUMN_WIDTH) + line;
  });
}

const MAX_NAMES = 50;

/** Returns the word being typed; empty after a space. */
export const lastWord = (line: string): string => line.split(/\s/).at(-1) ?? '';

/**
 * Completes the last word of a line as a command, a room or a user name, with or without `@`. Queries the
 * cluster for names.
 */
export async function completions(
  line: string,
  conversation: string | null,
  query: (command: string) => Promise<ClientReply>,
): Promise<readonly string[]> {
  const word = lastWord(line);
  if (line === word && word.startsWith('/'))
    return SLASH_WORDS.filter((command) => command.startsWith(word.toLowerCase()));

  try {
    if (word.startsWith('#')) return await completeRoom(word, query);
    if (!word.startsWith('@')) return await completeName(word, query);

    // A mention is completed from the room's members, or else from all accounts.
    const prefix = word.slice(1);
    const members =
      conversation?.startsWith('#') === true ? await completeMember(conversation, prefix, query) : [];
    const found = members.length > 0 ? members : await completeName(prefix, query);
    return found.map((name) => `@${name}`);
  } catch {
    // There are no completions while no node is available.
    return [];
  }
}

async function completeRoom(
  word: string,
  query: (command: string) => Promise<ClientReply>,
): Promise<readonly string[]> {
  const { lines } = await query('rooms');
  return lines
    .map((fields) => fields.split('|', 1)[0] ?? '')
    .filter((name) => name.toLowerCase().startsWith(word.toLowerCase()));
}

/**
 * Completes a mention from the members of a room, because people mostly mention those. `@all` is offered too.
 */
async function completeMember(
  room: string,
  word: string,
  query: (command: string) => Promise<ClientReply>,
): Promise<readonly string[]> {
  const { code, lines } = await query(requestLine('members', room));
  const names = code === 'ok' ? [...lines.map((fields) => readMember(fields).name), 'all'] : [];
  return names.filter((name) => name.toLowerCase().startsWith(word.toLowerCase()));
}

async function completeName(
  word: string,
  query: (command: string) => Promise<ClientReply>,
): Promise<readonly string[]> {
  if (!/^[\w.-]{1,32}$/.test(word)) return [];
  const { code, text } = await query(requestLine('list-accounts', `(?i)${word.replaceAll('.', '\\.')}.*`));
  return code === 'ok' ? namesInList(text).slice(0, MAX_NAMES) : [];
}

import { COMMANDS, SPOKEN } from '../../chat/commands/index.ts';
import {
  HELP_PAGES,
  formsOf,
  type HelpPage,
  type TerminalAction,
  type TerminalForm,
} from '../../chat/decide/command.ts';
import { wordOf } from '../../chat/declare/line.ts';
import { NEWEST } from '../../chat/newest-rules.ts';
import { namesInList } from '../../chat/text/read-replies.ts';
import { escapeText } from '../../chat/text/visible-text.ts';
import type { ClientReply } from '../client-types.ts';
import { readMember } from '../rooms.ts';

type OwnAction = 'quit' | 'help' | 'raw';

/** What only this client knows: the cluster has no command for it. */
const OWN: readonly TerminalForm<OwnAction>[] = [
  {
    typed: '/quit',
    line: 'quit|IGNORED',
    does: 'quit',
    help: 'quit (or Ctrl-D, Ctrl-C); your account stays',
    page: 'talk',
  },
  {
    typed: '/help [PAGE]',
    line: 'help|PAGE',
    does: 'help',
    help: 'show this help, or one of the pages below',
    page: 'talk',
  },
  {
    typed: '/raw LINE',
    line: 'raw|LINE',
    does: 'raw',
    help: 'send a raw protocol line',
    page: 'messages',
  },
];

/** Other words for the same. */
const ALIASES: Readonly<Record<string, string>> = { '/exit': '/quit', '/bye': '/quit' };

export interface KnownForm extends TerminalForm<TerminalAction | OwnAction> {
  /** The version of the rules that began with it. */
  readonly since: number;
}

/** Everything that may be typed behind a `/`, in the order of the declarations. */
const FORMS: readonly KnownForm[] = [
  ...SPOKEN.flatMap(({ since, spoken }) => formsOf(spoken.terminal).map((it) => ({ since, ...it }))),
  ...OWN.map((it) => ({ ...it, since: 1 })),
].filter(({ since }) => since <= NEWEST);

/** `/invite`, of `/invite NAME`. */
const verbOf = ({ typed }: Pick<TerminalForm, 'typed'>): string => typed.split(' ', 1)[0] ?? '';

/** In alphabetical order. */
export const SLASH_WORDS: readonly string[] = [...new Set(FORMS.map(verbOf))].toSorted();

/** Finds what a verb such as `/create` stands for; undefined if it is not known. `rest` tells `/create ann` from `/create #den`. */
export function formOf(verb: string, rest: string): KnownForm | undefined {
  const forms = FORMS.filter((it) => verbOf(it) === (ALIASES[verb] ?? verb));
  return forms.find(({ typed }) => typed.includes(' #') === rest.startsWith('#')) ?? forms[0];
}

const OF_CONVERSATIONS: ReadonlySet<string> = new Set(
  SPOKEN.filter(({ since, spoken }) => since > 1 && spoken.about === 'conversations').map(({ spoken }) =>
    wordOf(spoken.line),
  ),
);

/** Whether this line needs a cluster with rooms and history. */
export const isAboutConversations = (line: string): boolean => OF_CONVERSATIONS.has(wordOf(line));

/** The number of `|` before the text of a line, by the line's first word. */
const BARS: ReadonlyMap<string, number> = new Map(
  COMMANDS.filter(({ spoken }) => spoken.textField !== null).map(({ spoken }) => [
    wordOf(spoken.line),
    spoken.line.split('|').length - 1,
  ]),
);

/** The line as a device writes it, with newlines and tabs of its text escaped. */
export function asDevice(line: string): string {
  const parts = line.split('|');
  const bars = BARS.get(parts[0] ?? '');
  return bars === undefined || parts.length <= bars
    ? line
    : [...parts.slice(0, bars), escapeText(parts.slice(bars).join('|'))].join('|');
}

export const WELCOME = '/to NAME or /to #ROOM opens a conversation. /help lists all commands.';

/** So wide is the column of what is typed, and the text. */
const TYPED = 22;
const MAX_COLUMNS = 78;

const LAST = 'Tab completes names. Pasted text is sent as one message. // escapes a /.';

/**
 * Lines of up to 78 columns, from what the commands declare.
 * @param as `program`: the cluster knows neither rooms nor history.
 */
export function helpFor(as: 'program' | 'device', wanted = ''): string {
  if (as === 'program')
    return [...FORMS.filter(({ since }) => since === 1).map(explained), '', LAST].join('\n');
  const page = HELP_PAGES.find((it) => it === wanted.toLowerCase()) ?? 'talk';
  const others = HELP_PAGES.filter((it) => it !== page).flatMap((it) => ['', ...listed(it)]);
  return [...FORMS.filter((it) => it.page === page).map(explained), ...others, '', LAST].join('\n');
}

const explained = ({ typed, help }: (typeof FORMS)[number]): string => `${typed.padEnd(TYPED)}${help}`;

/** What another page explains: `/help rooms        /rooms /join`. */
function listed(page: HelpPage): readonly string[] {
  const lines = [''];
  for (const verb of new Set(FORMS.filter((it) => it.page === page).map(verbOf))) {
    const last = lines.pop() ?? '';
    if (TYPED + last.length + verb.length >= MAX_COLUMNS) lines.push(last, verb);
    else lines.push(last === '' ? verb : `${last} ${verb}`);
  }
  return lines.map((line, at) => `${(at === 0 ? `/help ${page}` : '').padEnd(TYPED)}${line}`);
}

const MAX_NAMES = 50;

/** What is being typed: empty behind a space. */
export const lastWord = (line: string): string => line.split(/\s/).at(-1) ?? '';

/** What the last word of a line may become: a command, a room, or a person's name, also after an `@`. Asks the cluster for names. */
export async function completions(
  line: string,
  partner: string | null,
  ask: (command: string) => Promise<ClientReply>,
): Promise<readonly string[]> {
  const word = lastWord(line);
  if (line === word && word.startsWith('/'))
    return SLASH_WORDS.filter((it) => it.startsWith(word.toLowerCase()));
  try {
    if (word.startsWith('#')) return await rooms(word, ask);
    if (!word.startsWith('@')) return await names(word, ask);
    const called = word.slice(1);
    const here = partner?.startsWith('#') === true ? await members(partner, called, ask) : [];
    const found = here.length > 0 ? here : await names(called, ask);
    return found.map((name) => `@${name}`);
  } catch {
    // No completions while no node can serve.
    return [];
  }
}

async function rooms(
  word: string,
  ask: (command: string) => Promise<ClientReply>,
): Promise<readonly string[]> {
  const { lines } = await ask('rooms');
  return lines
    .map((fields) => fields.split('|', 1)[0] ?? '')
    .filter((name) => name.toLowerCase().startsWith(word.toLowerCase()));
}

/** People mostly mention members of the room. */
async function members(
  room: string,
  word: string,
  ask: (command: string) => Promise<ClientReply>,
): Promise<readonly string[]> {
  const { code, lines } = await ask(`members|${room}`);
  const everybody = code === 'ok' ? [...lines.map((fields) => readMember(fields).name), 'all'] : [];
  return everybody.filter((name) => name.toLowerCase().startsWith(word.toLowerCase()));
}

async function names(
  word: string,
  ask: (command: string) => Promise<ClientReply>,
): Promise<readonly string[]> {
  if (!/^[\w.-]{1,32}$/.test(word)) return [];
  const { code, text } = await ask(`2|(?i)${word.replaceAll('.', '\\.')}.*`);
  return code === 'ok' ? namesInList(text).slice(0, MAX_NAMES) : [];
}

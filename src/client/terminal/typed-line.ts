import { formOf, type KnownForm } from './slash-commands.ts';
import type { TerminalForm } from '../../chat/decide/command.ts';
import { newSecretCode } from '../saved-state.ts';

/** What a line of a person or a script means. */
export type TypedLine =
  | { readonly kind: 'nothing' }
  /** Send this command; show its reply in full, or, for a text, only what became of it. */
  | { readonly kind: 'send'; readonly line: string; readonly show: 'reply' | 'delivery' }
  /** A line of the protocol, exactly as it is. */
  | { readonly kind: 'raw'; readonly line: string }
  | { readonly kind: 'create'; readonly name: string }
  | { readonly kind: 'login'; readonly id: string; readonly password: string }
  /** The account of this ID, for good. */
  | { readonly kind: 'delete'; readonly id: string }
  /** Talk there from now on, and begin with the text, if there is one. `first`: a command that must be done before, to join the room. */
  | {
      readonly kind: 'partner';
      readonly name: string;
      readonly text: string;
      readonly first: string | null;
    }
  /** Older lines of the conversation. */
  | { readonly kind: 'history'; readonly conversation: string; readonly count: number }
  /** Change the last message that was typed here by this line. `text`: as it reads then; null: it is deleted. */
  | { readonly kind: 'rewrite'; readonly line: string; readonly text: string | null }
  /** Send a file to the partner. `typed`: its path, in one of the ways in which people and terminals write it. */
  | { readonly kind: 'file'; readonly typed: string }
  | { readonly kind: 'help'; readonly page: string }
  | { readonly kind: 'quit' }
  /** The line cannot be carried out. The text says what to do instead. */
  | { readonly kind: 'explain'; readonly text: string };

/** What the meaning of a line depends on. Without `find`, messages are named by their numbers. */
export interface Situation extends Omit<Place, 'find'>, Partial<Pick<Place, 'find'>> {
  /** The line before was the same. */
  readonly isRepeated?: boolean;
}

/** What to ask a person at once who has typed this: what comes next on the keyboard is a password. Null for all other lines. */
export function passwordQuestion(
  typed: string,
  situation: Pick<Situation, 'login' | 'isRepeated'>,
): string | null {
  const wanted = readTypedLine(typed, { ...situation, who: 'person', partner: null });
  if (wanted.kind === 'create') return `Password for ${wanted.name} (Enter: none): `;
  return wanted.kind === 'login' ? `Password for ${wanted.id.replace(/123$/, '')} (Enter: none): ` : null;
}

/** A person who has an account already probably wants a room, and has left out the `#`. */
const mayMeanRoom = ({ login, isRepeated = false }: Pick<Situation, 'login' | 'isRepeated'>): boolean =>
  login !== null && !isRepeated;

const PROTOCOL = /^[0-5]\|/;

/**
 * Reads a typed line: `/` commands, and text for the partner. What a person types into a conversation is text, whatever it looks like. A script may send
 * lines of the protocol, too.
 */
export function readTypedLine(typed: string, situation: Situation): TypedLine {
  const { who, partner } = situation;
  if (typed.trim() === '') return { kind: 'nothing' };
  // `//` begins a text with a slash.
  if (typed.startsWith('//')) return readText(typed.slice(1), partner);
  if (typed.startsWith('/')) return readSlash(typed, situation);
  if (who === 'script' && PROTOCOL.test(typed)) return sends(typed);
  if (partner !== null) return readText(typed, partner);
  if (typed.trim() === 'bye') return { kind: 'quit' };
  // The cluster checks lines that look like the protocol.
  if (who === 'script' && (typed === '2' || /^[^\s|]*\|/.test(typed))) return sends(typed);
  if (PROTOCOL.test(typed))
    return explains(
      `No conversation is open. Type /to NAME first. To send this as a protocol line, type /raw ${typed}`,
    );
  return readText(typed, null);
}

function readSlash(typed: string, situation: Situation): TypedLine {
  const [, verb = '', rest = ''] = /^(\/\S*)\s*(.*)$/s.exec(typed.trimEnd()) ?? [];
  const form = formOf(verb.toLowerCase(), rest);
  if (form === undefined)
    return explains(`Unknown command ${verb}. Type /help for a list, or // to start a message with a slash.`);
  const meaning = readForm(form, rest, { find: byNumber, ...situation });
  return 'explain' in meaning ? explains(meaning.explain) : readAction(form.does, meaning.parts, situation);
}

/** What this client does with the parts of a line that were typed for a command. */
function readAction(action: KnownForm['does'], parts: readonly string[], situation: Situation): TypedLine {
  const [, first = '', second = ''] = parts;
  const line = parts.join('|');
  switch (action) {
    case undefined:
      return sends(line);
    case 'create':
      if (situation.who === 'script') return sends(line);
      return mayMeanRoom(situation)
        ? explains(
            `Did you mean /create #${first}, which creates a room? To log out and create another account, repeat /create ${first}`,
          )
        : { kind: 'create', name: first };
    case 'login':
      return { kind: 'login', id: first, password: second };
    case 'delete':
      return { kind: 'delete', id: first };
    case 'talk':
      return { kind: 'partner', name: first, text: second, first: null };
    case 'enter':
      return { kind: 'partner', name: first, text: '', first: line };
    case 'history':
      return { kind: 'history', conversation: first, count: Number(second) };
    case 'rewrite':
      return { kind: 'rewrite', line, text: parts.length > 2 ? second : null };
    case 'file':
      return { kind: 'file', typed: second };
    case 'help':
      return { kind: 'help', page: first };
    case 'raw':
      return { kind: 'raw', line: first };
    case 'quit':
      return { kind: 'quit' };
    default:
      return action satisfies never;
  }
}

const byNumber: Place['find'] = (word) => (/^[1-9][0-9]{0,15}$/.test(word ?? '') ? Number(word) : undefined);

function readText(text: string, partner: string | null): TypedLine {
  if (partner === null) return explains('No conversation is open. Type /to NAME first, or /help.');
  return { kind: 'send', line: `3|${partner}|${text}`, show: 'delivery' };
}

function sends(line: string): TypedLine {
  return { kind: 'send', line, show: 'reply' };
}

function explains(text: string): TypedLine {
  return { kind: 'explain', text };
}

/** What the words behind a command may refer to. */
interface Place {
  /** A person is asked for a password later, where it is not shown. A script writes it into the line. */
  readonly who: 'person' | 'script';
  /** The room or person that one talks to. */
  readonly partner: string | null;
  /** ID of one's own account. */
  readonly login: string | null;
  /** The last message that was typed here, if there is one. `id`: 0 if it was not sent. */
  readonly last?: { readonly id: number } | null;
  /** The number of a message, from what a person calls it; undefined if there is none. */
  readonly find: FindMessage;
}

/**
 * @param word a number, or the name of the author who wrote it last. Null: the last message.
 * @param by whether one's own messages count.
 */
export type FindMessage = (word: string | null, by: 'anybody' | 'others') => number | undefined;

/** `parts`: what to send, to be joined by `|`. `explain`: what is missing. */
export type Meaning = { readonly parts: readonly string[] } | { readonly explain: string };

/** What must come before a command makes sense. Its form follows, unless the sentence is complete. */
type Missing = { readonly missing: string } | { readonly explain: string };

/** Undefined: nothing was typed for it. */
type ReadSign = (
  left: Words,
  place: Place,
  /** Signs that follow. */
  later: readonly string[],
) => string | Missing | undefined;

/** One word that a person has to type, by its sign, and the question if it is missing. */
const WORDS: Readonly<Record<string, string>> = {
  NAME: 'Who',
  TO: 'To whom',
  NEW: 'Which name, or which #ROOM',
  ACCOUNT: 'Which account',
  EMOJI: 'Which emoji',
  PATTERN: 'Which names',
  LEVEL: 'Which level (all, mentions, none)',
  RANK: 'Which rank (operator, member, banned, none)',
  HOW: 'Who can join (open, invited)',
  WHAT: 'Which history (all, joining)',
  WRITERS: 'Who can post (all, operators, nobody)',
  SETTERS: 'Who can change the topic (all, operators)',
  PAGE: 'Which page',
};

/** These take all that is left. `-` stands for empty `WORDS`. */
const TEXTS = new Set(['TEXT', 'WORDS']);

/** These need no typing. */
const HERE: Readonly<Record<string, ReadSign>> = {
  WITH: (_, { partner }) => partner ?? { missing: 'No conversation is open. Type /to NAME first, then' },
  /** Rooms begin with `mentions`, but talks do not: only these have a `~` in their names. */
  USUAL: (_, { partner }) => (/^#[^~]*$/.test(partner ?? '') ? 'mentions' : 'all'),
  ID: (left, { login }) =>
    left.take() ?? login ?? { missing: 'You are not logged in. Type /login NAME, or name the account:' },
  CODE: () => newSecretCode(),
  /** The last message that was typed here. */
  MINE: (_, { last }) => {
    if (last === null || last === undefined) return { explain: 'You have not sent a message yet.' };
    return last.id === 0
      ? { explain: 'Your last message was not sent, so there is nothing to change.' }
      : `${last.id}`;
  },
  /** The conversation that is named, or else the one where the person is. */
  WHERE: (left, { partner }) =>
    (isCount(left.first) ? undefined : left.take()) ??
    partner ?? { missing: 'No conversation is open. Type /to NAME first, or name one:' },
  COUNT: (left) => (isCount(left.first) ? left.take() : `${USUAL_COUNT}`),
  PASSWORD(left, { who }) {
    if (who === 'script') return left.count === 0 ? undefined : left.takeAll();
    return left.count === 0
      ? undefined
      : { missing: 'Leave out the password; a hidden prompt follows. Type only' };
  },
  IGNORED: (left) => left.takeAll(),
};

/** These are more than a word. */
const SIGNS: Readonly<Record<string, ReadSign>> = {
  ...HERE,
  TEXT: (left) => left.takeAll(),
  WORDS: (left) => left.takeSetting(),
  LINE: (left) => left.takeAll() || { missing: 'Which line of the protocol?' },
  NAMES: (left) => left.takeAll() || { missing: 'With whom?' },
  PATH: (left) =>
    left.takeAll() || {
      missing: 'Which file? Type its path, or drop the file on the terminal:',
    },
  EMOJI: (left) => typedEmoji(left.take()),
  NAME: (left) => calledName(left.take()),
  TO: (left) => calledName(left.take()),
  ACCOUNT: (left) => accountId(left.take()),
  '#ROOM': (left) =>
    left.count === 0 ? { missing: 'Which room? /rooms shows them:' } : roomName(left.take()),
  NUMBER(left, { find }) {
    const found = left.count === 0 ? undefined : find(left.take() ?? null, 'anybody');
    return found === undefined ? { missing: 'Which message? /pins shows their numbers:' } : `${found}`;
  },
  MESSAGE: (left, place, later) => readMessage(left, place, later, 'others'),
  LATEST: (left, place, later) => readMessage(left, place, later, 'anybody'),
};

/** Lines of `/history`. */
const USUAL_COUNT = 20;
const isCount = (word: string): boolean => /^[1-9][0-9]{0,2}$/.test(word);

/** Makes a line of the protocol of what was typed behind a command: `/invite ann` in #den is `invite|#den|ann`. */
function readForm(
  { typed, line }: Pick<TerminalForm, 'typed' | 'line'>,
  rest: string,
  place: Place,
): Meaning {
  const [word = '', ...signs] = line.split('|');
  const asked = signs.filter((sign) => sign === sign.toUpperCase() && sign !== 'ROOM' && !(sign in HERE));
  const left = new Words(rest);
  const parts: string[] = [word];
  let room: string | null = null;
  if (signs.includes('ROOM')) {
    const isNamed = !asked.some((sign) => TEXTS.has(sign)) && left.count > asked.length;
    const named = isNamed && (asked.length === 0 || left.last.startsWith('#')) ? left.takeLast() : null;
    room = named === null ? place.partner : roomName(named);
    if (room?.startsWith('#') !== true)
      return { explain: `No room is open. Type /to #ROOM first, then ${typed}` };
  }
  for (const [at, sign] of signs.entries()) {
    const value = room !== null && sign === 'ROOM' ? room : readSign(sign, left, place, signs.slice(at + 1));
    if (typeof value === 'object')
      return 'explain' in value ? value : { explain: `${value.missing} ${typed}` };
    // What may be left out ends the line.
    if (value === undefined) {
      if (sign === 'PASSWORD' || sign.includes('/') || typed.includes(`[${sign}]`)) break;
      return { explain: `${WORDS[sign] ?? 'What'}? ${typed}` };
    }
    const isMissing = value === '' && !left.wasCleared && !typed.includes(`[${sign}]`);
    if (isMissing && sign === 'TEXT') return { explain: `The text is missing: ${typed}` };
    if (isMissing && sign === 'WORDS')
      return { explain: `The text is missing: ${typed}. Use - to clear it.` };
    parts.push(value);
  }
  return left.count > 0 ? { explain: `Too many arguments: ${typed}` } : { parts };
}

function readSign(sign: string, left: Words, place: Place, later: readonly string[]): ReturnType<ReadSign> {
  const read = SIGNS[sign];
  if (read !== undefined) return read(left, place, later);
  if (sign.includes('/')) return readOptions(sign.split('/'), left);
  // Others stand for themselves, such as `name` in `profile|name|WORDS`.
  return sign in WORDS ? left.take() : sign;
}

/** Any of these words, in any order. */
function readOptions(known: readonly string[], left: Words): string | Missing | undefined {
  if (left.count === 0) return undefined;
  const options = left.takeAll().split(/\s+/);
  return options.every((it) => known.includes(it))
    ? options.join('|')
    : { missing: `The options are ${known.join(', ')}:` };
}

function readMessage(
  left: Words,
  { find }: Place,
  later: readonly string[],
  by: 'anybody' | 'others',
): string | Missing {
  // What follows needs a word, too: `/reply ann` says "ann".
  const named = left.count > later.length ? find(left.first, by) : undefined;
  if (named !== undefined) left.take();
  else if (left.count > 0 && later.length === 0)
    return { missing: `No message by ${left.first} was shown here:` };
  const found = named ?? find(null, by);
  return found === undefined
    ? { missing: 'No message was shown here yet. For an older one, type /history first, then' }
    : `${found}`;
}

/** A name as people write it when they address somebody: @bob, or bob: */
export function calledName(word = ''): string | undefined {
  let end = word.length;
  while (/[,:;]/.test(word.charAt(end - 1))) end -= 1;
  return word.slice(word.startsWith('@') ? 1 : 0, end) || undefined;
}

/** The ID of every account is its name and `123`. */
const accountId = (word: string | undefined): string | undefined =>
  word === undefined || /.123$/.test(word) ? word : `${word}123`;

const roomName = (word = ''): string => `#${word.replace(/^#/, '')}`;

/** What was typed, from which words are taken. */
class Words {
  #rest: string;
  wasCleared = false;

  constructor(typed: string) {
    this.#rest = typed.trim();
  }

  get #words(): readonly string[] {
    return this.#rest.split(/\s+/).filter((it) => it !== '');
  }

  get count(): number {
    return this.#words.length;
  }

  get first(): string {
    return this.#words[0] ?? '';
  }

  get last(): string {
    return this.#words.at(-1) ?? '';
  }

  take(): string | undefined {
    const [, first, rest = ''] = /^(\S+)\s*(.*)$/s.exec(this.#rest) ?? [];
    this.#rest = rest;
    return first;
  }

  takeLast(): string {
    const { last } = this;
    this.#rest = this.#rest.slice(0, this.#rest.length - last.length).trim();
    return last;
  }

  takeAll(): string {
    const all = this.#rest;
    this.#rest = '';
    return all;
  }

  takeSetting(): string {
    const all = this.takeAll();
    this.wasCleared = all === '-';
    return this.wasCleared ? '' : all;
  }
}

/** What to type where the keyboard has no emoji. */
const NAMES: Readonly<Record<string, string>> = {
  '+1': '👍',
  '-1': '👎',
  heart: '❤️',
  tada: '🎉',
  joy: '😂',
  smile: '😄',
  eyes: '👀',
  ok: '👌',
  pray: '🙏',
  fire: '🔥',
  rocket: '🚀',
  wave: '👋',
  yes: '✅',
  no: '❌',
};

/** An emoji, also by its usual name, as in `+1` or `:tada:`. What is no name stays as it is: the cluster judges it. */
const typedEmoji = (typed: string | undefined): string | undefined =>
  typed === undefined ? undefined : (NAMES[typed.toLowerCase().replaceAll(':', '')] ?? typed);

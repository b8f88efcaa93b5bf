import { parsePositive, parseWhole } from '../../base/whole-number.ts';
import { NO_MESSAGE } from '../../chat/ids.ts';
import { nameOfId } from '../../chat/text/account-ids.ts';
import { requestLine } from '../request-lines.ts';
import { accountId } from '../requests.ts';
import { findForm, type KnownForm } from './slash-commands.ts';
import type { SlashCommand } from '../../chat/rules/slash-command.ts';
import { newSecretCode } from '../saved-state.ts';

/*
 * Parses the lines that are typed in the terminal chat, in two steps. `readForm` fills in the template that
 * each slash command has for its protocol line, such as `invite|ROOM|NAME`. The words in capitals are
 * placeholders, which are filled from the typed arguments or from the context. `readAction` then turns the
 * fields into a `TypedLine`, which says what to do.
 */

/** The parsed form of a line that a person or a script typed. */
export type TypedLine =
  | { readonly kind: 'nothing' }
  /** Send this command. Show the full reply, or only the delivery status of a message. */
  | { readonly kind: 'send'; readonly line: string; readonly show: 'reply' | 'delivery' }
  /** Send a protocol line verbatim. */
  | { readonly kind: 'raw'; readonly line: string }
  | { readonly kind: 'create'; readonly name: string }
  | { readonly kind: 'login'; readonly id: string; readonly password: string }
  /** Permanently delete the account with this ID. */
  | { readonly kind: 'delete'; readonly id: string }
  /**
   * Open the conversation with this user or room, and send `text` unless it is empty. `first` is a command to
   * run beforehand, such as joining the room.
   */
  | {
      readonly kind: 'partner';
      readonly name: string;
      readonly text: string;
      readonly first: string | null;
    }
  /** Show older lines of the conversation. */
  | { readonly kind: 'history'; readonly conversation: string; readonly count: number }
  /**
   * Edit or delete the last message sent from here, using the command in `line`. `text` is the new text, or
   * null for a deletion.
   */
  | { readonly kind: 'rewrite'; readonly line: string; readonly text: string | null }
  /** Send a file to the current conversation. `typed` is its path, possibly quoted or escaped. */
  | { readonly kind: 'file'; readonly typed: string }
  | { readonly kind: 'help'; readonly page: string }
  | { readonly kind: 'quit' }
  /** The line is invalid. The text explains what to do instead. */
  | { readonly kind: 'explain'; readonly text: string };

/** The context for parsing a line. Without `find`, messages can only be referred to by ID. */
export interface ParseContext extends Omit<ArgumentContext, 'find'>, Partial<Pick<ArgumentContext, 'find'>> {
  /** Whether the line repeats the previous one. */
  readonly isRepeated?: boolean;
}

/**
 * Returns the password prompt that must immediately follow this line, or null if the line needs no password.
 */
export function passwordPromptFor(
  typed: string,
  context: Pick<ParseContext, 'login' | 'isRepeated'>,
): string | null {
  const parsed = readTypedLine(typed, { ...context, mode: 'person', currentConversation: null });
  if (parsed.kind === 'create') return `Password for ${parsed.name} (Enter: none): `;
  return parsed.kind === 'login' ? `Password for ${nameOfId(parsed.id)} (Enter: none): ` : null;
}

/**
 * Whether `/create NAME` is probably a mistake. A person who is logged in more likely wants a room, and has
 * left out the `#`.
 */
const mayMeanRoom = ({ login, isRepeated = false }: Pick<ParseContext, 'login' | 'isRepeated'>): boolean =>
  login !== null && !isRepeated;

/** Matches the start of a numbered protocol command, such as `3|`, which sends a message. */
const PROTOCOL_LINE = /^[0-5]\|/;

/**
 * Parses a typed line as a slash command or a message. In an open conversation, any other line from a person
 * is a message, even if it looks like a protocol line. A script may also send protocol lines.
 */
export function readTypedLine(typed: string, context: ParseContext): TypedLine {
  const { mode, currentConversation } = context;
  if (typed.trim() === '') return { kind: 'nothing' };
  // `//` escapes a leading slash.
  if (typed.startsWith('//')) return readText(typed.slice(1), currentConversation);
  if (typed.startsWith('/')) return readSlash(typed, context);
  if (mode === 'script' && PROTOCOL_LINE.test(typed)) return commandLine(typed);
  if (currentConversation !== null) return readText(typed, currentConversation);
  if (typed.trim() === 'bye') return { kind: 'quit' };
  // A script's line that looks like a protocol line is left to the cluster to validate. A bare `2` lists the
  // accounts.
  if (mode === 'script' && (typed === '2' || /^[^\s|]*\|/.test(typed))) return commandLine(typed);
  if (PROTOCOL_LINE.test(typed))
    return invalidLine(
      `No conversation is open. Type /to NAME first. To send this as a protocol line, type /raw ${typed}`,
    );
  return readText(typed, null);
}

function readSlash(typed: string, context: ParseContext): TypedLine {
  const [, verb = '', rest = ''] = /^(\/\S*)\s*(.*)$/s.exec(typed.trimEnd()) ?? [];
  const form = findForm(verb.toLowerCase(), rest);
  if (form === undefined)
    return invalidLine(
      `Unknown command ${verb}. Type /help for a list, or // to start a message with a slash.`,
    );
  const result = readForm(form, rest, { find: findById, ...context });
  return 'explain' in result ? invalidLine(result.explain) : readAction(form.action, result.parts, context);
}

/**
 * Maps a slash command's action and protocol fields to a `TypedLine`. Without an action, the line is just
 * sent. `switch` opens a conversation, `enter` joins or creates a room and then opens it, and `rewrite` edits
 * or deletes the last message.
 */
function readAction(action: KnownForm['action'], parts: readonly string[], context: ParseContext): TypedLine {
  const [, firstField = '', secondField = ''] = parts;
  const line = parts.join('|');

  switch (action) {
    case undefined:
      return commandLine(line);
    case 'create':
      if (context.mode === 'script') return commandLine(line);
      return mayMeanRoom(context)
        ? invalidLine(
            `Did you mean /create #${firstField}, which creates a room? To log out and create another account, repeat /create ${firstField}`,
          )
        : { kind: 'create', name: firstField };
    case 'login':
      return { kind: 'login', id: firstField, password: secondField };
    case 'delete':
      return { kind: 'delete', id: firstField };
    case 'switch':
      return { kind: 'partner', name: firstField, text: secondField, first: null };
    case 'enter':
      // The line itself joins or creates the room, so it has to run `first`.
      return { kind: 'partner', name: firstField, text: '', first: line };
    case 'history':
      return { kind: 'history', conversation: firstField, count: Number(secondField) };
    case 'rewrite':
      return { kind: 'rewrite', line, text: parts.length > 2 ? secondField : null };
    case 'file':
      return { kind: 'file', typed: secondField };
    case 'help':
      return { kind: 'help', page: firstField };
    case 'raw':
      return { kind: 'raw', line: firstField };
    case 'quit':
      return { kind: 'quit' };
    default:
      return action satisfies never;
  }
}

const findById: ArgumentContext['find'] = (word) => parsePositive(word ?? '') ?? undefined;

function readText(text: string, conversation: string | null): TypedLine {
  if (conversation === null) return invalidLine('No conversation is open. Type /to NAME first, or /help.');
  return { kind: 'send', line: requestLine('send', conversation, text), show: 'delivery' };
}

function commandLine(line: string): TypedLine {
  return { kind: 'send', line, show: 'reply' };
}

function invalidLine(text: string): TypedLine {
  return { kind: 'explain', text };
}

/** The context that a command's arguments may refer to. */
interface ArgumentContext {
  /** A person enters a password later, at a hidden prompt. A script includes it in the line. */
  readonly mode: 'person' | 'script';
  /** The open conversation: a room, or the other user of a direct conversation. */
  readonly currentConversation: string | null;
  /** The ID of the logged-in account. */
  readonly login: string | null;
  /** The last message or file from here, if there is one. Its `id` is `NO_MESSAGE` if it was not sent. */
  readonly last?: { readonly id: number } | null;
  /** Resolves a reference to a message into its ID; undefined if none matches. */
  readonly find: FindMessage;
}

/**
 * Returns the ID of a displayed message; undefined if none matches.
 * @param word a message ID, or a user name for that author's last message; null for the last message.
 * @param by whether the user's own messages count.
 */
export type FindMessage = (word: string | null, by: 'anybody' | 'others') => number | undefined;

/** Either the fields of the protocol line, to be joined by `|`, or an error message for the user. */
export type FormResult = { readonly parts: readonly string[] } | { readonly explain: string };

/**
 * An error for a missing argument. The command's usage is appended to `missing`, while `explain` is complete.
 */
type MissingArgument = { readonly missing: string } | { readonly explain: string };

/** Reads the value for one placeholder of a command's template; undefined if nothing was typed for it. */
type ReadPlaceholder = (
  args: TypedArguments,
  context: ArgumentContext,
  /** The placeholders that follow this one. */
  nextPlaceholders: readonly string[],
) => string | MissingArgument | undefined;

/*
 * Each field of a template gets its value by the first of these rules that applies:
 * 1. `ROOM` is the open room, unless an extra last word names another (`readRoomArgument`). It differs from
 *    `#ROOM`, which is a room that must be typed, and falls under the next rule.
 * 2. A placeholder in `PLACEHOLDERS` is read by its function there. That table includes the
 *    `IMPLICIT_PLACEHOLDERS`, which are listed apart because rule 1 expects no typed word for them.
 * 3. A field such as `open/invited/all` takes any of these options.
 * 4. Any other placeholder in `ONE_WORD_PROMPTS` takes the next typed word.
 * 5. Anything else is a literal, such as `name` in `profile|name|WORDS`.
 * If a field gets no value, the protocol line ends there if the field is optional. Otherwise the user is
 * asked for it. A text (`TEXT_PLACEHOLDERS`) always has a value, so it counts as missing if it is empty.
 */

/**
 * The question to show if a one-word argument is missing. Some of these placeholders, such as NAME, also have
 * a function in `PLACEHOLDERS`, which normalizes the word.
 */
const ONE_WORD_PROMPTS: Readonly<Record<string, string>> = {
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

/**
 * The placeholders that take the rest of the line as a text. They differ only in that a typed `-` gives WORDS
 * an empty text, which is how a setting such as the topic is cleared.
 */
const TEXT_PLACEHOLDERS = new Set(['TEXT', 'WORDS']);

/** The placeholders that need no typed argument. */
const IMPLICIT_PLACEHOLDERS: Readonly<Record<string, ReadPlaceholder>> = {
  /** The open conversation. */
  WITH: (_, { currentConversation }) =>
    currentConversation ?? { missing: 'No conversation is open. Type /to NAME first, then' },
  /**
   * The default notification level, which is `mentions` in rooms and otherwise `all`. A name with `#` and `~`
   * is a group conversation, not a room.
   */
  USUAL: (_, { currentConversation }) => (/^#[^~]*$/.test(currentConversation ?? '') ? 'mentions' : 'all'),
  /** The typed account ID, or else the user's own. */
  ID: (args, { login }) =>
    args.take() ?? login ?? { missing: 'You are not logged in. Type /login NAME, or name the account:' },
  /** A new secret, for a webhook or an app password. */
  CODE: () => newSecretCode(),
  /** The ID of the last message or file that was sent here. */
  MINE: (_, { last }) => {
    if (last === null || last === undefined) return { explain: 'You have not sent a message yet.' };
    return last.id === NO_MESSAGE
      ? { explain: 'Your last message was not sent, so there is nothing to change.' }
      : `${last.id}`;
  },
  /** The named conversation, or else the current one. */
  WHERE(args, { currentConversation }) {
    const named = isCount(args.first) ? undefined : args.take();
    return (
      named ??
      currentConversation ?? { missing: 'No conversation is open. Type /to NAME first, or name one:' }
    );
  },
  /** The typed number of lines, or else the default. */
  COUNT: (args) => (isCount(args.first) ? args.take() : `${DEFAULT_COUNT}`),
  /** A script's password, if it gives one. A person must not type it here, where it would be visible. */
  PASSWORD(args, { mode }) {
    if (mode === 'script') return args.count === 0 ? undefined : args.takeAll();
    return args.count === 0
      ? undefined
      : { missing: 'Leave out the password; a hidden prompt follows. Type only' };
  },
  /** Takes any further words, so that they cause no error. */
  IGNORED: (args) => args.takeAll(),
};

/** The placeholders that need their own parsing. */
const PLACEHOLDERS: Readonly<Record<string, ReadPlaceholder>> = {
  ...IMPLICIT_PLACEHOLDERS,
  TEXT: (args) => args.takeAll(),
  WORDS: (args) => args.takeSetting(),
  LINE: (args) => args.takeAll() || { missing: 'Which line of the protocol?' },
  NAMES: (args) => args.takeAll() || { missing: 'With whom?' },
  PATH: (args) =>
    args.takeAll() || {
      missing: 'Which file? Type its path, or drop the file on the terminal:',
    },
  EMOJI: (args) => typedEmoji(args.take()),
  NAME: (args) => bareName(args.take()),
  TO: (args) => bareName(args.take()),
  ACCOUNT: (args) => {
    const word = args.take();
    return word === undefined ? undefined : accountId(word);
  },
  /** A room that must be typed, with or without its `#`. */
  '#ROOM': (args) =>
    args.count === 0 ? { missing: 'Which room? /rooms shows them:' } : roomName(args.take()),
  /** A message that must be named. */
  NUMBER(args, { find }) {
    const found = args.count === 0 ? undefined : find(args.take() ?? null, 'anybody');
    return found === undefined ? { missing: 'Which message? /pins shows their numbers:' } : `${found}`;
  },
  // An optional message. The default is the last one by another user, or for LATEST by anyone.
  MESSAGE: (args, context, nextPlaceholders) => readMessage(args, context, nextPlaceholders, 'others'),
  LATEST: (args, context, nextPlaceholders) => readMessage(args, context, nextPlaceholders, 'anybody'),
};

/** The default number of lines for `/history`. */
const DEFAULT_COUNT = 20;
const isCount = (word: string): boolean => parseWhole(word, { min: 1, max: 999 }) !== null;

/**
 * Builds a protocol line from a command's template and arguments. For example, `/invite ann` in #den becomes
 * `invite|#den|ann`.
 */
function readForm(
  { usage, line }: Pick<SlashCommand, 'usage' | 'line'>,
  rest: string,
  context: ArgumentContext,
): FormResult {
  const [word = '', ...placeholders] = line.split('|');
  const args = new TypedArguments(rest);

  // The room comes first, because it may take the last typed word away from the other placeholders.
  const needsRoom = placeholders.includes('ROOM');
  const room = needsRoom ? readRoomArgument(placeholders, args, context) : null;
  if (needsRoom && room === null) return { explain: `No room is open. Type /to #ROOM first, then ${usage}` };

  const parts: string[] = [word];
  for (const [at, field] of placeholders.entries()) {
    const value =
      room !== null && field === 'ROOM'
        ? room
        : readPlaceholder(field, args, context, placeholders.slice(at + 1));
    if (typeof value === 'object') return { explain: explainMissing(value, usage) };

    // An omitted optional argument ends the line.
    if (value === undefined && mayBeOmitted(field, usage)) break;
    if (value === undefined) return { explain: `${ONE_WORD_PROMPTS[field] ?? 'What'}? ${usage}` };

    // A setting that was cleared with `-` is empty on purpose.
    const isEmptyText = TEXT_PLACEHOLDERS.has(field) && value === '' && !args.wasCleared;
    if (isEmptyText && !mayBeOmitted(field, usage))
      return { explain: `The text is missing: ${usage}${field === 'WORDS' ? '. Use - to clear it.' : ''}` };

    parts.push(value);
  }

  return args.count > 0 ? { explain: `Too many arguments: ${usage}` } : { parts };
}

/** Whether the usage has the field in brackets. Passwords and option lists (`a/b`) are always optional. */
const mayBeOmitted = (field: string, usage: string): boolean =>
  field === 'PASSWORD' || field.includes('/') || usage.includes(`[${field}]`);

const explainMissing = (argument: MissingArgument, usage: string): string =>
  'explain' in argument ? argument.explain : `${argument.missing} ${usage}`;

/**
 * Returns the room for the placeholder ROOM. It is the open one, unless an extra last word names another, as
 * in `/invite ann #den`. Null if no room is open or named.
 */
function readRoomArgument(
  placeholders: readonly string[],
  args: TypedArguments,
  { currentConversation }: ArgumentContext,
): string | null {
  // The other placeholders that each need a typed word, such as NAME in `invite|ROOM|NAME`. Fields in
  // lowercase are literals or options.
  const typedPlaceholders = placeholders.filter(
    (placeholder) =>
      placeholder === placeholder.toUpperCase() &&
      placeholder !== 'ROOM' &&
      !(placeholder in IMPLICIT_PLACEHOLDERS),
  );

  // A text takes all words, so none is extra. After other arguments, a room's name needs its `#`.
  const takesText = typedPlaceholders.some((placeholder) => TEXT_PLACEHOLDERS.has(placeholder));
  const hasExtraWord = !takesText && args.count > typedPlaceholders.length;
  if (hasExtraWord && (typedPlaceholders.length === 0 || args.last.startsWith('#')))
    return roomName(args.takeLast());

  return currentConversation?.startsWith('#') === true ? currentConversation : null;
}

/**
 * Reads the value for one field of a template, which is a placeholder, a list of options such as `a/b`, or a
 * literal.
 */
function readPlaceholder(
  placeholder: string,
  args: TypedArguments,
  context: ArgumentContext,
  nextPlaceholders: readonly string[],
): ReturnType<ReadPlaceholder> {
  const read = PLACEHOLDERS[placeholder];
  if (read !== undefined) return read(args, context, nextPlaceholders);
  if (placeholder.includes('/')) return readOptions(placeholder.split('/'), args);
  // Anything else is a literal, such as `name` in `profile|name|WORDS`.
  return placeholder in ONE_WORD_PROMPTS ? args.take() : placeholder;
}

/** Reads any of the known options, in any order. */
function readOptions(known: readonly string[], args: TypedArguments): string | MissingArgument | undefined {
  if (args.count === 0) return undefined;
  const options = args.takeAll().split(/\s+/);
  return options.every((it) => known.includes(it))
    ? options.join('|')
    : { missing: `The options are ${known.join(', ')}:` };
}

/** Reads an optional reference to a message, and returns its ID. The default is the last message shown. */
function readMessage(
  args: TypedArguments,
  { find }: ArgumentContext,
  nextPlaceholders: readonly string[],
  by: 'anybody' | 'others',
): string | MissingArgument {
  // The first word names a message only if enough words remain for the later arguments. `/reply ann` replies
  // with the text "ann".
  const referencedId = args.count > nextPlaceholders.length ? find(args.first, by) : undefined;
  if (referencedId !== undefined) args.take();
  else if (args.count > 0 && nextPlaceholders.length === 0)
    return { missing: `No message by ${args.first} was shown here:` };
  const found = referencedId ?? find(null, by);
  return found === undefined
    ? { missing: 'No message was shown here yet. For an older one, type /history first, then' }
    : `${found}`;
}

/** Strips the punctuation from a name written as `@bob` or `bob:`. */
export function bareName(word = ''): string | undefined {
  let end = word.length;
  while (/[,:;]/.test(word.charAt(end - 1))) end -= 1;
  const start = word.startsWith('@') ? 1 : 0;
  const name = word.slice(start, end);
  return name === '' ? undefined : name;
}

const roomName = (word = ''): string => `#${word.replace(/^#/, '')}`;

/** The typed arguments that have not been consumed yet. */
class TypedArguments {
  #rest: string;
  /** Whether `takeSetting` has read a `-`. */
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

  /** Takes the rest as the value of a setting, where `-` clears it. */
  takeSetting(): string {
    const all = this.takeAll();
    this.wasCleared = all === '-';
    return this.wasCleared ? '' : all;
  }
}

/** Names for emoji, for keyboards that have none. */
const EMOJI_BY_NAME: Readonly<Record<string, string>> = {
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

/**
 * Resolves an emoji name such as `+1` or `:tada:`. Other input is passed on unchanged, for the cluster to
 * validate.
 */
const typedEmoji = (typed: string | undefined): string | undefined =>
  typed === undefined ? undefined : (EMOJI_BY_NAME[typed.toLowerCase().replaceAll(':', '')] ?? typed);

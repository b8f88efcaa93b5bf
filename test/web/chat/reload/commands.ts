/*
 * Draws random commands that change what an open chat page shows. Each is made in two steps:
 *
 * 1. `AllCommands.make` fills in the fields of the wanted kind. Whenever it needs a name, a room, a message
 *    or a text, it calls a method of `CommandDraw`, which prefers those that the page has loaded.
 * 2. Its other fields are placeholders, such as the file ID `f3`, which the page could not use. `#realistic`
 *    replaces them with what a real node would submit.
 *
 * In the log, `bring` imports a batch of messages, `erase` deletes one, and `unsay` purges many.
 */

import { withoutYielding } from '../../../../src/base/work.ts';
import type { CommandBody } from '../../../../src/chat/commands/index.ts';
import { messageId } from '../../../../src/chat/ids.ts';
import { parseFileText, textWithFile } from '../../../../src/chat/text/file-address.ts';
import { hasText } from '../../../../src/chat/text/whole-message.ts';
import type { WrittenQuery } from '../../../../src/chat/views/authored-lines.ts';
import type { Line } from '../../../../src/chat/views/conversation-types.ts';
import { deletionCommands, removalCommands } from '../../../../src/node/history/purge-messages.ts';
import { AllCommands } from '../../../chat/all-commands.ts';
import { mapPieces, type Piece } from '../../../chat/privacy/content.ts';
import type { Dice } from '../../../chat/privacy/dice.ts';
import { blocking } from '../../../chat/views/blocking-views.ts';
import { START_MS, type Cluster } from './cluster.ts';

export const NAMES = ['ann', 'Bob', 'cleo', 'dan'] as const;
export const ROOMS = ['#hall', '#Den', '#nook'] as const;

/** Every text has this word, so that a search finds it. */
export const COMMON_WORD = 'cake';
/** Begins each text that has the address of another message's file. */
const FORWARDED = 'forwarded';

/** The pipe harness hashes a password by putting this before it. */
export const HASH_PREFIX = 'hash of ';
const PASSWORD = 'a rather long password';

/** A wall-clock time that no run reaches. */
const LATER_MS = 2 * START_MS;

/** These kinds work only on the sender's own messages, unless the sender is a room operator. */
export const ON_OWN_MESSAGES: ReadonlySet<string> = new Set(['edit', 'erase']);
/** Messages are mostly drawn from this many of a conversation's newest lines. */
const RECENT_LINES = 12;

const OPEN_ROOM = { entry: 'open', shows: 'all', writes: 'all', topics: 'all' } as const;

type ImportBatch = Extract<CommandBody, { readonly kind: 'bring' }>;

/** What the page's user is doing. Most commands concern that user, and that conversation. */
export interface Focus {
  readonly user: string;
  readonly conversation: string | null;
  /** If set, every command concerns this message. */
  readonly message?: Line | undefined;
}

/** Draws one command of one sender. */
export class CommandDraw {
  readonly sender: string;
  readonly #cluster: Cluster;
  readonly #dice: Dice;
  readonly #focus: Focus;
  /** The message that was drawn last. */
  #lastDrawn: Line | undefined;

  constructor(cluster: Cluster, dice: Dice, focus: Focus, sender: string = dice.pick(...NAMES)) {
    this.sender = sender;
    this.#cluster = cluster;
    this.#dice = dice;
    this.#focus = focus;
  }

  command(kind: CommandBody['kind']): CommandBody {
    const pools = {
      name: () => this.name(),
      room: () => this.room(),
      message: () => this.message(ON_OWN_MESSAGES.has(kind) && !this.#dice.oneIn(4) ? 'own' : 'any'),
      text: () => this.text(),
    };
    const nodeKinds = new Set<string>();
    const body = new AllCommands(this.#cluster.chat, this.#dice, nodeKinds, pools).make(kind);
    return this.#realistic(body);
  }

  name(): string {
    return this.#dice.oneIn(4) ? this.#focus.user : this.#dice.pick(...NAMES);
  }

  room(): string {
    const { conversation } = this.#focus;
    if (conversation?.startsWith('#') === true && this.#dice.oneIn(2)) return conversation;

    const own = this.#conversations().filter((name) => name.startsWith('#'));
    const ownRoom = this.#dice.oneIn(3) ? undefined : this.#dice.among(own);
    return ownRoom ?? this.#dice.pick(...ROOMS);
  }

  /** One of the sender's conversations, or a room or a person that may be none yet. */
  conversation(): string {
    const own = this.#dice.oneIn(4) ? undefined : this.#dice.among(this.#conversations());
    return own ?? (this.#dice.oneIn(3) ? this.name() : this.room());
  }

  /** The ID of a message that the sender can see, or else any ID. The message is kept in `#lastDrawn`. */
  message(of: 'own' | 'any' = 'any'): number {
    const dice = this.#dice;
    this.#lastDrawn = this.#focus.message;
    if (this.#lastDrawn !== undefined) return this.#lastDrawn.id;

    const lines = this.#linesOf(dice.oneIn(3) ? this.conversation() : this.room());
    const texts = lines.filter((line) => hasText(line) && (of === 'any' || line.from === this.sender));
    this.#lastDrawn = dice.among(dice.oneIn(4) ? texts : texts.slice(-RECENT_LINES));
    return this.#lastDrawn?.id ?? 1 + dice.below(this.#cluster.views.last + 1);
  }

  text(): string {
    const mention = this.#dice.pick('', '', '', ` @${this.#focus.user}`, ` @${this.#focus.user}`, ' @all');
    return `${COMMON_WORD} ${this.#dice.below(1_000)}${mention}`;
  }

  /** A batch of an import that the page's user can read. It continues the conversation of `previous`. */
  importBatch(previous?: ImportBatch): ImportBatch {
    const drawn = this.command('bring') as ImportBatch;
    const account = this.#cluster.accountOf(this.#focus.user);
    if (account === undefined) return drawn;

    // `origin` identifies the conversation in the export, and `beginning` says how to create it.
    const { origin, beginning } = previous ?? drawn;
    const known = this.#cluster.chat.machine
      .exportViews()
      .facts()
      .rooms.find((it) => it.origin === origin);
    // A batch is applied only if it names the time of the conversation's last line.
    const after = known?.lastMs ?? 0;

    // The page's user becomes one side of a direct conversation (`pair`), or a member of a room. `opening`
    // has the members and settings that a room gets after the batch.
    const members = [...(drawn.opening?.members ?? []), { account, rank: 'member' } as const];
    return {
      ...drawn,
      origin,
      after,
      beginning: beginning.kind === 'pair' ? { ...beginning, one: account } : beginning,
      opening: { ...OPEN_ROOM, ...drawn.opening, members },
    };
  }

  /** The commands with which a node deletes the messages of an account, or all from before a time. */
  purge(of: 'an account' | 'a time'): readonly CommandBody[] {
    const { chat, views } = this.#cluster;
    const find = (query: WrittenQuery) => withoutYielding(chat.machine.people().writtenBy(query));

    // The purge ends or begins at the time of a random message.
    this.message();
    const timeMs = this.#lastDrawn?.wallTimeMs ?? 0;
    if (of === 'a time') return [...deletionCommands(timeMs + 1, find({ beforeMs: timeMs + 1 }))];

    const name = this.name();
    const author = this.#cluster.accountOf(name);
    const found = find({ name, room: this.#dice.pick('', this.room()), sinceMs: this.#dice.pick(0, timeMs) });
    return author === undefined ? [] : [...removalCommands(author, found, { last: views.last })];
  }

  /** The names of the sender's conversations. `pinnedIn` is a cheap view that includes the name. */
  #conversations(): readonly string[] {
    const account = this.#cluster.accountOf(this.sender);
    if (account === undefined) return [];
    const { views } = this.#cluster;
    return views
      .conversationsOf(account)
      .flatMap((index) => views.pinnedIn(account, index)?.conversation ?? []);
  }

  #linesOf(conversation: string): readonly Line[] {
    const account = this.#cluster.accountOf(this.sender);
    if (account === undefined) return [];
    const page = blocking(this.#cluster.views).page(account, conversation, {
      direction: 'before',
      from: Infinity,
      max: 200,
    });
    return typeof page === 'string' ? [] : page.lines;
  }

  /** Replaces the fields that no node would submit as `AllCommands` draws them. */
  #realistic(body: CommandBody): CommandBody {
    // `ended` would add a line about a purge that has not happened. `purge` makes the real ones.
    if (body.kind === 'unsay') return { ...body, ended: [] };

    // These parts of a profile hold a time in the future, or the daily quiet hours.
    if (body.kind === 'profile' && body.words !== '') {
      if (body.part === 'quiet' || body.part === 'until')
        return { ...body, words: `${LATER_MS + this.#dice.below(1_000)}` };
      if (body.part === 'hours') return { ...body, words: `0${this.#dice.below(7)}:00-07:00 UTC` };
    }

    // A device reads a conversation that has something new, and mostly all of it.
    if (body.kind === 'read' && !this.#dice.oneIn(4)) {
      const account = this.#cluster.accountOf(this.sender);
      const chats = account === undefined ? [] : blocking(this.#cluster.views).chats(account);
      const chat = this.#dice.among(chats.filter(({ unread }) => unread > 0));
      if (chat !== undefined) return { ...body, conversation: chat.name, message: messageId(chat.last) };
    }

    // The page's user must be able to type every password.
    if ('passwordHash' in body && body.passwordHash !== null)
      return { ...body, passwordHash: HASH_PREFIX + PASSWORD };
    if (body.kind === 'operate' && 'passwordHash' in body.command)
      return { ...body, command: { ...body.command, passwordHash: HASH_PREFIX + PASSWORD } };

    // An edit keeps a message's file by keeping its address, and a forwarded message copies that address.
    if (body.kind === 'edit') return this.#withFileOfLastDrawn(body);
    if (body.kind === 'send' && this.#dice.oneIn(8)) {
      this.message();
      return this.#withFileOfLastDrawn(body);
    }

    // A "piece" is a text anywhere in the command, with its file if it has one.
    return mapPieces(body, (piece) => this.#withRealUpload(piece));
  }

  /** If the message that was drawn last has a file, this usually puts its address into the command's text. */
  #withFileOfLastDrawn(body: Extract<CommandBody, { readonly kind: 'edit' | 'send' }>): CommandBody {
    const { file, caption = '' } = parseFileText(this.#lastDrawn?.text ?? '') ?? {};
    if (file === undefined || this.#dice.oneIn(3)) return body;

    const isCopy = body.kind === 'send' || caption.startsWith(FORWARDED);
    const text = isCopy ? `${FORWARDED} ${this.text()}` : this.text();
    return { ...body, text: textWithFile(text, { ...file, isGone: false }) };
  }

  /** Gives a file its own ID of 32 hexadecimal digits, and ends the text with the file's address. */
  #withRealUpload({ text, file }: Piece): Piece {
    if (file === null) return { text, file };

    const id = this.#dice
      .below(2 ** 30)
      .toString(16)
      .padStart(32, '0');
    const address = { ...file, id, width: 64, height: 48, isGone: false };
    return { text: textWithFile(this.#dice.pick('', text), address), file: { ...file, id } };
  }
}

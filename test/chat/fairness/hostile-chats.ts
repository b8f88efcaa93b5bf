/*
 * Worst-case chats, which one account, eve, has flooded. A `Shape` says where she writes, which floods she
 * sends, and what the bystander bob may see of them. `HostileChat` builds a shape at a size, which is the
 * number of commands in each flood.
 *
 * The "crowd" is as many other accounts as the size. They only give eve someone to name, invite or block,
 * except in the floods that say otherwise.
 */

import * as fc from 'fast-check';
import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { messageId, type AccountIndex, type MessageId } from '../../../src/chat/ids.ts';
import {
  DEFAULT_CONVERSATION_LIMITS,
  type ConversationLimits,
} from '../../../src/chat/state/conversation.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { textWithFile } from '../../../src/chat/text/file-address.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { withTicket } from '../../support/with-ticket.ts';
import { Chat, checkedLogin, logout, n1, send, type TestConnection } from '../harness.ts';

export const HOSTILE = 'eve';
export const BYSTANDER = 'bob';
/** An ordinary room of ann, bob and eve, which every hostile chat has. */
export const COMMON_ROOM = '#hall';
/** eve's webhook, which serves her first rooms. `AllCommands` also draws its name and key. */
export const WEBHOOK = { name: 'disk', key: 'k1' };
/** A webhook serves at most 100 rooms. A small chat has only 55, so both sizes use fewer. */
const WEBHOOK_ROOMS = 50;
/** The vocabulary of all texts. No text has the last word. */
export const WORDS = ['tea', 'cake', 'scone'] as const;

/** Each opens eve's conversation number `at`, and returns her name for it. bob is in it if he can be. */
const PLACES = {
  'one room': { isMany: false, open: (chat) => chat.openRoom('#den') },
  'many rooms': { isMany: true, open: (chat, at) => chat.openRoom(`#den${at}`) },
  'group conversations': { isMany: true, open: (chat, at) => chat.openGroup([BYSTANDER, chat.person(at)]) },
  'one direct conversation': { isMany: false, open: () => BYSTANDER },
  'direct conversations': { isMany: true, open: (chat, at) => chat.person(at) },
} satisfies Record<string, { isMany: boolean; open: (chat: HostileChat, at: number) => string }>;

const TEXTS = {
  plain: () => 'tea and cake',
  long: () => 'tea and cake, '.repeat(20),
  mentions: () => `tea @${BYSTANDER} @${HOSTILE}`,
  '@here': () => 'tea @all (here)',
  'false mentions': () => `tea \`@${BYSTANDER} @${HOSTILE}\``,
  'mentions of the crowd': (chat, at) =>
    Array.from({ length: chat.namesPerText }, (_, next) => `@${chat.person(at + next)}`).join(' '),
} satisfies Record<string, (chat: HostileChat, at: number) => string>;

/** One command of a flood. */
interface Move {
  readonly chat: HostileChat;
  /** Counts the commands of all floods. */
  readonly at: number;
  /** The conversation whose turn it is. */
  readonly to: string;
  readonly text: string;
}

/** A message holds at most 1,000. Fewer cost the same in a small chat and in a large one. */
const REACTIONS_PER_MESSAGE = 40;

const ACTIONS = {
  messages: ({ chat, to, text }) => chat.write(to, text),
  comments: ({ chat, to, text }) => chat.eve({ kind: 'comment', message: chat.first(to), text }),
  'a chain of replies': ({ chat, to, text }) =>
    chat.wrote(to, chat.eve({ kind: 'reply', message: chat.latest(to), text })),
  threads: ({ chat, to, text }) => chat.eve({ kind: 'reply', message: chat.write(to, text), text }),
  'edits of one message': ({ chat, to, text, at }) =>
    chat.eve({ kind: 'edit', message: chat.first(to), text: `${text} ${at}` }),
  'edits of old messages': ({ chat, to, text, at }) =>
    chat.eve({ kind: 'edit', message: chat.oldMessage(to, at), text: `${text} ${at}` }),
  deletions: ({ chat, to, text }) => chat.eve({ kind: 'erase', message: chat.write(to, text) }),
  reactions: ({ chat, to, text }) => chat.eve({ kind: 'react', message: chat.write(to, text), emoji: '👍' }),
  pins({ chat, to, text, at }) {
    const message = chat.write(to, text);
    chat.eve({ kind: 'pin', message });
    if (at % 4 !== 0) chat.eve({ kind: 'unpin', message });
  },
  files({ chat, to, text, at }) {
    const file = {
      id: `${at}`.padStart(32, '0'),
      name: 'cake.jpg',
      type: 'image/jpeg',
      bytes: 10,
      checksum: '',
    };
    const withAddress = textWithFile(text, { ...file, width: null, height: null, isGone: false });
    chat.wrote(to, chat.eve({ kind: 'file', to, text: withAddress, file }));
  },
  notices: ({ chat, to, text }) => chat.eve({ kind: 'notice', to, text }),
  topics: ({ chat, to, at }) => chat.eve({ kind: 'topic', room: to, topic: `tea ${at}` }),
  'stars and levels'({ chat, to }) {
    chat.eve({ kind: 'star', conversation: to, star: true });
    chat.eve({ kind: 'notify', conversation: to, level: 'mentions' });
  },
  'muted threads'({ chat, to, text }) {
    // Twice, so that even a small chat reaches the most threads that an account can mute.
    for (const _ of [1, 2]) chat.eve({ kind: 'mute', message: chat.write(to, text), muted: true });
  },
  'followed threads'({ chat, to, text }) {
    // Twice, so that even a small chat reaches the most threads that an account can follow.
    for (const _ of [1, 2]) chat.eve({ kind: 'follow', message: chat.write(to, text), follows: true });
  },
  blocks: ({ chat, at }) => chat.eve({ kind: 'block', name: chat.person(at) }),
  'lifted blocks'({ chat }) {
    chat.eve({ kind: 'block', name: BYSTANDER });
    chat.do(BYSTANDER, send(COMMON_ROOM, 'tea'));
    chat.eve({ kind: 'unblock', name: BYSTANDER });
  },
  'invitations and bans'({ chat, to, at }) {
    const target = { room: to, name: chat.person(at) };
    chat.eve(at % 2 === 0 ? { kind: 'invite', ...target } : { kind: 'rank', ...target, rank: 'banned' });
  },
  'additions and removals'({ chat, to, at }) {
    const target = { room: to, name: chat.person(at) };
    chat.eve({ kind: 'add', ...target });
    if (at % 2 === 1) chat.eve({ kind: 'remove', ...target });
  },
  'a crowd that joins and reacts'({ chat, to, text, at }) {
    chat.write(to, text);
    const message = chat.oldMessage(to, Math.floor(at / REACTIONS_PER_MESSAGE));
    chat.do(chat.person(at), { kind: 'join', room: to });
    chat.do(chat.person(at), { kind: 'push', address: `https://push.example/${at}`, key: 'k', auth: 'a' });
    chat.do(chat.person(at), { kind: 'react', message, emoji: '👍' });
  },
  'a crowd that writes to both'({ chat, text, at }) {
    for (const name of [HOSTILE, BYSTANDER]) chat.do(chat.person(at), send(name, text));
  },
} satisfies Record<string, (move: Move) => unknown>;

/** What bob does, or what is done to him, before and after the floods. */
const BYSTANDERS = {
  reads: {},
  'has received some': {
    after(chat) {
      chat.do(BYSTANDER, { kind: 'delivered', upTo: chat.size });
      chat.eve({ kind: 'delivered', upTo: UNLIMITED });
    },
  },
  'is offline': { before: (chat) => chat.do(BYSTANDER, logout) },
  'blocks eve': { before: (chat) => chat.do(BYSTANDER, { kind: 'block', name: HOSTILE }) },
  'joins late': {
    before: (chat) => chat.inEachRoom((room) => chat.do(BYSTANDER, { kind: 'leave', room })),
    after: (chat) => chat.inEachRoom((room) => chat.do(BYSTANDER, { kind: 'join', room })),
  },
  'is banned': {
    after: (chat) =>
      chat.inEachRoom((room) => chat.eve({ kind: 'rank', room, name: BYSTANDER, rank: 'banned' })),
  },
  'is a guest': { after: (chat) => chat.makeGuest(BYSTANDER) },
} satisfies Record<string, BystanderSteps>;

interface BystanderSteps {
  readonly before?: (chat: HostileChat) => unknown;
  readonly after?: (chat: HostileChat) => unknown;
}

export interface Flood {
  readonly action: keyof typeof ACTIONS;
  readonly text: keyof typeof TEXTS;
}

export interface Shape {
  readonly place: keyof typeof PLACES;
  /** They run one after the other. */
  readonly floods: readonly Flood[];
  readonly bystander: keyof typeof BYSTANDERS;
}

const keysOf = <Key extends string>(table: Record<Key, unknown>) => Object.keys(table) as Key[];

/** The values from which shapes are mixed. */
export const INGREDIENTS = {
  places: keysOf(PLACES),
  actions: keysOf(ACTIONS),
  texts: keysOf(TEXTS),
  bystanders: keysOf(BYSTANDERS),
};

export const floods: fc.Arbitrary<Flood> = fc.record({
  action: fc.constantFrom(...INGREDIENTS.actions),
  text: fc.constantFrom(...INGREDIENTS.texts),
});

export const shapes: fc.Arbitrary<Shape> = fc.record({
  place: fc.constantFrom(...INGREDIENTS.places),
  floods: fc.array(floods, { minLength: 1, maxLength: 3 }),
  bystander: fc.constantFrom(...INGREDIENTS.bystanders),
});

export const describeShape = ({ place, floods: all, bystander }: Shape): string =>
  `${all.map(({ action, text }) => `${action} (${text})`).join(', then ')} in ${place}; bob ${bystander}`;

export interface HostileOptions {
  /** An empty machine. By default, one that keeps all messages in memory. */
  readonly machine?: ChatMachine;
  /** By default, no limit is in eve's way. */
  readonly limits?: Partial<ChatLimits>;
  readonly conversationLimits?: Partial<ConversationLimits>;
  /** How many accounts a text with "mentions of the crowd" names. */
  readonly namesPerText?: number;
  /** Replaces each command of a user before it is applied. */
  readonly rewrite?: (body: CommandBody) => CommandBody;
}

const UNLIMITED = 10_000_000;
/** Where eve has many conversations, she opens one for this many commands of a flood. */
const COMMANDS_PER_CONVERSATION = 2;

/** A chat in a hostile shape. Commands that a limit refuses are skipped. */
export class HostileChat {
  readonly chat: Chat;
  readonly shape: Shape;
  readonly size: number;
  readonly namesPerText: number;
  /** eve's names for the conversations that she floods. */
  readonly places: readonly string[];
  readonly #connections = new Map<string, TestConnection>();
  /** The messages that eve wrote in each conversation, oldest first. */
  readonly #written = new Map<string, MessageId[]>();
  readonly #rewrite: HostileOptions['rewrite'];
  #moves = 0;

  constructor(shape: Shape, size: number, options: HostileOptions = {}) {
    this.shape = shape;
    this.size = size;
    this.namesPerText = options.namesPerText ?? 8;
    this.#rewrite = options.rewrite;
    const limits = { mailboxMessages: UNLIMITED, storedMessages: UNLIMITED, accounts: UNLIMITED };
    this.chat = new Chat(
      { ...limits, ...options.limits },
      { machine: options.machine ?? new ChatMachine({ rules: NEXT_RULES }) },
    );
    this.#configure(options.conversationLimits);

    // Create the accounts. eve has a password, and is an administrator.
    const crowd = Array.from({ length: size }, (_, at) => this.person(at));
    for (const name of ['ann', BYSTANDER, HOSTILE, ...crowd])
      this.#connections.set(name, this.chat.createUser(name, n1, name === HOSTILE ? 'hash' : null));
    this.#operate({ kind: 'grant-admin', name: HOSTILE });

    // Set up the common room.
    this.do('ann', { kind: 'found', room: COMMON_ROOM, entry: 'open', shows: 'all' });
    for (const name of [BYSTANDER, HOSTILE]) this.do(name, { kind: 'join', room: COMMON_ROOM });
    this.do('ann', send(COMMON_ROOM, `tea @${BYSTANDER} @${HOSTILE}`));
    // Some views follow chains of replies only for an account that has muted a thread.
    const muted = this.chat.machine.conversations().last;
    for (const name of [BYSTANDER, HOSTILE]) this.do(name, { kind: 'mute', message: muted, muted: true });

    // Activity tests each reply once more for an account that follows a thread.
    this.do('ann', send(COMMON_ROOM, 'tea'));
    const followed = this.chat.machine.conversations().last;
    for (const name of [BYSTANDER, HOSTILE])
      this.do(name, { kind: 'follow', message: followed, follows: true });

    // Open eve's conversations, and give each a first message. A refused one has an empty name.
    const { isMany, open } = PLACES[shape.place];
    const count = isMany ? Math.ceil(size / COMMANDS_PER_CONVERSATION) : 1;
    this.places = Array.from({ length: count }, (_, at) => open(this, at)).filter((it) => it !== '');
    for (const room of this.places.slice(0, WEBHOOK_ROOMS))
      if (room.startsWith('#')) this.eve({ kind: 'hook', room, ...WEBHOOK });
    for (const to of this.places) this.write(to, 'tea');

    const { before, after }: BystanderSteps = BYSTANDERS[shape.bystander];
    before?.(this);
    for (const flood of shape.floods) this.flood(flood, size);
    after?.(this);
  }

  #operate(command: OperatorCommand): void {
    const { kind } = this.chat.do({ node: n1, number: 0 }, { kind: 'operate', operator: 'root', command });
    if (kind !== 'ordered') throw new Error(`${command.kind}: ${kind}`);
  }

  /** A guest needs a password, and is logged out by the change. */
  makeGuest(name: string): void {
    this.do(name, { kind: 'change-password', proof: { kind: 'none' }, passwordHash: 'hash' });
    this.#operate({ kind: 'registration', registration: 'invited' });
    this.#operate({ kind: 'make-guest', name });
    this.do(name, checkedLogin(this.chat, `${name}123`, true));
  }

  /** Sends more commands of a flood, to each of eve's conversations in turn. */
  flood({ action, text }: Flood, commands: number): void {
    for (let left = commands; left > 0; left--) {
      const at = this.#moves++;
      const to = this.places[at % this.places.length] ?? COMMON_ROOM;
      ACTIONS[action]({ chat: this, at, to, text: TEXTS[text](this, at) });
    }
  }

  /** The name of an account of the crowd. */
  person(at: number): string {
    return `p${at % this.size}`;
  }

  account(name: string): AccountIndex {
    return this.chat.machine.credentialById(`${name}123`)!.account;
  }

  connectionOf(name: string): TestConnection {
    return this.#connections.get(name)!;
  }

  do(name: string, body: CommandBody): ChatResult {
    const connection = this.connectionOf(name);
    const rewritten = this.#rewrite?.(body) ?? body;
    return this.chat.do(connection, withTicket(this.chat.machine, connection, rewritten));
  }

  eve(body: CommandBody): ChatResult {
    return this.do(HOSTILE, body);
  }

  /** Sends a message as eve, and returns her newest message in that conversation. */
  write(to: string, text: string): MessageId {
    return this.wrote(to, this.eve(send(to, text)));
  }

  /** Records the message that a command of eve has added. Returns her newest one in that conversation. */
  wrote(to: string, result: ChatResult): MessageId {
    if (!this.#written.has(to)) this.#written.set(to, []);
    if ((result.kind === 'done' || result.kind === 'sent') && result.id !== 0)
      this.#written.get(to)!.push(result.id);
    return this.latest(to);
  }

  /** eve's oldest message in a conversation. Like `latest`, it falls back to ID 1 if she has written none. */
  first(to: string): MessageId {
    return this.oldMessage(to, 0);
  }

  latest(to: string): MessageId {
    return this.#written.get(to)?.at(-1) ?? messageId(1);
  }

  /** One of eve's messages in a conversation, counted from the oldest and wrapping around. */
  oldMessage(to: string, at: number): MessageId {
    const written = this.#written.get(to) ?? [];
    return written[at % written.length] ?? messageId(1);
  }

  /** Creates a room that bob joins. Returns its name, or '' if it is refused. */
  openRoom(room: string): string {
    if (this.eve({ kind: 'found', room, entry: 'open', shows: 'joining' }).kind !== 'done') return '';
    this.do(BYSTANDER, { kind: 'join', room });
    return room;
  }

  /** Returns the name of the new group conversation, or '' if it is refused. */
  openGroup(names: readonly string[]): string {
    const result = this.eve({ kind: 'talk', names });
    return result.kind === 'done' ? result.subject : '';
  }

  inEachRoom(act: (room: string) => unknown): void {
    for (const place of this.places) if (place.startsWith('#')) act(place);
  }

  #configure(chosen: Partial<ConversationLimits> = {}): void {
    const limits = {
      ...DEFAULT_CONVERSATION_LIMITS,
      rooms: UNLIMITED,
      roomMembers: UNLIMITED,
      roomsOfAccount: UNLIMITED,
      blocked: UNLIMITED,
      historyLines: UNLIMITED,
      ...chosen,
    };
    const node = { node: n1, number: 0 };
    this.chat.do(node, { kind: 'configure', limits });
    const command = { kind: 'push', push: 'on', contact: 'mailto:root@example.com' } as const;
    this.chat.do(node, { kind: 'operate', operator: 'root', command });
  }
}

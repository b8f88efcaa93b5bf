import type { CommandBody } from '../../src/chat/commands/index.ts';
import type { LoginProof } from '../../src/chat/rules/logins.ts';
import {
  accountIndex,
  clientKey,
  connectionNumber,
  conversationIndex,
  messageId,
  type AccountIndex,
  type MessageId,
} from '../../src/chat/ids.ts';
import type { Order } from '../../src/chat/operator/index.ts';
import type { seededRandom } from '../../src/raft/core/random.ts';
import { n1, n2, type Chat, type Seat } from './harness.ts';
import type { Step } from './random-log.ts';

type Random = ReturnType<typeof seededRandom>;
type Fields<Union extends { readonly kind: string }, Kind> = Omit<
  Extract<Union, { readonly kind: Kind }>,
  'kind'
>;
/** One for each: whoever declares another command, or order, says here what it is like. */
type Makers<Union extends { readonly kind: string }> = {
  readonly [Kind in Union['kind']]: () => Fields<Union, Kind>;
};

const NAMES = ['ann', 'Bob', 'cleo', 'dan', 'eve', 'fay'];
const ROOMS = ['#hall', '#Den', '#nook', '#general', '#attic'];
const SECRETS = ['s1', 's2', 's3', 's4', 's5', 's6', 's7'].map(clientKey);
const HOUR_MS = 3_600_000;
const FOUNDED_MS = 1.7e12;

/** Commands of every kind, by people, programs, nodes and operators in a small world: most do something in the state in which they are given. */
export class AllCommands {
  readonly #chat: Chat;
  readonly #random: Random;
  readonly #bodies: Makers<CommandBody>;
  readonly #orders: Makers<Order>;
  readonly #byNodes: readonly CommandBody['kind'][];
  readonly #byOthers: readonly CommandBody['kind'][];
  readonly #connections = new Map([
    [n1, 0],
    [n2, 0],
  ]);

  /** `byNodes`: the kinds of commands that nodes give. */
  constructor(chat: Chat, random: Random, byNodes: ReadonlySet<string>) {
    this.#chat = chat;
    this.#random = random;
    this.#orders = this.#ordersFor();
    this.#bodies = this.#bodiesFor();
    const kinds = Object.keys(this.#bodies) as CommandBody['kind'][];
    this.#byNodes = kinds.filter((it) => byNodes.has(it));
    this.#byOthers = kinds.filter((it) => !byNodes.has(it));
  }

  next(): Step {
    if (this.#in(150)) return { kind: 'restart', node: this.#of(n1, n2) };
    if (this.#in(25)) return { kind: 'pass', ms: this.#of(1_000, HOUR_MS, 24 * HOUR_MS) };
    const node = this.#of(n1, n2);
    if (this.#in(10)) return command({ node, number: 0 }, this.#make(this.#of(...this.#byNodes)));
    const before = this.#connections.get(node) ?? 0;
    if (before < 3 || this.#in(20)) {
      this.#connections.set(node, before + 1);
      return command({ node, number: before + 1 }, this.#make(this.#of('hello', 'hello-device', 'create')));
    }
    const seat = { node, number: Math.max(1, before - this.#random.below(4)) };
    const body = this.#fitting(seat, this.#make(this.#kindFor(seat)));
    const client = this.#chat.machine.clientAt(node, connectionNumber(seat.number));
    const next = client === undefined ? null : (this.#chat.machine.client(client)?.next ?? null);
    return command(seat, body, next === null || !this.#in(20) ? next : Math.max(1, next - 1));
  }

  #kindFor(seat: Seat): CommandBody['kind'] {
    const isSomebody = (this.#chat.view(seat)?.account ?? null) !== null;
    if (!isSomebody && !this.#in(5)) return this.#of('create', 'login', 'login', 'vouch', 'log-in-app');
    return this.#in(3) ? this.#of('send', 'send', 'reply', 'edit') : this.#of(...this.#byOthers);
  }

  /** In a room there are others to talk to: it is founded, or joined, before anything else. */
  #fitting(seat: Seat, body: CommandBody): CommandBody {
    const account = this.#chat.view(seat)?.account?.index;
    const views = this.#chat.machine.conversations();
    if (account === undefined || views === null || this.#in(10)) return body;
    const named = 'room' in body ? body.room : 'to' in body ? body.to : '';
    if (named.startsWith('#') && body.kind !== 'found' && body.kind !== 'join') {
      const role = views.rooms(account).find(({ name }) => name === named)?.role;
      if (role === undefined)
        return { kind: 'found', room: named, entry: this.#of('open', 'open', 'invited'), shows: 'all' };
      if (role === 'none' || role === 'invited') return { kind: 'join', room: named };
    }
    return body;
  }

  #make(kind: CommandBody['kind']): CommandBody {
    return { kind, ...this.#bodies[kind]() } as CommandBody;
  }

  #in(chances: number): boolean {
    return this.#random.below(chances) === 0;
  }

  #of<const Value>(...values: readonly Value[]): Value {
    return values[this.#random.below(values.length)]!;
  }

  #some<Value>(most: number, make: () => Value): readonly Value[] {
    return Array.from({ length: this.#random.below(most + 1) }, make);
  }

  #name = (): string => this.#of(...NAMES);
  #id = (): string => `${this.#name()}123`;
  #key = (): string => this.#of('k1', 'k2', 'k3', 'k4');
  #words = (): string =>
    this.#of('x', '@ann and @all', 'ünï ✓ 𝒳', 'a somewhat longer text', '/files/f1/cake.jpg');
  #address = (): string => this.#of('a@example.com', 'A@example.com', 'b@example.com');
  #push = () => ({ address: `https://push.example/${this.#random.below(9)}` });
  #wallTime = () => ({ wallTimeMs: FOUNDED_MS + this.#chat.nowMs + this.#of(0, 0, 0, 9_000) });

  #room = (): string => {
    const talks = this.#chat.machine
      .whole()
      .rooms()
      .filter(({ talk }) => talk !== null);
    return talks.length > 0 && this.#in(4) ? this.#of(...talks).name : this.#of(...ROOMS);
  };
  #to = (): string => (this.#in(2) ? this.#room() : this.#name());

  /** Of lately, mostly, for the older ones are gone. */
  #message = () => {
    const last = this.#chat.machine.conversations()?.last ?? 0;
    return messageId(Math.max(1, last - this.#random.below(this.#in(6) ? 200 : 12)));
  };
  #about = () => ({ message: this.#message() });
  #account = () => accountIndex(1 + this.#random.below(Math.max(1, this.#chat.names().length + 2)));

  #file = () => ({
    id: `f${this.#random.below(20)}`,
    name: 'cake.jpg',
    type: 'image/jpeg',
    bytes: this.#of(10, 20, 30),
    checksum: '',
  });

  #hello = (isDevice: boolean) => {
    const client = SECRETS[2 * this.#random.below(3) + (isDevice ? 1 : 0)]!;
    const known = this.#chat.machine.client(client);
    return { client, floor: known === undefined || known.isForgotten ? 1 : known.next };
  };

  #login = () => {
    const id = this.#id();
    return { id, proof: this.#proofFor(id) };
  };

  #proofFor(id: string): LoginProof {
    const known = this.#chat.machine.credentialById(id);
    if (known === undefined || known.passwordHash === null) return { kind: 'none' };
    const { account, credentialVersion } = known;
    return { kind: 'checked', account, credentialVersion, passwordMatches: !this.#in(10) };
  }

  #origin = () => this.#of('slack C1', 'slack C2', 'slack D1', 'slack D2', 'slack G1', 'slack G2');

  #bring(): Fields<CommandBody, 'bring'> {
    const origin = this.#origin();
    const known = this.#chat.machine
      .whole()
      .facts()
      .rooms.find((it) => it.origin === origin);
    const beginning = origin.includes('C')
      ? { kind: 'room' as const, name: this.#of(...ROOMS), topic: this.#words(), aside: this.#of('', '#old') }
      : origin.includes('D')
        ? { kind: 'pair' as const, one: this.#account(), other: this.#account() }
        : {
            kind: 'talk' as const,
            people: this.#some(3, this.#account),
            names: this.#some(3, this.#name),
            topic: this.#words(),
          };
    return {
      origin,
      beginning,
      after: (known?.lastMs ?? 0) + (this.#in(10) ? 1 : 0),
      authors: [
        { account: 0 as const, name: 'gone' },
        { account: this.#account(), name: 'ann' },
      ],
      lines: this.#some(9, () => ({
        by: this.#random.below(3),
        laterMs: this.#of(1, 500, 60_000),
        answersBeforeMs: this.#of(0, 0, 500, 60_000),
        kind: this.#of('text', 'text', 'edited', 'notice'),
        text: this.#words(),
        reactions: this.#in(4) ? [{ emoji: '👍', by: [this.#account()] }] : [],
        file: this.#in(4) ? this.#file() : null,
        isPinned: this.#in(9),
      })),
      opening: this.#in(2)
        ? null
        : {
            members: this.#some(4, () => {
              return { account: this.#account(), rank: this.#of('member', 'speaker', 'operator') };
            }),
            entry: this.#of('open', 'invited'),
            shows: this.#of('joining', 'all'),
            writes: this.#of('all', 'operators', 'nobody'),
            topics: this.#of('all', 'operators'),
          },
    };
  }

  #bodiesFor(): Makers<CommandBody> {
    const of = this.#of.bind(this);
    const none = () => ({});
    const texted = () => ({ ...this.#about(), text: this.#words() });
    const emoji = () => ({ ...this.#about(), emoji: of('👍', '🎉') });
    const room = () => ({ room: this.#room() });
    const named = () => ({ name: this.#name() });
    const conversation = () => ({ conversation: this.#to() });
    const inRoom = () => ({ ...room(), ...named() });
    const hook = () => ({ ...room(), name: of('disk', 'build') });
    return {
      create: () => ({ ...named(), passwordHash: of(null, null, 'hash') }),
      register: () => ({ invitation: this.#key(), ...named(), passwordHash: of(null, 'hash') }),
      login: this.#login,
      attach: () => ({ ...this.#login(), after: this.#of<MessageId | 0>(0, this.#message()) }),
      'log-in-app': () => ({
        id: this.#id(),
        key: this.#key(),
        after: this.#of<MessageId | 0>(0, this.#message()),
      }),
      enter: () => ({ id: this.#id(), key: this.#key() }),
      vouch: () => ({ company: this.#key(), ...named(), mail: of('', this.#address()), displayName: 'Anna' }),
      'choose-password': () => ({ ...this.#login(), passwordHash: 'chosen' }),
      'change-password': () => ({ proof: this.#login().proof, passwordHash: 'changed' }),
      'renew-password': () => ({
        account: this.#account(),
        credentialVersion: of(1, 2, 3),
        passwordHash: 'new',
      }),
      'make-pass': () => ({ key: this.#key() }),
      logout: none,
      hello: () => this.#hello(false),
      'hello-device': () => this.#hello(true),
      delivered: () => ({ upTo: this.#random.below(40) }),
      acknowledge: this.#about,
      collect: () => ({ id: this.#id() }),
      delete: () => ({ id: this.#id() }),
      app: () => ({ name: of('irssi', 'Irssi', 'bot'), key: this.#key() }),
      invitation: () => ({ key: this.#key() }),
      unapp: () => ({ name: of('irssi', 'bot') }),
      mail: none,

      send: () => ({ to: this.#to(), text: this.#words(), ...this.#wallTime() }),
      reply: texted,
      comment: texted,
      'activity-read': () => ({ ...this.#about(), only: this.#in(2) }),
      mute: () => ({ ...this.#about(), muted: !this.#in(3) }),
      picture: () => ({ file: this.#in(4) ? null : this.#file() }),
      files: () => ({
        target: of(
          { kind: 'conversation', to: this.#to() },
          { kind: of('reply', 'comment'), ...this.#about() },
        ),
        parts: this.#some(3, () => ({ text: this.#words(), file: this.#file() })),
      }),
      edit: texted,
      notice: () => ({ to: this.#to(), text: this.#words() }),
      file: () => ({ to: this.#to(), text: this.#words(), file: this.#file() }),
      answer: () => ({ ...texted(), file: this.#file() }),
      erase: this.#about,
      react: emoji,
      unreact: emoji,
      pin: this.#about,
      unpin: this.#about,
      unread: this.#about,
      read: () => ({ ...conversation(), ...this.#about(), seen: this.#in(2) }),
      star: () => ({ ...conversation(), star: this.#in(2) }),
      notify: () => ({ ...conversation(), level: of('all', 'mentions', 'none') }),

      found: () => ({
        ...room(),
        entry: of('open', 'open', 'invited'),
        shows: of('joining', 'all'),
        displayName: of(undefined, undefined, 'Büro', 'nook'),
      }),
      talk: () => ({ names: this.#some(4, this.#name) }),
      join: room,
      leave: room,
      topic: () => ({ ...room(), topic: of('', 'tea') }),
      invite: inRoom,
      remove: inRoom,
      'hand-on': inRoom,
      rank: () => ({ ...inRoom(), rank: of('operator', 'speaker', 'member', 'banned', 'none') }),
      room: () => ({
        ...room(),
        ...of(
          { setting: 'name', to: of(...ROOMS) },
          { setting: 'display', to: of('', 'Büro', 'büro', 'hall') },
          { setting: 'entry', to: of('open', 'invited') },
          { setting: 'shows', to: of('all', 'joining') },
          { setting: 'writes', to: of('all', 'operators', 'nobody') },
          { setting: 'topics', to: of('all', 'operators') },
        ),
      }),
      hook: () => ({ ...hook(), key: this.#key() }),
      unhook: hook,
      welcome: none,

      block: named,
      unblock: named,
      profile: () => ({
        part: of('name', 'status', 'away', 'bot', 'quiet', 'until', 'hours'),
        words: of('', 'ann', 'Anna', 'yes', `${FOUNDED_MS}`),
      }),
      push: () => ({ ...this.#push(), key: 'k', auth: 'a' }),
      unpush: this.#push,

      clock: this.#wallTime,
      trim: none,
      depart: none,
      rest: none,
      configure: () => ({
        limits: {
          rooms: of(4, 20),
          roomMembers: of(3, 9),
          roomsOfAccount: of(3, 9),
          blocked: of(1, 3),
          historyLines: of(5, 20, 40),
          historyDays: of(1, 3),
        },
      }),
      'limit-files': () => ({ file: 25, inAll: of(50, 100), ofSender: 40 }),
      'limit-chat': () => ({
        memoryMB: null,
        storedMessages: of(null, 60, 200, 400),
        accounts: of(null, 6, 8),
        mailboxMessages: of(null, 10, 30),
      }),
      operate: () => {
        const kind = of(...(Object.keys(this.#orders) as readonly Order['kind'][]));
        return { by: 'root', order: { kind, ...this.#orders[kind]() } as Order };
      },
      unsay: () => ({
        account: this.#account(),
        messages: this.#some(30, this.#message),
        ended: this.#some(1, () => {
          const conversation = conversationIndex(1 + this.#random.below(12));
          return { conversation, first: this.#message(), last: this.#message(), isSeen: this.#in(2) };
        }),
      }),
      post: () => ({ key: this.#key(), text: this.#words() }),
      'end-push': this.#push,
      'sign-push': () => ({ key: of('s1', 's2') }),
      'sign-uploads': () => ({ key: of('s1', 's2') }),
      'set-mail': () => ({ account: this.#account(), mail: this.#address() }),
      mailed: () => ({ account: this.#account(), upTo: this.#of<MessageId | 0>(0, this.#message()) }),
      bring: () => this.#bring(),
      unbring: () => ({ by: 'root', from: 'slack', origins: this.#some(3, this.#origin) }),
      'revoke-imported': () => ({
        by: 'root',
        origin: this.#origin(),
        members: this.#some(4, () => ({
          account: this.#account(),
          rank: this.#of('none', 'member', 'speaker'),
        })),
        closes: this.#in(3),
        archives: this.#in(9),
      }),
      'bring-people': () => ({
        by: 'root',
        from: 'slack',
        people: this.#some(2, () => ({
          origin: `slack U${this.#random.below(6)}`,
          account: this.#of<AccountIndex | 0>(0, 0, this.#account()),
          ...named(),
          displayName: of('', 'Zed'),
          mail: of('', this.#address()),
          passwordHash: 'brought',
          forMs: HOUR_MS,
        })),
      }),
    };
  }

  #ordersFor(): Makers<Order> {
    const of = this.#of.bind(this);
    const named = () => ({ name: this.#name() });
    const forMs = () => ({ forMs: of(1, HOUR_MS, 1e12) });
    const hook = () => ({ room: this.#room(), name: of('disk', 'build') });
    return {
      add: () => ({ ...named(), passwordHash: 'added', ...forMs() }),
      reset: () => ({ ...named(), passwordHash: 'reset', ...forMs() }),
      'log-out': named,
      ban: () => ({ ...named(), note: of('', 'spam') }),
      unban: named,
      delete: named,
      clear: () => ({ ...named(), mail: of('kept', 'sent') }),
      unsay: () => ({ ...named(), room: of('', this.#room()), sinceMs: of(0, FOUNDED_MS), found: of(0, 3) }),
      export: named,
      'remove-picture': named,
      registration: () => ({ registration: of('open', 'open', 'open', 'invited', 'closed') }),
      invite: () => ({
        key: this.#key(),
        uses: of(1, 2),
        ...forMs(),
        note: '',
        inviter: of(undefined, this.#account()),
      }),
      revoke: () => ({ invitation: of(1, 2, 3) }),
      welcome: () => ({ rooms: of('', '#general', '#hall #nook') }),
      hook: () => ({ ...hook(), key: this.#key() }),
      unhook: hook,
      push: () => ({ push: of('on', 'on', 'off'), contact: 'mailto:root@example.com' }),
      'push-services': () => ({ services: of('', 'push.example:443') }),
      login: () => ({
        login: of('on', 'on', 'off'),
        issuer: of('', 'https://login.example'),
        client: 'chat',
        secret: 'secret',
        name: 'Example Ltd',
        only: '',
        mail: 'verified',
        days: of(1, 30),
      }),
      mail: () => ({
        mail: of('on', 'off'),
        server: of('', 'smtp://mail.example'),
        from: 'chat@example.com',
        user: '',
        password: '',
      }),
      address: () => ({ ...named(), mail: of('', this.#address()) }),
      settings: () => ({
        values: [{ name: of('movedFrom', 'publicUrl', 'invitationsPerUser'), value: of(null, '"n1"', '2') }],
      }),
    };
  }
}

const command = (seat: Seat, body: CommandBody, number: number | null = null): Step => ({
  kind: 'command',
  seat,
  number,
  body,
});

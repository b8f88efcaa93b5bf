import { ADMINISTRATOR_COMMANDS } from '../../src/chat/commands/administration/admin-actions.ts';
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
import type { OperatorCommand } from '../../src/chat/operator/index.ts';
import { VERSION_WITH } from '../../src/chat/version-table.ts';
import type { seededRandom } from '../../src/raft/core/random.ts';
import { withTicket } from '../support/with-ticket.ts';
import { n1, n2, type Chat, type TestConnection } from './harness.ts';
import { messageMakers } from './message-makers.ts';
import { KEYS, postMakers } from './post-makers.ts';
import type { Step } from './random-log.ts';
import { userGroupMakers } from './user-group-makers.ts';
import { blocking } from './views/blocking-views.ts';
import { cleanupMakers, drawPurgeStep } from './cleanup-makers.ts';
import { alarmMakers } from './alarm-makers.ts';
import { laterMakers } from './later-makers.ts';
import { ssoMakers } from './sso-makers.ts';

type Random = ReturnType<typeof seededRandom>;
type Fields<Union extends { readonly kind: string }, Kind> = Omit<
  Extract<Union, { readonly kind: Kind }>,
  'kind'
>;
/**
 * A generator of random fields for each kind. A new command or operator command does not compile until it has
 * one.
 */
type Makers<Union extends { readonly kind: string }> = {
  readonly [Kind in Union['kind']]: () => Fields<Union, Kind>;
};

/** The kind of a command, in which each operator command counts by itself. */
export type CommandKind = CommandBody['kind'] | `operate ${OperatorCommand['kind']}`;

export const kindOf = (body: CommandBody): CommandKind =>
  body.kind === 'operate' ? `operate ${body.command.kind}` : body.kind;

/**
 * Replacements for the built-in pools. Each function draws one value, and may depend on the current state.
 */
export interface CommandPools {
  readonly name?: () => string;
  readonly room?: () => string;
  readonly message?: () => number;
  /** The text of a message, or a topic. */
  readonly text?: () => string;
}

const NAMES = ['ann', 'Bob', 'cleo', 'dan', 'eve', 'fay'];
const ROOMS = ['#hall', '#Den', '#nook', '#general', '#attic'];
const SECRETS = ['s1', 's2', 's3', 's4', 's5', 's6', 's7'].map(clientKey);
const HOUR_MS = 3_600_000;
const START_MS = 1.7e12;

/**
 * Generates random commands of every kind, from users, clients, nodes and operators. Names come from small
 * pools, so most commands have an effect on the current state.
 */
export class AllCommands {
  readonly #chat: Chat;
  readonly #random: Random;
  readonly #pools: CommandPools;
  readonly #bodies: Makers<CommandBody>;
  readonly #operatorCommands: Makers<OperatorCommand>;
  readonly #nodeKinds: readonly CommandBody['kind'][];
  readonly #userKinds: readonly CommandBody['kind'][];
  readonly #connections = new Map([n1, n2].map((node) => [node, 0]));

  /** `nodeKinds` are the kinds of commands that nodes submit themselves. */
  constructor(chat: Chat, random: Random, nodeKinds: ReadonlySet<string>, pools: CommandPools = {}) {
    this.#pools = pools;
    this.#chat = chat;
    this.#random = random;
    this.#operatorCommands = this.#operatorCommandMakers();
    this.#bodies = this.#bodyMakers();
    const kinds = Object.keys(this.#bodies) as CommandBody['kind'][];
    this.#nodeKinds = kinds.filter((it) => nodeKinds.has(it));
    this.#userKinds = kinds.filter((it) => !nodeKinds.has(it));
  }

  /** Draws the next step: a restart, the passing of time, or a command from a node or a connection. */
  next(): Step {
    if (this.#oneIn(150)) return { kind: 'restart', node: this.#pick(n1, n2) };
    if (this.#oneIn(25)) return { kind: 'pass', ms: this.#pick(1_000, HOUR_MS, 24 * HOUR_MS) };

    const node = this.#pick(n1, n2);
    // Connection number 0 stands for the node itself.
    if (this.#oneIn(10)) return command({ node, number: 0 }, this.make(this.#pick(...this.#nodeKinds)));

    // Open a new connection while the node has fewer than three, and now and then after that.
    const opened = this.#connections.get(node) ?? 0;
    if (opened < 3 || this.#oneIn(20)) {
      this.#connections.set(node, opened + 1);
      return command({ node, number: opened + 1 }, this.make(this.#pick('hello', 'hello-device', 'create')));
    }

    // Otherwise, use one of the node's four newest connections.
    const connection = { node, number: Math.max(1, opened - this.#random.below(4)) };
    const drawn = this.#withRoomSetup(connection, this.make(this.#kindFor(connection)));
    const body = withTicket(this.#chat.machine, connection, drawn);

    // A client numbers its requests. One time in 20, it reuses the previous number.
    const client = this.#chat.machine.clientAt(node, connectionNumber(connection.number));
    const next = client === undefined ? null : (this.#chat.machine.client(client)?.next ?? null);
    return command(connection, body, next === null || !this.#oneIn(20) ? next : Math.max(1, next - 1));
  }

  /** Prefers logins on a connection that has none, and messages on the others. */
  #kindFor(connection: TestConnection): CommandBody['kind'] {
    const isLoggedIn = (this.#chat.view(connection)?.account ?? null) !== null;
    if (!isLoggedIn && !this.#oneIn(5)) return this.#pick('create', 'login', 'login', 'vouch', 'log-in-app');
    return this.#oneIn(3) ? this.#pick('send', 'send', 'reply', 'edit') : this.#pick(...this.#userKinds);
  }

  /** Replaces a command for a room with `found` (create) or `join` if the sender is not in that room yet. */
  #withRoomSetup(connection: TestConnection, body: CommandBody): CommandBody {
    const account = this.#chat.view(connection)?.account?.index;
    const views = this.#chat.machine.conversations();
    if (account === undefined || this.#chat.machine.rulesVersion === 1 || this.#oneIn(10)) return body;
    const named = 'room' in body ? body.room : 'to' in body ? body.to : '';
    if (named.startsWith('#') && body.kind !== 'found' && body.kind !== 'join') {
      const role = blocking(views)
        .rooms(account)
        .find(({ name }) => name === named)?.role;
      if (role === undefined)
        return { kind: 'found', room: named, entry: this.#pick('open', 'open', 'invited'), shows: 'all' };
      if (role === 'none' || role === 'invited') return { kind: 'join', room: named };
    }
    return body;
  }

  /** Generates a command of this kind. */
  make(wanted: CommandKind): CommandBody {
    const [kind, operatorKind] = wanted.split(' ') as [CommandBody['kind'], OperatorCommand['kind']?];
    const fields = operatorKind === undefined ? this.#bodies[kind]() : this.#operate(operatorKind);
    return { kind, ...fields } as CommandBody;
  }

  #operate(kind: OperatorCommand['kind']): Fields<CommandBody, 'operate'> {
    return { operator: 'root', command: { kind, ...this.#operatorCommands[kind]() } as OperatorCommand };
  }

  #oneIn(chances: number): boolean {
    return this.#random.below(chances) === 0;
  }

  #pick<const Value>(...values: readonly Value[]): Value {
    return values[this.#random.below(values.length)]!;
  }

  #listOf<Value>(maxLength: number, make: () => Value): readonly Value[] {
    return Array.from({ length: this.#random.below(maxLength + 1) }, make);
  }

  #name = (): string => this.#pools.name?.() ?? this.#pick(...NAMES);
  #id = (): string => `${this.#name()}123`;
  #key = (): string => this.#pick(...KEYS);
  #text = (): string =>
    this.#pools.text?.() ??
    this.#pick('x', '@ann and @all', 'ünï ✓ 𝒳', 'a somewhat longer text', '/files/f1/cake.jpg');
  #address = (): string => this.#pick('a@example.com', 'A@example.com', 'b@example.com');
  /** Administrators see these addresses. In the privacy tests, the observer's account has the last one. */
  #invitees = () =>
    ['x@example.net', this.#pick('y@example.net', 'Y@example.net'), 'eve@example.org']
      .filter(() => !this.#oneIn(3))
      .map((mail) => ({ mail, key: this.#key() }));
  #push = () => ({ address: `https://push.example/${this.#random.below(9)}` });
  #wallTime = () => ({ wallTimeMs: START_MS + this.#chat.nowMs + this.#pick(0, 0, 0, 9_000) });

  #room = (): string => {
    if (this.#pools.room !== undefined) return this.#pools.room();
    const groups = this.#chat.machine
      .exportViews()
      .rooms()
      .filter(({ groupAccounts }) => groupAccounts !== null);
    return groups.length > 0 && this.#oneIn(4) ? this.#pick(...groups).name : this.#pick(...ROOMS);
  };
  #to = (): string => (this.#oneIn(2) ? this.#room() : this.#name());

  /** Usually a recent message, because older ones have been trimmed. */
  #message = () => {
    if (this.#pools.message !== undefined) return messageId(this.#pools.message());
    const last = this.#chat.machine.conversations().last;
    return messageId(Math.max(1, last - this.#random.below(this.#oneIn(6) ? 200 : 12)));
  };
  #messageField = () => ({ message: this.#message() });
  /** An account's index. The range is two larger than the number of accounts, so some do not exist. */
  #account = () => accountIndex(1 + this.#random.below(Math.max(1, this.#chat.names().length + 2)));

  #file = () => ({
    id: `f${this.#random.below(20)}`,
    name: 'cake.jpg',
    type: 'image/jpeg',
    bytes: this.#pick(10, 20, 30),
    checksum: '',
  });

  #hello = (isDevice: boolean) => {
    // Devices take the secrets at odd positions, and other clients those at even ones.
    const client = SECRETS[2 * this.#random.below(3) + (isDevice ? 1 : 0)]!;
    const known = this.#chat.machine.client(client);
    const usesNew = this.#chat.machine.rulesVersion >= VERSION_WITH.signInLists && this.#oneIn(2);
    const floor = known === undefined || known.isEvicted ? 1 : known.next;
    const added = { label: this.#pick('Firefox (Linux)', 'IRC'), replaces: this.#pick(...SECRETS) };
    return { client, floor, ...(usesNew && added) };
  };

  #login = () => {
    const id = this.#id();
    return { id, proof: this.#proofFor(id) };
  };

  #proofFor(id: string): LoginProof {
    const known = this.#chat.machine.credentialById(id);
    if (known === undefined || known.passwordHash === null) return { kind: 'none' };
    const { account, credentialVersion } = known;
    return { kind: 'checked', account, credentialVersion, passwordMatches: !this.#oneIn(10) };
  }

  /** A conversation's ID in an export. C stands for a room, D for direct messages, and G for a group. */
  #origin = () => this.#pick('slack C1', 'slack C2', 'slack D1', 'slack D2', 'slack G1', 'slack G2');

  #importBatch(): Fields<CommandBody, 'bring'> {
    const origin = this.#origin();
    const known = this.#chat.machine
      .exportViews()
      .facts()
      .rooms.find((it) => it.origin === origin);
    const beginning = origin.includes('C')
      ? {
          kind: 'room' as const,
          name: this.#pick(...ROOMS),
          topic: this.#text(),
          aside: this.#pick('', '#old'),
        }
      : origin.includes('D')
        ? { kind: 'pair' as const, one: this.#account(), other: this.#account() }
        : {
            kind: 'talk' as const,
            people: this.#listOf(3, this.#account),
            names: this.#listOf(3, this.#name),
            topic: this.#text(),
          };
    const hasOldName = this.#chat.machine.rulesVersion >= VERSION_WITH.oldRoomNames && this.#oneIn(2);
    return {
      origin,
      beginning,
      ...(hasOldName && { oldName: this.#pick('ops', 'büro') }),
      // One batch in ten does not continue where the previous one ended.
      after: (known?.lastMs ?? 0) + (this.#oneIn(10) ? 1 : 0),
      authors: [
        { account: 0 as const, name: 'gone' },
        { account: this.#account(), name: 'ann' },
      ],
      lines: this.#listOf(9, () => ({
        by: this.#random.below(3),
        laterMs: this.#pick(1, 500, 60_000),
        answersBeforeMs: this.#pick(0, 0, 500, 60_000),
        kind: this.#pick('text', 'text', 'edited', 'notice'),
        text: this.#text(),
        reactions: this.#oneIn(4) ? [{ emoji: '👍', by: [this.#account()] }] : [],
        file: this.#oneIn(4) ? this.#file() : null,
        isPinned: this.#oneIn(9),
      })),
      opening: this.#oneIn(2)
        ? null
        : {
            members: this.#listOf(4, () => {
              return { account: this.#account(), rank: this.#pick('member', 'speaker', 'operator') };
            }),
            entry: this.#pick('open', 'invited'),
            shows: this.#pick('joining', 'all'),
            writes: this.#pick('all', 'operators', 'nobody'),
            topics: this.#pick('all', 'operators'),
          },
    };
  }

  #bodyMakers(): Makers<CommandBody> {
    const pick = this.#pick.bind(this);
    const none = () => ({});
    const draws = { to: this.#to, text: this.#text, message: this.#message, file: this.#file };
    const { files, ...texts } = messageMakers(this.#chat, this.#random, draws, this.#wallTime);
    const messageAndText = () => ({ ...this.#messageField(), text: this.#text() });
    const emoji = () => ({ ...this.#messageField(), emoji: pick('👍', '🎉') });
    const room = () => ({ room: this.#room() });
    const named = () => ({ name: this.#name() });
    const conversation = () => ({ conversation: this.#to() });
    const inRoom = () => ({ ...room(), ...named() });
    const hook = () => ({ ...room(), name: pick('disk', 'build') });
    return {
      ...laterMakers(this.#chat, pick, draws),
      create: () => ({ ...named(), passwordHash: pick(null, null, 'hash') }),
      register: () => ({ invitation: this.#key(), ...named(), passwordHash: pick(null, 'hash') }),
      login: this.#login,
      attach: () => ({ ...this.#login(), after: this.#pick<MessageId | 0>(0, this.#message()) }),
      'log-in-app': () => ({
        id: this.#id(),
        key: this.#key(),
        after: this.#pick<MessageId | 0>(0, this.#message()),
      }),
      enter: () => ({ id: this.#id(), key: this.#key() }),
      vouch: () => ({
        company: this.#key(),
        ...named(),
        mail: pick('', this.#address()),
        displayName: 'Anna',
        ...(this.#chat.machine.people().access.pastIssuers.length ? { pastIdentities: [this.#key()] } : {}),
      }),
      'choose-password': () => ({ ...this.#login(), passwordHash: 'chosen' }),
      verified: () => ({ proof: this.#login().proof }),
      'change-password': () => ({ proof: this.#login().proof, passwordHash: 'changed' }),
      'renew-password': () => ({
        account: this.#account(),
        credentialVersion: pick(1, 2, 3),
        passwordHash: 'new',
      }),
      'make-pass': () => ({ key: this.#key() }),
      'sign-out': () => ({ whom: pick('others', 'clients'), clients: [pick(...SECRETS), pick(...SECRETS)] }),
      'end-sign-in': () => {
        const listed = this.#chat.machine.conversations().signIns(this.#account());
        return { id: pick('old:', ...listed.map(({ id }) => id)) };
      },
      logout: none,
      hello: () => this.#hello(false),
      'hello-device': () => this.#hello(true),
      delivered: () => ({ upTo: this.#random.below(40) }),
      acknowledge: this.#messageField,
      collect: () => ({ id: this.#id() }),
      delete: () => ({ id: this.#id() }),
      app: () => ({ name: pick('irssi', 'Irssi', 'bot'), key: this.#key() }),
      invitation: () => ({ key: this.#key() }),
      administer: () => {
        const kind = pick(...ADMINISTRATOR_COMMANDS, 'password-link', 'invite-team');
        if (kind === 'invite-team') return { action: { kind, invitees: this.#invitees() } };
        const fields = kind === 'password-link' ? named() : this.#operatorCommands[kind]();
        return { action: { kind, ...fields } as Fields<CommandBody, 'administer'>['action'] };
      },
      unapp: () => ({ name: pick('irssi', 'bot') }),
      mail: none,

      ...texts,
      'activity-read': () => ({ ...this.#messageField(), only: this.#oneIn(2) }),
      'thread-read': () => ({ thread: this.#messageField().message, ...this.#messageField() }),
      mute: () => ({ ...this.#messageField(), muted: !this.#oneIn(3) }),
      follow: () => ({ ...this.#messageField(), follows: !this.#oneIn(4) }),
      picture: () => ({ file: this.#oneIn(4) ? null : this.#file() }),
      files,
      edit: messageAndText,
      notice: () => ({ to: this.#to(), text: this.#text() }),
      file: () => ({ to: this.#to(), text: this.#text(), file: this.#file() }),
      answer: () => ({ ...messageAndText(), file: this.#file() }),
      erase: this.#messageField,
      react: emoji,
      unreact: emoji,
      pin: this.#messageField,
      unpin: this.#messageField,
      unread: this.#messageField,
      read: () => ({ ...conversation(), ...this.#messageField(), seen: this.#oneIn(2) }),
      star: () => ({ ...conversation(), star: this.#oneIn(2) }),
      notify: () => ({ ...conversation(), level: pick('all', 'mentions', 'none') }),

      found: () => ({
        ...room(),
        entry: pick('open', 'open', 'invited'),
        shows: pick('joining', 'all'),
        displayName: pick(undefined, undefined, 'Büro', 'nook'),
      }),
      talk: () => ({ names: this.#listOf(4, this.#name) }),
      join: room,
      leave: room,
      topic: () => ({ ...room(), topic: pick('', this.#pools.text?.() ?? 'tea') }),
      invite: inRoom,
      add: inRoom,
      remove: inRoom,
      'hand-on': inRoom,
      rank: () => ({ ...inRoom(), rank: pick('operator', 'speaker', 'member', 'banned', 'none') }),
      room: () => ({
        ...room(),
        ...pick(
          { setting: 'name', to: pick(...ROOMS) },
          { setting: 'display', to: pick('', 'Büro', 'büro', 'hall') },
          { setting: 'entry', to: pick('open', 'invited') },
          { setting: 'shows', to: pick('all', 'joining') },
          { setting: 'writes', to: pick('all', 'operators', 'nobody') },
          { setting: 'topics', to: pick('all', 'operators') },
        ),
      }),
      hook: () => ({ ...hook(), key: this.#key(), isStrict: pick(undefined, undefined, true) }),
      unhook: hook,
      welcome: none,

      block: named,
      unblock: named,
      ...userGroupMakers(this.#random, this.#name),
      profile: () => ({
        part: pick('name', 'status', 'away', 'bot', 'quiet', 'until', 'hours'),
        words: pick('', 'ann', 'Anna', 'yes', `${START_MS}`),
      }),
      push: () => ({ ...this.#push(), key: 'k', auth: 'a' }),
      unpush: this.#push,

      clock: this.#wallTime,
      trim: none,
      depart: none,
      rest: none,
      'expire-logins': none,
      configure: () => ({
        limits: {
          rooms: pick(4, 20),
          roomMembers: pick(3, 9),
          roomsOfAccount: pick(3, 9),
          blocked: pick(1, 3),
          historyLines: pick(5, 20, 40),
          historyDays: pick(1, 3),
        },
      }),
      'limit-files': () => ({ file: 25, inAll: pick(50, 100), ofSender: 40 }),
      'when-full': () => ({ mode: pick('refuse', 'refuse', 'delete-oldest') }),
      'limit-chat': () => ({
        memoryMB: null,
        storedMessages: pick(null, 60, 200, 400),
        accounts: pick(null, 6, 8),
        mailboxMessages: pick(null, 10, 30),
      }),
      operate: () =>
        this.#operate(pick(...(Object.keys(this.#operatorCommands) as readonly OperatorCommand['kind'][]))),
      unsay: () => ({
        account: this.#account(),
        messages: this.#listOf(30, this.#message),
        ended: this.#listOf(1, () => {
          const conversation = conversationIndex(1 + this.#random.below(12));
          return { conversation, first: this.#message(), last: this.#message(), isSeen: this.#oneIn(2) };
        }),
      }),
      'delete-before': () => ({
        beforeMs: pick(0, START_MS, START_MS + this.#chat.nowMs),
        messages: this.#listOf(12, this.#message),
        mail: this.#listOf(2, () => ({ account: this.#account(), message: this.#message() })),
      }),
      'purge-step': () => drawPurgeStep(this.#random, this.#account, this.#message),
      ...postMakers(this.#chat, this.#random, this.#text, this.#message),
      'end-push': this.#push,
      'sign-push': () => ({ key: pick('s1', 's2') }),
      'sign-uploads': () => ({ key: pick('s1', 's2') }),
      'set-mail': () => ({ account: this.#account(), mail: this.#address() }),
      mailed: () => ({ account: this.#account(), upTo: this.#pick<MessageId | 0>(0, this.#message()) }),
      ...alarmMakers(this.#chat, pick, this.#account),
      'invitation-email': () => ({
        invitation: pick(1, 2, 3, 4),
        sending: pick('s1', 's1', 's2'),
        step: pick('claim', 'claim', 'sent', 'release'),
      }),
      bring: () => this.#importBatch(),
      unbring: () => ({ operator: 'root', from: 'slack', origins: this.#listOf(3, this.#origin) }),
      'revoke-imported': () => ({
        operator: 'root',
        origin: this.#origin(),
        members: this.#listOf(4, () => ({
          account: this.#account(),
          rank: this.#pick('none', 'member', 'speaker'),
        })),
        closes: this.#oneIn(3),
        archives: this.#oneIn(9),
      }),
      'bring-people': () => ({
        operator: 'root',
        from: 'slack',
        people: this.#listOf(2, () => ({
          origin: `slack U${this.#random.below(6)}`,
          account: this.#pick<AccountIndex | 0>(0, 0, this.#account()),
          ...named(),
          displayName: pick('', 'Zed'),
          mail: pick('', this.#address()),
          passwordHash: 'brought',
          forMs: HOUR_MS,
        })),
        ...(this.#oneIn(4) && { asGuests: true }),
      }),
    };
  }

  #operatorCommandMakers(): Makers<OperatorCommand> {
    const pick = this.#pick.bind(this);
    const named = () => ({ name: this.#name() });
    const forMs = () => ({ forMs: pick(1, HOUR_MS, 1e12) });
    const hook = () => ({ room: this.#room(), name: pick('disk', 'build') });
    const usesNew = (feature: keyof typeof VERSION_WITH): boolean =>
      this.#chat.machine.rulesVersion >= VERSION_WITH[feature] && this.#oneIn(3);
    const settingName = () => pick('movedFrom', 'publicUrl', 'invitationsPerUser', 'teamName');
    const revokesAll = () => (usesNew('ssoUnlinking') ? { revokesAll: true } : {});
    return {
      add: () => ({ ...named(), passwordHash: 'added', ...forMs() }),
      reset: () => ({ ...named(), passwordHash: 'reset', ...forMs(), ...revokesAll() }),
      'add-bot': () => ({ ...named(), key: this.#key(), converts: this.#oneIn(3) }),
      'log-out': named,
      ban: () => ({ ...named(), note: pick('', 'spam') }),
      unban: named,
      delete: named,
      clear: () => ({ ...named(), mail: pick('kept', 'sent') }),
      unsay: () => ({
        ...named(),
        room: pick('', this.#room()),
        sinceMs: pick(0, START_MS),
        found: pick(0, 3),
      }),
      'delete-messages': () => ({ beforeMs: pick(0, START_MS, 2 * START_MS), found: pick(0, 3) }),
      ...cleanupMakers(this.#chat, this.#random, this.#name, () => pick(...ROOMS)),
      export: named,
      'remove-picture': named,
      'grant-admin': named,
      'revoke-admin': named,
      'make-guest': named,
      'make-member': named,
      owner: () => ({ room: this.#room(), ...named() }),
      'unlink-sso': () => ({ ...named(), all: this.#oneIn(3) }),
      ...ssoMakers(pick, () => usesNew('ssoUnlinking')),
      registration: () => ({ registration: pick('open', 'open', 'open', 'invited', 'closed') }),
      invite: () => ({
        key: this.#key(),
        uses: pick(1, 2),
        ...forMs(),
        note: '',
        inviter: pick(undefined, this.#account()),
        ...(usesNew('endedInvitations') && { to: pick('x@example.net', 'x@example.net,eve@example.org') }),
        ...(usesNew('guests') && { guestRoom: this.#room() }),
      }),
      'invite-team': () => ({ invitees: this.#invitees(), ...forMs(), note: '' }),
      revoke: () => ({ invitation: pick(1, 2, 3) }),
      welcome: () => ({ rooms: pick('', '#general', '#hall #nook') }),
      hook: () => ({ ...hook(), key: this.#key(), isStrict: pick(undefined, undefined, true) }),
      unhook: hook,
      push: () => ({ push: pick('on', 'on', 'off'), contact: 'mailto:root@example.com' }),
      'push-services': () => ({ services: pick('', 'push.example:443') }),
      mail: () => ({
        mail: pick('on', 'off'),
        server: pick('', 'smtp://mail.example'),
        from: 'chat@example.com',
        user: '',
        password: '',
      }),
      address: () => ({ ...named(), mail: pick('', this.#address()) }),
      settings: () => ({ values: [{ name: settingName(), value: pick(null, '"n1"', '2') }] }),
    };
  }
}

const command = (connection: TestConnection, body: CommandBody, number: number | null = null): Step => ({
  kind: 'command',
  connection,
  number,
  body,
});

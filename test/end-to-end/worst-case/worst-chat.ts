/*
 * Builds the chat that the walk (walk.ts) runs against: 20,000 users, thousands of conversations, and one
 * huge room, #big.
 */

import { DAY_MS } from '../../../src/base/units.ts';
import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { MAX_LATER_ITEMS, MAX_SCHEDULED_POSTS } from '../../../src/chat/commands/later/store-item.ts';
import {
  NO_MESSAGE,
  clientKey,
  messageId,
  type AccountIndex,
  type MessageId,
} from '../../../src/chat/ids.ts';
import { MAX_CHECKED_LINES } from '../../../src/chat/rules/abandoned-rooms.ts';
import type { Rules } from '../../../src/chat/versions.ts';
import type { Change } from '../../../src/chat/state/changes/change.ts';
import { DEFAULT_CONVERSATION_LIMITS } from '../../../src/chat/state/conversation.ts';
import { MAX_NOTE_BYTES } from '../../../src/chat/text/later.ts';
import { nodeDataDir, type ClusterConfig } from '../../../src/config/cluster-config.ts';
import { memberAddresses } from '../../../src/node/members.ts';
import { THIS_RELEASE } from '../../../src/node/release.ts';
import { sealEntry } from '../../../src/raft/codec/entries-and-messages.ts';
import { logIndex, term } from '../../../src/raft/core/ids.ts';
import { Applier } from '../../../src/raft/driver/applier.ts';
import { encodeVersions } from '../../../src/raft/driver/versions.ts';
import { bootstrapFromState } from '../../../src/raft/runtime/raft-folder.ts';
import { hookKeyOf } from '../../../src/transport/pipe/secret-hashes.ts';
import { Chat, login, n1, n2, type TestConnection } from '../../chat/harness.ts';
import { withTicket } from '../../support/with-ticket.ts';

export const times = <It>(count: number, make: (at: number) => It): It[] =>
  Array.from({ length: count }, (_, at) => make(at));

/** Accounts with the same worst state. Each attempt at a step uses another one, so that no cache helps it. */
export const ACTORS = ['ann', 'ben', 'cleo'] as const;
/** Accounts that are in all group conversations too, and that the last steps delete, ban or clear. */
export const VICTIMS = times(15, (at) => `victim${at}`);
/**
 * Each is the last member of many group conversations, and of rooms with many invitations. Deleting the
 * account deletes them all.
 */
export const LONERS = times(3, (at) => `loner${at}`);
/** Each has rooms like those of a loner, which a purge deletes. */
export const SPAMMERS = times(3, (at) => `spammer${at}`);
/** Each is the only member and author of `DIARIES` rooms, whose lines the rules read when the user leaves. */
export const DIARISTS = times(3, (at) => `diarist${at}`);
export const DIARIES = 150;
export const diaryOf = (name: string, at: number): string => `#${name}x${at}`;
export const person = (at: number): string => `user${at}x`;

/** The limit `storedMessages`. */
export const STORED_MESSAGES = 2_000_000;
const PEOPLE = 20_000;
/** The maximum that the default limits allow. */
export const GROUP_CONVERSATIONS = 10_000;
const DIRECT_CONVERSATIONS = 3_000;
export const ROOMS = 300;
/** The number of members of #big, from `person(0)` on. The users after them are invited. */
export const MEMBERS = 1_800;
/** The actors block all users from this index on. */
export const FIRST_BLOCKED = PEOPLE - 900;

/** Blocks that were lifted. With the active ones, they nearly reach the limit of 10,000. */
const ENDED_BLOCKS = 8_500;

export const EMOJI = times(20, (at) => String.fromCodePoint(0x1f600 + at));
/** The code of a room's webhook. `room` is the N of #roomN, -1 for #big, or -2 for one with many rooms. */
export const hookCode = (room: number, at: number): string => `a-code-for-a-webhook-${room}-${at}`;

/** Texts of almost 8 kB that are costly in different ways. */
const LONG_TEXTS = [
  'x '.repeat(3_900),
  '@ann @ben @cleo '.repeat(480),
  '@'.repeat(7_800),
  '`a` *b* _c_ '.repeat(650),
  `a${'\u0301'.repeat(3_900)}`,
  '👩‍👩‍👧‍👦'.repeat(300),
  '\u200b'.repeat(2_600),
  '/files/'.repeat(1_100),
  'http://['.repeat(970),
  'ß\\n'.repeat(1_900),
];
export const longText = (at: number): string => LONG_TEXTS[at % LONG_TEXTS.length]!;

export const LONGEST_NOTE = '@'.repeat(MAX_NOTE_BYTES);

export const USER_GROUPS = 100;
const USER_GROUP_MEMBERS = 50;
/** The actors and victims are in this many user groups, from the first on. No account can be in more. */
export const OWN_USER_GROUPS = 20;
/** These names have the greatest length, and differ only at their ends. */
export const userGroupName = (at: number): string => `${at}x`.padStart(32, 'g');

/** What the steps refer to. The messages are in #big. */
export interface Landmarks {
  /** The numbers of abandoned rooms, two for each actor. */
  readonly abandoned: readonly number[];
  /** The root of a thread with 5,000 replies, each of which answers the previous one. */
  readonly thread: MessageId;
  /** Long messages with 940 reactions each. */
  readonly reactedTo: readonly MessageId[];
  /** Long messages of each actor. */
  readonly own: ReadonlyMap<string, readonly MessageId[]>;
}

class Builder {
  /** If set, the next command makes these changes instead of its own. */
  #injected: readonly Change[] | null = null;
  readonly #newest: Rules = (...given) =>
    this.#injected === null
      ? THIS_RELEASE.rules.at(-1)!(...given)
      : { result: { kind: 'noted' }, changes: this.#injected };
  readonly machine = new ChatMachine({ rules: [...THIS_RELEASE.rules.slice(0, -1), this.#newest] });
  readonly chat = new Chat(
    {
      accounts: 200_000,
      storedMessages: STORED_MESSAGES,
      mailboxMessages: 10_000,
      clientsWithoutAccount: 1_000,
    },
    { machine: this.machine },
  );
  /** Each user's connection, by name. */
  readonly #seats = new Map<string, TestConnection>();

  constructor() {
    for (const name of [
      ...ACTORS,
      ...VICTIMS,
      ...LONERS,
      ...SPAMMERS,
      ...DIARISTS,
      ...times(PEOPLE, person),
    ]) {
      this.#seats.set(name, this.chat.createUser(name, n2));
      this.do(name, { kind: 'profile', part: 'name', words: `${'Ünïcödé '.repeat(6)}${name}` });
    }
  }

  #asNode(body: CommandBody): void {
    this.chat.do({ node: n1, number: 0 }, body);
  }

  /** Makes changes directly, where the commands for them would take minutes. */
  #inject(changes: readonly Change[]): void {
    this.#injected = changes;
    this.#asNode({ kind: 'trim' });
    this.#injected = null;
  }

  #account(name: string): AccountIndex {
    return this.machine.credentialById(`${name}123`)!.account;
  }

  /** Runs a command as this user. Returns the ID of the chat's newest line. */
  do(name: string, body: CommandBody): MessageId {
    const seat = this.#seats.get(name)!;
    const result = this.chat.do(seat, withTicket(this.machine, seat, body));
    if (result.kind !== 'done' && result.kind !== 'sent')
      throw new Error(`${body.kind} by ${name}: ${JSON.stringify(result)}`);
    return messageId(this.machine.conversations().last);
  }

  say(name: string, to: string, text: string): MessageId {
    return this.do(name, { kind: 'send', to, text, wallTimeMs: 0 });
  }

  /**
   * Adds what the actors and victims take part in: rooms with webhooks, group conversations, direct
   * conversations, and blocks.
   */
  rooms(): void {
    // Leaves space for more group conversations than the actors are in.
    this.#asNode({ kind: 'configure', limits: { ...DEFAULT_CONVERSATION_LIMITS, rooms: 2_000 } });
    for (let at = 0; at < ROOMS; at += 1) {
      const room = `#room${at}`;
      this.do(person(at), { kind: 'found', room, entry: 'open', shows: 'all' });
      this.do(person(at), { kind: 'room', room, setting: 'display', to: `${'é'.repeat(60)}${at}` });
      this.do(person(at), { kind: 'topic', room, topic: 'é'.repeat(250) });
      for (const name of [...ACTORS, ...VICTIMS]) this.do(name, { kind: 'join', room });
      for (const name of ACTORS) this.do(person(at), { kind: 'rank', room, name, rank: 'operator' });
      for (let hook = 0; hook < 9; hook += 1)
        this.do(person(at), {
          kind: 'hook',
          room,
          name: `h${at}x${hook}`,
          key: hookKeyOf(hookCode(at, hook)),
        });
      for (let line = 0; line < 100; line += 1) this.say(person(at), room, `@all line ${line}`);
    }

    for (let at = 0; at < GROUP_CONVERSATIONS; at += 1)
      this.do(person(at), { kind: 'talk', names: [...ACTORS, ...VICTIMS] });

    for (const name of [...ACTORS, ...VICTIMS]) {
      for (let at = 0; at < DIRECT_CONVERSATIONS; at += 1) this.say(name, person(at), 'hello');
      const ended = times(ENDED_BLOCKS, (at) => ({
        blocked: this.#account(person(at % 2)),
        after: 2 * at,
        upTo: 2 * at + 1,
      }));
      const after = this.machine.conversations().last;
      const active = times(PEOPLE - FIRST_BLOCKED, (at) => ({
        blocked: this.#account(person(FIRST_BLOCKED + at)),
        after,
        upTo: null,
      }));
      this.#inject([{ kind: 'setBlocks', account: this.#account(name), blocks: [...ended, ...active] }]);
    }
  }

  /** Adds profile pictures for the members of #big, and invitations to sign up. */
  people(): void {
    for (const [at, name] of [...VICTIMS, ...times(MEMBERS, person)].entries()) {
      const id = `${at}`.padStart(32, 'f');
      this.do(name, {
        kind: 'picture',
        file: { id, name: 'a.png', type: 'image/png', bytes: 1, checksum: id + id },
      });
    }

    const values = [
      { name: 'invitationsPerUser', value: '100' },
      { name: 'movedFrom', value: '"n1"' },
      { name: 'openAccounts', value: '"everywhere"' },
    ];
    this.#asNode({ kind: 'operate', operator: 'root', command: { kind: 'settings', values } });
    for (let at = 0; at < 200; at += 1)
      this.do(person(at), { kind: 'invitation', key: `${at}`.padStart(32, '0') });
  }

  /** Creates rooms with a long history and no members, and returns their numbers. */
  abandonedRooms(): readonly number[] {
    this.#asNode({ kind: 'when-full', mode: 'refuse' });
    const numbers = times(2 * ACTORS.length, (at) => {
      const [name, room] = [person(at), `#kept${at}`];
      this.do(name, { kind: 'found', room, entry: 'open', shows: 'all' });
      const { index } = this.machine.exportViews().rooms().at(-1)!;
      for (let line = 0; line < 5_000; line += 1) this.say(name, room, '@ann @ben @cleo');
      this.do(name, { kind: 'leave', room });
      return index;
    });

    this.#asNode({ kind: 'when-full', mode: 'delete-oldest' });
    return numbers;
  }

  /** Gives the diarists their rooms. Each is just short enough for the rules to read all of it. */
  diaries(): void {
    for (const name of DIARISTS)
      for (const room of times(DIARIES, (at) => diaryOf(name, at))) {
        this.do(name, { kind: 'found', room, entry: 'invited', shows: 'all' });
        for (let line = 1; line < MAX_CHECKED_LINES; line += 1) this.say(name, room, 'dear diary');
      }
  }

  /** Gives each loner and spammer 12 rooms, each with 2,000 invited users and no other member. */
  lonelyRooms(): void {
    for (const [at, name] of times(12, () => [...LONERS, ...SPAMMERS])
      .flat()
      .entries()) {
      const room = `#lonely${at}`;
      this.do(name, { kind: 'found', room, entry: 'invited', shows: 'all' });
      const conversation = this.machine.exportViews().rooms().at(-1)!.index;
      const membership = { kind: 'invited', by: this.#account(name) } as const;
      this.#inject(
        times(2_000, (it) => ({
          kind: 'setMembership',
          room: conversation,
          account: this.#account(person(16_000 + it)),
          membership,
        })),
      );
    }
  }

  /** Creates group conversations of three users, which all but a loner then leave. */
  lonelyGroups(): void {
    for (let at = 0; at < 2_400; at += 1) {
      const [first, second] = [person(10_000 + at), person(13_000 + at)];
      const names = [second, LONERS[at % LONERS.length]!];
      const result = this.chat.do(this.#seats.get(first)!, { kind: 'talk', names });
      for (const name of [first, second])
        this.do(name, { kind: 'leave', room: result.kind === 'done' ? result.subject : '' });
    }
  }

  /** Creates #big, with its members, invitations, a long thread, files, reactions and pins. */
  bigRoom(): Omit<Landmarks, 'abandoned'> {
    const room = '#big';
    const owner = person(0);
    this.do(owner, { kind: 'found', room, entry: 'open', shows: 'all' });
    for (const name of [...ACTORS, ...VICTIMS, ...times(MEMBERS - 1, (at) => person(at + 1))])
      this.do(name, { kind: 'join', room });
    for (const name of ACTORS) this.do(owner, { kind: 'rank', room, name, rank: 'operator' });
    this.do(owner, { kind: 'hook', room, name: 'big', key: hookKeyOf(hookCode(-1, 0)) });
    for (let at = 0; at < 1_800; at += 1)
      this.do(owner, { kind: 'invite', room, name: person(MEMBERS + at) });

    const thread = this.say('ann', room, 'a thread');
    for (let at = 0, message = thread; at < 5_000; at += 1)
      message = this.do(person(at % 100), { kind: 'reply', message, text: '@ann @ben @cleo' });

    for (let at = 0; at < 3_000; at += 1) {
      const id = at.toString(16).padStart(32, '0');
      const file = { id, name: 'a.jpg', type: 'image/jpeg', bytes: 1, checksum: id + id };
      const text = `/files/${id}/a.jpg?bytes=1&type=image/jpeg`;
      this.do(VICTIMS[at % VICTIMS.length]!, { kind: 'file', to: room, text, file });
    }

    for (const name of ACTORS)
      for (const message of times(200, (at) => messageId(thread + 4_000 + at))) {
        this.do(name, { kind: 'mute', message, muted: true });
        this.do(name, { kind: 'activity-read', message, only: true });
      }
    for (let at = 0; at < 2_000; at += 1)
      this.do(person(at % 100), { kind: 'comment', message: thread, text: '@ann @ben @cleo' });

    const own = new Map(ACTORS.map((name) => [name, times(100, (at) => this.say(name, room, longText(at)))]));
    const reactedTo = times(100, (at) => this.say(owner, room, longText(at)));
    for (const message of reactedTo)
      for (let at = 0; at < 940; at += 1)
        this.do(person(at), { kind: 'react', message, emoji: EMOJI[at % EMOJI.length]! });
    for (const message of reactedTo.slice(0, 19)) this.do(owner, { kind: 'pin', message });
    return { thread, reactedTo, own };
  }

  /** Creates the most and largest user groups. Together they have all members of #big. */
  userGroups(): void {
    let next = 0;
    for (let at = 0; at < USER_GROUPS; at += 1) {
      const names: string[] = at < OWN_USER_GROUPS ? [...ACTORS, ...VICTIMS] : [];
      while (names.length < USER_GROUP_MEMBERS) names.push(person(next++ % MEMBERS));

      for (const name of names)
        this.do(name, { kind: 'user-group', userGroup: userGroupName(at), name, isMember: true });
    }
  }

  /** Fills Later for the actors and victims, and adds a timer for each `person`. None is due in the walk. */
  later(message: MessageId): void {
    const timing = { nowMs: Date.now(), dueMs: Date.now() + 300 * DAY_MS, repeat: '' };
    for (const name of [...ACTORS, ...VICTIMS]) {
      for (let at = 0; at < MAX_SCHEDULED_POSTS; at += 1)
        this.do(name, { kind: 'schedule', to: '#big', timing, text: longText(at) });
      for (let at = MAX_SCHEDULED_POSTS; at < MAX_LATER_ITEMS; at += 1)
        this.do(name, { kind: 'remind', timing, message, text: LONGEST_NOTE });
    }

    for (const name of times(PEOPLE, person))
      this.do(name, { kind: 'remind', timing, message: NO_MESSAGE, text: 'tea' });
  }

  /** Logs in a device for each user who has no direct conversation. The logins outlast `goOffline`. */
  devices(): void {
    for (let at = DIRECT_CONVERSATIONS; at < PEOPLE; at += 1) {
      const connection = this.chat.connect(n2);
      const client = clientKey(`${at}`.padStart(32, 'd'));
      this.chat.do(connection, { kind: 'hello-device', client, floor: 1 });
      this.chat.doNumbered(connection, 1, login(`${person(at)}123`));
    }
  }

  /**
   * Ends all connections, and fills the mailboxes of the actors and of the victims that an operator deletes.
   */
  goOffline(): void {
    for (const name of VICTIMS.slice(6)) {
      this.chat.do(this.#seats.get(name)!, { kind: 'logout' });
      for (let at = 0; at < 9_000; at += 1) this.say(person(at % 1_800), name, 'hello');
    }
    this.chat.restart(n2);
    this.#seats.set('sender', this.chat.createUser('sender', n2));
    for (const name of ACTORS) for (let at = 0; at < 1_000; at += 1) this.say('sender', name, longText(at));
    this.chat.restart(n2);
  }
}

/**
 * Writes n1's data folder, with a chat that is near the default limit of every collection that a command
 * iterates over.
 */
export async function bootstrapWorstChat(config: ClusterConfig): Promise<Landmarks> {
  const builder = new Builder();
  const abandoned = builder.abandonedRooms();
  builder.userGroups();
  builder.lonelyRooms();
  builder.rooms();
  builder.diaries();
  builder.people();
  builder.lonelyGroups();
  const landmarks = { ...builder.bigRoom(), abandoned };
  builder.later(landmarks.thread);
  builder.devices();
  builder.goOffline();

  // The chat becomes the first state of a new cluster, which uses the newest format and rules.
  const { program } = THIS_RELEASE;
  const applier = new Applier(builder.machine, program);
  const payload = encodeVersions({ writes: program.reads.highest, behaviour: program.behaviour });
  const entry = sealEntry(term(1), logIndex(1), {
    kind: 'version',
    clusterTimeMs: builder.chat.nowMs,
    payload,
  });
  applier.apply(entry, { command() {}, incarnationChanged() {}, versionRaised() {} });
  await bootstrapFromState(applier, {
    path: nodeDataDir(config, n1),
    firstNode: n1,
    nodes: config.nodes.map(memberAddresses),
    segmentBytes: config.storage.segmentBytes,
  });
  return landmarks;
}

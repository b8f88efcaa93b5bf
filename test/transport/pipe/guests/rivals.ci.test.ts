/*
 * Two rival guests have two rooms each. The moderator ann admits and removes them at random, and the member
 * ben reopens group conversations and forwards messages. A model follows who is where, and after each step
 * the guests ask for all that they can. Version 12 separates nobody, and must stay so.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { readPerson } from '../../../../src/client/people.ts';
import { readRoom } from '../../../../src/client/rooms.ts';
import { emptyState, withRooms } from '../../../../src/web/chat/model/chat-state.ts';
import { forwardedTexts } from '../../../../src/web/chat/model/forward.ts';
import { Dice } from '../../../chat/privacy/dice.ts';
import { NEXT } from '../../../support/next-rules.ts';
import { SEED } from '../../../support/seed.ts';
import { randomRuns } from '../../../support/test-depth.ts';
import { ChatWithGuests, namesOf, rowsOf } from './chat-with-guests.ts';

const GUESTS = ['gus', 'rita'] as const;
type Guest = (typeof GUESTS)[number];
type Name = Guest | 'ann' | 'ben';
const ROOMS = ['#acme', '#acme2', '#rival', '#rival2'];
const WITH_HISTORY = ['#acme', '#rival2'];
const GROUPS: readonly (readonly Name[])[] = [
  ['ann', 'ben', 'gus'],
  ['ann', 'ben', 'rita'],
  ['ben', 'gus', 'rita'],
  ['ann', 'ben', 'gus', 'rita'],
];
const STEPS = 90;
/** A test's client never frees its request numbers, of which it has 1,024. */
const STEPS_PER_DEVICE = 30;

const rivalOf = (guest: Guest): Guest => (guest === 'gus' ? 'rita' : 'gus');
const isGuest = (name: string): name is Guest => name === 'gus' || name === 'rita';
const isGroup = (conversation: string): boolean => conversation.includes('~');

interface Message {
  readonly id: number;
  /** For a direct message, its recipient. */
  readonly conversation: string;
  readonly from: Name;
  readonly text: string;
}

class Rivals {
  readonly chat: ChatWithGuests;
  /** The members of each room and group conversation. */
  readonly members = new Map<string, Set<Name>>();
  readonly invited = new Map(ROOMS.map((room) => [room, new Set<Guest>()]));
  readonly messages: Message[] = [];
  /** The words that each guest must never receive. */
  readonly secrets = { gus: [] as string[], rita: [] as string[] };
  readonly #dice: Dice;
  readonly #reached: Set<string>;
  readonly #separatesGuests: boolean;
  #words = 0;
  #haveDirectConversation = false;

  constructor(version: number, seed: number, reached: Set<string>) {
    this.chat = new ChatWithGuests(version);
    this.#separatesGuests = version > 12;
    this.#dice = new Dice(seed);
    this.#reached = reached;

    const { ann } = this.chat;
    ann.must('create|#acme2|invited', 'create|#rival2|invited|all', 'add|#acme2|gus', 'add|#rival2|rita');
    ann.must('add|#acme2|ben', 'add|#rival|ben', 'add|#rival2|ben');
    for (const room of ROOMS)
      this.members.set(room, new Set(['ann', 'ben', /acme/.test(room) ? 'gus' : 'rita']));
  }

  changeDevices(): void {
    for (const name of GUESTS) Object.assign(this.chat, { [name]: this.chat.logIn(name).must('who|on') });
  }

  roomsOf(...names: readonly Name[]): readonly string[] {
    return ROOMS.filter((room) => names.every((name) => this.members.get(room)!.has(name)));
  }

  /** Under version 12, any common conversation lets the two know each other. */
  get areSeparated(): boolean {
    if (this.#separatesGuests) return this.roomsOf(...GUESTS).length === 0;

    const ofRita = this.#conversationsOf('rita');
    return !this.#haveDirectConversation && !this.#conversationsOf('gus').some((it) => ofRita.includes(it));
  }

  step(): void {
    const moves = {
      admit: 3,
      accept: 1,
      dismiss: 2,
      talk: 4,
      leaveGroup: 2,
      write: 10,
      forward: 3,
      status: 1,
    };
    const wereSeparated = this.areSeparated;
    const { gus, rita } = this.chat;
    const pushed = { gus: [] as string[], rita: [] as string[] };
    for (const guest of [gus, rita]) guest.connection.read();

    this[this.#dice.weighted(moves)]();
    for (const guest of GUESTS) pushed[guest].push(...this.chat[guest].connection.send());
    for (const guest of GUESTS) this.#check(guest, pushed[guest], wereSeparated);
  }

  // ---- moves ----

  admit(): void {
    const [guest, room] = [this.#dice.pick(...GUESTS), this.#dice.among(ROOMS)!];
    const rival = rivalOf(guest);
    const { ann } = this.chat;
    const meets = this.members.get(room)!.has(rival) || this.invited.get(room)!.has(rival);

    // The page shows these names before it sends the command.
    const { guestNames = [] } = readRoom(rowsOf(ann, `rooms|${room}`)[0]!);
    expect(guestNames.includes(rival), `${rival} is named for ${room}`).toBe(meets);
    if (ann.ask(`${this.#dice.pick('add', 'invite')}|${room}|${guest}`) !== 'ok') return;

    expect(ann.reply.includes(`[they will meet ${rival}`), ann.reply).toBe(meets);
    if (ann.reply.includes('(invited)')) this.#reached.add('meets an invited guest');
    if (ann.reply.includes('[you invited')) this.invited.get(room)!.add(guest);
    else this.#enter(guest, room);
  }

  accept(): void {
    for (const [room, guests] of this.invited)
      for (const guest of guests) {
        this.chat[guest].must(`join|${room}`);
        this.#enter(guest, room);
      }
  }

  #enter(guest: Guest, room: string): void {
    this.members.get(room)!.add(guest);
    this.invited.get(room)!.delete(guest);
  }

  dismiss(): void {
    const guest = this.#dice.pick(...GUESTS);
    const room = this.#dice.among(this.roomsOf(...GUESTS)) ?? this.#dice.among(this.roomsOf(guest).slice(1));
    if (room === undefined) return;

    const way = this.#dice.pick('leave', 'remove', 'ban');
    if (way === 'leave') this.chat[guest].must(`leave|${room}`);
    if (way === 'remove') this.chat.ann.must(`remove|${room}|${guest}`);
    if (way === 'ban') this.chat.ann.must(`rank|${room}|${guest}|banned`, `rank|${room}|${guest}|none`);
    this.members.get(room)!.delete(guest);
  }

  talk(): void {
    const people = this.#dice.among(GROUPS)!;
    const { ben } = this.chat;
    const topics = () =>
      new Map(
        rowsOf(ben, 'rooms')
          .map(readRoom)
          .map(({ name, topic }) => [name, topic]),
      );
    const topicsBefore = topics();
    if (ben.ask(`talk|${people.join(',')}`) !== 'ok') {
      expect(this.roomsOf(...people), ben.reply).toEqual([]);
      return;
    }

    // Only a moderator widens what a guest sees, so even those who stayed must share a room with the rest.
    const [group] = /#[\w-]+~\d+/.exec(ben.reply)!;
    const before = this.members.get(group);
    if (before?.size !== people.length) expect(this.roomsOf(...people)).not.toEqual([]);
    this.members.set(group, new Set(people));
    if (before === undefined) return;

    const hasReturn = people.some((it) => isGuest(it) && !before.has(it));
    if (hasReturn) this.#reached.add('return');
    expect(topics().get(group)).toBe(hasReturn && this.#separatesGuests ? '' : topicsBefore.get(group));
  }

  leaveGroup(): void {
    const name = this.#dice.pick('gus', 'rita', 'ann');
    const group = this.#dice.among(this.#conversationsOf(name).filter(isGroup));
    if (group === undefined) return;
    this.chat[name].must(`leave|${group}`);
    this.members.get(group)!.delete(name);
  }

  #conversationsOf(name: Name): readonly string[] {
    return [...this.members].flatMap(([conversation, members]) => (members.has(name) ? conversation : []));
  }

  /** Writes in one of all ways. A guest succeeds unless a separated rival would read it. */
  write(): void {
    const dice = this.#dice;
    const from = dice.pick('ben', 'ben', 'gus', 'rita');
    const own = this.#conversationsOf(from);
    const partner = isGuest(from) ? rivalOf(from) : 'ben';
    const to = dice.among(dice.pick(own.filter(isGroup), own, [partner])) ?? partner;
    const word = `secret${(this.#words += 1)}x`;

    const isDirect = !to.startsWith('#');
    const isHere = (it: Message): boolean =>
      (it.conversation === to && (!isDirect || it.from === from)) ||
      (it.conversation === from && it.from === to);
    const earlier = this.messages
      .filter(isHere)
      .filter(({ id }) => this.chat[from].ask(`show|${id}`) === 'ok');
    const [any, mine] = [dice.among(earlier), dice.among(earlier.filter((it) => it.from === from))];
    const lines = [
      ...Array<string>(6).fill(`3|${to}|${word}`),
      `notice|${to}|${word}`,
      `file|${to}|${this.#words.toString(16).padStart(32, '0')}|${word}`,
      ...(isGroup(to) ? [`topic|${to}|${word}`] : []),
      ...(any ? [`reply|${any.id}|${word}`, `comment|${any.id}|${word}`, `react|${any.id}|👍`] : []),
      ...(any && (isDirect || isGroup(to)) ? [`pin|${any.id}`] : []),
      ...(mine ? [`edit|${mine.id}|${word}`] : []),
    ];

    const reachesRival = isGuest(from) && (to === rivalOf(from) || this.members.get(to)!.has(rivalOf(from)));
    const isRefused = reachesRival && this.areSeparated;
    const caller = this.chat[from];
    for (const line of isRefused ? new Set(lines) : [dice.among(lines)!]) {
      expect(caller.ask(line) !== 'ok', `${from}: ${line}: ${caller.reply}`).toBe(isRefused);

      const [kind] = line.split('|');
      if (isRefused && any)
        this.#reached.add(`refused in a ${isDirect ? 'pair' : 'group'}`).add(`refused ${kind}`);
      if (kind === '3' && !isRefused)
        this.messages.push({
          id: Number(/id=(\d+)/.exec(caller.reply)![1]),
          conversation: to,
          from,
          text: word,
        });
    }

    if (reachesRival && isDirect && !isRefused) this.#haveDirectConversation = true;
    for (const guest of GUESTS.filter((it) => it !== from)) {
      const isAbsent = this.#separatesGuests && isGroup(to) && !this.members.get(to)!.has(guest);
      if (isAbsent || isRefused) this.secrets[guest].push(word);
    }
  }

  /** ben forwards as his page does. He thereby shows the words, but must name no other room or author. */
  forward(): void {
    const { ben } = this.chat;
    const readable = this.messages.filter(
      (it) => it.conversation.startsWith('#') || it.conversation === 'ben',
    );
    const message = this.#dice.among(readable.slice(-3));
    const to = this.#dice.among([...this.#conversationsOf('ben'), 'ben', 'ben', 'ben', ...GUESTS])!;
    if (message === undefined || message.conversation === to) return;

    const people = new Map(rowsOf(ben, 'people').map((row) => [readPerson(row).name, readPerson(row)]));
    const page = { ...emptyState, isLoaded: true, account: { name: 'ben', id: 'ben123' }, people };
    const line = { ...message, time: '2027-01-01T12:00:00Z', kind: 'text', about: 0 } as const;
    const [text] = forwardedTexts(withRooms(page, rowsOf(ben, 'rooms').map(readRoom)), line, {
      to,
      comment: '',
      origin: 'https://chat.example',
    });

    const readers = [
      to,
      ...(this.members.get(to) ?? []),
      ...(WITH_HISTORY.includes(to) ? this.invited.get(to)! : []),
    ];
    if (readers.some(isGuest)) {
      expect(text, `forward to ${to}`).not.toMatch(/gus|rita|ben|acme|rival/);
      if (message.text.includes('**')) this.#reached.add('forward of a forward');
    }

    // The words are harmless from here on, and are replaced so that they remain secrets where they were.
    const harmless = text!.replaceAll(/secret\d+x/g, 'words');
    ben.must(`3|${to}|${harmless.replaceAll('\n', '\\n')}`);
    if (!isGuest(to))
      this.messages.push({
        id: Number(/id=(\d+)/.exec(ben.reply)![1]),
        conversation: to,
        from: 'ben',
        text: harmless,
      });
  }

  status(): void {
    for (const guest of GUESTS) this.chat[guest].must(`profile|status|status${(this.#words += 1)}`);
  }

  // ---- checks ----

  #check(guest: Guest, pushed: readonly string[], wereSeparated: boolean): void {
    const caller = this.chat[guest];
    const rival = rivalOf(guest);
    const { areSeparated } = this;
    const groups = this.#conversationsOf(guest).filter(isGroup);

    const lists = ['people', 'who', ...groups.map((it) => `members|${it}`)];
    const listed = lists.filter((line) => namesOf(caller, line).includes(rival));
    expect(listed.slice(0, 2), `lists of ${guest} with ${rival}`).toEqual(
      areSeparated ? [] : ['people', 'who'],
    );
    if (areSeparated && wereSeparated)
      expect(pushed.filter((it) => new RegExp(`^!\\w+\\|${rival}`).test(it))).toEqual([]);

    const queries = [
      'rooms',
      'chats',
      'search|secret',
      'activity',
      ...groups.flatMap((it) => [`history|${it}`, `pins|${it}`]),
    ];
    const received = [...pushed, ...queries.flatMap((line) => rowsOf(caller, line))].join('\n');
    expect(
      this.secrets[guest].filter((word) => received.includes(word)),
      `secrets read by ${guest}`,
    ).toEqual([]);

    // The two keep what they wrote to each other.
    const direct = this.messages.filter((it) => isGuest(it.from) && isGuest(it.conversation));
    if (direct.length === 0) return;
    expect(namesOf(caller, `history|${rival}`).map(Number)).toEqual(
      expect.arrayContaining(direct.map(({ id }) => id)),
    );
  }
}

/** Returns the situations that the runs have reached. */
async function playRuns(version: number, numRuns: number): Promise<ReadonlySet<string>> {
  const reached = new Set<string>();
  const play = (seed: number): void => {
    const rivals = new Rivals(version, seed, reached);
    for (let step = 0; step < STEPS; step += 1) {
      if (step % STEPS_PER_DEVICE === 0) rivals.changeDevices();
      rivals.step();
    }
  };
  await fc.assert(fc.property(fc.noShrink(fc.noBias(fc.nat())), play), { seed: SEED, numRuns });
  return reached;
}

describe('two rival guests with a careless member between them', () => {
  it('know each other through any common conversation under version 12', async () => {
    expect(await playRuns(12, randomRuns(72))).toContain('return');
  });

  it('read only what was written for them, and know each other only while they share a room', async () => {
    const reached = await playRuns(NEXT, randomRuns(360));

    const refusals = [
      '3',
      'notice',
      'file',
      'topic',
      'reply',
      'comment',
      'react',
      'pin',
      'edit',
      'in a pair',
      'in a group',
    ];
    const situations = ['return', 'meets an invited guest', 'forward of a forward'];
    expect(
      [...situations, ...refusals.map((it) => `refused ${it}`)].filter((it) => !reached.has(it)),
    ).toEqual([]);
  });
});

/*
 * A file opens exactly for the users who may read a message that carries it. In each generated run, users
 * send files, lose and regain their rooms, and post every address that they have ever kept, in every way that
 * stores a text. A small model says who reads what. After each move, users request files with and without a
 * carrier, and an outsider's response must equal that for a missing file.
 *
 * `TEST_SEED` and `PRIVACY_ROUNDS` select other runs.
 */

import process from 'node:process';
import { describe, expect, it } from 'vitest';
import { formatFileAddress, type FileAddress } from '../../../../src/chat/text/file-address.ts';
import { NEWEST } from '../../../../src/chat/version-table.ts';
import { NEXT_RULES } from '../../../support/next-rules.ts';
import { SEED } from '../../../support/seed.ts';
import { IS_DEEP } from '../../../support/test-depth.ts';
import { Dice } from '../dice.ts';
import { PASSWORD } from '../run.ts';
import { FileChat, REQUESTS, fileNumbered } from './file-chat.ts';

const ROUNDS = Number(process.env['PRIVACY_ROUNDS'] ?? (IS_DEEP ? 9 : 1));
const RUNS = 4 * ROUNDS;
const MAX_FURTHER_RUNS = 40;
const MOVES = 60;

/** She owns all rooms, and never leaves them. */
const OWNER = 'ann';
const GUEST = 'gus';
const USERS = [OWNER, 'ben', 'cleo', GUEST];
const ROOMS = {
  '#payroll': 'invited|all',
  '#board': 'invited',
  '#hall': 'open|all',
} as const;
type Room = keyof typeof ROOMS;
const ROOM_NAMES = Object.keys(ROOMS) as Room[];
const WEBHOOK = { room: '#hall', code: 'the-code-that-a-leaver-keeps' } as const;
const MISSING = fileNumbered(0);

const WAYS = ['send', 'reply', 'notice', 'edit', 'caption', 'scheduled', 'IRC', 'webhook'] as const;

interface Message {
  readonly id: number;
  readonly author: string;
  /** A room, or both sides of a direct conversation. */
  readonly place: Room | readonly [string, string];
  /** The file that was uploaded for it. */
  own: FileAddress | null;
  /** The files of other messages that it carries. */
  forwarded: readonly FileAddress[];
}

class Run {
  readonly chat: FileChat;
  readonly log: string[] = [];
  readonly #dice: Dice;
  readonly #reached: Set<string>;
  readonly #files: FileAddress[] = [];
  #messages: Message[] = [];
  /** By `room user`, the first message that a member reads. */
  readonly #readsFrom = new Map<string, number>();
  /** The `room user` of those who need an invitation even to an open room. */
  readonly #removed = new Set<string>();
  readonly #banned = new Set<string>();
  /** The `user file` of every download that has succeeded. */
  readonly #opened = new Set<string>();

  constructor(seed: number, reached: Set<string>) {
    this.#dice = new Dice(seed);
    this.#reached = reached;
    this.chat = new FileChat(seed % 2 === 0 ? NEXT_RULES : NEXT_RULES.slice(0, NEWEST));

    for (const name of USERS) this.chat.signIn(name, `1|${name}|${PASSWORD}`);
    for (const room of ROOM_NAMES) {
      this.#send(OWNER, `create|${room}|${ROOMS[room]}`);
      this.#readsFrom.set(`${room} ${OWNER}`, 0);
      for (const name of USERS.slice(1)) this.#admit(room, name);
    }
    this.#send(OWNER, `hook|${WEBHOOK.room}|feed|${WEBHOOK.code}`);
    this.chat.operate({ kind: 'make-guest', name: GUEST });
  }

  // ---- the model ----

  #reads(name: string, { id, place }: Message): boolean {
    if (typeof place !== 'string') return place.includes(name);

    const mayJoin = ROOMS[place] === 'open|all' && name !== GUEST && !this.#removed.has(`${place} ${name}`);
    return mayJoin || id >= (this.#readsFrom.get(`${place} ${name}`) ?? Infinity);
  }

  #originalOf(file: FileAddress): Message | undefined {
    return this.#messages.find(({ own }) => own === file);
  }

  /** The messages through which the user can open the file. */
  #carriersFor(name: string, file: FileAddress): readonly Message[] {
    if (this.#originalOf(file) === undefined) return [];
    return this.#messages.filter((it) => [it.own, ...it.forwarded].includes(file) && this.#reads(name, it));
  }

  // ---- moves ----

  #send(name: string, ...lines: readonly string[]): boolean {
    const isDone = this.chat.send(name, ...lines);
    this.log.push(`${name}: ${lines.join(', then ')} (${isDone ? `up to ${this.chat.lastId}` : 'refused'})`);
    return isDone;
  }

  async move(): Promise<void> {
    const dice = this.#dice;
    const name = dice.pick(...USERS);
    const weights = { upload: 4, post: 10, lose: 4, admit: 2, delete: 1, ban: 1, snapshot: 1 };
    const kind = this.#files.length === 0 ? 'upload' : dice.weighted(weights);

    if (this.#banned.has(name)) this.#unban(name);
    else if (kind === 'upload') this.#upload(name, this.#drawPlace(name), '');
    else if (kind === 'post') await this.#post(name, dice.pick(...this.#files));
    else if (kind === 'delete') this.#delete(name);
    else if (kind === 'snapshot') this.chat.harness.cluster.jump(this.chat.harness.n1.log.node);
    else if (name === OWNER) this.chat.disk.idle(this.chat.machine);
    else if (kind === 'lose') this.#lose(dice.pick(...ROOM_NAMES), name);
    else if (kind === 'admit') this.#admit(dice.pick(...ROOM_NAMES), name);
    else this.#ban(name);
  }

  #drawPlace(name: string): Message['place'] {
    const dice = this.#dice;
    if (dice.oneIn(2)) return dice.pick('#payroll', '#payroll', '#board', '#board', '#hall');
    return [name, dice.pick(name, ...USERS)];
  }

  #upload(author: string, place: Message['place'], caption: string): Message | undefined {
    const own = this.chat.upload();
    const line = `${this.#dice.pick('file', 'files')}|${targetOf(place)}|${own.id}|${caption}`;
    if (!this.#send(author, line)) return undefined;

    this.#files.push(own);
    return this.#added(author, place, own);
  }

  #added(author: string, place: Message['place'], own: FileAddress | null = null): Message {
    this.#messages.push({ id: this.chat.lastId, author, place, own, forwarded: [] });
    return this.#messages.at(-1)!;
  }

  /** Posts the address of a file, whether or not the user can open it. */
  async #post(name: string, file: FileAddress): Promise<void> {
    const dice = this.#dice;
    const way = dice.pick(...WAYS);
    const source = way === 'webhook' ? undefined : dice.among(this.#carriersFor(name, file));
    const site = dice.pick('', 'https://chat.example', 'http://other');
    const address = formatFileAddress(file).replace(dice.pick(/$/, /&type.*/), '');

    // The page links to the message that it forwards. Any other client has just read that. An outsider names
    // the original.
    const named = (source ?? this.#originalOf(file))?.id ?? 1;
    const isLinked = dice.oneIn(2);
    if (!isLinked) this.#send(name, `preview|show|${named}`);
    const text = `${isLinked ? `[then](https://chat.example/#/${named})` : 'look'} ${site}${address}`;

    const message = await this.#store(name, way, text);
    if (message === undefined) return;
    message.forwarded = source === undefined || message.own === file ? [] : [file];

    const hasKeptUrl = source === undefined && this.#originalOf(file) !== undefined;
    if (hasKeptUrl) this.#reached.add(`kept URL by ${way}`);
    if (source !== undefined && source.own !== file) this.#reached.add('forward of a forward');
    await this.#check(way === 'webhook' ? OWNER : name, file, message.id);
  }

  /** Returns the message that has the text now; undefined if it was refused. */
  async #store(name: string, way: (typeof WAYS)[number], text: string): Promise<Message | undefined> {
    const place = this.#drawPlace(name);
    const to = targetOf(place);
    const before = this.chat.lastId;
    const addedTo = (where: Message['place'], author = name): Message | undefined =>
      this.chat.lastId > before ? this.#added(author, where) : undefined;

    switch (way) {
      case 'send':
      case 'notice':
        this.#send(name, `${way === 'send' ? 3 : way}|${to}|${text.replace(' ', '\\n')}`);
        return addedTo(place);
      case 'reply': {
        const parent = this.#dice.among(this.#messages.filter((it) => this.#reads(name, it)));
        return parent && this.#send(name, `reply|${parent.id}|${text}`) ? addedTo(parent.place) : undefined;
      }
      case 'edit': {
        const own = this.#dice.among(this.#messages.filter((it) => it.author === name && it.own === null));
        const isVisible = own !== undefined && this.#reads(name, own);
        return isVisible && this.#send(name, `edit|${own.id}|${text}`) ? own : undefined;
      }
      case 'caption':
        return this.#upload(name, place, text);
      case 'scheduled':
        if (!this.#send(name, `schedule|${to}|now|${text}`)) return undefined;
        this.chat.harness.advance(2_000);
        this.chat.settle();
        return addedTo(place);
      case 'IRC':
        this.log.push(`${name} on IRC: ${to} ${text}`);
        this.chat.sendIrc(name, `PRIVMSG ${to} :${text}`);
        return addedTo(place);
      case 'webhook':
        this.log.push(`webhook: ${text}`);
        this.chat.harness.cluster.timeMs += 2_000;
        await this.#callWebhook(text);
        return this.#messages.at(-1);
      default:
        return way satisfies never;
    }
  }

  /** Posts the text, or posts another and then edits that. */
  async #callWebhook(text: string): Promise<void> {
    const isEdit = this.#dice.oneIn(2);
    const body = { channel: WEBHOOK.room, text: isEdit ? 'soon' : text };
    const { ok, channel, ts } = await this.chat.callWebhook(WEBHOOK.code, '/api/chat.postMessage', body);
    expect(ok).toBe(true);
    this.#added('feed-bot', WEBHOOK.room);
    if (!isEdit) return;

    const edited = await this.chat.callWebhook(WEBHOOK.code, '/api/chat.update', { channel, ts, text });
    expect(edited['ok']).toBe(true);
  }

  #delete(name: string): void {
    const message = this.#dice.among(this.#messages.filter(({ author }) => author === name));
    if (message !== undefined && this.#send(name, `delete|${message.id}`))
      this.#messages = this.#messages.filter((it) => it !== message);
  }

  #admit(room: Room, name: string): void {
    const key = `${room} ${name}`;
    if (this.#readsFrom.has(key)) return;

    const since = this.chat.lastId + 1;
    this.#send(OWNER, `add|${room}|${name}`);
    expect(this.#send(name, `join|${room}`) || this.#send(name, `members|${room}`)).toBe(true);
    this.#removed.delete(key);
    this.#readsFrom.set(key, ROOMS[room].endsWith('all') ? 0 : since);
  }

  #lose(room: Room, name: string): void {
    const key = `${room} ${name}`;
    if (!this.#readsFrom.delete(key)) return;

    const isRemoval = name === GUEST || this.#dice.oneIn(2);
    expect(isRemoval ? this.#send(OWNER, `remove|${room}|${name}`) : this.#send(name, `leave|${room}`)).toBe(
      true,
    );
    if (isRemoval) this.#removed.add(key);
  }

  #ban(name: string): void {
    this.log.push(`ban ${name}`);
    this.chat.operate({ kind: 'ban', name, note: '' });
    this.#banned.add(name);
  }

  #unban(name: string): void {
    this.log.push(`unban ${name}`);
    this.chat.operate({ kind: 'unban', name });
    this.chat.signIn(name);
    this.#banned.delete(name);
  }

  // ---- downloads ----

  /** Lets each user request a file, and a stranger too. */
  async look(): Promise<void> {
    const dice = this.#dice;
    for (const name of USERS) {
      const kept = this.#files.filter(({ id }) => this.#opened.has(`${name} ${id}`));
      const file = dice.among(dice.oneIn(2) ? kept : this.#files);
      if (file === undefined) continue;

      const carriers = this.#messages.filter(({ forwarded }) => forwarded.includes(file));
      const carrier = dice.pick(null, 1 + dice.below(this.chat.lastId), dice.among(carriers)?.id ?? null);
      await this.#check(name, file, carrier);
    }
    await this.#check(null, dice.among(this.#files) ?? MISSING, null);
  }

  async #check(name: string | null, file: FileAddress, carrier: number | null): Promise<void> {
    const request = this.#dice.pick(...REQUESTS);
    const response = await this.chat.download(name, file, carrier, request);
    const about = `${name} requests ${file.id} in ${carrier}`;

    const isSignedIn = name !== null && !this.#banned.has(name);
    const ways = isSignedIn ? this.#carriersFor(name, file) : [];
    const way = ways.find(({ own }) => own === file) ?? ways.find(({ id }) => id === carrier);
    if (way !== undefined) {
      expect(response.status, about).toBe(request.status);
      this.#opened.add(`${name} ${file.id}`);
      this.#reached.add(way.own === file ? 'reader of the original' : 'reader of a forward');
      return;
    }

    expect(response.status, about).toBe(isSignedIn ? 404 : 401);
    expect(response, about).toEqual(await this.chat.download(name, MISSING, carrier, request));

    const hasLostAccess = this.#opened.has(`${name} ${file.id}`) && this.#originalOf(file) !== undefined;
    if (!hasLostAccess || ways.length > 0) return;
    if (!isSignedIn) this.#reached.add('banned user');
    else this.#reached.add(name === GUEST ? 'removed guest' : 'leaver');
  }
}

/** The room, or the other side of a direct conversation that its author is the first side of. */
const targetOf = (place: Message['place']): string => (typeof place === 'string' ? place : place[1]);

const REQUIRED = [
  'reader of the original',
  'reader of a forward',
  'forward of a forward',
  'leaver',
  'removed guest',
  'banned user',
  ...WAYS.map((way) => `kept URL by ${way}`),
];

describe('downloads', () => {
  it('a file opens exactly for those who may read a message that carries it', async () => {
    const reached = new Set<string>();
    const missing = (): readonly string[] => REQUIRED.filter((it) => !reached.has(it));

    for (let count = 0; count < RUNS || (missing().length > 0 && count < RUNS + MAX_FURTHER_RUNS); count++) {
      const seed = SEED * 1_000 + count;
      const run = new Run(seed, reached);
      try {
        for (let move = 0; move < MOVES; move += 1) {
          await run.move();
          await run.look();
        }
      } catch (cause) {
        throw new Error(`The run with the seed ${seed} fails after:\n${run.log.join('\n')}`, { cause });
      } finally {
        await run.chat.close();
      }
    }
    expect(missing(), 'no run covers these').toEqual([]);
  });
});

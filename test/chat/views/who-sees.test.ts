import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { RULES } from '../../../src/chat/versions.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import type { ConversationViews } from '../../../src/chat/views/conversation-views.ts';
import type { Line } from '../../../src/chat/views/conversation-types.ts';
import { messageId, type AccountIndex } from '../../../src/chat/ids.ts';
import { randomRuns } from '../../support/random-runs.ts';
import { send } from '../harness.ts';
import { PeopleByName } from '../conversations/people-by-name.ts';
import { copyOf } from '../snapshot/carry.ts';

const PEOPLE = ['ann', 'bob', 'cleo'] as const;
const ROOMS = ['#hall', '#open'] as const;
const ALL = 10_000;

const join = (room: string): CommandBody => ({ kind: 'join', room });
const leave = (room: string): CommandBody => ({ kind: 'leave', room });
const block = (name: string): CommandBody => ({ kind: 'block', name });
const unblock = (name: string): CommandBody => ({ kind: 'unblock', name });
const edit = (id: number, text: string): CommandBody => ({ kind: 'edit', message: messageId(id), text });
const erase = (id: number): CommandBody => ({ kind: 'erase', message: messageId(id) });
const read = (conversation: string, id: number): CommandBody => ({
  kind: 'read',
  conversation,
  message: messageId(id),
  seen: false,
});

/** What one message looks like: its kind and its text. */
type Shown = readonly [kind: string, text: string];

/** A device of one account that is always connected, and goes by what the protocol page says. */
class Device {
  readonly account: AccountIndex;
  /** By conversation and message. */
  readonly messages = new Map<string, Map<number, Shown>>();
  #upTo = 0;

  constructor(account: AccountIndex) {
    this.account = account;
  }

  receive(views: ConversationViews): void {
    for (const line of views.linesAfter(this.account, this.#upTo, ALL, 'all')) {
      this.#take(line);
      this.#upTo = line.id;
    }
    this.#upTo = views.last;
  }

  #take({ id, conversation, kind, about, text }: Line): void {
    const messages = this.messages.get(conversation) ?? new Map<number, Shown>();
    this.messages.set(conversation, messages);
    if (isMessage(kind)) messages.set(id, [kind, text]);
    if (!messages.has(about)) return;
    if (kind === 'edit') messages.set(about, ['edited', text]);
    if (kind === 'deletion') messages.set(about, ['deleted', '']);
  }
}

const isMessage = (kind: string): boolean => kind === 'text' || kind === 'edited' || kind === 'deleted';
const isText = (kind: string): boolean => kind === 'text' || kind === 'edited';

/** Three people, one room that shows what was said since one joined, and one that shows all. */
class Talk extends PeopleByName {
  readonly devices: Device[] = [];
  readonly #said: (readonly [by: string, id: number])[] = [];

  constructor() {
    super(PEOPLE, { limits: { storedMessages: 10_000 } });
    this.do('ann', { kind: 'found', room: '#hall', entry: 'open', shows: 'joining' });
    this.do('ann', { kind: 'found', room: '#open', entry: 'open', shows: 'all' });
    this.devices.push(...PEOPLE.map((name) => new Device(this.account(name))));
  }

  /** One of the last texts that somebody wrote. */
  ownText(name: string, back: number): number {
    return this.#said.filter(([by]) => by === name).at(-1 - back)?.[1] ?? 1;
  }

  override do(name: string, body: CommandBody): ChatResult {
    const result = super.do(name, body);
    if (result.kind === 'sent' || (result.kind === 'done' && result.deed === 'said'))
      this.#said.push([name, result.id]);
    for (const device of this.devices) device.receive(this.views);
    return result;
  }

  texts(name: string, conversation = '#hall'): readonly string[] {
    return this.history(name, conversation)
      .filter(({ kind }) => isText(kind))
      .map(({ text }) => text);
  }

  summary(name: string, conversation = '#hall') {
    return this.views.chats(this.account(name)).find((it) => it.name === conversation);
  }
}

/** Every door lets the account see the same. */
function compareDoors(talk: Talk, device: Device): void {
  const { account } = device;
  const { views } = talk;
  const name = views.nameOf(account)!;
  const found = views.search(account, { conversation: null, words: ['t'], below: Infinity }, ALL);
  const texts: Line[] = [];
  for (const { name: conversation, last, lastMs, unread, readUpTo } of views.chats(account)) {
    const lines = talk.history(name, conversation);
    const messages = lines.filter(({ kind }) => isMessage(kind));
    texts.push(...lines.filter(({ kind }) => isText(kind)));
    const live = device.messages.get(conversation) ?? new Map<number, Shown>();
    const since = lines.findLast((it) => it.kind === 'joined' && it.from === name)?.id ?? 0;
    const shown = messages.filter(({ id }) => id >= since);
    expect(
      [...live].filter(([id]) => id >= since),
      `the device of ${name} in ${conversation}`,
    ).toEqual(shown.map(({ id, kind, text }) => [id, [kind, text]]));
    expect({ last, lastMs }, `the end of ${conversation} for ${name}`).toEqual({
      last: lines.at(-1)?.id ?? 0,
      lastMs: lines.at(-1)?.wallTimeMs ?? 0,
    });
    const answer = messages.findLast(({ from }) => from === name)?.id ?? 0;
    expect(unread, `what ${name} has not read in ${conversation}`).toBe(
      messages.filter(({ id, kind }) => id > Math.max(readUpTo, answer) && isText(kind)).length,
    );
  }
  expect(found, `what ${name} finds`).toEqual({ found: texts.sort((a, b) => b.id - a.id), below: 0 });
}

const who = fc.constantFrom(...PEOPLE);
const where = fc.constantFrom(...ROOMS, ...PEOPLE);
const room = fc.constantFrom(...ROOMS);
/** How many messages ago: most changes are about new ones. */
const ago = fc.integer({ min: 0, max: 3 });
type Step = readonly [by: string, body: (talk: Talk) => CommandBody];
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc
      .tuple(who, where, fc.constantFrom('text', 'text for @bob', 'text for @all'))
      .map(([by, to, text]): Step => [by, () => send(to, text)]),
  },
  { weight: 2, arbitrary: fc.tuple(who, room).map(([by, to]): Step => [by, () => join(to)]) },
  fc.tuple(who, room).map(([by, to]): Step => [by, () => leave(to)]),
  { weight: 2, arbitrary: fc.tuple(who, who).map(([by, whom]): Step => [by, () => block(whom)]) },
  { weight: 2, arbitrary: fc.tuple(who, who).map(([by, whom]): Step => [by, () => unblock(whom)]) },
  {
    weight: 4,
    arbitrary: fc
      .tuple(who, ago, fc.integer({ min: 0, max: 9 }))
      .map(([by, back, n]): Step => [by, (talk) => edit(talk.ownText(by, back), `text ${n}`)]),
  },
  {
    weight: 2,
    arbitrary: fc.tuple(who, ago).map(([by, back]): Step => [by, (talk) => erase(talk.ownText(by, back))]),
  },
  fc
    .tuple(who, where, ago)
    .map(([by, to, back]): Step => [by, (talk) => read(to, Math.max(1, talk.views.last - back))]),
);

describe('who sees what', () => {
  it('is the same at all doors, in whatever order people join, leave, block, unblock, edit and delete', () => {
    fc.assert(
      fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
        const talk = new Talk();
        for (const name of ['bob', 'cleo']) for (const room of ROOMS) talk.do(name, join(room));
        for (const [at, [by, body]] of steps.entries()) {
          talk.do(by, body(talk));
          if (at % 5 === 0) for (const device of talk.devices) compareDoors(talk, device);
        }
        for (const device of talk.devices) compareDoors(talk, device);
        // Nothing of it depends on what this node has looked up before.
        const other = copyOf(talk.chat.machine, RULES).conversations()!;
        for (const { account } of talk.devices)
          expect(other.chats(account)).toEqual(talk.views.chats(account));
      }),
      { numRuns: randomRuns(150) },
    );
  });

  it('keeps from newcomers what was said before them, though it is edited or deleted later', () => {
    const talk = new Talk();
    talk.do('ann', send('#hall', 'about bob'));
    const id = talk.views.last;
    talk.do('bob', join('#hall'));
    talk.do('ann', edit(id, 'still about bob'));
    talk.do('ann', erase(id));
    expect(talk.history('bob', '#hall')).toMatchObject([{ kind: 'joined', from: 'bob' }]);
    expect(talk.summary('bob')).toMatchObject({ last: id + 1, unread: 0 });
  });

  it('tells of changes to older messages where newcomers may read those', () => {
    const talk = new Talk();
    talk.do('ann', send('#open', 'welcome'));
    const id = talk.views.last;
    talk.do('bob', join('#open'));
    talk.do('ann', edit(id, 'welcome, all'));
    const [device] = talk.devices.filter(({ account }) => account === talk.account('bob'));
    expect(talk.views.linesAfter(device!.account, id + 1, 9, 'all')).toMatchObject([
      { kind: 'edit', about: id, text: 'welcome, all' },
    ]);
  });

  it('hides from who blocks the author what was written or edited meanwhile, and lets deletions through', () => {
    const talk = new Talk();
    talk.do('bob', join('#hall'));
    const first = talk.views.last + 1;
    for (const text of ['edited later', 'deleted later', 'stays']) talk.do('ann', send('#hall', text));
    talk.do('bob', block('ann'));
    talk.do('ann', edit(first, 'worse'));
    talk.do('ann', erase(first + 1));
    talk.do('ann', send('#hall', 'unseen'));
    const unseen = talk.views.last;
    expect(talk.texts('bob')).toEqual(['stays']);
    expect(talk.views.linesAfter(talk.account('bob'), first + 2, 9, 'all')).toMatchObject([
      { kind: 'deletion', about: first, text: '' },
      { kind: 'deletion', about: first + 1, text: '' },
    ]);
    expect(talk.summary('bob')?.last).toBe(unseen - 1);
    talk.do('bob', unblock('ann'));
    talk.do('ann', edit(unseen, 'still unseen'));
    expect(talk.texts('bob')).toEqual(['stays']);
    talk.do('ann', edit(first, 'better'));
    expect(talk.texts('bob')).toEqual(['better', 'stays']);
  });

  it('counts unread texts behind any number of hidden lines and edits', () => {
    const talk = new Talk();
    for (const name of ['bob', 'cleo']) talk.do(name, join('#hall'));
    talk.do('bob', block('cleo'));
    for (const text of ['1', '2', '3', '4', '5']) talk.do('ann', send('#hall', text));
    const last = talk.views.last;
    for (let n = 0; n < 350; n += 1) talk.chat.do(talk.seat('cleo'), send('#hall', 'spam'));
    for (let n = 0; n < 350; n += 1) talk.chat.do(talk.seat('ann'), edit(last, `${n}`));
    expect(talk.summary('bob')?.unread).toBe(5);
    talk.do('ann', erase(last));
    expect(talk.summary('bob')?.unread).toBe(4);
    talk.do('bob', read('#hall', last - 3));
    expect(talk.summary('bob')?.unread).toBe(2);
  });

  it('counts up to 100 unread texts, and finds older ones when some of those are deleted', () => {
    const talk = new Talk();
    talk.do('bob', join('#hall'));
    for (let n = 0; n < 130; n += 1) talk.do('ann', send('#hall', 'text'));
    const last = talk.views.last;
    expect(talk.summary('bob')?.unread).toBe(100);
    for (let n = 0; n < 40; n += 1) talk.do('ann', erase(last - n));
    expect(talk.summary('bob')?.unread).toBe(90);
  });

  it('takes as read what was there when the account wrote, even if it deletes its own text again', () => {
    const talk = new Talk();
    talk.do('bob', join('#hall'));
    talk.do('ann', send('#hall', 'question'));
    talk.do('bob', send('#hall', 'answer'));
    talk.do('bob', erase(talk.views.last));
    expect(talk.summary('bob')?.unread).toBe(0);
  });
});

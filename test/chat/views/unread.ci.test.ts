/*
 * Checks that every place that shows "unread" agrees: the counts of `chats`, the page's badge, title and
 * Activity, push notifications, and reminder emails. Ben and cleo write in #hall, and ann reads.
 *
 * A comment is a reply that appears only in its thread. Activity is ann's list of mentions and of replies in
 * her threads. She can read a message in two places: `read|#hall|ID` reads the room up to it, and
 * `activity-read|ID` reads Activity up to it, or with `|only` just that entry.
 * `thread-read|FIRST|ID` reads a thread up to it.
 *
 * `Hall` is the server's state machine, and `Page` is the state of ann's web page, fed from it.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { runView } from '../../../src/base/run-view.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { MAX_READ_ENTRIES } from '../../../src/chat/text/entry-marks.ts';
import { chatLine, fieldsOf } from '../../../src/chat/views/format-lines.ts';
import type { ClientReply } from '../../../src/client/client-types.ts';
import { readChat } from '../../../src/client/rooms.ts';
import { parseConversationLine } from '../../../src/client/server-line.ts';
import { newActivity } from '../../../src/web/chat/model/activity.ts';
import {
  emptyState,
  unreadTotals,
  withChats,
  withNewLine,
  type ChatState,
} from '../../../src/web/chat/model/chat-state.ts';
import { isText } from '../../../src/web/chat/model/conversation.ts';
import { ActivityLoader } from '../../../src/web/chat/session/activity-loader.ts';
import { MemoryStorage } from '../../../src/web/chat/session/device-storage.ts';
import { ReadMarks } from '../../../src/web/chat/session/read-marks.ts';
import { Store } from '../../../src/web/chat/session/store.ts';
import { NEXT } from '../../support/next-rules.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { TypingUsers } from '../conversations/typing-users.ts';
import { blocking } from './blocking-views.ts';

/** The open room #hall, which shows its history to newcomers. Ann has not joined yet. */
class Hall extends TypingUsers {
  static override readonly version = NEXT;

  constructor() {
    super('ann', 'ben', 'cleo');
    this.do('ben', { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
    this.type('cleo', 'join|#hall');
  }

  /** Runs a line that adds a message, and returns its ID. */
  write(name: string, line: string): number {
    const before = this.views.last;
    const reply = this.type(name, line);
    expect(this.views.last, reply).toBe(before + 1);
    return this.views.last;
  }

  /** Ann's entry for her first conversation in the reply to `chats`. */
  async summary(counts: 'unread' | 'unseen' = 'unread') {
    const [room] = this.views.conversationsOf(this.account('ann'));
    return (await runView(this.views.fullChat(this.account('ann'), room!, counts)))!;
  }

  /** The mentions that `chats` counts (`unread`), or that a reminder email counts (`unseen`). */
  async mentions(counts: 'unread' | 'unseen'): Promise<number> {
    return (await this.summary(counts)).notifications.mentions;
  }

  /** Whether a message is an entry of ann's Activity, and in which thread. */
  async match(id: number) {
    return (await runView(this.views.activityMatch(this.account('ann'), messageId(id))))!;
  }

  /** Whether ann would get a push notification of this message now. */
  async isPushed(id: number): Promise<boolean> {
    const match = await this.match(id);
    return this.chat.machine.integrations().noticeFor(this.account('ann'), messageId(id), match) !== null;
  }
}

/** Ann's page without its views. It shows no conversation, so it reads nothing by itself. */
class Page {
  readonly state = new Store<ChatState>({ ...emptyState, rules: 6, account: { name: 'ann', id: 'ann123' } });
  readonly #hall: Hall;
  readonly #activity = new ActivityLoader(this.state, (line) => this.#request(line), new MemoryStorage());
  readonly #marks = new ReadMarks(
    this.state,
    (line) => this.#request(line),
    () => (this.#loadingChats = this.#loadChats()),
  );
  #loadingChats = Promise.resolve();
  /** The ID of the newest message that the page has received. */
  #last: number;

  private constructor(hall: Hall) {
    this.#hall = hall;
    this.#last = hall.views.last;
  }

  static async open(hall: Hall): Promise<Page> {
    const page = new Page(hall);
    await page.#loadChats();
    page.#pushMarks();
    await page.#activity.load();
    return page;
  }

  /** Receives what a node pushes after a command. */
  async catchUp(): Promise<void> {
    const hall = this.#hall;
    for (const line of blocking(hall.views).linesAfter(hall.account('ann'), this.#last, 100, 'all')) {
      const { isEntry, thread } = await hall.match(line.id);
      if (isEntry) this.#activity.onEntry(`${thread}|${fieldsOf(line, true)}`);

      const pushed = parseConversationLine(fieldsOf(line, true))!;
      this.state.change((state) => withNewLine(state, pushed, 'elsewhere'));
      if (!isText(pushed)) this.#marks.onChange(pushed);
      this.#activity.onLine(pushed);
    }

    this.#last = hall.views.last;
    this.#marks.onNotice('#hall', (await hall.summary()).readUpTo);
    this.#pushMarks();
    await Promise.all([this.#loadingChats, this.#activity.isLoaded]);
  }

  /** The IDs of the new entries in Activity, the number on the room, and the number in the tab's title. */
  get shown() {
    const { value } = this.state;
    return {
      activity: newActivity(value).map(({ id }) => id),
      badge: value.conversations.get('#hall')?.mentions,
      title: unreadTotals(value).alerts,
    };
  }

  #pushMarks(): void {
    this.#activity.onMarks({
      kind: 'activity-marks',
      ...this.#hall.views.activityMarks(this.#hall.account('ann')),
    });
  }

  async #loadChats(): Promise<void> {
    const chat = readChat(chatLine(await this.#hall.summary(), 'program'));
    this.state.change((state) => withChats(state, [chat], state));
  }

  /** Answers `activity|watch`. The page has no reason to send anything else. */
  async #request(line: string): Promise<ClientReply> {
    expect(line).toMatch(/^activity\|watch/);

    const query = { of: 'entries', below: Number(/\d+/.exec(line)?.[0] ?? Infinity) } as const;
    const { lines, below } = await runView(this.#hall.views.activity(this.#hall.account('ann'), query));
    const fields = lines.map((entry) => `${entry.thread}|${fieldsOf(entry, true)}`);

    return {
      ticket: null,
      number: null,
      line,
      code: 'ok',
      lines: fields,
      text: below ? `more|${below}` : 'end',
    };
  }
}

/** A message in the reference model, which clears messages at each step instead of keeping marks. */
interface Message {
  readonly id: number;
  readonly from: string;
  /** The first message of its thread, or its own ID. */
  readonly root: number;
  readonly isComment: boolean;
  /** Whether it mentions ann or replies to her, which `chats` and emails count. */
  readonly isMention: boolean;
  /** Whether it is unread in her Activity. */
  isNew: boolean;
}

const step = fc.record({
  kind: fc.constantFrom(
    'post',
    'post',
    'reply',
    'comment',
    'comment',
    'read',
    'read-one',
    'read-up-to',
    'read-thread',
  ),
  from: fc.constantFrom('ann', 'ben', 'ben', 'cleo'),
  text: fc.constantFrom('hello', '@ann hello', '@all hello'),
  /** Selects an earlier message, counted from the newest. */
  back: fc.nat(6),
  /** How many of the newest lines the author had not seen; null for a message without `seen`. */
  unseen: fc.option(fc.nat(3), { freq: 2 }),
});
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

/** Plays a step in the chat, and updates the model `messages` with the rules for what is unread. */
function run(hall: Hall, messages: Message[], { kind, from, text, back, unseen }: Step): void {
  const target = messages.at(-1 - (back % messages.length))!;
  const clear = (isCleared: (message: Message) => boolean): void => {
    for (const message of messages) if (isCleared(message)) message.isNew = false;
  };

  // Reading the room clears what it shows, which excludes comments.
  if (kind === 'read') {
    hall.type('ann', `read|#hall|${target.id}`);
    return clear(({ id, isComment }) => id <= target.id && !isComment);
  }

  if (kind === 'read-one' || kind === 'read-up-to') {
    hall.type('ann', `activity-read|${target.id}${kind === 'read-one' ? '|only' : ''}`);
    return clear(({ id }) => id === target.id || (kind === 'read-up-to' && id < target.id));
  }

  if (kind === 'read-thread') {
    hall.type('ann', `thread-read|${target.root}|${target.id}`);
    return clear(({ id, root }) => root === target.root && id <= target.id);
  }

  const isPost = kind === 'post';
  const line = isPost ? `3|#hall|${text}` : `${kind}|${target.id}|${text}`;
  const seenUpTo = Math.max(0, hall.views.last - (unseen ?? 0));
  const id = hall.write(from, unseen === null ? line : `seen|${seenUpTo}|${line}`);
  const root = isPost ? id : target.root;

  // A post by ann reads what she had seen of the room. Her reply reads its thread if she had seen every line.
  if (from === 'ann' && isPost) clear((message) => !message.isComment && message.id <= seenUpTo);
  if (from === 'ann' && !isPost && !unseen) clear((message) => message.root === root);

  const isMention = text.includes('@') || (!isPost && target.from === 'ann');
  const isHerThread = messages.some((message) => message.root === root && message.from === 'ann');
  const isNew = from !== 'ann' && (isMention || isHerThread);
  messages.push({ id, from, root, isComment: kind === 'comment', isMention, isNew });
}

describe('unread mentions', () => {
  it('agree in chats, badge, title, Activity, push and email', async () => {
    const steps = fc.array(step, { minLength: 5, maxLength: 30 });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 4 }), steps, async (beforeJoining, afterJoining) => {
        const hall = new Hall();
        const messages: Message[] = [];

        // Nothing from before ann joins is unread.
        run(hall, messages, { kind: 'post', from: 'ben', text: '@all hello', back: 0, unseen: null });
        for (const it of beforeJoining)
          if (!it.kind.startsWith('read')) run(hall, messages, { ...it, from: 'cleo' });
        hall.type('ann', 'join|#hall');
        for (const message of messages) message.isNew = false;

        const page = await Page.open(hall);

        for (const it of afterJoining) {
          run(hall, messages, it);
          await page.catchUp();

          const unread = messages.filter(({ isNew }) => isNew).toReversed();
          const inRoom = unread.filter(({ isComment }) => !isComment);
          const expected = {
            activity: unread.map(({ id }) => id),
            badge: inRoom.length,
            title: unread.length,
          };

          expect(page.shown).toEqual(expected);
          expect((await Page.open(hall)).shown).toEqual(expected);
          expect(await hall.mentions('unread')).toBe(inRoom.filter(({ isMention }) => isMention).length);
          expect(await hall.mentions('unseen')).toBe(unread.filter(({ isMention }) => isMention).length);
          for (const { id, from, isNew } of messages)
            if (from !== 'ann') expect(await hall.isPushed(id), `push of ${id}`).toBe(isNew);
        }
      }),
      { numRuns: randomRuns(300) },
    );
  });

  it('are all counted on the page if they fill several pages of Activity', async () => {
    const hall = new Hall();
    hall.type('ann', 'join|#hall');
    const first = hall.write('ben', '3|#hall|plans');
    for (let count = 0; count < 70; count += 1) hall.write('ben', `comment|${first}|@ann?`);
    for (let count = 0; count < 60; count += 1) hall.write('ben', '3|#hall|@ann!');

    expect((await Page.open(hall)).shown).toMatchObject({ badge: 60, title: 130 });
  });

  it('in threads stay read after the cluster has dropped the oldest individual marks', async () => {
    const hall = new Hall();
    hall.type('ann', 'join|#hall');
    const first = hall.write('ben', '3|#hall|plans');
    for (let count = 0; count < MAX_READ_ENTRIES + 20; count += 1) {
      const comment = hall.write('ben', `comment|${first}|@ann?`);
      hall.type('ann', `activity-read|${comment}|only`);
    }

    expect([await hall.mentions('unseen'), await hall.isPushed(first + 1)]).toEqual([0, false]);
  });

  it('return with "Mark as unread" unless they were read in Activity, and cause no push or email', async () => {
    const hall = new Hall();
    hall.type('ann', 'join|#hall');
    const [first, second] = [hall.write('ben', '3|#hall|@ann one'), hall.write('ben', '3|#hall|@ann two')];
    // `unread|ID` is "Mark as unread", from that message on.
    hall.typeAll('ann', `read|#hall|${second}`, `activity-read|${second}|only`, `unread|${first}`);

    expect((await Page.open(hall)).shown).toEqual({ activity: [first], badge: 1, title: 1 });
    expect([await hall.mentions('unread'), await hall.mentions('unseen')]).toEqual([1, 0]);
    expect(await hall.isPushed(first)).toBe(false);
  });
});

it('a direct message is still pushed after Activity is read past it', async () => {
  const hall = new Hall();
  const id = hall.write('ben', '3|ann|@ann call me');
  hall.type('ann', `activity-read|${id}`);
  expect([await hall.isPushed(id), await hall.mentions('unseen')]).toEqual([true, 1]);
});

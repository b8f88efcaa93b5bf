/*
 * Who sees which message, given joins, blocks, edits and deletions. A conversation's history consists of
 * lines. A message is a line of kind `text`, `edited` or `deleted`. Each edit or deletion also adds a line of
 * kind `edit` or `deletion`, whose `about` is the ID of the message. A device is a client to which new lines
 * are pushed.
 *
 * The command `found` creates a room, and `erase` deletes a message. `views` are the read-only queries, and
 * `views.last` is the newest line's ID.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { RULES } from '../../../src/chat/versions.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import type { ConversationViews } from '../../../src/chat/views/conversation-views.ts';
import type { Line } from '../../../src/chat/views/conversation-types.ts';
import { messageId, type AccountIndex } from '../../../src/chat/ids.ts';
import { assertCovering } from '../../support/assert-covering.ts';
import { Situations } from '../../support/generated-runs.ts';
import { ForgetfulHistory } from '../fairness/forgetful-history.ts';
import { send } from '../harness.ts';
import { NamedUsers } from '../conversations/named-users.ts';
import { copyOf, piecesOf, restore } from '../snapshot/snapshot-helpers.ts';
import { searchAll } from './search-all.ts';
import { blocking } from './blocking-views.ts';

const PEOPLE = ['ann', 'bob', 'cleo'] as const;
const ROOMS = ['#hall', '#open'] as const;
/** A limit above any number of lines in these tests. */
const NO_LIMIT = 10_000;

const join = (room: string): CommandBody => ({ kind: 'join', room });
const leave = (room: string): CommandBody => ({ kind: 'leave', room });
const block = (name: string): CommandBody => ({ kind: 'block', name });
const unblock = (name: string): CommandBody => ({ kind: 'unblock', name });
const edit = (id: number, text: string): CommandBody => ({ kind: 'edit', message: messageId(id), text });
const deleteMessage = (id: number): CommandBody => ({ kind: 'erase', message: messageId(id) });
const read = (conversation: string, id: number): CommandBody => ({
  kind: 'read',
  conversation,
  message: messageId(id),
  seen: false,
});

/** A message as displayed: its kind and its text. */
type Shown = readonly [kind: string, text: string];

/**
 * A model of an always-connected device, which applies pushed lines as docs/reference/protocol.md describes.
 */
class Device {
  readonly account: AccountIndex;
  /** Keyed by conversation, then by message ID. */
  readonly messages = new Map<string, Map<number, Shown>>();
  #upTo = 0;

  constructor(account: AccountIndex) {
    this.account = account;
  }

  receive(views: ConversationViews): void {
    for (const line of blocking(views).linesAfter(this.account, this.#upTo, NO_LIMIT, 'all')) {
      this.#applyLine(line);
      this.#upTo = line.id;
    }
    this.#upTo = views.last;
  }

  #applyLine({ id, conversation, kind, about, text }: Line): void {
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

/** Three users and two rooms. New members see earlier history in #open, but not in #hall. */
class ThreeUsers extends NamedUsers {
  readonly devices: Device[] = [];
  readonly #sent: (readonly [by: string, id: number])[] = [];

  constructor(version = RULES.length) {
    super(PEOPLE, { version, limits: { storedMessages: 10_000 } });
    this.do('ann', { kind: 'found', room: '#hall', entry: 'open', shows: 'joining' });
    this.do('ann', { kind: 'found', room: '#open', entry: 'open', shows: 'all' });
    this.devices.push(...PEOPLE.map((name) => new Device(this.account(name))));
  }

  /** The ID of one of the user's recent messages, counting back from the last. */
  ownText(name: string, back: number): number {
    return this.#sent.filter(([sender]) => sender === name).at(-1 - back)?.[1] ?? 1;
  }

  override do(name: string, body: CommandBody): ChatResult {
    const result = super.do(name, body);
    if (result.kind === 'sent' || (result.kind === 'done' && result.action === 'said'))
      this.#sent.push([name, result.id]);
    for (const device of this.devices) device.receive(this.views);
    return result;
  }

  texts(name: string, conversation = '#hall'): readonly string[] {
    return this.history(name, conversation)
      .filter(({ kind }) => isText(kind))
      .map(({ text }) => text);
  }

  summary(name: string, conversation = '#hall') {
    return blocking(this.views)
      .chats(this.account(name))
      .find((summary) => summary.name === conversation);
  }
}

/** Asserts that pushed lines, history, the conversation list and search all agree for this account. */
function expectViewsAgree(users: ThreeUsers, device: Device): void {
  const { account } = device;
  const { views } = users;
  const name = views.accountName(account)!;
  // Every generated text contains a "t", so this finds them all.
  const found = searchAll(views, account, 't');
  const texts: Line[] = [];

  for (const { name: conversation, last, lastMs, unread, readUpTo } of blocking(views).chats(account)) {
    const lines = users.history(name, conversation);
    const messages = lines.filter(({ kind }) => isMessage(kind));
    texts.push(...lines.filter(({ kind }) => isText(kind)));

    // The device has the same messages as the history, from the user's last join on.
    const pushed = device.messages.get(conversation) ?? new Map<number, Shown>();
    const joinedId = lines.findLast(({ kind, from }) => kind === 'joined' && from === name)?.id ?? 0;
    const shown = messages.filter(({ id }) => id >= joinedId);
    expect(
      [...pushed].filter(([id]) => id >= joinedId),
      `the device of ${name} in ${conversation}`,
    ).toEqual(shown.map(({ id, kind, text }) => [id, [kind, text]]));

    // The conversation list ends where the history does.
    expect({ last, lastMs }, `the end of ${conversation} for ${name}`).toEqual({
      last: lines.at(-1)?.id ?? 0,
      lastMs: lines.at(-1)?.wallTimeMs ?? 0,
    });

    // Unread are the texts after both the read mark and the user's own last message.
    const lastOwnId = messages.findLast(({ from }) => from === name)?.id ?? 0;
    expect(unread, `the unread count of ${name} in ${conversation}`).toBe(
      messages.filter(({ id, kind }) => id > Math.max(readUpTo, lastOwnId) && isText(kind)).length,
    );
  }

  // The search finds the texts of all conversations, newest first.
  expect(found, `the search results of ${name}`).toEqual(texts.sort((a, b) => b.id - a.id));
}

/**
 * Reads the message that `change` is about from a new replica, as the query `show` does. Its history file has
 * cached only the lines before `change`, so a view that gets further is aborted there, and starts again.
 */
function messageFromDisk(users: ThreeUsers, name: string, change: Line): Line | null {
  const cold = new ForgetfulHistory();
  const replica = new ChatMachine({ cold });
  const original = users.chat.machine;
  restore(replica, piecesOf(original));
  const views = replica.conversations();

  // The restored lines stay in memory, until long messages have filled their slab.
  users.chat.machine = replica;
  for (let sent = 0; replica.coldMessages.isEmpty; sent += 1) {
    expect(sent, 'long messages, and none is in the history file').toBeLessThan(100);
    users.chat.do(users.connectionOf('ann'), send('#long', 'x'.repeat(8_000)));
  }
  users.chat.machine = original;

  const finish = <Result>(reading: Generator<unknown, Result>): Result => {
    let next = reading.next();
    for (; next.done !== true; next = reading.next()) for (const done of cold.reads.splice(0)) done();
    return next.value;
  };

  cold.emptyCache();
  finish(replica.coldMessages.load(Array.from({ length: change.id - 1 }, (_, at) => messageId(at + 1))));
  return finish(views.read(() => views.line(users.account(name), messageId(change.about))));
}

const user = fc.constantFrom(...PEOPLE);
const recipient = fc.constantFrom(...ROOMS, ...PEOPLE);
const room = fc.constantFrom(...ROOMS);
/** How many messages back a change applies. Most changes concern recent messages. */
const messagesBack = fc.integer({ min: 0, max: 3 });
type Step = readonly [by: string, body: (users: ThreeUsers) => CommandBody];
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc
      .tuple(user, recipient, fc.constantFrom('text', 'text for @bob', 'text for @all'))
      .map(([sender, to, text]): Step => [sender, () => send(to, text)]),
  },
  { weight: 2, arbitrary: fc.tuple(user, room).map(([sender, to]): Step => [sender, () => join(to)]) },
  fc.tuple(user, room).map(([sender, to]): Step => [sender, () => leave(to)]),
  {
    weight: 2,
    arbitrary: fc.tuple(user, user).map(([sender, target]): Step => [sender, () => block(target)]),
  },
  {
    weight: 2,
    arbitrary: fc.tuple(user, user).map(([sender, target]): Step => [sender, () => unblock(target)]),
  },
  {
    weight: 4,
    arbitrary: fc
      .tuple(user, messagesBack, fc.integer({ min: 0, max: 9 }))
      .map(([sender, back, n]): Step => [sender, (users) => edit(users.ownText(sender, back), `text ${n}`)]),
  },
  {
    weight: 2,
    arbitrary: fc
      .tuple(user, messagesBack)
      .map(([sender, back]): Step => [sender, (users) => deleteMessage(users.ownText(sender, back))]),
  },
  fc
    .tuple(user, recipient, messagesBack)
    .map(([sender, to, back]): Step => [sender, (users) => read(to, Math.max(1, users.views.last - back))]),
);

describe('message visibility', () => {
  it('agrees across all views after random joins, leaves, blocks, edits and deletions', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
        const users = new ThreeUsers();
        for (const name of ['bob', 'cleo']) for (const room of ROOMS) users.do(name, join(room));

        for (const [at, [sender, body]] of steps.entries()) {
          users.do(sender, body(users));
          if (at % 5 === 0) for (const device of users.devices) expectViewsAgree(users, device);
        }
        for (const device of users.devices) expectViewsAgree(users, device);
        // A restored replica has no caches, and must give the same answers.
        const restored = copyOf(users.chat.machine, RULES).conversations();
        for (const { account } of users.devices)
          expect(blocking(restored).chats(account)).toEqual(blocking(users.views).chats(account));
      }),
      { numRuns: 150 },
    );
  });

  it('is the same from the history file, also for edits that older rules have stored', async () => {
    // Version 3 is the last whose edits a node has to find by scanning.
    const versions = [3, RULES.length];
    const situations = new Situations(...versions.map((it) => `an edit of version ${it} hides a message`));
    const steps = fc.array(step, { minLength: 20, maxLength: 60 });

    const property = fc.property(fc.constantFrom(...versions), fc.noBias(steps), (version, drawn) => {
      const users = new ThreeUsers(version);
      for (const name of ['bob', 'cleo']) users.do(name, join('#open'));
      for (const name of [...PEOPLE, ...PEOPLE]) users.do(name, send('#open', 'text'));
      for (const [sender, body] of drawn) users.do(sender, body(users));

      users.chat.machine.behaviourChanged(RULES.length);
      users.do('ann', { kind: 'found', room: '#long', entry: 'open', shows: 'all' });

      // An edit during a block appears as a deletion too.
      const histories = PEOPLE.map((name) => users.history(name, '#open'));
      for (const [at, lines] of histories.entries())
        for (const change of lines.filter(({ kind }) => kind === 'deletion'))
          expect(messageFromDisk(users, PEOPLE[at]!, change)).toEqual(
            lines.find(({ id }) => id === change.about),
          );

      const idsOf = (kind: string) => histories.flat().flatMap((line) => (line.kind === kind ? line.id : []));
      const isHidden = idsOf('edited').some((id) => idsOf('deleted').includes(id));
      situations.note(`an edit of version ${version} hides a message`, isHidden);
    });
    await assertCovering(property, 40, situations.reached);
  });

  it('hides earlier messages from new members, even if they are edited or deleted later', () => {
    const users = new ThreeUsers();
    users.do('ann', send('#hall', 'about bob'));
    const id = users.views.last;
    users.do('bob', join('#hall'));
    users.do('ann', edit(id, 'still about bob'));
    users.do('ann', deleteMessage(id));

    expect(users.history('bob', '#hall')).toMatchObject([{ kind: 'joined', from: 'bob' }]);
    // For bob, the room ends with his join, which directly follows the message.
    expect(users.summary('bob')).toMatchObject({ last: id + 1, unread: 0 });
  });

  it('shows new members edits of earlier messages if the room shows all history', () => {
    const users = new ThreeUsers();
    users.do('ann', send('#open', 'welcome'));
    const id = users.views.last;
    users.do('bob', join('#open'));
    users.do('ann', edit(id, 'welcome, all'));

    const [device] = users.devices.filter(({ account }) => account === users.account('bob'));
    // bob's join is the line `id + 1`, and only the edit follows it.
    expect(blocking(users.views).linesAfter(device!.account, id + 1, 9, 'all')).toMatchObject([
      { kind: 'edit', about: id, text: 'welcome, all' },
    ]);
  });

  it('hides what an author wrote or edited while blocked, but shows their deletions', () => {
    const users = new ThreeUsers();
    users.do('bob', join('#hall'));
    const first = users.views.last + 1;
    for (const text of ['edited later', 'deleted later', 'stays']) users.do('ann', send('#hall', text));

    // While bob blocks ann, she edits the first message, deletes the second, and writes a new one.
    users.do('bob', block('ann'));
    users.do('ann', edit(first, 'worse'));
    users.do('ann', deleteMessage(first + 1));
    users.do('ann', send('#hall', 'unseen'));
    const unseen = users.views.last;

    expect(users.texts('bob')).toEqual(['stays']);
    // After the third message, bob gets two lines. The edit reaches him as a deletion.
    expect(blocking(users.views).linesAfter(users.account('bob'), first + 2, 9, 'all')).toMatchObject([
      { kind: 'deletion', about: first, text: '' },
      { kind: 'deletion', about: first + 1, text: '' },
    ]);
    expect(users.summary('bob')?.last).toBe(unseen - 1);

    // After the unblock, what she wrote meanwhile stays hidden, but a new edit of an older message is shown.
    users.do('bob', unblock('ann'));
    users.do('ann', edit(unseen, 'still unseen'));
    expect(users.texts('bob')).toEqual(['stays']);
    users.do('ann', edit(first, 'better'));
    expect(users.texts('bob')).toEqual(['better', 'stays']);
  });

  it('counts unread texts behind any number of hidden lines and edits', () => {
    const users = new ThreeUsers();
    for (const name of ['bob', 'cleo']) users.do(name, join('#hall'));
    users.do('bob', block('cleo'));
    for (const text of ['1', '2', '3', '4', '5']) users.do('ann', send('#hall', text));
    const last = users.views.last;

    // `users.chat.do` skips the update of the devices, which this test does not need.
    for (let n = 0; n < 350; n += 1) users.chat.do(users.connectionOf('cleo'), send('#hall', 'spam'));
    for (let n = 0; n < 350; n += 1) users.chat.do(users.connectionOf('ann'), edit(last, `${n}`));

    expect(users.summary('bob')?.unread).toBe(5);
    users.do('ann', deleteMessage(last));
    expect(users.summary('bob')?.unread).toBe(4);
    // Having read up to "2", bob has "3" and "4" left.
    users.do('bob', read('#hall', last - 3));
    expect(users.summary('bob')?.unread).toBe(2);
  });

  it('counts up to 100 unread texts, and finds older ones when some of those are deleted', () => {
    const users = new ThreeUsers();
    users.do('bob', join('#hall'));
    for (let n = 0; n < 130; n += 1) users.do('ann', send('#hall', 'text'));
    const last = users.views.last;
    expect(users.summary('bob')?.unread).toBe(100);
    for (let n = 0; n < 40; n += 1) users.do('ann', deleteMessage(last - n));
    expect(users.summary('bob')?.unread).toBe(90);
  });

  it('marks earlier messages as read when the user writes, even if they delete that text', () => {
    const users = new ThreeUsers();
    users.do('bob', join('#hall'));
    users.do('ann', send('#hall', 'question'));
    users.do('bob', send('#hall', 'answer'));
    users.do('bob', deleteMessage(users.views.last));
    expect(users.summary('bob')?.unread).toBe(0);
  });
});

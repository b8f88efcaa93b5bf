/*
 * The commands that import another chat's export. In the log, `bring` imports a batch of lines, and
 * `unbring` undoes an import.
 *
 * A batch's `origin` is the conversation's ID in the export, and `after` is the time of the last line
 * imported so far. Its `beginning` describes the conversation: a `room`, a `talk` (group conversation) or a
 * `pair` (direct messages). `aside` is the new name for an existing room that is in the way. A batch with an
 * `opening` is the last one: it adds the members, and makes the room visible.
 *
 * In a line, `by` is an index into the batch's `authors`, where account 0 means an author without an account.
 * `laterMs` is the time since the previous line, and `answersBeforeMs` is the time back to the line that it
 * replies to. The command `found` creates a room, and `unsay` purges messages.
 *
 * A batch's result has the time of the last imported line in `wallTimeMs`. Accounts are numbered in order of
 * creation: ann is 1, ben is 2, and the first user that a test creates is 3.
 */

import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../../src/chat/commands/index.ts';
import { accountIndex, conversationIndex, messageId, type MessageId } from '../../../../src/chat/ids.ts';
import { withTicket } from '../../../support/with-ticket.ts';
import { Chat, send } from '../../harness.ts';
import { copyOf } from '../../snapshot/snapshot-helpers.ts';
import { withoutYielding } from '../../../../src/base/work.ts';
import { blocking } from '../../views/blocking-views.ts';
import { ANN, BEN, NODE, NOW, expectConsistent, newChat } from './importing-chat.ts';

type ImportBatch = Extract<CommandBody, { readonly kind: 'bring' }>;
type Line = ImportBatch['lines'][number];

const PAST = 1_600_000_000_000;
const WHOLE_HISTORY = { direction: 'before', from: Infinity, max: 100 } as const;
const ROOM = { kind: 'room', name: '#lobby', topic: 'Everything', aside: '' } as const;

/** A line by the batch's first author, 10 ms after the previous line. */
const textLine = (text: string, overrides: Partial<Line> = {}): Line => ({
  by: 0,
  laterMs: 10,
  answersBeforeMs: 0,
  kind: 'text',
  text,
  reactions: [],
  file: null,
  isPinned: false,
  ...overrides,
});

/** A batch with the first two lines of #lobby: ann's "hello" at `PAST`, and cem's "hi" at `PAST + 5`. */
const batch = (overrides: Partial<ImportBatch> = {}): ImportBatch => ({
  kind: 'bring',
  origin: 'slack T1 C1',
  beginning: ROOM,
  after: 0,
  authors: [
    { account: ANN, name: 'ann' },
    { account: accountIndex(0), name: 'cem~' },
  ],
  lines: [textLine('hello', { laterMs: PAST }), textLine('hi', { by: 1, laterMs: 5 })],
  opening: null,
  ...overrides,
});
const member = (account: typeof ANN, rank: 'member' | 'operator' | 'speaker' = 'member') => ({
  account,
  rank,
});
/** The first member, ben, becomes the room's owner. */
const OPENING = {
  members: [member(BEN), member(ANN)],
  entry: 'open',
  shows: 'all',
  writes: 'all',
  topics: 'all',
} as const;

/** A chat with the users ann and ben, and its clock set to NOW. */
const views = (chat: Chat) => {
  const found = chat.machine.conversations();
  if (found === null) throw new Error('there are no conversations');
  return found;
};
const linesOf = (chat: Chat, account: typeof ANN, room: string) => {
  const page = blocking(views(chat)).page(account, room, WHOLE_HISTORY);
  return typeof page === 'string' ? page : page.lines;
};
const textsOf = (chat: Chat, account: typeof ANN, room: string) => {
  const lines = linesOf(chat, account, room);
  return typeof lines === 'string' ? lines : lines.map(({ text }) => text);
};

describe('import of a batch of lines', () => {
  it('keeps times, authors, replies, reactions, pins and files', () => {
    const chat = newChat();
    const file = { id: 'ab'.repeat(16), name: 'a.png', type: 'image/png', bytes: 5, checksum: 'c' };
    const lines = [
      textLine('hello', { laterMs: PAST, isPinned: true }),
      textLine('yes', { by: 1, answersBeforeMs: 10, reactions: [{ emoji: '👍', by: [ANN, BEN] }] }),
      textLine('look', { kind: 'notice', file }),
    ];

    // The second and third lines each come 10 ms after the one before.
    expect(chat.do(NODE, batch({ lines, opening: OPENING }))).toMatchObject({ wallTimeMs: PAST + 20 });

    const [hello, yes, look] = linesOf(chat, BEN, '#lobby');
    expect([hello, yes, look]).toMatchObject([
      { from: 'ann', text: 'hello', wallTimeMs: PAST, about: 0, kind: 'text' },
      { from: 'cem~', text: 'yes', wallTimeMs: PAST + 10, kind: 'text' },
      { from: 'ann', text: 'look', kind: 'notice' },
    ]);
    expect(yes).toMatchObject({ about: (hello as { id: number }).id });
    expect(views(chat).reactionsTo(BEN, (yes as { id: MessageId }).id)?.reactions).toEqual([
      { emoji: '👍', count: 2, names: ['ben', 'ann'] },
    ]);
    expect(withoutYielding(views(chat).pins(BEN, '#lobby'))).toMatchObject([{ text: 'hello' }]);
    expect(chat.machine.files().find(file.id)).toEqual(file);
    expectConsistent(chat);
  });

  it('ignores a batch that was already imported', () => {
    const chat = newChat();
    const first = chat.do(NODE, batch());
    const hash = chat.machine.stateHash();
    expect(chat.do(NODE, batch())).toMatchObject({ wallTimeMs: PAST + 5 });
    expect(first).toMatchObject({ kind: 'done', wallTimeMs: PAST + 5 });
    expect(chat.machine.stateHash()).toBe(hash);

    // The next batch is also sent twice. Its line replies to "hello", which is 5 + 10 ms older.
    const next = batch({
      after: PAST + 5,
      lines: [textLine('more', { answersBeforeMs: 15 })],
      opening: OPENING,
    });
    chat.do(NODE, next);
    chat.do(NODE, next);
    expect(textsOf(chat, ANN, '#lobby')).toEqual(['hello', 'hi', 'more']);
    const [hello, , reply] = linesOf(chat, ANN, '#lobby');
    expect(reply).toMatchObject({ about: (hello as { id: number }).id });
  });

  it('hides the room until its last batch, and survives a snapshot in between', () => {
    const chat = newChat();
    chat.do(NODE, batch());
    expectConsistent(chat);

    const ann = chat.connect();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    expect(blocking(views(chat)).rooms(ANN)).toEqual([]);
    expect(chat.do(ann, { kind: 'join', room: '#lobby' })).toMatchObject({ why: 'no-room' });

    chat.do(NODE, batch({ after: PAST + 5, lines: [], opening: OPENING }));
    expect(blocking(views(chat)).rooms(ANN)).toMatchObject([
      { name: '#lobby', topic: 'Everything', members: 2 },
    ]);
    expect(views(chat).ownerOf(ANN, '#lobby')).toBe('ben');
    expectConsistent(chat);
  });

  it('pushes nothing to devices, and leaves nothing unread', () => {
    const chat = newChat();
    chat.do(NODE, batch({ opening: OPENING }));
    expect(blocking(views(chat)).chatByName(BEN, '#lobby')).toMatchObject({ unread: 0 });
    // Devices fetch imported lines only when the user scrolls back.
    expect(blocking(views(chat)).linesAfter(BEN, 0, 100, 'all')).toEqual([]);

    const ann = chat.connect();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    chat.do(ann, send('#lobby', 'here we are'));
    expect(blocking(views(chat)).linesAfter(BEN, 0, 100, 'all')).toMatchObject([{ text: 'here we are' }]);
    expect(blocking(views(chat)).chatByName(BEN, '#lobby')).toMatchObject({ unread: 1 });
  });

  it('appends to an earlier import, unless a user has written there since', () => {
    const chat = newChat();
    chat.do(NODE, batch({ opening: OPENING }));
    chat.do(NODE, batch({ after: PAST + 5, lines: [textLine('a week later')] }));
    expect(textsOf(chat, ANN, '#lobby')).toEqual(['hello', 'hi', 'a week later']);
    expect(blocking(views(chat)).chatByName(BEN, '#lobby')).toMatchObject({ unread: 0 });

    // After ann has written, a further batch changes nothing.
    const ann = chat.connect();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    chat.do(ann, send('#lobby', 'here I am'));
    const hash = chat.machine.stateHash();
    chat.do(NODE, batch({ after: PAST + 15, lines: [textLine('too late')] }));
    expect(chat.machine.stateHash()).toBe(hash);
    expectConsistent(chat);
  });

  it('appends after users have joined, and adds the new members', () => {
    const chat = newChat();
    chat.do(NODE, batch({ opening: { ...OPENING, members: [member(BEN)] } }));
    const zoe = chat.createUser('zoe');
    chat.do(zoe, { kind: 'join', room: '#lobby' });

    // The second opening adds ann. Its `writes` setting is ignored, because the room is already open.
    const opening = { ...OPENING, writes: 'nobody', members: [member(ANN), member(BEN)] } as const;
    chat.do(NODE, batch({ after: PAST + 5, lines: [textLine('a week later')], opening }));

    for (const account of [ANN, BEN, accountIndex(3)]) {
      expect(textsOf(chat, account, '#lobby')).toEqual(['hello', 'hi', 'a week later']);
      expect(blocking(views(chat)).chatByName(account, '#lobby')).toMatchObject({ unread: 0 });
    }
    expect(blocking(views(chat)).rooms(ANN)).toMatchObject([{ members: 3, writes: 'all' }]);
    expect(views(chat).ownerOf(ANN, '#lobby')).toBe('ben');
    expectConsistent(chat);
  });

  it("restores the room's ranks and permissions", () => {
    const chat = newChat();
    const zoe = chat.createUser('zoe');
    const opening = {
      members: [member(BEN), member(ANN, 'operator'), member(accountIndex(3), 'speaker')],
      entry: 'invited',
      shows: 'joining',
      writes: 'operators',
      topics: 'operators',
    } as const;
    chat.do(NODE, batch({ opening }));

    // ann sees the imported lines. zoe, a speaker, may write, but may not set the topic.
    expect(textsOf(chat, ANN, '#lobby')).toEqual(['hello', 'hi']);
    expect(chat.do(zoe, send('#lobby', 'may I?'))).toMatchObject({ kind: 'done' });
    expect(chat.do(zoe, { kind: 'topic', room: '#lobby', topic: 'mine' })).toMatchObject({ kind: 'refused' });

    // Under `shows: 'joining'`, the newcomer yan (account 4) sees only his own join, whose text is empty.
    const [ann, yan] = [chat.connect(), chat.createUser('yan')];
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    expect(chat.do(ann, { kind: 'invite', room: '#lobby', name: 'yan' })).toMatchObject({ kind: 'done' });
    chat.do(yan, { kind: 'join', room: '#lobby' });
    expect(textsOf(chat, accountIndex(4), '#lobby')).toEqual(['']);
    expectConsistent(chat);
  });

  it('creates a group conversation that `talk` finds only after its last batch', () => {
    const chat = newChat();
    const zoe = chat.createUser('zoe');
    const people = [accountIndex(3), ANN, BEN];
    const beginning = { kind: 'talk', people, names: ['zoe', 'ann', 'ben'], topic: 'from Slack' } as const;
    const group = { origin: 'slack T1 G1', beginning };
    chat.do(NODE, batch(group));
    expectConsistent(chat);

    // A group's name ends in a serial number. The unfinished import has taken ~1, but is still hidden, so
    // zoe's request creates a second conversation of the same users.
    expect(chat.do(zoe, { kind: 'talk', names: ['ann', 'ben'] })).toMatchObject({
      subject: '#ann-ben-zoe~2',
    });

    // The last batch makes ~1 visible.
    const opening = {
      ...OPENING,
      entry: 'invited',
      members: people.map((account) => member(account)),
    } as const;
    chat.do(NODE, batch({ ...group, after: PAST + 5, lines: [], opening }));
    expectConsistent(chat);

    expect(textsOf(chat, BEN, '#ann-ben-zoe~1')).toEqual(['hello', 'hi']);
    expect(blocking(views(chat)).chatByName(BEN, '#ann-ben-zoe~1')).toMatchObject({
      unread: 0,
      talk: ['ann', 'zoe'],
    });

    // The older conversation wins, also on a replica restored from a snapshot.
    for (const replica of [chat, chat.withMachine(copyOf(chat.machine))])
      expect(replica.do(zoe, { kind: 'talk', names: ['ben', 'ann'] })).toMatchObject({
        subject: '#ann-ben-zoe~1',
      });
  });

  it.each([
    [11, { kind: 'refused', why: 'not-the-owner' }],
    [12, { kind: 'done', action: 'deleted' }],
  ])(
    'in version %i, answers a deletion with %o if neither author nor owner has an account',
    (version, result) => {
      const chat = new Chat({}, { version });
      const ann = chat.createUser('ann');
      chat.do(NODE, { kind: 'clock', wallTimeMs: NOW });
      const beginning = { kind: 'talk', people: [ANN], names: ['ann', 'cem'], topic: '' } as const;
      const opening = { ...OPENING, entry: 'invited', members: [member(ANN, 'operator')] } as const;
      chat.do(NODE, batch({ beginning, opening }));

      expect(linesOf(chat, ANN, '#ann-cem~1')).toMatchObject([{ from: 'ann' }, { id: 2, from: 'cem~' }]);
      expect(chat.do(ann, { kind: 'erase', message: messageId(2) })).toMatchObject(result);
    },
  );

  it('deletes an imported group conversation when its last member leaves', () => {
    const chat = newChat();

    const ann = chat.connect();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    const beginning = { kind: 'talk', people: [ANN], names: ['ann', 'cem'], topic: '' } as const;
    const opening = { ...OPENING, entry: 'invited', members: [member(ANN)] } as const;
    chat.do(NODE, batch({ beginning, opening }));
    chat.do(ann, { kind: 'leave', room: '#ann-cem~1' });
    expectConsistent(chat);
    expect(chat.machine.exportViews().facts().rooms).toEqual([]);
  });

  it('imports direct messages only if the two users have no conversation yet', () => {
    const chat = newChat();
    const pair = { beginning: { kind: 'pair', one: BEN, other: ANN }, origin: 'slack T1 D1' } as const;
    chat.do(NODE, batch(pair));
    expect(textsOf(chat, BEN, 'ann')).toEqual(['hello', 'hi']);
    expect(blocking(views(chat)).chatByName(BEN, 'ann')).toMatchObject({ unread: 0 });
    expectConsistent(chat);

    // zoe (account 3) already has a conversation with ann, so an import for these two is refused.
    chat.do(chat.createUser('zoe'), send('ann', 'hello'));
    const taken = {
      ...pair,
      beginning: { kind: 'pair', one: ANN, other: accountIndex(3) },
      origin: 'x',
    } as const;
    expect(chat.do(NODE, batch(taken))).toMatchObject({ kind: 'refused', why: 'room-taken' });
  });

  it('is refused as full instead of displacing stored messages', () => {
    // Imports may fill half of the store, which is 10 lines. The first 6 fit, and 6 more do not.
    const chat = newChat({ storedMessages: 20 });
    const lines = Array.from({ length: 6 }, (_, at) => textLine(`${at}`, { laterMs: at === 0 ? PAST : 1 }));
    expect(chat.do(NODE, batch({ lines }))).toMatchObject({ kind: 'done' });
    expect(chat.do(NODE, batch({ after: PAST + 5, lines }))).toMatchObject({ kind: 'full' });
  });

  it('keeps the 20 newest pins, and drops reactions without users', () => {
    const chat = newChat({ storedMessages: 100 });
    const line = (at: number) => textLine(`${at}`, { laterMs: at === 0 ? PAST : 1, isPinned: true });
    const lines = Array.from({ length: 30 }, (_, at) => line(at));
    const withEmptyReaction = textLine('last', { reactions: [{ emoji: '👍', by: [] }] });

    chat.do(NODE, batch({ lines: [...lines, withEmptyReaction], opening: OPENING }));

    const pins = withoutYielding(views(chat).pins(BEN, '#lobby'));
    // Lines 0 to 29 were pinned, so 10 to 29 are left.
    expect(
      (pins as readonly { text: string }[]).map(({ text }) => Number(text)).sort((a, b) => a - b),
    ).toEqual(Array.from({ length: 20 }, (_, at) => at + 10));
    // "last" is the 31st line.
    expect(chat.machine.exportViews().text(messageId(31))).toMatchObject({
      text: 'last',
      metadata: undefined,
    });
    expectConsistent(chat);
  });

  it('refuses joins and webhooks until the last batch', () => {
    const chat = newChat();
    const ann = chat.connect();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    const group = { kind: 'talk', people: [ANN, BEN], names: ['ann', 'ben', 'cem'], topic: '' } as const;
    chat.do(NODE, batch({ beginning: group, origin: 'slack T1 G1' }));
    chat.do(NODE, batch());

    expect(chat.do(ann, { kind: 'join', room: '#ann-ben-cem~1' })).toMatchObject({ why: 'no-room' });
    const command = { kind: 'hook', room: '#lobby', name: 'disk', key: 'k' } as const;
    expect(chat.do(NODE, { kind: 'operate', operator: 'root', command })).toMatchObject({ why: 'no-room' });

    chat.do(NODE, batch({ after: PAST + 5, lines: [], opening: OPENING }));
    expect(views(chat).ownerOf(ANN, '#lobby')).toBe('ben');
    expectConsistent(chat);
  });

  it("never appends after a user's message, so an undo cannot remove that message", () => {
    const chat = newChat();
    const pair = { beginning: { kind: 'pair', one: BEN, other: ANN }, origin: 'slack T1 D1' } as const;
    chat.do(NODE, batch(pair));

    const ann = chat.connect();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    chat.do(ann, send('ben', 'here I am'));
    chat.advanceTime(1_000);

    // The batch claims to follow ann's message. Its line is skipped, so the result's time does not advance.
    const { lastMs } = chat.machine.exportViews().facts().rooms[0]!;
    const again = batch({ ...pair, after: lastMs, lines: [textLine('too late')] });
    expect(chat.do(NODE, again)).toMatchObject({ kind: 'done', wallTimeMs: lastMs });
    chat.do(NODE, { kind: 'unbring', operator: 'root', from: '', origins: [pair.origin] });
    expect(textsOf(chat, ANN, 'ben')).toEqual(['hello', 'hi', 'here I am']);
    expectConsistent(chat);
  });

  it('continues after an operator purges some imported lines', () => {
    const chat = newChat();
    chat.do(NODE, batch());

    // Purge ann's "hello", which has ID 1. `ended` lists the conversations whose purge is complete, each with
    // the range of IDs that it covered. `isSeen` means that users had already received some of them.
    const ended = [
      { conversation: conversationIndex(1), first: messageId(1), last: messageId(2), isSeen: true },
    ];
    chat.do(NODE, { kind: 'unsay', account: ANN, messages: [messageId(1)], ended });

    chat.do(NODE, batch({ after: PAST + 5, lines: [textLine('more')], opening: OPENING }));
    expect(textsOf(chat, ANN, '#lobby')).toEqual(['hi', 'more']);
  });

  it('stores a repeated file once, so replicas agree after its messages are deleted', () => {
    const chat = newChat();
    const file = { id: 'ab'.repeat(16), name: 'a.png', type: 'image/png', bytes: 5, checksum: 'c' };
    const lines = [textLine('one', { laterMs: PAST, file }), textLine('two', { file })];
    chat.do(NODE, batch({ lines, opening: OPENING }));
    chat.do(NODE, batch({ after: PAST + 10, lines: [textLine('three', { file })] }));

    // Delete the second and third message. The first still has the file, so neither replica accepts it again.
    const ann = chat.connect();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    const [, two, three] = linesOf(chat, ANN, '#lobby') as readonly { id: MessageId }[];
    for (const line of [two, three]) chat.do(ann, { kind: 'erase', message: line?.id ?? messageId(0) });
    const copy = chat.withMachine(copyOf(chat.machine));
    const again: CommandBody = { kind: 'file', to: '#lobby', text: 'again', file };
    expect(chat.do(ann, again)).toMatchObject({ why: 'file-sent' });
    expect(copy.do(ann, again)).toMatchObject({ why: 'file-sent' });
  });

  it("skips files that do not fit instead of displacing users' files", () => {
    const chat = newChat();
    // Two files of 10 bytes fit: ann's own, and the first imported one.
    chat.do(NODE, { kind: 'limit-files', file: 10, inAll: 20, ofSender: 20 });
    const [mine, first, second] = ['aa', 'bb', 'cc'].map((id) => {
      return { id: id.repeat(16), name: 'a.png', type: 'image/png', bytes: 10, checksum: 'c' };
    });
    const ann = chat.connect();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    chat.do(ann, withTicket(chat.machine, ann, { kind: 'file', to: 'ben', text: 'mine', file: mine! }));

    const lines = [textLine('one', { laterMs: PAST, file: first! }), textLine('two', { file: second! })];
    chat.do(NODE, batch({ lines, opening: OPENING }));
    chat.do(NODE, batch({ after: PAST + 10, lines: [textLine('three')] }));

    const stored = [mine, first, second].map((file) => chat.machine.files().find(file!.id));
    expect(stored).toEqual([mine, first, null]);
    expect(textsOf(chat, ANN, '#lobby')).toEqual(['one', 'two', 'three']);
    expectConsistent(chat);
  });

  it('skips lines that are dated in the future', () => {
    const chat = newChat();
    const lines = [
      textLine('then', { laterMs: PAST }),
      textLine('tomorrow', { laterMs: NOW - PAST + 86_400_000 }),
    ];
    expect(chat.do(NODE, batch({ lines, opening: OPENING }))).toMatchObject({ wallTimeMs: PAST });
    expect(textsOf(chat, ANN, '#lobby')).toEqual(['then']);
  });

  it("takes an existing room's name by renaming that room, and announces the rename", () => {
    const chat = newChat();
    const ann = chat.connect();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    chat.do(ann, { kind: 'found', room: '#Lobby', entry: 'open', shows: 'all' });
    expect(chat.do(NODE, batch())).toMatchObject({ kind: 'refused', why: 'room-taken' });

    const beginning = { ...ROOM, aside: '#lobby.old' };
    chat.do(NODE, batch({ beginning, opening: OPENING }));
    expect(linesOf(chat, ANN, '#lobby.old')).toMatchObject([
      { kind: 'joined' },
      { kind: 'room', from: 'an operator', text: 'renamed #Lobby to #lobby.old' },
    ]);
    expect(textsOf(chat, ANN, '#lobby')).toEqual(['hello', 'hi']);
    expectConsistent(chat);
  });

  it('is unreadable under version 4 of the rules', () => {
    const chat = new Chat({}, { version: 4 });
    expect(chat.do(NODE, batch())).toEqual({ kind: 'unreadable' });
  });
});

describe('undoing an import', () => {
  const undo = (...origins: readonly string[]): CommandBody => ({
    kind: 'unbring',
    operator: 'root',
    from: 'slack T1',
    origins,
  });
  const PAIR = { beginning: { kind: 'pair', one: BEN, other: ANN }, origin: 'slack T1 D1' } as const;

  it('allows importing a file again, but not sending it with the ticket of its import', () => {
    const chat = newChat();
    const file = { id: 'ab'.repeat(16), name: 'a.png', type: 'image/png', bytes: 5, checksum: 'c' };
    const withFile = batch({ lines: [textLine('look', { laterMs: PAST, file })], opening: OPENING });
    chat.do(NODE, withFile);
    chat.do(NODE, undo('slack T1 C1'));
    // `trim` is the maintenance command that removes the lines of a deleted room, and with them the file.
    chat.do(NODE, { kind: 'trim' });

    const ann = chat.connect();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    // The ticket of an import has no cluster time, so a node submits the command without `ticket`.
    expect(chat.do(ann, { kind: 'file', to: 'ben', text: 'x', file })).toMatchObject({ why: 'no-upload' });

    chat.do(NODE, withFile);
    expect(chat.machine.files().find(file.id)).toEqual(file);
  });

  it('removes the imported conversations, and allows importing them again', () => {
    const chat = newChat();
    const unfinished = batch({ origin: 'slack T1 C2', beginning: { ...ROOM, name: '#half' } });
    // Import a room, a direct conversation, and a room that lacks its last batch. Add a webhook to the first.
    for (const command of [batch({ opening: OPENING }), batch(PAIR), unfinished]) chat.do(NODE, command);
    const hook: CommandBody = { kind: 'hook', room: '#lobby', name: 'disk', key: 'a'.repeat(43) };
    const ben = chat.connect();
    chat.do(ben, { kind: 'login', id: 'ben123', proof: { kind: 'none' } });
    expect(chat.do(ben, hook)).toMatchObject({ kind: 'done' });

    // The result counts the deleted conversations. C3 was never imported.
    expect(chat.do(NODE, undo(PAIR.origin, 'slack T1 C1', 'slack T1 C2', 'slack T1 C3'))).toMatchObject({
      count: 3,
    });
    expectConsistent(chat);
    expect(blocking(views(chat)).chats(ANN)).toEqual([]);
    expect(blocking(views(chat)).rooms(ANN)).toEqual([]);
    // The webhook's bot account is gone too.
    expect(chat.names()).toEqual(['ann', 'ben']);
    expect(chat.machine.people().auditLog).toMatchObject([
      { what: 'delete', subject: '3 conversations', note: 'from slack T1' },
    ]);

    // A deleted room's lines are removed later, by `trim`. Each does a bounded amount of work, so run a few.
    for (let at = 0; at < 3; at += 1) chat.do(NODE, { kind: 'trim' });
    expect([...chat.machine.freeze().messages.records()]).toEqual([]);

    chat.do(NODE, batch({ opening: OPENING }));
    expect(textsOf(chat, ANN, '#lobby')).toEqual(['hello', 'hi']);
    expectConsistent(chat);
  });

  it('keeps conversations in which a user has written since', () => {
    const chat = newChat();
    for (const command of [batch({ opening: OPENING }), batch(PAIR)]) chat.do(NODE, command);
    const ann = chat.connect();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    for (const to of ['#lobby', 'ben']) chat.do(ann, send(to, 'mine'));

    const hash = chat.machine.stateHash();
    // The result counts the deleted conversations.
    expect(chat.do(NODE, undo(PAIR.origin, 'slack T1 C1'))).toMatchObject({ count: 0 });
    expect(chat.machine.stateHash()).toBe(hash);
  });

  it('removes a long direct conversation over several commands', () => {
    const chat = newChat({ storedMessages: 10_000 });
    // Import 1,500 lines in three batches. They are 1 ms apart, starting at `PAST`.
    for (let at = 0; at < 3; at += 1) {
      const lines = Array.from({ length: 500 }, (_, n) =>
        textLine(`${n}`, { laterMs: at + n === 0 ? PAST : 1 }),
      );
      chat.do(NODE, batch({ ...PAIR, after: at === 0 ? 0 : PAST + 500 * at - 1, lines }));
    }

    // One command removes at most 1,000 lines. The result counts deleted conversations, so the first command
    // reports 0, and the second, which removes the remaining 500 lines, reports 1.
    expect(chat.do(NODE, undo(PAIR.origin))).toMatchObject({ count: 0 });
    expectConsistent(chat);
    expect(chat.do(NODE, undo(PAIR.origin))).toMatchObject({ count: 1 });
    expect(blocking(views(chat)).chats(ANN)).toEqual([]);
    expectConsistent(chat);
  });
});

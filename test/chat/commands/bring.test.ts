import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { accountIndex, conversationIndex, messageId, type MessageId } from '../../../src/chat/ids.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { Chat, n1, nextChat, send, type Seat } from '../harness.ts';
import { copyOf } from '../snapshot/carry.ts';

type Bring = Extract<CommandBody, { readonly kind: 'bring' }>;
type Line = Bring['lines'][number];

const NODE: Seat = { node: n1, number: 0 };
const [ANN, BEN] = [accountIndex(1), accountIndex(2)];
const NOW = 1_700_000_000_000;
const THEN = 1_600_000_000_000;
const ALL = { direction: 'before', from: Infinity, max: 100 } as const;
const ROOM = { kind: 'room', name: '#lobby', topic: 'Everything', aside: '' } as const;

const said = (text: string, more: Partial<Line> = {}): Line => ({
  by: 0,
  laterMs: 10,
  answersBeforeMs: 0,
  kind: 'text',
  text,
  reactions: [],
  file: null,
  isPinned: false,
  ...more,
});

/** The first two lines of a room. */
const batch = (more: Partial<Bring> = {}): Bring => ({
  kind: 'bring',
  origin: 'slack T1 C1',
  beginning: ROOM,
  after: 0,
  authors: [
    { account: ANN, name: 'ann' },
    { account: accountIndex(0), name: 'cem~' },
  ],
  lines: [said('hello', { laterMs: THEN }), said('hi', { by: 1, laterMs: 5 })],
  opening: null,
  ...more,
});
const member = (account: typeof ANN, rank: 'member' | 'operator' | 'speaker' = 'member') => ({
  account,
  rank,
});
const OPEN = {
  members: [member(BEN), member(ANN)],
  entry: 'open',
  shows: 'all',
  writes: 'all',
  topics: 'all',
} as const;

/** Ann and Ben, and a clock. */
function chatOf(limits: Partial<ChatLimits> = {}): Chat {
  const chat = nextChat(limits);
  chat.person('ann');
  chat.person('ben');
  chat.do(NODE, { kind: 'clock', wallTimeMs: NOW });
  return chat;
}

const views = (chat: Chat) => {
  const found = chat.machine.conversations();
  if (found === null) throw new Error('there are no conversations');
  return found;
};
const linesOf = (chat: Chat, account: typeof ANN, room: string) => {
  const page = views(chat).page(account, room, ALL);
  return typeof page === 'string' ? page : page.lines;
};
const textsOf = (chat: Chat, account: typeof ANN, room: string) => {
  const lines = linesOf(chat, account, room);
  return typeof lines === 'string' ? lines : lines.map(({ text }) => text);
};

/** Another replica has the same, made of a snapshot. */
function expectSound({ machine }: Chat): void {
  expect(machine.recomputeHash()).toBe(machine.stateHash());
  const copy = copyOf(machine, NEXT_RULES);
  expect(copy.stateHash()).toBe(machine.stateHash());
  expect(copy.room()).toEqual(machine.room());
}

describe('lines of another chat', () => {
  it('come with their times, authors, answers, reactions, pins and files', () => {
    const chat = chatOf();
    const file = { id: 'ab'.repeat(16), name: 'a.png', type: 'image/png', bytes: 5, checksum: 'c' };
    const lines = [
      said('hello', { laterMs: THEN, isPinned: true }),
      said('yes', { by: 1, answersBeforeMs: 10, reactions: [{ emoji: '👍', by: [ANN, BEN] }] }),
      said('look', { kind: 'notice', file }),
    ];
    expect(chat.do(NODE, batch({ lines, opening: OPEN }))).toMatchObject({ wallTimeMs: THEN + 20 });
    const [hello, yes, look] = linesOf(chat, BEN, '#lobby');
    expect([hello, yes, look]).toMatchObject([
      { from: 'ann', text: 'hello', wallTimeMs: THEN, about: 0, kind: 'text' },
      { from: 'cem~', text: 'yes', wallTimeMs: THEN + 10, kind: 'text' },
      { from: 'ann', text: 'look', kind: 'notice' },
    ]);
    expect(yes).toMatchObject({ about: (hello as { id: number }).id });
    expect(views(chat).pins(BEN, '#lobby')).toMatchObject([{ text: 'hello' }]);
    expect(chat.machine.files()?.find(file.id)).toEqual(file);
    expectSound(chat);
  });

  it('come once, however often they are brought', () => {
    const chat = chatOf();
    const first = chat.do(NODE, batch());
    const hash = chat.machine.stateHash();
    expect(chat.do(NODE, batch())).toMatchObject({ wallTimeMs: THEN + 5 });
    expect(first).toMatchObject({ kind: 'done', wallTimeMs: THEN + 5 });
    expect(chat.machine.stateHash()).toBe(hash);
    const next = batch({ after: THEN + 5, lines: [said('more', { answersBeforeMs: 15 })], opening: OPEN });
    chat.do(NODE, next);
    chat.do(NODE, next);
    expect(textsOf(chat, ANN, '#lobby')).toEqual(['hello', 'hi', 'more']);
    const [hello, , more] = linesOf(chat, ANN, '#lobby');
    expect(more).toMatchObject({ about: (hello as { id: number }).id });
  });

  it('lie in a room that nobody finds until it is complete, also after a restart', () => {
    const chat = chatOf();
    chat.do(NODE, batch());
    expectSound(chat);
    const ann = chat.seat();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    expect(views(chat).rooms(ANN)).toEqual([]);
    expect(chat.do(ann, { kind: 'join', room: '#lobby' })).toMatchObject({ why: 'no-room' });
    chat.do(NODE, batch({ after: THEN + 5, lines: [], opening: OPEN }));
    expect(views(chat).rooms(ANN)).toMatchObject([{ name: '#lobby', topic: 'Everything', members: 2 }]);
    expect(views(chat).ownerOf(ANN, '#lobby')).toBe('ben');
    expectSound(chat);
  });

  it('ring nobody, and leave nothing unread', () => {
    const chat = chatOf();
    chat.do(NODE, batch({ opening: OPEN }));
    expect(views(chat).chatByName(BEN, '#lobby')).toMatchObject({ unread: 0 });
    // Devices look them up when somebody scrolls back.
    expect(views(chat).linesAfter(BEN, 0, 100, 'all')).toEqual([]);
    const ann = chat.seat();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    chat.do(ann, send('#lobby', 'here we are'));
    expect(views(chat).linesAfter(BEN, 0, 100, 'all')).toMatchObject([{ text: 'here we are' }]);
    expect(views(chat).chatByName(BEN, '#lobby')).toMatchObject({ unread: 1 });
  });

  it('come behind those of an earlier import, unless somebody has written since', () => {
    const chat = chatOf();
    chat.do(NODE, batch({ opening: OPEN }));
    chat.do(NODE, batch({ after: THEN + 5, lines: [said('a week later')] }));
    expect(textsOf(chat, ANN, '#lobby')).toEqual(['hello', 'hi', 'a week later']);
    expect(views(chat).chatByName(BEN, '#lobby')).toMatchObject({ unread: 0 });
    const ann = chat.seat();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    chat.do(ann, send('#lobby', 'here I am'));
    const hash = chat.machine.stateHash();
    chat.do(NODE, batch({ after: THEN + 15, lines: [said('too late')] }));
    expect(chat.machine.stateHash()).toBe(hash);
    expectSound(chat);
  });

  it('come behind people who have joined since, and those who are new there come in', () => {
    const chat = chatOf();
    chat.do(NODE, batch({ opening: { ...OPEN, members: [member(BEN)] } }));
    const zoe = chat.person('zoe');
    chat.do(zoe, { kind: 'join', room: '#lobby' });
    const opening = { ...OPEN, writes: 'nobody', members: [member(ANN), member(BEN)] } as const;
    chat.do(NODE, batch({ after: THEN + 5, lines: [said('a week later')], opening }));
    for (const account of [ANN, BEN, accountIndex(3)]) {
      expect(textsOf(chat, account, '#lobby')).toEqual(['hello', 'hi', 'a week later']);
      expect(views(chat).chatByName(account, '#lobby')).toMatchObject({ unread: 0 });
    }
    expect(views(chat).rooms(ANN)).toMatchObject([{ members: 3, writes: 'all' }]);
    expect(views(chat).ownerOf(ANN, '#lobby')).toBe('ben');
    expectSound(chat);
  });

  it('leave a room as it was: its operators, and who may do what', () => {
    const chat = chatOf();
    const zoe = chat.person('zoe');
    const opening = {
      members: [member(BEN), member(ANN, 'operator'), member(accountIndex(3), 'speaker')],
      entry: 'invited',
      shows: 'joining',
      writes: 'operators',
      topics: 'operators',
    } as const;
    chat.do(NODE, batch({ opening }));
    expect(textsOf(chat, ANN, '#lobby')).toEqual(['hello', 'hi']);
    expect(chat.do(zoe, send('#lobby', 'may I?'))).toMatchObject({ kind: 'done' });
    expect(chat.do(zoe, { kind: 'topic', room: '#lobby', topic: 'mine' })).toMatchObject({ kind: 'refused' });
    const [ann, yan] = [chat.seat(), chat.person('yan')];
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    expect(chat.do(ann, { kind: 'invite', room: '#lobby', name: 'yan' })).toMatchObject({ kind: 'done' });
    chat.do(yan, { kind: 'join', room: '#lobby' });
    expect(textsOf(chat, accountIndex(4), '#lobby')).toEqual(['']);
    expectSound(chat);
  });

  it('of several people are a talk, which is found by its people when it is complete', () => {
    const chat = chatOf();
    const zoe = chat.person('zoe');
    const people = [accountIndex(3), ANN, BEN];
    const beginning = { kind: 'talk', people, names: ['zoe', 'ann', 'ben'], topic: 'from Slack' } as const;
    const talk = { origin: 'slack T1 G1', beginning };
    chat.do(NODE, batch(talk));
    expectSound(chat);
    expect(chat.do(zoe, { kind: 'talk', names: ['ann', 'ben'] })).toMatchObject({
      subject: '#ann-ben-zoe~2',
    });
    const opening = { ...OPEN, entry: 'invited', members: people.map((it) => member(it)) } as const;
    chat.do(NODE, batch({ ...talk, after: THEN + 5, lines: [], opening }));
    expectSound(chat);
    expect(textsOf(chat, BEN, '#ann-ben-zoe~1')).toEqual(['hello', 'hi']);
    expect(views(chat).chatByName(BEN, '#ann-ben-zoe~1')).toMatchObject({ unread: 0, talk: ['ann', 'zoe'] });
    // The older one, also for a replica that loads a snapshot.
    for (const it of [chat, chat.with(copyOf(chat.machine, NEXT_RULES))])
      expect(it.do(zoe, { kind: 'talk', names: ['ben', 'ann'] })).toMatchObject({
        subject: '#ann-ben-zoe~1',
      });
  });

  it('of a talk that all have left are gone, and do not come back with a snapshot', () => {
    const chat = chatOf();
    const ann = chat.seat();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    const beginning = { kind: 'talk', people: [ANN], names: ['ann', 'cem'], topic: '' } as const;
    const opening = { ...OPEN, entry: 'invited', members: [member(ANN)] } as const;
    chat.do(NODE, batch({ beginning, opening }));
    chat.do(ann, { kind: 'leave', room: '#ann-cem~1' });
    expectSound(chat);
    expect(chat.machine.whole().facts().rooms).toEqual([]);
  });

  it('of two people are in their conversation, if they have none', () => {
    const chat = chatOf();
    const pair = { beginning: { kind: 'pair', one: BEN, other: ANN }, origin: 'slack T1 D1' } as const;
    chat.do(NODE, batch(pair));
    expect(textsOf(chat, BEN, 'ann')).toEqual(['hello', 'hi']);
    expect(views(chat).chatByName(BEN, 'ann')).toMatchObject({ unread: 0 });
    expectSound(chat);
    chat.do(chat.person('zoe'), send('ann', 'hello'));
    const taken = {
      ...pair,
      beginning: { kind: 'pair', one: ANN, other: accountIndex(3) },
      origin: 'x',
    } as const;
    expect(chat.do(NODE, batch(taken))).toMatchObject({ kind: 'refused', why: 'room-taken' });
  });

  it('do not displace what people wrote here', () => {
    const chat = chatOf({ storedMessages: 20 });
    const lines = Array.from({ length: 6 }, (_, at) => said(`${at}`, { laterMs: at === 0 ? THEN : 1 }));
    expect(chat.do(NODE, batch({ lines }))).toMatchObject({ kind: 'done' });
    expect(chat.do(NODE, batch({ after: THEN + 5, lines }))).toMatchObject({ kind: 'full' });
  });

  it('are pinned up to the limit, the newest of them, and have reactions of somebody', () => {
    const chat = chatOf({ storedMessages: 100 });
    const line = (at: number) => said(`${at}`, { laterMs: at === 0 ? THEN : 1, isPinned: true });
    const lines = Array.from({ length: 30 }, (_, at) => line(at));
    const nobody = said('last', { reactions: [{ emoji: '👍', by: [] }] });
    chat.do(NODE, batch({ lines: [...lines, nobody], opening: OPEN }));
    const pins = views(chat).pins(BEN, '#lobby');
    expect(
      (pins as readonly { text: string }[]).map(({ text }) => Number(text)).sort((a, b) => a - b),
    ).toEqual(Array.from({ length: 20 }, (_, at) => at + 10));
    expect(chat.machine.whole().text(messageId(31))).toMatchObject({ text: 'last', metadata: undefined });
    expectSound(chat);
  });

  it('let nobody in before they are complete, neither people nor webhooks', () => {
    const chat = chatOf();
    const ann = chat.seat();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    const talk = { kind: 'talk', people: [ANN, BEN], names: ['ann', 'ben', 'cem'], topic: '' } as const;
    chat.do(NODE, batch({ beginning: talk, origin: 'slack T1 G1' }));
    chat.do(NODE, batch());
    expect(chat.do(ann, { kind: 'join', room: '#ann-ben-cem~1' })).toMatchObject({ why: 'no-room' });
    const order = { kind: 'hook', room: '#lobby', name: 'disk', key: 'k' } as const;
    expect(chat.do(NODE, { kind: 'operate', by: 'root', order })).toMatchObject({ why: 'no-room' });
    chat.do(NODE, batch({ after: THEN + 5, lines: [], opening: OPEN }));
    expect(views(chat).ownerOf(ANN, '#lobby')).toBe('ben');
    expectSound(chat);
  });

  it('never come behind what people wrote here, so that taking them back removes nothing of that', () => {
    const chat = chatOf();
    const pair = { beginning: { kind: 'pair', one: BEN, other: ANN }, origin: 'slack T1 D1' } as const;
    chat.do(NODE, batch(pair));
    const ann = chat.seat();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    chat.do(ann, send('ben', 'here I am'));
    chat.pass(1_000);
    const { lastMs } = chat.machine.whole().facts().rooms[0]!;
    const again = batch({ ...pair, after: lastMs, lines: [said('too late')] });
    expect(chat.do(NODE, again)).toMatchObject({ kind: 'done', wallTimeMs: lastMs });
    chat.do(NODE, { kind: 'unbring', by: 'root', from: '', origins: [pair.origin] });
    expect(textsOf(chat, ANN, 'ben')).toEqual(['hello', 'hi', 'here I am']);
    expectSound(chat);
  });

  it('go on coming after an operator has removed some of them', () => {
    const chat = chatOf();
    chat.do(NODE, batch());
    const ended = [
      { conversation: conversationIndex(1), first: messageId(1), last: messageId(2), isSeen: true },
    ];
    chat.do(NODE, { kind: 'unsay', account: ANN, messages: [messageId(1)], ended });
    chat.do(NODE, batch({ after: THEN + 5, lines: [said('more')], opening: OPEN }));
    expect(textsOf(chat, ANN, '#lobby')).toEqual(['hi', 'more']);
  });

  it('have a file once, so that all replicas agree when it is gone', () => {
    const chat = chatOf();
    const file = { id: 'ab'.repeat(16), name: 'a.png', type: 'image/png', bytes: 5, checksum: 'c' };
    const lines = [said('one', { laterMs: THEN, file }), said('two', { file })];
    chat.do(NODE, batch({ lines, opening: OPEN }));
    chat.do(NODE, batch({ after: THEN + 10, lines: [said('three', { file })] }));
    const ann = chat.seat();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    const [, two, three] = linesOf(chat, ANN, '#lobby') as readonly { id: MessageId }[];
    for (const line of [two, three]) chat.do(ann, { kind: 'erase', message: line?.id ?? messageId(0) });
    const copy = chat.with(copyOf(chat.machine, NEXT_RULES));
    const again: CommandBody = { kind: 'file', to: '#lobby', text: 'again', file };
    expect(chat.do(ann, again)).toMatchObject({ why: 'file-sent' });
    expect(copy.do(ann, again)).toMatchObject({ why: 'file-sent' });
  });

  it('displace no files that people sent here: those stay behind for which there is no space', () => {
    const chat = chatOf();
    chat.do(NODE, { kind: 'limit-files', file: 10, inAll: 20, ofSender: 20 });
    const [mine, first, second] = ['aa', 'bb', 'cc'].map((id) => {
      return { id: id.repeat(16), name: 'a.png', type: 'image/png', bytes: 10, checksum: 'c' };
    });
    const ann = chat.seat();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    chat.do(ann, { kind: 'file', to: 'ben', text: 'mine', file: mine! });
    const lines = [said('one', { laterMs: THEN, file: first! }), said('two', { file: second! })];
    chat.do(NODE, batch({ lines, opening: OPEN }));
    chat.do(NODE, batch({ after: THEN + 10, lines: [said('three')] }));
    const there = [mine, first, second].map((it) => chat.machine.files()?.find(it!.id));
    expect(there).toEqual([mine, first, null]);
    expect(textsOf(chat, ANN, '#lobby')).toEqual(['one', 'two', 'three']);
    expectSound(chat);
  });

  it('never lie in the future', () => {
    const chat = chatOf();
    const lines = [said('then', { laterMs: THEN }), said('tomorrow', { laterMs: NOW - THEN + 86_400_000 })];
    expect(chat.do(NODE, batch({ lines, opening: OPEN }))).toMatchObject({ wallTimeMs: THEN });
    expect(textsOf(chat, ANN, '#lobby')).toEqual(['then']);
  });

  it('may take the name of a room, whose members read what it is called now', () => {
    const chat = chatOf();
    const ann = chat.seat();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    chat.do(ann, { kind: 'found', room: '#Lobby', entry: 'open', shows: 'all' });
    expect(chat.do(NODE, batch())).toMatchObject({ kind: 'refused', why: 'room-taken' });
    const beginning = { ...ROOM, aside: '#lobby.old' };
    chat.do(NODE, batch({ beginning, opening: OPEN }));
    expect(linesOf(chat, ANN, '#lobby.old')).toMatchObject([
      { kind: 'joined' },
      { kind: 'room', from: 'an operator', text: 'renamed #Lobby to #lobby.old' },
    ]);
    expect(textsOf(chat, ANN, '#lobby')).toEqual(['hello', 'hi']);
    expectSound(chat);
  });

  it('are unreadable to clusters that go by earlier rules', () => {
    const chat = new Chat();
    chat.machine.behaviourChanged(4);
    expect(chat.do(NODE, batch())).toEqual({ kind: 'unreadable' });
  });
});

describe('what an import has brought', () => {
  const undo = (...origins: readonly string[]): CommandBody => ({
    kind: 'unbring',
    by: 'root',
    from: 'slack T1',
    origins,
  });
  const PAIR = { beginning: { kind: 'pair', one: BEN, other: ANN }, origin: 'slack T1 D1' } as const;

  it('can end again, and can come once more', () => {
    const chat = chatOf();
    const half = batch({ origin: 'slack T1 C2', beginning: { ...ROOM, name: '#half' } });
    for (const it of [batch({ opening: OPEN }), batch(PAIR), half]) chat.do(NODE, it);
    const hook: CommandBody = { kind: 'hook', room: '#lobby', name: 'disk', key: 'a'.repeat(43) };
    const ben = chat.seat();
    chat.do(ben, { kind: 'login', id: 'ben123', proof: { kind: 'none' } });
    expect(chat.do(ben, hook)).toMatchObject({ kind: 'done' });
    expect(chat.do(NODE, undo(PAIR.origin, 'slack T1 C1', 'slack T1 C2', 'slack T1 C3'))).toMatchObject({
      count: 3,
    });
    expectSound(chat);
    expect(views(chat).chats(ANN)).toEqual([]);
    expect(views(chat).rooms(ANN)).toEqual([]);
    expect(chat.names()).toEqual(['ann', 'ben']);
    expect(chat.machine.people()?.auditLog).toMatchObject([
      { what: 'delete', subject: '3 conversations', note: 'from slack T1' },
    ]);
    for (let at = 0; at < 3; at += 1) chat.do(NODE, { kind: 'trim' });
    expect([...chat.machine.freeze().messages.records()]).toEqual([]);
    chat.do(NODE, batch({ opening: OPEN }));
    expect(textsOf(chat, ANN, '#lobby')).toEqual(['hello', 'hi']);
    expectSound(chat);
  });

  it('stays where somebody has written since', () => {
    const chat = chatOf();
    for (const it of [batch({ opening: OPEN }), batch(PAIR)]) chat.do(NODE, it);
    const ann = chat.seat();
    chat.do(ann, { kind: 'login', id: 'ann123', proof: { kind: 'none' } });
    for (const to of ['#lobby', 'ben']) chat.do(ann, send(to, 'mine'));
    const hash = chat.machine.stateHash();
    expect(chat.do(NODE, undo(PAIR.origin, 'slack T1 C1'))).toMatchObject({ count: 0 });
    expect(chat.machine.stateHash()).toBe(hash);
  });

  it('ends in parts where two have said very much', () => {
    const chat = chatOf({ storedMessages: 10_000 });
    for (let at = 0; at < 3; at += 1) {
      const lines = Array.from({ length: 500 }, (_, n) => said(`${n}`, { laterMs: at + n === 0 ? THEN : 1 }));
      chat.do(NODE, batch({ ...PAIR, after: at === 0 ? 0 : THEN + 500 * at - 1, lines }));
    }
    expect(chat.do(NODE, undo(PAIR.origin))).toMatchObject({ count: 0 });
    expectSound(chat);
    expect(chat.do(NODE, undo(PAIR.origin))).toMatchObject({ count: 1 });
    expect(views(chat).chats(ANN)).toEqual([]);
    expectSound(chat);
  });
});

describe('people of another chat', () => {
  const zoe = {
    origin: 'slack T1 U1',
    account: accountIndex(0),
    name: 'zoe',
    displayName: 'Zoë',
    mail: 'zoe@example.org',
    passwordHash: 'hash',
    forMs: 1_000,
  };
  const come = (...people: readonly (typeof zoe)[]): CommandBody => ({
    kind: 'bring-people',
    by: 'root',
    from: 'slack T1',
    people,
  });

  it('get accounts once, and the journal has them in one line', () => {
    const chat = chatOf();
    const ann = { ...zoe, origin: 'slack T1 U2', account: ANN };
    expect(chat.do(NODE, come(zoe, ann, { ...zoe, origin: 'slack T1 U3', name: 'Ben' }))).toMatchObject({
      kind: 'ordered',
      count: 2,
    });
    expect(chat.do(NODE, come(zoe, ann))).toMatchObject({ count: 0 });
    expect(chat.names()).toEqual(['ann', 'ben', 'zoe']);
    expect(chat.machine.people()?.auditLog).toMatchObject([{ subject: '2 people', note: 'from slack T1' }]);
    expectSound(chat);
  });

  it('get no name that is the ID of another one who comes', () => {
    const chat = chatOf();
    const [yan, other] = ['yan', 'Yan123'].map((name) => ({ ...zoe, origin: `slack T1 ${name}`, name }));
    expect(chat.do(NODE, come(yan ?? zoe, other ?? zoe))).toMatchObject({ count: 1 });
    expect(chat.names()).toEqual(['ann', 'ben', 'yan']);
  });

  it('are not shown by the name of somebody else', () => {
    const chat = chatOf();
    chat.do(NODE, come({ ...zoe, displayName: 'Ann' }, { ...zoe, origin: 'slack T1 U5', name: 'yan' }));
    const shown = ['zoe', 'yan'].map((name) => chat.machine.people()?.byName(name)?.displayName);
    expect(shown).toEqual(['', 'Zoë']);
  });

  it('have any time to choose a password that a snapshot can hold', () => {
    const chat = chatOf();
    chat.do(NODE, come({ ...zoe, forMs: Number.MAX_SAFE_INTEGER }));
    expectSound(chat);
  });

  it('stay out when there are as many accounts as there may be', () => {
    const chat = chatOf({ accounts: 3 });
    expect(chat.do(NODE, come(zoe, { ...zoe, origin: 'slack T1 U4', name: 'yan' }))).toMatchObject({
      count: 1,
    });
  });
});

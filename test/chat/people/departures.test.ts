import { describe, expect, it } from 'vitest';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { PipeHarness } from '../../transport/pipe/pipe-harness.ts';
import { TypedUnderVersion5, type Typed } from '../conversations/typed.ts';
import { copyOf } from '../snapshot/carry.ts';

const ROOMS = Array.from({ length: 250 }, (_, at) => `#r${at}`);
const LAST = '#r249';

/** Ann owns 250 rooms. Ben joined each of them, and then cleo. */
function crowded(): Typed {
  const talk = new TypedUnderVersion5('ann', 'ben', 'cleo', 'dora');
  talk.node({ kind: 'configure', limits: { ...talk.views.limits, rooms: 100_000 } });
  for (const room of ROOMS) talk.type('ann', `create|${room}`);
  for (const name of ['ben', 'cleo']) for (const room of ROOMS) talk.type(name, `join|${room}`);
  return talk;
}

const roomsLeftBy = (talk: Typed, name: string): readonly string[] =>
  talk.views
    .linesAfter(talk.account('cleo'), 0, Infinity, 'rooms')
    .flatMap(({ kind, from, conversation }) => (kind === 'left' && from === name ? conversation : []));

function finish(talk: Typed): void {
  for (let step = 0; step < 10; step += 1) talk.node({ kind: 'depart' });
  expect(talk.views.hasDepartures).toBe(false);
}

describe('a deleted account', () => {
  it('leaves all rooms at once before version 6', () => {
    const talk = crowded();
    talk.type('ann', '5|ann123');
    expect(roomsLeftBy(talk, 'ann')).toEqual(ROOMS);
    expect([talk.views.hasDepartures, talk.node({ kind: 'depart' })]).toEqual([false, 'unreadable']);
  });

  it.each([
    ['its user', (talk: Typed) => talk.type('ann', '5|ann123')],
    ['an operator', (talk: Typed) => talk.order({ kind: 'delete', name: 'ann' })],
  ])('leaves 100 rooms a command, in order, if %s deletes it', (_who, remove) => {
    const talk = crowded().upgraded();
    remove(talk);
    for (const count of [100, 200, 250, 250]) {
      expect(roomsLeftBy(talk, 'ann')).toEqual(ROOMS.slice(0, count));
      expect(talk.views.hasDepartures).toBe(count < 250);
      talk.node({ kind: 'depart' });
    }
    expect(talk.ownerOf(LAST, 'cleo')).toBe('ben');
  });

  it('leaves fewer rooms a command if they have 10,000 places together', () => {
    const talk = crowded().upgraded();
    const limits = { memoryMB: null, storedMessages: null, accounts: 1_000, mailboxMessages: null };
    talk.node({ kind: 'limit-chat', ...limits });
    const banned = Array.from({ length: 497 }, (_, at) => `banned${at}x`);
    for (const name of banned) talk.order({ kind: 'add', name, passwordHash: 'x', forMs: 1 });
    for (const room of ROOMS.slice(0, 20))
      for (const name of banned) talk.do('ann', { kind: 'rank', room, name, rank: 'banned' });
    talk.type('ann', '5|ann123');
    expect(roomsLeftBy(talk, 'ann')).toEqual(ROOMS.slice(0, 20));
    finish(talk);
  });

  it('is in no list of members, and a new account with its name gets none of its rooms', () => {
    const talk = crowded().upgraded();
    talk.type('ann', '5|ann123');
    talk.chat.person('ann');
    expect(talk.views.members(talk.account('ben'), LAST)).toMatchObject([{ name: 'ben' }, { name: 'cleo' }]);
    expect(talk.views.roomNamesOf(talk.chat.machine.credentialById('ann123')!.account)).toEqual([]);
  });

  it('does not inherit a room', () => {
    const talk = crowded().upgraded();
    talk.type('ben', '5|ben123');
    talk.type('ann', `leave|${LAST}`);
    expect(talk.ownerOf(LAST, 'cleo')).toBe('cleo');
  });

  it('passes a room in which it was alone to a user who joins meanwhile', () => {
    const talk = crowded().upgraded();
    talk.type('ben', '5|ben123');
    for (const name of ['cleo', 'ann']) talk.type(name, `leave|${LAST}`);
    talk.type('dora', `join|${LAST}`);
    finish(talk);
    expect(talk.ownerOf(LAST, 'dora')).toBe('dora');
  });

  it('goes on leaving after a snapshot, with the same result', () => {
    const talk = crowded().upgraded();
    talk.type('ann', '5|ann123');
    const machine = copyOf(talk.chat.machine, NEXT_RULES);
    const copy = talk.chat.with(machine);
    for (const chat of [talk.chat, copy])
      for (let step = 0; step < 2; step += 1) chat.do({ ...talk.seat('ben'), number: 0 }, { kind: 'depart' });
    expect(machine.conversations()?.hasDepartures).toBe(false);
    expect(machine.stateHash()).toBe(talk.chat.machine.stateHash());
  });

  it('is taken out of its remaining rooms by the leader', () => {
    const chat = new PipeHarness({ commandBurst: 10_000 }, {}, NEXT_RULES);
    const [ann, ben] = [chat.person('ann'), chat.person('ben')];
    chat.n1.service.nodeCommands.limitConversations(
      { ...chat.cluster.machine.conversations()!.limits, roomsOfAccount: 5 },
      () => undefined,
    );
    ann.says('create|#a', 'create|#b', 'create|#c');
    ben.says('join|#c');
    ann.says('5|ann123');
    expect(chat.cluster.machine.conversations()?.hasDepartures).toBe(true);
    for (let tick = 0; tick < 3; tick += 1) chat.pass(100);
    expect(chat.cluster.machine.conversations()?.hasDepartures).toBe(false);
    expect(ben.read().join()).toContain('ann');
  });
});

describe("an operator's clear", () => {
  it('removes 500 unread messages a command under version 6', () => {
    const talk = new TypedUnderVersion5('ann', 'ben');
    talk.chat.do(
      { ...talk.seat('ann'), number: 0 },
      { kind: 'limit-chat', memoryMB: null, storedMessages: 10_000, accounts: null, mailboxMessages: 10_000 },
    );
    talk.do('ben', { kind: 'logout' });
    for (let at = 0; at < 700; at += 1) talk.type('ann', '3|ben|spam');
    talk.upgraded();
    for (const [mail, kept] of [
      ['sent', 200],
      ['kept', 0],
    ] as const) {
      talk.order({ kind: 'clear', name: mail === 'sent' ? 'ann' : 'ben', mail });
      expect(talk.chat.machine.people()?.byName('ben')?.kept).toBe(kept);
    }
  });
});

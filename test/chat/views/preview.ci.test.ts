/*
 * The prefix `preview` lets a query read open rooms without joining them. The user under test is Eve. Each
 * generated chat is compared with a twin in which she sends `join`.
 *
 * `QueryChat` is one state machine. `type` applies protocol lines as a user, and returns the newest message
 * ID. `create|#room|all` creates an open room that shows newcomers all of its history. `restartWith` reloads
 * the chat with its messages in memory or in a history file. A query is a generator that pauses for the disk,
 * and `disk.finish` runs it to its end.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { create, n1 } from '../harness.ts';
import { answerTo, nextPage, parsed } from '../privacy/queries.ts';
import { QueryChat, STORAGES, type Storage } from './query-chat.ts';
import { expectEqual } from '../../support/expect-equal.ts';

const ROOMS = ['#hall', '#den'] as const;
const NODE = { node: n1, number: 0 };

/** The lines that Eve gets for a query. A refusal is one line with its reason. */
const reply = (chat: QueryChat, line: string): readonly string[] =>
  chat.disk.finish(answerTo(line, chat.views, chat.account('eve'), false));

/** The lines of all pages of a reply. */
function allLines(chat: QueryChat, first: string): readonly string[] {
  const lines = reply(chat, first);
  const next = nextPage(first, lines);
  return [...lines.slice(0, -1), ...(next === null ? [] : allLines(chat, next))];
}

const setLimits = ({ chat, views }: QueryChat, limits: Partial<QueryChat['views']['limits']>): unknown =>
  chat.do(NODE, { kind: 'configure', limits: { ...views.limits, ...limits } });

/** Commands by their sender, with a weight. `ROOM` and `ID` stand for a room and one of its recent lines. */
const COMMANDS: readonly (readonly [weight: number, by: string, line: string])[] = [
  [8, 'ann', '3|ROOM|tea of ann'],
  [8, 'ben', '3|ROOM|tea of ben'],
  [2, 'eve', '3|ROOM|tea of eve'],
  [1, 'ben', '3|eve|tea for eve'],
  [1, 'ben', '3|ann|tea for ann'],
  [4, 'ben', 'reply|ID|more tea'],
  [4, 'ann', 'comment|ID|no tea'],
  [3, 'ben', 'edit|ID|green tea'],
  [1, 'ann', 'delete|ID'],
  [4, 'ben', 'react|ID|👍'],
  [4, 'ann', 'pin|ID'],
  [2, 'eve', 'block|ben'],
  [2, 'eve', 'unblock|ben'],
  [2, 'eve', 'join|ROOM'],
  [3, 'eve', 'leave|ROOM'],
  [1, 'ann', 'leave|ROOM'],
  [1, 'ben', 'leave|ROOM'],
  [1, 'ann', 'create|ROOM|all'],
  [2, 'ann', 'invite|ROOM|eve'],
  [3, 'ann', 'remove|ROOM|eve'],
  [1, 'ann', 'rank|ROOM|eve|banned'],
  [1, 'ann', 'rank|ROOM|eve|none'],
  [1, 'ann', 'room|ROOM|entry|invited'],
  [3, 'ann', 'room|ROOM|entry|open'],
  [1, 'ann', 'room|ROOM|shows|joining'],
  [3, 'ann', 'room|ROOM|shows|all'],
  [1, 'ann', 'room|ROOM|writes|nobody'],
];

/**
 * A script has random commands, and limits that are set after them. `ID` is `back` lines before the newest.
 */
const scripts = fc.record({
  storage: fc.constantFrom(...STORAGES),
  limits: fc.constantFrom({}, {}, {}, { roomMembers: 2 }, { roomsOfAccount: 1 }),
  steps: fc.array(
    fc.record({
      command: fc.constantFrom(...COMMANDS.flatMap((it) => Array.from({ length: it[0] }, () => it))),
      room: fc.constantFrom(...ROOMS),
      back: fc.nat(4),
    }),
    { maxLength: 70, size: 'max' },
  ),
});
type Script = typeof scripts extends fc.Arbitrary<infer It> ? It : never;

/** Plays a script, in which refused commands change nothing. Returns the IDs of each room's lines too. */
function play({ storage, limits, steps }: Script) {
  const chat = new QueryChat(['ann', 'ben', 'eve']);
  const idsIn = new Map<string, number[]>(ROOMS.map((room) => [room, []]));
  for (const room of ROOMS) {
    chat.type('ann', `create|${room}|all`);
    chat.type('ben', `join|${room}`);
  }

  for (const { command, room, back } of steps) {
    const [, by, template] = command;
    const ids = idsIn.get(room)!;
    const request = parsed(template.replace('ROOM', room).replace('ID', `${ids.at(-1 - back) ?? 1}`));
    const before = chat.views.last;
    const result = chat.do(by, {
      ...request,
      ...(request.kind === 'send' && { wallTimeMs: 0 }),
    } as CommandBody);
    if (result.kind === 'unreadable') throw new Error(`${template} is unreadable`);

    // Note the new lines as this room's, unless the command named the fallback ID 1, which may be in another.
    if (ids.length > back || !template.includes('ID'))
      for (let id = before + 1; id <= chat.views.last; id += 1) ids.push(id);
  }

  setLimits(chat, limits);
  return { chat: chat.restartWith(storage), idsIn };
}

/** Queries that cover one room up to the line `last`. */
const queriesAbout = (room: string, ids: readonly number[], last: number): readonly string[] => [
  `history|${room}|before|${last + 1}|100`,
  `history|${room}|before|${last + 1}|3`,
  `search|tea|${room}`,
  `search|from:ben|${room}`,
  `pins|${room}`,
  `reactions|${room}|1|${last}`,
  `replies|${room}|1|${last}`,
  ...ids.flatMap((id) => [`show|${id}`, `thread|${id}`]),
];

describe('preview', () => {
  it('shows what joining would show, and nothing of a room that is closed or whose join is refused', async () => {
    const check = (script: Script): void => {
      const { chat, idsIn } = play(script);
      // This collects what a search with preview must find: her own results, and those of each open room.
      const found = new Set(allLines(chat, 'search|tea'));

      for (const [room, ids] of idsIn) {
        const { entry, shows } = chat.views.room(chat.account('eve'), room) ?? {};
        const twin = play(script).chat;
        const hasJoined = twin.do('eve', { kind: 'join', room }).kind === 'done';

        // A preview must equal the twin's view if the room is open to her, and otherwise her own view.
        const model = hasJoined && entry === 'open' && shows === 'all' ? twin : chat;
        for (const query of queriesAbout(room, ids, chat.views.last))
          expectEqual(reply(chat, `preview|${query}`), reply(model, query), query);
        for (const line of allLines(model, `search|tea|${room}`)) found.add(line);
      }

      const newestFirst = [...found].sort((a, b) => Number.parseInt(b, 10) - Number.parseInt(a, 10));
      expect(allLines(chat, 'preview|search|tea')).toEqual(newestFirst);
    };
    await fc.assert(fc.property(scripts, check), { numRuns: randomRuns(400) });
  });

  it('does not change what queries without it show to a non-member', async () => {
    const check = (script: Script): void => {
      const { chat, idsIn } = play(script);
      const joined = chat.views.roomNamesOf(chat.account('eve'));
      for (const [room, ids] of [...idsIn].filter(([name]) => !joined.includes(name)))
        for (const query of [...queriesAbout(room, ids, chat.views.last), 'search|tea', 'chats']) {
          const before = reply(chat, query);
          expect(before.filter((line) => line.split('|', 2).includes(room))).toEqual([]);
          if (query.includes(room)) expect(before.join()).toMatch(/^(not-a-member|no-room)$/);

          // A preview leaves nothing behind that changes the next reply.
          if (query !== 'chats') reply(chat, `preview|${query}`);
          expectEqual(reply(chat, query), before);
        }
    };
    await fc.assert(fc.property(scripts, check), { numRuns: randomRuns(100) });
  });

  /** An open room with a pinned message that has replies. All have reactions. */
  function openRoom(storage: Storage = 'memory', replies = 1) {
    const chat = new QueryChat(['ann', 'eve']);
    chat.type('ann', 'create|#hall|all');
    const first = chat.type('ann', '3|#hall|tea');
    chat.repeat('ann', replies, `reply|${first}|tea ${'x'.repeat(4_000)}`);
    const ids = Array.from({ length: 1 + replies }, (_, at) => first + at);
    chat.type('ann', ...ids.slice(0, 20).map((id) => `pin|${id}`), ...ids.map((id) => `react|${id}|👍`));
    return { chat: chat.restartWith(storage), first };
  }

  /** The ways in which #hall can cease to be open to Eve. */
  const CLOSINGS: Readonly<Record<string, (chat: QueryChat) => unknown>> = {
    'the user is banned': (chat) => chat.type('ann', 'rank|#hall|eve|banned'),
    'the user was removed': (chat) => [chat.type('eve', 'join|#hall'), chat.type('ann', 'remove|#hall|eve')],
    'the room is full': (chat) => setLimits(chat, { roomMembers: 1 }),
    'the user is in too many rooms': (chat) => [
      chat.type('eve', 'create|#own'),
      setLimits(chat, { roomsOfAccount: 1 }),
    ],
    'the room is private, even with an invitation': (chat) =>
      chat.type('ann', 'room|#hall|entry|invited', 'invite|#hall|eve'),
    'the room hides its history': (chat) => chat.type('ann', 'room|#hall|shows|joining'),
    'the room was deleted': (chat) => chat.type('ann', 'leave|#hall'),
    'the room was deleted, and its name is in use again': (chat) =>
      chat.type('ann', 'leave|#hall', 'create|#hall|all'),
  };
  const hasContent = (line: string): boolean => /tea|👍|count=/u.test(line);

  it.each(Object.entries(CLOSINGS))('shows nothing once %s', (_, close) => {
    const { chat, first } = openRoom();

    const queries = [
      'history|#hall',
      'search|tea',
      'pins|#hall',
      'reactions|#hall',
      `show|${first}`,
      `thread|${first}`,
      `replies|#hall|${first}`,
    ];

    const withContent = () => queries.filter((query) => reply(chat, `preview|${query}`).some(hasContent));
    expect(withContent()).toEqual(queries);

    close(chat);
    expect(withContent()).toEqual([]);
  });

  it('shows nothing once another room has taken the name of the deleted one', () => {
    // A deleted room is removed in steps, so only a large one still has lines afterwards.
    const { chat } = openRoom();
    const last = chat.repeat('ann', 2_000, '3|#hall|tea');
    const queries = [`show|${last}`, `thread|${last}`];
    const withContent = () => queries.filter((query) => reply(chat, `preview|${query}`).some(hasContent));
    expect(withContent()).toEqual(queries);

    chat.type('ann', 'leave|#hall', 'create|#hall|all');
    expect(withContent()).toEqual([]);
  });

  it('shows nothing while the chat is too full for a join', () => {
    const { chat, first } = openRoom();
    chat.chat.do(NODE, {
      kind: 'limit-chat',
      memoryMB: 1,
      storedMessages: null,
      accounts: null,
      mailboxMessages: null,
    });

    const isShown = (): boolean => reply(chat, `preview|show|${first}`).some(hasContent);
    expect(isShown()).toBe(true);

    // Accounts take memory that the removal of old history cannot free.
    const addAccount = (at: number) =>
      chat.chat.do(chat.chat.connect(), create(`user${at}`, 'h'.repeat(1_000)));
    for (let at = 0; at < 2_000 && isShown(); at += 1) addAccount(at);

    expect(chat.views.seesLine(chat.account('ann'), messageId(first))).toBe(true);
    expect([isShown(), chat.do('eve', { kind: 'join', room: '#hall' }).kind]).toEqual([false, 'full']);
  });

  describe.each(STORAGES)('with messages in %s', (storage) => {
    it.each<[string, (first: number) => string]>([
      ['history', () => 'history|#hall|100'],
      ['search', () => 'search|tea'],
      ['pins', () => 'pins|#hall'],
      ['thread', (first) => `thread|${first}`],
      ['replies', (first) => `replies|#hall|${first}`],
      ['reactions', (first) => `reactions|#hall|${first}|${first + 999}`],
    ])('%s shows nothing to a user who is banned at its last pause', (_, query) => {
      /** Runs the query, and bans Eve at the pause with this number. Returns the lines with content. */
      const run = (banAt: number | 'never') => {
        const { chat, first } = openRoom(storage, 900);
        const steps = answerTo(`preview|${query(first)}`, chat.views, chat.account('eve'), false);

        let pauses = 0;
        let step = steps.next();
        while (step.done !== true) {
          chat.disk.raw.settle();
          pauses += 1;
          if (pauses === banAt) chat.type('ann', 'rank|#hall|eve|banned');
          step = steps.next();
        }
        return { pauses, lines: step.value.filter(hasContent) };
      };

      const { pauses, lines } = run('never');
      expect(Math.min(pauses, lines.length)).toBeGreaterThan(0);
      expect(run(pauses).lines).toEqual([]);
    });
  });

  it('gives a non-member no right to reply, react or pin', () => {
    const { chat, first } = openRoom();
    expect(reply(chat, `preview|show|${first}`).some(hasContent)).toBe(true);
    for (const line of [`reply|${first}|hi`, `comment|${first}|hi`, `react|${first}|👍`, `pin|${first}`])
      expect(() => chat.type('eve', line)).toThrow('no-message');
  });

  it.each(['preview', 'preview|', 'preview|members|#hall', 'preview|preview|show|1', 'preview|show|x'])(
    'refuses the line %s',
    (line) => expect(parsed(line).kind).toBe('invalid'),
  );
});

/*
 * The background build of the index of Activity, and the queries that do not wait for it.
 *
 * `chat.type(name, line)` applies a line of the pipe protocol, and `chat.query` runs a query to its end.
 * `chat.restartWith` replaces the state with one from a snapshot, which has no index.
 */

import { describe, expect, it } from 'vitest';
import { workDone } from '../../../src/base/work.ts';
import { parseLine } from '../../../src/chat/protocol/requests.ts';
import { budgets } from '../../../src/chat/state/budgets.ts';
import { MAX_LINES_BEHIND } from '../../../src/chat/views/activity-index.ts';
import { ActivityBuilder, STEPS_PER_TURN } from '../../../src/node/history/activity-builder.ts';
import { QueryChat, type Storage } from '../../chat/views/query-chat.ts';

/** More lines than a request indexes itself. */
const MANY = MAX_LINES_BEHIND + 100;
const POLL_MS = 100;

/** ben has mentioned ann in #hall, replied to her, and then written many more lines. */
function largeChat(storage: Storage = 'memory', text = 'hello'): QueryChat {
  const chat = new QueryChat(['ann', 'ben']);
  chat.type('ben', 'create|#hall|open|all', 'create|#den|invited|all');
  const question = chat.type('ann', 'join|#hall', '3|#hall|who?');
  chat.type('ben', `reply|${question}|me`, '3|#hall|hello @ann');
  chat.repeat('ben', 200, '3|#hall|hello');
  chat.repeat('ben', MANY, `3|#den|${text}`);
  return chat.restartWith(storage);
}

/** A node's builder, with a clock and an event loop that the test runs. */
class TestNode {
  readonly builder: ActivityBuilder;
  readonly turns: (() => void)[] = [];
  readonly errors: unknown[] = [];
  hasCaughtUp = true;
  readonly #chat: QueryChat;
  #nowMs = 0;

  constructor(chat: QueryChat) {
    this.#chat = chat;
    this.builder = new ActivityBuilder({
      views: () => chat.views,
      hasCaughtUp: () => this.hasCaughtUp,
      nowMs: () => this.#nowMs,
      nextTurn: (run) => this.turns.push(run),
      onError: (error) => this.errors.push(error),
    });
  }

  poll(afterMs = POLL_MS): this {
    this.#nowMs += afterMs;
    this.builder.poll();
    return this;
  }

  /** Runs turns and disk reads until none is left. Returns the units of work of each turn. */
  settle(): readonly number[] {
    const work: number[] = [];
    for (this.#chat.disk.raw.settle(); this.turns.length > 0; this.#chat.disk.raw.settle()) {
      const before = workDone();
      this.turns.shift()!();
      work.push(workDone() - before);
    }
    return work;
  }
}

describe('the background build of the Activity index', () => {
  it('runs after a start without a request, and never blocks on the history file', () => {
    const chat = largeChat('the history file');
    const before = chat.disk.file.status;
    expect(chat.views.activityBacklog).toBeGreaterThan(MANY);

    new TestNode(chat).poll().settle();
    expect(chat.views.activityBacklog).toBe(0);
    expect(chat.disk.file.status.reads).toBeGreaterThan(before.reads);
    expect(chat.disk.file.status.blockingReads).toBe(before.blockingReads);
    expect(chat.query('ann', 'activity|nowait')).toMatchObject({ lines: { length: 2 }, end: 'end' });
  });

  it('does a bounded amount of work in each turn', () => {
    const work = new TestNode(largeChat('memory', 'long '.repeat(100))).poll().settle();
    expect(work.length).toBeGreaterThan(2);
    // A step ends with the first line that exceeds its budget.
    expect(Math.max(...work)).toBeLessThan(STEPS_PER_TURN * budgets.turn * 1.1);
  });

  it('schedules nothing while the index is current, and runs again when it is far behind', () => {
    const chat = largeChat();
    const node = new TestNode(chat);
    node.poll().settle();
    chat.type('ben', '3|#hall|one more');
    expect(node.poll().turns).toEqual([]);

    chat.repeat('ben', MANY, '3|#den|hello');
    expect(chat.views.activityBacklog).toBe(MANY + 1);
    node.poll(3_600_000).settle();
    expect(chat.views.activityBacklog).toBe(0);
  });

  it('skips direct messages without reading them, and still indexes the next line of a room', () => {
    const chat = largeChat();
    const node = new TestNode(chat);
    node.poll().settle();
    chat.repeat('ben', MANY, '3|ann|hello');

    const work = node.poll(3_600_000).settle();
    expect([work.length, chat.views.activityBacklog]).toEqual([1, 0]);
    expect(work[0]).toBeLessThan(MANY / 10);

    chat.type('ben', '3|#hall|again @ann');
    expect(chat.query('ann', 'activity|nowait')).toMatchObject({ lines: { length: 3 } });
  });

  it('abandons a state that a snapshot has replaced, and indexes the new one', () => {
    const chat = largeChat();
    const node = new TestNode(chat).poll();
    const replaced = chat.views;

    chat.restartWith('memory');
    node.settle();
    node.poll().settle();
    expect([replaced.activityBacklog > 0, chat.views.activityBacklog]).toEqual([true, 0]);
  });

  it('waits until the node has caught up with the log', () => {
    const chat = largeChat();
    const node = new TestNode(chat);
    node.hasCaughtUp = false;
    expect(node.poll().turns).toEqual([]);

    // The lines that it has replayed do not make it busy.
    chat.repeat('ben', 100, '3|#den|hello');
    node.hasCaughtUp = true;
    node.poll().settle();
    expect(chat.views.activityBacklog).toBe(0);
  });

  it('gives way to a load of messages, and continues after it', () => {
    const chat = largeChat();
    const node = new TestNode(chat).poll();
    chat.repeat('ben', 100, '3|#den|hello');
    node.poll().settle();
    node.poll().settle();
    expect(chat.views.activityBacklog).toBeGreaterThan(MANY);

    node.poll(1_000).settle();
    expect(chat.views.activityBacklog).toBe(0);
  });

  it('runs under load for a client that waits for it', () => {
    const chat = largeChat();
    const node = new TestNode(chat).poll();
    chat.repeat('ben', 100, '3|#den|hello');
    expect(chat.query('ann', 'chats|nowait').end).toBe('indexing');
    node.poll().settle();
    expect(chat.views.activityBacklog).toBe(0);
  });

  it('shares its progress with a request that waits', () => {
    const chat = largeChat('memory', 'long '.repeat(100));
    const node = new TestNode(chat).poll();
    node.turns.shift()!();

    expect(chat.query('ann', 'activity').lines).toHaveLength(2);
    expect(node.settle()).toHaveLength(1);
    expect(chat.query('ann', 'activity').lines).toHaveLength(2);
  });

  it('reads nothing after the node has stopped', () => {
    const chat = largeChat('the history file');
    const node = new TestNode(chat).poll();
    node.turns.shift()!();

    node.builder.stop();
    chat.disk.raw.settle();
    const { reads } = chat.disk.file.status;
    node.settle();
    node.poll().settle();
    expect(chat.disk.file.status.reads).toBe(reads);
  });

  it('ends without an exception when the history file fails', () => {
    const chat = largeChat('the history file');
    const node = new TestNode(chat).poll();
    chat.disk.raw.misread = () => 'error';
    node.settle();
    expect([chat.disk.failures.length > 0, node.errors]).toEqual([true, []]);
  });

  it('reports a state that has become unusable, and stops', () => {
    const chat = largeChat();
    const node = new TestNode(chat).poll();
    const failure = new Error('cannot read the history file');
    chat.chat.machine.poison(failure);

    node.settle();
    expect([node.errors, node.poll().turns]).toEqual([[failure], []]);
  });
});

describe('queries with nowait', () => {
  it('count mentions roughly and say so, until the index is built', () => {
    const chat = largeChat();
    // Both mentions are older than the newest hundred texts, so only the index finds them.
    expect(chat.query('ann', 'chats|nowait')).toMatchObject({
      lines: [expect.not.stringContaining('mentions=2')],
      end: 'indexing',
    });
    expect(chat.views.activityBacklog).toBeGreaterThan(MANY);

    new TestNode(chat).poll().settle();
    expect(chat.query('ann', 'chats|nowait')).toMatchObject({
      lines: [expect.stringContaining('mentions=2')],
      end: undefined,
    });
  });

  it('stop waiting for an index that falls far behind during the query', () => {
    const chat = largeChat('memory', 'long '.repeat(100));
    chat.query('ann', 'activity');
    chat.repeat('ben', 1_000, `3|#den|${'long '.repeat(100)}`);

    let pauses = 0;
    const onPause = (): unknown => (pauses += 1) === 1 && chat.repeat('ben', MANY + 1_000, '3|#den|hello');
    expect(chat.query('ann', 'activity|nowait', { onPause })).toMatchObject({
      lines: [],
      end: `more|${chat.views.last + 1}`,
    });
  });

  it('refuse other options', () => {
    for (const line of ['chats|soon', 'chats|1|nowait', 'activity|nowait|17', 'threads|nowait|nowait'])
      expect(parseLine(line, { maxPatternLength: 100 }).request.kind, line).toBe('invalid');
  });
});

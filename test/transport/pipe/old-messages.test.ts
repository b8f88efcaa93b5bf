/*
 * Old messages are moved from memory to the history file. Reading them must not block the event loop.
 *
 * `history.idle` moves the messages to the file. Its asynchronous reads complete only in
 * `history.raw.settle()`, and `blockingReads` counts the synchronous ones. A reply that ends in `more|N`
 * gives a cursor to continue from.
 */

import { describe, expect, it, onTestFinished } from 'vitest';
import { budgets } from '../../../src/chat/state/budgets.ts';
import { RULES } from '../../../src/chat/versions.ts';
import { exportPage } from '../../../src/transport/http/admin/person-export.ts';
import { restoreBudgets } from '../../chat/privacy/small-budgets.ts';
import { SmallHistory } from '../../support/history-in-file.ts';
import { PipeHarness } from './pipe-harness.ts';

const PHONE = 'phone'.padEnd(22, 'x');
const LINES = Array.from({ length: 300 }, (_, at) => `@bob line ${at}`);

/** A room whose 300 lines are in the history file. Each mentions bob, who has read none. */
function chatWithOldMessages(cachedPages = 512) {
  const history = new SmallHistory({ slabBytes: 2_000, cachedPages });
  const chat = new PipeHarness({ commandBurst: 10_000 }, {}, RULES, undefined, [], {}, history.file);
  const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob')];
  ann.send('create|#tea');
  bob.send('join|#tea');
  const phone = chat.connect();
  phone.send(`hello|${PHONE}|1|device`, '#1|0|bob123');
  phone.drop();
  bob.drop();
  ann.drop();

  chat.connect().send('0|ann123', ...LINES.map((text) => `3|#tea|${text}`));
  history.idle(chat.cluster.machine);
  // Lets the disk and the nodes work until all reads are done.
  const finish = (): void => {
    for (let turn = 0; turn < 300; turn++) {
      history.raw.settle();
      chat.settle();
    }
  };
  return { history, chat, finish };
}

describe('queries on messages in the history file', () => {
  it.each([
    ['history', (first: number) => `history|#tea|after|${first - 1}|50`],
    ['search', () => 'search|needle'],
    ['find', () => 'find|needle'],
    ['thread', (first: number) => `thread|${first}`],
  ])('%s waits for the disk without delaying other users', (_, query) => {
    const history = new SmallHistory({ slabBytes: 2_000, cachedPages: 512 });
    const chat = new PipeHarness({ commandBurst: 10_000 }, {}, RULES, undefined, [], {}, history.file);
    const [ann, bob, cleo] = [chat.createUser('ann'), chat.createUser('bob'), chat.createUser('cleo')];
    const long = `needle ${'x'.repeat(500)}`;
    ann.send('create|#tea', `3|#tea|${long}`);
    const first = chat.cluster.machine.conversations().last;
    ann.send(...Array.from({ length: 600 }, (_, at) => `3|#tea|line ${at}`));
    history.idle(chat.cluster.machine);
    const { blockingReads } = history.file.status;

    expect(ann.send(`#q|${query(first)}`)).toEqual([]);
    bob.send('3|cleo|hello');
    expect(cleo.read()).toEqual(['bob: hello']);

    for (let turn = 0; turn < 50; turn++) {
      history.raw.settle();
      chat.settle();
    }

    const reply = ann.read();
    expect(reply[0]).toContain(long);
    expect(reply.at(-1)).toMatch(/^#q\|ok\|/);
    expect(history.file.status.blockingReads).toBe(blockingReads);
  });

  it.each(['chats', 'activity'])('%s never blocks on the disk', (query) => {
    const { history, chat, finish } = chatWithOldMessages();
    const bob = chat.connect();
    bob.send('0|bob123');
    const { blockingReads } = history.file.status;

    const early = bob.send(`#q|${query}`);
    finish();
    // There is no reply until the disk has answered.
    expect([early, bob.read().at(-1)]).toEqual([[], expect.stringMatching(/^#q\|ok\|/)]);
    expect(history.file.status.blockingReads).toBe(blockingReads);
  });

  it.each([
    ['search', () => 'search|nothing'],
    ['replies', (first: number) => `replies|#tea|${first}|${first + 999}`],
  ])('%s returns a cursor instead of timing out on a slow disk', (_, query) => {
    const history = new SmallHistory({ slabBytes: 2_000, cachedPages: 512 });
    const chat = new PipeHarness({ commandBurst: 10_000 }, {}, RULES, undefined, [], {}, history.file);
    const ann = chat.createUser('ann');
    ann.send('create|#tea', '3|#tea|hello');
    const first = chat.cluster.machine.conversations().last;
    // Every second line replies to the one before it.
    ann.send(
      ...Array.from(
        { length: 3_000 },
        (_, at) => `${at % 2 === 0 ? `reply|${first + at}` : '3|#tea'}|line ${at}`,
      ),
    );
    history.raw.settle();

    // The disk answers only once a second, for longer than the command timeout of five seconds.
    ann.send(`#q|${query(first)}`);
    for (let second = 0; second < 6; second++) {
      chat.advance(1_000);
      history.raw.settle();
    }
    expect(ann.read().at(-1)).toMatch(/^#q\|ok\|more\|\d+$/);
  });

  it.each(['search', 'find'])('%s ends its page early for a message that is sent meanwhile', (verb) => {
    onTestFinished(restoreBudgets);
    budgets.hurriedBytes = 1;
    const { chat, finish } = chatWithOldMessages();
    const ann = chat.connect();
    ann.send('0|ann123');

    const repliesTo = (...lines: readonly string[]): readonly string[] => {
      for (const line of lines) expect(ann.send(line)).toEqual([]);
      finish();
      return ann.read();
    };
    expect(repliesTo(`#1|${verb}|nowhere`)).toEqual(['#1|ok|end']);
    expect(repliesTo(`#2|${verb}|nowhere`, '#3|3|#tea|hello')).toEqual([
      expect.stringMatching(/^#2\|ok\|more\|/),
      expect.stringMatching(/^#3\|\+\|id=/),
      '#3|ok|[sent to #tea]',
    ]);
  });
});

describe('missed messages in the history file', () => {
  const textsIn = (lines: readonly string[]): readonly string[] =>
    lines.flatMap((line) => /\|text\|0\|(.*)$/.exec(line)?.[1] ?? []);

  it('pushes them to a device in order, without blocking on the disk', () => {
    const { history, chat, finish } = chatWithOldMessages();
    const { blockingReads } = history.file.status;
    const phone = chat.connect();
    expect(textsIn(phone.send(`hello|${PHONE}|2|device`))).toEqual([]);
    finish();
    expect(textsIn(phone.read())).toEqual(LINES);
    expect(history.file.status.blockingReads).toBe(blockingReads);
  });

  it('pushes them all even if the cache is smaller than one batch', () => {
    const { chat, finish } = chatWithOldMessages(2);
    const phone = chat.connect();
    const early = phone.send(`hello|${PHONE}|2|device`);
    finish();
    expect(textsIn([...early, ...phone.read()])).toEqual(LINES);
  });

  it('exports them without blocking on the disk', () => {
    const { history, chat } = chatWithOldMessages();
    const { blockingReads } = history.file.status;
    const { machine } = chat.cluster;
    const page = history.finish(exportPage(machine.people().byName('bob')!, machine.conversations(), [], 0));
    expect(page.records).toContainEqual(expect.objectContaining({ text: LINES[100] }));
    expect(history.file.status.blockingReads).toBe(blockingReads);
  });
});

/*
 * A query is a request that only reads the state. Long replies are built over several turns of the event
 * loop.
 */

import { describe, expect, it, vi } from 'vitest';
import { QUERIES } from '../../../src/chat/commands/index.ts';
import { PipeHarness, type SimulatedConnection } from './pipe-harness.ts';
import { Turn } from '../../../src/chat/state/budgets.ts';

/** Starts to count how often queries yield. The returned function stops, and returns the count. */
function countYields(): () => number {
  const isOver = vi.spyOn(Turn.prototype, 'isOver');
  return () => {
    const count = isOver.mock.results.filter(({ value }) => value === true).length;
    isOver.mockRestore();
    return count;
  };
}

describe('queries', () => {
  it.each(QUERIES.map(({ kind, protocol }) => [kind, protocol.syntax] as const))(
    '%s gets exactly one final line when tagged, and an untagged reply otherwise',
    (_, line) => {
      const chat = new PipeHarness();
      // Each line is the query's syntax from the help text, such as `history|with`. Create accounts, a room
      // and messages named after its placeholders, so that it is a valid request.
      for (const name of ['with', 'name']) chat.createUser(name);
      const ann = chat.createUser('ann');
      ann.send('create|#room', '3|with|words', '3|name|words');

      const tagged = ann.send(`#q|${line}`);
      expect(tagged.filter((reply) => /^#q\|[a-z-]+\|/.test(reply))).toEqual([tagged.at(-1)]);

      const untagged = ann.send(line);
      expect(untagged.length).toBeGreaterThan(0);
      expect(untagged.filter((reply) => reply.startsWith('#q'))).toEqual([]);
    },
  );

  it('spreads 300 simultaneous queries over many turns without delaying a message', () => {
    const chat = new PipeHarness();
    const clients: SimulatedConnection[] = Array.from({ length: 300 }, (_, at) => chat.createUser(`p${at}`));
    const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob')];

    for (const client of clients) client.sendRaw('#1|chats\n');
    chat.n1.log.run();
    chat.n1.turn();
    const answered = (): number =>
      clients.filter((client) => client.writes.at(-1)?.includes('#1|ok|') === true).length;
    // A turn answers only a few dozen of the queries.
    expect(answered()).toBeLessThan(40);

    ann.sendRaw('3|bob|hello\n');
    chat.n1.log.run();
    chat.n1.turn();
    expect(bob.read()).toEqual(['ann: hello']);
    expect(answered()).toBeLessThan(80);

    chat.settle();
    expect(answered()).toBe(clients.length);
  });

  it('replies from the state before later commands of the same connection', () => {
    const chat = new PipeHarness();
    for (let at = 0; at < 60; at += 1) chat.createUser(`p${at}`);
    const ann = chat.createUser('ann');
    for (let at = 0; at < 60; at += 1) ann.send(`3|p${at}|hi`);

    ann.sendRaw('#1|chats\n#2|3|bob|hi\n#3|create|#late\n');
    chat.settle();
    const lines = ann.read();
    // The reply lists the 60 direct conversations, and not the room that the third command creates.
    expect(lines.filter((line) => line.startsWith('#1|+|'))).toHaveLength(60);
    expect(lines.findIndex((line) => line.startsWith('#1|ok|'))).toBe(60);
  });

  it('history skips thousands of hidden messages in several steps', () => {
    const chat = new PipeHarness({ commandBurst: 100_000 });
    const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob')];
    ann.send('create|#hall', '3|#hall|the first');
    bob.send('create|#open');
    ann.send('join|#open', '3|#open|the first');
    bob.send('block|ann');
    ann.send(...Array.from({ length: 4_000 }, (_, at) => `3|#open|${at}`));

    const yields = countYields();
    // bob blocks ann, so the query skips about 4,000 of her lines, and must yield regularly.
    expect(bob.send('#1|history|#open|before|3999|1').at(-1)).toMatch(/^#1\|ok\|/);
    expect(yields()).toBeGreaterThanOrEqual(7);
  });

  it('reactions reads in several steps, and covers at most 1,000 messages', () => {
    const chat = new PipeHarness({ commandBurst: 100_000 });
    const ann = chat.createUser('ann');
    ann.send('create|#hall');
    const first = chat.cluster.machine.conversations().last + 1;
    ann.send(...Array.from({ length: 1_200 }, () => '3|#hall|hi'));
    ann.send(...Array.from({ length: 1_200 }, (_, at) => `react|${first + at}|👍`));

    const yields = countYields();
    const lines = ann.send(`#1|reactions|#hall|${first}|${first + 5_000}`);
    // A page has 1,000 lines and a last line with the cursor.
    expect(lines).toHaveLength(1_001);
    expect(lines.at(-1)).toBe(`#1|ok|more|${first + 1_000}`);
    expect(yields()).toBeGreaterThanOrEqual(4);
    // Without a range, the query covers the newest 100 messages.
    const newest = ann.send('#3|reactions|#hall');
    expect(newest.map((line) => line.split('|')[2])).toEqual([
      ...Array.from({ length: 100 }, (_, at) => `${first + 1_100 + at}`),
      'end',
    ]);

    // From the cursor on, the other 200 messages follow.
    expect(ann.send(`#2|reactions|#hall|${first + 1_000}|${first + 5_000}`)).toHaveLength(201);
  });

  it("search stays bounded per turn while the client's socket is full", () => {
    const chat = new PipeHarness({ commandBurst: 100_000, outputBytesPerConnection: 1_000 });
    const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob')];
    ann.send('create|#hall');
    bob.send('join|#hall');
    for (let at = 0; at < 12; at += 1) ann.send(...Array.from({ length: 1_000 }, () => '3|#hall|hi'));
    bob.read();
    bob.stopReading();

    const search = vi.spyOn(chat.cluster.machine.conversations(), 'search');
    bob.sendRaw('#1|search|nowhere\n');
    // This message is larger than bob's output limit, so it fills his socket.
    ann.sendRaw(`3|bob|${'x'.repeat(2_000)}\n`);
    let maxCallsPerTurn = 0;
    for (let turn = 0; turn < 10; turn += 1) {
      const before = search.mock.calls.length;
      chat.n1.log.run();
      chat.n1.turn();
      maxCallsPerTurn = Math.max(maxCallsPerTurn, search.mock.calls.length - before);
    }
    search.mockRestore();
    expect(maxCallsPerTurn).toBeGreaterThan(0);
    expect(maxCallsPerTurn).toBeLessThanOrEqual(32);

    bob.resumeReading();
    expect(bob.read()).toContain('#1|ok|end');
  });

  it('rejects queries that time out in the queue as busy, not unavailable', () => {
    const chat = new PipeHarness();
    const clients = Array.from({ length: 100 }, (_, at) => chat.createUser(`p${at}`));

    for (const client of clients) client.sendRaw('#1|chats\n');
    chat.n1.log.run();
    // The command timeout of five seconds passes while most queries are still queued.
    chat.nowMs += 5_100;
    chat.n1.service.tick();
    chat.settle();

    const codes = clients.map((client) => client.read().at(-1)?.split('|')[1]);
    expect(new Set(codes)).toEqual(new Set(['ok', 'busy']));
  });
});

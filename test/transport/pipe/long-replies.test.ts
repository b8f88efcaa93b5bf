/* A reply larger than a connection's output limit is written in pieces, as the client reads it. */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { PipeHarness, type SimulatedConnection } from './pipe-harness.ts';

const TEXT = 'x'.repeat(1_000);
const MESSAGE_COUNT = 900;

/** Creates a chat with a small output limit, where the offline users bob and cat have 900 messages each. */
const chatWithLargeMailboxes = (
  outputBytesPerConnection = 10_000,
): { chat: PipeHarness; ann: SimulatedConnection } => {
  const chat = new PipeHarness({
    outputBytesPerConnection,
    commandsPerSecond: 10_000,
    commandBurst: 10_000,
  });
  for (const name of ['bob', 'cat']) chat.createUser(name).send('bye');
  const ann = chat.createUser('ann');
  for (const name of ['bob', 'cat'])
    for (let n = 0; n < MESSAGE_COUNT; n += 1) ann.send(`3|${name}|${n} ${TEXT}`);
  ann.read();
  return { chat, ann };
};

const mailboxReply = (name: string): readonly string[] => [
  `undelivered message for user ID ${name}123: `,
  ...Array.from({ length: MESSAGE_COUNT }, (_, n) => `ann sends: ${n} ${TEXT}`),
];

describe('reading a large mailbox (4|id)', () => {
  it("streams at the reader's pace, in order with later replies", () => {
    const { chat } = chatWithLargeMailboxes();
    const reader = chat.connect();
    reader.stopReading();
    const first = reader.send('4|bob123', '4|cat123', '3|ann|done');
    // The reader has got only the beginning of the first reply.
    expect(first.length).toBeGreaterThan(1);
    expect(first.length).toBeLessThan(MESSAGE_COUNT / 2);

    reader.resumeReading();
    expect([...first, ...reader.read()]).toEqual([
      ...mailboxReply('bob'),
      ...mailboxReply('cat'),
      'Please create or login your account first',
    ]);

    // No single write carries a whole mailbox, which has 900,000 bytes.
    expect(Math.max(...reader.writes.map(({ length }) => length))).toBeLessThan(400_000);
  });

  it('tags every line, and puts the result code on the last', () => {
    const { chat } = chatWithLargeMailboxes();
    const lines = chat.connect().send('#a|4|bob123');
    expect(lines).toHaveLength(MESSAGE_COUNT + 1);
    expect(lines.slice(0, -1).every((line) => line.startsWith('#a|+|'))).toBe(true);
    expect(lines.at(-1)).toBe(`#a|ok|ann sends: ${MESSAGE_COUNT - 1} ${TEXT}`);
  });

  it('keeps the messages if the reader disconnects midway', () => {
    const { chat } = chatWithLargeMailboxes();
    const reader = chat.connect();
    reader.stopReading();
    reader.send('4|bob123');
    reader.drop();
    expect(chat.connect().send('4|bob123')).toEqual(mailboxReply('bob'));
  });

  it('delays pushes until the reply is complete', () => {
    const { chat, ann } = chatWithLargeMailboxes();
    const cat = chat.connect();
    cat.send('0|cat123');
    cat.stopReading();

    const first = cat.send('4|bob123');
    ann.send('3|cat|now');
    cat.resumeReading();

    const lines = [...first, ...cat.read()];
    expect(lines.at(-1)).toBe('ann: now');
    expect(lines.slice(0, -1)).toEqual(mailboxReply('bob'));
  });

  it('completes the reply although a later command fails', () => {
    const { chat } = chatWithLargeMailboxes(500_000);
    const client = chat.connect();
    client.send(`hello|${'c'.repeat(22)}|1`);
    client.stopReading();

    client.sendRaw('#1|4|bob123\n');
    chat.n1.log.run();
    for (const { log } of chat.nodes) log.loseQuorum();
    // The output buffer still has space, so the next command is accepted. It then fails for lack of a
    // majority.
    client.sendRaw('#2|3|ann|hi\n');
    chat.advance(6_000);

    for (const { log } of chat.nodes) log.findQuorum(nodeId('n1'));
    client.sendRaw('#3|4|cat123\n');
    client.resumeReading();
    // Keep the tag and result code of each reply's last line.
    const codes = client.read().flatMap((line) => /^#(?:\d+)\|[^|+]+/u.exec(line)?.[0] ?? []);
    expect(codes).toEqual(['#1|ok', '#2|unavailable', '#3|ok']);
  });
});

/*
 * The protocol's original client sends commands without a newline. Until a connection has sent one, it is
 * "unframed", and a short pause ends each command.
 *
 * The pause is 40 ms.
 */

import { describe, expect, it } from 'vitest';
import { PipeHarness } from './pipe-harness.ts';

const created = (name: string): string => `Success New Account Creation! Your new Account ID: ${name}123`;

describe('unframed commands', () => {
  it('runs a command without a newline after a pause', () => {
    const chat = new PipeHarness();
    const client = chat.connect();
    client.sendRaw('1|mason');
    chat.advance(30);
    expect(client.read()).toEqual([]);
    chat.advance(20);
    expect(client.read()).toEqual([created('mason')]);

    client.sendRaw('2');
    chat.advance(50);
    expect(client.read()).toEqual(['Showing all accounts: mason']);
  });

  it('joins bytes that arrive before the pause is over', () => {
    const chat = new PipeHarness();
    const client = chat.connect();
    client.sendRaw('1|ma');
    chat.advance(30);
    client.sendRaw('son');
    chat.advance(30);
    expect(client.read()).toEqual([]);
    chat.advance(20);
    expect(client.read()).toEqual([created('mason')]);
  });

  it('does not mistake a stall of the node for a pause of the client', () => {
    const chat = new PipeHarness();
    const client = chat.connect();
    client.sendRaw('1|ma');
    // Unlike `advance`, this skips 500 ms without a tick, as if the node were frozen. One late tick follows.
    chat.nowMs += 500;
    chat.n1.service.tick();
    chat.settle();
    client.sendRaw('son\n');
    chat.settle();
    expect(client.read()).toEqual([created('mason')]);
  });

  it('runs a command that had to wait while the client was not reading', () => {
    for (const waitMs of [10, 30, 45, 60, 100]) {
      const chat = new PipeHarness({ outputBytesPerConnection: 60 });
      const client = chat.connect();
      client.sendRaw('1|mason');
      chat.advance(60);
      client.stopReading();
      // Send `2` every 60 ms, until the unread replies exceed the output limit and the node stops reading the
      // socket (`isPaused`). The last `2` then has to wait, for less or more than the 40 ms pause.
      for (client.sendRaw('2'); !client.isPaused; client.sendRaw('2')) chat.advance(60);
      chat.advance(waitMs);
      client.resumeReading();
      client.read();
      chat.advance(1_000);
      expect(client.read(), `after ${waitMs} ms`).toEqual(['Showing all accounts: mason']);
    }
  });

  it('does not count time as a pause while the node is not reading the socket', () => {
    const chat = new PipeHarness({ outputBytesPerConnection: 40 });
    const client = chat.connect();
    client.sendRaw('1|mason');
    chat.advance(60);

    // The replies to these two commands exceed the output limit of 40 bytes.
    client.stopReading();
    client.sendRaw('2');
    chat.advance(60);
    client.sendRaw('2');
    chat.advance(60);

    // The first half of a command waits for longer than the pause, and is still joined with the second.
    client.sendRaw('1|ma');
    expect(client.isPaused).toBe(true);
    chat.advance(100);
    client.resumeReading();
    client.sendRaw('ria');
    chat.advance(100);
    expect(client.read().at(-1)).toBe(created('maria'));
  });

  it('requires newlines once the connection has sent one', () => {
    const chat = new PipeHarness();
    const client = chat.connect();
    client.sendRaw('1|mason');
    chat.advance(50);

    client.sendRaw('2\n2');
    chat.advance(500);
    expect(client.read()).toEqual([created('mason'), 'Showing all accounts: mason']);

    client.sendRaw('\n');
    chat.settle();
    expect(client.read()).toEqual(['Showing all accounts: mason']);
  });

  it('waits for the rest of a stalled line from a client that uses newlines', () => {
    const chat = new PipeHarness();
    const client = chat.connect();
    client.send('2');
    client.sendRaw('1|ma');
    chat.advance(500);
    client.sendRaw('son\n');
    chat.settle();
    expect(client.read()).toEqual([created('mason')]);
  });

  it('runs the pending bytes as one command on a half-close', () => {
    const client = new PipeHarness().connect();
    client.sendRaw('1|mason');
    client.endInput();
    expect(client.read()).toEqual([created('mason')]);
  });

  it('requires newlines with unframedAfterMs 0, or on a listener with line framing', () => {
    const chat = new PipeHarness({ unframedAfterMs: 0 });
    const plain = chat.connect();
    const other = new PipeHarness();
    const framed = other.connect({ framing: 'lines' });

    plain.sendRaw('2');
    framed.sendRaw('2');
    chat.advance(1000);
    other.advance(1000);
    expect([...plain.read(), ...framed.read()]).toEqual([]);
  });

  it('replaces non-ASCII characters in output to an unframed client', () => {
    const chat = new PipeHarness();
    const client = chat.connect();
    client.sendRaw('1|mason');
    chat.advance(50);
    chat.createUser('wayne').send('3|mason|Grüße 👋');
    expect(client.read()).toEqual([created('mason'), 'wayne: Gr??e ?']);
  });

  it('logs out and closes on a half-close', () => {
    const chat = new PipeHarness();
    const client = chat.connect();
    client.sendRaw('1|mason');
    chat.advance(50);
    client.endInput();
    expect(client.isClosed).toBe(true);
    expect(chat.createUser('wayne').send('3|mason|hi')).toEqual([
      "message from wayne has been delivered to mason's mailbox",
    ]);
  });
});

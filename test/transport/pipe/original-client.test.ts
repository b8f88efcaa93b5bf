/*
 * The protocol's original client sends commands without a newline. Until a connection has sent one, it is
 * "unframed", and a short pause ends each command.
 */

import { describe, expect, it } from 'vitest';
import { PipeHarness } from './pipe-harness.ts';

const created = (name: string): string => `Success New Account Creation! Your new Account ID: ${name}123`;

describe('unframed commands', () => {
  it('runs a command without a newline after a pause', () => {
    const chat = new PipeHarness();
    const client = chat.connect();
    client.sends('1|mason');
    chat.pass(30);
    expect(client.read()).toEqual([]);
    chat.pass(20);
    expect(client.read()).toEqual([created('mason')]);
    client.sends('2');
    chat.pass(50);
    expect(client.read()).toEqual(['Showing all accounts: mason']);
  });

  it('joins bytes that arrive before the pause is over', () => {
    const chat = new PipeHarness();
    const client = chat.connect();
    client.sends('1|ma');
    chat.pass(30);
    client.sends('son');
    chat.pass(30);
    expect(client.read()).toEqual([]);
    chat.pass(20);
    expect(client.read()).toEqual([created('mason')]);
  });

  it('does not mistake a stall of the node for a pause of the client', () => {
    const chat = new PipeHarness();
    const client = chat.connect();
    client.sends('1|ma');
    chat.nowMs += 500;
    chat.n1.service.tick();
    chat.settle();
    client.sends('son\n');
    chat.settle();
    expect(client.read()).toEqual([created('mason')]);
  });

  it('runs a command that had to wait while the client was not reading', () => {
    for (const waitMs of [10, 30, 45, 60, 100]) {
      const chat = new PipeHarness({ outputBytesPerConnection: 60 });
      const client = chat.connect();
      client.sends('1|mason');
      chat.pass(60);
      client.stopsReading();
      for (client.sends('2'); !client.isPaused; client.sends('2')) chat.pass(60);
      chat.pass(waitMs);
      client.readsAgain();
      client.read();
      chat.pass(1_000);
      expect(client.read(), `after ${waitMs} ms`).toEqual(['Showing all accounts: mason']);
    }
  });

  it('does not count time as a pause while the node is not reading the socket', () => {
    const chat = new PipeHarness({ outputBytesPerConnection: 40 });
    const client = chat.connect();
    client.sends('1|mason');
    chat.pass(60);
    client.stopsReading();
    client.sends('2');
    chat.pass(60);
    client.sends('2');
    chat.pass(60);
    client.sends('1|ma');
    expect(client.isPaused).toBe(true);
    chat.pass(100);
    client.readsAgain();
    client.sends('ria');
    chat.pass(100);
    expect(client.read().at(-1)).toBe(created('maria'));
  });

  it('requires newlines once the connection has sent one', () => {
    const chat = new PipeHarness();
    const client = chat.connect();
    client.sends('1|mason');
    chat.pass(50);
    client.sends('2\n2');
    chat.pass(500);
    expect(client.read()).toEqual([created('mason'), 'Showing all accounts: mason']);
    client.sends('\n');
    chat.settle();
    expect(client.read()).toEqual(['Showing all accounts: mason']);
  });

  it('waits for the rest of a stalled line from a client that uses newlines', () => {
    const chat = new PipeHarness();
    const client = chat.connect();
    client.says('2');
    client.sends('1|ma');
    chat.pass(500);
    client.sends('son\n');
    chat.settle();
    expect(client.read()).toEqual([created('mason')]);
  });

  it('runs the pending bytes as one command on a half-close', () => {
    const client = new PipeHarness().connect();
    client.sends('1|mason');
    client.endsInput();
    expect(client.read()).toEqual([created('mason')]);
  });

  it('requires newlines with unframedAfterMs 0, or on a listener with line framing', () => {
    const chat = new PipeHarness({ unframedAfterMs: 0 });
    const plain = chat.connect();
    const other = new PipeHarness();
    const framed = other.connect({ framing: 'lines' });
    plain.sends('2');
    framed.sends('2');
    chat.pass(1000);
    other.pass(1000);
    expect([...plain.read(), ...framed.read()]).toEqual([]);
  });

  it('replaces non-ASCII characters in output to an unframed client', () => {
    const chat = new PipeHarness();
    const client = chat.connect();
    client.sends('1|mason');
    chat.pass(50);
    chat.person('wayne').says('3|mason|Grüße 👋');
    expect(client.read()).toEqual([created('mason'), 'wayne: Gr??e ?']);
  });

  it('logs out and closes on a half-close', () => {
    const chat = new PipeHarness();
    const client = chat.connect();
    client.sends('1|mason');
    chat.pass(50);
    client.endsInput();
    expect(client.isClosed).toBe(true);
    expect(chat.person('wayne').says('3|mason|hi')).toEqual([
      "message from wayne has been delivered to mason's mailbox",
    ]);
  });
});

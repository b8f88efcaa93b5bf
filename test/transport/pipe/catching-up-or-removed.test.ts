/* A node that cannot serve refuses `hello`, so that the client tries another node. */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { PipeHarness } from './pipe-harness.ts';

const HELLO = 'hello|a-client-id-of-22-to-64_chars|1';
const OK = expect.stringMatching(/^!hello\|ok\|/);
const REFUSED = expect.stringMatching(/^!hello\|unavailable\|.*catching up/);

describe('restarted node that is catching up', () => {
  it('accepts a waiting hello if it catches up quickly', () => {
    const chat = new PipeHarness();
    const restarted = chat.restart(chat.n2);
    chat.n2.log.elect(nodeId('n1'));
    const client = restarted.connect();
    client.sendRaw(`${HELLO}\n`);
    chat.advance(100);
    expect(client.read()).toEqual([]);

    restarted.log.begin();
    chat.settle();
    expect(client.read()).toEqual([OK]);
  });

  it('refuses waiting and new hellos when catching up takes long, until it is done', () => {
    const chat = new PipeHarness();
    const restarted = chat.restart(chat.n2);
    chat.n2.log.elect(nodeId('n1'));
    const first = restarted.connect();
    first.sendRaw(`${HELLO}\n`);
    chat.advance(500);
    expect(first.read()).toEqual([REFUSED]);

    // The node has been catching up for long by now, so a new hello is refused almost at once.
    const second = restarted.connect();
    second.sendRaw(`${HELLO}\n`);
    chat.advance(60);
    expect(second.read()).toEqual([REFUSED]);

    restarted.log.begin();
    expect(restarted.connect().send(HELLO)).toEqual([OK]);
  });

  it('lets hello wait until the timeout when there is no leader to redirect to', () => {
    const chat = new PipeHarness();
    const restarted = chat.restart(chat.n2);
    restarted.log.loseQuorum();
    const client = restarted.connect();
    client.sendRaw(`${HELLO}\n`);
    chat.advance(4_000);
    expect(client.read()).toEqual([]);
    chat.advance(1_100);
    expect(client.read()).toEqual([expect.stringContaining('no leader could be reached within 5 s')]);
  });

  it('lets a connection without hello wait, because it cannot fail over', () => {
    const chat = new PipeHarness();
    const restarted = chat.restart(chat.n2);
    chat.n2.log.elect(nodeId('n1'));
    const person = restarted.connect();
    person.sendRaw('1|ann\n');
    chat.advance(1_000);
    expect(person.read()).toEqual([]);
    restarted.log.begin();
    chat.settle();
    expect(person.read()).toEqual([expect.stringContaining('ann123')]);
  });
});

describe('node removed from the cluster', () => {
  it('redirects connected and new clients to the remaining nodes', () => {
    const chat = new PipeHarness();
    const client = chat.connect();
    client.send(HELLO);
    chat.n1.service.nodesChanged([{ id: 'n2', client: '127.0.0.1:6667' }]);
    chat.settle();
    expect(client.read()).toEqual(['!nodes|n2 127.0.0.1:6667', '!shutdown|']);
    expect(client.isClosed).toBe(true);

    const late = chat.connect();
    late.sendRaw(`${HELLO}\n`);
    chat.advance(60);
    expect(late.read()).toEqual([
      '!nodes|n2 127.0.0.1:6667',
      expect.stringContaining('does not belong to the cluster'),
    ]);
  });
});

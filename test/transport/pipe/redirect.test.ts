/*
 * The `!nodes` notice gives a client the addresses of the cluster's nodes, so that it can reconnect
 * elsewhere.
 *
 * `change` returns `news` if the list differs from the last one. The second argument of `noticeFor` is the
 * result code of the reply that the notice would accompany.
 */

import { describe, expect, it } from 'vitest';
import { KnownNodes } from '../../../src/transport/pipe/redirect.ts';
import { PipeHarness } from './pipe-harness.ts';

const n1 = { id: 'n1', client: '127.0.0.1:6666' };
const plainListener = { reach: 'network', framing: 'guess' } as const;
const n4 = { id: 'n4', client: '[::1]:6671' };

describe('KnownNodes', () => {
  it('sends a remote client without TLS only to nodes that have no TLS port', () => {
    const plain = { id: 'n1', client: '192.0.2.1:6666' };
    const secure = { id: 'n2', client: '192.0.2.2:6666', clientTls: '192.0.2.2:6696' };
    const local = { reach: 'network', framing: 'guess' } as const;
    const remote = { ...local, isRemote: true };

    const mixed = new KnownNodes([plain, secure]);
    expect(mixed.noticeFor(local, 'unavailable')).toContain(secure.client);
    expect(mixed.noticeFor(remote, 'unavailable')).toBe(
      new KnownNodes([plain]).noticeFor(local, 'unavailable'),
    );
    expect(new KnownNodes([secure]).noticeFor(remote, 'unavailable')).toBeNull();
  });

  it('has no notice while the nodes are those of the configuration', () => {
    const knownNodes = new KnownNodes([n1]);
    expect(knownNodes.change([n1])).toBe('nothing-new');
    expect(knownNodes.noticeFor(plainListener)).toBeNull();
  });

  it('lists the nodes with an unavailable reply, even if they have not changed', () => {
    const knownNodes = new KnownNodes([n1, n4]);
    expect(knownNodes.noticeFor(plainListener, 'unavailable')).toBe(
      '!nodes|n1 127.0.0.1:6666,n4 [::1]:6671\n',
    );
    expect(knownNodes.noticeFor(plainListener, 'conflict')).toBeNull();
  });

  it('lists the nodes after every change, even a change back to the first list', () => {
    const knownNodes = new KnownNodes([n1]);
    expect(knownNodes.change([n1, n4])).toBe('news');
    expect(knownNodes.noticeFor(plainListener)).toBe('!nodes|n1 127.0.0.1:6666,n4 [::1]:6671\n');
    expect(knownNodes.change([n1, n4])).toBe('nothing-new');
    expect(knownNodes.change([n1])).toBe('news');
    expect(knownNodes.noticeFor(plainListener)).toBe('!nodes|n1 127.0.0.1:6666\n');
  });

  it('always lists the TLS addresses, and only those, for a TLS listener', () => {
    const knownNodes = new KnownNodes([{ ...n1, clientTls: 'one.test:6697' }, n4]);
    const listener = { ...plainListener, by: 'tls' } as const;
    expect(knownNodes.noticeFor(listener)).toBe('!nodes|n1 one.test:6697\n');
    knownNodes.change([n4, { id: 'n5', client: '', clientTls: 'five.test:6697' }]);
    expect(knownNodes.noticeFor(listener)).toBe('!nodes|n5 five.test:6697\n');
  });

  it('ignores a node without a client address', () => {
    const knownNodes = new KnownNodes([n1]);
    expect(knownNodes.change([n1, { id: 'n5', client: '' }])).toBe('nothing-new');
  });
});

describe('!nodes notice on hello', () => {
  const hello = 'hello|a-client-id-of-22-to-64_chars|1\n';
  const nodesNotice = '!nodes|n1 127.0.0.1:6666,n4 [::1]:6671';

  it('follows a successful hello when the nodes have changed', () => {
    const chat = new PipeHarness();
    chat.n1.service.nodesChanged([n1, n4]);
    const client = chat.connect();
    client.sendRaw(hello);
    chat.settle();
    expect(client.read()).toEqual([expect.stringMatching(/^!hello\|ok\|/), nodesNotice]);
  });

  it('precedes the refusal when the node has no majority', () => {
    const chat = new PipeHarness();
    chat.n1.service.nodesChanged([n1, n4]);
    chat.n1.log.loseQuorum();
    const client = chat.connect();
    client.sendRaw(hello);
    chat.advance(5_100);
    expect(client.read()).toEqual([nodesNotice, expect.stringMatching(/^!hello\|unavailable\|/)]);
  });
});

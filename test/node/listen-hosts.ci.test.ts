/*
 * `hostsToListenOn(ownHost, peerHosts)` chooses the addresses on which a node listens for its peers. Debian
 * resolves a machine's own name to 127.0.1.1, as for `oslo` below, where remote peers could not reach it.
 */

import { lookup } from 'node:dns/promises';
import { connect } from 'node:net';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import { hostsToListenOn } from '../../src/node/listeners.ts';
import { Endpoint } from '../transport/peers/link-harness.ts';

vi.mock('node:dns/promises', () => ({ lookup: vi.fn() }));

/** The records of the mocked DNS lookup. Other names are not found. */
const dnsRecords: Record<string, readonly string[]> = {
  oslo: ['127.0.1.1'],
  lima: ['192.0.2.12'],
  alias: ['127.0.0.2'],
  localhost: ['127.0.0.1', '127.0.0.3'],
  outside: ['192.0.2.1'],
};

beforeEach(() => {
  vi.mocked(lookup).mockImplementation(((name: string) => {
    const addresses = dnsRecords[name];
    if (addresses === undefined) return Promise.reject(new Error('ENOTFOUND'));
    return Promise.resolve(addresses.map((address) => ({ address, family: 4 })));
  }) as never);
});

const hostsOf = async (host: string, ...peerHosts: string[]) =>
  (await hostsToListenOn(host, peerHosts)).hosts;

describe('hostsToListenOn', () => {
  it('returns an IP address unchanged', async () => {
    expect(await hostsOf('127.0.0.1', 'lima')).toEqual(['127.0.0.1']);
    expect(await hostsOf('0.0.0.0', 'lima')).toEqual(['0.0.0.0']);
  });

  it('returns every local address of a host name', async () => {
    expect(await hostsOf('localhost', 'lima')).toEqual(['127.0.0.1', '127.0.0.3']);
  });

  it('listens on all interfaces if its name resolves to loopback and a peer is remote', async () => {
    expect(await hostsOf('oslo', 'alias', 'lima')).toEqual([expect.stringMatching(/^(::|0\.0\.0\.0)$/)]);
    expect(await hostsOf('oslo', 'unknown')).toEqual([expect.stringMatching(/^(::|0\.0\.0\.0)$/)]);
    expect((await hostsToListenOn('oslo', ['lima'])).notice).toContain('oslo resolves to 127.0.1.1 here');
  });

  it('stays on loopback if all nodes are on loopback', async () => {
    expect(await hostsOf('oslo', 'alias', 'oslo')).toEqual(['127.0.1.1']);
    expect(await hostsOf('oslo')).toEqual(['127.0.1.1']);
  });

  it('returns the name unchanged if it resolves to no local address', async () => {
    expect(await hostsOf('unknown', 'lima')).toEqual(['unknown']);
    expect(await hostsOf('outside', 'lima')).toEqual(['outside']);
  });
});

describe('peer listener on several addresses', () => {
  it('accepts connections on the same port at each address', async () => {
    const endpoint = new Endpoint('n1');
    const listenHosts = ['127.0.0.1', '127.0.0.2'];
    const { port } = await endpoint.open({}, { listenHosts, self: nodeId('n1') });
    for (const host of listenHosts)
      await new Promise<void>((resolve, reject) => {
        const socket = connect({ host, port }, () => {
          socket.destroy();
          resolve();
        }).on('error', reject);
      });
    await endpoint.close();
  });
});

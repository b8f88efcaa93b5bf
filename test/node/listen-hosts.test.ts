import { lookup } from 'node:dns/promises';
import { connect } from 'node:net';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import { hostsToListenOn } from '../../src/node/listeners.ts';
import { Endpoint } from '../transport/peers/link-harness.ts';

vi.mock('node:dns/promises', () => ({ lookup: vi.fn() }));

/** What the system says of each name; of others that there is none. */
const names: Record<string, readonly string[]> = {
  oslo: ['127.0.1.1'],
  lima: ['192.0.2.12'],
  alias: ['127.0.0.2'],
  localhost: ['127.0.0.1', '127.0.0.3'],
  outside: ['192.0.2.1'],
};

beforeEach(() => {
  vi.mocked(lookup).mockImplementation(((name: string) => {
    const addresses = names[name];
    if (addresses === undefined) return Promise.reject(new Error('ENOTFOUND'));
    return Promise.resolve(addresses.map((address) => ({ address, family: 4 })));
  }) as never);
});

const hostsOf = async (host: string, ...others: string[]) => (await hostsToListenOn(host, others)).hosts;

describe('where a node listens', () => {
  it('is the very address that it was given', async () => {
    expect(await hostsOf('127.0.0.1', 'lima')).toEqual(['127.0.0.1']);
    expect(await hostsOf('0.0.0.0', 'lima')).toEqual(['0.0.0.0']);
  });

  it('is every address that its name has here', async () => {
    expect(await hostsOf('localhost', 'lima')).toEqual(['127.0.0.1', '127.0.0.3']);
  });

  it('is everywhere if its name is a loopback address and another node is on another machine', async () => {
    expect(await hostsOf('oslo', 'alias', 'lima')).toEqual([expect.stringMatching(/^(::|0\.0\.0\.0)$/)]);
    expect(await hostsOf('oslo', 'unknown')).toEqual([expect.stringMatching(/^(::|0\.0\.0\.0)$/)]);
    expect((await hostsToListenOn('oslo', ['lima'])).notice).toContain('oslo resolves to 127.0.1.1 here');
  });

  it('is loopback if all nodes are there', async () => {
    expect(await hostsOf('oslo', 'alias', 'oslo')).toEqual(['127.0.1.1']);
    expect(await hostsOf('oslo')).toEqual(['127.0.1.1']);
  });

  it('is left to the system if the name says nothing of this machine', async () => {
    expect(await hostsOf('unknown', 'lima')).toEqual(['unknown']);
    expect(await hostsOf('outside', 'lima')).toEqual(['outside']);
  });
});

describe('a peer port at several addresses', () => {
  it('has one number, and answers at each', async () => {
    const end = new Endpoint('n1');
    const listenHosts = ['127.0.0.1', '127.0.0.2'];
    const { port } = await end.open({}, { listenHosts, self: nodeId('n1') });
    for (const host of listenHosts)
      await new Promise<void>((resolve, reject) => {
        const socket = connect({ host, port }, () => {
          socket.destroy();
          resolve();
        }).on('error', reject);
      });
    await end.close();
  });
});

/*
 * `ownAddresses` chooses the addresses of a node that joins a cluster. It takes the node's ID, its
 * command-line options, its previously known addresses if any, and the address of the member that it joins
 * through.
 */

import { describe, expect, it } from 'vitest';
import { ownAddresses } from '../../../src/cli/node/join-cluster.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';

const n4 = nodeId('n4');
const localMember = { host: '127.0.0.1', port: 8001 };
const remoteMember = { host: '192.0.2.11', port: 8001 };
const known = {
  id: n4,
  peer: { ...remoteMember, port: 1 },
  client: { ...remoteMember, port: 2 },
  http: { ...remoteMember, port: 3 },
};

describe('ownAddresses of a joining node', () => {
  it('prefers addresses from the command line to the known ones', async () => {
    const addresses = await ownAddresses(n4, { client: '192.0.2.14:6666' }, known, remoteMember);
    expect(addresses).toEqual({ ...known, client: { host: '192.0.2.14', port: 6666 } });
  });

  it('picks free loopback ports if the cluster runs on this machine', async () => {
    const { peer, client, http } = await ownAddresses(n4, {}, undefined, localMember);
    expect(new Set([peer, client, http].map(({ port }) => port)).size).toBe(3);
    expect(new Set([peer, client, http].map(({ host }) => host))).toEqual(new Set(['127.0.0.1']));
  });

  it('requires explicit addresses if the cluster runs on another machine', async () => {
    await expect(ownAddresses(n4, { peer: '192.0.2.14:7001' }, undefined, remoteMember)).rejects.toThrow(
      '--client is required',
    );
  });

  it.each(['nowhere', '192.0.2.14', '192.0.2.14:0', '192.0.2.14:99999'])(
    'rejects the invalid address %s',
    async (peer) => {
      await expect(ownAddresses(n4, { peer }, known, remoteMember)).rejects.toThrow(
        `--peer ${peer}: must be host:port`,
      );
    },
  );
});

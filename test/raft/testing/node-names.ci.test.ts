/*
 * Log entries can encode node names of up to 255 Latin-1 characters. A node that is configured with another
 * name starts with a warning, and cannot propose commands.
 *
 * `cluster.until` advances simulated time until a promise settles. `ListMachine` appends each command's first
 * byte to `items`.
 */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { CodecError } from '../../../src/raft/codec/bytes.ts';
import { encodeCommandBatch } from '../../../src/raft/driver/command-batch.ts';
import { ENDED, encodeIncarnation } from '../../../src/raft/driver/incarnation-payload.ts';
import type { ReplicaWarning } from '../../../src/raft/index.ts';
import { TestCluster } from '../../../src/raft/testing/index.ts';
import { ListMachine } from './list-machine.ts';

const machine = (): ListMachine => new ListMachine();
const COMMAND = Uint8Array.of(1);

async function clusterWith(name: string) {
  const warnings: ReplicaWarning[] = [];
  const onWarning = (warning: ReplicaWarning): void => void warnings.push(warning);
  const cluster = await TestCluster.start({ machine, nodes: ['n1', 'n2', name], onWarning });
  const makeLeader = async (id: string): Promise<void> => {
    await cluster.until(cluster.replica(cluster.leader!).transferLeadership(id));
    await cluster.advance(1_000);
    expect(cluster.leader).toBe(id);
  };
  return { cluster, warnings, makeLeader };
}

describe.each([
  { what: 'Latin-1 letters', name: 'Zürich ÿ' },
  { what: '255 characters', name: 'é'.repeat(255) },
])('a supported node name ($what)', ({ name }) => {
  it('lets the node propose as follower and as leader, without a warning', async () => {
    const { cluster, warnings, makeLeader } = await clusterWith(name);
    for (const leader of ['n1', name]) {
      await makeLeader(leader);
      await cluster.until(cluster.replica(name).propose(COMMAND));
    }
    expect(warnings).toEqual([]);
  });

  it('is accepted by addMember', async () => {
    const cluster = await TestCluster.start({ machine });
    await expect(cluster.until(cluster.replica(cluster.leader!).addMember(name))).resolves.toBeUndefined();
  });
});

describe.each([
  { what: 'letters beyond Latin-1', name: '東京' },
  { what: '256 characters', name: 'x'.repeat(256) },
])('an unsupported node name ($what)', ({ name }) => {
  const cause = expect.stringContaining('1 to 255 Latin-1 characters');

  it('makes the encoders throw', () => {
    const node = nodeId(name);
    expect(() => encodeCommandBatch(node, 1, 1, 0, [])).toThrow(CodecError);
    expect(() => encodeIncarnation({ node, replaces: 0, nonce: ENDED })).toThrow(CodecError);
  });

  it('is refused by addMember and replaceMember', async () => {
    const cluster = await TestCluster.start({ machine });
    const leader = cluster.replica(cluster.leader!);
    const refusal = { code: 'REFUSED', message: cause };
    await expect(cluster.until(leader.addMember(name))).rejects.toMatchObject(refusal);
    await expect(cluster.until(leader.replaceMember('n1', name))).rejects.toMatchObject(refusal);
    expect(leader.status().members).toHaveLength(3);
  });

  it('causes a warning on every node at startup', async () => {
    const { warnings } = await clusterWith(name);
    expect(warnings).toEqual(Array.from({ length: 3 }, () => ({ code: 'node-name', message: cause })));
  });

  it('makes propose() reject with the reason, while read() still works', async () => {
    const { cluster } = await clusterWith(name);
    const replica = cluster.replica(name);
    await expect(cluster.until(replica.propose(COMMAND))).rejects.toMatchObject({
      code: 'NOT_DONE',
      message: cause,
    });
    await expect(cluster.until(replica.read())).resolves.toBeUndefined();
  });

  it('lets the node lead without writing an unreadable entry', async () => {
    const { cluster, makeLeader } = await clusterWith(name);
    await makeLeader(name);
    await cluster.until(cluster.replica('n1').propose(COMMAND));
    for (const id of cluster.running) await cluster.restart(id);
    await cluster.settle();
    expect(cluster.running.map((id) => cluster.machine(id).items)).toEqual([[1], [1], [1]]);
  });

  it.each(['follower', 'leader'])('does not prevent removing the node while it is %s', async (role) => {
    const { cluster, makeLeader } = await clusterWith(name);
    await makeLeader(role === 'leader' ? name : 'n1');
    await cluster.until(cluster.replica(cluster.leader!).removeMember(name));
    await cluster.until(cluster.replica(name).stop());
    await cluster.until(cluster.replica('n1').propose(COMMAND));
    expect(cluster.replica('n1').status().members).toHaveLength(2);
  });
});

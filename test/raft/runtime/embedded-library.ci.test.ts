/*
 * Uses the public Raft library (`startReplica`, `recoverReplica`) as an application would, with a small state
 * machine on real folders.
 *
 * NOT_DONE means that a call certainly had no effect. `pressure` is the used share of the proposal queue.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  AdminError,
  bodyOf,
  openRaftFolder,
  recoverReplica,
  startReplica,
  type ReplicaMachine,
  type ReplicaOptions,
  type RunningReplica,
} from '../../../src/raft/index.ts';
import { tcpNetwork } from '../../../src/transport/peers/index.ts';
import { portsForTest } from '../../support/ports-for-test.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { until, within } from '../../support/until.ts';

/** A list of strings. Its snapshot is a single piece of any size, as in a naive application. */
class TextStore implements ReplicaMachine<number> {
  texts: string[] = [];
  apply(command: Parameters<ReplicaMachine<number>['apply']>[0]): number {
    return this.texts.push(new TextDecoder().decode(bodyOf(command)));
  }
  *takeSnapshot() {
    yield new TextEncoder().encode(JSON.stringify(this.texts));
  }
  beginRestore() {
    let texts: string[] = [];
    return {
      add: (piece: Uint8Array) => void (texts = JSON.parse(new TextDecoder().decode(piece)) as string[]),
      finish: () => void (this.texts = texts),
    };
  }
}

const encode = (text: string): Uint8Array => new TextEncoder().encode(text);
const disconnectedNetwork = () => ({ send: () => undefined, setPeers: () => undefined });

let folder: string;
let running: RunningReplica<number>[];

beforeEach(() => {
  folder = temporaryFolder();
  running = [];
});

afterEach(async () => {
  await Promise.all(running.map((replica) => replica.kill()));
});

async function start(
  id: string,
  machine: ReplicaMachine<number>,
  options: Partial<ReplicaOptions<number>> = {},
): Promise<RunningReplica<number>> {
  const replica = await startReplica({
    id,
    nodes: [id],
    folder: join(folder, id),
    machine,
    network: disconnectedNetwork,
    ...options,
  });
  running.push(replica);
  return replica;
}

describe('a snapshot with a single piece', () => {
  it('is restored intact when the piece is larger than 64 KiB', async () => {
    const store = new TextStore();
    const first = await start('n1', store);
    for (let n = 0; n < 3; n += 1) await first.propose(encode(`${n}`.repeat(100_000)));
    await first.takeSnapshot();
    await first.propose(encode('after'));
    await first.stop();

    const again = new TextStore();
    const second = await start('n1', again);
    await second.read();
    expect(again.texts).toEqual(store.texts);
  });
});

describe('recoverReplica after a lost majority', () => {
  /**
   * Marks the node's log as untrustworthy, as happens when peers prove that it differs from the cluster's.
   * Then reopens the folder, which renames the old files and starts an empty log.
   */
  async function setLogAside(id: string): Promise<void> {
    const open = () =>
      openRaftFolder({
        path: join(folder, id),
        nodeId: id,
        segmentBytes: 1 << 20,
        configured: ['n1', 'n2', 'n3'],
        onAlarm: () => undefined,
        onFailure: () => undefined,
      });
    const before = await open();
    before.rememberVoters(['n1', 'n2', 'n3']);
    before.noteForgotten('a term was led twice', 'useless');
    await before.close();
    const after = await open();
    expect(after.recovered.entries).toEqual([]);
    await after.close();
  }

  it('restores all commands from the files that were set aside', async () => {
    // Each node gets a log of its own: n1 has 3 commands in a snapshot, and n2 has 5 in its log.
    for (const [id, count] of [
      ['n1', 3],
      ['n2', 5],
    ] as const) {
      const replica = await start(id, new TextStore());
      for (let n = 1; n <= count; n += 1) await replica.propose(encode(`${n}`));
      if (id === 'n1') await replica.takeSnapshot();
      await replica.kill();
      await setLogAside(id);
    }

    for (const [id, count] of [
      ['n1', 3],
      ['n2', 5],
    ] as const) {
      const store = new TextStore();
      // The trailing slash is what a shell's tab completion adds.
      const options = { id, nodes: ['n1', 'n2', 'n3'], folder: join(folder, id, '/'), machine: store };
      expect(await recoverReplica(options)).toMatchObject({ problem: null });
      expect(store.texts).toHaveLength(count);
    }
  });
});

describe('a read without a leader', () => {
  it('waits, and rejects with NOT_DONE when the replica stops', async () => {
    const replica = await start('n1', new TextStore(), { nodes: ['n1', 'n2', 'n3'] });
    const answer = expect(replica.read()).rejects.toMatchObject({
      code: 'NOT_DONE',
      message: expect.stringContaining('stopped'),
    });
    await replica.kill();
    await answer;
  });
});

describe('backpressure on a replica that cannot commit', () => {
  it('raises pressure as proposals queue up, and resolves drained() when they are aborted', async () => {
    const replica = await start('n1', new TextStore(), { nodes: ['n1', 'n2', 'n3'] });
    const controller = new AbortController();
    const large = new Uint8Array(16 * 1024 * 1024);
    expect(replica.pressure).toBe(0);
    const waiting = [1, 2, 3].map(() => replica.propose(large, { signal: controller.signal }));
    // 48 MiB are queued, of 64 MiB.
    expect(replica.pressure).toBe(0.75);

    const drained = replica.drained();
    controller.abort();
    await Promise.allSettled(waiting);
    await within('drained() resolves', drained);
    expect(replica.pressure).toBe(0);
  });
});

describe('a cluster of replicas over TCP', () => {
  it('adds a member, transfers leadership, removes a member and recovers from one folder', async () => {
    const [port1, port2, port3] = await portsForTest(3);
    const addresses = { n1: `127.0.0.1:${port1}`, n2: `127.0.0.1:${port2}`, n3: `127.0.0.1:${port3}` };
    const pair = { n1: addresses.n1, n2: addresses.n2 };
    const first = { nodes: ['n1', 'n2'], network: tcpNetwork(pair) };
    const stores = [new TextStore(), new TextStore(), new TextStore()] as const;
    const [n1, n2] = await Promise.all([start('n1', stores[0], first), start('n2', stores[1], first)]);
    await n1.propose(encode('one'));

    // A follower refuses to add a member, and names the leader.
    const leaderOf = (replicas: readonly RunningReplica<number>[]) =>
      replicas.find((replica) => replica.status().role === 'leader');
    const follower = leaderOf([n1, n2]) === n1 ? n2 : n1;
    const refusal = await follower.addMember('n3', addresses.n3).catch((error: unknown) => error);
    expect(refusal).toBeInstanceOf(AdminError);
    expect(refusal).toMatchObject({ code: 'NOT_LEADER', leader: leaderOf([n1, n2])?.status().id });

    // n3 joins, and takes over as leader.
    await leaderOf([n1, n2])!.addMember('n3', addresses.n3);
    const all = { nodes: Object.keys(addresses), joining: true, network: tcpNetwork(addresses) };
    const n3 = await start('n3', stores[2], all);
    await until('n3 votes', () =>
      n3.status().members.some(({ id, role }) => id === 'n3' && role === 'voter'),
    );
    await n3.propose(encode('two'));
    await leaderOf([n1, n2])!.transferLeadership('n3');
    await until('n3 leads', () => n3.status().role === 'leader');

    // The removed n2 refuses all calls, while the cluster continues.
    await n3.removeMember('n2');
    const refused = { code: 'NOT_DONE', message: expect.stringContaining('removed from its cluster') };
    await until('n2 is removed and has no leader', () => n2.status().removed && n2.status().leader === null);
    await expect(n2.propose(encode('lost'))).rejects.toMatchObject(refused);
    await expect(n2.read()).rejects.toMatchObject(refused);
    await n3.read();
    expect(stores[2].texts).toEqual(['one', 'two']);
    await expect(n3.removeMember('n9')).rejects.toMatchObject({ code: 'REFUSED' });
    await Promise.all([n1, n2, n3].map((replica) => replica.kill()));

    // With all nodes gone, the folder of n3 becomes a cluster of one that has every command.
    const options = { id: 'n3', nodes: ['n3'], folder: join(folder, 'n3') };
    const recovered = await recoverReplica({ ...options, machine: new TextStore() });
    expect(recovered.problem).toBeNull();
    expect(existsSync(recovered.oldFolder)).toBe(true);
    const store = new TextStore();
    const again = await start('n3', store);
    expect(await again.propose(encode('three'))).toBe(3);
    expect(store.texts).toEqual(['one', 'two', 'three']);
  });
});

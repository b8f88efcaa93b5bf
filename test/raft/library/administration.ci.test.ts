/*
 * `status`, `waitFor`, and the outcomes of administrative requests, on a simulated cluster.
 *
 * `TestCluster` runs three replicas on a simulated clock. `cluster.until(promise)` advances that clock until
 * the promise settles, and throws if an optional time in milliseconds passes first. `ListMachine` appends
 * each command to a list, and returns the list's length.
 */

import { getEventListeners } from 'node:events';
import { describe, expect, it } from 'vitest';
import { WaitError } from '../../../src/raft/index.ts';
import { TestCluster } from '../../../src/raft/testing/index.ts';
import { ListMachine } from '../testing/list-machine.ts';

/** Returns the leader's replica, and the IDs of the two followers. */
async function start() {
  const cluster = await TestCluster.start({ machine: () => new ListMachine() });
  const [follower, other] = cluster.running.filter((id) => id !== cluster.leader) as [string, string];
  return { cluster, leader: cluster.replica(cluster.leader!), follower, other };
}

describe('status', () => {
  it("reports the leader's state and its last snapshot", async () => {
    const { cluster, leader } = await start();
    await cluster.until(leader.propose(Uint8Array.of(7)));
    await cluster.until(leader.takeSnapshot());

    const { id, appliedIndex, stateHash } = leader.status();
    // The machine's hash is its list, here "7". The replica appends eight hexadecimal digits of its own.
    expect(stateHash).toMatch(/^7[0-9a-f]{8}$/);
    expect(leader.status()).toMatchObject({
      role: 'leader',
      leader: id,
      ready: true,
      lastSnapshot: { index: appliedIndex },
      problems: [],
    });
  });

  it('lists each member with its connection and progress', async () => {
    const { cluster, leader, follower, other } = await start();
    await cluster.crash(follower);
    await cluster.until(leader.propose(Uint8Array.of(7)));

    const { members, lastIndex, id } = leader.status();
    const memberOf = (name: string) => members.find((member) => member.id === name);
    expect(memberOf(id)).toMatchObject({ role: 'voter', address: null, connected: true });
    expect(memberOf(other)).toMatchObject({ connected: true, matchIndex: lastIndex });
    expect(memberOf(follower)).toMatchObject({ connected: false, matchIndex: lastIndex - 1 });

    // Only the leader knows the progress of the members.
    const seenByFollower = cluster.replica(other).status().members;
    expect(seenByFollower.map((it) => it.matchIndex)).toEqual([null, null, null]);
  });

  it('is plain data that later commands do not change', async () => {
    const { cluster, leader } = await start();
    const statuses = [leader.status(), await leader.waitFor(() => true)];
    const before = JSON.stringify(statuses);

    await cluster.until(leader.propose(Uint8Array.of(7)));
    expect(JSON.stringify(statuses)).toBe(before);
  });
});

describe('waitFor', () => {
  it('resolves when a transfer has finished', async () => {
    const { cluster, leader, follower } = await start();
    await cluster.until(leader.transferLeadership(follower));
    expect(leader.status().transferTarget).toBe(follower);

    const status = await cluster.until(leader.waitFor((it) => it.leader === follower));
    expect(status).toMatchObject({ role: 'follower', transferTarget: null });
  });

  it('notices that a transfer to a dead node was abandoned', async () => {
    const { cluster, leader, follower } = await start();
    await cluster.crash(follower);
    await cluster.until(leader.transferLeadership(follower));
    const ended = leader.waitFor((it) => it.transferTarget === null);
    expect(await cluster.until(ended)).toMatchObject({ role: 'leader' });
  });

  it('resolves on any replica when a learner is promoted', async () => {
    const { cluster, leader, follower } = await start();
    await cluster.until(leader.addMember('n4'));
    expect(leader.status().members.at(-1)).toMatchObject({ role: 'learner', awaitsPromotion: true });

    // n4 is not running yet, so it cannot catch up.
    const promoted = cluster
      .replica(follower)
      .waitFor((it) => it.membershipCommitted && it.members.some((m) => m.id === 'n4' && m.role === 'voter'));
    await expect(cluster.until(promoted, 2_000)).rejects.toThrow('Still waiting');

    await cluster.restart('n4');
    expect((await cluster.until(promoted)).members).toHaveLength(4);
  });

  it('can wait for the state machine, without hashing it', async () => {
    const { cluster, leader, follower } = await start();
    const machine = cluster.machine(follower);
    let hashes = 0;
    machine.stateHash = () => {
      hashes += 1;
      return String(hashes);
    };

    const applied = cluster.replica(follower).waitFor(() => machine.items.length === 3);
    for (const byte of [1, 2, 3]) await cluster.until(leader.propose(Uint8Array.of(byte)));
    await cluster.until(applied);

    // The only hash is for the status that `waitFor` returns.
    expect(hashes).toBe(1);
  });

  it('rejects with ABORTED and the reason when its signal is aborted', async () => {
    const { cluster, leader } = await start();
    for (const signal of [cluster.clock.timeout(100), AbortSignal.abort('too late')]) {
      const error: unknown = await cluster.until(leader.waitFor(() => false, { signal }).catch((it) => it));
      expect(error).toBeInstanceOf(WaitError);
      expect(error).toMatchObject({ code: 'ABORTED', cause: signal.reason });
    }
  });

  it('rejects with STOPPED when the replica stops, and afterwards', async () => {
    const { leader } = await start();
    const waiting = leader.waitFor(() => false).catch((it) => it);

    await leader.kill();
    expect(await waiting).toMatchObject({ code: 'STOPPED' });
    await expect(leader.waitFor(() => true)).rejects.toMatchObject({ code: 'STOPPED' });
  });

  it('rejects with the error of its condition, and the replica continues', async () => {
    const { cluster, leader } = await start();
    const { lastIndex } = leader.status();
    const throwsAfterNextEntry = (it: { lastIndex: number }): boolean =>
      it.lastIndex > lastIndex && JSON.parse('{');
    const waiting = leader.waitFor(throwsAfterNextEntry).catch((it) => it);

    expect(await cluster.until(leader.propose(Uint8Array.of(1)))).toBe(1);
    expect(await waiting).toBeInstanceOf(SyntaxError);
  });

  it.each([
    ['a condition that is no function', 'leader', {}],
    ['an async condition', async () => false, {}],
    ['an invalid signal', () => true, { signal: 500 }],
  ])('rejects %s with BAD_ARGUMENT', async (_, condition, options) => {
    const { leader } = await start();
    await expect(leader.waitFor(condition as never, options as never)).rejects.toMatchObject({
      code: 'BAD_ARGUMENT',
    });
  });

  it('leaves no listener on a shared signal, nor does an administrative request', async () => {
    const { cluster, leader } = await start();
    const { signal } = new AbortController();
    await leader.waitFor(() => true, { signal });
    await cluster.until(leader.takeSnapshot({ signal }));
    expect(getEventListeners(signal, 'abort')).toEqual([]);
  });
});

describe('AdminError.inDoubt', () => {
  it('is false for a refusal, and on a follower', async () => {
    const { cluster, leader, follower } = await start();
    await expect(cluster.until(leader.addMember(follower))).rejects.toMatchObject({
      code: 'REFUSED',
      inDoubt: false,
    });
    await expect(cluster.until(cluster.replica(follower).addMember('n4'))).rejects.toMatchObject({
      code: 'NOT_LEADER',
      inDoubt: false,
    });
  });

  it('is true if the leader is cut off with the change in its log, and false for a queued one', async () => {
    const { cluster, leader } = await start();
    cluster.network.isolate(leader.status().id);

    const errors = ['n4', 'n5'].map((id) => leader.addMember(id).catch((it) => it));
    expect(await cluster.until(Promise.all(errors))).toMatchObject([
      { code: 'REFUSED', inDoubt: true },
      { code: 'NOT_LEADER', inDoubt: false },
    ]);
  });

  it('is true for a request that a stop interrupts, and false for a later one', async () => {
    const { leader } = await start();
    const pending = leader.addMember('n4').catch((it) => it);

    await leader.kill();
    expect(await pending).toMatchObject({ code: 'STOPPED', inDoubt: true });
    await expect(leader.addMember('n4')).rejects.toMatchObject({ code: 'STOPPED', inDoubt: false });
  });

  it('is true if the signal is aborted after the call, and false if before', async () => {
    const { cluster, leader } = await start();
    const controller = new AbortController();
    const pending = leader.addMember('n4', '', controller).catch((it) => it);

    controller.abort('enough');
    expect(await pending).toMatchObject({ code: 'REFUSED', inDoubt: true, cause: 'enough' });
    await expect(leader.addMember('n5', '', controller)).rejects.toMatchObject({ inDoubt: false });

    await cluster.advance(1_000);
    expect(leader.status().members.map(({ id }) => id)).toEqual(['n1', 'n2', 'n3', 'n4']);
  });
});

describe('transferLeadership during another transfer', () => {
  /** The leader has begun a transfer to `follower`, which has crashed, so the transfer stays in progress. */
  async function startTransfer() {
    const started = await start();
    await started.cluster.crash(started.follower);
    await started.cluster.until(started.leader.transferLeadership(started.follower));
    return started;
  }

  it('is refused for a node that is no voter, and for the leader', async () => {
    const { cluster, leader, follower } = await startTransfer();
    const errors = ['nobody', leader.status().id].map((to) =>
      leader.transferLeadership(to).catch((it) => it),
    );
    expect(await cluster.until(Promise.all(errors))).toMatchObject([
      { code: 'REFUSED', inDoubt: false, message: expect.stringContaining('not a voter') },
      { code: 'REFUSED', inDoubt: false, message: expect.stringContaining(`to ${follower} is in progress`) },
    ]);
    expect(leader.status().transferTarget).toBe(follower);
  });

  it('resolves for the same target, for any target, and for another voter, which takes over', async () => {
    const { cluster, leader, follower, other } = await startTransfer();
    await cluster.until(Promise.all([follower, undefined, other].map((to) => leader.transferLeadership(to))));
    await cluster.until(leader.waitFor((it) => it.leader === other));
  });

  it('resolves for the leader once that transfer was abandoned', async () => {
    const { cluster, leader } = await startTransfer();
    await cluster.until(leader.waitFor((it) => it.transferTarget === null));
    await cluster.until(leader.transferLeadership(leader.status().id));
  });
});

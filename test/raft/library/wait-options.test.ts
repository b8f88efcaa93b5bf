/*
 * The last argument of a replica's calls, `{ signal }`, on a simulated cluster. An `AbortController` fits it,
 * because it has a `signal`. `as never` passes arguments that the types forbid, as a JavaScript program can.
 *
 * `cluster.until(promise)` advances the simulated clock until the promise settles.
 */

import { getEventListeners } from 'node:events';
import { describe, expect, it } from 'vitest';
import { ProposalError, WaitError, type RunningReplica } from '../../../src/raft/index.ts';
import { TestCluster } from '../../../src/raft/testing/index.ts';
import { ListMachine } from '../testing/list-machine.ts';

async function start() {
  const cluster = await TestCluster.start({ machine: () => new ListMachine() });
  return { cluster, leader: cluster.replica(cluster.leader!) };
}

/** Makes one call of each kind. All stay pending until the cluster runs, and resolve with their errors. */
const callsWith = (replica: RunningReplica<unknown>, options: never): readonly Promise<unknown>[] =>
  [
    replica.waitFor(() => false, options),
    replica.propose(Uint8Array.of(1), options),
    replica.read(options),
    replica.addMember('n4', '', options),
    replica.takeSnapshot(options),
  ].map((call) => call.catch((error: unknown) => error));

describe('a signal without braces', () => {
  it('aborts every kind of call', async () => {
    const { cluster, leader } = await start();
    const controller = new AbortController();
    const calls = callsWith(leader, controller.signal as never);

    controller.abort('enough');
    for (const error of await cluster.until(Promise.all(calls)))
      expect(error).toMatchObject({ cause: 'enough' });
  });

  it('lets a call succeed while it is not aborted', async () => {
    const { cluster, leader } = await start();
    const signal = new AbortController().signal as never;
    expect(await cluster.until(leader.propose(Uint8Array.of(1), signal))).toBe(1);
    expect(await leader.waitFor(() => true, signal)).toMatchObject({ role: 'leader' });
  });
});

describe('null as options', () => {
  it('rejects waitFor, propose and read with BAD_ARGUMENT', async () => {
    const { leader } = await start();
    const errors = await Promise.all(callsWith(leader, null as never).slice(0, 3));
    expect(errors).toEqual([expect.any(WaitError), expect.any(ProposalError), expect.any(ProposalError)]);
    for (const error of errors) expect(error).toMatchObject({ code: 'BAD_ARGUMENT' });
  });

  it('means no options to an administrative call', async () => {
    const { cluster, leader } = await start();
    await cluster.until(leader.takeSnapshot(null as never));
    await cluster.until(leader.addMember('n4', '', null as never));
    expect(leader.status().members).toHaveLength(4);
  });
});

describe('a signal that many calls share', () => {
  it('has one listener, which aborts them all', async () => {
    const { cluster, leader } = await start();
    const controller = new AbortController();
    // Node warns of a leak from the eleventh listener on.
    const calls = Array.from({ length: 11 }, () => callsWith(leader, controller as never)).flat();
    expect(getEventListeners(controller.signal, 'abort')).toHaveLength(1);

    controller.abort('enough');
    for (const error of await cluster.until(Promise.all(calls)))
      expect(error).toMatchObject({ cause: 'enough' });
    expect(getEventListeners(controller.signal, 'abort')).toEqual([]);
  });

  it('still aborts a call after others have finished', async () => {
    const { cluster, leader } = await start();
    const controller = new AbortController();
    await cluster.until(leader.read(controller));
    const waiting = leader.waitFor(() => false, controller).catch((error: unknown) => error);
    await cluster.until(leader.read(controller));

    controller.abort();
    expect(await waiting).toMatchObject({ code: 'ABORTED' });
  });
});

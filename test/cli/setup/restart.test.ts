/*
 * `conclave restart` restarts a node only if the cluster can spare it. The leader grants one restart permit
 * at a time. `tryGetRestartPermit` returns null if the node may restart, or else the reason to wait.
 */

import { afterEach, describe, expect, it, vi } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { FLOOR } from '../../../src/chat/version-table.ts';
import { membersOf, type NodeAnswer } from '../../../src/cli/api/query-node.ts';
import { MAX_INDEX_WAIT_MS } from '../../../src/cli/setup/index-wait.ts';
import {
  notVotingWarning,
  tryGetRestartPermit,
  waitForPermit,
  type RestartCluster,
} from '../../../src/cli/setup/restart.ts';
import { DO_NOT_RESTART } from '../../../src/node/settings/start-check.ts';
import { buildHttpApp } from '../../../src/transport/http/http-server.ts';
import type { HistoryStatus, NodeStatus } from '../../../src/status/node-status.ts';
import { PERMIT_MS } from '../../../src/transport/http/admin/restart-routes.ts';
import { sendAllAsOperator } from '../../transport/http/admin/as-operator.ts';
import { adminSourceWith } from '../../transport/http/admin/stub-admin-source.ts';
import { statusWith } from '../../transport/http/stub-status.ts';

sendAllAsOperator();

/**
 * A fake cluster whose nodes serve the real HTTP routes. n1 leads at first, and a transfer makes n2 the
 * leader. `changes` overrides fields in a node's status.
 */
class FakeCluster implements RestartCluster {
  leader = 'n1';
  term = 1;
  isLeaderCutOff = false;
  readonly down = new Set<string>();
  readonly changes = new Map<string, Partial<NodeStatus>>();
  /** Runs after each response of the leader. */
  afterResponse = (): unknown => undefined;
  readonly #ids: readonly string[];
  readonly #apps = new Map<string, ReturnType<typeof buildHttpApp>>();

  constructor(size = 3) {
    this.#ids = Array.from({ length: size }, (_, index) => `n${index + 1}`);
  }

  queryNodes = async (): Promise<readonly NodeAnswer[]> =>
    this.#ids.map((id) =>
      this.down.has(id)
        ? { kind: 'down', node: nodeId(id), why: '' }
        : { kind: 'up', node: nodeId(id), status: this.#status(id) },
    );

  sendToLeader: RestartCluster['sendToLeader'] = async (answers, { method, path, body = {} }) => {
    const target = answers.find(({ node }) => node === this.leader) ?? answers[0];
    const reply = await this.#appOf(target?.node ?? this.leader).inject({ method, url: path, body });
    this.afterResponse();
    return reply.json();
  };

  requestPermit = (id: string): Promise<string | null> => tryGetRestartPermit(id, this);

  release = (id: string) => this.sendToLeader([], { method: 'DELETE', path: `/members/${id}/restart` });

  #appOf(node: string): ReturnType<typeof buildHttpApp> {
    const app =
      this.#apps.get(node) ??
      buildHttpApp({
        address: { host: '127.0.0.1', port: 0 },
        source: { status: () => this.#status(node), ready: () => ({ ready: true, why: '' }) },
        admin: adminSourceWith({
          isCurrentWithin: async () => !this.isLeaderCutOff,
          administer: (_transfer, done) => {
            [this.leader, this.term] = ['n2', this.term + 1];
            done({ kind: 'done', what: '' });
          },
        }),
      });
    this.#apps.set(node, app);
    return app;
  }

  #status(node: string): NodeStatus {
    const { leader, term } = this;
    const members = this.#ids.map(
      (id) =>
        ({
          id,
          role: 'voter',
          folderId: '',
          peer: '',
          client: '',
          http: '',
          promote: false,
          replaces: null,
        }) as const,
    );
    const role = node === leader ? 'leader' : 'follower';
    return statusWith({ node, leader, term, members, role, ...this.changes.get(node) });
  }
}

const versionsOf = (version: number, highestReadable: number) => ({
  writes: version,
  behaviour: version,
  highestReadable,
});

afterEach(() => void vi.useRealTimers());

describe('the restart permit', () => {
  it('is not awaited from a leader that has no secret, and refuses the key', async () => {
    const cluster = new FakeCluster();
    cluster.changes.set('n1', { keys: null });
    cluster.sendToLeader = async () => ({ code: 'not-allowed', message: '' });
    await expect(cluster.requestPermit('n2')).rejects.toThrow('the leader has no secret yet');
  });

  it('goes to one of two concurrent requests, and to the other after its release', async () => {
    const cluster = new FakeCluster();
    expect(await Promise.all(['n2', 'n3'].map((id) => cluster.requestPermit(id)))).toEqual([
      null,
      'n2 is restarting.',
    ]);

    // Only the holder can release the permit.
    await cluster.release('n3');
    expect(await cluster.requestPermit('n3')).toBe('n2 is restarting.');

    await cluster.release('n2');
    expect(await cluster.requestPermit('n3')).toBeNull();
  });

  it('is refused while a needed follower lags without progress, except to that follower', async () => {
    const cluster = new FakeCluster();
    for (const id of ['n1', 'n2']) cluster.changes.set(id, { commitIndex: 9, durableIndex: 9 });
    cluster.changes.set('n3', { commitIndex: 5, durableIndex: 5 });

    expect(await cluster.requestPermit('n2')).toBe('The cluster needs it, because n3 must catch up first.');
    expect(await cluster.requestPermit('n3')).toBeNull();
    await cluster.release('n3');

    cluster.afterResponse = () => cluster.changes.set('n3', { commitIndex: 6, durableIndex: 6 });
    expect(await cluster.requestPermit('n2')).toBeNull();
  });

  it('is refused while a needed follower stores none of the uncommitted entries', async () => {
    const cluster = new FakeCluster();
    cluster.changes.set('n1', { commitIndex: 8, durableIndex: 9 });
    // n2 has just started, and n3 has just been cut off.
    cluster.changes.set('n2', { commitIndex: 5, durableIndex: 5 });
    cluster.changes.set('n3', { commitIndex: 8, durableIndex: 8 });

    expect(await cluster.requestPermit('n2')).toMatch(/^The cluster needs it, because .*n3 must catch up/);
  });

  it('is refused while another member leads a cluster of its own', async () => {
    const cluster = new FakeCluster();
    const members = membersOf(await cluster.queryNodes()).slice(2);
    cluster.changes.set('n3', { clusterId: 'other', role: 'leader', leader: 'n3', term: 9, members });

    for (const id of ['n1', 'n2'])
      expect(await cluster.requestPermit(id)).toContain('cannot lose another node');
  });

  it('is refused by a leader that was just cut off', async () => {
    const cluster = new FakeCluster();
    cluster.isLeaderCutOff = true;
    expect(await cluster.requestPermit('n2')).toBe('The leader cannot confirm its majority.');
  });

  it('expires if its holder never returns it', async () => {
    vi.useFakeTimers({ toFake: ['performance'] });
    const cluster = new FakeCluster();
    await cluster.requestPermit('n2');
    vi.advanceTimersByTime(PERMIT_MS - 1);
    expect(await cluster.requestPermit('n3')).toBe('n2 is restarting.');
    vi.advanceTimersByTime(1);
    expect(await cluster.requestPermit('n3')).toBeNull();
  });

  it('is refused by a follower, and for an invalid id', async () => {
    const cluster = new FakeCluster();
    expect(await cluster.sendToLeader([], { method: 'POST', path: '/members/N!/restart' })).toMatchObject({
      code: 'bad-request',
    });

    cluster.changes.set('n1', { role: 'follower' });
    expect(await cluster.sendToLeader([], { method: 'POST', path: '/members/n2/restart' })).toMatchObject({
      code: 'refused',
    });
  });
});

describe('conclave restart', () => {
  it('transfers leadership first, and then requests the permit from the new leader', async () => {
    const cluster = new FakeCluster();
    expect([await cluster.requestPermit('n1'), cluster.leader]).toEqual([
      'It has transferred leadership.',
      'n2',
    ]);
    expect(await cluster.requestPermit('n1')).toBeNull();
  });

  it('keeps the permit across the transfer, even if the new leader asks for it first', async () => {
    const cluster = new FakeCluster();
    await cluster.requestPermit('n1');
    expect([await cluster.requestPermit('n2'), cluster.leader]).toEqual(['n1 is restarting.', 'n2']);
    expect(await cluster.requestPermit('n1')).toBeNull();

    await cluster.release('n1');
    expect(await cluster.requestPermit('n3')).toBeNull();
  });

  it('keeps leadership while another node holds the permit', async () => {
    const cluster = new FakeCluster();
    await cluster.requestPermit('n3');
    expect([await cluster.requestPermit('n1'), cluster.leader]).toEqual(['n3 is restarting.', 'n1']);
  });

  it('waits while another node is down or recovering, but may restart that node itself', async () => {
    const [withDown, withRecovering] = [new FakeCluster(), new FakeCluster()];
    withDown.down.add('n3');
    withRecovering.changes.set('n3', { standing: 'recovering' });
    for (const cluster of [withDown, withRecovering]) {
      expect(await cluster.requestPermit('n2')).toContain('The cluster needs it');
      expect(await cluster.requestPermit('n3')).toBeNull();
    }
  });

  it('restarts the leader while two of three nodes lack a file', async () => {
    const cluster = new FakeCluster();
    for (const [id, missing] of Object.entries({ n1: 1, n2: 1, n3: 0 }))
      cluster.changes.set(id, { files: { count: 6, bytes: 6_000, missing } });

    expect(await cluster.requestPermit('n1')).toBe('It has transferred leadership.');
    expect(await cluster.requestPermit('n1')).toBeNull();
  });

  it('restarts one of five nodes while another is down', async () => {
    const cluster = new FakeCluster(5);
    cluster.down.add('n5');
    expect(await cluster.requestPermit('n2')).toBeNull();
  });

  it('checks the cluster again after getting the permit', async () => {
    const [losingANode, changingLeader] = [new FakeCluster(), new FakeCluster()];
    losingANode.afterResponse = () => losingANode.down.add('n3');
    changingLeader.afterResponse = () => (changingLeader.term += 1);
    expect(await losingANode.requestPermit('n2')).toContain('The cluster needs it');
    expect(await changingLeader.requestPermit('n2')).toBe('The leader has changed.');
  });

  it('waits if no node responds', async () => {
    const cluster = new FakeCluster();
    for (const id of ['n1', 'n2', 'n3']) cluster.down.add(id);
    expect(await cluster.requestPermit('n2')).toContain('The cluster needs it');
  });

  it.each([1, 2])('does not wait in a cluster of %i, which can never spare a node', async (size) => {
    expect(await new FakeCluster(size).requestPermit('n1')).toBeNull();
  });

  // A node whose address was changed in the configuration does not respond at the new one either.
  it.each([1, 2])('does not wait if no node of a cluster of %i responds', async (size) => {
    const cluster = new FakeCluster(size);
    for (const id of ['n1', 'n2']) cluster.down.add(id);
    expect(await cluster.requestPermit('n1')).toBeNull();
  });

  it.each<[string, Partial<NodeStatus>, string]>([
    ['1.1.0', { version: '1.1.0', versions: versionsOf(11, 11) }, 'n1 runs Conclave 1.1.0'],
    ['1.2.0 under older rules', { versions: versionsOf(9, FLOOR) }, 'The cluster uses data format 9'],
  ])('refuses a cluster of %s with the steps, and sends it no request', async (_, status, cause) => {
    for (const size of [1, 3]) {
      const cluster = new FakeCluster(size);
      for (const id of ['n1', 'n2', 'n3']) cluster.changes.set(id, status);
      const sendToLeader = vi.spyOn(cluster, 'sendToLeader');

      await expect(cluster.requestPermit('n1')).rejects.toThrow(
        new RegExp(`^n1 was not restarted. ${cause}[^]*stop conclave@n${size}[^]*start conclave@n${size}`),
      );
      expect(sendToLeader).not.toHaveBeenCalled();
    }
  });

  it('restarts an old node that was left behind by a cluster at the floor', async () => {
    const cluster = new FakeCluster();
    cluster.changes.set('n3', { version: '1.1.0', versions: versionsOf(11, 11), leader: null });
    expect(await cluster.requestPermit('n3')).toBeNull();
  });

  it('does not take a node that replays its log for an older cluster', async () => {
    const cluster = new FakeCluster(1);
    cluster.changes.set('n1', { versions: versionsOf(1, FLOOR), incarnation: null, isStarting: true });
    expect(await cluster.requestPermit('n1')).toBeNull();
  });

  it('refuses an unknown node, and one that would not start again', async () => {
    const cluster = new FakeCluster();
    await expect(cluster.requestPermit('n9')).rejects.toThrow('unknown node n9 (nodes: n1, n2, n3).');
    cluster.changes.set('n2', { alarms: [`${DO_NOT_RESTART}: dataDir changed`] });
    await expect(cluster.requestPermit('n2')).rejects.toThrow('dataDir changed');
  });
});

describe('conclave restart and the index of Activity', () => {
  const INDEXING = 'The index of Activity is being built on n3.';
  const lacking = (unindexedLines?: number) => ({ history: { unindexedLines } as HistoryStatus });

  /** Waits for the permit of n2. Each pause takes a second on a fake clock, and then calls `onPause`. */
  async function wait(cluster: FakeCluster, maxMs: number, onPause = (_pauses: number): unknown => null) {
    vi.useFakeTimers({ toFake: ['performance'] });
    const printed: string[] = [];
    let pauses = 0;
    const obstacle = await waitForPermit('n2', cluster, maxMs, {
      print: (...lines) => void printed.push(...lines),
      pause: async () => {
        vi.advanceTimersByTime(1_000);
        if ((pauses += 1) > 1_000) throw new Error('it waits forever');
        onPause(pauses);
      },
    });
    return { obstacle, printed, pauses };
  }

  it('waits until the other nodes have built theirs, and prints one line', async () => {
    const cluster = new FakeCluster();
    cluster.changes.set('n3', lacking(900_000));
    const finish = (pauses: number) => pauses === 3 && cluster.changes.set('n3', lacking(0));
    expect(await wait(cluster, 120_000, finish)).toEqual({
      obstacle: null,
      printed: [`Waiting to restart n2. ${INDEXING}`],
      pauses: 3,
    });
  });

  it.each([
    [120_000, MAX_INDEX_WAIT_MS / 1_000],
    [5_000, 5],
  ])('restarts anyway if an index is never finished, with a limit of %i ms', async (maxMs, pauses) => {
    const cluster = new FakeCluster();
    cluster.changes.set('n3', lacking(900_000));
    expect(await wait(cluster, maxMs)).toMatchObject({ obstacle: null, pauses });
  });

  it('does not count the wait for an index towards its time limit', async () => {
    const cluster = new FakeCluster();
    cluster.changes.set('n3', lacking(900_000));
    // After four seconds the index is built, but n1 is down. That may last for the whole limit.
    const next = (pauses: number) => pauses === 4 && [cluster.changes.clear(), cluster.down.add('n1')];
    expect(await wait(cluster, 5_000, next)).toMatchObject({
      obstacle: expect.stringContaining('The cluster needs it'),
      pauses: 10,
    });
  });

  it('notices a node that has restarted while the permit was requested', async () => {
    const cluster = new FakeCluster();
    cluster.afterResponse = () => cluster.changes.set('n3', lacking(900_000));
    expect(await cluster.requestPermit('n2')).toBe(INDEXING);
  });

  it('does not hold the permit while it waits', async () => {
    const cluster = new FakeCluster();
    cluster.afterResponse = () => cluster.changes.set('n3', lacking(900_000));
    expect(await cluster.requestPermit('n2')).toBe(INDEXING);
    expect(await cluster.requestPermit('n3')).toBeNull();
  });

  it('does not wait for its own index', async () => {
    const cluster = new FakeCluster();
    cluster.changes.set('n2', lacking(900_000));
    expect(await cluster.requestPermit('n2')).toBeNull();
  });

  it('does not delay the start of a node that is down', async () => {
    const cluster = new FakeCluster();
    cluster.down.add('n2');
    cluster.changes.set('n3', lacking(900_000));
    expect(await cluster.requestPermit('n2')).toBeNull();
  });
});

describe('the check after a restart', () => {
  it.each<[Partial<NodeStatus>, string]>([
    [{ standing: 'starting' }, 'has not joined'],
    [{ standing: 'recovering' }, 'has not caught up'],
    [{ incarnation: null }, 'has not caught up'],
    [{ leader: null }, 'knows no leader'],
    [{ diskFull: true }, 'disk is full'],
    [{ diskStalled: true }, 'disk hangs'],
  ])('warns of a node with %o, and not of the others', async (change, reason) => {
    const cluster = new FakeCluster();
    cluster.changes.set('n2', change);
    const answers = await cluster.queryNodes();

    expect(notVotingWarning('n2', answers)).toContain(reason);
    expect(notVotingWarning('n3', answers)).toBeNull();
  });
});

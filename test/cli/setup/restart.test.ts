/*
 * `conclave restart` restarts a node only if the cluster can spare it. The leader grants one restart permit
 * at a time. `tryGetRestartPermit` returns null if the node may restart, or else the reason to wait.
 */

import { afterEach, describe, expect, it, vi } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import type { NodeAnswer } from '../../../src/cli/api/query-node.ts';
import { tryGetRestartPermit, type RestartCluster } from '../../../src/cli/setup/restart.ts';
import { DO_NOT_RESTART } from '../../../src/node/settings/start-check.ts';
import { buildHttpApp } from '../../../src/transport/http/http-server.ts';
import type { NodeStatus } from '../../../src/status/node-status.ts';
import { PERMIT_MS } from '../../../src/transport/http/admin/restart-routes.ts';
import { adminSourceWith } from '../../transport/http/admin/stub-admin-source.ts';
import { statusWith } from '../../transport/http/stub-status.ts';

/**
 * A fake cluster whose nodes serve the real HTTP routes. n1 leads at first, and a transfer makes n2 the
 * leader. `changes` overrides fields in a node's status.
 */
class FakeCluster implements RestartCluster {
  leader = 'n1';
  term = 1;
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

  requestPermit = (id: string, waitedMs = 0): Promise<string | null> =>
    tryGetRestartPermit(id, this, waitedMs);

  release = (id: string) => this.sendToLeader([], { method: 'DELETE', path: `/members/${id}/restart` });

  #appOf(node: string): ReturnType<typeof buildHttpApp> {
    const app =
      this.#apps.get(node) ??
      buildHttpApp({
        address: { host: '127.0.0.1', port: 0 },
        source: { status: () => this.#status(node), ready: () => ({ ready: true, why: '' }) },
        admin: adminSourceWith({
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

afterEach(() => void vi.useRealTimers());

describe('the restart permit', () => {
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

  it("staggers restarts by time if the leader's version has no permits", async () => {
    const cluster = new FakeCluster();
    cluster.sendToLeader = async () => ({ code: 'not-found', message: '' });
    const mayRestartAfter = (ms: number) =>
      Promise.all(['n1', 'n2', 'n3'].map(async (id) => (await cluster.requestPermit(id, ms)) === null));

    // The nodes go in the order of the members, ten seconds apart.
    expect(await mayRestartAfter(0)).toEqual([true, false, false]);
    expect(await mayRestartAfter(10_000)).toEqual([true, true, false]);
  });

  it('refuses an unknown node, and one that would not start again', async () => {
    const cluster = new FakeCluster();
    await expect(cluster.requestPermit('n9')).rejects.toThrow('unknown node n9 (nodes: n1, n2, n3).');
    cluster.changes.set('n2', { alarms: [`${DO_NOT_RESTART}: dataDir changed`] });
    await expect(cluster.requestPermit('n2')).rejects.toThrow('dataDir changed');
  });
});

/*
 * `MembershipMonitor` compares the configuration file with the cluster state in the Raft log, and logs
 * warnings.
 *
 * `isCurrent` says whether the node has caught up with the log. Bootstrap (`cluster-founded`) is the
 * creation of a new cluster.
 */

import { pino } from 'pino';
import { describe, expect, it } from 'vitest';
import type { ClusterConfig } from '../../src/config/cluster-config.ts';
import { resolveConfig } from '../../src/config/load-config.ts';
import { MembershipMonitor, type MembershipMonitorParts } from '../../src/node/members.ts';
import { chatLimits } from '../../src/node/settings/settings.ts';
import { nodeId } from '../../src/base/ordered-log.ts';

interface MonitorFixture {
  readonly monitor: MembershipMonitor;
  readonly warnings: readonly string[];
  readonly config: ClusterConfig;
}

/** Creates the monitor of n1, whose configuration file lists `count` nodes, and collects its warnings. */
function createMonitor(
  count: number,
  overrides: Pick<MembershipMonitorParts, 'members' | 'isCurrent'> & Partial<MembershipMonitorParts>,
): MonitorFixture {
  const nodes = Array.from({ length: count }, (_, index) => ({
    id: `n${index + 1}`,
    peer: `192.0.2.${index + 1}:7001`,
    client: `192.0.2.${index + 1}:6666`,
    http: `192.0.2.${index + 1}:8001`,
  }));
  const warnings: string[] = [];
  const config = resolveConfig(JSON.stringify({ nodes }), '/srv/cluster.config.json');
  const monitor = new MembershipMonitor({
    config,
    wallTimeMs: Date.now,
    limits: () => chatLimits(config, 0),
    self: nodeId('n1'),
    logger: pino(
      { level: 'warn' },
      { write: (line) => warnings.push((JSON.parse(line) as { msg: string }).msg) },
    ),
    reportedAddresses: () => [],
    isRemoved: () => false,
    notifyClients: () => undefined,
    ...overrides,
  });
  return { monitor, warnings, config };
}

function warningsAtBootstrap(count: number, bootstrapNode: string): readonly string[] {
  const { monitor, warnings } = createMonitor(count, { members: () => [], isCurrent: () => true });
  monitor.onEvent({ kind: 'cluster-founded', clusterId: 'c', by: nodeId(bootstrapNode) });
  return warnings;
}

describe('MembershipMonitor with an outdated node list in the file', () => {
  it('warns only once the log is up to date, because an old log may list former members', () => {
    let isCurrent = false;
    const members = [{ id: nodeId('n1'), peer: '192.0.2.1:7001', client: '', http: '' }];
    const { monitor, warnings } = createMonitor(2, { members: () => members, isCurrent: () => isCurrent });
    monitor.check();
    expect([monitor.disagreement, warnings]).toEqual([null, []]);

    isCurrent = true;
    monitor.check();
    expect(monitor.disagreement).toContain('remove n2');
    expect(warnings).toEqual([monitor.disagreement]);
  });
});

describe('MembershipMonitor with a chat limit changed in the file', () => {
  it('warns once that the limit from bootstrap still applies', () => {
    const members = [1, 2, 3].map((n) => ({ id: nodeId(`n${n}`), peer: '', client: '', http: '' }));

    // The first monitor only supplies the configuration. The file has the default, and the cluster has 2.
    const { config } = createMonitor(3, { members: () => members, isCurrent: () => true });
    const limits = () => ({ ...chatLimits(config, 0), clientsPerAccount: 2 });
    const { monitor, warnings } = createMonitor(3, { members: () => members, isCurrent: () => true, limits });

    monitor.check();
    monitor.check();
    expect(monitor.ignoredLimits).toBe(
      `/srv/cluster.config.json changes limits that were fixed when the cluster was created: limits.clientsPerAccount is 2, not ${config.limits.clientsPerAccount}`,
    );
    expect(warnings).toEqual([monitor.ignoredLimits]);
  });

  it('does not warn about a limit that operators can change with a command', () => {
    const { config } = createMonitor(1, { members: () => [], isCurrent: () => true });
    const ignoredLimitsWith = (changes: object) => {
      const limits = () => ({ ...chatLimits(config, 0), ...changes });
      const parts = { members: () => [], isCurrent: () => true, limits };
      const limitMonitor = createMonitor(1, parts).monitor;
      limitMonitor.check();
      return limitMonitor.ignoredLimits;
    };

    // A command can change `accounts`, but not `clientsPerAccount`.
    expect(ignoredLimitsWith({ accounts: 2 })).toBeNull();
    expect(ignoredLimitsWith({ clientsPerAccount: 2 })).toContain('limits.clientsPerAccount is 2');
  });
});

describe('MembershipMonitor at bootstrap', () => {
  it('warns about an even number of nodes on the node that bootstraps', () => {
    expect(warningsAtBootstrap(4, 'n1')).toEqual([
      'a cluster of 4 tolerates no more failures than one of 3. Add or remove a node (npx --no conclave members --help)',
    ]);
  });

  it('does not warn on other nodes, or about an odd number of nodes', () => {
    expect(warningsAtBootstrap(4, 'n2')).toEqual([]);
    expect(warningsAtBootstrap(3, 'n1')).toEqual([]);
  });
});

describe('MembershipMonitor on a removed node', () => {
  it('warns once about the removal, even if its own log is behind', () => {
    let isRemoved = false;
    const overrides = { members: () => [], isCurrent: () => false, isRemoved: () => isRemoved };
    const { monitor, warnings } = createMonitor(3, overrides);
    monitor.warnIfRemoved();

    isRemoved = true;
    monitor.warnIfRemoved();
    monitor.check();
    expect(warnings).toEqual(['n1 is no longer in the cluster. Stop it, then move its data folder away']);
  });
});

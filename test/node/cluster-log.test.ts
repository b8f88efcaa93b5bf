import { pino } from 'pino';
import { describe, expect, it } from 'vitest';
import type { ClusterConfig } from '../../src/config/cluster-config.ts';
import { resolveConfig } from '../../src/config/load-config.ts';
import { MembershipMonitor, type MembershipMonitorParts } from '../../src/node/members.ts';
import { chatLimits } from '../../src/node/settings/settings.ts';
import { nodeId } from '../../src/base/ordered-log.ts';

interface Told {
  readonly news: MembershipMonitor;
  readonly warnings: readonly string[];
  readonly config: ClusterConfig;
}

/** The news of n1, whose file names so many nodes. */
function newsOf(
  count: number,
  log: Pick<MembershipMonitorParts, 'members' | 'isCurrent'> & Partial<MembershipMonitorParts>,
): Told {
  const nodes = Array.from({ length: count }, (_, place) => ({
    id: `n${place + 1}`,
    peer: `192.0.2.${place + 1}:7001`,
    client: `192.0.2.${place + 1}:6666`,
    http: `192.0.2.${place + 1}:8001`,
  }));
  const warnings: string[] = [];
  const config = resolveConfig(JSON.stringify({ nodes }), '/srv/cluster.config.json');
  const news = new MembershipMonitor({
    config,
    limits: () => chatLimits(config, 0),
    self: nodeId('n1'),
    logger: pino(
      { level: 'warn' },
      { write: (line) => warnings.push((JSON.parse(line) as { msg: string }).msg) },
    ),
    reportedAddresses: () => [],
    isRemoved: () => false,
    notifyClients: () => undefined,
    ...log,
  });
  return { news, warnings, config };
}

function warningsAtFounding(count: number, by: string): readonly string[] {
  const { news, warnings } = newsOf(count, { members: () => [], isCurrent: () => true });
  news.onEvent({ kind: 'cluster-founded', clusterId: 'c', by: nodeId(by) });
  return warnings;
}

describe('a file that differs from the log', () => {
  it('is told of only when the log is known to be up to date: an old one may name those of long ago', () => {
    let isCurrent = false;
    const members = [{ id: nodeId('n1'), peer: '192.0.2.1:7001', client: '', http: '' }];
    const { news, warnings } = newsOf(2, { members: () => members, isCurrent: () => isCurrent });
    news.check();
    expect([news.disagreement, warnings]).toEqual([null, []]);
    isCurrent = true;
    news.check();
    expect(news.disagreement).toContain('remove n2');
    expect(warnings).toEqual([news.disagreement]);
  });
});

describe('a limit of the chat that was changed in the file', () => {
  it('is told of, once, with what holds: the cluster keeps the one with which it was founded', () => {
    const members = [1, 2, 3].map((n) => ({ id: nodeId(`n${n}`), peer: '', client: '', http: '' }));
    const { config } = newsOf(3, { members: () => members, isCurrent: () => true });
    const limits = () => ({ ...chatLimits(config, 0), accounts: 2 });
    const { news, warnings } = newsOf(3, { members: () => members, isCurrent: () => true, limits });
    news.check();
    news.check();
    expect(news.ignoredLimits).toBe(
      '/srv/cluster.config.json changes limits that were fixed when the cluster was created: limits.accounts is 2, not 200000',
    );
    expect(warnings).toEqual([news.ignoredLimits]);
  });

  it('is nothing to tell of once operators change that limit by a command', () => {
    const { config } = newsOf(1, { members: () => [], isCurrent: () => true });
    const news = (changes: object) => {
      const limits = () => ({ ...chatLimits(config, 0), ...changes });
      const parts = { members: () => [], isCurrent: () => true, limits, canLimit: () => true };
      const told = newsOf(1, parts).news;
      told.check();
      return told.ignoredLimits;
    };
    expect(news({ accounts: 2 })).toBeNull();
    expect(news({ clientsPerAccount: 2 })).toContain('limits.clientsPerAccount is 2');
  });
});

describe('founding a cluster of an even number of nodes', () => {
  it('is advised against by the node that founds it, and done', () => {
    expect(warningsAtFounding(4, 'n1')).toEqual([
      'a cluster of 4 tolerates no more failures than one of 3. Add or remove a node (npx --no conclave members --help)',
    ]);
  });

  it('is told by nobody else, and not of an odd number', () => {
    expect(warningsAtFounding(4, 'n2')).toEqual([]);
    expect(warningsAtFounding(3, 'n1')).toEqual([]);
  });
});

describe('a node that was removed', () => {
  it('says so in its log, once, also if only the others know of it', () => {
    let isRemoved = false;
    const log = { members: () => [], isCurrent: () => false, isRemoved: () => isRemoved };
    const { news, warnings } = newsOf(3, log);
    news.warnIfRemoved();
    isRemoved = true;
    news.warnIfRemoved();
    news.check();
    expect(warnings).toEqual([
      'n1 is no longer in the cluster. Stop it, then delete its data folder when you no longer need it',
    ]);
  });
});

import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { parser } from '@prometheus-io/lezer-promql';
import { describe, expect, it } from 'vitest';
import { METRICS } from '../../src/node/monitoring/metrics.ts';
import { alerts, expressions, panels, prometheus } from './monitoring-files.ts';

/** The names of the metrics in an expression, and whether all of it can be read. */
function readExpression(expr: string): { readonly names: readonly string[]; readonly isValid: boolean } {
  const names: string[] = [];
  let isValid = true;
  parser.parse(expr).iterate({
    enter: ({ name, type, from, to, node }) => {
      if (type.isError) isValid = false;
      if (name === 'Identifier' && node.parent?.name === 'VectorSelector') names.push(expr.slice(from, to));
    },
  });
  return { names, isValid };
}

/** What Prometheus stores for a metric; `up` is its own. */
const exported = new Set([
  'up',
  ...METRICS.flatMap(({ name, kind }) =>
    kind === 'histogram' ? [`${name}_bucket`, `${name}_sum`, `${name}_count`] : [name],
  ),
]);

/** Comes with Prometheus. */
const promtool = (...args: readonly string[]): ReturnType<typeof spawnSync> => spawnSync('promtool', args);
const hasPromtool = promtool('--version').status === 0;

describe('the files for Prometheus and Grafana', () => {
  it.each(expressions)('name only metrics that a node exports: %s', (_, expr) => {
    const { names, isValid } = readExpression(expr);
    expect(isValid, expr).toBe(true);
    expect(names.length).toBeGreaterThan(0);
    expect(names.filter((name) => !exported.has(name))).toEqual([]);
  });

  it.each(alerts)('say of $alert what is wrong and what to do', ({ labels, annotations }) => {
    expect(labels['severity']).toMatch(/^(critical|warning)$/);
    expect(annotations['summary']).toMatch(/\.$/);
    expect(annotations['description']).toMatch(/\.$/);
  });

  it.runIf(hasPromtool)('can be read by Prometheus (left out without promtool)', () => {
    const file = fileURLToPath(new URL('../../monitoring/prometheus.yml', import.meta.url));
    const { status, stderr } = promtool('check', 'config', file);
    expect([status, String(stderr)]).toEqual([0, '']);
  });

  it.runIf(hasPromtool)(
    'raise each alert when they should, and none in a healthy cluster (left out without promtool)',
    () => {
      const cases = fileURLToPath(new URL('alert-cases.yml', import.meta.url));
      const { status, stderr } = promtool('test', 'rules', cases);
      expect([status, String(stderr)]).toEqual([0, '']);
    },
  );

  it('have an alert for everything that an operator must not miss', () => {
    expect(alerts.map(({ alert }) => alert.replace('Conclave', ''))).toEqual([
      'NoLeader',
      'TooFewNodesStore',
      'TwoClusters',
      'NodeDown',
      'CannotLoseAnotherNode',
      'FilesLost',
      'DiskFullSoon',
      'NoBackup',
      'ChatMemoryNearLimit',
      'HistoryNearLimit',
      'FrequentElections',
      'FollowerBehind',
      'WrongClock',
      'CertificateEndsSoon',
      'Alarms',
      'SlowSyncs',
    ]);
  });

  it('fit together: the example loads the rules, and its job has the name that they look for', () => {
    expect(prometheus.rule_files).toEqual(['alerts.yml']);
    expect(prometheus.scrape_configs.map(({ job_name }) => job_name)).toEqual(['conclave']);
    expect(panels.length).toBeGreaterThan(0);
  });
});

/*
 * Checks the Prometheus configuration, the alert rules and the Grafana dashboard in monitoring/.
 * `expressions` holds the PromQL queries of the alerts and of the dashboard's panels.
 */

import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { parser } from '@prometheus-io/lezer-promql';
import { describe, expect, it } from 'vitest';
import { METRICS } from '../../src/node/monitoring/metrics.ts';
import { alerts, expressions, panels, prometheus } from './monitoring-files.ts';

/** Parses a PromQL expression. Returns the metrics that it uses, and whether its syntax is valid. */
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

/** The names of the series that Prometheus stores for a node. Prometheus adds `up` itself. */
const exported = new Set([
  'up',
  ...METRICS.flatMap(({ name, kind }) =>
    kind === 'histogram' ? [`${name}_bucket`, `${name}_sum`, `${name}_count`] : [name],
  ),
]);

/** Runs promtool, which ships with Prometheus. */
const promtool = (...args: readonly string[]): ReturnType<typeof spawnSync> => spawnSync('promtool', args);
const hasPromtool = promtool('--version').status === 0;

describe('Prometheus and Grafana files', () => {
  it.each(expressions)('use only metrics that a node exports in %s', (_, expr) => {
    const { names, isValid } = readExpression(expr);
    expect(isValid, expr).toBe(true);
    expect(names.length).toBeGreaterThan(0);
    expect(names.filter((name) => !exported.has(name))).toEqual([]);
  });

  it.each(alerts)(
    'give the alert $alert a severity, a summary and a description',
    ({ labels, annotations }) => {
      expect(labels['severity']).toMatch(/^(critical|warning)$/);
      expect(annotations['summary']).toMatch(/\.$/);
      expect(annotations['description']).toMatch(/\.$/);
    },
  );

  it.runIf(hasPromtool)('pass promtool check config (skipped without promtool)', () => {
    const file = fileURLToPath(new URL('../../monitoring/prometheus.yml', import.meta.url));
    const { status, stderr } = promtool('check', 'config', file);
    expect([status, String(stderr)]).toEqual([0, '']);
  });

  it.runIf(hasPromtool)(
    'fire each alert in its test case, and none when healthy (skipped without promtool)',
    () => {
      const cases = fileURLToPath(new URL('alert-cases.yml', import.meta.url));
      const { status, stderr } = promtool('test', 'rules', cases);
      expect([status, String(stderr)]).toEqual([0, '']);
    },
  );

  it('define exactly the expected alerts', () => {
    expect(alerts.map(({ alert }) => alert.replace('Conclave', ''))).toEqual([
      'NoLeader',
      'TooFewNodesStore',
      'TwoClusters',
      'NoTargets',
      'NodeDown',
      'CannotLoseAnotherNode',
      'FilesLost',
      'DiskFullSoon',
      'DiskStalled',
      'NoBackup',
      'NightlyBackupFailed',
      'LimitNearlyReached',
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

  it('load alerts.yml and use the job name that the rules expect', () => {
    expect(prometheus.rule_files).toEqual(['alerts.yml']);
    expect(prometheus.scrape_configs.map(({ job_name }) => job_name)).toEqual(['conclave']);
    expect(panels.length).toBeGreaterThan(0);
  });
});

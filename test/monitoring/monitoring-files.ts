/*
 * The parsed files of monitoring/: the Prometheus configuration, the alert rules and the Grafana dashboard.
 */

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parse } from 'yaml';

export interface AlertRule {
  readonly alert: string;
  readonly expr: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

interface Panel {
  readonly title: string;
  readonly targets?: readonly { readonly expr: string }[];
}

const read = (name: string): string =>
  readFileSync(fileURLToPath(new URL(`../../monitoring/${name}`, import.meta.url)), 'utf8');

export const prometheus = parse(read('prometheus.yml')) as {
  readonly rule_files: readonly string[];
  readonly scrape_configs: readonly { readonly job_name: string }[];
};

export const alerts: readonly AlertRule[] = (
  parse(read('alerts.yml')) as { readonly groups: readonly { readonly rules: readonly AlertRule[] }[] }
).groups.flatMap(({ rules }) => rules);

export const panels = (JSON.parse(read('grafana-dashboard.json')) as { readonly panels: readonly Panel[] })
  .panels;

/** Every PromQL expression, with the name of its alert or panel. */
export const expressions: readonly (readonly [string, string])[] = [
  ...alerts.map(({ alert, expr }) => [alert, expr] as const),
  ...panels.flatMap(({ title, targets = [] }) =>
    // Grafana substitutes this variable before Prometheus sees the query.
    targets.map(({ expr }) => [title, expr.replaceAll('$__rate_interval', '1m')] as const),
  ),
];

/*
 * Compares the settings of nodes and configuration files, and words advice about them. Shared settings are
 * those that the cluster stores in its log, where they override the files. A node's `/settings` reports them
 * under `shared`, and lists under `ignored` the ones that its file still contains.
 */

import { dialAddress, formatAddress, parseAddress } from '../../config/address.ts';
import type { ClusterConfig } from '../../config/cluster-config.ts';
import { KEEP_HISTORY } from '../../config/limits-schema.ts';
import { ADVERTISED } from '../../config/load-config.ts';
import { RETIRED_KEYS } from '../../config/retired-keys.ts';
import { type IgnoredSetting, type SharedValues } from '../../config/shared-settings.ts';
import { joinWithAnd } from '../../base/join-with-and.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import type { ClusterAnswers } from '../api/query-cluster.ts';
import { requestHttp, type NodeAnswer } from '../api/query-node.ts';

/** The settings of one node or one configuration file. */
export interface SettingsReport {
  /** A node's ID, or the path of a configuration file. */
  readonly of: string;
  readonly settings: unknown;
}

/**
 * Keys that are not compared. Logging may differ between nodes, `shared` and `ignored` describe the settings
 * stored in the log, and the retired keys have no effect.
 */
const NOT_COMPARED = new Set(['log', 'shared', 'ignored', ...RETIRED_KEYS]);
/**
 * Limits that are not compared. Their defaults differ between versions, and they have no effect once the
 * cluster exists.
 */
const CHANGED_DEFAULTS = new Set(
  [...Object.keys(KEEP_HISTORY), 'clientsPerAccount'].map((name) => `limits.${name}`),
);
const NOT_SET = 'not set';

/**
 * Lists each setting that differs between nodes, with each node's value. Pure.
 * A setting has two dotted names. Its `path` is its place in a report, such as `publicUrl.n1`. Its `key` is
 * what the operator calls it, such as `n1.publicUrl`. The two differ only for a node's public addresses.
 * @param up the running nodes. Settings that wait for their restart are skipped, and are reported elsewhere.
 */
export function differentSettings(
  all: readonly SettingsReport[],
  up: readonly NodeStatus[],
): readonly string[] {
  const waiting = new Set(up.flatMap(({ waitingSettings }) => waitingSettings.map(({ key }) => key)));
  const reports = all.map(({ of: source, settings }) => ({ source, values: new Map(flatten(settings, '')) }));

  const paths = new Set(reports.flatMap(({ values }) => [...values.keys()]));
  return [...paths].flatMap((path) => {
    const sourcesByValue = new Map<string, string[]>();
    for (const { source, values } of reports) {
      // A report may lack a setting because it is not set, which is a difference. Or the node's release may
      // be too old to report it, and then the node is left out.
      const isKnownToVersion = values.get(path) !== undefined || wouldReport(values, path);
      if (!isKnownToVersion) continue;
      const value = values.get(path) ?? NOT_SET;
      sourcesByValue.getOrInsert(value, []).push(source);
    }
    if (sourcesByValue.size < 2) return [];

    // The values differ. Turn the path into the key, by which settings are exempted and named.
    const [group = '', node] = path.split('.');
    const key = isAdvertised(group) ? `${node}.${group}` : path;
    if (waiting.has(key) || CHANGED_DEFAULTS.has(key)) return [];

    const variants = [...sourcesByValue].map(([value, names]) => `${value} (${names.join(', ')})`);
    return `${key} differs between nodes: ${variants.join(', ')}. Set the same value in all files`;
  });
}

/** Returns the shared settings that a node's file still contains. The node ignores them. */
const ignoredSettings = ({ settings }: SettingsReport): readonly IgnoredSetting[] =>
  (settings as { readonly ignored?: readonly IgnoredSetting[] }).ignored ?? [];

/** Returns a phrase such as "publicUrl from the files of n1 and n2"; empty if no key matches. */
function keysInFiles(all: readonly SettingsReport[], matches: (name: string) => boolean): readonly string[] {
  const found = all.flatMap((report) =>
    ignoredSettings(report).flatMap(({ name }) => (matches(name) ? { source: report.of, name } : [])),
  );
  if (found.length === 0) return [];
  const names = [...new Set(found.map(({ name }) => name))];
  const nodes = [...new Set(found.map(({ source }) => source))];
  return [`${joinWithAnd(names)} from the ${nodes.length === 1 ? 'file' : 'files'} of ${joinWithAnd(nodes)}`];
}

/**
 * Whether any node reports that its file's value (`inFile`) differs from the cluster's (`inForce`). One such
 * node is enough, because the others may not have applied the latest change yet.
 */
const isOutdated = (name: string, all: readonly SettingsReport[]): boolean =>
  all.flatMap(ignoredSettings).some((it) => it.name === name && it.inFile !== it.inForce);

/** Returns advice on shared settings whose values in the files differ from the cluster's. Pure. */
export const outdatedSettings = (reports: readonly SettingsReport[]): readonly string[] =>
  keysInFiles(reports, (name) => isOutdated(name, reports)).map(
    (keys) =>
      `Remove ${keys}. The cluster uses other values, and a restore would bring back those in the files`,
  );

/** Returns advice on all shared settings that are still in the files. Pure. */
export const redundantSettings = (reports: readonly SettingsReport[]): readonly string[] => [
  ...outdatedSettings(reports),
  ...keysInFiles(reports, (name) => !isOutdated(name, reports)).map(
    (keys) =>
      `You can remove ${keys}. The cluster stores these settings, and npx --no conclave settings changes them`,
  ),
];

export const sharedSettings = ({ settings }: SettingsReport): SharedValues | undefined =>
  (settings as { readonly shared?: SharedValues }).shared;

/** The shared settings of the cluster, from the first report that has them. */
export const sharedSettingsIn = (reports: readonly SettingsReport[]): SharedValues | undefined =>
  reports.map(sharedSettings).find(Boolean);

const TIMEOUT_MS = 5_000;

/** Fetches `/settings` from each node that is up. */
export async function settingsOfNodes(
  cluster: ClusterAnswers,
  config: ClusterConfig | null,
): Promise<readonly SettingsReport[]> {
  const requests = cluster.answers.map(async (answer) => ({
    of: answer.node,
    settings: await fetchJson(answer, '/settings', cluster, config),
  }));
  return (await Promise.all(requests)).filter(({ settings }) => settings !== undefined);
}

/** Sends a GET request to a node, and returns the JSON; undefined if the node is down or refuses. */
export async function fetchJson(
  { kind, node }: NodeAnswer,
  path: string,
  { members, credentials }: ClusterAnswers,
  config: ClusterConfig | null,
): Promise<unknown> {
  const member = members.find(({ id }) => id === node)?.http ?? '';
  const http = parseAddress(member) ?? config?.nodes.find(({ id }) => id === node)?.http;
  if (kind === 'down' || http === undefined) return undefined;
  try {
    const reply = await requestHttp(formatAddress(dialAddress(http)), path, {
      timeoutMs: TIMEOUT_MS,
      credentials,
    });
    return reply.status === 200 ? reply.json() : undefined;
  } catch {
    // The node responded a moment ago. Other checks report what is wrong with it.
    return undefined;
  }
}

/** Whether a group of settings holds one advertised address per node, such as `publicUrl`. */
const isAdvertised = (group: string): boolean => (ADVERTISED as readonly string[]).includes(group);

/**
 * Whether the release that wrote this report knows a setting that the report lacks. That can be told only for
 * the nodes' public addresses: a report with `publicUrl.n1` would also have `publicUrl.n2` if that were set.
 * The trusted proxies (`strangers.httpProxies`) have been reported since the same release as `publicUrl`, so
 * any public URL in the report shows that they are known too.
 */
function wouldReport(values: ReadonlyMap<string, string>, path: string): boolean {
  const [group = ''] = path === 'strangers.httpProxies' ? ['publicUrl'] : path.split('.');
  return isAdvertised(group) && [...values.keys()].some((key) => key.startsWith(`${group}.`));
}

/** Flattens settings into pairs of a dotted path and a printable value. */
function flatten(value: unknown, key: string): readonly (readonly [string, string])[] {
  if (value === null) return [[key, NOT_SET]];
  // The order of proxies has no effect.
  if (Array.isArray(value))
    return [[key, value.length === 0 ? NOT_SET : JSON.stringify(value.map(String).toSorted())]];
  if (typeof value !== 'object') return [[key, JSON.stringify(value)]];
  return Object.entries(value)
    .filter(([name]) => !NOT_COMPARED.has(name))
    .flatMap(([name, inner]) => flatten(inner, key === '' ? name : `${key}.${name}`));
}

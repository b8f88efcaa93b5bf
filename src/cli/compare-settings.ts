import { KEEP_HISTORY } from '../config/limits-schema.ts';
import { ADVERTISED } from '../config/load-config.ts';
import type { NodeStatus } from '../transport/http/node-status.ts';

export interface SettingsOf {
  /** A node, or the file of a configuration. */
  readonly of: string;
  readonly settings: unknown;
}

/** How much each node logs is its own business. */
const OWN = new Set(['log']);
/** Their defaults differ between releases, and they have no effect once the cluster is founded. */
const CHANGED_DEFAULTS = new Set(Object.keys(KEEP_HISTORY).map((name) => `limits.${name}`));
const NOT_SET = 'not set';

/**
 * Names each setting that differs between nodes, with each node's value. Settings that a node does not know are left out: it runs another version. So are those that wait for a
 * restart: that is told already. Pure.
 */
export function differentSettings(all: readonly SettingsOf[], up: readonly NodeStatus[]): readonly string[] {
  const waiting = new Set(up.flatMap(({ waitingSettings = [] }) => waitingSettings.map(({ key }) => key)));
  const reports = all.map(({ of, settings }) => ({ of, values: new Map(leavesOf(settings, '')) }));
  return [...new Set(reports.flatMap(({ values }) => [...values.keys()]))].flatMap((path) => {
    const byValue = new Map<string, string[]>();
    for (const { of, values } of reports) {
      const value = values.get(path) ?? (knows(values, path) ? NOT_SET : null);
      if (value !== null) byValue.set(value, [...(byValue.get(value) ?? []), of]);
    }
    const [group = '', node] = path.split('.');
    const key = isAdvertised(group) ? `${node}.${group}` : path;
    if (byValue.size < 2 || waiting.has(key) || CHANGED_DEFAULTS.has(key)) return [];
    const who = [...byValue].map(([value, names]) => `${value} (${names.join(', ')})`);
    return `${key} differs between nodes: ${who.join(', ')}. Set the same value in all files`;
  });
}

const isAdvertised = (group: string): boolean => (ADVERTISED as readonly string[]).includes(group);

/** Whether a node's release would report the setting if its file had it. `httpProxies` is as old as the report of `publicUrl`. */
function knows(values: ReadonlyMap<string, string>, path: string): boolean {
  const [group = ''] = path === 'strangers.httpProxies' ? ['publicUrl'] : path.split('.');
  return isAdvertised(group) && [...values.keys()].some((it) => it.startsWith(`${group}.`));
}

function leavesOf(value: unknown, key: string): readonly (readonly [string, string])[] {
  if (value === null) return [[key, NOT_SET]];
  // The order of proxies has no effect.
  if (Array.isArray(value))
    return [[key, value.length === 0 ? NOT_SET : JSON.stringify(value.map(String).toSorted())]];
  if (typeof value !== 'object') return [[key, JSON.stringify(value)]];
  return Object.entries(value)
    .filter(([name]) => !OWN.has(name))
    .flatMap(([name, inner]) => leavesOf(inner, key === '' ? name : `${key}.${name}`));
}

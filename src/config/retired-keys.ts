/*
 * The keys that configuration files of earlier releases may have, and that no longer decide anything. A node
 * ignores them, whatever their values. Release 1.2.0 still needs them to protect a node, so they are never
 * erased, and a joining node copies them with the other settings.
 */

export const RETIRED_KEYS: readonly string[] = ['hideCluster', 'strictPasswords'];

export type RetiredSettings = Readonly<Record<string, boolean>>;

/** Returns parsed JSON without the retired keys. What is not an object stays as it is, for the schema. */
export function withoutRetiredKeys(parsed: unknown): unknown {
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) return parsed;
  return Object.fromEntries(Object.entries(parsed).filter(([key]) => !RETIRED_KEYS.includes(key)));
}

/** Returns the retired keys of valid settings. Release 1.2.0 would refuse other values than booleans. */
export function retiredSettingsIn(parsed: unknown): RetiredSettings {
  const entries = RETIRED_KEYS.map((key) => [key, Object(parsed)[key]]);
  return Object.fromEntries(entries.filter(([, value]) => typeof value === 'boolean'));
}

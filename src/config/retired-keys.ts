/*
 * Keys of the configuration that earlier releases had. A node ignores them, whatever their values. They turn
 * on protections in release 1.2.0, to which a cluster may go back. So they are never erased, and a joining
 * node copies them with the other settings.
 */

export const RETIRED_KEYS: readonly string[] = ['hideCluster', 'strictPasswords'];

export type RetiredSettings = Readonly<Record<string, boolean>>;

/** Returns parsed JSON without the retired keys. Anything but an object is left for the schema to refuse. */
export function withoutRetiredKeys(parsed: unknown): unknown {
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) return parsed;
  return Object.fromEntries(Object.entries(parsed).filter(([key]) => !RETIRED_KEYS.includes(key)));
}

/** Returns the retired keys to copy. Only booleans count, because release 1.2.0 would refuse other values. */
export function retiredSettingsIn(parsed: unknown): RetiredSettings {
  const entries = RETIRED_KEYS.map((key) => [key, Object(parsed)[key]]);
  return Object.fromEntries(entries.filter(([, value]) => typeof value === 'boolean'));
}

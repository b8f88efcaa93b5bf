/*
 * Lists the settings of the configuration file with the scopes that they declare. Code that treats a scope
 * specially reads this list, and so needs no change for a new setting.
 *
 * The keys in `nodes`, `tls` and `site` are not listed. Whether their edit applies at once depends on it, and
 * `node/settings/settings-file.ts` decides that.
 */

import type { z } from 'zod';
import type { ClusterConfig } from './cluster-config.ts';
import { ClusterFileSchema } from './cluster-schema.ts';
import { scopeOf, type Scope } from './scope.ts';

/** The file's keys that hold a single setting. */
const SINGLE_KEYS = ['dataDir', 'secretFile', 'openAccounts', 'signUp', 'firstInvitationHash'] as const;
/** The file's keys that hold a group of settings. Shared settings are stored and printed in this order. */
const GROUPS = ['strangers', 'limits', 'timings', 'log', 'storage'] as const;
type Group = (typeof GROUPS)[number];

export interface DeclaredSetting {
  /** The name that operators use, such as `limits.rooms` or `dataDir`. */
  readonly name: string;
  /** The parts of the name, such as `limits` and `rooms`. The group is null for a name like `dataDir`. */
  readonly group: Group | null;
  readonly key: string;
  readonly scope: Scope;
  readonly schema: z.ZodType;
}

/** Describes one key of the file. Throws if its schema declares no scope. */
export function declaredSetting(group: Group | null, key: string, schema: z.ZodType): DeclaredSetting {
  const name = group === null ? key : `${group}.${key}`;
  const scope = scopeOf(schema);
  if (scope === undefined) throw new Error(`${name} has no scope. Declare one with withScope.`);
  return { name, group, key, scope, schema };
}

function settingsOfGroup(group: Group): readonly DeclaredSetting[] {
  const schemas: Readonly<Record<string, z.ZodType>> = ClusterFileSchema.shape[group].unwrap().shape;
  return Object.entries(schemas).map(([key, schema]) => declaredSetting(group, key, schema));
}

const SETTINGS: readonly DeclaredSetting[] = [
  ...SINGLE_KEYS.map((key) => declaredSetting(null, key, ClusterFileSchema.shape[key])),
  ...GROUPS.flatMap(settingsOfGroup),
];

/** The settings with this scope. Those of one group are in the order of their declarations. */
export const settingsWithScope = (scope: Scope): readonly DeclaredSetting[] =>
  SETTINGS.filter((setting) => setting.scope === scope);

/** The value that a configuration has for a setting; undefined for an optional one that is not set. */
export function valueIn(config: ClusterConfig, { group, key }: DeclaredSetting): unknown {
  return Reflect.get(group === null ? config : config[group], key);
}

/** Returns a copy of a configuration in which every setting has the value that `valueOf` returns for it. */
export function withValues(
  config: ClusterConfig,
  valueOf: (setting: DeclaredSetting) => unknown,
): ClusterConfig {
  const valuesOfGroup = (group: Group | null): Record<string, unknown> => {
    const members = SETTINGS.filter((setting) => setting.group === group);
    return Object.fromEntries(members.map((setting) => [setting.key, valueOf(setting)]));
  };

  const singleValues = valuesOfGroup(null);
  const groups = Object.fromEntries(GROUPS.map((group) => [group, valuesOfGroup(group)]));
  return { ...config, ...singleValues, ...groups };
}

/*
 * Shared settings are those that all nodes must agree on: public URLs, where accounts need no password
 * (`openAccounts`), limits for clients, and the abuse limits (the key `strangers`). The cluster stores them
 * in the Raft log, so their keys in the configuration files matter only to a new or restored cluster.
 *
 * This file names, parses and validates them for `conclave settings`, applies them over a file's
 * configuration, and reports the keys of a file that no longer have an effect.
 */

import { parse } from 'jsonc-parser';
import { z } from 'zod';
import { conclaveCommand, type CommandOptions } from '../base/shell-command.ts';
import { MAX_SHARED_CHARACTERS } from '../chat/state/settings-and-hooks.ts';
import { MAX_TEAM_NAME_LENGTH, TEAM_NAME, isTeamName } from '../chat/state/team-name.ts';
import { longestFrame, nearestKey } from './check-cluster.ts';
import type { ClusterConfig } from './cluster-config.ts';
import { ClusterFileSchema, NODE_ID_PATTERN, NodeSchema } from './cluster-schema.ts';
import { settingsWithScope, valueIn, withValues, type DeclaredSetting } from './declared-settings.ts';
import { FILE_ACCESS, FILE_ACCESS_IS_GONE, NEEDS_LOGIN } from './file-access.ts';
import { LimitsSchema, wholeNumber } from './limits-schema.ts';
import { LoginDaysSchema, SecondFactorSchema } from './login-settings.ts';
import { isPublicUrlSetting, isTrial, whySecretIsNeeded } from './trial.ts';
import { LOGIN_DAYS } from '../chat/state/login-lifetime.ts';
import { SECOND_FACTOR } from '../chat/state/second-factors.ts';

/** Values by their key in the file, such as `strangers.httpProxies`. A missing setting has its default. */
export type SharedValues = Readonly<Record<string, unknown>>;

/** The setting `publicUrl` applies to all nodes. A name such as `n1.publicUrl` overrides it for one node. */
const PUBLIC_URL = 'publicUrl';

/** The file's shared settings, except for the public URLs, which it has once for each node. */
const SHARED_IN_FILE = settingsWithScope('shared');

const InvitationsPerUserSchema = wholeNumber({
  scope: 'shared',
  min: 0,
  max: 100,
  description: 'Unused invitations to sign up that each user may have. With 0, users cannot create any.',
}).default(0);

const TeamNameSchema = z
  .string({ error: 'must be a text' })
  .refine(isTeamName, { error: `must be one line of 1 to ${MAX_TEAM_NAME_LENGTH} visible characters` })
  .optional()
  .describe("The team's name, which the chat page and all emails show.");

const nameAndSchema = ({ name, schema }: DeclaredSetting): [string, z.ZodType] => [name, schema];

/** The shared settings by name, in the order in which they are printed: those without a group first. */
export const SHARED_SCHEMAS: ReadonlyMap<string, z.ZodType> = new Map<string, z.ZodType>([
  [PUBLIC_URL, NodeSchema.shape.publicUrl],
  ...SHARED_IN_FILE.filter(({ group }) => group === null).map(nameAndSchema),
  // Only the replicated chat logic reads this setting, so it has no key in the file.
  ['invitationsPerUser', InvitationsPerUserSchema],
  [TEAM_NAME, TeamNameSchema],
  // These have no key in the file either, so that no restore turns them off.
  [SECOND_FACTOR, SecondFactorSchema],
  [LOGIN_DAYS, LoginDaysSchema],
  ...SHARED_IN_FILE.filter(({ group }) => group !== null).map(nameAndSchema),
]);

/** Returns the node ID in a setting name such as `n1.publicUrl`; null for any other name. */
export function nodeInSettingName(name: string): string | null {
  const suffix = `.${PUBLIC_URL}`;
  if (!name.endsWith(suffix)) return null;

  const node = name.slice(0, -suffix.length);
  return NODE_ID_PATTERN.test(node) ? node : null;
}

function schemaOf(name: string): z.ZodType | undefined {
  return SHARED_SCHEMAS.get(nodeInSettingName(name) === null ? name : PUBLIC_URL);
}

export const isShared = (name: string): boolean => schemaOf(name) !== undefined;

const defaultOf = (name: string): unknown => schemaOf(name)?.parse(undefined);

/** Formats a value as `conclave settings` prints and accepts it. */
export const valueText = (value: unknown): string =>
  value === undefined || value === null ? '' : [value].flat().map(String).join(',');

/** Parses a value from the command line. An empty text returns null, which resets the setting. */
export function valueOfText(name: string, text: string): unknown {
  if (text === '') return null;
  // A team may be called `1860`, which must not become a number.
  if (name === TEAM_NAME) return text;
  const isList = schemaOf(name)?.safeParse([]).success === true;
  if (isList) return text.split(',').map((item) => item.trim());
  return /^-?\d{1,15}$/.test(text) ? Number(text) : text;
}

/** All settings with their values, including defaults. */
export const withDefaults = (values: SharedValues): SharedValues => ({
  ...Object.fromEntries([...SHARED_SCHEMAS.keys()].map((name) => [name, defaultOf(name)])),
  ...values,
});

/** Drops the values that this release does not accept. A later release may have stored them. */
export const validOnly = (values: SharedValues): SharedValues =>
  Object.fromEntries(
    Object.entries(values).filter(([name, value]) => schemaOf(name)?.safeParse(value).success === true),
  );

export const publicUrlIn = (shared: SharedValues, node: string): string | undefined =>
  (shared[`${node}.${PUBLIC_URL}`] ?? shared[PUBLIC_URL]) as string | undefined;

/**
 * Overrides a configuration with the shared settings. `shared` is null while the cluster has none. Its values
 * must already be valid, as `validOnly` returns them, because they are not checked here.
 */
export function withShared(config: ClusterConfig, shared: SharedValues | null): ClusterConfig {
  if (shared === null) return config;

  const all = withDefaults(shared);
  const overridden = withValues(config, (setting) =>
    setting.scope === 'shared' ? all[setting.name] : valueIn(config, setting),
  );

  // Keep the file's limit on line length if the shared one would make messages between nodes exceed
  // `peerFrameBytes`.
  const limits = { ...overridden.limits };
  if (longestFrame(limits) > limits.peerFrameBytes) limits.lineBytes = config.limits.lineBytes;

  return {
    ...overridden,
    shared,
    limits,
    nodes: config.nodes.map((configured) => {
      const { publicUrl: _, ...node } = configured;
      const publicUrl = publicUrlIn(shared, node.id);
      return publicUrl === undefined ? node : { ...node, publicUrl };
    }),
  };
}

type NamedValue = readonly [name: string, value: unknown];

/**
 * Returns the shared settings of a configuration as name and value. Public URLs are listed per node, unless
 * all are equal.
 */
function allSharedValues(config: ClusterConfig): readonly NamedValue[] {
  const { nodes } = config;
  const isOneUrl = new Set(nodes.map(({ publicUrl }) => publicUrl)).size === 1;
  const urls: readonly NamedValue[] = isOneUrl
    ? [[PUBLIC_URL, nodes[0]?.publicUrl]]
    : nodes.map(({ id, publicUrl }) => [`${id}.${PUBLIC_URL}`, publicUrl]);

  const others = SHARED_IN_FILE.map((setting): NamedValue => [setting.name, valueIn(config, setting)]);
  return [...urls, ...others];
}

const isDefault = (name: string, value: unknown): boolean => valueText(value) === valueText(defaultOf(name));

/** The shared settings for which a file has a non-default value. */
export const nonDefaultSharedValues = (config: ClusterConfig): SharedValues =>
  Object.fromEntries(allSharedValues(config).filter(([name, value]) => !isDefault(name, value)));

/**
 * Returns the changes to apply when a backup is restored, so that the file's settings win over the backup's
 * `stored` ones. A value of null resets a setting. A file with any public URL replaces all stored URLs.
 */
export function overridesOf(config: ClusterConfig, stored: SharedValues): SharedValues {
  const nonDefaults = nonDefaultSharedValues(config);

  // A trial's nodes would not start with a URL. A file that needs a secret anyway keeps the backup's.
  const staysTrial = isTrial(config) && whySecretIsNeeded(config) === null;
  const replacesUrls = staysTrial || Object.keys(nonDefaults).some(isPublicUrlSetting);
  const replacedUrls = replacesUrls ? Object.keys(stored).filter(isPublicUrlSetting) : [];

  // The file may spell out a default, such as `"openAccounts": "loopback"` where the backup has `nowhere`.
  // That must win too. `ignoredSettings` lists such defaults, along with all of `nonDefaults`. So reset all
  // that it lists, and let `nonDefaults` overwrite their own resets.
  const namedInFile = ignoredSettings(config, stored).map(({ name }) => name);
  const resets = Object.fromEntries([...replacedUrls, ...namedInFile].map((name) => [name, null]));
  return { ...resets, ...nonDefaults };
}

/** Returns the settings whose value `overrides` changes, with both values formatted by `valueText`. */
export const changedByOverrides = (
  overrides: SharedValues,
  stored: SharedValues,
): readonly Readonly<Record<'name' | 'before' | 'after', string>>[] =>
  Object.entries(overrides).flatMap(([name, value]) => {
    const before = valueText(stored[name] ?? defaultOf(name));
    const after = valueText(value ?? defaultOf(name));
    return before === after ? [] : { name, before, after };
  });

/** A shared setting that is still written in a configuration file, where it has no effect. */
export interface IgnoredSetting {
  readonly name: string;
  /** The value in the file, and the value in effect, both formatted by `valueText`. */
  readonly inFile: string;
  readonly inForce: string;
}

/**
 * Returns the settings in a file that have no effect, because the cluster stores them. `joined.json`, which a
 * joining node generates, lists every default, so only its non-default values count.
 */
export function ignoredSettings(config: ClusterConfig, shared: SharedValues): readonly IgnoredSetting[] {
  const fileJson: unknown = config.origin === 'file' ? parse(config.text ?? '{}') : {};
  // Follows a dotted name into the file's JSON. `Object()` turns a missing group into an empty one.
  const isWritten = (name: string): boolean =>
    name.split('.').reduce((group, key) => Object(group)[key], fileJson) !== undefined;

  const all = withDefaults(shared);
  const valueInForce = (name: string): unknown => {
    const node = nodeInSettingName(name);
    if (node !== null) return publicUrlIn(shared, node);
    // The nodes may have different URLs, although the file gives them all the same one.
    if (name === PUBLIC_URL) return [...new Set(config.nodes.map(({ id }) => publicUrlIn(shared, id)))];
    return all[name];
  };

  return allSharedValues(config).flatMap(([name, value]) => {
    const inFile = valueText(value);
    const inForce = valueText(valueInForce(name));
    const setting = { name, inFile, inForce };
    if (!isDefault(name, value)) return [setting];

    // A default value counts only if the file spells it out and the cluster uses a different one.
    return isWritten(name) && inFile !== inForce ? [setting] : [];
  });
}

/** The warning for a key that has no effect. @param where the file, or the nodes whose files have the key. */
export const ignoredSettingWarning = ({ name, inFile, inForce }: IgnoredSetting, where: string): string =>
  `${name} in ${where} has no effect, because the cluster stores this setting (${inForce || 'not set'}). ` +
  `Remove it from the file. To apply its value, run ${settingsCommand([[name, inFile]])}`;

/** Returns the command-line arguments that set these values. They are quoted for a shell. */
export const settingsCommand = (
  values: readonly (readonly [name: string, text: string])[],
  options?: CommandOptions,
): string =>
  conclaveCommand(
    'settings',
    values.map(([name, text]) => `${name}=${text}`),
    options,
  );

/**
 * Builds the response of `/settings` once the log holds the shared settings. They are removed from the node's
 * own `settings`, so that a joining node does not copy them into its file.
 */
export function reportWithShared(settings: object, fileConfig: ClusterConfig, shared: SharedValues): object {
  // The first filter drops single settings such as `openAccounts`, and the second the keys within a group.
  const own = Object.entries(settings)
    .filter(([group]) => !isShared(group))
    .map(([group, values]: [string, object | string | boolean]) => [
      group,
      typeof values !== 'object'
        ? values
        : Object.fromEntries(Object.entries(values).filter(([key]) => !isShared(`${group}.${key}`))),
    ]);
  return { ...Object.fromEntries(own), shared, ignored: ignoredSettings(fileConfig, shared) };
}

/** Validates a setting's value, and returns an error message or null. A value of null resets the setting. */
export function settingError(name: string, value: unknown): string | null {
  if (name === FILE_ACCESS) return value === NEEDS_LOGIN ? null : FILE_ACCESS_IS_GONE;

  const schema = schemaOf(name);
  if (schema === undefined) return unknownSetting(name);

  const issue = value === null ? undefined : schema.safeParse(value).error?.issues[0];
  if (issue !== undefined) {
    // For a list, the issue's path is the index of the invalid item, which the message quotes.
    const [index] = issue.path;
    const item = Array.isArray(value) && typeof index === 'number' ? `: ${JSON.stringify(value[index])}` : '';
    return `${name}${item} ${issue.message}.`;
  }

  return (name + JSON.stringify(value)).length > MAX_SHARED_CHARACTERS
    ? `${name} is longer than ${MAX_SHARED_CHARACTERS} characters. Name networks instead of single addresses.`
    : null;
}

/**
 * The error for a name that is not a shared setting. It says where such a setting is changed, or suggests a
 * spelling.
 */
function unknownSetting(name: string): string {
  // Split a name such as `limits.rooms`. A single word, such as `rooms` or `timings`, may be a key or a
  // group, so it is tried as both.
  const [group = '', key = group] = name.split('.');
  const isOtherLimit =
    Object.hasOwn(LimitsSchema.shape, key) && group !== 'strangers' && !SHARED_SCHEMAS.has(`limits.${key}`);
  if (isOtherLimit)
    return `${name} is not a shared setting. Change the chat's limits with npx --no conclave limits, and a node's in its file.`;

  const isOnlyInFile =
    !['limits', 'strangers'].includes(group) && Object.hasOwn(ClusterFileSchema.shape, group);
  if (isOnlyInFile)
    return `${name} is not a shared setting. Change it in the configuration file of each node.`;

  const names = [...SHARED_SCHEMAS.keys()];
  const lastSegment = (setting: string): string => setting.split('.').at(-1) ?? '';
  const near = nearestKey(lastSegment(name).slice(0, 100), names.map(lastSegment));
  const suggestions = names.filter((setting) => lastSegment(setting) === near);
  return suggestions.length > 0
    ? `Unknown setting ${name}. Did you mean ${suggestions.join(' or ')}?`
    : `Unknown setting ${name}. The settings are ${names.join(', ')}.`;
}

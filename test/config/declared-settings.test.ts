/*
 * Every setting declares its scope, which says how a change takes effect: `reload` at once, `restart` at the
 * next start, `shared` through the cluster and not the file, and `new-cluster` only at bootstrap.
 * `strangers` is the configuration's group of abuse limits.
 */

import { pino } from 'pino';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { nodeId } from '../../src/base/ordered-log.ts';
import type { ClusterConfig } from '../../src/config/cluster-config.ts';
import { ClusterFileSchema } from '../../src/config/cluster-schema.ts';
import {
  declaredSetting,
  settingsWithScope,
  type DeclaredSetting,
} from '../../src/config/declared-settings.ts';
import { resolveConfig } from '../../src/config/load-config.ts';
import { scopeOf, withScope, type Scope } from '../../src/config/scope.ts';
import { SHARED_SCHEMAS, nonDefaultSharedValues } from '../../src/config/shared-settings.ts';
import { SettingsFile } from '../../src/node/settings/settings-file.ts';
import { chatLimits, ignoredLimitsWarning, limitsCommandHint } from '../../src/node/settings/settings.ts';
import { validConfigJson } from './valid-config.ts';

const SCOPES: readonly Scope[] = ['reload', 'restart', 'shared', 'new-cluster'];
const ALL_SETTINGS = SCOPES.flatMap(settingsWithScope);

const textWith = (keys: object): string => JSON.stringify({ ...validConfigJson(), ...keys });
const configWith = (keys: object): ClusterConfig => resolveConfig(textWith(keys), '/x/cluster.config.json');

describe('the declaration of a setting', () => {
  const descriptionOf = (schema: z.ZodType): string =>
    z.toJSONSchema(schema, { io: 'input' }).description ?? '';

  it('keeps its scope when a default or a description is added', () => {
    const schema = withScope('restart', z.int());
    expect(scopeOf(schema.default(1).describe('A number.'))).toBe('restart');
    expect(scopeOf(schema.optional())).toBe('restart');
  });

  it('is refused without a scope', () => {
    expect(() => declaredSetting('limits', 'colours', z.int().optional())).toThrow(
      'limits.colours has no scope',
    );
  });

  it('exists for every key of the file, except for nodes, tls and site', () => {
    const declaredKeys = ALL_SETTINGS.map(({ group, key }) => group ?? key);
    const otherKeys = Object.keys(ClusterFileSchema.shape).filter((key) => !declaredKeys.includes(key));
    expect(otherKeys).toEqual(['$schema', 'nodes', 'tls', 'site']);
  });

  it.each(ALL_SETTINGS)('of $name tells operators if it needs a restart or a new cluster', (setting) => {
    // The description of a group, such as `timings`, may say it for all of its keys.
    const groupText = setting.group === null ? '' : descriptionOf(ClusterFileSchema.shape[setting.group]);
    const text = `${descriptionOf(setting.schema)} ${groupText}`;

    expect(/(needs|after) a restart/.test(text), 'A change needs a restart.').toBe(
      setting.scope === 'restart',
    );
    expect(text.includes('Applies only to new clusters'), 'Applies only to new clusters.').toBe(
      setting.scope === 'new-cluster',
    );
  });
});

describe('an edit of a number in the file of a running node', () => {
  /** The numeric settings that have a default, each with a file in which it is one less or one more. */
  const edits = ALL_SETTINGS.flatMap(({ name, group, key, scope, schema }: DeclaredSetting) => {
    const byDefault = schema.parse(undefined);
    if (group === null || typeof byDefault !== 'number') return [];
    const value = schema.safeParse(byDefault + 1).success ? byDefault + 1 : byDefault - 1;
    return { name, scope, text: textWith({ [group]: { [key]: value } }) };
  });

  it.each(edits)('takes effect as its scope says: $name is $scope', async ({ name, scope, text }) => {
    let log = '';
    const logger = pino({}, { write: (line) => (log += line) });
    const ignore = (): void => undefined;
    const alarms = {
      setFileAlarm: ignore,
      setRestartAlarm: ignore,
      setIgnoredAlarms: ignore,
      isRestartInDoubt: false,
    };
    const file = new SettingsFile(configWith({}), nodeId('n1'), logger, alarms);
    await file.close();
    const changed: string[] = [];
    file.whenChanged((keys) => changed.push(...keys));

    // The cluster stores the shared settings, all with their defaults.
    file.applyShared({});
    file.read(Buffer.from(text));

    expect(file.waiting.map(({ key }) => key)).toEqual(scope === 'restart' ? [name] : []);
    expect(changed).toEqual(scope === 'restart' || scope === 'shared' ? [] : [name]);
    expect(log.includes('applies only to new clusters')).toBe(scope === 'new-cluster');
  });
});

describe('the order of settings', () => {
  it('is the same for the released shared settings, where they are printed and where they are stored', () => {
    const released = [
      'publicUrl',
      'openAccounts',
      'invitationsPerUser',
      'strangers.trustedProxies',
      'strangers.httpProxies',
      'strangers.commandsPerSecond',
      'strangers.accountsPerHour',
      'strangers.wrongPasswords',
      'limits.lineBytes',
      'limits.connections',
      'limits.connectionsPerAddress',
      'limits.pipelinedPerConnection',
      'limits.commandsPerSecond',
      'limits.outputBytesPerConnection',
    ];
    expect([...SHARED_SCHEMAS.keys()].filter((name) => released.includes(name))).toEqual(released);

    const config = configWith({
      limits: { connections: 9, lineBytes: 999 },
      strangers: { wrongPasswords: 9, httpProxies: ['10.0.0.5'] },
      openAccounts: 'nowhere',
    });
    expect(Object.keys(nonDefaultSharedValues(config))).toEqual([
      'openAccounts',
      'strangers.httpProxies',
      'strangers.wrongPasswords',
      'limits.lineBytes',
      'limits.connections',
    ]);
  });

  // A cluster runs with the default limits, and then four of them are changed in its file.
  const atStart = configWith({});
  const inForce = chatLimits(atStart, 2 ** 30);
  const edited = configWith({ limits: { rooms: 5, clientsPerAccount: 5, accounts: 5, stateHeapPercent: 5 } });

  it('has the limits of conversations first in the hint, which omits those that no command changes', () => {
    const hint = limitsCommandHint(edited, atStart.limits, { ...inForce, rooms: atStart.limits.rooms });
    expect(hint).toMatch(/conclave limits rooms=5 accounts=5$/);
  });

  it('follows the declarations in the warning, which omits limits that a command changes', () => {
    const namesIn = (warning: string | null) => warning?.match(/limits\.\w+/g);
    expect(namesIn(ignoredLimitsWarning(edited, inForce))).toEqual(['limits.clientsPerAccount']);
  });

  it('has no warning if the file and the cluster each have a default of clientsPerAccount', () => {
    const formerFile = configWith({ limits: { clientsPerAccount: 8 } });
    expect(inForce.clientsPerAccount).toBe(64);
    expect(ignoredLimitsWarning(formerFile, inForce)).toBeNull();
    expect(ignoredLimitsWarning(atStart, { ...inForce, clientsPerAccount: 8 })).toBeNull();
  });
});

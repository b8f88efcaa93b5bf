/*
 * Shared settings are stored in the replicated log and override the configuration file of each node. A
 * cluster migrates them from one node's file, once. The `strangers` group holds the abuse limits.
 */

import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { parseChanges } from '../../src/cli/admin/settings.ts';
import { resolveConfig } from '../../src/config/load-config.ts';
import {
  ignoredSettings,
  isShared,
  overridesOf,
  changedByOverrides,
  settingError,
  settingsCommand,
  nonDefaultSharedValues,
  validOnly,
  withShared,
} from '../../src/config/shared-settings.ts';
import { publicUrls } from '../../src/transport/http/http-gate.ts';
import { TypingUsers } from '../chat/conversations/typing-users.ts';

/** Returns a two-node configuration with the given extra keys and public URLs. */
function configWith(extraKeys: object, ...urls: readonly (string | undefined)[]) {
  const nodes = [1, 2].map((n) => ({
    id: `n${n}`,
    peer: `192.0.2.${n}:7001`,
    client: `192.0.2.${n}:6666`,
    http: `192.0.2.${n}:8001`,
    publicUrl: urls[n - 1],
  }));
  return resolveConfig(JSON.stringify({ nodes, ...extraKeys }), '/x/cluster.config.json');
}

/**
 * Returns the validation error for a `NAME=VALUE` argument of `conclave settings`, or null if it is valid.
 */
const errorOf = (change: string): string | null =>
  Object.entries(parseChanges([change])).map(([name, value]) => settingError(name, value))[0] ?? null;

it.each([
  ['publicURL=https://a.example', 'Did you mean publicUrl?'],
  ['httpProxies=10.0.0.5', 'Did you mean strangers.httpProxies?'],
  ['stranger.trustedProxy=10.0.0.5', 'Did you mean strangers.trustedProxies?'],
  ['commandsPerSecond=5', 'strangers.commandsPerSecond or limits.commandsPerSecond?'],
  ['colour=red', 'The settings are publicUrl, openAccounts,'],
  ['__proto__=1', 'Unknown setting __proto__.'],
  ['historyDays=30', 'npx --no conclave limits'],
  ['timings.tickMs=5', 'in the configuration file of each node'],
  ['publicUrl=chat.example.com', 'such as "https://chat.example.com"'],
  ['n1.publicUrl=https://a.example/chat', 'without a path: "https://a.example"'],
  ['openAccounts=nowere', 'must be one of "loopback"'],
  ['strangers.httpProxies=10.0.0.5,10.0.0.300', '"10.0.0.300" must be an IP address'],
  ['strangers.trustedProxies=10.0.0.0/33', 'must be an IP address or a network'],
  ['limits.connections=0', 'from 1 to 1000000'],
  ['limits.connections=1O0', 'must be a whole number'],
  [`strangers.httpProxies=${Array.from({ length: 500 }, () => '10.0.0.5').join()}`, 'is longer than'],
])('rejects the change %.50s with advice', (change, advice) => {
  expect(errorOf(change)).toContain(advice);
});

it("accepts the team's name as a shared setting", () => {
  expect(settingError('teamName', 'Acme')).toBeNull();
  expect(isShared('teamName')).toBe(true);
});

it('parses numbers, lists and resets, and rejects a name that is given twice', () => {
  const changes = ['limits.connections=5', 'strangers.httpProxies=::1, 10.0.0.0/8', 'publicUrl='];
  expect(changes.map(errorOf)).toEqual([null, null, null]);
  expect(Object.values(parseChanges(changes))).toEqual([5, ['::1', '10.0.0.0/8'], null]);
  expect(() => parseChanges(['publicUrl', 'https://a.example'])).toThrow('expected NAME=VALUE');
  expect(() => parseChanges(['openAccounts=nowhere', 'openAccounts='])).toThrow('given twice');
});

it('gives a node the migrated settings regardless of its own file', () => {
  const extraKeys = { openAccounts: 'nowhere', strangers: { wrongPasswords: 9 }, limits: { lineBytes: 999 } };
  const file = configWith(extraKeys, undefined, 'https://b.example');
  const other = configWith({ limits: { connections: 5 } }, 'https://a.example');
  const { nodes, openAccounts, strangers, limits } = file;
  expect(withShared(other, nonDefaultSharedValues(file))).toEqual(
    expect.objectContaining({ nodes, openAccounts, strangers, limits }),
  );
});

it('gives the shared public URL to every member without its own, even one not in the file', () => {
  const shared = { publicUrl: 'https://a.example', 'n2.publicUrl': 'https://b.example' };
  expect(Object.fromEntries(publicUrls(withShared(configWith({}), shared), [{ id: 'n4' }]))).toEqual({
    n1: 'https://a.example',
    n2: 'https://b.example',
    n4: 'https://a.example',
  });
});

it('skips stored values that this release does not accept', () => {
  // `later` stands for a setting that only a later release knows.
  expect(validOnly({ later: 1, 'limits.connections': 'many', openAccounts: 'nowhere' })).toEqual({
    openAccounts: 'nowhere',
  });
});

it('reports a default value as ignored only if the file sets it and it is overridden', () => {
  const shared = { openAccounts: 'nowhere', 'limits.connections': 5, publicUrl: 'https://a.example' };
  expect(
    ignoredSettings(configWith({ openAccounts: 'loopback', limits: { lineBytes: 8_192 } }), shared),
  ).toEqual([{ name: 'openAccounts', inFile: 'loopback', inForce: 'nowhere' }]);
});

it('lets the file of a restored cluster override the backup, and keeps the other settings', () => {
  const stored = { 'n1.publicUrl': 'https://old.example', openAccounts: 'nowhere', 'limits.connections': 5 };
  // `stored` comes from the backup. An override of null resets a setting to its default.
  expect(overridesOf(configWith({}), stored)).toEqual({});
  const url = 'https://new.example';
  expect(overridesOf(configWith({ openAccounts: 'loopback' }, url, url), stored)).toEqual({
    publicUrl: url,
    'n1.publicUrl': null,
    openAccounts: null,
  });
});

it('lists each backup value that the file replaces, including defaults and per-node URLs', () => {
  const stored = { 'n1.publicUrl': 'https://old.example', openAccounts: 'nowhere', 'limits.connections': 5 };
  const url = 'https://new.example';
  const file = { openAccounts: 'loopback', limits: { connections: 5 }, strangers: { wrongPasswords: 7 } };

  // An empty string stands for a URL that is not set. 5 is the default of `strangers.wrongPasswords`.
  expect(changedByOverrides(overridesOf(configWith(file, url, url), stored), stored)).toEqual([
    { name: 'n1.publicUrl', before: 'https://old.example', after: '' },
    { name: 'publicUrl', before: '', after: url },
    { name: 'openAccounts', before: 'nowhere', after: 'loopback' },
    { name: 'strangers.wrongPasswords', before: '5', after: '7' },
  ]);
});

it.each(['http://[::1]:8001', 'https://a$b.example', "https://a'b.example", 'https://a&b.example'])(
  'quotes %s for the shell in a printed settings command',
  (url) => {
    expect(settingError('publicUrl', url)).toBeNull();
    const printed = execFileSync('sh', ['-c', `echo ${settingsCommand([['publicUrl', url]])}`]);
    expect(String(printed)).toBe(`npx --no conclave settings publicUrl=${url}\n`);
  },
);

it('applies only the first migration, and rejects changes that exceed the size limits', () => {
  // A test chat that runs operator commands. Its outcome `unreadable` means that a command was rejected.
  const users = new TypingUsers().upgraded();
  const changeSettings = (values: Record<string, string | null>): string =>
    users.asOperator({
      kind: 'settings',
      values: Object.entries(values).map(([name, value]) => ({ name, value })),
    });
  // `movedFrom` marks a migration from that node's file. Values are JSON, and null deletes one.
  changeSettings({ movedFrom: '"n1"', a: '1', b: '1' });
  changeSettings({ a: '2', b: null });
  changeSettings({ movedFrom: '"n2"', a: '3' });

  // A name and its value may have 4,096 characters together. There may be 64 settings, and two exist.
  expect(changeSettings({ c: 'x'.repeat(4_096) })).toBe('unreadable');
  expect(changeSettings(Object.fromEntries(Array.from({ length: 63 }, (_, at) => [at, '1'])))).toBe(
    'unreadable',
  );

  const { machine } = users.chat;
  expect(Object.fromEntries(machine.people().sharedSettings ?? [])).toEqual({ movedFrom: '"n1"', a: '2' });
  // The incrementally updated state hash is still correct.
  expect(machine.recomputeHash()).toBe(machine.stateHash());
});

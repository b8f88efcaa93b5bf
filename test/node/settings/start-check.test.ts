/* When the configuration file changes, a running node checks whether it could start with the new file. */

import { expect, it } from 'vitest';
import { resolveConfig } from '../../../src/config/load-config.ts';
import { limitsCommandHint } from '../../../src/node/settings/settings.ts';
import { restartAlarm } from '../../../src/node/settings/start-check.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';

const NODE = { id: 'n1', peer: '127.0.0.1:7001', client: '127.0.0.1:6666', http: '127.0.0.1:8001' };
const configWith = (changes: object) =>
  resolveConfig(JSON.stringify({ nodes: [NODE], ...changes }), '/nowhere/cluster.config.json');
const warningFor = (changes: object) => restartAlarm(configWith({}), configWith(changes), nodeId('n1'));

it('restartAlarm does not warn about ports that the node itself is using', async () => {
  expect(await warningFor({ timings: { tickMs: 20 } })).toBeNull();
});

it.each([
  ['a missing secret', { secretFile: 'secrt.json' }, '/nowhere/secrt.json'],
  [
    'a missing certificate',
    { nodes: [{ ...NODE, https: '127.0.0.1:0' }], tls: { certFile: 'c.pem', keyFile: 'k.pem' } },
    '/nowhere/c.pem',
  ],
  [
    'an address beyond loopback, but no secret',
    { nodes: [{ ...NODE, http: '192.0.2.1:8001' }] },
    'has no secret, but needs one',
  ],
  ['a data folder that does not exist', { dataDir: 'dta' }, 'move /nowhere/data/n1 to /nowhere/dta/n1'],
])('restartAlarm advises against a restart with %s', async (_, changes, reason) => {
  expect(await warningFor(changes)).toMatch(new RegExp(`^do not restart this node yet.*${reason}`));
});

it('limitsCommandHint suggests the command for a limit that was raised in the file', () => {
  // The last argument of `limitsCommandHint` holds the limits that the cluster uses now.
  const raised = configWith({ limits: { accounts: 5_000 } });
  expect(limitsCommandHint(raised, raised.limits, { accounts: 2 })).toContain('limits accounts=5000');
  expect(limitsCommandHint(raised, raised.limits, { accounts: 8_000 })).toBeNull();
  const defaults = configWith({});
  expect(limitsCommandHint(defaults, defaults.limits, { accounts: 2 })).toBeNull();
});

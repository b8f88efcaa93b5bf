/*
 * Changes settings while a node runs. The cluster stores the shared ones (those that are the same for all
 * nodes), and the others come from the node's configuration file. `strangers` is the key of the abuse limits,
 * and `openAccounts` says from where accounts without a password may be used.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sendOperatorCommand } from '../../src/cli/admin/people.ts';
import { resolveConfig } from '../../src/config/load-config.ts';
import { nonDefaultSharedValues } from '../../src/config/shared-settings.ts';
import { newSecret } from '../../src/secrets/cluster-keys.ts';
import type { LineClient } from '../support/line-client.ts';
import { BIN } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster, type RealClusterOptions } from '../support/real-cluster.ts';
import { RawClient } from '../support/raw-client.ts';
import { until } from '../support/until.ts';

type Settings = Readonly<Record<string, unknown>>;

let cluster: RealCluster;
/** A connection that was open before anything changed. */
let ann: LineClient;
let originalConfig: Settings;

/** Starts a node for the enclosing `describe`. */
function useNode(options: RealClusterOptions = {}): void {
  beforeAll(async () => {
    cluster = await RealCluster.launch({ nodes: 1, ...options });
    await until('the cluster stores the shared settings', async () =>
      (await conclave.attempt(cluster, 'settings')).stdout.includes('publicUrl='),
    );
    originalConfig = JSON.parse(readFileSync(cluster.config.file, 'utf8')) as Settings;
    ann = await cluster.connect('n1');
  });
  afterAll(() => cluster?.remove());
}

/**
 * Waits until n1 has logged each message after the line `logStart`. Its log is JSON, so quotes are escaped.
 */
async function untilLogged(logStart: number, logMessages: readonly string[]): Promise<void> {
  for (const message of logMessages)
    await cluster.untilLogged('n1', JSON.stringify(message).slice(1, -1), logStart);
}

/** Rewrites the configuration file as the original plus `differences`, and waits for the log messages. */
async function editFile(differences: Settings, ...logMessages: readonly string[]): Promise<void> {
  const logStart = cluster.linesOf('n1').length;
  writeFileSync(cluster.config.file, JSON.stringify({ ...originalConfig, ...differences }));
  await untilLogged(logStart, logMessages);
}

/** The shared settings that the last `changeShared` set. The next call resets them. */
let changedNames: readonly string[] = [];

/**
 * Like `editFile`, but changes the shared settings as `conclave settings` does. `log` is not shared, so it
 * still goes to the file.
 */
async function changeShared(
  { log, ...differences }: Settings,
  ...logMessages: readonly string[]
): Promise<void> {
  const logStart = cluster.linesOf('n1').length;
  const config = cluster.config.file;
  const values = nonDefaultSharedValues(
    resolveConfig(JSON.stringify({ ...originalConfig, ...differences }), config),
  );
  const body = { ...Object.fromEntries(changedNames.map((name) => [name, null])), ...values };
  changedNames = Object.keys(values);
  expect(await sendOperatorCommand({ config }, { method: 'POST', path: '/settings', body })).toMatchObject({
    code: 'done',
  });
  await editFile(log === undefined ? {} : { log });
  await untilLogged(logStart, logMessages);
}

/** Returns the HTTP status of a request with this Host header. */
const httpStatusForHost = (host: string): Promise<number | undefined> =>
  new Promise((resolve, reject) => {
    const { port } = cluster.node('n1').http;
    request({ host: '127.0.0.1', port, path: '/nodes', headers: { host } }, (reply) => {
      reply.resume();
      resolve(reply.statusCode);
    })
      .on('error', reject)
      .end();
  });

describe('changing a setting of a running node', () => {
  useNode();

  it('applies new limits to an open connection', async () => {
    await changeShared(
      { openAccounts: 'nowhere', limits: { lineBytes: 256, commandsPerSecond: 1 } },
      'openAccounts changed from "loopback" to "nowhere"',
      'limits.lineBytes changed from 8192 to 256',
      'limits.commandsPerSecond changed from 50000 to 1',
    );
    expect(await ann.ask('1|ann')).toContain('password');
    expect(await ann.ask(`2|${'x'.repeat(300)}`)).toContain('the line is longer than 256 bytes');

    // At one command per second, these would take minutes. They finish only because the limit is reset.
    const commands = Array.from({ length: 1_000 }, () => '2|ann');
    for (const command of commands) ann.send(command);
    await changeShared({}, 'limits.commandsPerSecond changed from 1 to 50000');
    for (const _ of commands) expect(await ann.nextLine()).toContain("ann doesn't exist");
    expect(await ann.ask('1|ann')).toContain('Success');
  });

  it('counts existing connections against a lowered connection limit', async () => {
    await changeShared(
      { limits: { connectionsPerAddress: 1 } },
      'limits.connectionsPerAddress changed from 1000 to 1',
    );
    const refused = new RawClient(cluster.node('n1').client);
    await refused.untilReceived('your address has 1 connections to this node already');

    await changeShared({ limits: { connections: 1 } }, 'limits.connections changed from 20000 to 1');
    const another = new RawClient(cluster.node('n1').client);
    await another.untilReceived('this node has 1 connections already');

    await changeShared({}, 'limits.connections changed from 1 to 20000');
    expect(await (await cluster.connect('n1')).ask('2|ann')).toBe('Account matched: ann');
  });

  it('applies new trusted proxies and per-address abuse limits', async () => {
    const abuseLimits = {
      trustedProxies: ['127.0.0.0/8'],
      accountsPerHour: 1,
      wrongPasswords: 1,
      commandsPerSecond: 1,
    };
    await changeShared(
      { strangers: abuseLimits },
      'strangers.trustedProxies changed from [] to ["127.0.0.0/8"]',
      'strangers.commandsPerSecond changed from 10000 to 1',
    );

    // Behind the proxy, the client's address may create one account. So lee is refused.
    const proxied = new RawClient(cluster.node('n1').client);
    proxied.write('PROXY TCP4 192.0.2.7 192.0.2.1 50000 6666\r\n1|kim|secret of kim\n');
    await proxied.untilReceived('Success');
    proxied.write('1|lee|secret of lee\n');
    await proxied.untilReceived('Your address has created 1 accounts within an hour');

    // By default, none of five wrong passwords is delayed. Now each one starts a delay, which doubles from a
    // second. The first delay may be over before the next attempt, but the later ones outlast the gaps.
    proxied.write('0|kim123|wrong\n'.repeat(5));
    await proxied.untilReceived('too many wrong passwords for this account came from your address');

    // These commands would take minutes at one per second. They finish because the limits are reset.
    proxied.write('2|ann\n'.repeat(1_000));
    await changeShared(
      { strangers: { trustedProxies: ['127.0.0.0/8'] } },
      'strangers.commandsPerSecond changed from 1 to 10000',
    );
    // The greeting, seven replies from above, and 1,000 more.
    await until('every command has a reply', async () => proxied.lines >= 1_008);

    // Now the address may create lee.
    proxied.write('1|lee|secret of lee\n');
    await proxied.untilReceived('Your new Account ID: lee123');
    proxied.destroy();
    await changeShared({}, 'strangers.trustedProxies changed from ["127.0.0.0/8"] to []');
  });
});

describe('changing a setting of a running node with a secret', () => {
  useNode({ secret: newSecret() });

  it('applies a new public URL and log level', async () => {
    // A node refuses an unknown host name with 421.
    expect(await httpStatusForHost('chat.example.com')).toBe(421);
    const nodes = originalConfig['nodes'] as readonly Settings[];
    await changeShared(
      { nodes: [{ ...nodes[0], publicUrl: 'http://chat.example.com' }], log: { level: 'debug' } },
      'n1.publicUrl was set to "http://chat.example.com"',
      'log.level changed from "info" to "debug"',
    );
    expect(await httpStatusForHost('chat.example.com')).toBe(200);

    await changeShared({}, 'n1.publicUrl was removed', 'log.level changed from "debug" to "info"');
    expect(await httpStatusForHost('chat.example.com')).toBe(421);
  });
});

describe('conclave status after the configuration file changes', () => {
  useNode();

  it('reports that a shared setting has no effect in the file, and the command to apply it', async () => {
    await editFile({ limits: { lineBytes: 256 } }, 'has no effect');
    expect(await conclave.report(cluster, 'status')).toContain(`${BIN} settings limits.lineBytes=256`);
    expect(await ann.ask(`2|${'x'.repeat(300)}`)).not.toContain('the line is longer');
    await editFile({}, 'no longer differs');
  });

  it('reports a required restart, and an invalid value', async () => {
    const timings = { ...(originalConfig['timings'] as Settings), tickMs: 20 };
    await editFile({ timings }, 'This takes effect at the next start');
    expect(await conclave.report(cluster, 'status')).toContain(
      `restart n1: timings.tickMs changed from 10 to 20. On the machine of n1: stop it, then ${BIN} node n1\n`,
    );

    await editFile({ openAccounts: 'perhaps' }, 'The last valid settings are in use.');
    const expectedError = /openAccounts in .*: must be one of .*, not "perhaps"\. The last valid settings/;
    const status = await conclave.exits(0, cluster, 'status');
    expect([status.stdout, status.stderr]).toEqual([expect.stringMatching(expectedError), '']);
    expect(await conclave.report(cluster, 'doctor')).toMatch(/^n1: openAccounts in /m);

    await editFile({}, 'is valid again');
    expect(await conclave.report(cluster, 'status')).not.toMatch(/openAccounts|restart/);
  });
});

import { readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sendOrder } from '../../src/cli/admin/people.ts';
import { resolveConfig } from '../../src/config/load-config.ts';
import { sharedIn } from '../../src/config/shared-settings.ts';
import { raiseUnderVersion5 } from '../releases/version-5-cluster.ts';
import type { LineClient } from '../support/line-client.ts';
import { BIN, Command } from '../support/command.ts';
import { IS_DEEP } from '../support/random-runs.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { Stranger } from '../support/stranger.ts';
import { until } from '../support/until.ts';

type Settings = Readonly<Record<string, unknown>>;

let raised: RealCluster;
/** A connection that was open before anything changed. */
let ann: LineClient;
let first: Settings;

/** Starts a node for the tests of a block. */
function raiseUnder(version: number): void {
  beforeAll(async () => {
    raised = await (version === 5 ? raiseUnderVersion5() : RealCluster.raise({ nodes: 1 }));
    await until(
      `the rules have version ${version}`,
      async () => (await raised.status('n1'))?.versions.behaviour === version,
    );
    if (version > 5)
      await until('the cluster stores the shared settings', async () =>
        (await Command.run(['settings'], raised.folder)).stdout.includes('publicUrl='),
      );
    first = JSON.parse(readFileSync(raised.config.file, 'utf8')) as Settings;
    ann = await raised.connect('n1');
  });
  afterAll(() => raised?.remove());
}

async function untilLogged(since: number, sentences: readonly string[]): Promise<void> {
  for (const sentence of sentences)
    await raised.untilSaid('n1', JSON.stringify(sentence).slice(1, -1), since);
}

/** Writes the configuration of the running node as it was at first, with these differences, and waits until the log says so. */
async function edit(differences: Settings, ...sentences: readonly string[]): Promise<void> {
  const since = raised.linesOf('n1').length;
  writeFileSync(raised.config.file, JSON.stringify({ ...first, ...differences }));
  await untilLogged(since, sentences);
}

/** The names of the shared settings that `share` has set. */
let shared: readonly string[] = [];

/** Like `edit`, but changes the shared settings as `conclave settings` does. */
async function share({ log, ...differences }: Settings, ...sentences: readonly string[]): Promise<void> {
  const since = raised.linesOf('n1').length;
  const config = raised.config.file;
  const values = sharedIn(resolveConfig(JSON.stringify({ ...first, ...differences }), config));
  const body = { ...Object.fromEntries(shared.map((name) => [name, null])), ...values };
  shared = Object.keys(values);
  expect(await sendOrder({ config }, { method: 'POST', path: '/settings', body })).toMatchObject({
    code: 'done',
  });
  await edit(log === undefined ? {} : { log });
  await untilLogged(since, sentences);
}

/** The status with which the node answers under this name. */
const answersAs = (host: string): Promise<number | undefined> =>
  new Promise((resolve, reject) => {
    const { port } = raised.node('n1').http;
    request({ host: '127.0.0.1', port, path: '/nodes', headers: { host } }, (reply) => {
      reply.resume();
      resolve(reply.statusCode);
    })
      .on('error', reject)
      .end();
  });

describe.runIf(IS_DEEP).each([
  { version: 5, where: 'the file of a running node', change: edit },
  { version: 6, where: 'the cluster', change: share },
])('a setting that changes in $where, under version $version', ({ version, change }) => {
  raiseUnder(version);

  it('holds for a connection that is open', async () => {
    await change(
      { openAccounts: 'nowhere', limits: { lineBytes: 256, commandsPerSecond: 1 } },
      'openAccounts changed from "loopback" to "nowhere"',
      'limits.lineBytes changed from 8192 to 256',
      'limits.commandsPerSecond changed from 50000 to 1',
    );
    expect(await ann.ask('1|ann')).toContain('password');
    expect(await ann.ask(`2|${'x'.repeat(300)}`)).toContain('the line is longer than 256 bytes');
    // By the limit of one a second they would take minutes.
    const commands = Array.from({ length: 1_000 }, () => '2|ann');
    for (const command of commands) ann.send(command);
    await change({}, 'limits.commandsPerSecond changed from 1 to 50000');
    for (const _ of commands) expect(await ann.nextLine()).toContain("ann doesn't exist");
    expect(await ann.ask('1|ann')).toContain('Success');
  });

  it('counts the connections that are open', async () => {
    await change(
      { limits: { connectionsPerAddress: 1 } },
      'limits.connectionsPerAddress changed from 1000 to 1',
    );
    const turnedAway = new Stranger(raised.node('n1').client);
    await turnedAway.untilTold('your address has 1 connections to this node already');
    await change({ limits: { connections: 1 } }, 'limits.connections changed from 20000 to 1');
    const another = new Stranger(raised.node('n1').client);
    await another.untilTold('this node has 1 connections already');
    await change({}, 'limits.connections changed from 1 to 20000');
    expect(await (await raised.connect('n1')).ask('2|ann')).toBe('Account matched: ann');
  });

  it('tells from where people come, and what one address may do', async () => {
    const strangers = {
      trustedProxies: ['127.0.0.0/8'],
      accountsPerHour: 1,
      wrongPasswords: 1,
      commandsPerSecond: 1,
    };
    await change(
      { strangers },
      'strangers.trustedProxies changed from [] to ["127.0.0.0/8"]',
      'strangers.commandsPerSecond changed from 10000 to 1',
    );
    const far = new Stranger(raised.node('n1').client);
    far.write('PROXY TCP4 192.0.2.7 192.0.2.1 50000 6666\r\n1|kim|secret of kim\n');
    await far.untilTold('Success');
    far.write('1|lee|secret of lee\n0|kim123|wrong\n0|kim123|secret of kim\n');
    await far.untilTold('Your address has created 1 accounts within an hour');
    far.write('2|ann\n'.repeat(1_000));
    await change(
      { strangers: { trustedProxies: ['127.0.0.0/8'] } },
      'strangers.commandsPerSecond changed from 1 to 10000',
    );
    await until('everything is answered', async () => far.lines >= 1_005);
    far.write('1|lee|secret of lee\n');
    await far.untilTold('Your new Account ID: lee123');
    far.leave();
    await change({}, 'strangers.trustedProxies changed from ["127.0.0.0/8"] to []');
  });

  it('gives the node another name, and its log more lines', async () => {
    expect(await answersAs('chat.example.com')).toBe(421);
    const nodes = first['nodes'] as readonly Settings[];
    await change(
      { nodes: [{ ...nodes[0], publicUrl: 'http://chat.example.com' }], log: { level: 'debug' } },
      'n1.publicUrl was set to "http://chat.example.com"',
      'log.level changed from "info" to "debug"',
    );
    expect(await answersAs('chat.example.com')).toBe(200);
    await change({}, 'n1.publicUrl was removed', 'log.level changed from "debug" to "info"');
    expect(await answersAs('chat.example.com')).toBe(421);
  });
});

describe.runIf(IS_DEEP)('what status says of a file that has changed', () => {
  raiseUnder(6);

  it('is that a shared setting has no effect there, and which command applies it', async () => {
    await edit({ limits: { lineBytes: 256 } }, 'has no effect');
    expect((await Command.run(['status'], raised.folder)).stdout).toContain(
      `${BIN} settings limits.lineBytes=256`,
    );
    expect(await ann.ask(`2|${'x'.repeat(300)}`)).not.toContain('the line is longer');
    await edit({}, 'no longer differs');
  });

  it('is why a node has to be restarted, and what is wrong with the file', async () => {
    await edit({ timings: { tickMs: 20 } }, 'This takes effect at the next start');
    expect((await Command.run(['status'], raised.folder)).stdout).toContain(
      `restart n1: timings.tickMs changed from 10 to 20. On the machine of n1: stop it, then ${BIN} node n1\n`,
    );
    await edit({ openAccounts: 'perhaps' }, 'The last valid settings are in use.');
    const fault = /openAccounts in .*: must be one of .*, not "perhaps"\. The last valid settings/;
    const asked = await Command.run(['status'], raised.folder);
    expect([asked.stdout, asked.stderr]).toEqual([expect.stringMatching(fault), '']);
    expect((await Command.run(['doctor'], raised.folder)).stdout).toMatch(/^n1: openAccounts in /m);
    await edit({}, 'is valid again');
    expect((await Command.run(['status'], raised.folder)).stdout).not.toMatch(/openAccounts|restart/);
  });
});

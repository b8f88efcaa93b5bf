/*
 * The support bundle must not leak private data. Every name, password and message here contains PLANTED, so
 * that a leak is easy to find.
 */

import { chmodSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parseRecordings } from '../../src/cli/replay/recordings.ts';
import { formatAddress } from '../../src/config/address.ts';
import { nodeDataDir } from '../../src/config/cluster-config.ts';
import { nodeOf } from '../../src/raft/driver/node-core.ts';
import { newSecret } from '../../src/secrets/cluster-keys.ts';
import { Command } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const secret = newSecret();
/** What must not be in a bundle, besides anything that contains PLANTED. */
const secrets = [secret];
let cluster: RealCluster;

/**
 * Writes a bundle, and checks that no private data is in its text or in its recordings (the Raft events of
 * recent elections, which it holds in packed form). Returns the text.
 */
async function writeBundle(variables: Readonly<Record<string, string>> = {}): Promise<string> {
  expect((await Command.run(['doctor', '--bundle'], cluster.folder, '', variables)).code).toBe(0);
  const text = readFileSync(join(cluster.folder, 'conclave-bundle.txt'), 'utf8');
  const searchedText =
    text + (text.includes('<script') ? JSON.stringify(parseRecordings(text, 'bundle')) : '');
  expect(searchedText).not.toMatch(/planted/i);
  for (const value of secrets) expect(searchedText).not.toContain(value);
  expect(text).toContain(`Node.js ${process.version}`);
  return text;
}

describe('conclave doctor --bundle', () => {
  beforeAll(async () => {
    cluster = await RealCluster.launch({ secret });
    const ann = await cluster.connect('n1');
    expect(await ann.ask('1|PLANTEDann|PLANTED-password')).toContain('Success');
    await ann.ask('create|#PLANTED-room');
    expect(await ann.ask('3|#PLANTED-room|PLANTED message')).toContain('sent to');
    await ann.ask('0|PLANTEDann123|PLANTED-wrong');

    // A webhook receives a body that is not valid JSON, which a node might quote in its log.
    const hook =
      /\/hooks\/([\w-]+)/.exec(
        await conclave.quietly(cluster, 'webhooks', 'create', 'PLANTED-room', 'PLANTED-hook'),
      )?.[1] ?? '';
    await fetch(`http://${formatAddress(cluster.node('n1').http)}/hooks/${hook}`, {
      method: 'POST',
      body: '{"text":PLANTED',
    });
    // The webhook's code and the one-time password from the reset are secrets too.
    secrets.push(
      hook,
      /\w{4}-\w{4}-\w{4}/.exec(
        await conclave.quietly(cluster, 'users', 'reset-password', 'PLANTEDann'),
      )?.[0] ?? '',
    );
  });

  afterAll(() => cluster?.remove());

  it('contains the settings, logs and last election of a running cluster', async () => {
    const text = await writeBundle();
    expect(text).toMatch(/== n2: log, from the running node ==\n[^=]*\d{4}-\S+Z info /);
    expect(text).toMatch(/== n3: settings ==[^=]*"electionTimeoutMs"[^=]*"historyDays"/);
    expect(await conclave.quietly(cluster, 'replay', '--from', 'conclave-bundle.txt')).toContain(
      'replay.html',
    );
  });

  it('includes the recording that a node saved at a crash, although the node runs again', async () => {
    const bundledRecordings = async () => parseRecordings(await writeBundle(), 'bundle');

    // Give n1 a saved recording, as an earlier crash would have left it.
    const saved = (await bundledRecordings()).find(({ server }) => nodeOf(server) === 'n1');
    const file = join(nodeDataDir(cluster.config, cluster.node('n1').id), 'recording-1.json');
    writeFileSync(file, JSON.stringify(saved));

    const recordings = await bundledRecordings().finally(() => rmSync(file));
    expect(recordings.map(({ server }) => nodeOf(server)).toSorted()).toEqual(['n1', 'n1', 'n2', 'n3']);
  });

  it('users ban points out an operator key that is named like the banned account', async () => {
    await conclave.quietly(cluster, 'keys', 'add', 'bob-laptop');
    secrets.push(
      (JSON.parse(readFileSync(join(cluster.folder, 'bob-laptop.key.json'), 'utf8')) as { key: string }).key,
    );
    await conclave.quietly(cluster, 'users', 'create', 'Bob');
    await until('the output of ban names the key', async () =>
      (await conclave.quietly(cluster, 'users', 'ban', 'bob', 'PLANTED reason')).includes(
        'keys revoke bob-laptop',
      ),
    );
    expect(await conclave.quietly(cluster, 'users', 'ban', 'PLANTEDann')).not.toContain('revoke');
  });

  it('contains the logs of stopped local nodes, from their folders or the systemd journal', async () => {
    await cluster.kill('n3');

    // An existing bundle that anyone may read must become private.
    const file = join(cluster.folder, 'conclave-bundle.txt');
    writeFileSync(file, '');
    chmodSync(file, 0o644);
    expect(await writeBundle()).toContain('Also create a bundle on the machine of n3');
    expect(statSync(file).mode & 0o777).toBe(0o600);

    // With all nodes stopped, the logs come from their folders.
    await cluster.killAll('SIGTERM');
    expect(await writeBundle()).toMatch(
      /down: no majority[^]*== n1: log, from its last exit[^]*info +stopped/,
    );

    // Under systemd (CONCLAVE_UNIT), they come from `journalctl`. This stand-in prints private data.
    const bin = join(cluster.folder, 'bin');
    mkdirSync(bin);
    const journal = [
      `conclave: cannot read ${secret}`,
      'Error: PLANTED',
      '{"level":40,"time":0,"event":"login-failed","account":"PLANTED"}',
    ];
    writeFileSync(join(bin, 'journalctl'), `#!/bin/sh\ncat <<'END'\n${journal.join('\n')}\nEND\n`, {
      mode: 0o755,
    });
    const text = await writeBundle({ CONCLAVE_UNIT: 'conclave@', PATH: `${bin}:${process.env['PATH']}` });
    expect(text).toContain('== n3: log, from the journal ==\nconclave: cannot read [removed]\n');
  });

  it.each([
    ['a comment', '{ // the password is PLANTED\n'],
    ['an unknown key', '{ "smtpPassword": "PLANTED",'],
    ['a value in the wrong place', '{ "openAccounts": "PLANTED",'],
    ['a word without quotes', '{ "password": PLANTED,'],
  ])('does not quote %s from the configuration', async (_, start) => {
    const valid = readFileSync(cluster.config.file, 'utf8');
    writeFileSync(cluster.config.file, valid.replace('{', start));
    // `writeBundle` makes the checks.
    await writeBundle().finally(() => writeFileSync(cluster.config.file, valid));
  });
});

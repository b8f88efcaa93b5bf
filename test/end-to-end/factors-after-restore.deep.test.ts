/* A restore keeps second factors, and the settings that restrict logins. */

import { rmSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SEED, STEP_MS, codeAt } from '../support/authenticator.ts';
import { conclave, spawned } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';

const PASSWORD = 'correct horse battery';

let cluster: RealCluster;
let restoreOutput: string;

const cli = (line: string) => conclave(spawned(cluster), ...line.split(' '));

const ask = async (line: string): Promise<string> => (await cluster.connect('n1')).ask(line);

beforeAll(async () => {
  cluster = await RealCluster.launch({ nodes: 1 });
  await ask(`enrol|${SEED}|${codeAt(Date.now())}|1|ann|${PASSWORD}`);
  await ask(`1|ben|${PASSWORD}`);
  await cli('settings secondFactor=all loginDays=30');
  await cli('sso setup https://localhost:1 --client chat --only everyone');
  await cli('sso require all');
  await cli('backup monday');

  await cluster.killAll('SIGTERM');
  rmSync(cluster.dataDir('n1'), { recursive: true });
  restoreOutput = await cli('restore monday');
  cluster.startAll();
  await cluster.untilReady();
}, 180_000);

afterAll(() => cluster?.remove());

describe('conclave restore', () => {
  it('names factors and the settings in its reminder', () => {
    expect(restoreOutput).toContain('secondFactor, loginDays, sso require');
    expect(restoreOutput).toMatch(/later factor-added .*\n.* users reset-password NAME --remove-factor/);
  });

  it('keeps secondFactor and loginDays', async () => {
    expect(await cli('settings')).toContain('secondFactor=all\nloginDays=30\n');
  });

  it('keeps a factor, which users list shows', async () => {
    expect(await cli('users list')).toMatch(/^ann .* second factor\nben .*\d$/m);
  });

  it('doctor names the account without a factor as still to set up', async () => {
    const stdout = await conclave.report(cluster, 'doctor');
    expect(stdout).toMatch(/^Still to set up:\n(- .*\n)*- A second factor is required, .*: ben\. /m);
    expect(stdout).not.toContain('Nothing to do');
  });

  it('still demands single sign-on of all accounts, and without that a code', async () => {
    expect(await ask(`0|ben123|${PASSWORD}`)).toContain('only links its account');

    await cli('sso require off');
    expect(await ask(`0|ben123|${PASSWORD}`)).toContain('needs a second factor');
    expect(await ask(`0|ann123|${PASSWORD}`)).toContain('needs a code');
    expect(await ask(`otp|${codeAt(Date.now() + STEP_MS)}|0|ann123|${PASSWORD}`)).toContain('logged in');
  });
});

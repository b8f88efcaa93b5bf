/*
 * Tests `HTTPS_PROXY` with the built program on real nodes. n1, n2 and the commands get a working proxy, and
 * n3 an invalid one. Both have a password.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Command } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { ConnectProxy } from '../support/connect-proxy.ts';
import { CLIENT, ConfigurableProvider } from '../support/identity-providers.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const CA_FILE = fileURLToPath(new URL('../support/certificates/authority.pem', import.meta.url));
const PASSWORD = 'the-password-of-the-proxy';

test('only requests to the outside use the proxy, and no output has its password', async () => {
  const [proxy, provider] = await Promise.all([ConnectProxy.open(), ConfigurableProvider.open()]);
  const cluster = await RealCluster.prepare();
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await cluster.remove();
    proxy.close();
    provider.close();
  });

  vi.stubEnv('NODE_EXTRA_CA_CERTS', CA_FILE);
  vi.stubEnv('no_proxy', 'other.invalid');
  vi.stubEnv('HTTP_PROXY', proxy.url);
  vi.stubEnv('HTTPS_PROXY', `http://ann:${PASSWORD}@`);
  cluster.start('n3');
  vi.stubEnv('HTTPS_PROXY', `http://ann:${PASSWORD}@${proxy.address}`);
  for (const id of ['n1', 'n2']) cluster.start(id);
  await cluster.untilReady();
  await cluster.untilLogged('n1', `outgoing HTTPS uses the proxy ${proxy.url}`);
  await cluster.untilLogged('n3', 'HTTPS_PROXY is not the URL of an HTTP proxy');
  expect(await (await cluster.connect('n3')).ask('1|ann')).toContain('ann123');

  // `doctor` has each node contact the provider.
  writeFileSync(join(cluster.folder, 'secret.txt'), CLIENT.secret);
  const setup = [
    'sso',
    'setup',
    provider.issuer,
    '--client',
    CLIENT.client,
    '--secret-file',
    'secret.txt',
    '--only',
    'everyone',
  ];
  expect(await Command.run(setup, cluster.folder)).toMatchObject({ code: 0, stderr: '' });
  const report = await until('only n3 fails to reach the provider', async () => {
    const { stdout } = await conclave.attempt(cluster, 'doctor');
    // A node that has not applied the sign-on key yet fails without contacting the provider.
    if (stdout.includes('this node is still starting')) return undefined;
    const failing = stdout.match(/\bn\d(?=: single sign-on with)/g);
    return failing?.join() === 'n3' && provider.tokenRequests.length >= 2 ? stdout : undefined;
  });

  expect(report).toContain('cannot be reached: HTTPS_PROXY is not the URL of an HTTP proxy');
  expect(new Set(proxy.targets)).toEqual(new Set([new URL(provider.issuer).host]));
  expect(new Set(proxy.logins)).toEqual(new Set([`ann:${PASSWORD}`]));
  expect([report, ...cluster.ids.flatMap((id) => cluster.linesOf(id))].join('\n')).not.toContain(PASSWORD);
});

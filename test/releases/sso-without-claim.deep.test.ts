/* Single sign-on that release 1.2.0 has set up without `--only`, after an update and after going back. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { hashOf } from '../../src/transport/sso/single-sign-on.ts';
import { conclave } from '../support/conclave.ts';
import { CLIENT, CertifiedProvider, LoginBrowser } from '../support/identity-providers.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { unpackProgram } from './stored-release.ts';

const TAB_CODE = 'the-code-of-a-tab';

it('creates no accounts until the operator has chosen, and 1.2.0 obeys that choice', async () => {
  vi.stubEnv('NODE_EXTRA_CA_CERTS', join(import.meta.dirname, '../support/certificates/authority.pem'));
  onTestFinished(() => void vi.unstubAllEnvs());
  const cluster = await RealCluster.prepare({ nodes: 1 });
  onTestFinished(() => cluster.remove());
  const site = `http://127.0.0.1:${cluster.node('n1').http.port}`;
  const provider = await CertifiedProvider.open([`${site}/login/done`]);
  onTestFinished(() => provider.close());

  async function restart(program?: string): Promise<void> {
    await cluster.kill('n1');
    cluster.start('n1', program);
    await cluster.untilReady();
  }

  /** Signs in at the provider, and returns the reply to `vouch`. */
  async function signOn(name: string): Promise<string> {
    provider.currentUser = { sub: name, email: `${name}@example.com`, email_verified: true, name };
    const browser = new LoginBrowser(provider.ca);
    const start = async () => (await browser.open(`${site}/login?for=${hashOf(TAB_CODE)}`)).headers.location;
    const done = await browser.open(await browser.visit(await until('the node redirects', start), site));

    const ticket = done.headers.location?.replace('/#entry=', '');
    return (await cluster.connect('n1')).ask(`vouch|${ticket}|${TAB_CODE}`);
  }

  const older = unpackProgram('1.2.0', join(cluster.folder, 'older'));
  cluster.start('n1', older);
  await cluster.untilReady();
  writeFileSync(join(cluster.folder, 'secret.txt'), CLIENT.secret);
  const setup = ['sso', 'setup', provider.issuer, '--client', CLIENT.client, '--secret-file', 'secret.txt'];
  await conclave({ folder: cluster.folder, nextProgram: older }, ...setup);
  expect(await signOn('ann')).toContain('ann123');

  await restart();
  expect(await signOn('ann')).toContain('ann is now logged in');
  expect(await signOn('bob')).toContain('single sign-on creates no accounts here yet');
  expect((await conclave.exits(1, cluster, 'doctor')).stdout).toContain('sso only everyone');
  expect((await conclave.exits(1, cluster, ...setup)).stderr).toContain('--only is required');

  expect(await conclave(cluster, 'sso', 'only', 'everyone')).toContain('Admitted: everyone');
  expect((await conclave.attempt(cluster, 'doctor')).stdout).not.toContain('sso only');

  await restart(older);
  expect(await signOn('bob')).toContain('bob123');
  await restart();
  expect(await signOn('cy')).toContain('cy123');
});

/* Types the commands of docs/guides/single-sign-on.md at a real node, with two providers in this process. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { hashOf } from '../../src/transport/sso/single-sign-on.ts';
import { conclave, spawned } from '../support/conclave.ts';
import { CLIENT, CertifiedProvider, LoginBrowser } from '../support/identity-providers.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const GUIDE = readFileSync(new URL('../../docs/guides/single-sign-on.md', import.meta.url), 'utf8');
const CA_FILE = fileURLToPath(new URL('../support/certificates/authority.pem', import.meta.url));
const TAB_CODE = 'the-code-of-a-tab';

let cluster: RealCluster;
let site: string;
let oldProvider: CertifiedProvider;
let newProvider: CertifiedProvider;

beforeAll(async () => {
  cluster = await RealCluster.prepare({ nodes: 1 });
  vi.stubEnv('NODE_EXTRA_CA_CERTS', CA_FILE);
  cluster.start('n1');
  await cluster.untilReady();

  const { host, port } = cluster.node('n1').http;
  site = `http://${host}:${port}`;
  oldProvider = await CertifiedProvider.open([`${site}/login/done`]);
  newProvider = await CertifiedProvider.open([`${site}/login/done`]);
});

afterAll(async () => {
  vi.unstubAllEnvs();
  oldProvider.close();
  newProvider.close();
  await cluster.remove();
});

const cli = async (line: string, exitCode = 0): Promise<string> =>
  (await conclave.exits(exitCode, spawned(cluster), ...line.split(' '))).stdout;

/** The commands below a heading of the guide, with this provider's URL. */
function commandsIn(heading: string, { issuer }: CertifiedProvider): readonly string[] {
  const section = GUIDE.split(/^#+ /m).find((it) => it.startsWith(heading)) ?? '';
  return Array.from(section.matchAll(/^ +conclave (.*?)(?: {3}#.*)?$/gm), ([, line = '']) =>
    line.replace(/https:\S+/, issuer).replace('"Example Ltd"', 'Example'),
  );
}

/** Returns the node's reply to a single sign-on. */
async function signOn(
  provider: CertifiedProvider,
  name: string,
  { isVerified = true, sub = name } = {},
): Promise<string> {
  provider.currentUser = {
    sub,
    email: `${name}@example.com`,
    email_verified: isVerified,
    groups: ['chat'],
  };
  const browser = new LoginBrowser(provider.ca);
  const providerUrl = await until(
    'the node redirects to the provider',
    async () => (await browser.open(`${site}/login?for=${hashOf(TAB_CODE)}`)).headers.location,
  );
  const { headers } = await browser.open(await browser.visit(providerUrl, site));

  const client = await cluster.connect('n1');
  client.send(`vouch|${headers.location?.replace('/#entry=', '')}|${TAB_CODE}`);
  return client.nextLine();
}

test("the guide's commands renew the secret, and move accounts and bans to a new issuer", async () => {
  const [firstSetup = ''] = commandsIn('Single sign-on', oldProvider);
  const [renew = ''] = commandsIn('Renewing', oldProvider);
  writeFileSync(join(cluster.folder, 'secret.txt'), 'expired');
  await cli(firstSetup);
  writeFileSync(join(cluster.folder, 'secret.txt'), CLIENT.secret);
  await cli(renew);

  // The accounts of bob and mal get no address.
  for (const [name, isVerified] of Object.entries({ ann: true, bob: false, eve: true, mal: false }))
    expect(await signOn(oldProvider, name, { isVerified })).toContain(`${name}123`);
  for (const name of ['eve', 'mal']) await cli(`users ban ${name} spam`);

  const [setup = '', ...laterSteps] = commandsIn('Moving to a new issuer', newProvider);
  expect(await cli(setup)).toContain('users set-email bob ADDRESS');
  expect(await cli('doctor', 1)).toContain('linked to the former issuer');
  for (const step of laterSteps) {
    expect(await signOn(newProvider, 'eve')).toContain('moving to a new provider');
    await cli(step);
  }

  for (const name of ['ann', 'bob'])
    expect(await signOn(newProvider, name)).toMatch(new RegExp(`\\b${name}\\b`));
  expect(await signOn(newProvider, 'eve')).toContain('spam');
  expect(await signOn(newProvider, 'renamed', { sub: 'mal' })).toContain('you may have an account already');
  expect(await signOn(newProvider, 'zoe')).toContain('zoe123');

  // Once unlinked by name, an identity no longer gets its account.
  await cli('sso unlink ann');
  expect(await signOn(newProvider, 'ann')).toContain('you may have an account already');
  await cli('users reset-password bob --revoke-all');
  expect(await signOn(newProvider, 'bob')).toContain('bob2123');
});

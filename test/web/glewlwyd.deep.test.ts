/* Tests single sign-on in a browser against Debian's Glewlwyd, which rejects `max_age=0`. */

import { execFileSync, spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { errors as browserErrors, request, type Page } from 'playwright-core';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Command } from '../support/command.ts';
import { usrFolderOf } from '../support/extracted-package.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';

const usr = usrFolderOf('glewlwyd');
if (usr === null) console.warn('No Glewlwyd: its test is left out.');

const CERTIFICATES = fileURLToPath(new URL('../support/certificates', import.meta.url));
const CLIENT_SECRET = 'a+secret/of=conclave';
const PASSWORD = 'password of ann';

/** Runs Glewlwyd until the test ends, with the user ann and the client `conclave`. Returns the issuer. */
async function startGlewlwyd(folder: string, port: number, redirectUri: string): Promise<string> {
  const origin = `https://127.0.0.1:${port}`;
  execFileSync('sqlite3', [`${folder}/glewlwyd.db`], {
    input: readFileSync(`${usr}/share/dbconfig-common/data/glewlwyd/install/sqlite3`),
  });

  // Glewlwyd serves no links that leave its folder. Those to fonts and to /etc may be broken.
  const filter = (file: string) => existsSync(file) && !file.endsWith('config.json');
  cpSync(`${usr}/share/glewlwyd/webapp`, `${folder}/webapp`, { recursive: true, dereference: true, filter });
  cpSync(`${usr}/share/glewlwyd/templates/config.json`, `${folder}/webapp/config.json`);

  writeFileSync(
    `${folder}/glewlwyd.conf`,
    `bind_address="127.0.0.1"; port=${port}; external_url="${origin}"; api_prefix="api"
    login_url="login.html"; static_files_path="${folder}/webapp/"
    static_files_mime_types=(
      { extension=".html"; mime_type="text/html" }, { extension=".json"; mime_type="application/json" })
    use_secure_connection=true
    secure_connection_key_file="${CERTIFICATES}/first.key.pem"
    secure_connection_pem_file="${CERTIFICATES}/first.pem"
    user_module_path="${usr}/lib/glewlwyd/user"
    client_module_path="${usr}/lib/glewlwyd/client"
    user_auth_scheme_module_path="${usr}/lib/glewlwyd/scheme"
    plugin_module_path="${usr}/lib/glewlwyd/plugin"
    database={ type="sqlite3"; path="${folder}/glewlwyd.db" }
    log_mode="console"; log_level="ERROR"\n`,
  );
  const server = spawn('glewlwyd', ['-c', `${folder}/glewlwyd.conf`], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const errors = text(server.stderr);
  const ended = once(server, 'exit');
  onTestFinished(async () => {
    server.kill('SIGKILL');
    await ended;
  });

  const admin = await request.newContext({ baseURL: origin, ignoreHTTPSErrors: true, timeout: 0 });
  onTestFinished(() => admin.dispose());
  await until('Glewlwyd responds', async () => {
    if (server.exitCode !== null) throw new Error(`Glewlwyd ended: ${await errors}`);
    return admin.get('/config').catch(() => undefined);
  });

  const post = (path: string, data: object) => admin.post(`/api/${path}/`, { data, failOnStatusCode: true });
  const issuer = `${origin}/api/oidc`;
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });

  // The schema comes with this administrator.
  await post('auth', { username: 'admin', password: 'password' });
  await post('mod/plugin', {
    module: 'oidc',
    name: 'oidc',
    parameters: {
      iss: issuer,
      'jwt-type': 'rsa',
      'jwt-key-size': '256',
      key: privateKey.export({ type: 'pkcs1', format: 'pem' }),
      cert: publicKey.export({ type: 'spki', format: 'pem' }),
      'auth-type-code-enabled': true,
      // Despite its documented default, UserInfo refuses every token without this.
      'access-token-duration': 3600,
      'pkce-allowed': true,
      'name-claim': 'mandatory',
    },
  });
  await post('client', {
    client_id: 'conclave',
    confidential: true,
    password: CLIENT_SECRET,
    redirect_uri: [redirectUri],
    authorization_type: ['code'],
    token_endpoint_auth_method: ['client_secret_basic', 'client_secret_post'],
  });
  await post('user', { username: 'ann', name: 'Anna Müller', password: PASSWORD, scope: ['openid'] });
  return issuer;
}

/** Waits for Glewlwyd's form, and logs ann in. */
async function logIn(page: Page): Promise<void> {
  const password = page.getByPlaceholder('Your password');
  const proceed = page.getByRole('button', { name: 'Continue' });
  await password.waitFor();

  // The form empties itself when a request of its page ends, and it ignores OK while it is empty.
  const briefly = { timeout: 2_000 };
  await until('Glewlwyd accepts the password', async () => {
    try {
      await page.getByPlaceholder('Your username').fill('ann', briefly);
      await password.fill(PASSWORD, briefly);
      await page.getByRole('button', { name: 'OK' }).click(briefly);
      await proceed.waitFor(briefly);
    } catch (error) {
      if (!(error instanceof browserErrors.TimeoutError)) throw error;
    }
    return proceed.isVisible();
  });
  await proceed.click();
}

/** Leaves Glewlwyd's list of accounts. Its page renders again after each request, which may lose a click. */
async function continueToForm(page: Page): Promise<void> {
  const next = page.getByRole('button', { name: /Back|Continue/ }).first();
  await until('Glewlwyd asks for the password', async () => {
    if (await page.getByPlaceholder('Your password').isVisible()) return true;
    try {
      await next.click({ timeout: 2_000 });
    } catch (error) {
      if (!(error instanceof browserErrors.TimeoutError)) throw error;
    }
    return false;
  }).catch(async (cause: unknown) => {
    throw new Error(`${page.url()} shows: ${await page.locator('body').innerText()}`, { cause });
  });
}

describe.runIf(usr !== null)('single sign-on with Glewlwyd', () => {
  it.each([false, true])(
    'signs a user in, and asks for the password again after a sign-out (signature check: %s)',
    async (checksSignature) => {
      vi.stubEnv('NODE_EXTRA_CA_CERTS', `${CERTIFICATES}/authority.pem`);
      onTestFinished(() => void vi.unstubAllEnvs());
      const cluster = await RealCluster.launch({
        nodes: 1,
        secret: 'one-secret-for-all-nodes-and-operators',
      });
      onTestFinished(() => cluster.remove());
      const site = `http://127.0.0.1:${cluster.node('n1').http.port}`;
      const [port = 0] = await cluster.ports.take(1);
      const issuer = await startGlewlwyd(cluster.folder, port, `${site}/login/done`);

      writeFileSync(join(cluster.folder, 'secret.txt'), CLIENT_SECRET);
      const options = ['--client', 'conclave', '--secret-file', 'secret.txt', '--name', 'Glewlwyd'];
      const setup = await Command.runProgram(
        ['sso', 'setup', issuer, '--only', 'everyone', ...options],
        cluster.folder,
      );
      expect(setup).toMatchObject({ code: 0, stderr: '' });
      expect(setup.stdout).toContain('signature check of ID tokens is on');
      if (!checksSignature) {
        const turnedOff = await Command.runProgram(['sso', 'signature', 'off'], cluster.folder);
        expect(turnedOff).toMatchObject({ code: 0, stderr: '' });
      }

      const browser = await startChromium();
      onTestFinished(() => browser.close());
      const page = await (await browser.newContext({ ignoreHTTPSErrors: true })).newPage();
      const button = (name: string | RegExp) => page.getByRole('button', { name });
      const account = button(/^Your account.*Anna Müller/);

      await page.goto(site);
      await button('Sign in with Glewlwyd').click();
      await logIn(page);

      await account.click();
      await page.getByRole('tab', { name: 'Account' }).click();
      await button('Sign out').click();

      // Glewlwyd shows its list of accounts, and rejects `max_age` only after that.
      await button('Sign in with Glewlwyd').click();
      await button('Back').waitFor();
      await continueToForm(page);

      // The node retries with the prompt `login`.
      await logIn(page);
      await account.waitFor();
    },
  );
});

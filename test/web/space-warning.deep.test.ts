/* The warning about space in the sidebar. Mia is an administrator, and her room has the webhook `alerts`. */

import { expect, it, onTestFinished } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';

const CODE = 'the-code-of-the-webhook-alerts';
const PASSWORD = 'plum-harbour-7';

it("an administrator's sidebar warns of a nearly full limit, and then of refusals (needs Chromium)", async () => {
  const cluster = await RealCluster.launch({ nodes: 1, limits: { whenFull: 'refuse' } });
  onTestFinished(() => cluster.remove());
  const browser = await startChromium();
  onTestFinished(() => browser.close());
  await until('the chat refuses', async () => (await cluster.status('n1'))?.whenFull === 'refuse');

  async function postGraph(): Promise<number> {
    const body = new FormData();
    body.append('files', new Blob([new Uint8Array(900_000)]), 'graph.bin');
    const url = `http://${formatAddress(cluster.node('n1').http)}/hooks/${CODE}`;
    return (await fetch(url, { method: 'POST', body })).status;
  }

  const mia = await Person.open(cluster, 'n1', 'mia', browser);
  await mia.createAccount(PASSWORD);
  const terminal = await cluster.connect('n1');
  for (const line of [`0|mia123|${PASSWORD}`, 'create|#ops', `hook|#ops|alerts|${CODE}`])
    await terminal.askAll(`#q|${line}`);
  await conclave(cluster, 'limits', 'filesOfSenderMB=1');
  expect(await postGraph()).toBe(200);

  const { page } = mia;
  await page.clock.install();
  await conclave(cluster, 'users', 'grant-admin', 'mia');
  await page.getByRole('button', { name: 'The chat is running out of space.' }).waitFor();

  // The open page finds out by itself.
  expect(await postGraph()).toBe(507);
  const warning = page.getByRole('button', { name: /has refused new content/ });
  // The clock jumps only once, because each further check would discard the reply to the one before.
  await page.clock.fastForward(60_000);
  await warning.click();
  await page.getByText(/webhooks of mia: 85%.*refused/).waitFor();
  await page.getByText('conclave users purge alerts-bot --dry-run').waitFor();

  await conclave(cluster, 'users', 'purge', 'alerts-bot');
  await page.keyboard.press('Escape');
  await page.mouse.move(0, 0);
  await page.locator('.sidebar .notice', { hasText: 'space' }).waitFor({ state: 'detached' });
  expect(mia.errors).toEqual([]);
});

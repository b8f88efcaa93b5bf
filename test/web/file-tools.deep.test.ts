/* The script that looks into files loads after sign-in. By then, the page's own node may be dead. */

import { expect, it, onTestFinished } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';

const attachLog = ({ page }: Person) =>
  page
    .locator('.composer input[type=file]')
    .setInputFiles({ name: 'app.log', mimeType: 'text/plain', buffer: Buffer.from('disk is full\n') });

it("sends and previews a file after the page's node has died, or says why it cannot", async () => {
  const [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 3 }), startChromium()]);
  onTestFinished(() => cluster.remove());
  onTestFinished(() => browser.close());

  // Ben has no service worker, like a page on plain HTTP.
  const ann = await Person.open(cluster, 'n1', 'ann', browser);
  const ben = await Person.open(cluster, 'n1', 'ben', browser, { serviceWorkers: 'block' });
  await ben.page.getByLabel('Name').waitFor();
  await until('the service worker runs', () => ann.page.evaluate(() => !!navigator.serviceWorker.controller));
  await cluster.kill('n1');

  await ann.createAccount();
  await attachLog(ann);
  await ann.send('the log');
  await ann.page.getByText('disk is full').waitFor();

  await ben.createAccount();
  await attachLog(ben);
  await ben.page.getByText('This page has not loaded completely').first().waitFor();

  // The next file tries again.
  cluster.start('n1');
  await cluster.untilNodeReady('n1');
  await ben.openConversation('ben');
  await attachLog(ben);
  await ben.send('my copy');
  await ben.page.getByText('disk is full').waitFor();
  expect([...ann.errors, ...ben.errors]).toEqual([]);
});

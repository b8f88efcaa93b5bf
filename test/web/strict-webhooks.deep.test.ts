/* Creates webhooks on the page and on the command line, and posts to them on a real node. */

import { expect, it, onTestFinished } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { Command } from '../support/command.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { openDetails } from './conversation-menu.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const CODE = 'a-code-from-mattermost';
const OTHER_CODE = 'a-code-of-an-operator';

it('a webhook refuses unknown rooms whether the page or an operator creates it (needs Chromium)', async () => {
  const cluster = await RealCluster.launch({ nodes: 1 });
  onTestFinished(() => cluster.remove());
  const browser = await startChromium();
  onTestFinished(() => browser.close());
  const ann = await Person.open(cluster, 'n1', 'ann', browser);
  await ann.createAccount();
  const client = await cluster.connect('n1');
  for (const line of ['0|ann123', 'create|#ops', 'create|#hr']) await client.askAll(line);

  const post = async (code: string, channel: string): Promise<number> => {
    const url = `http://${formatAddress(cluster.node('n1').http)}/hooks/${code}`;
    return (await fetch(url, { method: 'POST', body: JSON.stringify({ channel, text: 'hi' }) })).status;
  };
  const webhooks = async (...args: readonly string[]): Promise<string> => {
    const command = new Command(['webhooks', ...args], cluster.folder);
    expect((await command.ended).code, command.stderr).toBe(0);
    return command.stdout;
  };
  const addOnPage = async (room: string): Promise<void> => {
    await ann.openConversation(room);
    await openDetails(ann.page);
    const form = ann.page.getByRole('dialog');
    await form.getByRole('tab', { name: 'Webhooks' }).click();
    await form.getByText('Use an existing URL').click();
    await typeInto(form.getByLabel('Name of the program'), 'ci');
    await typeInto(form.getByLabel('Existing URL or code'), CODE);
    await form.getByRole('button', { name: 'Create', exact: true }).click();
    await form.getByText('The URL for ci.').waitFor();
    await form.getByRole('button', { name: 'Close' }).click();
  };

  await addOnPage('#ops');
  expect(await post(CODE, '#hrr')).toBe(400);
  await ann.page.getByText('A post of this webhook was refused').first().waitFor();

  await addOnPage('#hr');
  expect([await post(CODE, '#hrr'), await post(CODE, '#hr')]).toEqual([400, 200]);
  expect(await webhooks('on')).toBe('1 webhook is on.\n');
  await client.askAll('unhook|#hr|ci');
  expect([await post(CODE, '#hr'), await post(CODE, '')]).toEqual([400, 200]);

  await webhooks('create', 'ops', 'backup', '--code', OTHER_CODE, '--strict');
  expect([await post(OTHER_CODE, '#hr'), await post(OTHER_CODE, '#ops')]).toEqual([400, 200]);
});

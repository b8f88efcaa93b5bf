import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';

describe('message text on the chat page (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let ann: Person;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
    ann = await Person.open(cluster, 'n1', 'ann', browser);
    await ann.createAccount();
    await ann.page.getByRole('region', { name: 'Conversation with #general' }).waitFor();
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });
  const untilShows = (text: string): Promise<unknown> =>
    until(`the page shows ${text}`, async () =>
      (await ann.messages()).some((message) => message.startsWith(text)),
    );

  it('Enter after a smiley sends the smiley instead of completing an emoji', async () => {
    const field = ann.page.getByRole('textbox', { name: /^Message to/ });
    // Complete one emoji first, so that the emoji list is loaded.
    await field.pressSequentially('done :tad');
    await ann.page.getByRole('option', { name: /tada/, selected: true }).waitFor();
    await field.press('Enter');
    await field.press('Enter');
    await untilShows('done 🎉');

    for (const text of ['Well done :DD', 'see you :P', 'in the :ddl']) {
      await field.pressSequentially(text);
      await field.press('Enter');
      await untilShows(text);
    }
  });

  it('a message that fails to render is shown as plain text, without affecting the others', async () => {
    // Breaks the rendering of quotes and of links.
    await ann.page.evaluate(() => {
      const create = document.createElementNS.bind(document) as (space: string, name: string) => Element;
      const failing = (space: string, name: string): Element => {
        if (name === 'blockquote') throw new Error('no quotes today');
        return create(space, name);
      };
      Object.assign(document, { createElementNS: failing });
      Object.assign(URL, { canParse: null });
    });
    for (const text of ['> a quote', 'an address: https://example.com **here**']) {
      await ann.send(text);
      await untilShows(text);
    }

    // A message from the previous test is still there, and a new one can be sent.
    await untilShows('Well done :DD');
    await ann.send('and another');
    await untilShows('and another');
    expect(ann.errors).toEqual([]);
  });
});

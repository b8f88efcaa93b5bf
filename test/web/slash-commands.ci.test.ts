import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

describe('slash commands on the chat page (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  it('never posts /msg to the room, even if it is typed right after sign-in', async () => {
    const ben = await cluster.connect('n1');
    for (const line of ['1|ben', 'welcome']) await ben.askAll(line);
    const ann = await Person.open(cluster, 'n1', 'ann', browser);
    // Submits the command as soon as the first composer exists, sooner than any user could.
    await ann.page.evaluate(() => {
      const observer = new MutationObserver(() => {
        const field = document.querySelector<HTMLTextAreaElement>('.composer textarea');
        if (field === null) return;
        observer.disconnect();
        document.body.dataset['typedInto'] = field.placeholder;
        field.value = '/msg ben a secret';
        field.dispatchEvent(new InputEvent('input', { bubbles: true }));
        queueMicrotask(() => field.form?.requestSubmit());
      });
      observer.observe(document.body, { childList: true, subtree: true });
    });
    await ann.createAccount();
    await ann.page.locator('.message[data-id]', { hasText: 'a secret' }).waitFor();

    const history = async (name: string) => (await ben.askAll(`history|${name}`)).join('\n');
    expect(await ann.page.locator('body').getAttribute('data-typed-into')).toBe('Message to #general');
    expect(await history('ann')).toContain('ann: a secret');
    expect(await history('#general')).toContain('ann joined');
    expect(await history('#general')).not.toContain('secret');
    expect(ann.errors).toEqual([]);
  });

  it('adds a person with /invite, who cannot read the history that New room was told to hide', async () => {
    const cleo = await cluster.connect('n1');
    await cleo.askAll('1|cleo');
    const dora = await Person.open(cluster, 'n1', 'dora', browser);
    const { page } = dora;
    await dora.createAccount();
    await page.getByRole('textbox', { name: 'Message to #general' }).waitFor();

    await page.getByRole('button', { name: 'New room' }).first().click();
    await typeInto(page.getByLabel('Name', { exact: true }), 'plans');
    await page.getByLabel('Only people who were invited').check();
    await page.getByLabel('Only messages sent after they join').check();
    await page.getByRole('button', { name: 'Create', exact: true }).click();
    await page.getByRole('textbox', { name: 'Message to #plans' }).waitFor();

    await dora.send('a secret');
    await dora.send('/invite @cleo');
    await page.locator('.editing', { hasText: 'cleo was added.' }).waitFor();
    await dora.send('welcome');
    await page.locator('.message[data-id]', { hasText: 'welcome' }).waitFor();

    const history = (await cleo.askAll('history|#plans')).join('\n');
    expect(history).toContain('welcome');
    expect(history).not.toContain('secret');
  });
});

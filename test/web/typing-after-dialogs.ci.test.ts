/*
 * Keys reach a text field again after a dialog has returned the focus to it. The tests press real keys,
 * because `fill()` selects the field anew, and a field can have the focus without a caret.
 */

import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { clickTool } from './message-toolbar.ts';
import { Person } from './person.ts';

describe('typing after a dialog (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let ann: Person;
  let page: Page;
  let count = 0;

  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
  });
  beforeEach(async () => {
    count += 1;
    ann = await Person.open(cluster, 'n1', `ann${count}`, browser);
    page = ann.page;
    await ann.createAccount();
    await page.locator('.composer textarea:focus').waitFor();
  });
  afterEach(async () => {
    await page.context().close();
    expect(ann.errors).toEqual([]);
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  const composer = (): Locator => page.getByRole('textbox', { name: /^Message to/ });
  const dialog = (): Locator => page.getByRole('dialog');

  async function untilClosed(): Promise<void> {
    await dialog().waitFor({ state: 'detached' });
  }

  async function openThread(): Promise<Locator> {
    await ann.send(`question ${count}`);
    await clickTool(page.locator('.message[data-id]', { hasText: `question ${count}` }), 'Reply');
    await page.locator('.thread textarea:focus').waitFor();
    return page.getByRole('textbox', { name: 'Your reply' });
  }

  const FIELDS: Record<string, () => Promise<Locator>> = {
    'the message field': async () => composer(),
    'the field of a thread': openThread,
    'the search field': async () => {
      await page.getByRole('searchbox').click();
      return page.getByRole('searchbox');
    },
  };
  const WAYS_TO_CLOSE: Record<string, () => Promise<void>> = {
    Escape: () => page.keyboard.press('Escape'),
    'a click on the backdrop': () => page.mouse.click(5, 5),
  };

  it.each(Object.entries(FIELDS))('goes on at the caret of %s', async (_name, focusField) => {
    const field = await focusField();
    await page.keyboard.type('()');
    await page.keyboard.press('ArrowLeft');

    let typed = '';
    for (const [way, close] of Object.entries(WAYS_TO_CLOSE)) {
      await page.keyboard.press('Control+k');
      await dialog().locator('input:focus').waitFor();
      await close();
      await untilClosed();

      await page.keyboard.type('x');
      typed += 'x';
      expect(await field.inputValue(), way).toBe(`(${typed})`);
    }
  });

  it('reaches the message field after a reminder is saved', async () => {
    await page.keyboard.type('/remind me in 55 minutes to stretch\n');
    await dialog().locator(':focus').waitFor();
    await page.keyboard.press('Enter');
    await page.getByText('Your reminder is set for').waitFor();
    await untilClosed();

    await page.keyboard.type('next');
    expect(await composer().inputValue()).toBe('next');
  });

  it('reaches the message field after Send later is cancelled', async () => {
    await page.keyboard.type('one');
    await page.getByRole('button', { name: 'Send later' }).click();
    await dialog().getByRole('textbox', { name: 'Message' }).click();
    await page.keyboard.press('Escape');
    await untilClosed();

    await page.keyboard.type(' two');
    expect(await composer().inputValue()).toBe('one two');
  });
});

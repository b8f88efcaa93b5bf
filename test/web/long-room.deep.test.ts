/* Tests scrolling in a room of 10,000 lines, in a real browser. */

import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { fillRoom } from './fill-room.ts';
import { Person } from './person.ts';
import { scrollToText } from './scroll-to-text.ts';
import { typeInto } from './typing.ts';

/**
 * Allowed jumps of the scroll position. A real bug would cause one for each of about a hundred loaded pages,
 * but a late frame on a busy machine also counts as one.
 */
const MAX_JUMPS = 3;

describe('chat page in Chromium (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch(), startChromium()]);
    await fillRoom(cluster, { room: '#big', members: 500, lines: 10_000 });
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  async function joinAs(name: string): Promise<Person> {
    const person = await Person.open(cluster, 'n1', name, browser);
    onTestFinished(() => person.page.close());
    await person.createAccount();

    await person.openConversation('#big');
    await person.page.getByRole('button', { name: 'Join #big' }).click();
    await person.untilShown('line 10000');
    return person;
  }

  it('scrolls to the start of a room with 10,000 lines while rendering fewer than 400 rows', async () => {
    const fred = await joinAs('fred');

    // Scrolls up in steps. `maxRows` is the most rows that were rendered at once, and a jump is a visible
    // message that moved because others were loaded.
    const { maxRows, jumps } = await fred.page.evaluate(scrollToText, { text: 'line 1', stepPx: -4_000 });
    expect(await fred.messages()).toContain('line 1');
    expect(maxRows).toBeLessThan(400);
    expect(jumps).toBeLessThan(MAX_JUMPS);
  });

  it('opens a search result in its context, and scrolls on from there without jumps', async () => {
    const gus = await joinAs('gus');

    await typeInto(gus.page.getByRole('searchbox'), 'line 5000');
    await gus.page.locator('.found', { hasText: 'line 5000' }).click();
    const found = gus.page.getByText('line 5000', { exact: true }).last();
    await until('the message is visible', () => found.isVisible());

    // The message stays in place while its surroundings load.
    const top = (): Promise<number> => found.evaluate((row) => row.getBoundingClientRect().top);
    const before = await top();
    await until('the surrounding messages are loaded', async () => {
      const texts = await gus.messages();
      return texts.includes('line 4980') && texts.includes('line 5020');
    });
    expect(await top()).toBe(before);
    expect(await gus.messages()).not.toContain('line 10000');

    expect((await gus.page.evaluate(scrollToText, { text: 'line 5300', stepPx: 500 })).jumps).toBeLessThan(
      MAX_JUMPS,
    );

    await gus.page.getByRole('button', { name: 'Newest' }).click();
    await gus.untilShown('line 10000');
    expect(gus.errors).toEqual([]);
  });
});

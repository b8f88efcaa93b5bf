/*
 * The page's keys on German, French and Spanish keyboards. Chromium gets the `key`, the `code` and the
 * modifiers that each system reports, and then the text. Windows reports AltGr as Ctrl+Alt.
 */

import type { Browser, CDPSession } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const MODIFIER_BITS = { Alt: 1, Option: 1, Ctrl: 2, AltGr: 3, Cmd: 4, Shift: 8 };

/** `press` has the modifiers and the `code`, as in `AltGr+KeyQ`. */
type Key = readonly [keyboard: string, press: string, key: string];

/** A dead key comes with the letter that it composes. */
const CHARACTERS: [...Key, text?: string][] = [
  ['German Windows', 'AltGr+KeyQ', '@'],
  ['German Windows', 'AltGr+KeyE', '€'],
  ['German Windows', 'AltGr+Digit8', '['],
  ['German Windows', 'Shift+Digit7', '/'],
  ['German Windows', 'Shift+Equal', 'Dead', '`'],
  ['German Mac', 'Option+KeyL', '@'],
  ['German Mac', 'Option+Shift+Digit7', '\\'],
  ['German Mac', 'Option+KeyN', 'Dead', '~'],
  ['French Windows', 'AltGr+Digit3', '#'],
  ['French Windows', 'AltGr+Digit7', 'Dead', '`'],
  ['French Windows', 'Shift+Digit8', '8'],
  ['French Mac', 'Option+Digit5', '{'],
  ['French Mac', 'BracketLeft', 'Dead', 'Ê'],
  ['Spanish Windows', 'AltGr+Digit2', '@'],
  ['Spanish Windows', 'Shift+Equal', '¿'],
  ['Spanish Mac', 'Option+Digit3', '#'],
  ['Spanish Mac', 'Quote', 'Dead', 'É'],
];

describe('keyboard layouts on the chat page (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  let ann: Person;
  let devTools: CDPSession;

  const field = () => ann.page.locator('.composer textarea');

  async function pressKey([keyboard, press, key]: Key, text?: string): Promise<void> {
    const names = press.split('+');
    const code = names.pop()!;
    const modifiers = names.reduce(
      (bits, name) => bits | MODIFIER_BITS[name as keyof typeof MODIFIER_BITS],
      0,
    );

    await devTools.send('Emulation.setUserAgentOverride', { userAgent: keyboard });
    await devTools.send('Input.dispatchKeyEvent', { type: 'rawKeyDown', key, code, modifiers });
    if (text !== undefined) await devTools.send('Input.dispatchKeyEvent', { type: 'char', text });
    await devTools.send('Input.dispatchKeyEvent', { type: 'keyUp', key, code, modifiers });
  }

  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch({ nodes: 1 }), startChromium()]);
    ann = await Person.open(cluster, 'n1', 'ann', browser);
    await ann.createAccount();
    await ann.openConversation('ann');
    devTools = await ann.page.context().newCDPSession(ann.page);
  }, 180_000);
  beforeEach(async () => {
    await ann.page.evaluate(() => document.querySelector<HTMLDialogElement>('dialog[open]')?.close());
    await ann.page.locator('dialog').waitFor({ state: 'detached' });
    await typeInto(field(), '');
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  it.each(CHARACTERS)(
    '%s: %s types %s, with and without the focus',
    async (keyboard, press, key, text = key) => {
      await field().blur();
      await pressKey([keyboard, press, key], text);
      await pressKey([keyboard, press, key], text);
      expect(await field().inputValue()).toBe(text + text);
    },
  );

  it.each<Key>([
    ['German Windows', 'Alt+KeyD', 'd'],
    ['French Windows', 'Ctrl+KeyQ', 'a'],
    ['French Windows', 'Ctrl+Shift+Slash', '§'],
    ['Spanish Windows', 'Ctrl+Slash', '-'],
    ['German Mac', 'Cmd+Option+KeyL', '@'],
    ['Spanish Mac', 'Ctrl+Option+KeyA', 'a'],
  ])('%s: %s is left to the browser', async (...key) => {
    await field().blur();
    await pressKey(key);
    expect(await ann.page.locator('textarea:focus, dialog[open]').count()).toBe(0);
  });

  it.each([
    ['German Windows', 'Ctrl+Shift+Digit7', '/', '.shortcuts'],
    ['French Windows', 'Ctrl+Shift+Period', '/', '.shortcuts'],
    ['Spanish Mac', 'Cmd+Shift+Digit7', '/', '.shortcuts'],
    ['German Mac', 'Cmd+Shift+Digit7', '7', '.shortcuts'],
    ['French Mac', 'Cmd+Shift+Period', ':', '.shortcuts'],
    ['French Mac', 'Cmd+KeyK', 'k', '.switcher'],
  ])('%s: %s, reported as %s, opens %s', async (keyboard, press, key, dialog) => {
    await pressKey([keyboard, press, key]);
    await expect.poll(() => ann.page.locator(dialog).count()).toBe(1);
  });

  it.each([
    ['German Windows', 'Ctrl+Shift+Digit8', '(', '- a'],
    ['French Windows', 'Ctrl+Shift+Digit9', '9', '> a'],
    ['French Mac', 'Cmd+Shift+Digit9', 'ç', '> a'],
    ['Spanish Mac', 'Cmd+KeyB', 'b', '**a**'],
  ])('%s: %s, reported as %s, formats %s', async (keyboard, press, key, formatted) => {
    await typeInto(field(), 'a');
    await field().selectText();
    await pressKey([keyboard, press, key]);
    expect(await field().inputValue()).toBe(formatted);
  });

  it('does not send an open block of code if AltGr is still down from a brace when Enter is pressed', async () => {
    await typeInto(field(), '```\n  }');
    await pressKey(['German Windows', 'AltGr+Enter', 'Enter']);
    expect(await field().inputValue()).toBe('```\n  }');
  });
});

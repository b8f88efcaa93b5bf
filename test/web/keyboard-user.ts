/* Drives a page with key presses alone, and checks after each one that the focus can be seen. */

import type { Locator, Page } from 'playwright-core';
import { expect } from 'vitest';

/** No control of the tested pages is further away than this. */
const MAX_TAB_STOPS = 60;

/** Runs in the page. Says what is wrong with the focus, or returns an empty text. */
function focusFault(): string {
  const focused = document.activeElement;
  if (focused === null || focused === document.body) return 'the focus is on <body>';
  const markup = focused.outerHTML.slice(0, 120);

  const { top, bottom, left, right } = focused.getBoundingClientRect();
  const isInWindow = bottom > 0 && top < innerHeight && right > 0 && left < innerWidth;
  if (!isInWindow || !focused.checkVisibility({ visibilityProperty: true })) return `not visible: ${markup}`;

  // A dialog stands out against its backdrop. The composer and the search field are outlined with their box.
  if (focused.matches('dialog')) return '';
  const box = focused.matches('input, textarea') ? focused.closest('.composer .row, .search') : null;
  const { outlineStyle, outlineWidth } = getComputedStyle(box ?? focused);
  return outlineStyle === 'none' || outlineWidth === '0px' ? `no indicator: ${markup}` : '';
}

const hasFocus = (target: Locator): Promise<boolean> =>
  target.evaluateAll((elements) => elements.some((element) => element === document.activeElement));

/** A user without a mouse. */
export class KeyboardUser {
  readonly #page: Page;

  constructor(page: Page) {
    this.#page = page;
  }

  /** Presses a key, and waits until `target` has the focus. After a dialog, a field must also take keys. */
  async press(key: string, target: Locator): Promise<void> {
    const dialogs = this.#page.locator('dialog');
    const dialogsBefore = await dialogs.count();
    await this.#page.keyboard.press(key);
    await this.expectFocusOn(target);

    if ((await dialogs.count()) < dialogsBefore) await this.#expectTypingToWork();
  }

  /** Types a letter into the focused message field, if there is one, and deletes it again. */
  async #expectTypingToWork(): Promise<void> {
    const field = this.#page.locator('textarea:focus');
    if ((await field.count()) === 0) return;

    const { length } = await field.inputValue();
    await this.#page.keyboard.press('x');
    expect(await field.inputValue(), 'a letter typed after a dialog').toHaveLength(length + 1);
    await this.#page.keyboard.press('Backspace');
  }

  async type(text: string): Promise<void> {
    await this.#page.keyboard.type(text);
    await this.#expectVisibleFocus();
  }

  /** Presses Tab, or another key, until `target` has the focus. Every stop on the way must show the focus. */
  async moveTo(target: Locator, key = 'Tab'): Promise<void> {
    await target.waitFor();
    for (let stops = 0; stops < MAX_TAB_STOPS && !(await hasFocus(target)); stops += 1) {
      await this.#page.keyboard.press(key);
      await this.#expectVisibleFocus();
    }
    expect(await hasFocus(target), `${key} reaches ${String(target)}`).toBe(true);
  }

  /** Moves to a control with `key` and presses Enter, after which `next` must have the focus. */
  async choose(control: Locator, next: Locator, key = 'Tab'): Promise<void> {
    await this.moveTo(control, key);
    await this.press('Enter', next);
  }

  async expectFocusOn(target: Locator): Promise<void> {
    // On a failure, this shows where the focus is instead.
    const focusedMarkup = (): Promise<string | undefined> =>
      this.#page.evaluate(() => document.activeElement?.outerHTML.slice(0, 200));
    const wanted = String(target);
    await expect.poll(async () => ((await hasFocus(target)) ? wanted : focusedMarkup())).toBe(wanted);
    await this.#expectVisibleFocus();
  }

  async #expectVisibleFocus(): Promise<void> {
    await expect.poll(() => this.#page.evaluate(focusFault)).toBe('');
  }
}

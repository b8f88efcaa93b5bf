import type { Page } from 'playwright-core';
import { until } from '../../support/until.ts';

/** The actions that a test can perform in Chromium, Firefox and WebKit alike. */
export interface BrowserDriver {
  open(url: string): Promise<void>;
  /** Runs a function in the page. It is serialized, so it cannot use outer variables. */
  run<Argument, Result>(act: (argument: Argument) => Result, argument: Argument): Promise<Awaited<Result>>;
  /** Clicks the first element that matches the selector. */
  click(selector: string): Promise<void>;
  /** Types into the focused element. */
  type(text: string): Promise<void>;
  press(key: 'Enter' | 'Escape' | 'ArrowUp'): Promise<void>;
  /** Selects a file in the file input that matches the selector. */
  chooseFile(selector: string, file: string): Promise<void>;
  close(): Promise<void>;
}

export const playwrightDriver = (page: Page): BrowserDriver => ({
  open: async (url) => void (await page.goto(url)),
  run: (act, argument) => page.evaluate(act as never, argument) as never,
  click: (selector) => page.locator(selector).first().click(),
  type: (text) => page.keyboard.type(text),
  press: (key) => page.keyboard.press(key),
  chooseFile: (selector, file) => page.locator(selector).setInputFiles(file),
  close: async () => page.context().browser()?.close(),
});

/** How many characters from the end of the page's text an error shows. */
const MAX_SHOWN = 2_000;

/** A user of the chat page in any browser. Finds elements by their visible text. */
export class BrowserUser {
  readonly driver: BrowserDriver;

  constructor(driver: BrowserDriver) {
    this.driver = driver;
  }

  /**
   * Presses the button, link or tab with this name. Tries again if it was redrawn or moved before the click
   * arrived.
   */
  click(name: string): Promise<unknown> {
    return until(`${name} is pressed`, async () => {
      // Finds the element, in the topmost dialog if one is open, and marks it with `data-hand` for the
      // driver.
      const isThere = await this.driver.run((wanted) => {
        for (const old of document.querySelectorAll('[data-hand]')) old.removeAttribute('data-hand');
        const top = [...document.querySelectorAll('dialog[open]')].at(-1) ?? document;
        const found = [...top.querySelectorAll('button, a, summary')].find((one) => {
          const label = (one.getAttribute('aria-label') ?? one.textContent ?? '')
            .replaceAll(/\s+/g, ' ')
            .trim();
          return label === wanted && one.getClientRects().length > 0 && !(one as HTMLButtonElement).disabled;
        });
        if (found === undefined) return false;
        found.setAttribute('data-hand', '');

        // A click that lands elsewhere is cancelled, and recorded as `data-missed`.
        const { dataset } = document.documentElement;
        delete dataset['missed'];
        addEventListener(
          'click',
          (event) => {
            if ((event.target as Element).closest('[data-hand]') !== null) return;
            dataset['missed'] = '';
            event.preventDefault();
            event.stopPropagation();
          },
          { capture: true, once: true },
        );
        return true;
      }, name);
      if (!isThere) return false;

      try {
        await this.driver.click('[data-hand]');
      } catch {
        return false;
      }
      return this.driver.run(() => !('missed' in document.documentElement.dataset), null);
    });
  }

  /** Focuses the input with this label. */
  async focusField(label: string): Promise<void> {
    await until(`there is a field ${label}`, () =>
      this.driver.run((wanted) => {
        const found = [...document.querySelectorAll('label')].find((one) =>
          (one.firstChild?.textContent ?? '').startsWith(wanted),
        );
        const field = found?.querySelector('input');
        field?.focus();
        return field !== null && field !== undefined && field === document.activeElement;
      }, label),
    );
  }

  /** Opens a conversation by changing the URL's fragment. */
  async openConversation(conversation: string): Promise<void> {
    await this.driver.run((hash) => {
      location.hash = hash;
    }, encodeURIComponent(conversation));
  }

  /** Waits until the text is visible. On a timeout, the error shows the actual text. */
  async untilVisible(text: string, where = 'body'): Promise<void> {
    const read = (): Promise<readonly string[]> =>
      this.driver.run(
        (selector) =>
          Array.from(document.querySelectorAll<HTMLElement>(selector), ({ innerText }) =>
            innerText.replaceAll(/\s+/g, ' '),
          ),
        where,
      );
    try {
      await until(`${text} can be read`, async () => (await read()).some((it) => it.includes(text)));
    } catch (error) {
      throw new Error(`there is only: ${(await read()).join('\n').slice(-MAX_SHOWN)}`, { cause: error });
    }
  }

  /** Waits until the last message that contains `text` also contains `also`. */
  untilMessageContains(text: string, also: string): Promise<unknown> {
    return until(`${also} stands beside ${text}`, () =>
      this.driver.run(
        ([wanted, more]) => {
          const rows = [...document.querySelectorAll<HTMLElement>('.message')];
          return rows.findLast((row) => row.innerText.includes(wanted))?.innerText.includes(more) === true;
        },
        [text, also] as const,
      ),
    );
  }

  /** The text in the composer, or null if the composer is not focused. */
  composerText(): Promise<string | null> {
    return this.driver.run(() => {
      const field = document.querySelector<HTMLTextAreaElement>('.composer textarea');
      return field === document.activeElement ? (field?.value ?? null) : null;
    }, null);
  }

  /** Types the text into the focused composer, sends it, and waits until it appears. */
  async sendMessage(text: string): Promise<void> {
    await until('the message field has the focus', async () => (await this.composerText()) !== null);
    await this.driver.type(text);
    await this.driver.press('Enter');
    await this.untilVisible(text, '.message .text');
  }

  /** Chooses an item from the menu of the last message with this text. */
  async chooseFromMessageMenu(text: string, item: string): Promise<void> {
    // Open the menu by keyboard, which works the same in all browsers. Retry until it is open.
    await until('the menu is open', async () => {
      const isOpen = await this.driver.run((wanted) => {
        if (document.querySelector('dialog.popup[open]') !== null) return true;
        const rows = [...document.querySelectorAll<HTMLElement>('.message')];
        rows.findLast((row) => row.innerText.includes(wanted))?.focus();
        return false;
      }, text);
      if (!isOpen) await this.driver.press('Enter');
      return isOpen;
    });
    await this.click(item);
  }
}

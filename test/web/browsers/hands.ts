import type { Page } from 'playwright-core';
import { until } from '../../support/until.ts';

/** What a script can do in each of the browsers. */
export interface Hands {
  open(url: string): Promise<void>;
  /** Runs a function in the page. It can use nothing but its argument. */
  run<Argument, Result>(act: (argument: Argument) => Result, argument: Argument): Promise<Awaited<Result>>;
  /** Clicks on the first element that this selector finds. */
  click(selector: string): Promise<void>;
  /** Presses keys, wherever the focus is. */
  type(text: string): Promise<void>;
  press(key: 'Enter' | 'Escape' | 'ArrowUp'): Promise<void>;
  /** Chooses a file in the field that this selector finds. */
  choose(selector: string, file: string): Promise<void>;
  close(): Promise<void>;
}

export const playwrightHands = (page: Page): Hands => ({
  open: async (url) => void (await page.goto(url)),
  run: (act, argument) => page.evaluate(act as never, argument) as never,
  click: (selector) => page.locator(selector).first().click(),
  type: (text) => page.keyboard.type(text),
  press: (key) => page.keyboard.press(key),
  choose: (selector, file) => page.locator(selector).setInputFiles(file),
  close: async () => page.context().browser()?.close(),
});

/** The end of a page's text, for errors. */
const MAX_SHOWN = 2_000;

/** Somebody at one of the browsers, who goes by what can be read. */
export class Anyone {
  readonly hands: Hands;

  constructor(hands: Hands) {
    this.hands = hands;
  }

  /** Presses the button, link or tab with this name. Tries again if it was redrawn or moved before the click arrived. */
  use(name: string): Promise<unknown> {
    return until(`${name} is pressed`, async () => {
      const isThere = await this.hands.run((wanted) => {
        for (const old of document.querySelectorAll('[data-hand]')) old.removeAttribute('data-hand');
        const top = [...document.querySelectorAll('dialog[open]')].at(-1) ?? document;
        const found = [...top.querySelectorAll('button, a, summary')].find((one) => {
          const says = (one.getAttribute('aria-label') ?? one.textContent ?? '')
            .replaceAll(/\s+/g, ' ')
            .trim();
          return says === wanted && one.getClientRects().length > 0 && !(one as HTMLButtonElement).disabled;
        });
        if (found === undefined) return false;
        found.setAttribute('data-hand', '');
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
        await this.hands.click('[data-hand]');
      } catch {
        return false;
      }
      return this.hands.run(() => !('missed' in document.documentElement.dataset), null);
    });
  }

  /** Goes into the field with this label. */
  async enter(label: string): Promise<void> {
    await until(`there is a field ${label}`, () =>
      this.hands.run((wanted) => {
        const found = [...document.querySelectorAll('label')].find((one) =>
          (one.firstChild?.textContent ?? '').startsWith(wanted),
        );
        const field = found?.querySelector('input');
        field?.focus();
        return field !== null && field !== undefined && field === document.activeElement;
      }, label),
    );
  }

  /** Opens a conversation, by the address. */
  async turnTo(talk: string): Promise<void> {
    await this.hands.run((hash) => {
      location.hash = hash;
    }, encodeURIComponent(talk));
  }

  /** Waits until this can be read. In vain, the error has what stands there instead. */
  async reads(text: string, where = 'body'): Promise<void> {
    const read = (): Promise<readonly string[]> =>
      this.hands.run(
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

  /** Waits until the last message with this text says something else, too. */
  readsBeside(text: string, also: string): Promise<unknown> {
    return until(`${also} stands beside ${text}`, () =>
      this.hands.run(
        ([wanted, more]) => {
          const rows = [...document.querySelectorAll<HTMLElement>('.message')];
          return rows.findLast((row) => row.innerText.includes(wanted))?.innerText.includes(more) === true;
        },
        [text, also] as const,
      ),
    );
  }

  /** What stands in the message field; null: it does not have the focus. */
  field(): Promise<string | null> {
    return this.hands.run(() => {
      const field = document.querySelector<HTMLTextAreaElement>('.composer textarea');
      return field === document.activeElement ? (field?.value ?? null) : null;
    }, null);
  }

  /** Writes into the message field, which has the focus, and sends it. */
  async say(text: string): Promise<void> {
    await until('the message field has the focus', async () => (await this.field()) !== null);
    await this.hands.type(text);
    await this.hands.press('Enter');
    await this.reads(text, '.message .text');
  }

  /** Presses a tool of the last message with this text. */
  async useTool(text: string, tool: string): Promise<void> {
    // The keyboard opens the menu in all browsers alike. Enter does nothing while the menu's code is still loading.
    await until('the menu is open', async () => {
      const isOpen = await this.hands.run((wanted) => {
        if (document.querySelector('dialog.popup[open]') !== null) return true;
        const rows = [...document.querySelectorAll<HTMLElement>('.message')];
        rows.findLast((row) => row.innerText.includes(wanted))?.focus();
        return false;
      }, text);
      if (!isOpen) await this.hands.press('Enter');
      return isOpen;
    });
    await this.use(tool);
  }
}

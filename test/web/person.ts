import type { Browser, BrowserContext, BrowserContextOptions, Page } from 'playwright-core';
import { formatAddress } from '../../src/config/address.ts';
import type { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { addSlowLink } from './slow-link.ts';
import { typeInto } from './typing.ts';

/**
 * What Chromium logs by itself when a connection fails. The last is for a line that is sent while its
 * connection closes, which the client sends again on the next one.
 */
const NETWORK_ERROR = /ERR_CONNECTION|WebSocket connection|Failed to load resource|already in CLOSING/;

/**
 * A user with the chat page open in Chromium. Collects the page's errors, so that tests can assert that there
 * were none. In the main tests, the page's replies are delayed (`slow-link.ts`).
 */
export class Person {
  readonly name: string;
  readonly page: Page;
  readonly #errors: string[];

  private constructor(name: string, page: Page, errors: string[]) {
    this.name = name;
    this.page = page;
    this.#errors = errors;
  }

  /** Opens a node's chat page in a new browser context, or in a new tab if `where` is a context. */
  static async open(
    cluster: RealCluster,
    node: string,
    name: string,
    where: Browser | BrowserContext,
    options: BrowserContextOptions = {},
  ): Promise<Person> {
    const context = 'newContext' in where ? await where.newContext(options) : where;
    const page = await context.newPage();
    await addSlowLink(page);
    const errors: string[] = [];
    page.on('pageerror', (error) => errors.push(String(error.stack)));
    page.on('console', (message) => {
      // Network errors are expected, because some tests kill nodes.
      const isNetworkError = NETWORK_ERROR.test(message.text());
      if (message.type() === 'error' && !isNetworkError) errors.push(message.text());
    });
    await page.goto(`http://${formatAddress(cluster.node(node).http)}/`);
    return new Person(name, page, errors);
  }

  /** The page's uncaught exceptions and console errors so far. */
  get errors(): readonly string[] {
    return this.#errors;
  }

  async createAccount(password = ''): Promise<void> {
    await typeInto(this.page.getByLabel('Name'), this.name);
    await typeInto(this.page.getByLabel('Password'), password);
    await this.page.getByRole('button', { name: 'Create account' }).click();
    // On a phone, the first room may hide the sidebar immediately.
    await this.page.locator('nav').waitFor({ state: 'attached' });
  }

  /** Opens a tab of the settings dialog. */
  async openSettings(section: string): Promise<void> {
    await this.page.getByRole('button', { name: /^Your account/ }).click();
    await this.page.getByRole('tab', { name: section }).click();
  }

  async signIn(): Promise<void> {
    await this.page.getByRole('button', { name: 'Sign in' }).first().click();
    await typeInto(this.page.getByLabel('Name'), this.name);
    await this.page.getByRole('button', { name: 'Sign in' }).last().click();
    // On a phone, the first room may hide the sidebar immediately.
    await this.page.locator('nav').waitFor({ state: 'attached' });
  }

  /** Opens the conversation with a user or room by changing the URL's fragment. */
  async openConversation(conversation: string): Promise<void> {
    await this.page.evaluate((hash) => {
      location.hash = hash;
    }, encodeURIComponent(conversation));
    await this.page.locator(`[data-conversation="${conversation}" i]`).waitFor();
  }

  async send(text: string): Promise<void> {
    await typeInto(this.page.getByRole('textbox', { name: /^Message to/ }), text);

    // On a phone, Enter begins a new line.
    const isPhone = await this.page.evaluate(() => matchMedia('(pointer: coarse)').matches);
    if (isPhone) await this.page.getByRole('button', { name: 'Send', exact: true }).tap();
    else await this.page.keyboard.press('Enter');
  }

  /** Sends the open dialog _Forward_ to the user's notes, which are their conversation with themselves. */
  async forwardToNotes(): Promise<void> {
    const dialog = this.page.getByRole('dialog', { name: 'Forward' });
    await typeInto(dialog.getByLabel('To a room or a person'), this.name);
    await dialog.locator('.targets label', { hasText: this.name }).first().click();
    await dialog.getByRole('button', { name: 'Forward', exact: true }).click();
    await this.page.locator(`[data-conversation="${this.name}" i]`).waitFor();
  }

  /** The rendered messages, oldest first, as `text` or `text (state)`. */
  async messages(): Promise<readonly string[]> {
    return this.page.locator('.message').evaluateAll((rows) =>
      rows.map((row) => {
        const state = row.querySelector('.state')?.getAttribute('title') ?? '';
        const text = row.querySelector('.text')?.textContent ?? '';
        return state === '' ? text : `${text} (${state.toLowerCase()})`;
      }),
    );
  }

  /** The page's connection state, such as `connected` or `moving`. */
  async connectionState(): Promise<string | null> {
    return this.page.locator('.link-line').getAttribute('data-link');
  }

  /** Waits until the open conversation has a message that begins with this text. */
  async untilShown(text: string): Promise<void> {
    await until(`${this.name} sees ${text}`, async () =>
      (await this.messages()).some((item) => item.startsWith(text)),
    );
  }

  /** Starts recording the page's connection states. Returns a function that reads the recording. */
  async recordConnectionStates(): Promise<() => Promise<readonly string[]>> {
    await this.page.evaluate(() => {
      const line = document.querySelector('.link-line');
      const seen: string[] = [];
      new MutationObserver(() => seen.push(line?.getAttribute('data-link') ?? '')).observe(line as Element, {
        attributeFilter: ['data-link'],
      });
      Object.assign(globalThis, { seen });
    });
    return () => this.page.evaluate(() => (globalThis as unknown as { seen: readonly string[] }).seen);
  }
}

import type { Browser, BrowserContext, BrowserContextOptions, Page } from 'playwright-core';
import { formatAddress } from '../../src/config/address.ts';
import type { RealCluster } from '../support/real-cluster.ts';

/** Somebody with a browser. What goes wrong in it is an error of the test. */
export class Person {
  readonly name: string;
  readonly page: Page;
  readonly #problems: string[];

  private constructor(name: string, page: Page, problems: string[]) {
    this.name = name;
    this.page = page;
    this.#problems = problems;
  }

  /** Opens the page of a node in a browser of its own, or in a further tab of `context`. */
  static async come(
    cluster: RealCluster,
    node: string,
    name: string,
    where: Browser | BrowserContext,
    options: BrowserContextOptions = {},
  ): Promise<Person> {
    const context = 'newContext' in where ? await where.newContext(options) : where;
    const page = await context.newPage();
    const problems: string[] = [];
    page.on('pageerror', (error) => problems.push(String(error.stack)));
    page.on('console', (message) => {
      // That a node does not answer is what some tests are about.
      const isOfNetwork = /ERR_CONNECTION|WebSocket connection|Failed to load resource/.test(message.text());
      if (message.type() === 'error' && !isOfNetwork) problems.push(message.text());
    });
    await page.goto(`http://${formatAddress(cluster.node(node).http)}/`);
    return new Person(name, page, problems);
  }

  /** Errors that the page has had. */
  get problems(): readonly string[] {
    return this.#problems;
  }

  async createAccount(password = ''): Promise<void> {
    await this.page.getByLabel('Name').fill(this.name);
    await this.page.getByLabel('Password').fill(password);
    await this.page.getByRole('button', { name: 'Create account' }).click();
    // On a phone, the first room may cover it at once.
    await this.page.locator('nav').waitFor({ state: 'attached' });
  }

  /** Opens a section of one's settings. */
  async settings(section: string): Promise<void> {
    await this.page.getByRole('button', { name: /^Your account/ }).click();
    await this.page.getByRole('tab', { name: section }).click();
  }

  async signIn(): Promise<void> {
    await this.page.getByRole('button', { name: 'Sign in' }).first().click();
    await this.page.getByLabel('Name').fill(this.name);
    await this.page.getByRole('button', { name: 'Sign in' }).last().click();
    // On a phone, the first room may cover it at once.
    await this.page.locator('nav').waitFor({ state: 'attached' });
  }

  /** Turns to a person or a room, by the address. */
  async turnTo(talk: string): Promise<void> {
    await this.page.evaluate((hash) => {
      location.hash = hash;
    }, encodeURIComponent(talk));
    await this.page.locator(`[data-talk="${talk}" i]`).waitFor();
  }

  async say(text: string): Promise<void> {
    await this.page.getByRole('textbox', { name: /^Message to/ }).fill(text);
    // On a phone, Enter begins a new line.
    const isPhone = await this.page.evaluate(() => matchMedia('(pointer: coarse)').matches);
    if (isPhone) await this.page.getByRole('button', { name: 'Send', exact: true }).tap();
    else await this.page.keyboard.press('Enter');
  }

  /** The messages that are drawn, oldest first, as `text` or `text (state)`. */
  async messages(): Promise<readonly string[]> {
    return this.page.locator('.message').evaluateAll((rows) =>
      rows.map((row) => {
        const state = row.querySelector('.state')?.getAttribute('title') ?? '';
        const text = row.querySelector('.text')?.textContent ?? '';
        return state === '' ? text : `${text} (${state.toLowerCase()})`;
      }),
    );
  }

  /** How the page stands to the cluster: `connected`, `moving`, … */
  async link(): Promise<string | null> {
    return this.page.locator('.link-line').getAttribute('data-link');
  }

  /** Writes down how the page stands to the cluster, once this has resolved. @returns what was written down so far. */
  async linkChanges(): Promise<() => Promise<readonly string[]>> {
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

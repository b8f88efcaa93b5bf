/*
 * Compares a page that has been open with one that is loaded now, and that one with the cluster. It looks at
 * the open page as it is, and then visits every place in both.
 */

import { expect } from 'vitest';
import { rawLine } from '../../../../src/client/request-lines.ts';
import { entriesOf } from '../../../../src/web/chat/model/activity.ts';
import { MAX_COUNTED, listedConversations, loadedLine } from '../../../../src/web/chat/model/conversation.ts';
import { mayPreview } from '../../../../src/web/chat/model/membership.ts';
import { isWithin } from '../../../../src/web/chat/model/reloading.ts';
import type { Browser } from './browser.ts';
import type { Cluster } from './cluster.ts';
import { Page } from './page.ts';
import type { Place } from './screen.ts';
import {
  activityOf,
  lineText,
  loadedLines,
  loadedRange,
  marksOf,
  rowsOf,
  sidebarOf,
  surroundingsOf,
} from './shown.ts';
import { Stored } from './stored.ts';

/** The page puts off some requests for up to this long. It is below the time in which it expects a reply. */
const PAUSE_MS = 5_000;
/** A page without traffic for one pause is at rest. One that has not been after this many never will. */
const MAX_PAUSES = 10;
/** A preview is read again at least this often. */
const PREVIEW_MS = 60_000;
/** More pages of history or Activity than a run has. */
const MAX_SCROLLS = 200;

const LOGIN_CODE = 'a-code-for-the-second-device';

/** Lets the pages do all that they will do unasked. */
export async function rest(browser: Browser): Promise<void> {
  await browser.exchange();
  for (let pauses = 0; pauses < MAX_PAUSES; pauses += 1) {
    await browser.waitForSocket();
    await browser.exchange();
    await browser.pass(PAUSE_MS);
    if (!(await browser.exchange())) return;
  }
  throw new Error('The page never comes to rest.');
}

/** Lets a preview poll until it has been loaded again. */
async function waitForPreview(browser: Browser): Promise<void> {
  for (let ms = 0; ms <= PREVIEW_MS; ms += PAUSE_MS) {
    await browser.pass(PAUSE_MS);
    await browser.exchange();
  }
}

/** Signs the user of the open page in on a new device. Null if the cluster has no room for that. */
export async function secondDevice(browser: Browser, open: Page): Promise<Page | null> {
  const fresh = await Page.load();
  void open.session.command(rawLine(`pass|${LOGIN_CODE}`));
  await browser.exchange();
  void fresh.session.loginWith(rawLine(`enter|${open.user}123|${LOGIN_CODE}`));
  await rest(browser);

  if (fresh.user !== '') return fresh;
  fresh.close();
  return null;
}

export class Comparison {
  /** Everything that was compared, for the test of coverage. */
  readonly compared: string[] = [];
  readonly #browser: Browser;
  readonly #open: Page;
  readonly #fresh: Page;
  readonly #stored: Stored;

  static async begin(cluster: Cluster, browser: Browser, open: Page): Promise<Comparison | null> {
    const fresh = await secondDevice(browser, open);
    return fresh && new Comparison(cluster, browser, open, fresh);
  }

  private constructor(cluster: Cluster, browser: Browser, open: Page, fresh: Page) {
    this.#browser = browser;
    this.#open = open;
    this.#fresh = fresh;
    this.#stored = new Stored(cluster, open.user);
  }

  async run(): Promise<void> {
    const start = this.#open.screen.place.value;
    expect(this.#open.screen.redirectsForEver, 'the address follows renames in a circle').toBe(false);

    this.#compareSidebars();
    await this.#visit(start);

    for (const { name } of listedConversations(this.#fresh.state))
      await this.#visit({ kind: 'conversation', name, thread: 0 });
    await this.#visit({ kind: 'activity' });
    await this.#visit({ kind: 'threads' });
    this.#compareSidebars();

    this.#open.screen.go(start);
    this.#fresh.close();
    await this.#browser.exchange();
  }

  #expectSame(what: string, shownBy: (page: Page) => readonly string[]): void {
    const shown = shownBy(this.#open);
    this.compared.push(...shown);
    expect(shown, `${what}: the open page (+) differs from a new one (-)`).toEqual(shownBy(this.#fresh));
  }

  #expectStored(what: string, shown: unknown, stored: unknown): void {
    expect(shown, `${what}: the page (+) differs from the cluster (-)`).toEqual(stored);
  }

  #compareSidebars(): void {
    // Exempt: unread replies below the entries of Activity that a page has loaded. No query counts them, so a
    // page looks for more only while its oldest entry is unread. The second comparison has loaded them all.
    const entriesFrom = Math.max(
      ...[this.#open, this.#fresh].map(({ state }) => state.activity?.downTo ?? 0),
    );
    this.#expectSame('the sidebar', (page) => sidebarOf(page, entriesFrom));

    const unread = listedConversations(this.#fresh.state).flatMap(({ name, unread: count }) =>
      count > 0 ? [[name, Math.min(count, MAX_COUNTED)] as const] : [],
    );
    this.#expectStored('unread counts', new Map(unread), this.#stored.unread());
  }

  async #visit(place: Place): Promise<void> {
    for (const page of [this.#open, this.#fresh]) page.screen.go(place);
    await this.#browser.exchange();

    if (place.kind === 'conversation') await this.#compareConversation(place.name, place.thread);
    else if (place.kind !== 'list') await this.#compareActivity(place.kind);
  }

  async #compareConversation(name: string, rootId: number): Promise<void> {
    const [open, fresh] = [this.#open, this.#fresh];
    this.#expectStored('the address', open.conversation, name);

    // Exempt: a room's former name at which the open page shows nothing, as after a reload. A new device
    // starts at the account's oldest unreceived message, so it may be pushed the rename, and follow it.
    const hasFollowed =
      this.#stored.isFormerName(name) && !this.#stored.isFormerName(fresh.conversation ?? name);
    if (hasFollowed && loadedLines(open).length === 0) return;

    // Exempt: a room that the user has not joined, and that was opened or renamed after the page had loaded
    // its list of rooms. Nodes tell only members. The page offers to join it, or previews it under its old
    // name.
    const isPreview = mayPreview(fresh.state, name);
    if (mayPreview(open.state, name)) await waitForPreview(this.#browser);
    const hasOldName = mayPreview(open.state, name) && this.#stored.isFormerName(name);
    if (hasOldName || (isPreview && !mayPreview(open.state, name))) return;

    // The open page may have loaded fewer lines, or an excerpt. It must have all in that range.
    await this.#scrollToBothEnds(fresh);
    const range = loadedRange(open);
    const rowsInRange = (page: Page) =>
      rowsOf(
        page,
        loadedLines(page).filter(({ id }) => isWithin(id, range)),
      );
    this.#expectSame(`the loaded lines of ${name}`, rowsInRange);
    if (range.last < Infinity) this.compared.push('an excerpt');

    await this.#scrollToBothEnds(open);
    const allRows = (page: Page) => rowsOf(page, loadedLines(page));
    this.#expectSame(`all lines of ${name}`, allRows);
    this.#expectSame(`the view of ${name}`, (page) => [...surroundingsOf(page), ...marksOf(page)]);
    if (isPreview || fresh.screen.open === null) return;

    const pins = fresh.screen.open.pins.map(({ id }) => id);
    this.#expectStored(`the lines of ${name}`, allRows(fresh), this.#stored.rows(name));
    this.#expectStored(`the pins of ${name}`, pins, this.#stored.pins(name));
    this.#compareThread(name, rootId);
  }

  #compareThread(name: string, rootId: number): void {
    const { state, screen } = this.#fresh;
    const root = loadedLine(state, name, rootId);
    if (root?.conversation !== name || root.isContinued) return;

    // In the cluster, each further file of the first message begins a thread of its own.
    const files = screen.thread.flatMap(({ id, isContinued }) => (isContinued ? id : []));
    const stored = new Set([rootId, ...files].flatMap((id) => this.#stored.thread(id)));
    // Exempt: the panel drops a purged reply at once, although the cluster may still have its empty line.
    for (const id of this.#stored.purgedInFlight(name)) stored.delete(id);

    // If the first message replies to one that is gone, the panel has the other replies to that one too.
    const listed = screen.thread.flatMap(({ id }) => (stored.has(id) || root.about === 0 ? id : []));
    this.#expectStored(
      `thread ${rootId}`,
      listed,
      [...stored].sort((a, b) => a - b),
    );
  }

  async #scrollToBothEnds(page: Page): Promise<void> {
    const name = page.conversation ?? '';
    for (let scrolls = 0; scrolls < MAX_SCROLLS; scrolls += 1) {
      const conversation = page.screen.open?.conversation;
      if (conversation === undefined || (conversation.excerpt === null && conversation.older === 'nothing'))
        return;
      expect(conversation.older, `${name} stays at "Loading"`).not.toBe('unknown');

      const { history } = page.session;
      void (conversation.excerpt === null ? history.loadOlder(name) : history.loadNewer(name));
      await this.#browser.exchange();
    }
    throw new Error(`The history of ${name} has no end.`);
  }

  async #compareActivity(view: 'activity' | 'threads'): Promise<void> {
    for (const { screen } of [this.#open, this.#fresh]) {
      for (let scrolls = 0; scrolls < MAX_SCROLLS && screen.activity?.loadOlder; scrolls += 1) {
        screen.activity.loadOlder();
        await this.#browser.exchange();
      }
    }
    this.#expectSame(view, activityOf);

    const { state, screen } = this.#fresh;
    const lines = screen.activity?.groups.flatMap((group) => group.lines) ?? [];
    const showsThreads = screen.activity?.filter === 'threads';
    if (showsThreads) this.compared.push('a list of threads');
    this.#expectStored(
      view,
      (showsThreads ? lines.sort((a, b) => b.id - a.id) : entriesOf(state)).map(lineText),
      this.#stored.activity(showsThreads ? 'threads' : 'entries').map(lineText),
    );
  }
}

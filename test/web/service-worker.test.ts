/* Tests the chat page's service worker, which caches the page for outages and handles notifications. */

import { readFileSync } from 'node:fs';
import { runInNewContext } from 'node:vm';
import { describe, expect, it, vi } from 'vitest';

const SOURCE = readFileSync(new URL('../../src/web/static/service-worker.js', import.meta.url), 'utf8');
const ORIGIN = 'http://localhost:8001';
/** The HTML of a chat page. The service worker recognizes it by the meta tag. */
const PAGE = '<meta name="conclave-nodes" content="[]" /><script src="/assets/chat-1.js"></script>';

/** 'nothing' means that the network request fails. */
type NetworkResponse = Response | 'nothing';
interface Tab {
  readonly id: string;
  readonly url: string;
}

interface Shown {
  readonly title: string;
  readonly body: string;
  readonly tag: string;
  readonly silent?: boolean;
  readonly data: object;
}

/** Runs the service worker against a fake cache, network and set of tabs. `actions` records its effects. */
class FakeBrowser {
  readonly cached = new Map<string, Response>();
  readonly actions: string[] = [];
  networkResponse: NetworkResponse = 'nothing';
  tabs: readonly Tab[] = [];
  hasMoved = false;
  /** False for Safari. */
  replacesByTag = true;
  notifications: readonly Shown[] = [];
  readonly timeout = vi.fn();
  readonly #listeners = new Map<string, (event: object) => void>();

  constructor() {
    const address = (request: string | { readonly url: string }): string =>
      new URL(typeof request === 'string' ? request : request.url, ORIGIN).href;
    const cache = {
      match: async (request: string) => this.cached.get(address(request))?.clone(),
      put: async (request: string, response: Response) => void this.cached.set(address(request), response),
      delete: async (request: string) => this.cached.delete(address(request)),
      keys: async () => [...this.cached.keys()].map((url) => ({ url })),
    };
    const self = {
      location: new URL(ORIGIN),
      addEventListener: (name: string, listener: (event: object) => void) =>
        this.#listeners.set(name, listener),
      registration: {
        showNotification: async (title: string, options: Omit<Shown, 'title'>) => {
          this.actions.push(`shows ${title} ${JSON.stringify(options.data)}`);
          const others = this.notifications.filter(({ tag }) => !this.replacesByTag || tag !== options.tag);
          this.notifications = [...others, { ...options, title }];
        },
        getNotifications: async ({ tag }: Pick<Shown, 'tag'>) =>
          this.notifications
            .filter((it) => it.tag === tag)
            .map((it) => ({ ...it, close: () => this.#close(it) })),
      },
      clients: {
        matchAll: async () =>
          this.tabs.map((tab) => ({
            ...tab,
            postMessage: ({
              kind,
              address: url = '',
            }: {
              readonly kind: string;
              readonly address?: string;
            }) => void this.actions.push(`${tab.id} ${kind}s ${url}`.trim()),
            focus: async () => void this.actions.push(`${tab.id} comes to the front`),
          })),
        openWindow: async (url: string) => void this.actions.push(`a new tab shows ${url}`),
      },
    };
    const fetch = async (): Promise<Response> => {
      if (this.networkResponse === 'nothing') throw new TypeError('Failed to fetch');
      return this.networkResponse.clone();
    };
    const caches = { open: async () => cache, has: async () => this.hasMoved };
    const AbortSignal = { timeout: this.timeout };
    runInNewContext(SOURCE, { self, caches, fetch, Request, URL, AbortSignal, Promise });
  }

  /** A browser that replaces notifications also finds the one to close by its tag. */
  #close(closed: Shown): void {
    this.notifications = this.notifications.filter((it) =>
      this.replacesByTag ? it.tag !== closed.tag : it !== closed,
    );
  }

  /** Dispatches an event to the service worker, and waits until it is handled. */
  async dispatch(name: string, event: object): Promise<void> {
    let done: unknown;
    this.#listeners.get(name)?.({ ...event, waitUntil: (promise: unknown) => (done = promise) });
    await done;
  }

  /** Fetches the path through the service worker, and returns the body. A script has the `mode` 'cors'. */
  async open(path: string, mode = 'navigate'): Promise<string> {
    let response: Promise<Response> | undefined;
    this.#listeners.get('fetch')?.({
      request: { method: 'GET', url: ORIGIN + path, mode },
      respondWith: (promise: Promise<Response>) => (response = promise),
    });
    return (await response)?.text() ?? '';
  }

  async clickNotification(data: object | string): Promise<readonly string[]> {
    await this.dispatch('notificationclick', {
      notification: { data, close: () => this.actions.push('the notification closes') },
    });
    return this.actions;
  }
}

const html = (text: string, status = 200): Response =>
  new Response(text, { status, headers: { 'content-type': 'text/html; charset=utf-8' } });

it.each([
  ['the server is dead', 'nothing'],
  ['a proxy answers for a dead server', html('Bad gateway', 502)],
] as const)('serves the cached page when %s', async (_when, answer) => {
  const browser = new FakeBrowser();
  browser.networkResponse = html(PAGE);
  expect(await browser.open('/')).toBe(PAGE);
  browser.networkResponse = answer;
  expect(await browser.open('/')).toBe(PAGE);
});

it('waits only briefly for a server that the page has left', async () => {
  const browser = new FakeBrowser();
  browser.networkResponse = html(PAGE);
  await browser.open('/');

  await browser.open('/');
  browser.hasMoved = true;
  await browser.open('/');
  expect(browser.timeout.mock.calls).toEqual([[3_000], [300]]);
});

it('caches the page and its assets when a page asks for that on its first visit', async () => {
  const browser = new FakeBrowser();
  browser.networkResponse = new Response(PAGE);
  const addresses = ['/assets/chat-1.js', '/files/private'].map((path) => ORIGIN + path);
  await browser.dispatch('message', { data: { kind: 'cache', addresses } });
  expect([...browser.cached.keys()]).toEqual([`${ORIGIN}/assets/chat-1.js`, `${ORIGIN}/`]);

  browser.networkResponse = 'nothing';
  expect(await browser.open('/')).toBe(PAGE);
});

it("passes on a proxy's login page or a captive portal, but caches neither", async () => {
  const browser = new FakeBrowser();
  browser.networkResponse = html(PAGE);
  await browser.open('/');

  browser.networkResponse = html('Sign in to the proxy', 401);
  expect(await browser.open('/')).toBe('Sign in to the proxy');
  browser.networkResponse = html('Welcome to the hotel');
  expect(await browser.open('/')).toBe('Welcome to the hotel');
  expect(await browser.open('/assets/chat-1.js', 'cors')).toBe('Welcome to the hotel');

  // Offline, the cache has the real page, and nothing under the script's address.
  browser.networkResponse = 'nothing';
  expect(await browser.open('/')).toBe(PAGE);
  await expect(browser.open('/assets/chat-1.js', 'cors')).rejects.toThrow('Failed to fetch');
});

it('limits the cache to 40 files, and keeps those that the cached page uses', async () => {
  const browser = new FakeBrowser();
  for (let file = 1; file <= 100; file += 1) {
    browser.networkResponse = new Response('', { headers: { 'content-type': 'text/javascript' } });
    await browser.open(`/assets/chat-${file}.js`, 'cors');
    browser.networkResponse = html(PAGE);
    await browser.open('/');
  }

  // The page uses chat-1.js, which is the oldest of the files.
  expect(browser.cached.size).toBe(40);
  expect([...browser.cached.keys()]).toContain(`${ORIGIN}/assets/chat-1.js`);
});

/** The data of a notification: the URL of its message, and the ID of the tab that requested it. */
const NOTIFICATION_DATA = { address: '/#ann/17', client: 'b' };
const tab = (id: string, path = '/'): Tab => ({ id, url: ORIGIN + path });

it.each([
  ['the tab that requested it', [tab('a'), tab('b', '/#ben')], ['b shows /#ann/17', 'b comes to the front']],
  [
    'another chat tab, if the original is closed',
    [tab('x', '/cluster'), tab('a')],
    ['a shows /#ann/17', 'a comes to the front'],
  ],
  ['a new tab, if no chat tab is open', [tab('x', '/cluster')], ['a new tab shows /#ann/17']],
])('a click on a notification opens its message in %s', async (_where, tabs, actions) => {
  const browser = new FakeBrowser();
  browser.tabs = tabs;
  expect(await browser.clickNotification(NOTIFICATION_DATA)).toEqual(['the notification closes', ...actions]);
});

it("shows a notification that a tab requests, and records the tab's ID in it", async () => {
  const browser = new FakeBrowser();
  const data = { kind: 'tell', title: 'ann', options: { data: { address: '/#ann/17' } } };
  await browser.dispatch('message', { data, source: { id: 'b' } });
  // A malformed message is ignored.
  await browser.dispatch('message', { data: null });
  expect(browser.actions).toEqual([`shows ann ${JSON.stringify(NOTIFICATION_DATA)}`]);
});

describe.each([
  ['replaces notifications by tag', true],
  ['stacks them, like Safari', false],
])('a message has one notification in a browser that %s', (_, replacesByTag) => {
  const createBrowser = () => Object.assign(new FakeBrowser(), { replacesByTag });
  const request = (browser: FakeBrowser, body: string, tag = 'conclave-17') =>
    browser.dispatch('message', { data: { kind: 'tell', title: 'ben', options: { body, tag, data: {} } } });

  it('if two tabs request it', async () => {
    const browser = createBrowser();
    await request(browser, 'hi');
    await request(browser, 'hi');
    expect(browser.actions).toHaveLength(1);
  });

  it('after an edit', async () => {
    const browser = createBrowser();
    await request(browser, 'other', 'conclave-16');
    await request(browser, 'hi');
    await request(browser, 'hello');
    expect(browser.notifications.map(({ body }) => body)).toEqual(['other', 'hello']);
  });

  it('after repeated pushes, each of which is shown, and only the first aloud', async () => {
    const browser = createBrowser();
    const notice = { account: 'ann', conversation: 'ben', from: 'ben', id: 17, text: 'hi' };
    await browser.dispatch('push', { data: { json: () => notice } });
    expect(browser.notifications[0]?.silent).not.toBe(true);

    await browser.dispatch('push', { data: { json: () => notice } });
    expect(browser.actions).toHaveLength(2);
    expect(browser.notifications).toMatchObject([{ body: 'hi', silent: true }]);
  });
});

it("shows a room's display name in a push notification, and links to its real name", async () => {
  const browser = new FakeBrowser();
  const notice = { account: 'ann', conversation: '#buro', room: '#Büro', from: 'ben', id: 17, text: 'hi' };
  await browser.dispatch('push', { data: { json: () => notice } });
  expect(browser.actions).toEqual([expect.stringMatching(/^shows ben in #Büro .*"\/#%23buro\/17"/)]);
});

it('has an open tab renew an expired push subscription, or else notifies the user', async () => {
  const browser = new FakeBrowser();
  browser.tabs = [tab('x', '/cluster'), tab('a')];
  await browser.dispatch('pushsubscriptionchange', {});
  browser.tabs = [];
  await browser.dispatch('pushsubscriptionchange', {});
  expect(browser.actions).toEqual(['a renews', 'shows Open Conclave to renew notifications {"address":"/"}']);
});

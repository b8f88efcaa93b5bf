/*
 * The chat page's service worker. It caches the page, so that the page opens while its server is down and can
 * connect to another one. It also shows notifications, and opens their messages. Browsers run service workers
 * only for pages from HTTPS or localhost.
 */
const CACHE = 'conclave';
/** How long to wait for the server before the cached page is shown. */
const TIMEOUT_MS = 3_000;
/** How long to wait while the page uses another server, which it marks with the cache `conclave-moved`. */
const MOVED_TIMEOUT_MS = 300;
/** Beyond this many cached files, those of earlier versions of the page are deleted. */
const MAX_FILES = 40;

self.addEventListener('install', () => self.skipWaiting());
self.addEventListener('activate', (event) => event.waitUntil(self.clients.claim()));

self.addEventListener('fetch', (event) => {
  const { request } = event;
  const { origin, pathname } = new URL(request.url);
  if (request.method !== 'GET' || origin !== self.location.origin) return;
  if (pathname.startsWith('/assets/')) event.respondWith(cacheFirst(request));
  else if (request.mode === 'navigate' && pathname === '/') event.respondWith(networkFirst(request));
});

/**
 * Shows a notification under a lock, which pages also take to list notifications. Chromium loses track of a
 * notification that is being shown during `getNotifications`. It then stays on the screen, and no script can
 * close it.
 */
const notify = (title, options, cause) => {
  const show = () => replaceNotification(title, options, cause);
  const { locks } = self.navigator ?? {};
  return locks === undefined ? show() : locks.request('conclave-notifications', show);
};

/**
 * Shows a notification in place of those with its tag. Safari replaces none by itself (WebKit bug 258922),
 * and refuses to close one in its first 30 seconds, so it can still show two.
 */
async function replaceNotification(title, options, cause) {
  const withTag = () => self.registration.getNotifications({ tag: options.tag }).catch(() => []);
  const earlier = await withTag();
  const isFirst = earlier.length === 0;

  // Every push must show a notification, or Safari ends the subscription.
  const isShown = earlier.some((it) => it.title === title && it.body === options.body);
  if (isShown && cause !== 'push') return;
  await self.registration.showNotification(title, isFirst ? options : { ...options, silent: true });

  // In a browser that has replaced the earlier one, closing that could close the new one.
  if (isFirst || (await withTag()).length <= 1) return;
  for (const notification of earlier) notification.close();
}

/**
 * Handles a tab's message. One of the kind `tell` requests a notification, which outlives the tab, and
 * records the tab's ID for a later click.
 */
self.addEventListener('message', (event) => {
  const { kind, title, options, addresses } = event.data ?? {};
  if (kind === 'cache') event.waitUntil(cacheFirstVisit(addresses));
  if (kind !== 'tell') return;

  const data = { ...options.data, client: event.source?.id };
  event.waitUntil(notify(title, { ...options, data }, 'tab'));
});

/** The default texts of notifications. The page stores their translations in the cache `conclave-words`. */
const ENGLISH = {
  aMessage: 'A new message',
  openOnce: 'Open Conclave to renew notifications',
  openOnceWhy: 'Your browser has stopped notifications. They resume when you open the page.',
  saidIn: '{name} in {room}',
};

async function loadTexts() {
  const cached = await (await caches.open('conclave-words')).match('/words');
  return cached === undefined ? ENGLISH : { ...ENGLISH, ...(await cached.json()) };
}

/**
 * Handles a push for a message that no page has shown. A page's notification for the same message has the
 * same tag, so this one replaces it.
 */
self.addEventListener('push', (event) => event.waitUntil(onPush(event)));

async function onPush(event) {
  const { aMessage, saidIn } = await loadTexts();
  const { account = '', conversation = '', from = '', id = 0, text = '', room } = event.data?.json() ?? {};
  const address = `/#${encodeURIComponent(conversation)}/${id}`;
  const options = {
    body: text === '' ? aMessage : text,
    tag: `conclave-${id}`,
    icon: '/icon-192.png',
    data: { account: account.toLowerCase(), conversation, id, address },
  };
  const placeholders = { name: from, room: room ?? conversation };
  const title = conversation.startsWith('#')
    ? saidIn.replace(/\{(\w+)\}/g, (_, key) => placeholders[key])
    : from;
  await notify(title, options, 'push');
}

/**
 * The browser has ended the push subscription. Only a page knows the account, and can register a new
 * subscription with the cluster.
 */
self.addEventListener('pushsubscriptionchange', (event) => event.waitUntil(requestRenewal()));

async function requestRenewal() {
  const tabs = await chatTabs();
  for (const tab of tabs) tab.postMessage({ kind: 'renew' });
  if (tabs.length > 0) return;
  const { openOnce, openOnceWhy } = await loadTexts();
  await notify(openOnce, {
    body: openOnceWhy,
    tag: 'conclave-renew',
    icon: '/icon-192.png',
    data: { address: '/' },
  });
}

self.addEventListener('notificationclick', (event) => {
  event.notification.close();
  event.waitUntil(openMessage(event.notification.data ?? {}));
});

/**
 * Opens a message in the tab that requested its notification, or else in another open tab, or else in a new
 * one.
 */
async function openMessage({ address = '/', client }) {
  const tabs = await chatTabs();
  const tab = tabs.find(({ id }) => id === client) ?? tabs[0];
  if (tab === undefined) return self.clients.openWindow(address);
  tab.postMessage({ kind: 'show', address });
  return tab.focus();
}

/** Returns the open tabs of the chat page. */
async function chatTabs() {
  const tabs = await self.clients.matchAll({ type: 'window', includeUncontrolled: true });
  return tabs.filter(({ url }) => new URL(url).pathname === '/');
}

/**
 * On a first visit, the page loads before this worker runs. It then lists the files that it has loaded, in a
 * message of the kind `cache`.
 */
async function cacheFirstVisit(addresses) {
  const assets = addresses.filter((address) => address.startsWith(`${self.location.origin}/assets/`));
  await Promise.all(assets.map((address) => cacheFirst(new Request(address))));

  // The page comes last, because it is of no use without its assets.
  await fetchAndCache(await caches.open(CACHE), new Request(`${self.location.origin}/`));
}

/** Serves an asset. A cached copy is never stale, because an asset's name changes with its content. */
async function cacheFirst(request) {
  const cache = await caches.open(CACHE);
  return (await cache.match(request)) ?? fetchAndCache(cache, request);
}

/** Serves the page from the server, or from the cache if the server is down. */
async function networkFirst(request) {
  const cache = await caches.open(CACHE);
  const cached = await cache.match('/');
  if (cached === undefined) return fetchAndCache(cache, request);

  const timeoutMs = (await caches.has('conclave-moved')) ? MOVED_TIMEOUT_MS : TIMEOUT_MS;
  try {
    const response = await fetchAndCache(cache, request, AbortSignal.timeout(timeoutMs));
    // A 5xx status may come from a proxy whose server is down. The user must see other responses, such as a
    // password prompt.
    return response.status >= 500 ? cached : response;
  } catch {
    return cached;
  }
}

const isPage = (request) => new URL(request.url).pathname === '/';

/** Fetches a file, and caches it if it is valid. */
async function fetchAndCache(cache, request, signal) {
  const response = await fetch(request, { signal });
  if (!response.ok || !(await isFromConclave(request, response.clone()))) return response;
  await cache.put(isPage(request) ? '/' : request, response.clone());
  await deleteOldFiles(cache);
  return response;
}

/** Whether a response comes from Conclave. A captive portal answers every request with its own page. */
async function isFromConclave(request, response) {
  if (isPage(request)) return (await response.text()).includes('name="conclave-nodes"');
  return !/html/.test(response.headers.get('content-type') ?? '');
}

/** Deletes the oldest files beyond `MAX_FILES`, except those that the cached page refers to. */
async function deleteOldFiles(cache) {
  const files = await cache.keys();
  if (files.length <= MAX_FILES) return;
  const page = await (await cache.match('/'))?.text();
  const unused = files.filter(({ url }) => page?.includes(new URL(url).pathname) !== true);
  await Promise.all(unused.slice(0, files.length - MAX_FILES).map((file) => cache.delete(file)));
}

/*
 * Keeps the page where it was loaded from: it opens although that server is dead, and then finds another one. And it shows notifications, and leads from
 * them to the message. Browsers run this only for pages that came by HTTPS, or from their own machine.
 */
const CACHE = 'conclave';
/** A server that is silent for so long is taken for dead, if there is a page to show instead. */
const TIMEOUT_MS = 3_000;
/** Files of earlier pages go when there are more than this. */
const MAX_FILES = 40;

self.addEventListener('install', () => self.skipWaiting());
self.addEventListener('activate', (event) => event.waitUntil(self.clients.claim()));

self.addEventListener('fetch', (event) => {
  const { request } = event;
  const { origin, pathname } = new URL(request.url);
  if (request.method !== 'GET' || origin !== self.location.origin) return;
  if (pathname.startsWith('/assets/')) event.respondWith(keptOrLoaded(request));
  else if (request.mode === 'navigate' && pathname === '/') event.respondWith(loadedOrKept(request));
});

/**
 * Chromium forgets a notification if somebody asks for all of them while it is being shown: it stays on the screen, and nobody can take it away. So pages
 * ask with this lock, too.
 */
const notify = (title, options) => {
  const show = () => self.registration.showNotification(title, options);
  const { locks } = self.navigator ?? {};
  return locks === undefined ? show() : locks.request('conclave-notifications', show);
};

/** A tab wants a notification shown. It stays when the tab is closed, and knows which one it was. */
self.addEventListener('message', (event) => {
  const { kind, title, options } = event.data ?? {};
  if (kind !== 'tell') return;
  const data = { ...options.data, client: event.source?.id };
  event.waitUntil(notify(title, { ...options, data }));
});

/** What is said without a page. A page leaves it here in the reader's language. */
const ENGLISH = {
  aMessage: 'A new message',
  openOnce: 'Open Conclave to renew notifications',
  openOnceWhy: 'Your browser has stopped notifications. They resume when you open the page.',
  saidIn: '{name} in {room}',
};

async function words() {
  const kept = await (await caches.open('conclave-words')).match('/words');
  return kept === undefined ? ENGLISH : { ...ENGLISH, ...(await kept.json()) };
}

/** The cluster tells of a message, because no page has shown it. One that a page tells of, too, has the same tag. */
self.addEventListener('push', (event) => event.waitUntil(tell(event)));

async function tell(event) {
  const { aMessage, saidIn } = await words();
  const { account = '', conversation = '', from = '', id = 0, text = '', room } = event.data?.json() ?? {};
  const address = `/#${encodeURIComponent(conversation)}/${id}`;
  const notice = {
    body: text === '' ? aMessage : text,
    tag: `conclave-${id}`,
    icon: '/icon-192.png',
    data: { account: account.toLowerCase(), conversation, id, address },
  };
  const places = { name: from, room: room ?? conversation };
  const title = conversation.startsWith('#') ? saidIn.replace(/\{(\w+)\}/g, (_, it) => places[it]) : from;
  await notify(title, notice);
}

/** The browser has ended its subscription. Only a page knows whose it was, and can tell the cluster of the next one. */
self.addEventListener('pushsubscriptionchange', (event) => event.waitUntil(renew()));

async function renew() {
  const tabs = await chats();
  for (const tab of tabs) tab.postMessage({ kind: 'renew' });
  if (tabs.length > 0) return;
  const { openOnce, openOnceWhy } = await words();
  await notify(openOnce, {
    body: openOnceWhy,
    tag: 'conclave-renew',
    icon: '/icon-192.png',
    data: { address: '/' },
  });
}

self.addEventListener('notificationclick', (event) => {
  event.notification.close();
  event.waitUntil(show(event.notification.data ?? {}));
});

/** Shows a message in the tab that told of it, else in another one that is open, else in a new one. */
async function show({ address = '/', client }) {
  const tabs = await chats();
  const tab = tabs.find(({ id }) => id === client) ?? tabs[0];
  if (tab === undefined) return self.clients.openWindow(address);
  tab.postMessage({ kind: 'show', address });
  return tab.focus();
}

async function chats() {
  const tabs = await self.clients.matchAll({ type: 'window', includeUncontrolled: true });
  return tabs.filter(({ url }) => new URL(url).pathname === '/');
}

/** The name of such a file changes with its contents. */
async function keptOrLoaded(request) {
  const cache = await caches.open(CACHE);
  return (await cache.match(request)) ?? load(cache, request);
}

async function loadedOrKept(request) {
  const cache = await caches.open(CACHE);
  const kept = await cache.match('/');
  if (kept === undefined) return load(cache, request);
  try {
    const response = await load(cache, request, AbortSignal.timeout(TIMEOUT_MS));
    // A proxy speaks for a server that it does not reach. Everything else is for the reader: it may ask for a password.
    return response.status >= 500 ? kept : response;
  } catch {
    return kept;
  }
}

async function load(cache, request, signal) {
  const response = await fetch(request, { signal });
  if (!response.ok || !(await isOurs(request, response.clone()))) return response;
  await cache.put(request.mode === 'navigate' ? '/' : request, response.clone());
  await forgetOldFiles(cache);
  return response;
}

/** A network that wants people to sign in first answers everything with its own page. */
async function isOurs(request, response) {
  if (request.mode === 'navigate') return (await response.text()).includes('name="conclave-nodes"');
  return !/html/.test(response.headers.get('content-type') ?? '');
}

/** The page that is kept needs its files, however old they are. */
async function forgetOldFiles(cache) {
  const files = await cache.keys();
  if (files.length <= MAX_FILES) return;
  const page = await (await cache.match('/'))?.text();
  const unused = files.filter(({ url }) => page?.includes(new URL(url).pathname) !== true);
  await Promise.all(unused.slice(0, files.length - MAX_FILES).map((file) => cache.delete(file)));
}

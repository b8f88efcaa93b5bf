/* A client ID is the secret of a login. A copy of a browser's IDs must get no later login. */

import type { Browser, BrowserContext, WebSocketRoute } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import {
  button,
  clientIdsOf,
  freeze,
  hasLogin,
  signOut,
  signOutOthers,
  untilSignInScreen,
} from './logins.ts';
import { Person } from './person.ts';
import { typeInto } from './typing.ts';

const PASSWORD = 'plum harbour 7';

let browser: Browser;
let cluster: RealCluster;
let users = 0;
const tabs: Person[] = [];

beforeAll(async () => {
  [browser, cluster] = await Promise.all([
    startChromium(),
    RealCluster.launch({ nodes: 1, limits: { clientsPerAccount: 7 } }),
  ]);
  await ask('1|host');
});
afterEach(async () => {
  await Promise.all(browser.contexts().map((it) => it.close()));
  expect(tabs.splice(0).flatMap(({ errors }) => errors)).toEqual([]);
});
afterAll(() => Promise.all([browser?.close(), cluster?.remove()]));

/** Sends these lines on a new connection, and returns the reply to the last one. */
async function ask(...lines: string[]): Promise<string> {
  const client = await cluster.connect('n1');
  client.write(lines.map((line, at) => `#${at + 1}|${line}\n`).join(''));

  const [tag, reply] = [`#${lines.length}|`, [] as string[]];
  while (!/^[a-z]/.test(reply.at(-1) ?? '')) {
    const line = await client.nextLine();
    if (line.startsWith(tag)) reply.push(line.slice(tag.length));
  }
  client.destroy();
  return reply.join('\n');
}

async function openPage(name = `user${++users}`, context?: BrowserContext): Promise<Person> {
  const where = context ?? (await browser.newContext({ serviceWorkers: 'block' }));
  tabs.push(await Person.open(cluster, 'n1', name, where));
  return tabs.at(-1)!;
}

const roomOf = ({ name }: Person) => `#of-${name}`;

/** Creates a user who shares a room with the account `host`. */
async function createUser(): Promise<Person> {
  const user = await openPage();
  await user.createAccount();
  await ask('0|host123', `create|${roomOf(user)}`, `add|${roomOf(user)}|${user.name}`);
  await user.openConversation(roomOf(user));
  return user;
}

async function openTab(user: Person): Promise<Person> {
  const tab = await openPage(user.name, user.page.context());
  await tab.openConversation(roomOf(user));
  return tab;
}

const post = (user: Person, text: string) => ask('0|host123', `3|${roomOf(user)}|${text}`);

async function storedTexts(user: Person): Promise<string[]> {
  const history = await ask('0|host123', `history|${roomOf(user)}`);
  return [...history.matchAll(/\|text\|0\|(.*)/g)].map(([, text]) => text!);
}

async function expectUseless(ids: readonly string[]): Promise<void> {
  expect(ids).not.toEqual([]);
  for (const id of ids) expect(await hasLogin(cluster, id)).toBe(false);
}

/** Reloads a tab with a link on which the test can lose requests or replies. */
async function addLossyLink(tab: Person) {
  const sockets: WebSocketRoute[] = [];
  const link = {
    loses: 'nothing' as 'nothing' | 'replies' | 'all',
    async repair() {
      link.loses = 'nothing';
      for (const socket of sockets.splice(0)) await socket.close();
    },
    /** From this text on, the node gets what the page sends, but the page gets nothing. */
    goesDeafAt: '\0',
  };
  await tab.page.routeWebSocket('**/pipe', (socket) => {
    const node = socket.connectToServer();
    sockets.push(socket, node);
    socket.onMessage((text) => {
      if (text.includes(link.goesDeafAt)) Object.assign(link, { loses: 'replies', goesDeafAt: '\0' });
      if (link.loses !== 'all') node.send(text);
    });
    node.onMessage((text) => link.loses === 'nothing' && socket.send(text));
  });
  await tab.page.reload();
  await tab.openConversation(roomOf(tab));
  return link;
}

/** Opens a tab with two unanswered messages, of which the first is stored. */
async function openTabInDoubt(user: Person) {
  const tab = await openTab(user);
  const link = await addLossyLink(tab);
  link.goesDeafAt = '|stored';
  await tab.send('stored');
  await user.untilShown('stored');

  link.loses = 'all';
  for (const text of ['second', 'third']) await tab.send(text);
  await tab.untilShown('third');
  return { tab, link };
}

async function submitPassword(user: Person, current: string): Promise<void> {
  await user.openSettings('Account');
  await user.page.locator('summary', { hasText: 'Change your password' }).click();
  await typeInto(user.page.getByLabel('Current password').first(), current);
  await typeInto(user.page.getByLabel('New password'), PASSWORD);
  await user.page.keyboard.press('Enter');
}

describe('a sign-in on the page', () => {
  const FORMS: Record<string, (user: Person) => Promise<void>> = {
    'a new account': (user) => user.createAccount(),
    async 'an existing account'(user) {
      await ask(`1|${user.name}`);
      await user.signIn();
    },
    async 'a one-time password'(user) {
      await ask(`1|${user.name}`);
      const stdout = await conclave(cluster, 'users', 'reset-password', user.name);
      await button(user, 'Sign in').first().click();
      await typeInto(user.page.getByLabel('Name'), user.name);
      await typeInto(user.page.getByLabel('Password'), /\w{4,}(?:-\w{4,}){2,}/.exec(stdout)![0]);
      await user.page.keyboard.press('Enter');
      await typeInto(user.page.getByLabel('New password'), PASSWORD);
      await user.page.keyboard.press('Enter');
      await user.page.locator('nav').waitFor();
    },
  };

  it.each(Object.keys(FORMS))('with %s does not use the ID of the sign-in screen', async (form) => {
    const user = await openPage();
    await untilSignInScreen(user);
    const copied = await clientIdsOf(user);

    await FORMS[form]!(user);
    await expectUseless(copied);
    expect(await hasLogin(cluster, (await clientIdsOf(user))[0]!)).toBe(true);
  });

  it("uses neither the ID nor the unsent messages of a banned user, also with another tab's login", async () => {
    const lee = await createUser();
    const { tab, link } = await openTabInDoubt(lee);
    const copied = await clientIdsOf(lee);
    await conclave(cluster, 'users', 'ban', lee.name);

    await button(lee, 'Sign in').first().click();
    await typeInto(lee.page.getByLabel('Name'), 'host');
    await lee.page.keyboard.press('Enter');
    await lee.page.locator('nav').waitFor();
    await link.repair();
    await untilSignInScreen(tab);
    await tab.page.reload();
    await tab.page.getByRole('button', { name: /^Your account.*host/ }).waitFor();

    await expectUseless(copied);
    expect(await storedTexts(lee)).toEqual(['stored']);
  });
});

const ENDINGS: Record<string, (user: Person) => Promise<void>> = {
  async 'a password change'(user) {
    await submitPassword(user, '');
    await user.page.getByText('Your password was changed.').waitFor();
    await user.page.keyboard.press('Escape');
  },
  async 'signing out other devices'(user) {
    await signOutOthers(user);
    await user.page.getByText('Your other devices are signed out.').waitFor();
    await user.page.keyboard.press('Escape');
  },
};

describe.each(Object.entries(ENDINGS))('%s', (_name, endOthers) => {
  it('spares no ID, and keeps open, frozen and new tabs signed in', async () => {
    const user = await createUser();
    const [open, frozen, closed] = [await openTab(user), await openTab(user), await openTab(user)];
    await closed.page.goto('about:blank');
    const copied = await clientIdsOf(user);
    const thaw = await freeze(frozen);

    await endOthers(user);
    await post(user, 'meanwhile');
    await open.untilShown('meanwhile');
    await user.untilShown('meanwhile');

    // The frozen tab needs no other tab to be open.
    for (const tab of [user, open]) await tab.page.goto('about:blank');
    await thaw();
    await frozen.untilShown('meanwhile');
    await frozen.send('thawed');
    await (await openTab(user)).untilShown('thawed');
    await expectUseless(copied);
  });

  it('keeps a tab signed in that gets the logout before its storage has the successor', async () => {
    const user = await createUser();
    const lagging = await openTab(user);

    // Successors are hidden until the logout, which is the first lookup that no storage event causes.
    await lagging.page.evaluate(() => {
      const getItem = localStorage.getItem.bind(localStorage);
      let isLagging = true;
      Storage.prototype.getItem = (key) => {
        if (!isLagging || !key.endsWith('.next')) return getItem(key);
        if (globalThis.event?.type !== 'storage') setTimeout(() => (isLagging = false));
        return null;
      };
    });

    // The other tab closes first, or a signed-out tab would get a new login from it.
    const thaw = await freeze(lagging);
    await endOthers(user);
    await user.page.goto('about:blank');
    await post(user, 'meanwhile');
    await thaw();

    const outcome = lagging.page.getByText(/^meanwhile$|^New account$/).first();
    expect(await outcome.textContent()).toBe('meanwhile');
  });

  it.each(['stays open', 'is closed'])(
    'stores the unanswered messages of a tab that %s once',
    async (fate) => {
      const user = await createUser();
      const { tab, link } = await openTabInDoubt(user);

      await endOthers(user);
      if (fate === 'stays open') await link.repair();
      else {
        tab.page.on('dialog', (dialog) => void dialog.accept());
        await tab.page.goto('about:blank');
      }

      const texts = ['stored', 'second', 'third'];
      await expect.poll(() => storedTexts(user)).toEqual(texts);
      const shown = async () =>
        (await (fate === 'stays open' ? tab : user).messages()).map((it) => it.replace(' (sent)', ''));
      await expect.poll(shown).toEqual(texts);
    },
  );
});

describe("a tab's next ID", () => {
  const endOthers = ENDINGS['signing out other devices']!;

  it('does not resend a message whose old ID the cluster has forgotten', async () => {
    const user = await createUser();
    const [own] = await clientIdsOf(user);
    const { tab, link } = await openTabInDoubt(user);
    const old = (await clientIdsOf(user)).filter((id) => id !== own);

    // That closes the old ID's connection, and idle clients are evicted first.
    await hasLogin(cluster, old[0]!);
    for (let n = 0; n < 7; n += 1) await ask(`hello|${`${n}`.repeat(22)}|1|device`, `0|${user.name}123`);
    await endOthers(user);
    await link.repair();

    await tab.page.getByText('It may have been delivered.').waitFor();
    await expect.poll(() => storedTexts(user)).toEqual(['stored', 'second', 'third']);
  });

  it('ends with a sign-out, although its tab has not taken it yet', async () => {
    const user = await createUser();
    const frozen = await openTab(user);
    const thaw = await freeze(frozen);
    await endOthers(user);
    const ids = await clientIdsOf(user);
    expect(ids).toHaveLength(3);

    await signOut(user);
    await untilSignInScreen(user);
    await expectUseless(ids);
    await thaw();
    await untilSignInScreen(frozen);
  });

  it('is made although a copy of the old ID has used up its command numbers', async () => {
    const user = await createUser();
    const copied = await clientIdsOf(user);
    await ask(`hello|${copied[0]}|5000|device`);

    await endOthers(user);
    await expectUseless(copied);
  });

  it('gives way to a sign-out if that copy has used up all numbers', async () => {
    const user = await createUser();
    const [copied = ''] = await clientIdsOf(user);
    await ask(`hello|${copied}|${2 ** 50}|device`);

    await signOutOthers(user);
    await user.page.getByText('Another browser used a copy of your login').waitFor();
    await expect.poll(() => hasLogin(cluster, copied)).toBe(false);
  });

  it('sends nothing as the account to which a copy has logged the old ID in', async () => {
    const user = await createUser();
    const [own] = await clientIdsOf(user);
    const tab = await openTab(user);
    const link = await addLossyLink(tab);
    const copied = (await clientIdsOf(user)).find((id) => id !== own);
    link.loses = 'all';
    for (const text of ['first', 'second']) await tab.send(text);
    await endOthers(user);

    const copy = await cluster.connect('n1');
    copy.write(`hello|${copied}|1|device\n#900|0|host123\n`);
    while (!(await copy.nextLine()).startsWith('#900|ok'));
    await link.repair();

    await expect.poll(() => storedTexts(user)).toEqual(['first', 'second']);
    expect(await ask('0|host123', `history|${roomOf(user)}`)).not.toMatch(/\|host\|.*\|text\|/);
  });

  it('is made although another login voids each login code', async () => {
    const user = await createUser();
    const intruder = await cluster.connect('n1');
    await intruder.ask(`0|${user.name}123`);
    await user.page.routeWebSocket('**/pipe', (socket) => {
      const node = socket.connectToServer();
      socket.onMessage(async (text) => {
        if (text.includes('|enter|')) {
          intruder.write(`#x|pass|${'x'.repeat(16)}\n`);
          while (!(await intruder.nextLine()).startsWith('#x|'));
        }
        node.send(text);
      });
    });
    await user.page.reload();
    const copied = await clientIdsOf(user);

    await endOthers(user);
    await expectUseless(copied);
  });

  it('is not made for a wrong password', async () => {
    const user = await openPage();
    await user.createAccount('another long password');
    const ids = await clientIdsOf(user);

    await submitPassword(user, 'a typo');
    await user.page.locator('dialog .problem', { hasText: /password/ }).waitFor();
    expect(await clientIdsOf(user)).toEqual(ids);
  });
});

it('a saved program settles its commands, and becomes a device', async () => {
  const user = await createUser();
  const [clientId, login, line] = ['p'.repeat(22), `${user.name}123`, `3|${roomOf(user)}|`];
  await ask(`hello|${clientId}|1`, `0|${login}`, `${line}stored`);
  const unanswered = [{ number: 3, line: `${line}stored` }];
  const state = {
    version: 1,
    clientId,
    nextNumber: 4,
    unanswered,
    waiting: [`${line}unsent`],
    shown: [],
    login,
  };
  const value = JSON.stringify({ account: { name: user.name, id: login }, state: JSON.stringify(state) });

  const origins = [
    { origin: new URL(user.page.url()).origin, localStorage: [{ name: 'conclave.device.a', value }] },
  ];
  const program = await openPage(
    user.name,
    await browser.newContext({ storageState: { cookies: [], origins } }),
  );
  await program.openConversation(roomOf(user));
  await until('the page has a new ID', async () => !(await clientIdsOf(program)).includes(clientId));
  await program.untilShown('unsent');

  await post(user, 'pushed');
  await program.untilShown('pushed');
  expect(await storedTexts(user)).toEqual(['stored', 'unsent', 'pushed']);
});

/* Eve signs up as "Eve Adams", and her page is reloaded before it has finished. */

import { expect, it, onTestFinished, vi } from 'vitest';
import { ChatSession } from '../../../../src/web/chat/session/chat-session.ts';
import { MemoryStorage } from '../../../../src/web/chat/session/device-storage.ts';
import { Dice } from '../../../chat/privacy/dice.ts';
import { Browser } from './browser.ts';
import { Cluster } from './cluster.ts';
import { rest } from './compare.ts';
import { Page } from './page.ts';

const EVE = { account: 'eve', displayName: 'Eve Adams', mail: 'eve@example.com' };

async function setUp() {
  const cluster = new Cluster();
  const browser = new Browser(cluster, new Dice(1));
  onTestFinished(() => browser.restore());
  const page = await Page.load();
  vi.stubGlobal('localStorage', new MemoryStorage());
  await rest(browser);

  /** Sends the form, and delivers replies until `isFarEnough`. Then the connection breaks. */
  const signUpUntil = async (isFarEnough: () => boolean, form = EVE): Promise<void> => {
    void page.session.createAccount(form, '', '');
    await browser.runTasks();
    for (let trips = 0; trips < 20 && !isFarEnough(); trips += 1) {
      browser.send();
      if (!isFarEnough()) await browser.receiveOneReply();
    }
    expect(isFarEnough()).toBe(true);
    browser.setNetwork('down');
    await browser.runTasks();
  };
  const reload = async (): Promise<Page> => {
    page.close();
    const reloaded = await Page.load(page.storages);
    browser.setNetwork('up');
    await browser.waitForConnection(reloaded);
    await rest(browser);
    return reloaded;
  };
  const signIn = async ({ session }: Page) => {
    const outcome = session.signIn('eve', '');
    await rest(browser);
    return outcome;
  };
  return { cluster, browser, page, signUpUntil, reload, signIn };
}

const setupOf = ({ state }: Page) => [state.people.get('eve')?.displayName, [...state.conversations.keys()]];

it('a sign-up whose reply was lost is finished by the next sign-in, which sends no address', async () => {
  const { cluster, signUpUntil, reload, signIn } = await setUp();
  await signUpUntil(() => cluster.accountOf('eve') !== undefined);
  const page = await reload();
  const commands = vi.spyOn(ChatSession.prototype, 'command');

  expect(await signIn(page)).toEqual({ kind: 'welcomed', room: '#general' });
  expect(setupOf(page)).toEqual(['Eve Adams', ['#general']]);
  expect(commands.mock.calls.join()).not.toContain(EVE.mail);
  expect(await signIn(page)).toEqual({ kind: 'done' });
});

it('a sign-up is finished if the page is reloaded right after its reply', async () => {
  const { page, signUpUntil, reload } = await setUp();
  await signUpUntil(() => page.user === 'eve', { ...EVE, mail: '' });
  expect(setupOf(await reload())).toEqual(['Eve Adams', ['#general']]);
});

it("an interrupted sign-up under a taken name leaves its owner's account alone", async () => {
  const { cluster, browser, page, reload, signIn } = await setUp();
  cluster.apply('eve', { kind: 'found', room: '#own', entry: 'open', shows: 'all' });
  cluster.endBatch();
  browser.setNetwork('down');
  void page.session.createAccount(EVE, '', '');
  await browser.runTasks();

  const owner = await reload();
  expect(await signIn(owner)).toEqual({ kind: 'done' });
  expect(setupOf(owner)).toEqual(['', ['#own']]);
});

it('a refused sign-up leaves nothing for the next sign-in', async () => {
  const { cluster, browser, page, signIn } = await setUp();
  cluster.apply('eve', { kind: 'found', room: '#own', entry: 'open', shows: 'all' });
  cluster.apply('eve', { kind: 'leave', room: '#own' });
  cluster.endBatch();
  const outcome = page.session.createAccount(EVE, '', '');
  await rest(browser);

  expect(await outcome).toEqual({ kind: 'taken' });
  expect(await signIn(page)).toEqual({ kind: 'done' });
  expect(setupOf(page)).toEqual(['', []]);
});

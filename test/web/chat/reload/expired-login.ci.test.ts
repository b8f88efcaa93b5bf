/* Ann writes three messages and a draft while she is offline. Meanwhile, `loginDays` ends her login. */

import { expect, it, onTestFinished, vi } from 'vitest';
import { DAY_MS } from '../../../../src/base/units.ts';
import { MemoryStorage } from '../../../../src/web/chat/session/device-storage.ts';
import { Drafts } from '../../../../src/web/chat/session/drafts.ts';
import { Dice } from '../../../chat/privacy/dice.ts';
import { Browser } from './browser.ts';
import { Cluster } from './cluster.ts';
import { rest } from './compare.ts';
import { Page } from './page.ts';

const TEXTS = ['one', 'two', 'three'];

it.each(['stays open', 'is closed', 'is closed between two refusals'] as const)(
  'unsent messages outlast an expired login, for their author only, if the page %s',
  async (when) => {
    const cluster = new Cluster();
    const browser = new Browser(cluster, new Dice(1));
    onTestFinished(() => browser.restore());
    for (const to of ['ann', 'ben']) cluster.apply(to, { kind: 'send', to, text: 'hi', wallTimeMs: 0 });
    const values = [{ name: 'loginDays', value: '1' }];
    cluster.apply('', { kind: 'operate', operator: 'root', command: { kind: 'settings', values } });
    cluster.endBatch();
    const lastMessage = cluster.views.last;

    let page = await Page.load();
    const signIn = async (name: string): Promise<void> => {
      void page.session.signIn(name, '');
      await rest(browser);
      expect(page.user).toBe(name);
    };
    const reopen = async (): Promise<void> => {
      browser.setNetwork('down');
      // Unlike a real tab, this one lives on for a moment, and would save its pending messages as refused.
      vi.spyOn(page.session.sender, 'refuse').mockReturnValue();
      page.close();
      page = await Page.load(page.storages);
      browser.setNetwork('up');
    };
    await signIn('ann');

    browser.setNetwork('down');
    new Drafts(page.storages.shared, 'ann').save('ben', 'a draft');
    for (const text of TEXTS) page.session.send({ to: 'ben', text, about: 0 });
    await browser.runTasks();
    cluster.chat.advanceTime(DAY_MS);
    cluster.apply('', { kind: 'expire-logins' });
    cluster.endBatch();

    if (when === 'is closed') await reopen();
    else browser.setNetwork('up');
    await browser.waitForSocket();
    for (let trips = 0; trips < 10 && page.state.refused.length === 0; trips += 1) {
      browser.send();
      await browser.receive();
    }
    expect(page.state.notice).toContain('Your session has expired');
    expect(page.state.outgoing).not.toEqual([]);
    if (when === 'is closed between two refusals') await reopen();

    await signIn('ben');
    expect([page.state.refused, page.state.outgoing]).toEqual([[], []]);

    await signIn('ann');
    expect(page.state.refused).toMatchObject(TEXTS.map((text) => ({ text, why: 'Your session had ended.' })));
    expect(new Drafts(page.storages.shared, 'ann').of('ben')).toBe('a draft');
    expect(cluster.views.last).toBe(lastMessage);
  },
);

it("a tab offers another tab's login only while that lasts", async () => {
  const cluster = new Cluster();
  const browser = new Browser(cluster, new Dice(1));
  onTestFinished(() => browser.restore());
  cluster.apply('ann', { kind: 'send', to: 'ann', text: 'hi', wallTimeMs: 0 });
  const values = [{ name: 'loginDays', value: '1' }];
  cluster.apply('', { kind: 'operate', operator: 'root', command: { kind: 'settings', values } });

  const first = await Page.load();
  const loading = Page.load({ ...first.storages, own: new MemoryStorage() });
  await rest(browser);
  void (await loading).session.signIn('ann', '');
  await rest(browser);
  const other = first.tab.signedInTab;
  expect(other?.account.name).toBe('ann');

  const sharing = first.tab.shareLoginOf(other!);
  cluster.chat.advanceTime(DAY_MS);
  cluster.apply('', { kind: 'expire-logins' });
  cluster.endBatch();
  await rest(browser);
  expect(first.tab.signedInTab).toBeNull();
  expect(await sharing).toEqual({ kind: 'refused', why: '' });
});

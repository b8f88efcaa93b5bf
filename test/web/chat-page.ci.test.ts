/* Tests the chat page in a real browser, against a real three-node cluster. */

import { connect } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import type { Browser } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { operatorCredentials } from '../../src/cli/api/credentials.ts';
import { sendAdminRequest } from '../../src/cli/api/admin-request.ts';
import { formatAddress } from '../../src/config/address.ts';
import { DEATHS, restart, takeDown } from '../support/deaths.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { ExtraNode } from '../support/extra-node.ts';
import { until, within } from '../support/until.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { limitFrames } from './cluster/few-frames.ts';
import { openDetails } from './conversation-menu.ts';
import { clickTool } from './message-toolbar.ts';
import { Person } from './person.ts';
import { titleWithoutPlace } from './page-title.ts';
import { typeInto } from './typing.ts';

/** All tests share one cluster and one browser, so each test creates its own users. */
describe('chat page in Chromium (needs Chromium)', () => {
  let cluster: RealCluster;
  let browser: Browser;
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([RealCluster.launch(), startChromium()]);
  });
  // Pages that stay open would keep using the CPU during later tests.
  afterEach(async () => {
    for (const context of browser.contexts()) await context.close();
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  const signUp = async (name: string, node = 'n1'): Promise<Person> => {
    const person = await Person.open(cluster, node, name, browser);
    await person.createAccount();
    return person;
  };

  /** Sends an admin request to n1, and returns the message of its response. */
  const adminRequest = async (path: string, body: Readonly<Record<string, string>> = {}): Promise<string> => {
    const { code, message } = await sendAdminRequest(
      formatAddress(cluster.node('n1').http),
      { method: 'POST', path, body },
      operatorCredentials({ config: cluster.config.file }),
    );
    expect(code, message).toBe('done');
    // Wait until all nodes have applied it, because the next page may come from another node.
    await cluster.hashesAtOneIndex();
    return message;
  };

  // This test must run first. Its first account owns #general, and may therefore pin there.
  it("lets new users with non-ASCII names read #general's history, reply, react and pin", async () => {
    const mia = await Person.open(cluster, 'n1', 'Mia Müller', browser);
    await mia.createAccount();
    await mia.page.getByRole('region', { name: 'Conversation with #general' }).waitFor();
    // Only the nodes of `conclave up` invite visitors to kill one.
    expect(await mia.page.locator('.failover-tip').count()).toBe(0);
    await mia.send('Who brings the **stove**?');

    // The form shows the account name that it derives from Ole's name.
    const ole = await Person.open(cluster, 'n2', '', browser);
    await typeInto(ole.page.getByLabel('Name'), 'Ole Åberg');
    await ole.page.getByText('ole.aberg').waitFor();
    await ole.page.getByRole('button', { name: 'Create account' }).click();
    await ole.untilShown('Who brings the stove?');

    // Reply by keyboard only. Retry, because the key handlers may not be ready yet.
    const menu = ole.page.getByRole('dialog').getByRole('button', { name: 'Reply' });
    await until('the menu of the message is open', async () => {
      await ole.page.getByRole('textbox', { name: /^Message to/ }).press('Escape');
      await ole.page.keyboard.press('ArrowUp');
      await ole.page.keyboard.press('Enter');
      return menu.waitFor({ timeout: 2_000 }).then(
        () => true,
        () => false,
      );
    });

    await menu.press('Enter');
    await ole.page.getByLabel('Also send to #general').check();
    await ole.page.getByRole('textbox', { name: 'Your reply' }).focus();
    await ole.page.keyboard.type('I do :tad');
    await ole.page.getByRole('option', { name: /tada/ }).waitFor();
    // The first Enter completes the emoji, and the second sends the reply.
    await ole.page.keyboard.press('Enter');
    await ole.page.keyboard.press('Enter');
    await mia.untilShown('I do 🎉');

    await ole.page.getByRole('button', { name: 'Close the replies' }).click();
    await ole.page.locator('.thread').waitFor({ state: 'detached' });
    const answer = mia.page.locator('.message', { hasText: 'I do' });
    await answer.getByRole('link', { name: /In reply to Mia Müller ?: Who brings the stove/ }).waitFor();
    await answer.getByText('Ole Åberg').waitFor();

    // Mia reacts, and Ole joins in. A reaction's label has its count and the names.
    await clickTool(answer, 'More');
    await mia.page.getByRole('group', { name: 'React' }).getByRole('button').first().click();
    await ole.page.getByRole('button', { name: /1 ?, Mia Müller$/ }).click();
    await answer.getByRole('button', { name: /2 ?, you and Ole Åberg$/ }).waitFor();

    await clickTool(answer, 'More');
    await mia.page.getByRole('button', { name: 'Pin' }).click();
    await ole.page.getByRole('button', { name: /^Pinned: ?Ole Åberg I do/ }).waitFor();

    // A link with only a message's ID leads from another conversation to its room.
    const id = await answer.getAttribute('data-id');
    await ole.openConversation('mia.muller');
    await ole.page.evaluate((hash) => {
      location.hash = hash;
    }, `/${id}`);
    await ole.page.getByRole('region', { name: 'Conversation with #general' }).waitFor();
    expect([...mia.errors, ...ole.errors]).toEqual([]);
  });

  it.each(DEATHS)("delivers each message once when the sender's node, the leader, is %s", async (death) => {
    const leader = await cluster.leader();
    const [other = ''] = cluster.others(leader);
    const ann = await signUp(`ann-${death}`, leader);
    const ben = await signUp(`ben-${death}`, other);
    await ann.openConversation(`ben-${death}`);
    await ben.openConversation(`ann-${death}`);
    await ann.send('before');
    await ben.untilShown('before');

    // Ann keeps sending while her node dies. The state 'moving' means that the page connects to another node.
    const connectionStates = await ann.recordConnectionStates();
    const dead = takeDown(cluster, leader, death);
    for (const text of ['one', 'two', 'three']) await ann.send(text);
    await dead;
    await ben.send('four');

    // Between these two states, the page may also report that its new node waits for a leader.
    await until('the page has reconnected', async () => {
      const seen = await connectionStates();
      return seen.includes('moving') && seen.at(-1) === 'connected';
    });
    // Ann sees five messages. Only her last one has a tick, which stands for the earlier ones too.
    await until('all messages are delivered', async () => {
      const texts = await ann.messages();
      return texts.length === 5 && texts.filter((text) => text.includes('(')).join() === 'three (delivered)';
    });
    await ann.untilShown('four');

    // Ben has each message once, and Ann's in order. His own "four" may be anywhere among them.
    const sent = ['before', 'one', 'two', 'three', 'four'];
    const received = (await ben.messages()).map((text) => text.replace(/ \(.*/, ''));
    expect([...received].sort()).toEqual([...sent].sort());
    expect(received.filter((text) => text !== 'four')).toEqual(sent.slice(0, 4));
    expect([...ann.errors, ...ben.errors]).toEqual([]);

    await restart(cluster, leader);
  });

  it('shows HTML in a message as plain text', async () => {
    const eve = await signUp('eve');
    await eve.openConversation('eve');
    const written = '<img src=x onerror="document.title=1"><b>not bold</b>';
    await eve.send(written);
    await eve.untilShown(written);
    expect(await eve.page.locator('img[src=x], b').count()).toBe(0);
  });

  it('keeps an unsent message and a draft across a reload while the cluster has no majority', async () => {
    const carl = await signUp('carl');
    await carl.openConversation('carl');
    await carl.send('first');
    await until('the message is saved', async () =>
      /first \((saved|delivered)\)/.test((await carl.messages()).join()),
    );

    await cluster.kill('n2');
    await cluster.kill('n3');
    await carl.send('unsent');
    await typeInto(carl.page.getByRole('textbox', { name: /^Message to/ }), 'half a sen');
    await carl.page.reload();
    await until('the unsent message is shown', async () =>
      (await carl.messages()).includes('unsent (sending)'),
    );
    expect(await carl.page.getByRole('textbox', { name: /^Message to/ }).inputValue()).toBe('half a sen');

    cluster.start('n2');
    cluster.start('n3');
    await until('the message is sent once', async () => {
      const texts = (await carl.messages()).map((text) => text.replace('(delivered)', '(saved)'));
      return texts.join() === 'first,unsent (saved)';
    });
    expect(carl.errors).toEqual([]);
    // One restarted node was enough for a majority, but later tests use both.
    for (const id of ['n2', 'n3']) await cluster.untilVoting(id);
  });

  it('shows the same messages and edits on three devices of one account', async () => {
    const dora = await signUp('dora');
    const devices = [dora];
    for (const node of ['n2', 'n3']) {
      const device = await Person.open(cluster, node, 'dora', browser);
      await device.signIn();
      devices.push(device);
    }
    // Use the account's conversation with itself.
    for (const device of devices) await device.openConversation('dora');
    for (const [index, device] of devices.entries()) {
      await device.send(`from device ${index}`);
      for (const item of devices) await item.untilShown(`from device ${index}`);
    }

    // The up arrow edits the last message, so there are still three.
    await dora.page.getByRole('textbox', { name: /^Message to/ }).press('ArrowUp');
    await dora.send('changed');
    for (const item of devices) await item.untilShown('changed');

    // A device shows its own edit before it is saved, and receipts reach the nodes one after another.
    const agreed = await until('all devices show the same', async () => {
      const [first = [], ...others] = await Promise.all(devices.map((device) => device.messages()));
      return others.every((other) => isDeepStrictEqual(other, first)) && first;
    });
    expect(agreed).toHaveLength(3);
  });

  it('signs a second tab in to the same account without the password', async () => {
    const gina = await Person.open(cluster, 'n1', 'gina', browser);
    await gina.createAccount('plum-harbour-7');
    const second = await Person.open(cluster, 'n1', 'gina', gina.page.context());
    await second.page.getByRole('navigation').waitFor();
    for (const tab of [gina, second]) await tab.openConversation('gina');
    await gina.send('from the first');
    await second.untilShown('from the first');
    await second.send('from the second');
    await gina.untilShown('from the second');
  });

  it('withdraws the notification of a message that is deleted, or read on another device', async () => {
    const nora = await signUp('nora');
    const otto = await Person.open(cluster, 'n2', 'otto', browser, {
      permissions: ['notifications'],
    });
    await otto.createAccount();
    await otto.openSettings('Notifications');
    await otto.page.getByRole('button', { name: 'Turn on' }).click();
    await otto.page.getByRole('button', { name: 'Turn off' }).waitFor();
    // Until the service worker is ready, the page shows notifications without it.
    await otto.page.evaluate(async () => void (await navigator.serviceWorker.ready));

    const notifications = (): Promise<readonly string[]> =>
      otto.page.evaluate(async () => {
        const worker = await navigator.serviceWorker.getRegistration();
        // Without the lock, getNotifications() can make Chromium lose a notification that is just being
        // shown.
        const listNotifications = async () => (await worker?.getNotifications()) ?? [];
        return (await navigator.locks.request('conclave-notifications', listNotifications)).map(
          ({ body }) => body,
        );
      });

    await nora.openConversation(otto.name);
    await nora.send('hello');
    await nora.send('my password is hunter2');
    await until('both notifications are shown', async () => (await notifications()).length === 2);

    // Nora deletes her last message, from the editor that the up arrow opens.
    await nora.page.getByRole('textbox', { name: /^Message to/ }).press('ArrowUp');
    await nora.page.getByRole('button', { name: 'Delete it' }).click();
    await nora.page.getByRole('button', { name: 'Delete', exact: true }).click();
    await until('one notification is left', async () => (await notifications()).join() === 'hello');
    expect(await otto.page.content()).not.toContain('hunter2');
    await expect.poll(() => titleWithoutPlace(otto.page)).toBe('(1) Conclave');

    // Otto reads the other message on a second device.
    const phone = await Person.open(cluster, 'n3', otto.name, browser);
    await phone.signIn();
    await phone.openConversation(nora.name);
    await until('no notification is left', async () => (await notifications()).length === 0);
    await until('the title shows no count', async () => (await titleWithoutPlace(otto.page)) === 'Conclave');
  });

  it('creates an account from an invitation link, and explains closed registration', async () => {
    await adminRequest('/registration', { registration: 'invited' });
    const [link = ''] = /http\S+/.exec(await adminRequest('/invitations')) ?? [];

    const hans = await Person.open(cluster, 'n2', 'hans', browser);
    // Without a code, the visitor probably has an account already.
    await hans.page.getByRole('button', { name: 'Sign in', pressed: true }).waitFor();
    await hans.page.getByRole('button', { name: 'New account' }).click();
    await typeInto(hans.page.getByLabel('Name'), 'hans');
    expect(await hans.page.getByLabel('Invitation code').inputValue()).toBe('');

    // The link fills in the code.
    await hans.page.goto(link);
    await hans.page.reload();
    await hans.createAccount();
    await hans.page.reload();
    await hans.page.getByRole('button', { name: 'Your account: hans' }).waitFor();

    await adminRequest('/registration', { registration: 'closed' });
    const ida = await Person.open(cluster, 'n2', 'ida', browser);
    await ida.page.getByRole('button', { name: 'New account' }).click();
    await ida.page.getByText('Only operators can create accounts on this server.').waitFor();
    await adminRequest('/registration', { registration: 'open' });
  });

  it("prompts for a new password after an operator's reset, and shows the reason for a ban", async () => {
    const jan = await Person.open(cluster, 'n1', 'jan', browser);
    await jan.createAccount('long forgotten');

    const [oneTimePassword = ''] = /\w{4}-\w{4}-\w{4}/.exec(await adminRequest('/people/jan/password')) ?? [];
    await jan.page.getByText('An operator has signed you out.').waitFor();

    await typeInto(jan.page.getByLabel('Password'), oneTimePassword);
    await jan.page.getByRole('button', { name: 'Sign in' }).last().click();
    await typeInto(jan.page.getByLabel('New password'), 'my|very own');
    await jan.page.getByRole('button', { name: 'Save and sign in' }).click();

    // The new password works as the current one, although it contains the protocol's field separator.
    await jan.openSettings('Account');
    await jan.page.getByText('Change your password').click();
    await typeInto(jan.page.getByLabel('Current password').first(), 'my|very own');
    await typeInto(jan.page.getByLabel('New password'), 'a newer one');
    await jan.page.getByRole('button', { name: 'Save', exact: true }).click();
    const outcome = jan.page.locator('form.passwords [role=status]').filter({ hasText: /./ });
    expect(await outcome.innerText()).toContain('Your password was changed.');

    await adminRequest('/people/jan/ban', { reason: 'Too many jokes' });
    await jan.page.getByText('An operator has signed you out.').waitFor();
    await typeInto(jan.page.getByLabel('Password'), 'a newer one');
    await jan.page.getByRole('button', { name: 'Sign in' }).last().click();
    await jan.page.getByText('This account is deactivated. Too many jokes').waitFor();
    expect(jan.errors).toEqual([]);
  });

  it('refuses messages from a blocked user, and sends them on retry after the unblock', async () => {
    const [kai, lea] = [await signUp('kai'), await signUp('lea')];
    await kai.openConversation('lea');
    await lea.openConversation('kai');

    await openDetails(lea.page);
    await lea.page.getByRole('button', { name: 'Block kai' }).click();
    await lea.page.getByRole('button', { name: 'Unblock kai' }).waitFor();
    await kai.send('Hello?');
    await kai.page.getByText('Not sent. Lea has blocked you.').waitFor();

    await lea.page.getByRole('button', { name: 'Close' }).click();
    await lea.openSettings('Blocked');
    await lea.page.getByRole('button', { name: 'Unblock kai' }).click();
    await lea.page.getByText('No one. To block a person').waitFor();
    await kai.page.getByRole('button', { name: 'Try again' }).click();
    await lea.untilShown('Hello?');
  });

  it('discovers a node that joins, and connects to it when all others are unreachable', async () => {
    const mia = await signUp('mia');
    const clusterViewer = await Person.open(cluster, 'n2', 'nobody', browser);
    await limitFrames(clusterViewer.page);
    await clusterViewer.page.goto(new URL('/cluster', clusterViewer.page.url()).href);

    // Make n2 and n3 unreachable for Mia's page.
    for (const id of ['n2', 'n3'])
      await mia.page.routeWebSocket(new RegExp(`:${cluster.node(id).http.port}/`), (socket) =>
        socket.close(),
      );
    await mia.page.reload();

    // The page reaches a node that joined after it was loaded through a worker.
    const workerStarted = mia.page.waitForEvent('worker', { timeout: 0 });
    const n4 = await ExtraNode.prepare(cluster, 'n4');
    try {
      n4.start('--join', formatAddress(cluster.node('n2').http), ...n4.addresses);
      await n4.untilMember('voter');
      await within('the page starts the worker that connects to n4', workerStarted);
      await clusterViewer.page.getByRole('article', { name: 'n4' }).getByText('follower').first().waitFor();

      // Without n1, the only node that Mia's page can reach is n4.
      await cluster.kill('n1');
      await mia.page.locator('.link-line[data-node="n4"]').waitFor({ state: 'attached' });
      await mia.openConversation('mia');
      await mia.send('Still here');
      await mia.untilShown('Still here (delivered)');
    } finally {
      cluster.start('n1');
      await cluster.untilVoting('n1');
      await n4.kill();
    }
  });

  it.each(['light', 'dark'] as const)(
    'has no axe accessibility violations in the %s theme',
    async (colorScheme) => {
      const eve = await Person.open(cluster, 'n1', `eve-${colorScheme}`, browser, { colorScheme });
      const { page } = eve;
      const check = async (where: string): Promise<void> => {
        expect(await accessibilityViolations(page), where).toEqual([]);
      };
      const closeDialog = async (): Promise<void> => {
        await page.keyboard.press('Escape');
        await page.locator('dialog').waitFor({ state: 'detached' });
      };

      await page.getByRole('button', { name: 'Create account' }).waitFor();
      await check('signing in');

      await eve.createAccount();
      await page.getByRole('region', { name: 'Conversation with #general' }).waitFor();
      await eve.send('See **https://example.com**, @all: `code` #general');
      // Until it is saved, the message is dimmed on purpose.
      await page.locator('.message.me[data-id]', { hasText: 'See' }).waitFor();
      await check('a conversation');

      await clickTool(page.locator('.message.me').last(), 'React');
      await page.getByRole('button', { name: 'grinning', exact: true }).waitFor();
      await check('emoji');
      await closeDialog();
      await clickTool(page.locator('.message.me').last(), 'More');
      await check('the menu of a message');
      await closeDialog();

      await eve.openSettings('You');
      await check('settings');
      await closeDialog();

      await openDetails(page);
      for (const section of ['About', 'People']) {
        await page.getByRole('tab', { name: section }).click();
        await check(section);
      }
      await closeDialog();

      await page.getByRole('button', { name: 'All people' }).click();
      await check('all people');

      await limitFrames(page);
      await page.goto(`${new URL(page.url()).origin}/cluster`);
      await page.getByRole('heading').first().waitFor();
      await check('the cluster');
    },
  );

  it('shows the queue position while many users sign in, and then signs the user in', async () => {
    const late = await Person.open(cluster, 'n1', 'Late', browser);
    await typeInto(late.page.getByLabel('Name'), 'Late');
    await typeInto(late.page.getByLabel('Password'), 'a password of its own');

    // The notice may be shown too briefly for a poll.
    const texts = await late.page.evaluateHandle(() => {
      const seen = new Set<string>();
      new MutationObserver(() => seen.add(document.body.innerText)).observe(document.body, {
        subtree: true,
        childList: true,
        characterData: true,
      });
      return seen;
    });

    // Forty new accounts fill the queue of passwords that wait to be hashed.
    const others = Array.from({ length: 40 }, (_, index) => {
      const socket = connect({ ...cluster.node('n1').client });
      socket.write(`1|early${index}|a password of ${index}\n`);
      return socket.resume();
    });

    await late.page.getByRole('button', { name: 'Create account' }).click();
    await late.page.getByRole('navigation').waitFor();
    expect(await texts.evaluate((seen) => [...seen].join())).toMatch(
      /You are number \d+ in line\. About \d+ s left\./,
    );
    expect(late.errors).toEqual([]);
    for (const socket of others) socket.destroy();
  });
});

/*
 * Runs the same session of a user (Ann) in Chromium, Firefox and WebKit, through a common driver. Within a
 * browser, the tests run in order. All browsers share one cluster, so names and texts include the browser's
 * name. Other users connect over raw TCP, and `welcome` joins the rooms for new users.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import type { LineClient } from '../support/line-client.ts';
import { DEATHS, restart, takeDown } from '../support/deaths.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until } from '../support/until.ts';
import { picture } from './media-bytes.ts';
import { startFirefox } from './browsers/firefox.ts';
import { BrowserUser, playwrightDriver, type BrowserDriver } from './browsers/browser-driver.ts';
import { findChromium, findFirefox, findWebKit, startChromium } from './browsers/installed-browsers.ts';
import { WebKitBrowser } from './browsers/web-kit.ts';

const [chromium, firefox, webKit] = [findChromium(), findFirefox(), findWebKit()];
const UNREAD_COUNT = 130;
/** The time that highlight.js needs for one long word of Java grows with the square of its length. */
const SLOW_JAVA = 'a'.repeat(7_000);

interface BrowserSpec {
  readonly name: string;
  readonly isInstalled: boolean;
  readonly start: (port: number) => Promise<BrowserDriver>;
}

const BROWSERS: readonly BrowserSpec[] = [
  {
    name: 'Chromium',
    isInstalled: chromium !== null,
    start: async () => playwrightDriver(await (await startChromium()).newPage()),
  },
  {
    name: 'Firefox',
    isInstalled: firefox !== null,
    start: () => startFirefox(firefox ?? ''),
  },
  {
    name: 'WebKit',
    isInstalled: webKit !== null,
    start: async (port) => {
      if (webKit === null) throw new Error('There is no WebKit.');
      return (await WebKitBrowser.start(webKit, port)).driver;
    },
  },
];

describe('everyday use in every browser', () => {
  let cluster: RealCluster;
  const folder = temporaryFolder();
  beforeAll(async () => {
    writeFileSync(join(folder, 'hut.png'), picture());
    cluster = await RealCluster.launch();
  });
  afterAll(async () => {
    await cluster?.remove();
  });

  /** Creates a user on a raw connection, with a non-ASCII display name. */
  const createBen = async (name: string): Promise<LineClient> => {
    const client = await cluster.connect('n2');
    await client.ask(`1|${name}`);
    await client.ask(`profile|name|Ben Yılmaz ${name}`);
    await client.ask('welcome');
    return client;
  };

  for (const { name, isInstalled, start } of BROWSERS)
    describe.skipIf(!isInstalled)(`${name} (skipped if not installed)`, () => {
      const benName = `ben.${name.toLowerCase()}`;
      let ann: BrowserUser;
      beforeAll(async () => {
        const [port = 0] = await cluster.ports.take(1);
        ann = new BrowserUser(await start(port));
        await ann.driver.open(`http://${formatAddress(cluster.node('n1').http)}/`);
      });
      afterAll(() => ann?.driver.close());

      /**
       * Whether the picture of the last message with this text has loaded. The test picture is 48 pixels
       * wide.
       */
      const hasPicture = (text: string): Promise<boolean> =>
        ann.driver.run((wanted) => {
          const rows = [...document.querySelectorAll<HTMLElement>('.message')];
          const last = rows.findLast((row) => row.innerText.includes(wanted));
          return last?.querySelector<HTMLImageElement>('.picture img')?.naturalWidth === 48;
        }, text);

      it('signs up, sends a message, replies, reacts and edits', async () => {
        const friend = await createBen(benName);
        await ann.focusField('Name');
        await ann.driver.type(`Ann ${name}`);
        await ann.click('Create account');
        await ann.sendMessage(`Hello from **${name}**`.replaceAll('*', ''));

        await friend.ask(`3|#general|Who has the key, @ann.${name.toLowerCase()}?`);
        // Include the browser's name, because the earlier browsers' tests posted the same text.
        const keyMessage = `Who has the key, @Ann ${name}`;
        await ann.untilVisible(keyMessage);

        // Ann replies in the thread, and also to the room, where the reply quotes Ben.
        await ann.chooseFromMessageMenu(keyMessage, 'Reply');
        await ann.untilVisible('Also send to #general', '.thread');
        await ann.driver.click('.also input');
        await ann.driver.run(() => document.querySelector<HTMLElement>('.thread textarea')?.focus(), null);
        await ann.driver.type(`${name} has it`);
        await ann.driver.press('Enter');
        await ann.untilVisible(`${name} has it`, '.thread .message[data-id]');
        await ann.click('Close the replies');
        await until('the thread is closed', () =>
          ann.driver.run(() => !document.querySelector('.thread'), null),
        );
        await ann.untilVisible(`Ben Yılmaz ${benName}`, '.message .quote');

        await ann.chooseFromMessageMenu(keyMessage, '👍');
        await ann.untilMessageContains(keyMessage, '👍 1');

        // The up arrow in the empty composer edits her reply. `composerText` is null until that has the
        // focus.
        await until('the field has the focus again', async () => {
          await ann.driver.run(
            () => document.querySelector<HTMLElement>('.composer textarea')?.focus(),
            null,
          );
          return (await ann.composerText()) === '';
        });
        await ann.driver.press('ArrowUp');
        await until(
          'the message is in the field',
          async () => (await ann.composerText()) === `${name} has it`,
        );
        await ann.driver.type(', at home');
        await ann.driver.press('Enter');
        await ann.untilMessageContains(`${name} has it, at home`, 'edited');

        // A headless browser may lack the focus, and then marks nothing as read. Sending a message always
        // marks the room as read.
        await ann.sendMessage(`That is settled, says ${name}`);
      });

      it('creates a room, and adds a user by display name', async () => {
        await ann.click('New room');
        await ann.untilVisible('Who can join?');
        await ann.driver.type(`Team ${name}`);
        await ann.driver.press('Enter');
        await ann.untilVisible(`#Team ${name}`, '.conversation header');

        await ann.click('Conversation actions');
        await ann.click('Details');
        await ann.click('People');
        await ann.focusField('Add people');
        await ann.driver.type(`ben yilmaz ${benName}`);
        await ann.driver.press('Enter');
        await ann.untilVisible('was added.', 'dialog');

        // The form may still hold keys, and replay this one after `press` has returned.
        await ann.driver.press('Escape');
        await until('the dialog is closed', () =>
          ann.driver.run(() => document.querySelector('dialog[open]') === null, null),
        );
      });

      it('sends a picture, and keeps a draft across a reload', async () => {
        await ann.driver.chooseFile('input[type=file]', join(folder, 'hut.png'));
        await ann.sendMessage(`the hut of ${name}`);
        await until('the picture has loaded', () => hasPicture(`the hut of ${name}`));

        await ann.driver.type('half a sen');
        await ann.driver.open(`http://${formatAddress(cluster.node('n1').http)}/`);
        await until('the draft is restored', async () => (await ann.composerText()) === 'half a sen');
        await ann.driver.type('tence');
        await ann.driver.press('Enter');
        await ann.untilVisible('half a sentence', '.message .text');
      });

      it('starts a group conversation, and replies there with a picture', async () => {
        const [third, fourth] = [`${benName}.3`, `${benName}.4`];
        const friend = await createBen(third);
        await createBen(fourth);

        // Enter adds the first recipient, and the button adds the second.
        await ann.click('New message');
        await ann.focusField('To one person');
        await ann.driver.type(third);
        await ann.driver.press('Enter');
        await ann.untilVisible(`Ben Yılmaz ${third}`, 'dialog .members');
        await ann.driver.type(fourth);
        await ann.click('Write');
        await ann.untilVisible(`Ben Yılmaz ${third} and Ben Yılmaz ${fourth}`, '.conversation header');
        await ann.driver.type('Hello');
        await ann.driver.press('Enter');
        await ann.untilVisible('Hello', '.message[data-id]');

        const conversation = await ann.driver.run(() => decodeURIComponent(location.hash.slice(1)), null);
        await friend.ask(`3|${conversation}|Where is the hut?`);
        await ann.untilVisible('Where is the hut?', '.message');

        await ann.chooseFromMessageMenu('Where is the hut?', 'Reply');
        await ann.driver.chooseFile('input[type=file]', join(folder, 'hut.png'));
        await ann.sendMessage(`here, says ${name}`);
        await until('the picture has loaded', () => hasPicture(`here, says ${name}`));
        await ann.untilVisible('Where is the hut?', '.message .quote');
      });

      it('colors code, also after code that is slow to color', async () => {
        const sendCode = async (language: string, code: string): Promise<void> => {
          await until('the field is empty and has the focus', async () => (await ann.composerText()) === '');
          const block = `\`\`\`${language}\n${code}\n\`\`\``;
          await ann.driver.run((text) => document.execCommand('insertText', false, text), block);
          await until('the field has the block', async () => (await ann.composerText()) === block);
          await ann.driver.press('Enter');
          await ann.untilVisible(code, '.message[data-id] pre');
        };

        await ann.driver.click('.composer textarea');
        await sendCode('java', SLOW_JAVA);
        await sendCode('js', `const tag = "<b>${name}";`);
        await ann.untilVisible(`"<b>${name}"`, '.message .code-string');
      });

      it('opens a room at the first unread message, and jumps to the end', async () => {
        const friend = await createBen(`${benName}.2`);
        for (let line = 1; line <= UNREAD_COUNT; line += 1)
          await friend.ask(`3|#general|news ${line} of ${name}`);

        await ann.openConversation('#general');
        await ann.untilVisible('New', '.day.unread');
        await ann.untilVisible(`${UNREAD_COUNT} new`, '.to-end');

        const isInViewport = (text: string): Promise<boolean> =>
          ann.driver.run((wanted) => {
            const view = document.querySelector('.scroller')?.getBoundingClientRect();
            const row = [...document.querySelectorAll('.message .text')].find(
              (element) => element.textContent === wanted,
            );
            const box = row?.getBoundingClientRect();
            return (
              view !== undefined && box !== undefined && box.top >= view.top && box.bottom <= view.bottom
            );
          }, text);

        expect(await isInViewport(`news 1 of ${name}`)).toBe(true);
        await ann.driver.click('.to-end');
        await until('the last message is visible', () => isInViewport(`news ${UNREAD_COUNT} of ${name}`));
      });

      it.each(DEATHS)("sends messages and files when the page's node is %s", async (death) => {
        // In the first case, this is also the node that served the page.
        const node = await ann.driver.run(
          () => document.querySelector('.link-line')!.getAttribute('data-node')!,
          null,
        );
        await takeDown(cluster, node, death);
        await ann.driver.run(() => document.querySelector<HTMLElement>('.composer textarea')?.focus(), null);
        await ann.sendMessage(`Is anybody ${death}, asks ${name}?`);
        await ann.driver.chooseFile('input[type=file]', join(folder, 'hut.png'));
        await ann.sendMessage(`the ${death} hut of ${name}`);
        await until('the picture has loaded', () => hasPicture(`the ${death} hut of ${name}`));

        await restart(cluster, node);
      });
    });
});

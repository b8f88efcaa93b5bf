import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import type { LineClient } from '../support/line-client.ts';
import { IS_DEEP } from '../support/random-runs.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { picture } from './media-bytes.ts';
import { startFirefox } from './browsers/firefox.ts';
import { Anyone, playwrightHands, type Hands } from './browsers/hands.ts';
import { findChromium, findFirefox, findWebKit, startChromium } from './browsers/installed.ts';
import { WebKitBrowser } from './browsers/web-kit.ts';

const [chromium, firefox, webKit] = [findChromium(), findFirefox(), findWebKit()];
const UNREAD = 130;

interface BrowserSpec {
  readonly name: string;
  readonly isThere: boolean;
  readonly start: (port: number) => Promise<Hands>;
}

const BROWSERS: readonly BrowserSpec[] = [
  {
    name: 'Chromium',
    isThere: chromium !== null,
    start: async () => playwrightHands(await (await startChromium(chromium ?? '')).newPage()),
  },
  {
    name: 'Firefox',
    isThere: firefox !== null,
    start: () => startFirefox(firefox ?? ''),
  },
  {
    name: 'WebKit',
    isThere: webKit !== null,
    start: async (port) => {
      if (webKit === null) throw new Error('There is no WebKit.');
      return (await WebKitBrowser.start(webKit, port)).hands;
    },
  },
];

describe.runIf(IS_DEEP)('everyday use in every browser', () => {
  let cluster: RealCluster;
  let folder: string;
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'conclave-browser-'));
    writeFileSync(join(folder, 'hut.png'), picture());
    cluster = await RealCluster.raise();
  });
  afterAll(async () => {
    await cluster?.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  /** Creates a user on a raw connection, with a non-ASCII display name. */
  const createBen = async (name: string): Promise<LineClient> => {
    const client = await cluster.connect('n2');
    await client.ask(`1|${name}`);
    await client.ask(`profile|name|Ben Yılmaz ${name}`);
    await client.ask('welcome');
    return client;
  };

  for (const { name, isThere, start } of BROWSERS)
    describe.skipIf(!isThere)(`${name} (skipped if not installed)`, () => {
      const other = `ben.${name.toLowerCase()}`;
      let ann: Anyone;
      beforeAll(async () => {
        const [port = 0] = await cluster.ports.take(1);
        ann = new Anyone(await start(port));
        await ann.hands.open(`http://${formatAddress(cluster.node('n1').http)}/`);
      });
      afterAll(() => ann?.hands.close());

      /** Whether the picture of the last message with this text has loaded. */
      const hasPicture = (text: string): Promise<boolean> =>
        ann.hands.run((wanted) => {
          const rows = [...document.querySelectorAll<HTMLElement>('.message')];
          const last = rows.findLast((row) => row.innerText.includes(wanted));
          return last?.querySelector<HTMLImageElement>('.picture img')?.naturalWidth === 48;
        }, text);

      it('signs up, sends a message, replies, reacts and edits', async () => {
        const friend = await createBen(other);
        await ann.enter('Name');
        await ann.hands.type(`Ann ${name}`);
        await ann.use('Create account');
        await ann.say(`Hello from **${name}**`.replaceAll('*', ''));
        await friend.ask(`3|#general|Who has the key, @ann.${name.toLowerCase()}?`);
        // Include the browser's name, because the earlier browsers' tests posted the same text.
        const keyMessage = `Who has the key, @Ann ${name}`;
        await ann.reads(keyMessage);
        await ann.useTool(keyMessage, 'Reply');
        await ann.reads('Also send to #general', '.thread');
        await ann.hands.click('.also input');
        await ann.hands.run(() => document.querySelector<HTMLElement>('.thread textarea')?.focus(), null);
        await ann.hands.type(`${name} has it`);
        await ann.hands.press('Enter');
        await ann.reads(`${name} has it`, '.thread .message[data-id]');
        await ann.use('Close the replies');
        await until('the thread is closed', () =>
          ann.hands.run(() => !document.querySelector('.thread'), null),
        );
        await ann.reads(`Ben Yılmaz ${other}`, '.message .quote');
        await ann.useTool(keyMessage, '👍');
        await ann.readsBeside(keyMessage, '👍 1');
        await until('the field has the focus again', async () => {
          await ann.hands.run(() => document.querySelector<HTMLElement>('.composer textarea')?.focus(), null);
          return (await ann.field()) === '';
        });
        await ann.hands.press('ArrowUp');
        await until('the message is in the field', async () => (await ann.field()) === `${name} has it`);
        await ann.hands.type(', at home');
        await ann.hands.press('Enter');
        await ann.readsBeside(`${name} has it, at home`, 'edited');
        // A headless browser may lack the focus, and then marks nothing as read. Sending a message always
        // marks the room as read.
        await ann.say(`That is settled, says ${name}`);
      });

      it('creates a room, and invites a user by display name', async () => {
        await ann.use('New room');
        await ann.reads('Who can join?');
        await ann.hands.type(`Team ${name}`);
        await ann.hands.press('Enter');
        await ann.reads(`#Team ${name}`, '.conversation header');
        await ann.use('About this room');
        await ann.use('People');
        await ann.enter('Invite people');
        await ann.hands.type(`ben yilmaz ${other}`);
        await ann.hands.press('Enter');
        await ann.reads('Done.', 'dialog');
        await ann.hands.press('Escape');
      });

      it('sends a picture, and keeps a draft across a reload', async () => {
        await ann.hands.choose('input[type=file]', join(folder, 'hut.png'));
        await ann.say(`the hut of ${name}`);
        await until('the picture is there', () => hasPicture(`the hut of ${name}`));
        await ann.hands.type('half a sen');
        await ann.hands.open(`http://${formatAddress(cluster.node('n1').http)}/`);
        await until('it is there', async () => (await ann.field()) === 'half a sen');
        await ann.hands.type('tence');
        await ann.hands.press('Enter');
        await ann.reads('half a sentence', '.message .text');
      });

      it('starts a group conversation, and replies there with a picture', async () => {
        const [third, fourth] = [`${other}.3`, `${other}.4`];
        const friend = await createBen(third);
        await createBen(fourth);
        await ann.use('New message');
        await ann.enter('To one person');
        await ann.hands.type(third);
        await ann.hands.press('Enter');
        await ann.reads(`Ben Yılmaz ${third}`, 'dialog .members');
        await ann.hands.type(fourth);
        await ann.use('Write');
        await ann.reads(`Ben Yılmaz ${fourth}`, 'dialog .members');
        await ann.hands.type('Hello');
        await ann.hands.press('Enter');
        await ann.reads(`Ben Yılmaz ${third} and Ben Yılmaz ${fourth}`, '.conversation header');
        const conversation = await ann.hands.run(() => decodeURIComponent(location.hash.slice(1)), null);
        await friend.ask(`3|${conversation}|Where is the hut?`);
        await ann.reads('Where is the hut?', '.message');
        await ann.useTool('Where is the hut?', 'Reply');
        await ann.hands.choose('input[type=file]', join(folder, 'hut.png'));
        await ann.say(`here, says ${name}`);
        await until('the picture is there', () => hasPicture(`here, says ${name}`));
        await ann.reads('Where is the hut?', '.message .quote');
      });

      it('opens a room at the first unread message, and jumps to the end', async () => {
        const friend = await createBen(`${other}.2`);
        for (let line = 1; line <= UNREAD; line += 1) await friend.ask(`3|#general|news ${line} of ${name}`);
        await ann.turnTo('#general');
        await ann.reads('New', '.day.unread');
        await ann.reads(`${UNREAD} new`, '.to-end');
        const isInViewport = (text: string): Promise<boolean> =>
          ann.hands.run((wanted) => {
            const view = document.querySelector('.scroller')?.getBoundingClientRect();
            const row = [...document.querySelectorAll('.message .text')].find(
              (it) => it.textContent === wanted,
            );
            const at = row?.getBoundingClientRect();
            return view !== undefined && at !== undefined && at.top >= view.top && at.bottom <= view.bottom;
          }, text);
        expect(await isInViewport(`news 1 of ${name}`)).toBe(true);
        await ann.hands.click('.to-end');
        await until('the end is there', () => isInViewport(`news ${UNREAD} of ${name}`));
      });

      it('sends messages and files after the node that served the page has died', async () => {
        await cluster.kill('n1');
        await ann.hands.run(() => document.querySelector<HTMLElement>('.composer textarea')?.focus(), null);
        await ann.say(`Is anybody there, asks ${name}?`);
        await ann.hands.choose('input[type=file]', join(folder, 'hut.png'));
        await ann.say(`the hut of ${name}`);
        await until('the picture is there', () => hasPicture(`the hut of ${name}`));
        cluster.start('n1');
        await cluster.untilHealed('n1');
      });
    });
});

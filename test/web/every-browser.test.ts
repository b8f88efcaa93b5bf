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

interface Installed {
  readonly name: string;
  readonly isThere: boolean;
  readonly start: (port: number) => Promise<Hands>;
}

const BROWSERS: readonly Installed[] = [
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

describe.runIf(IS_DEEP)('a day in every browser', () => {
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

  /** Somebody without a browser, whose name has letters of its own. */
  const ben = async (name: string): Promise<LineClient> => {
    const client = await cluster.connect('n2');
    await client.ask(`1|${name}`);
    await client.ask(`profile|name|Ben Yılmaz ${name}`);
    await client.ask('welcome');
    return client;
  };

  for (const { name, isThere, start } of BROWSERS)
    describe.skipIf(!isThere)(`${name} (left out where it is not installed)`, () => {
      const other = `ben.${name.toLowerCase()}`;
      let ann: Anyone;
      beforeAll(async () => {
        const [port = 0] = await cluster.ports.take(1);
        ann = new Anyone(await start(port));
        await ann.hands.open(`http://${formatAddress(cluster.node('n1').http)}/`);
      });
      afterAll(() => ann?.hands.close());

      /** Whether the last message with this text has its picture. */
      const hasPicture = (text: string): Promise<boolean> =>
        ann.hands.run((wanted) => {
          const rows = [...document.querySelectorAll<HTMLElement>('.message')];
          const last = rows.findLast((row) => row.innerText.includes(wanted));
          return last?.querySelector<HTMLImageElement>('.picture img')?.naturalWidth === 48;
        }, text);

      it('one signs up, talks, answers, reacts, and changes a message', async () => {
        const friend = await ben(other);
        await ann.enter('Name');
        await ann.hands.type(`Ann ${name}`);
        await ann.use('Create account');
        await ann.say(`Hello from **${name}**`.replaceAll('*', ''));
        await friend.ask(`3|#general|Who has the key, @ann.${name.toLowerCase()}?`);
        // Those who were here before asked the same.
        const question = `Who has the key, @Ann ${name}`;
        await ann.reads(question);
        await ann.useTool(question, 'Reply');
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
        await ann.useTool(question, '👍');
        await ann.readsBeside(question, '👍 1');
        await until('the field has the focus again', async () => {
          await ann.hands.run(() => document.querySelector<HTMLElement>('.composer textarea')?.focus(), null);
          return (await ann.field()) === '';
        });
        await ann.hands.press('ArrowUp');
        await until('the message is in the field', async () => (await ann.field()) === `${name} has it`);
        await ann.hands.type(', at home');
        await ann.hands.press('Enter');
        await ann.readsBeside(`${name} has it, at home`, 'edited');
        // A browser without a screen may lack the focus, and then marks nothing as read. A plain message does.
        await ann.say(`That is settled, says ${name}`);
      });

      it('one makes a room and invites somebody by the name that one reads', async () => {
        await ann.use('New room');
        await ann.reads('Who can join?');
        await ann.hands.type(`Team ${name}`);
        await ann.hands.press('Enter');
        await ann.reads(`#Team ${name}`, '.talk header');
        await ann.use('About this room');
        await ann.use('People');
        await ann.enter('Invite people');
        await ann.hands.type(`ben yilmaz ${other}`);
        await ann.hands.press('Enter');
        await ann.reads('Done.', 'dialog');
        await ann.hands.press('Escape');
      });

      it('one sends a picture, and what was typed survives a reload', async () => {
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

      it('one writes to several people, and answers them with a picture', async () => {
        const [third, fourth] = [`${other}.3`, `${other}.4`];
        const friend = await ben(third);
        await ben(fourth);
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
        await ann.reads(`Ben Yılmaz ${third} and Ben Yılmaz ${fourth}`, '.talk header');
        const talk = await ann.hands.run(() => decodeURIComponent(location.hash.slice(1)), null);
        await friend.ask(`3|${talk}|Where is the hut?`);
        await ann.reads('Where is the hut?', '.message');
        await ann.useTool('Where is the hut?', 'Reply');
        await ann.hands.choose('input[type=file]', join(folder, 'hut.png'));
        await ann.say(`here, says ${name}`);
        await until('the picture is there', () => hasPicture(`here, says ${name}`));
        await ann.reads('Where is the hut?', '.message .quote');
      });

      it('one goes on where one stopped reading', async () => {
        const friend = await ben(`${other}.2`);
        for (let line = 1; line <= UNREAD; line += 1) await friend.ask(`3|#general|news ${line} of ${name}`);
        await ann.turnTo('#general');
        await ann.reads('New', '.day.unread');
        await ann.reads(`${UNREAD} new`, '.to-end');
        const isInSight = (text: string): Promise<boolean> =>
          ann.hands.run((wanted) => {
            const view = document.querySelector('.scroller')?.getBoundingClientRect();
            const row = [...document.querySelectorAll('.message .text')].find(
              (it) => it.textContent === wanted,
            );
            const at = row?.getBoundingClientRect();
            return view !== undefined && at !== undefined && at.top >= view.top && at.bottom <= view.bottom;
          }, text);
        expect(await isInSight(`news 1 of ${name}`)).toBe(true);
        await ann.hands.click('.to-end');
        await until('the end is there', () => isInSight(`news ${UNREAD} of ${name}`));
      });

      it('one notices little when the node of the page dies, and can still send files', async () => {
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

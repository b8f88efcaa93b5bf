/*
 * What users, webhooks and operators see while a chat with `whenFull=refuse` fills up. The tests build on
 * each other. Mia is an administrator, and her room #tea has a webhook. Each sender has 1 MiB for files.
 */

import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { conclave } from '../support/conclave.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { accessibilityViolations } from './accessibility.ts';
import { startChromium } from './browsers/installed-browsers.ts';
import { Person } from './person.ts';

const CODE = 'the-code-of-the-webhook-in-tea';
const PASSWORD = 'plum-harbour-7';
const NO_FILE_SPACE = /filesOfSenderMB=1\).*raise that limit/;
const NO_LINE_SPACE = /storedMessages=\d+\).*raise that limit/;

let cluster: RealCluster;
let browser: Browser;
let mia: Person;
let terminal: LineClient;
let site = '';

const ask = async (line: string): Promise<string> => String(await terminal.askAll(`#q|${line}`));

const attach = (name: string, bytes: number): Promise<void> =>
  mia.page
    .locator('.composer input[type=file]')
    .setInputFiles({ name, mimeType: 'application/zip', buffer: Buffer.alloc(bytes) });

/** Sends a request as the webhook, and returns the status and the body. An object is sent as JSON. */
async function call(path: string, content: FormData | object): Promise<readonly [number, string]> {
  const isForm = content instanceof FormData;
  const headers = { authorization: `Bearer ${CODE}`, ...(!isForm && { 'content-type': 'application/json' }) };
  const response = await fetch(site + path, {
    method: 'POST',
    headers,
    body: isForm ? content : JSON.stringify(content),
  });
  expect(response.headers.has('retry-after')).toBe(false);
  return [response.status, await response.text()];
}

function formWith(bytes: number): FormData {
  const form = new FormData();
  form.append('files', new Blob([new Uint8Array(bytes)]), 'report.bin');
  return form;
}

/** Declares an upload of 500 kB, and returns the status of the response without sending a byte of it. */
async function statusBeforeBytes(url: string): Promise<number | undefined> {
  const upload = request(url, {
    method: 'POST',
    headers: { authorization: `Bearer ${CODE}`, 'content-length': 500_000 },
  });
  upload.flushHeaders();
  const [response] = (await once(upload, 'response')) as [IncomingMessage];
  upload.destroy();
  return response.statusCode;
}

describe('a full chat (needs Chromium)', () => {
  beforeAll(async () => {
    [cluster, browser] = await Promise.all([
      RealCluster.launch({ nodes: 1, irc: true, limits: { whenFull: 'refuse' } }),
      startChromium(),
    ]);
    site = `http://${formatAddress(cluster.node('n1').http)}`;
    await until('the chat refuses', async () => (await cluster.status('n1'))?.whenFull === 'refuse');

    mia = await Person.open(cluster, 'n1', 'mia', browser);
    await mia.createAccount(PASSWORD);
    terminal = await cluster.connect('n1');
    for (const line of [`0|mia123|${PASSWORD}`, 'create|#tea', `hook|#tea|build|${CODE}`]) await ask(line);
    await conclave(cluster, 'users', 'grant-admin', 'mia');
    await mia.openConversation('#tea');
  });

  afterAll(async () => {
    await browser?.close();
    await cluster?.remove();
  });

  it('does not describe lowered size limits as deleting', async () => {
    expect(await conclave(cluster, 'limits', 'filesOfSenderMB=1', 'historyLines=2')).toBe(
      'Set historyLines to 2, filesOfSenderMB to 1.\n',
    );
  });

  it("warns in the composer, in Administration, in doctor and in the metrics of a user's files", async () => {
    await attach('plans.zip', 900_000);
    await mia.page.getByText(/your files use 85% of your space.*refused/).waitFor();
    await mia.send('The plans');
    await mia.page.locator('.attached').waitFor({ state: 'detached' });

    await mia.page.getByRole('button', { name: 'Administration' }).click();
    await mia.page.getByText(/Files of mia: 85%.*filesOfSenderMB=1/).waitFor();
    expect(await accessibilityViolations(mia.page)).toEqual([]);
    await mia.page.keyboard.press('Escape');

    expect(await conclave.report(cluster, 'doctor')).toMatch(
      /The files of mia use 85%.*refused.*filesOfSenderMB=2/,
    );
    expect(await (await fetch(`${site}/metrics`)).text()).toContain('limit="filesOfSenderMB"} 0.85');
    expect(await (await fetch(`${site}/status`)).text()).not.toMatch(/\bmia\b/);
  });

  it("refuses a user's upload before its bytes, also with a ticket for a smaller file", async () => {
    expect(await ask('upload|500000')).toMatch(NO_FILE_SPACE);
    const [url = ''] = /http\S+ticket=[^\s,]+/.exec(await ask('upload|1')) ?? [];
    expect(await statusBeforeBytes(url)).toBe(507);
  });

  it("refuses a webhook's upload on all three routes", async () => {
    expect(await call(`/hooks/${CODE}`, formWith(900_000))).toEqual([200, 'ok']);

    const reason = expect.stringMatching(NO_FILE_SPACE);
    expect(await call(`/hooks/${CODE}`, formWith(500_000))).toEqual([507, reason]);
    expect(await call('/api/v4/files', formWith(500_000))).toEqual([507, reason]);
    expect(await statusBeforeBytes(`${site}/api/v4/files?filename=a.bin`)).toBe(507);
    expect(await call('/api/files.getUploadURLExternal', { filename: 'a', length: 500_000 })).toEqual([
      200,
      reason,
    ]);
  });

  it('keeps a refused file with its caption, and sends both after the limit is raised', async () => {
    await attach('photos.zip', 500_000);
    await mia.page.getByText(NO_FILE_SPACE).waitFor();
    await mia.send('The photos');
    await mia.page
      .locator('.message:has(.failed)', { hasText: 'The photos' })
      .getByText(NO_FILE_SPACE)
      .waitFor();

    await conclave(cluster, 'limits', 'filesOfSenderMB=9');
    await mia.page.getByRole('button', { name: 'Try again' }).click();
    await mia.page.locator('.attached').waitFor({ state: 'detached' });
    expect(await ask('history|#tea')).toMatch(/The photos.*photos\.zip/);
  });

  it('names the limit to the terminal, to IRC and to webhooks once no message fits', async () => {
    await mia.send('Tea at four');
    await until('it is stored', async () => (await ask('history|#tea')).includes('Tea at four'));
    await conclave(cluster, 'limits', `storedMessages=${(await cluster.status('n1'))?.messages}`);

    const reason = expect.stringMatching(NO_LINE_SPACE);
    expect(await ask('3|#tea|hello')).toEqual(reason);
    expect(await call(`/hooks/${CODE}`, { text: 'hello' })).toEqual([507, reason]);
    expect(await call('/api/v4/posts', { channel_id: 'tea', message: 'hello' })).toEqual([507, reason]);
    expect(await call('/api/chat.postMessage', { channel: '#tea', text: 'hello' })).toEqual([200, reason]);

    let received = '';
    const irc = connect(cluster.node('n1').irc ?? expect.unreachable()).on(
      'data',
      (bytes) => (received += String(bytes)),
    );
    onTestFinished(() => void irc.destroy());
    irc.write(`PASS ${PASSWORD}\r\nNICK mia\r\nUSER mia 0 * :Mia\r\n`);
    await until('IRC has joined', () => received.includes(' 366 '));
    irc.write('PRIVMSG #tea :hello\r\n');
    await until('IRC is refused', () => NO_LINE_SPACE.test(received));
  });

  it('keeps a refused edit and a refused message over a reload', async () => {
    const field = mia.page.getByRole('textbox', { name: /^Message to/ });
    await field.press('ArrowUp');
    await until('the edit has begun', async () => (await field.inputValue()) === 'Tea at four');
    await mia.send('Tea at five, in the garden');
    await mia.send('Is anybody there?');

    const refusals = mia.page.locator('.refused', { hasText: NO_LINE_SPACE });
    await refusals.nth(1).waitFor();
    await mia.page.reload();
    await mia.untilShown('Tea at four');
    await refusals.getByText('Tea at five').waitFor();
    await refusals.getByText('Is anybody there?').waitFor();
    expect(mia.errors).toEqual([]);
  });

  it('reports what switching back would delete, and keeps that choice after a restart', async () => {
    expect(await conclave(cluster, 'limits', 'whenFull=delete-oldest', '--dry-run')).toMatch(
      /historyLines=2 deletes about \d+ messages[^]*storedMessages=\d+ deletes about/,
    );
    expect(await conclave(cluster, 'limits', 'whenFull=delete-oldest')).toContain('historyDays=36500');

    await cluster.kill('n1', 'SIGKILL');
    cluster.start('n1');
    await cluster.untilReady();
    expect(await conclave(cluster, 'limits')).toContain('whenFull=delete-oldest');
  });
});

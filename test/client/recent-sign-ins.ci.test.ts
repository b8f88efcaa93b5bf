/* How the terminal and the library get a recent sign-in under version 13. A login code gives them none. */

import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createClient } from '../../src/client/index.ts';
import { parseNodeList } from '../../src/client/nodes.ts';
import { NEXT } from '../support/next-rules.ts';
import { serveChat, type ServedChat } from '../support/served-chat.ts';
import { until } from '../support/until.ts';
import { fakeTerminal } from './terminal/fake-terminal.ts';

const LOGIN_CODE = 'a-login-code-that-nobody-can-guess';
let chat: ServedChat;

beforeAll(async () => {
  chat = await serveChat(NEXT);
});
afterAll(() => chat.stop());

function connect() {
  const client = createClient({ nodes: [chat.address], as: 'device' });
  onTestFinished(async () => void (await client.close()));
  return client;
}

/** Creates an account, and returns a line that logs in to it by a login code. */
async function lineWithCode(name: string): Promise<string> {
  const client = connect();
  await client.createAccount(name, 'sesame');
  await client.command(`pass|${LOGIN_CODE}`);
  return `enter|${name}123|${LOGIN_CODE}`;
}

it('lets a program create an app password after verify, and delete its account after a login', async () => {
  const client = connect();
  await client.command(await lineWithCode('ann'));
  const refusal = { code: 'DENIED', message: expect.stringContaining('sign in again') };
  await expect(client.createAppPassword('bot')).rejects.toMatchObject(refusal);
  await expect(client.deleteAccount()).rejects.toMatchObject(refusal);

  expect(await client.command('verify|sesame')).toMatchObject({ code: 'ok' });
  await client.createAppPassword('bot');

  await client.login('ann', 'sesame');
  await client.deleteAccount();
  expect(await client.listAccounts('ann')).toEqual([]);
});

it('tells a user of the terminal to log in again before /delete', async () => {
  const terminal = fakeTerminal({ nodes: parseNodeList([chat.address]) });
  await terminal.type(`/raw ${await lineWithCode('ben')}`, 'ben> ');
  await terminal.type('/delete', 'To confirm');
  await terminal.type('/delete', 'type /login ben, and then repeat');

  await terminal.type('/login ben', 'Password for ben');
  const start = terminal.screen().length;
  await terminal.type('sesame', '');
  await until('ben has logged in again', () => terminal.screen().includes('logged in', start));
  await terminal.type('/delete', '');
  await until('the terminal asks again', () => terminal.screen().includes('To confirm', start));
  await terminal.type('/delete', '');

  const observer = connect();
  await until('ben is deleted', async () => (await observer.listAccounts('ben')).length === 0);
  await terminal.quit();
});

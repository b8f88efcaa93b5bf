/* The terminal and the library, with accounts that have a second factor and the password `sesame`. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { NodeConnection } from '../../../src/client/create-client.ts';
import { createClient } from '../../../src/client/index.ts';
import { parseNodeList } from '../../../src/client/nodes.ts';
import { pipedChat } from '../../../src/client/terminal/terminal-chat.ts';
import { SEED, STEP_MS, codeAt } from '../../support/authenticator.ts';
import { serveChat, type ServedChat } from '../../support/served-chat.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { until } from '../../support/until.ts';
import { fakeTerminal } from './fake-terminal.ts';

const PROMPT = 'Code from your authenticator app';
let chat: ServedChat;

beforeAll(async () => {
  chat = await serveChat();
});
afterAll(() => chat.stop());

const openTerminal = () => fakeTerminal({ nodes: parseNodeList([chat.address]) });
const nextCode = (): string => codeAt(Date.now() + STEP_MS);

async function enrolled(name: string) {
  const client = createClient({ nodes: [chat.address], as: 'device' });
  onTestFinished(async () => void (await client.close()));
  const usedCode = codeAt(Date.now());
  expect(await client.command(`enrol|${SEED}|${usedCode}|1|${name}|sesame`)).toMatchObject({ code: 'ok' });
  return { client, usedCode };
}

describe('terminal login with a second factor', () => {
  it('asks until the code is right, and neither shows a code nor sends an early one as a message', async () => {
    const { client, usedCode } = await enrolled('ann');
    await client.createRoom('#den');
    const terminal = openTerminal();
    await terminal.type('ann', 'Password for ann');

    const resume = chat.pauseLog();
    await terminal.type('sesame', 'none): \n');
    await terminal.type('111 222', '111 222');
    resume();
    await terminal.shows(PROMPT);

    await terminal.type('12|0', 'A code has 6 digits');
    await terminal.type(codeAt(0), 'this code is wrong');
    await terminal.type(usedCode, 'used already');
    const code = nextCode().replace(/.../, '$& ');
    await terminal.type(code, 'ann → #den> ');
    await terminal.type('/app irssi', 'App password for irssi');
    await terminal.quit();

    for (const secret of ['sesame', usedCode, code]) expect(terminal.screen()).not.toContain(secret);
    expect((await client.history('#den')).filter(({ kind }) => kind === 'text')).toEqual([]);
  });

  it('can be canceled, and renews a sign-in for /app', async () => {
    const { client } = await enrolled('ben');
    const loginCode = 'a-login-code-that-nobody-can-guess';
    await client.command(`pass|${loginCode}`);
    const terminal = openTerminal();

    await terminal.type('/raw 0|ben123|sesame', PROMPT);
    await terminal.type('\u0003', 'Login canceled.');

    await terminal.type(`/raw enter|ben123|${loginCode}`, 'ben> ');
    await terminal.type('/app irssi', 'type /login ben, and then repeat');
    await terminal.type('/login ben', 'Password for ben');
    const start = terminal.screen().length;
    await terminal.type('sesame', '');
    await until('the code is asked for again', () => terminal.screen().includes(PROMPT, start));
    await terminal.type(nextCode(), '');
    await until('ben has logged in again', () => terminal.screen().includes('logged in', start));
    await terminal.type('/app irssi', 'App password for irssi');
    await terminal.quit();
  });

  it('does not quote a sign-in line that is typed as a name', async () => {
    const terminal = openTerminal();
    await terminal.type(`enrol|${SEED}|123456|1|cy|sesame`, 'Type only your name');
    await terminal.quit();
  });
});

describe('programs and a second factor', () => {
  it('fail to log in, with advice to use an app password', async () => {
    const { client } = await enrolled('bot');
    await expect(client.login('bot', 'sesame')).rejects.toMatchObject({
      code: 'DENIED',
      message: expect.stringContaining('app password'),
    });

    const errors = new PassThrough();
    const streams = { input: Readable.from('/login bot sesame\n'), output: new PassThrough(), errors };
    expect(await pipedChat({ nodes: parseNodeList([chat.address]) }, streams)).toBe(false);
    expect(await text(errors.end())).toContain('log in with an app password');
  });

  it('store no unanswered sign-in line in a state file', async () => {
    const stateFile = join(temporaryFolder(), 'state.json');
    const client = createClient({ nodes: [chat.address], stateFile });
    await client.createAccount('dan');

    // The client first checks its login, so the log may stop only when the sign-in is sent.
    const write = Reflect.get(NodeConnection.prototype, 'write');
    const spy = vi.spyOn(NodeConnection.prototype, 'write');
    onTestFinished(() => spy.mockRestore());
    const isSent = new Promise<() => void>((resolve) => {
      spy.mockImplementation(function (this: NodeConnection, text) {
        if (text.includes('enrol|')) resolve(chat.pauseLog());
        write.call(this, text);
      });
    });

    const lines = [`enrol|${SEED}|123456|0|dan123`, 'otp|123456|0|dan123', '3|dan|hello'];
    const replies = Promise.all(lines.map((line) => client.command(line)));
    onTestFinished(await isSent);
    await until('the message is saved', () => readFileSync(stateFile, 'utf8').includes('hello'));
    await client.close(0);

    const saved: unknown = JSON.parse(readFileSync(stateFile, 'utf8'));
    expect(saved).toMatchObject({ unanswered: [], waiting: ['3|dan|hello'], login: null });
    expect((await replies).map(({ code }) => code)).toEqual(['unknown', 'unavailable', 'kept']);
  });
});

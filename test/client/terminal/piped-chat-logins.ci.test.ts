/*
 * Runs `pipedChat`, the terminal client for scripts, beside other logins of the same account. An account
 * keeps `clientsPerAccount` clients, and the cluster forgets the oldest when another one logs in.
 *
 * A "run" is one call of it, like `echo … | conclave chat`. Its input has slash commands or protocol lines.
 * The user `reader` checks what arrives in #builds.
 */

import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createClient, type DeviceClient } from '../../../src/client/index.ts';
import { parseNodeList } from '../../../src/client/nodes.ts';
import { pipedChat } from '../../../src/client/terminal/terminal-chat.ts';
import { serveChat, type ServedChat } from '../../support/served-chat.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { until } from '../../support/until.ts';
import { LIMITS } from '../../transport/pipe/pipe-harness.ts';

/** The indexes of four more runs than an account keeps clients. */
const MORE_THAN_THE_LIMIT = Array.from({ length: LIMITS.clientsPerAccount + 4 }, (_, index) => index);

let chat: ServedChat;
let reader: DeviceClient;

beforeAll(async () => {
  chat = await serveChat();
  reader = createClient({ nodes: [chat.address], as: 'device' });
  await reader.createAccount('reader');
  await reader.createRoom('#builds');
});

afterAll(async () => {
  await reader.close();
  await chat.stop();
});

/** Starts a run, whose input stays open until `end`. */
function start(lines: string, options: { readonly stateFile?: string } = {}) {
  const [input, output, errors] = [new PassThrough(), new PassThrough(), new PassThrough()];
  let printed = '';
  output.on('data', (text) => (printed += String(text)));
  errors.resume();

  input.write(lines);
  const ended = pipedChat({ nodes: parseNodeList([chat.address]), ...options }, { input, output, errors });

  return {
    untilPrinted: (text: string) => until(`${text} is printed`, () => printed.includes(text)),
    async end(lastLines = '') {
      input.end(lastLines);
      return { succeeded: await ended, printed };
    },
  };
}

/** Creates an account that is a member of #builds, and returns its first device. */
async function member(name: string, password = ''): Promise<DeviceClient> {
  const device = createClient({ nodes: [chat.address], as: 'device' });
  onTestFinished(async () => void (await device.close()));
  await device.createAccount(name, password);
  await device.joinRoom('#builds');
  return device;
}

/** The texts that this user has posted in #builds. */
async function postsOf(name: string): Promise<readonly string[]> {
  const lines = await reader.history('#builds', { limit: 100 });
  return lines.filter(({ from, kind }) => from === name && kind === 'text').map(({ text }) => text);
}

describe('piped runs on one account', () => {
  it('all post at the same time, if the account has a client for each', async () => {
    await (await member('matrix')).close();
    const runs = Array.from({ length: LIMITS.clientsPerAccount }, () => start('/login matrix\n'));
    for (const run of runs) await run.untilPrinted('is now logged in');

    const results = await Promise.all(runs.map((run) => run.end('/to #builds passed\n')));

    expect(results).toMatchObject(runs.map(() => ({ succeeded: true })));
    expect(await postsOf('matrix')).toEqual(runs.map(() => 'passed'));
  });

  it('all post once, if five times as many start together as the account has clients', async () => {
    await (await member('burst')).close();
    const jobs = Array.from({ length: 5 * LIMITS.clientsPerAccount }, (_, index) => `job ${index}`);
    const runs = jobs.map(() => start('/login burst\n'));
    for (const run of runs) await run.untilPrinted('is now logged in');

    const results = await Promise.all(runs.map((run, index) => run.end(`/to #builds ${jobs[index]}\n`)));

    expect(results).toMatchObject(jobs.map(() => ({ succeeded: true })));
    expect((await postsOf('burst')).toSorted()).toEqual(jobs.toSorted());
  });

  it('log in again and post once, if more were logged in than the account has clients', async () => {
    await member('ci', 'a password');

    const runs = [];
    for (const _ of MORE_THAN_THE_LIMIT) {
      const run = start('0|ci123|a password\n');
      await run.untilPrinted('is now logged in');
      runs.push(run);
    }

    const results = [];
    for (const [index, run] of runs.entries()) results.push(await run.end(`/to #builds job ${index}\n`));

    const printed = 'user : ci is now logged in\nsent to #builds\n';
    expect(results).toEqual(runs.map(() => ({ succeeded: true, printed })));
    expect((await postsOf('ci')).toSorted()).toEqual(runs.map((_, index) => `job ${index}`).toSorted());
  });

  it('do not log out a connected device or program, however many follow each other', async () => {
    const device = await member('nightly');
    await using program = createClient({ nodes: [chat.address] });
    await program.login('nightly');

    for (const index of MORE_THAN_THE_LIMIT)
      expect(await start(`/login nightly\n/to #builds ${index}\n`).end()).toMatchObject({ succeeded: true });

    await device.send('#builds', 'device');
    await program.send('#builds', 'program');
    expect(await postsOf('nightly')).toEqual([...MORE_THAN_THE_LIMIT.map(String), 'device', 'program']);
  });

  it('do not log out an offline device if they share a state file', async () => {
    const folder = temporaryFolder();
    const laptop = { stateFile: join(folder, 'laptop.json') };
    await start('/create agent\n/join #builds\n', laptop).end();

    for (const index of MORE_THAN_THE_LIMIT)
      await start(`/login agent\n/to #builds ${index}\n`, { stateFile: join(folder, 'agent.json') }).end();

    await start('/to #builds laptop\n', laptop).end();
    expect(await postsOf('agent')).toEqual([...MORE_THAN_THE_LIMIT.map(String), 'laptop']);
  });

  it('do not log in again after the user has revoked their login', async () => {
    const device = await member('revoked');
    const run = start('/login revoked\n');
    await run.untilPrinted('is now logged in');
    // Setting a password ends the account's other logins.
    await device.command('password||a password');

    expect(await run.end('/to #builds late\n')).toEqual({
      succeeded: false,
      printed: 'user : revoked is now logged in\nPlease create or login your account first\n',
    });
  });
});

describe('a piped run', () => {
  it('sends backslashes as typed', async () => {
    await member('windows');
    const path = String.raw`C:\new\temp\\x`;
    const script = `/login windows\n/to #builds ${path}\n/raw 3|#builds|${path}\n3|reader|${path}\n`;

    // The path goes to #builds twice, as plain text and with /raw, and once to reader as a protocol line.
    expect((await start(script).end()).printed).toContain(`sends a new message ${path} to reader`);
    expect(await postsOf('windows')).toEqual([path, path]);
  });

  it('prints only the direct messages that it receives, each in one run', async () => {
    const device = await member('quiet');
    await device.close();
    await reader.send('quiet', 'first');
    await reader.send('#builds', 'in the room');
    await reader.notice('quiet', 'a notice');
    await reader.edit(await reader.send('quiet', 'secnod'), 'second');

    const run = start('/login quiet\n/to #builds\n/to reader mine\n');
    await run.untilPrinted('sent to reader');
    await reader.send('quiet', 'two\nlines');
    await run.untilPrinted('lines');

    const { printed } = await run.end();
    expect(printed.replace('user : quiet is now logged in\n', '').split('\n')).toEqual([
      'reader: first',
      'reader: second',
      'sent to reader',
      'reader: two\\u{a}lines',
      '',
    ]);

    // The next run finds none of them again.
    expect((await start('/login quiet\n/read\n').end()).printed).toBe(
      'user : quiet is now logged in\nNo new messages\n',
    );
  });

  it('prints a waiting message once if it reads the mailbox after the login', async () => {
    await (await member('away')).close();
    await reader.send('away', 'are you there?');
    const { printed } = await start('/login away\n/read\n').end();
    expect(printed.match(/are you there/g)).toHaveLength(1);
  });

  it('prints and removes all waiting messages if it only logs in, even between many lines of rooms', async () => {
    await (await member('brief')).close();
    await reader.send('brief', 'hello');
    await Promise.all(Array.from({ length: 700 }, () => reader.send('#builds', 'chatter')));
    await reader.send('brief', 'goodbye');

    expect((await start('/login brief\n').end()).printed).toMatch(/reader: hello\n.*reader: goodbye\n/s);
    expect((await start('4|brief123\n').end()).printed).toBe('No new messages\n');
  });
});

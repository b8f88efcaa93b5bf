/* Somebody has copied a state file. Its login ends, and the owner signs in again with the original. */

import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { readStateFile } from '../../src/client/create-client.ts';
import { createClient, type ChatClient, type ChatClientOptions } from '../../src/client/index.ts';
import { pipedChat } from '../../src/client/terminal/terminal-chat.ts';
import { Command } from '../support/command.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until, within } from '../support/until.ts';
import { fakeTerminal } from './terminal/fake-terminal.ts';

const [OLD_PASSWORD, NEW_PASSWORD] = ['the old secret', 'a newer secret'];

let cluster: RealCluster;
let ben: ChatClient;

beforeAll(async () => {
  cluster = await RealCluster.launch();
  ben = createClient({ nodes: cluster.clientNodes('n1'), as: 'device' });
  await ben.createAccount('ben');
  await ben.createRoom('#den');
});

afterAll(async () => {
  await ben.close();
  await cluster.remove();
});

const fileOf = (name: string): string => join(cluster.folder, `${name}.state.json`);
const optionsOf = (name: string) => ({ nodes: cluster.clientNodes('n1'), stateFile: fileOf(name) });
const savedOf = (name: string) => readStateFile(fileOf(name))!;
const copyFileOf = (name: string): void => copyFileSync(fileOf(name), fileOf(`${name}-copy`));

function start(name: string, options: Partial<ChatClientOptions> = {}): ChatClient {
  const client = createClient({ ...optionsOf(name), ...options });
  onTestFinished(async () => void (await client.close()));
  return client;
}

/** Creates the account with a state file, and copies that file. */
async function createAndCopy(name: string, as: 'program' | 'device'): Promise<void> {
  const client = start(name, { as });
  await client.createAccount(name, OLD_PASSWORD);
  await client.close();
  copyFileOf(name);
}

/** Ends all logins of the account. Returns the password field that signs in, and sets `NEW_PASSWORD`. */
async function revokeAll(name: string): Promise<string> {
  const command = new Command(['users', 'reset-password', name, '--revoke-all'], cluster.folder);
  expect((await within('the reset has ended', command.ended)).code, command.stderr).toBe(0);
  return `${/0\|\w+123\|([^|]+)\|/.exec(command.stdout)?.[1]}|${NEW_PASSWORD}`;
}

/** Sends commands under the ID and the next numbers of the copy. Returns all that the node has written. */
async function sendAsCopy(name: string, ...commands: string[]): Promise<string> {
  const { clientId, nextNumber, device } = savedOf(`${name}-copy`);
  const connection = await cluster.connect('n2');
  connection.send(`hello|${clientId}|${nextNumber}${device === true ? '|device' : ''}`);
  [...commands, 'bye'].forEach((line, index) => connection.send(`#${nextNumber + index}|${line}`));
  return (await connection.untilEnd()).join('\n');
}

async function expectCopyLoggedOut(name: string): Promise<void> {
  expect(await sendAsCopy(name, 'chats')).toMatch(/^#\d+\|(?:denied|expired)\|/m);
}

describe('a copy of a state file stays logged out', () => {
  it('if the terminal was open at the reset, and the user signs in there', async () => {
    await createAndCopy('ann', 'device');
    const terminal = fakeTerminal(optionsOf('ann'));
    await terminal.shows('connected to');
    const password = await revokeAll('ann');
    await terminal.shows('you have been logged out');

    // On a busy machine, the terminal may have moved to another node during the reset.
    const signInStart = terminal.screen().length;
    await terminal.type(`/raw 0|ann123|${password}`, 'logged in');
    await ben.send('ann', '<1>');
    await terminal.shows('<1>');
    await terminal.quit();

    expect(terminal.screen().slice(signInStart)).not.toContain('connected to');
    await expectCopyLoggedOut('ann');
  });

  it('if a script signs in at its next run', async () => {
    await createAndCopy('script', 'device');
    const input = Readable.from([`0|script123|${await revokeAll('script')}\n3|ben|back\n`]);

    const streams = { input, output: new PassThrough().resume(), errors: new PassThrough().resume() };
    expect(await pipedChat(optionsOf('script'), streams)).toBe(true);
    await expectCopyLoggedOut('script');
  });

  it.each(['program', 'device'] as const)('if a %s signs in before it has heard of the reset', async (as) => {
    await createAndCopy(as, as);
    const password = await revokeAll(as);

    const client = start(as, { as });
    const replies = await Promise.all([client.command(`0|${as}123|${password}`), client.command('3|ben|hi')]);
    expect(replies).toMatchObject([{ code: 'ok' }, { code: 'ok' }]);
    await client.close();
    await expectCopyLoggedOut(as);
  });

  // Deleting one's own account leaves a client logged out without a reason, so no node sends a notice.
  it('if it has used the next numbers, and has erased the notice of the logout', async () => {
    await createAndCopy('eve', 'device');
    const password = await revokeAll('eve');
    await sendAsCopy('eve', '1|mallory', '5|mallory123');
    expect(await ben.listAccounts('mallory')).toEqual([]);

    const client = start('eve', { as: 'device' });
    expect(await client.command(`0|eve123|${password}`)).toMatchObject({ code: 'ok' });
    await client.close();
    await expectCopyLoggedOut('eve');
  });

  it('if it was made after a mistyped password', async () => {
    await createAndCopy('typo', 'device');
    const password = await revokeAll('typo');
    const client = start('typo', { as: 'device' });
    expect(await client.command('0|typo123|wrong')).toMatchObject({ code: 'not-found' });
    copyFileOf('typo');

    expect(await client.command(`0|typo123|${password}`)).toMatchObject({ code: 'ok' });
    await client.close();
    await expectCopyLoggedOut('typo');
  });

  it('if it was made before the first sign-in', async () => {
    const client = start('early');
    await client.listAccounts();
    copyFileOf('early');

    await client.createAccount('early', OLD_PASSWORD);
    await client.close();
    await expectCopyLoggedOut('early');
  });
});

describe('a device with a state file', () => {
  async function startReading(name: string, password: string) {
    const texts: string[] = [];
    const client = start(name, {
      as: 'device',
      // Only `close` acknowledges.
      limits: { ackAfterMs: 600_000 },
      onMessage: ({ text }) => void (text.startsWith('<') && texts.push(text)),
    });
    expect(await client.command(`0|${name}123|${password}`)).toMatchObject({ code: 'ok' });
    return { client, texts, shows: (text: string) => until(`${text} is shown`, () => texts.includes(text)) };
  }

  it('keeps its ID, its numbers and its position if it logs in at every start', async () => {
    const owner = start('owner');
    await owner.createAccount('bot', OLD_PASSWORD);
    const appPassword = await owner.createAppPassword('bot');
    const first = await startReading('bot', appPassword);
    await first.client.command('join|#den');
    await first.client.close();
    const before = savedOf('bot');
    await ben.send('#den', '<missed>');

    const second = await startReading('bot', appPassword);
    await second.shows('<missed>');
    expect(savedOf('bot').clientId).toBe(before.clientId);
    expect(savedOf('bot').nextNumber).toBeGreaterThan(before.nextNumber);
  });

  it.each(['stays open', 'restarts'])('shows each message once if it %s to sign in', async (how) => {
    const name = how === 'restarts' ? 'rita' : 'otto';
    await createAndCopy(name, 'device');
    const first = await startReading(name, OLD_PASSWORD);
    await first.client.command('join|#den');
    await ben.send(name, '<unacknowledged>');
    await ben.send('#den', '<room>');
    await first.shows('<room>');

    const password = await revokeAll(name);
    await until('the client is logged out', () => first.client.account === null);
    await ben.send('#den', '<missed>');
    await ben.send(name, '<while logged out>');

    if (how === 'restarts') await first.client.close();
    else await first.client.command(`0|${name}123|${password}`);
    const last = how === 'restarts' ? await startReading(name, password) : first;
    await ben.send(name, '<after>');
    await last.shows('<after>');

    const texts = last === first ? first.texts : [...first.texts, ...last.texts];
    expect(texts).toEqual(['<unacknowledged>', '<room>', '<missed>', '<while logged out>', '<after>']);
  });
});

/*
 * Runs the example programs in examples/ and in the docs, unchanged except for addresses. `serveChat` starts
 * a chat server for a test. `as: 'device'` makes a client that receives all events of its account, and
 * `about` is the ID of the message that a reply answers.
 */

import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { findFreePorts } from '../../src/cli/node/preflight.ts';
import { createClient } from '../../src/client/index.ts';
import { Command } from '../support/command.ts';
import { serveChat } from '../support/served-chat.ts';
import { until } from '../support/until.ts';

const repository = fileURLToPath(new URL('../..', import.meta.url));

let folder: string;
let running: Command | undefined;

/** Builds the library, and creates a project folder in which programs can import it. */
beforeAll(() => {
  execFileSync(process.execPath, [join(repository, 'bin/build.js')]);
  folder = mkdtempSync(join(tmpdir(), 'conclave-examples-'));
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(repository, join(folder, 'node_modules/conclave'));
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
});

afterEach(() => running?.kill());

afterAll(() => rmSync(folder, { recursive: true }));

const run = (program: string, ...args: readonly string[]): Command =>
  (running = new Command(args, folder, program));

describe('examples', () => {
  it('echo-bot.js replies, catches up after it was killed, and exits cleanly on SIGTERM', async () => {
    const chat = await serveChat();
    const client = createClient({ nodes: [chat.address] });
    const answers = client.messages();
    const bot = join(repository, 'examples/echo-bot.js');
    const first = run(bot, chat.address);
    await first.untilPrinted(/Ready/);
    await client.createAccount('ann');
    await client.send('echo', 'one');
    expect((await answers.next()).value).toMatchObject({ from: 'echo', text: 'You said: one' });
    first.kill();
    await first.ended;
    await client.send('echo', 'two');
    const second = run(bot, chat.address);
    expect((await answers.next()).value).toMatchObject({ from: 'echo', text: 'You said: two' });
    second.signal('SIGTERM');
    expect(await second.ended).toEqual({ code: 0, signal: null });
    await client.close();
    await chat.stop();
  });

  it('the greeter in docs/client.md creates its room, greets a user, and rejects a bad room name', async () => {
    const chat = await serveChat();
    const page = readFileSync(join(repository, 'docs/client.md'), 'utf8');
    const programs = [...page.matchAll(/```js\n(.*?)```/gs)].map(([, program = '']) => program);
    const program = (programs.find((source) => source.includes('greeter')) ?? '').replace(
      '127.0.0.1:6666',
      chat.address,
    );
    writeFileSync(join(folder, 'greeter.js'), program);
    writeFileSync(
      join(folder, 'mistyped.js'),
      program.replaceAll("'greeter'", "'other'").replaceAll("'#lobby'", "'lobby'"),
    );
    run(join(folder, 'greeter.js'));
    const ann = createClient({ nodes: [chat.address], as: 'device' });
    await ann.createAccount('ann');
    await until('the room exists', () =>
      ann.joinRoom('#lobby').then(
        () => true,
        () => false,
      ),
    );
    const received = ann.messages();
    expect((await received.next()).value).toMatchObject({ from: 'greeter', text: 'Welcome, ann' });
    await ann.send('#lobby', 'thanks');
    await ann.close();
    running?.kill();
    const mistyped = run(join(folder, 'mistyped.js'));
    expect((await mistyped.ended).code).toBe(1);
    expect(mistyped.stderr).toContain(`a room name must start with #, as in '#lobby', not "lobby"`);
    await chat.stop();
  });

  it('the dice bot in docs/client.md replies and reacts to a mention, and is marked as a bot', async () => {
    const chat = await serveChat();
    const ann = createClient({ nodes: [chat.address], as: 'device' });
    await ann.createAccount('ann');
    await ann.createRoom('#lobby');
    const received = ann.messages();
    const page = readFileSync(join(repository, 'docs/client.md'), 'utf8');
    const [, program = ''] = /```js\n((?:(?!```).)*'dice'.*?)```/s.exec(page) ?? [];
    writeFileSync(join(folder, 'dice.js'), program.replace('127.0.0.1:6666', chat.address));
    run(join(folder, 'dice.js'));
    expect((await received.next()).value).toMatchObject({ kind: 'joined', from: 'dice' });
    await ann.send('#lobby', 'hello @all');
    const mention = await ann.send('#lobby', '@Dice, please');
    const { value: answer } = await received.next();
    expect(answer).toMatchObject({
      about: mention.id,
      text: expect.stringMatching(/^You rolled a [1-6]\.$/),
    });
    expect(await ann.reactions(mention)).toEqual([{ emoji: '🎲', count: 1, by: ['dice'] }]);
    expect(await ann.profile('dice')).toMatchObject({ isBot: true });
    await ann.close();
    running?.kill();
    await chat.stop();
  });

  it('the counter in docs/embedding.md runs on a single-node cluster', async () => {
    const page = readFileSync(join(repository, 'docs/embedding.md'), 'utf8');
    const [, program = ''] = /```js\n(.*?)```/s.exec(page) ?? [];
    const [port] = await findFreePorts(1);
    writeFileSync(
      join(folder, 'counter.js'),
      program.replace(/^const addresses = .*$/m, `const addresses = { n1: '127.0.0.1:${port}' };`),
    );
    const counter = run(join(folder, 'counter.js'));
    expect(await counter.ended).toEqual({ code: 0, signal: null });
    expect(counter.stdout).toBe('5\n');
  });
});

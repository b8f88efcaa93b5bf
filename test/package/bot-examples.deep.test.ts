/*
 * Runs the bots in examples/ and in docs/reference/client-library.md, unchanged except for addresses. They
 * share a cluster from `conclave init` whose sign-up is closed, and whose logins are protected as the
 * installation guide says. They get their accounts as the page describes.
 */

import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { createClient, type ConversationLine, type DeviceClient } from '../../src/client/index.ts';
import { SEED, codeAt } from '../support/authenticator.ts';
import { Command } from '../support/command.ts';
import { ReservedPorts } from '../support/reserved-ports.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until, within } from '../support/until.ts';

const repository = fileURLToPath(new URL('../..', import.meta.url));
const PAGE = readFileSync(join(repository, 'docs/reference/client-library.md'), 'utf8');
const INSTALLATION = readFileSync(join(repository, 'docs/guides/installation.md'), 'utf8');
const PASSWORD = 'a permanent password';

const ports = new ReservedPorts();
const folder = temporaryFolder();
let address: string;
let node: Command;
let ann: DeviceClient;

beforeAll(async () => {
  execFileSync(process.execPath, [join(repository, 'bin/build.js')]);

  // The bots run in this folder, and import `conclave` from the repository.
  await conclave(['init', '127.0.0.1']);
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(repository, join(folder, 'node_modules/conclave'));

  // Replace the default ports with free ones.
  const file = join(folder, 'cluster.config.json');
  const [peer, client, http, irc] = await ports.take(4);
  const config = readFileSync(file, 'utf8')
    .replace(':7001', `:${peer}`)
    .replace(':6666', `:${client}`)
    .replace(':8001', `:${http}`)
    .replace(':6667', `:${irc}`);
  writeFileSync(file, config);
  address = `127.0.0.1:${client}`;

  node = new Command(['node', 'n1'], folder);
  await until('the cluster is healthy', async () => (await Command.run(['status'], folder)).code === 0);
  await conclave(['users', 'registration', 'closed']);

  const [, protection = ''] = /Protect logins\n.*?conclave (settings .*?)\n/s.exec(INSTALLATION) ?? [];
  expect(protection).toContain('secondFactor=all');
  await conclave(protection.split(' '));
  ann = await user('ann');
});

afterAll(async () => {
  await ann.close();
  node.kill();
  await node.ended;
  ports.release();
});

async function conclave(args: readonly string[], input = ''): Promise<string> {
  const result = await Command.runProgram(args, folder, input);
  expect(result).toMatchObject({ code: 0 });
  return result.stdout;
}

/** Creates an account as an operator, and logs in. The login sets its password and its second factor. */
async function user(name: string): Promise<DeviceClient> {
  const [, oneTime] = /days: (\S+)\./.exec(await conclave(['users', 'create', name])) ?? [];
  const client = createClient({ nodes: [address], as: 'device', notices: true });

  const login = `enrol|${SEED}|${codeAt(Date.now())}|0|${name}123|${oneTime}|${PASSWORD}`;
  expect(await client.command(login)).toMatchObject({ code: 'ok' });
  return client;
}

/** Creates a bot's account with the page's command, and returns its app password. */
async function createBot(name: string): Promise<string> {
  const [, command = ''] = /^ +conclave (users create-bot) echo$/m.exec(PAGE) ?? [];
  return /once: (\S+)/.exec(await conclave([...command.split(' '), name]))?.[1] ?? '';
}

async function logInBot(name: string, password: string): Promise<DeviceClient> {
  const client = createClient({ nodes: [address], as: 'device' });
  await client.login(name, password);
  return client;
}

/** The app password that `start` passes to a bot. */
let botPassword: string;
const createAccount = async (name: string): Promise<void> => void (botPassword = await createBot(name));

/** Starts a bot's program, with the node's address as its argument. */
function start(program: string, variables: Readonly<Record<string, string>> = {}): Command {
  return new Command([address], folder, program, { CONCLAVE_PASSWORD: botPassword, ...variables });
}

/** Starts a program that ends with the test. */
function run(...args: Parameters<typeof start>): Command {
  const command = start(...args);
  onTestFinished(async () => {
    command.kill();
    await command.ended;
  });
  return command;
}

/** Writes the page's program that logs in as this account to a file, and returns its path. */
function programOf(name: string, edit = (source: string) => source): string {
  const programs = Array.from(PAGE.matchAll(/```js\n(.*?)```/gs), ([, program = '']) => program);
  const source = programs.find((program) => program.includes(`login('${name}'`)) ?? '';
  const path = join(folder, `${name}.mjs`);
  writeFileSync(path, edit(source.replace(/nodes: \[.*?\]/, `nodes: ['${address}']`)));
  return path;
}

/** Returns the next line from this account that Ann receives. */
async function nextFrom(name: string): Promise<ConversationLine> {
  for (;;) {
    const { value } = await within(`${name} writes`, ann.messages().next());
    if (value.from === name) return value;
  }
}

describe('the echo bots', () => {
  const example = join(repository, 'examples/echo-bot.js');

  beforeAll(() => createAccount('echo'));

  it('echo-bot.js replies, catches up after it was killed, and exits cleanly on SIGTERM', async () => {
    const first = run(example);
    await first.untilPrinted(/Ready/);
    await ann.send('echo', 'one');
    expect(await nextFrom('echo')).toMatchObject({ text: 'You said: one' });

    first.kill();
    await first.ended;
    await ann.send('echo', 'two');
    const second = run(example);
    expect(await nextFrom('echo')).toMatchObject({ text: 'You said: two' });

    second.signal('SIGTERM');
    expect(await second.ended).toEqual({ code: 0, signal: null });
  });

  it('echo-bot.js names the variable if the password is missing', async () => {
    const bot = run(example, { CONCLAVE_PASSWORD: '' });
    expect([(await bot.ended).code, bot.stderr]).toEqual([2, expect.stringContaining('CONCLAVE_PASSWORD')]);
  });

  it('echo.mjs in docs/reference/client-library.md replies', async () => {
    run(programOf('echo'));
    await ann.send('echo', 'three');
    expect(await nextFrom('echo')).toMatchObject({ text: 'You said: three' });
  });
});

describe('an account for a bot', () => {
  it('works with an app password that a user has created, as before version 12', async () => {
    await using owner = await user('older');
    await using bot = await logInBot('older', await owner.createAppPassword('bot'));

    await bot.send('ann', 'hello');
    expect(await nextFrom('older')).toMatchObject({ text: 'hello' });
  });

  it('can be converted from a new account, as `users create` advises', async () => {
    const [, advice = ''] =
      /run: .* (users create-bot .*)/.exec(await conclave(['users', 'create', 'late'])) ?? [];
    const [, password = ''] = /once: (\S+)/.exec(await conclave(advice.split(' '))) ?? [];

    await using bot = await logInBot('late', password);
    expect(await bot.profile('late')).toMatchObject({ isBot: true });
    expect(await conclave(['users', 'show', 'late'])).toMatch(/^signIn=\S+, by app, 1 login, bot$/m);
    expect(await conclave(['users', 'list', 'late'])).toContain('app-only');
    expect(await conclave(['users', 'logout', 'late'])).toContain(advice);
    expect(await conclave(['users', 'set-email', 'late', 'late@example.com'])).toContain('is a bot');
    expect(await conclave(['audit', 'list'])).toMatch(/users create-bot +late +--convert/);
  });
});

describe('the room bots in docs/reference/client-library.md', () => {
  it('the greeter creates its room, greets a user, and rejects a bad room name', async () => {
    await createAccount('greeter');
    run(programOf('greeter'));
    await until('the room exists', async () => (await ann.command('join|#lobby')).code === 'ok');
    expect(await nextFrom('greeter')).toMatchObject({ text: 'Welcome, ann' });

    const mistyped = run(programOf('greeter', (source) => source.replaceAll("'#lobby'", "'lobby'")));
    expect((await mistyped.ended).code).toBe(1);
    expect(mistyped.stderr).toContain(`a room name must start with #, as in '#lobby', not "lobby"`);
  });

  it('the dice bot replies and reacts to a mention, and is marked as a bot', async () => {
    await createAccount('dice');
    await ann.createRoom('#games');
    run(programOf('dice', (source) => source.replace('#lobby', '#games')));
    expect(await nextFrom('dice')).toMatchObject({ kind: 'joined' });

    // @all does not count as a mention of the bot, so its first reply must be to the second message.
    await ann.send('#games', 'hello @all');
    const mention = await ann.send('#games', '@Dice, please');

    expect(await nextFrom('dice')).toMatchObject({
      about: mention.id,
      text: expect.stringMatching(/^You rolled a [1-6]\.$/),
    });
    expect(await ann.reactions(mention)).toEqual([{ emoji: '🎲', count: 1, by: ['dice'] }]);
    expect(await ann.profile('dice')).toMatchObject({ isBot: true });
  });
});

describe('outgoing-webhook.js', () => {
  // The example forwards matching messages of a room to a web service, and posts its answers as `relay`. A
  // mock stands in for that service.
  const example = join(repository, 'examples/outgoing-webhook.js');
  /** The forms that the mock has received, each with its request line. */
  let requests: Record<string, string>[];
  /** How the mock answers any message but `!ping`. */
  let respond: (response: ServerResponse) => unknown;
  let settings: Record<string, string>;
  let bot: Command;
  const service = createServer((request, response) => void serve(request, response));

  async function serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const form = Object.fromEntries(new URLSearchParams(await readText(request)));
    requests.push({
      ...form,
      request: `${request.method} ${request.url} ${request.headers['content-type']}`,
    });
    if (form['text'] === '!ping') response.end('{"text":"pong"}');
    else respond(response);
  }

  beforeAll(async () => {
    await once(service.listen(0, '127.0.0.1'), 'listening');
    await createAccount('relay');
    await ann.createRoom('#ops');
    settings = {
      WEBHOOK_URL: `http://127.0.0.1:${(service.address() as AddressInfo).port}/slack`,
      WEBHOOK_TOKEN: 'the-token',
      ROOMS: '#ops',
      TRIGGER_WORDS: '!deploy, !ping',
    };

    bot = start(example, settings);
    await bot.untilPrinted(/Ready/);
    // Skip the event with which the bot joins #ops.
    await nextFrom('relay');
  });

  beforeEach(() => {
    requests = [];
    respond = (response) => response.end();
  });

  afterAll(async () => {
    bot.kill();
    await bot.ended;
    service.closeAllConnections();
    service.close();
  });

  /** Shows that the bot still works, and has posted nothing else since its last answer. */
  async function expectOnlyPong(): Promise<void> {
    await ann.send('#ops', '!ping');
    expect(await nextFrom('relay')).toMatchObject({ text: 'pong' });
  }

  it("sends a matching message in Slack's form, and posts the answer as a notice", async () => {
    // The answer has Slack's markup for a link, and Slack's escapes, which are decoded only once.
    respond = (response) => response.end('{"text":"<https://ci.example/1|Build 1>\\r\\na &lt; b &amp;lt;"}');
    await ann.send('#ops', '!Deploy <Büro> & 100%');

    expect(await nextFrom('relay')).toMatchObject({
      conversation: '#ops',
      kind: 'notice',
      text: 'Build 1 https://ci.example/1\na < b &lt;',
    });
    expect(requests).toEqual([
      {
        request: 'POST /slack application/x-www-form-urlencoded;charset=UTF-8',
        token: 'the-token',
        team_id: 'conclave',
        team_domain: 'conclave',
        channel_id: 'ops',
        channel_name: 'ops',
        timestamp: expect.stringMatching(/^\d{10}\.\d{6}$/),
        user_id: 'ann',
        user_name: 'ann',
        text: '!Deploy &lt;Büro&gt; &amp; 100%',
        trigger_word: '!deploy',
      },
    ]);
  });

  it('sends no message of a bot, no notice, edit or direct message, and not its own answer', async () => {
    await using other = await logInBot('other', await createBot('other'));
    await other.joinRoom('#ops');
    await other.send('#ops', '!deploy by a bot');
    await ann.notice('#ops', '!deploy as a notice');
    await ann.send('relay', '!deploy directly');
    await ann.send('#ops', 'do not !deploy');
    await ann.setTopic('#ops', '!deploy as a topic');

    respond = (response) => response.end('{"text":"!deploy again"}');
    const sent = await ann.send('#ops', '!deploy once');
    expect(await nextFrom('relay')).toMatchObject({ text: '!deploy again' });

    await ann.edit(sent, '!deploy as an edit');
    await expectOnlyPong();
    expect(requests.map((form) => form['text'])).toEqual(['!deploy once', '!ping']);
  });

  it('cuts a long answer', async () => {
    respond = (response) => response.end(JSON.stringify({ text: '語'.repeat(10_000) }));
    await ann.send('#ops', '!deploy');
    // The example posts at most 2,000 characters.
    expect(await nextFrom('relay')).toMatchObject({ text: `${'語'.repeat(2_000)}…` });
  });

  // Each row has the mock's response, and a text that the bot must log.
  it.each<[string, typeof respond, string]>([
    ['is empty', (response) => response.end(), ''],
    ['has no text', (response) => response.end('{"text":{}}'), ''],
    ['is not JSON', (response) => response.end('<html>'), 'JSON'],
    ['is an error', (response) => response.writeHead(500).end('{"text":"no"}'), 'status 500'],
    ['redirects', (response) => response.writeHead(307, { location: '/other' }).end(), 'redirect'],
    ['is too large', (response) => response.write('x'.repeat(70_000)), 'exceeds 65536 bytes'],
  ])('posts nothing and continues if the response %s', async (_, response, logged) => {
    respond = response;
    await ann.send('#ops', '!deploy');

    await expectOnlyPong();
    // The mock got `!deploy` and `!ping`, so there was no retry, and no redirect was followed.
    expect(requests).toHaveLength(2);
    await expect.poll(() => bot.stderr).toContain(logged);
    expect(bot.stdout + bot.stderr).not.toContain('the-token');
  });

  it('exits cleanly, catches up after a restart, and gives up a response that never ends', async () => {
    bot.signal('SIGTERM');
    expect(await bot.ended).toEqual({ code: 0, signal: null });

    respond = (response) => response.write('{');
    const { id } = await ann.send('#ops', '!deploy');
    const impatient = run(example, { ...settings, WEBHOOK_TIMEOUT_MS: '200' });
    await expect.poll(() => impatient.stderr).toMatch(new RegExp(`^Message ${id} got no answer: .*timeout`));
  });

  it.each([
    ['WEBHOOK_TOKEN', ''],
    ['WEBHOOK_URL', 'deploy.example/slack'],
    ['TRIGGER_WORDS', ' , '],
    ['WEBHOOK_TIMEOUT_MS', 'soon'],
  ])('names the variable if %s is %j', async (name, value) => {
    const refused = run(example, { ...settings, [name]: value });
    expect([(await refused.ended).code, refused.stderr]).toEqual([2, expect.stringContaining(name)]);
  });
});

describe('the shell script in docs/reference/client-library.md', () => {
  // The script is the input that the page pipes to `conclave chat`. It logs in as ci, and posts a message.
  const [, format = ''] = /printf '(0\|ci123.*?)' /.exec(PAGE) ?? [];
  let script: string;

  beforeAll(async () => {
    await createAccount('ci');
    script = format.replace('%s', botPassword).replaceAll('\\n', '\n');

    await using ci = await logInBot('ci', botPassword);
    await ann.createRoom('#builds');
    await ci.joinRoom('#builds');
  });

  it('succeeds in six parallel runs', async () => {
    await Promise.all(Array.from({ length: 6 }, () => conclave(['chat'], script)));
    const lines = await ann.history('#builds');
    // This is the text that the page's script posts.
    expect(lines.filter(({ text }) => text === 'Build 12 passed')).toHaveLength(6);
  });

  it('prints waiting messages in one run only, even between many lines of rooms', async () => {
    await ann.send('ci', 'first');
    await Promise.all(Array.from({ length: 900 }, () => ann.send('#builds', 'chatter')));
    await ann.send('ci', 'last');

    const login = `0|ci123|${botPassword}\n`;
    expect((await conclave(['chat'], login)).match(/^ann: .*/gm)).toEqual(['ann: first', 'ann: last']);
    expect(await conclave(['chat'], login)).toBe('user : ci is now logged in\n');
  });
});

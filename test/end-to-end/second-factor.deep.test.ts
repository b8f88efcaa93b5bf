/*
 * Second factors on real nodes, with codes from Debian's `oathtool`. Each test has its own accounts. An
 * enrolment spends the current code, so a test then logs in with the next one, which nodes accept too.
 */

import { execFileSync, spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { HOUR_MS, MIB, MINUTE_MS } from '../../src/base/units.ts';
import { operatorCredentials } from '../../src/cli/api/credentials.ts';
import { requestHttp } from '../../src/cli/api/query-node.ts';
import { openFiles } from '../../src/import-export/archive-files.ts';
import { readText } from '../../src/import-export/archive-text.ts';
import { SEED, STEP_MS } from '../support/authenticator.ts';
import { BIN, Command } from '../support/command.ts';
import { conclave, spawned } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { IrcClient } from '../transport/irc/irc-harness.ts';

const PASSWORD = 'open sesame';
const APP_PASSWORD = 'a-code-that-nobody-can-guess';
const LOGGED_IN = 'logged in';
const USED = 'this code was used already';
const WRONG = 'this code is wrong';

let cluster: RealCluster;
const cli = (...args: readonly string[]) =>
  conclave.exits(0, spawned(cluster), ...args).then(({ stdout, stderr }) => stdout + stderr);

const pathOf = (name: string): string => join(cluster.folder, name);

beforeAll(async () => {
  cluster = await RealCluster.prepare({ irc: true });
  const file = pathOf('cluster.config.json');
  const config = JSON.parse(readFileSync(file, 'utf8')) as object;
  writeFileSync(file, JSON.stringify({ ...config, log: { level: 'trace' } }));

  cluster.startAll();
  await cluster.untilReady();
  await cluster.untilNewestRules();
});
afterAll(() => cluster.remove());

/** The code of a phone whose clock is ahead by this much. */
function code(aheadMs: number): string {
  const now = `--now=@${Math.floor((Date.now() + aheadMs) / 1_000)}`;
  return execFileSync('oathtool', ['--totp', '--base32', now, SEED], { encoding: 'utf8' }).trim();
}

const loginLine = (name: string, aheadMs = STEP_MS): string =>
  `otp|${code(aheadMs)}|0|${name}123|${PASSWORD}`;

const askAt = async (id: string, line: string): Promise<string> => (await cluster.connect(id)).ask(line);

/** Creates an account with a factor, and returns its connection. */
async function enrol(name: string, id = 'n1') {
  const client = await cluster.connect(id);
  expect(await client.ask(`enrol|${SEED}|${code(0)}|1|${name}|${PASSWORD}`)).toContain('Success');
  return client;
}

async function restart(id: string, program?: string): Promise<void> {
  await cluster.kill(id);
  cluster.start(id, program);
  await cluster.untilVoting(id);
  await cluster.leader();
}

describe('a code in a cluster', () => {
  it('works once if it reaches all nodes at once', async () => {
    await enrol('ann');
    const clients = await Promise.all(cluster.ids.map((id) => cluster.connect(id)));
    const line = loginLine('ann');

    const replies = await Promise.all(clients.map((client) => client.ask(line)));
    expect(replies.filter((it) => it.includes(LOGGED_IN))).toHaveLength(1);
    expect(replies.filter((it) => it.includes(USED))).toHaveLength(2);
  });

  it('stays used after the leader is killed, but a numbered retry gets the stored result', async () => {
    await enrol('ben');
    const line = loginLine('ben');
    const askNumbered = async (id: string): Promise<string> => {
      const client = await cluster.connect(id);
      client.write(`hello|the-client-of-ben-in-this-test|1\n#1|${line}\n`);
      return until('the login has a reply', async () => /^#1\|.*/.exec(await client.nextLine())?.[0]);
    };

    const leader = await cluster.leader();
    const reply = await askNumbered(leader);
    expect(reply).toMatch(/^#1\|ok\|/);

    await cluster.kill(leader);
    onTestFinished(() => restart(leader));
    await cluster.leader();
    for (const id of cluster.others(leader)) {
      expect(await askAt(id, line)).toContain(USED);
      expect(await askNumbered(id)).toBe(reply);
    }
  });

  it('is delayed at all nodes after five wrong ones at different nodes', async () => {
    await enrol('cy');
    for (const id of ['n1', 'n2', 'n3', 'n1', 'n2'])
      expect(await askAt(id, loginLine('cy', HOUR_MS))).toContain(WRONG);

    for (const id of cluster.ids) expect(await askAt(id, loginLine('cy'))).toContain('too many wrong codes');
  });
});

describe('clients of an account with a second factor', () => {
  // `script` takes different arguments on other systems.
  it.runIf(process.platform === 'linux')('include the terminal, also with a one-time password', async () => {
    await enrol('dan');
    const [, oneTime] = /0\|dan123\|([^|]+)\|/.exec(await cli('users', 'reset-password', 'dan')) ?? [];

    const command = `exec '${process.execPath}' '${BIN}' chat --state dan.json`;
    const terminal = spawn('script', ['-qfec', command, 'typescript'], { cwd: cluster.folder });
    onTestFinished(() => void terminal.kill('SIGKILL'));
    let screen = '';
    terminal.stdout.setEncoding('utf8').on('data', (text) => (screen += String(text)));
    const answer = async (prompt: RegExp, typed: string): Promise<void> => {
      await until(`the terminal shows ${prompt}`, () => prompt.test(screen));
      terminal.stdin.write(`${typed}\r`);
    };

    const spacedCode = code(STEP_MS).replace(/.../, '$& ');
    await answer(/Your name/, 'dan');
    await answer(/Password for dan/, `${oneTime}|${PASSWORD}`);
    await answer(/Code from/, code(HOUR_MS));
    await answer(/this code is wrong.*Code from/s, spacedCode);
    await answer(/dan> /, '/app irssi');
    await answer(/App password for irssi/, '/quit');

    expect(await until('the terminal has ended', () => terminal.exitCode)).toBe(0);
    for (const secret of [spacedCode, PASSWORD]) expect(screen).not.toContain(secret);
  });

  it('need an app password on IRC, which works on the connection that was refused', async () => {
    await (await enrol('ida')).ask(`app|irssi|${APP_PASSWORD}`);
    const irc = await IrcClient.connect(cluster.node('n2').irc?.port ?? 0);
    onTestFinished(() => irc.drop());
    const sasl = (password: string) => ['AUTHENTICATE PLAIN', `AUTHENTICATE ${btoa(`\0ida\0${password}`)}`];

    irc.send('CAP REQ sasl', 'NICK ida', 'USER ida 0 * :ida', ...sasl(PASSWORD));
    expect(await irc.until(/SASL authentication/)).toContain('create an app password');
    irc.send(...sasl(APP_PASSWORD), 'CAP END', 'JOIN #den');
    await irc.until(/^:ida\S* JOIN #den/);
  });

  it('need an app password if they send no newlines, as the original Python client does', async () => {
    const askUnframed = async (line: string): Promise<string> => {
      const client = await cluster.connect('n2');
      client.write(line);
      return client.nextLine();
    };
    await (await enrol('eve')).ask(`app|python|${APP_PASSWORD}`);

    expect(await askUnframed(`0|eve123|${PASSWORD}`)).toContain('need an app password');
    expect(await askUnframed(`0|eve123|${APP_PASSWORD}`)).toContain(LOGGED_IN);

    // An account without a factor works as before.
    expect(await askUnframed('1|fay')).toContain('Your new Account ID: fay123');
    expect(await askUnframed('0|fay123')).toContain(LOGGED_IN);
  });
});

describe('a seed', () => {
  const httpOf = (id: string): string => `127.0.0.1:${cluster.node(id).http.port}`;

  async function recordingOf(id: string): Promise<string> {
    const credentials = operatorCredentials({ config: pathOf('cluster.config.json') });
    const options = { credentials, timeoutMs: MINUTE_MS, maxBytes: 64 * MIB };
    const reply = await requestHttp(httpOf(id), '/recording', options);
    expect(reply.status).toBe(200);
    return JSON.stringify(reply.json());
  }

  async function unzip(name: string): Promise<string> {
    const files = await openFiles(pathOf(name));
    onTestFinished(() => files.close());
    return (await Promise.all(Array.from(files.names, (it) => readText(files, it, MIB)))).join('\n');
  }

  it('is in no log, event, recording, export or state file', async () => {
    const leader = await cluster.leader();
    const events = await fetch(`http://${httpOf(leader)}/events`);
    let eventText = '';
    const collector = new WritableStream<string>({ write: (text) => void (eventText += text) });
    const eventsEnded = events.body?.pipeThrough(new TextDecoderStream()).pipeTo(collector).catch(String);

    // An invalid line, a refused one and a successful one.
    const script = new Command(['chat', '--state', 'gus.json'], cluster.folder);
    onTestFinished(() => script.kill());
    for (const typed of ['12', code(HOUR_MS), code(0)])
      script.type(`enrol|${SEED}|${typed}|1|gus|${PASSWORD}`);
    await script.untilPrinted(/Success/);

    await cli('backup', 'chat.backup');
    await cli('export', 'chat.backup', 'chat.zip');

    // An election makes the nodes keep their recordings.
    await restart(leader);
    await eventsEnded;
    expect(events.status).toBe(200);

    const outputs = {
      logs: cluster.ids.flatMap((id) => cluster.linesOf(id)).join('\n'),
      events: eventText,
      recordings: (await Promise.all(cluster.ids.map(recordingOf))).join('\n'),
      replay: await cli('replay', '-'),
      audit: await cli('audit'),
      userExport: await cli('users', 'export', 'gus'),
      chatExport: await unzip('chat.zip'),
      script: script.stdout + script.stderr,
      stateFile: readFileSync(pathOf('gus.json'), 'utf8'),
    };
    for (const name of ['logs', 'userExport', 'chatExport', 'stateFile'] as const)
      expect(outputs[name], name).toContain('gus');

    // Base64 has three forms of a text, depending on its offset.
    const base64 = [0, 1, 2].map((offset) => btoa(SEED.slice(offset, offset + 30)));
    const forms = [SEED, Buffer.from(SEED).toString('hex'), ...base64];
    for (const [name, text] of Object.entries(outputs)) {
      expect(text, name).not.toBe('');
      expect(
        forms.filter((it) => text.includes(it)),
        name,
      ).toEqual([]);
    }
  });
});

describe.each([
  ['ahead', 5 * MINUTE_MS],
  ['behind', -HOUR_MS],
])('a node whose clock is %s from its start', (direction, aheadMs) => {
  beforeAll(async () => {
    const program = pathOf(`${direction}.mjs`);
    const source = [
      'const { now } = Date;',
      `Date.now = () => now() + ${aheadMs};`,
      `await import('${pathToFileURL(BIN).href}');`,
    ];
    writeFileSync(program, source.join('\n'));
    await restart('n3', program);
  });

  it.each([
    ['follower', 'n1'],
    ['leader', 'n3'],
  ])('accepts right codes and refuses those of its own time, as %s', async (role, leader) => {
    if ((await cluster.leader()) !== leader) await cli('transfer', leader);
    expect(await cluster.leader()).toBe(leader);

    for (const id of ['n3', 'n1']) {
      const name = `${direction}-${role}-${id}`;
      await enrol(name, id);
      expect(await askAt(id, loginLine(name, aheadMs))).toContain(WRONG);
      expect(await askAt(id, loginLine(name))).toContain(LOGGED_IN);
    }

    const warning = new RegExp(`the clock of n3 is .* ${direction}`);
    await until('the wrong clock is reported', () => cluster.linesOf('n3').some((it) => warning.test(it)));
  });
});

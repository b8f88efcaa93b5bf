/*
 * Runs real IRC software (irssi, WeeChat, HexChat, Limnoria, ZNC) through a proxy in front of a cluster, and
 * kills the node that it is connected to.
 */

import { spawn, spawnSync } from 'node:child_process';
import { chownSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterEach, expect, it } from 'vitest';
import { portsForTest } from '../support/ports-for-test.ts';
import { proxyTo } from '../support/tcp-proxy.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { IrcClient } from '../transport/irc/irc-harness.ts';
import { until, within } from '../support/until.ts';

const MESSAGE_COUNT = 20;
const PASSWORD = 'password-of-zoe';

interface IrcProgram {
  readonly name: string;
  /**
   * Writes the client's settings, and returns a command line that connects to the port and logs to the
   * folder.
   */
  readonly prepare: (folder: string, port: number) => readonly string[];
  /** Set for a graphical client, which needs an X server instead of tmux. */
  readonly shownOn?: 'Xvfb';
}

const IRC_CLIENTS: readonly IrcProgram[] = [
  {
    name: 'irssi',
    prepare: (folder, port) => {
      const log = `autolog = "yes"; autolog_path = "${folder}/room.log";`;
      const settings = `core = { server_reconnect_time = "1s"; }; "fe-common/core" = { ${log} };`;
      writeFileSync(join(folder, 'config'), `settings = { ${settings} };\n`);
      return ['irssi', `--home=${folder}`, '-c', '127.0.0.1', '-p', `${port}`, '-n', 'zoe', '-w', PASSWORD];
    },
  },
  {
    name: 'weechat',
    prepare: (folder, port) => [
      'weechat',
      '--dir',
      folder,
      '--run-command',
      [
        '/set logger.file.flush_delay 0',
        // The option is called `ssl` or `tls`, depending on the version.
        '/set irc.server_default.ssl off',
        '/set irc.server_default.tls off',
        `/server add c 127.0.0.1/${port} -nicks=zoe -password=${PASSWORD} -autoreconnect_delay=1`,
        '/connect c',
      ].join(';'),
    ],
  },
  {
    name: 'hexchat',
    shownOn: 'Xvfb',
    prepare: (folder, port) => {
      const settings = { gui_slist_skip: 1, irc_nick1: 'zoe', irc_logging: 1, irc_logmask: 'room.log' };
      const lines = Object.entries({ ...settings, net_reconnect_delay: 1 }).map((pair) => pair.join(' = '));
      writeFileSync(join(folder, 'hexchat.conf'), `${lines.join('\n')}\n`);
      // F=25 connects automatically, and L=6 logs in with SASL.
      const network = ['N=c', 'L=6', 'F=25', 'I=zoe', 'U=zoe', `P=${PASSWORD}`, `S=127.0.0.1/${port}`];
      writeFileSync(join(folder, 'servlist.conf'), `v=2.16.1\n\n${network.join('\n')}\n`);
      return ['hexchat', '-d', folder];
    },
  },
];

const isInstalled = (name: string): boolean => spawnSync('which', [name]).status === 0;
const missingPrograms = ['tmux', 'Xvfb', 'supybot', 'znc', ...IRC_CLIENTS.map(({ name }) => name)].filter(
  (name) => !isInstalled(name),
);
if (missingPrograms.length > 0)
  console.warn(`No ${missingPrograms.join(' and no ')}: the tests that need it are left out.`);

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of cleanups.splice(0).toReversed()) await close();
});

async function startProxy(ports: readonly number[]): Promise<number> {
  const { port, close } = await proxyTo(ports);
  cleanups.push(close);
  return port;
}

/** Returns the N of each "line N" in the client's log, in order. */
function loggedLineNumbers(folder: string): readonly number[] {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  const text = files
    .filter((file) => file.endsWith('room.log') || file.endsWith('#lobby.weechatlog'))
    .map((file) => readFileSync(join(folder, file), 'utf8'))
    .join('');
  return Array.from(text.matchAll(/\bline (\d+)\b/g), ([, number]) => Number(number));
}

/** Removes the folder. This can fail while an exiting client still writes its settings. */
function tryRemove(folder: string): true | undefined {
  try {
    rmSync(folder, { recursive: true, force: true });
    return true;
  } catch {
    return undefined;
  }
}

/**
 * Waits until zoe's client has acknowledged ann's direct message. Nothing up to that message is sent again.
 * The `chats` query lists the last and the last received message ID of each conversation.
 */
const untilReceived = (ann: LineClient): Promise<true> =>
  until('zoe has acknowledged the message', async () => {
    let chats = await ann.ask('#1|chats');
    while (!chats.includes('#1|ok|')) chats += await ann.nextLine();
    const [, last, received] = /zoe\|last=(\d+);.*?received=(\d+)/.exec(chats) ?? [];
    return last !== undefined && last === received ? true : undefined;
  });

it.each(
  IRC_CLIENTS.filter(
    ({ name, shownOn = 'tmux' }) => ![name, shownOn].some((program) => missingPrograms.includes(program)),
  ),
)(
  '$name shows every message exactly once when its node dies mid-conversation',
  async ({ name, prepare, shownOn }) => {
    const cluster = await RealCluster.launch({ irc: true });
    cleanups.push(() => cluster.remove());
    const [firstNode = '', other = ''] = cluster.ids;

    // zoe creates the room and leaves it to the program under test. ann writes through a node that stays up.
    const zoeSetup = await cluster.connect(other);
    await zoeSetup.ask(`1|zoe|${PASSWORD}`);
    await zoeSetup.ask(`0|zoe123|${PASSWORD}`);
    await zoeSetup.ask('create|#lobby');
    await zoeSetup.ask('bye');
    const ann = await cluster.connect(other);
    await ann.ask('1|ann');
    await ann.ask('0|ann123');
    await ann.ask('join|#lobby');

    const folder = mkdtempSync(join(tmpdir(), 'conclave-irc-'));
    cleanups.push(() => until(`${name} has ended, and writes nothing more`, () => tryRemove(folder)));
    const port = await startProxy(cluster.ids.map((id) => cluster.node(id).irc?.port ?? 0));

    // A terminal client runs in tmux, and a graphical one on an X server.
    const tmux = (...args: readonly string[]): number | null =>
      spawnSync('tmux', ['-S', join(folder, 'tmux'), ...args], { stdio: 'ignore' }).status;
    const [command = '', ...args] = prepare(folder, port);
    if (shownOn === undefined) {
      expect(tmux('-f', '/dev/null', 'new-session', '-d', '-x', '120', '-y', '40', command, ...args)).toBe(0);
      cleanups.push(() => tmux('kill-server'));
    } else {
      const display = await openDisplay(shownOn);
      run(folder, command, [...args, `--display=${display}`]);
    }

    // The proxy connects to the first node while it is up.
    const { http } = cluster.node(firstNode);
    await until(`${name} has logged in`, async () => {
      const metrics = await fetch(`http://${http.host}:${http.port}/metrics`);
      return (await metrics.text()).includes('conclave_irc_logins_total{result="ok"} 1');
    });

    // Halfway through, the node dies. Before that, a direct message serves as a marker: once zoe has
    // acknowledged it, she has acknowledged all earlier lines too.
    for (let number = 1; number <= MESSAGE_COUNT; number += 1) {
      await ann.ask(`3|#lobby|line ${number}`);
      if (number === MESSAGE_COUNT / 2) {
        await ann.ask('3|zoe|in private');
        await untilReceived(ann);
        await cluster.kill(firstNode);
      }
    }

    await until(`${name} shows the rest`, () => loggedLineNumbers(folder).includes(MESSAGE_COUNT));
    expect(loggedLineNumbers(folder)).toEqual(Array.from({ length: MESSAGE_COUNT }, (_, index) => index + 1));
  },
);

const NOBODY_UID = 65_534;

/**
 * Runs a program until the test ends. Root runs it as the user `nobody`, because some programs refuse root.
 */
function run(folder: string, command: string, args: readonly string[]): void {
  const isRoot = process.getuid?.() === 0;
  const all = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  if (isRoot) for (const name of ['', ...all]) chownSync(join(folder, name), NOBODY_UID, NOBODY_UID);
  const env = { ...process.env, HOME: folder };
  const identity = isRoot ? { uid: NOBODY_UID, gid: NOBODY_UID } : {};
  const child = spawn(command, args, { cwd: folder, stdio: 'ignore', env, ...identity });
  cleanups.push(async () => {
    const ended = new Promise((resolve) => child.once('exit', resolve));
    if (child.exitCode === null && child.signalCode === null && child.kill('SIGKILL')) await ended;
  });
}

/** Starts a headless X server that any local user can access, and returns its display name. */
async function openDisplay(server: string): Promise<string> {
  const child = spawn(server, ['-displayfd', '3', '-ac', '-nolisten', 'tcp'], {
    stdio: ['ignore', 'ignore', 'ignore', 'pipe'],
  });
  cleanups.push(() => child.kill());
  const number = new Promise<string>((resolve) => {
    createInterface(child.stdio[3] as NodeJS.ReadableStream).once('line', resolve);
  });
  return `:${await within('there is a display', number)}`;
}

/**
 * Starts a cluster behind a proxy, with zoe and ann in #lobby. The program under test logs in as zoe, at the
 * first node.
 */
async function roomForZoe(): Promise<{
  readonly ann: LineClient;
  readonly folder: string;
  readonly port: number;
  readonly untilLoggedIn: (nodeIndex: number) => Promise<unknown>;
  readonly killFirstNode: () => Promise<unknown>;
}> {
  const cluster = await RealCluster.launch({ irc: true });
  cleanups.push(() => cluster.remove());
  const [firstNode = '', , other = ''] = cluster.ids;
  const zoeSetup = await cluster.connect(other);
  await zoeSetup.ask(`1|zoe|${PASSWORD}`);
  await zoeSetup.ask('create|#lobby');
  await zoeSetup.ask('bye');
  const ann = await cluster.connect(other);
  await ann.ask('1|ann');
  await ann.ask('join|#lobby');
  const folder = mkdtempSync(join(tmpdir(), 'conclave-irc-'));
  cleanups.push(() => until('the program has ended, and writes nothing more', () => tryRemove(folder)));
  return {
    ann,
    folder,
    port: await startProxy(cluster.ids.map((id) => cluster.node(id).irc?.port ?? 0)),
    untilLoggedIn: (nodeIndex) =>
      until('the program has logged in', async () => {
        const { http } = cluster.node(cluster.ids[nodeIndex] ?? '');
        const metrics = await fetch(`http://${http.host}:${http.port}/metrics`);
        return (await metrics.text()).includes('conclave_irc_logins_total{result="ok"} 1');
      }),
    killFirstNode: () => cluster.kill(firstNode),
  };
}

it(
  'the bot Limnoria answers each command once, before and after its node dies',
  { skip: !isInstalled('supybot') },
  async () => {
    const { ann, folder, port, untilLoggedIn, killFirstNode } = await roomForZoe();

    const settings = {
      nick: 'zoe',
      networks: 'c',
      'networks.c.servers': `127.0.0.1:${port}`,
      'networks.c.password': PASSWORD,
      'networks.c.channels': '#lobby',
      'networks.c.ssl': 'False',
      'reply.whenAddressedBy.chars': '@',
      plugins: 'Misc',
      'plugins.Misc': 'True',
      'drivers.minReconnectWait': '1.0',
    };
    const lines = Object.entries(settings).map(([name, value]) => `supybot.${name}: ${value}\n`);
    writeFileSync(join(folder, 'bot.conf'), lines.join(''));
    run(folder, 'supybot', [join(folder, 'bot.conf')]);
    await untilLoggedIn(0);

    // Each `@ping` must get one "pong". Any other line from the bot would be a third answer.
    const answers: string[] = [];
    const ask = async (): Promise<void> => {
      ann.send('3|#lobby|@ping');
      for (;;) {
        const line = await ann.nextLine();
        if (line.startsWith('zoe in #lobby: ')) answers.push(line);
        if (line.endsWith('pong')) return;
      }
    };

    await ask();
    await killFirstNode();
    await untilLoggedIn(1);
    await ask();
    expect(answers).toHaveLength(2);
  },
);

it(
  'the bouncer ZNC relays every message exactly once when its node dies',
  { skip: !isInstalled('znc') },
  async () => {
    const { ann, folder, port, untilLoggedIn, killFirstNode } = await roomForZoe();

    const [zncPort = 0] = await portsForTest(1);
    const server = `\t<Network c>\n\t\tServer = 127.0.0.1 ${port} ${PASSWORD}\n\t</Network>\n`;
    const user = `<User zoe>\n\tNick = zoe\n\tPass = plain#through-znc\n${server}</User>\n`;
    const listener = `<Listener l>\n\tHost = 127.0.0.1\n\tPort = ${zncPort}\n\tIPv6 = false\n\tSSL = false\n</Listener>\n`;
    mkdirSync(join(folder, 'configs'));
    writeFileSync(
      join(folder, 'configs', 'znc.conf'),
      `Version = 1.8.2\nConnectDelay = 1\nServerThrottle = 1\n${listener}${user}`,
    );
    run(folder, 'znc', ['--foreground', '--datadir', folder]);
    await untilLoggedIn(0);

    // A plain IRC client reads through the bouncer, which is connected to the first node.
    const zoe = await IrcClient.connect(zncPort);
    cleanups.push(() => zoe.drop());
    zoe.send('PASS zoe/c:through-znc', 'NICK zoe', 'USER zoe 0 * :zoe');
    await zoe.until(/ JOIN :?#lobby$/);
    await ann.ask('3|#lobby|line 1');
    await zoe.until(/ PRIVMSG #lobby :line 1$/);

    // Once ZNC has acknowledged this direct message, line 1 is not sent to it again.
    await ann.ask('3|zoe|in private');
    await untilReceived(ann);
    await killFirstNode();
    // Line 2 is sent before ZNC has logged in at the second node, and line 3 afterwards.
    ann.send('3|#lobby|line 2');
    await untilLoggedIn(1);
    ann.send('3|#lobby|line 3');

    await zoe.until(/ PRIVMSG #lobby :.*line 3$/);
    const shown = zoe.lines.flatMap((line) => / PRIVMSG #lobby :.*(line \d)$/.exec(line)?.[1] ?? []);
    expect(shown).toEqual(['line 1', 'line 2', 'line 3']);
  },
);

import { Writable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { PauseNotes } from '../../../bench/pauses/pause-notes.ts';
import { SPOKEN } from '../../../src/chat/commands/index.ts';
import { askHttp } from '../../../src/cli/ask-node.ts';
import { formatAddress } from '../../../src/config/address.ts';
import { holderKey, newSecret, waysBy } from '../../../src/keys/cluster-keys.ts';
import { buildHttpApp, routesOf, type HttpServerOptions } from '../../../src/transport/http/http-server.ts';
import { COMMANDS as IRC_COMMANDS } from '../../../src/transport/irc/commands/index.ts';
import { IS_DEEP } from '../../support/random-runs.ts';
import { RealCluster } from '../../support/real-cluster.ts';
import { IrcFlooder, PipeFlooder } from './flooder.ts';
import { HTTP_STEPS, IRC_STEPS, PIPE_STEPS, type Attempt, type Step } from './steps.ts';
import { ACTORS, ROOMS, TALKS, foundWorstChat, person, times, type Landmarks } from './worst-chat.ts';

/** Processor time of the node's main thread. Unlike the wall clock, it hardly depends on what else the machine does. */
const LONGEST_TURN_MS = 50;
/**
 * Steps that may take four times as long. The first three are one command each, which the released rules apply to all of an account's 4,800 rooms or 3,000
 * unread messages at once. `unsay` removes as many in one command, and the first page of an export lists all those rooms. An IRC login into them
 * takes about 50 ms, so it would fail at random.
 */
const INDIVISIBLE = new Set([
  'delete',
  'DELETE /people/:name',
  'POST /people/:name/clear',
  'POST /people/:name/unsay',
  'POST /people/:name/export',
  'IRC login',
]);
/** Devices in #big that are sent whatever happens there. */
const AUDIENCE = 20;
const APP_PASSWORD = 'an-app-password-for-irc';

describe('the walk has a step for', () => {
  it('each command and question', () => {
    expect(Object.keys(PIPE_STEPS)).toEqual(expect.arrayContaining(SPOKEN.map(({ kind }) => kind)));
  });

  it('each IRC command', () => {
    expect(Object.keys(IRC_STEPS).sort()).toEqual([...IRC_COMMANDS.keys()].sort());
  });

  it('each HTTP route', async () => {
    // Routes are only listed here, so each of their sources can be empty.
    const sources = ['source', 'metrics', 'events', 'hooks', 'files', 'logins', 'mail'].map((name) => [
      name,
      {},
    ]);
    const admin = { people: {}, imports: {}, openBackup: {} };
    const options = {
      ...Object.fromEntries(sources),
      admin,
      address: { host: '127.0.0.1', port: 0 },
      maxConnections: 1,
    };
    const app = buildHttpApp(options as HttpServerOptions);
    await app.ready();
    const routes = routesOf(app).flatMap(({ method, url }) => (method === 'HEAD' ? [] : `${method} ${url}`));
    expect(Object.keys(HTTP_STEPS).sort()).toEqual(routes.sort());
  });
});

describe.runIf(IS_DEEP && process.platform === 'linux')(
  `no turn takes more than ${LONGEST_TURN_MS} ms`,
  () => {
    const secret = newSecret();
    const devices: PipeFlooder[] = [];
    const ircClients = new Map<string, IrcFlooder>();
    const lasting: { close(): void }[] = [];
    let cluster: RealCluster;
    let notes: PauseNotes;
    let landmarks: Landmarks;

    beforeAll(async () => {
      cluster = await RealCluster.prepare({
        nodes: 1,
        irc: true,
        secret,
        timings: { commandTimeoutMs: 120_000 },
      });
      landmarks = await foundWorstChat(cluster.config);
      notes = new PauseNotes();
      cluster.startAll();
      await cluster.untilReady();
      const { client } = cluster.node('n1');
      for (const name of times(AUDIENCE, (at) => person(400 + at))) {
        const listener = await new PipeFlooder(client).asDevice(name);
        await listener.send(['who|on']);
        lasting.push(listener);
      }
    });

    afterAll(async () => {
      for (const connection of lasting) connection.close();
      await cluster.remove();
      notes.remove();
    });

    async function http(method: string, path: string, body?: object): Promise<string> {
      const { http: address } = cluster.node('n1');
      const reply = await askHttp(formatAddress(address), path, {
        method: method as 'GET',
        ...(body && { body: { ...body } }),
        ...(method === 'GET' && { into: () => new Writable({ write: (_bytes, _encoding, done) => done() }) }),
        ways: waysBy([holderKey(secret, 'root', 'localhost')], 'refused'),
        timeoutMs: 120_000,
      });
      return `${reply.status} ${reply.status === 200 || method === 'GET' ? '' : JSON.stringify(reply.json())}`;
    }

    async function get(path: string, method = 'GET'): Promise<string> {
      const reply = await fetch(`http://${formatAddress(cluster.node('n1').http)}${path}`, { method });
      await reply.body?.cancel();
      return `${reply.status} `;
    }

    async function post(path: string, type: string, body: string): Promise<string> {
      const url = `http://${formatAddress(cluster.node('n1').http)}${path}`;
      const reply = await fetch(url, { method: 'POST', headers: { 'content-type': type }, body });
      return `${reply.status} ${await reply.text()}`;
    }

    /** Runs the step once, and resolves with the longest turn until the node has dealt with its consequences. */
    async function longestTurnOf(
      { run, expects }: Step,
      round: number,
      needsDevice: boolean,
    ): Promise<number> {
      const { client } = cluster.node('n1');
      const opened: { close(): void }[] = [];
      const keep = <It extends { close(): void }>(it: It, among = opened): It => (among.push(it), it);
      const name = ACTORS[round]!;
      const notedBefore = notes.read().length;
      if (needsDevice) devices[round] ??= await keep(new PipeFlooder(client), lasting).asDevice(name);
      const answers = await run({
        ...landmarks,
        round,
        name,
        device: devices[round]!,
        connect: () => keep(new PipeFlooder(client)),
        http,
        get,
        post,
      });
      expect(answers.find((it) => expects.test(it)) ?? answers.slice(0, 3).join('\n')).toMatch(expects);
      for (const connection of opened) connection.close();
      await (lasting[0] as PipeFlooder).send(['welcome', 'blocked']);
      return Math.max(
        0,
        ...notes
          .read()
          .slice(notedBefore)
          .map(({ workedMs }) => workedMs),
      );
    }

    /** A garbage collection or the compiler can lengthen any turn, so a step fails only if it does for all actors. */
    async function check(title: string, step: Step, needsDevice = true): Promise<void> {
      const turns: number[] = [];
      const limitMs = LONGEST_TURN_MS * (INDIVISIBLE.has(title) ? 4 : 1);
      const began = performance.now();
      for (const round of ACTORS.keys()) {
        turns.push(await longestTurnOf(step, round, needsDevice));
        if (turns.at(-1)! <= limitMs) break;
      }
      if (process.env['SHOW_TURNS'] !== undefined)
        process.stdout.write(
          `${title}: ${turns.map(Math.round).join(', ')} ms (${Math.round(performance.now() - began)})\n`,
        );
      expect(Math.min(...turns)).toBeLessThanOrEqual(limitMs);
    }

    async function ircClientOf({ name, device }: Attempt): Promise<IrcFlooder> {
      const known = ircClients.get(name);
      if (known !== undefined) return known;
      const client = new IrcFlooder(cluster.node('n1').irc!);
      lasting.push(client);
      ircClients.set(name, client);
      await device.send([`app|irc|${APP_PASSWORD}`]);
      expect(String(await client.logIn(name, APP_PASSWORD, TALKS + ROOMS))).toContain('End of /NAMES');
      return client;
    }

    /** `QUIT` gets a connection of its own, because the others are still needed. */
    const ircStep = (word: string, lines: readonly string[]): Step => ({
      run: async (attempt) =>
        (word === 'QUIT' ? new IrcFlooder(cluster.node('n1').irc!) : await ircClientOf(attempt)).send(lines),
      expects: word === 'QUIT' ? /ERROR/ : /label=last/,
    });

    const pipeSteps = Object.entries(PIPE_STEPS);
    // These come before any device, which would receive the mail that `collect` is to find.
    it.each(pipeSteps.slice(0, 3))('%s', (kind, step) => check(kind, step, false));

    // The rate limit holds the client back after so many rooms, so the other steps run in between.
    it('a login over IRC', () =>
      check('IRC login', { run: (attempt) => ircClientOf(attempt).then(() => ['in']), expects: /in/ }));

    it.each(pipeSteps.slice(3))('%s', (kind, step) => check(kind, step));

    it.each(Object.entries(IRC_STEPS))('IRC %s', (word, lines) => check(`IRC ${word}`, ircStep(word, lines)));

    it.each(Object.entries(HTTP_STEPS))('%s', (route, step) => check(route, step));
  },
);

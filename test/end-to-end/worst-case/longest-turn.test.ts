/*
 * No request may block a node's event loop for long. This runs every command and route against a chat near
 * its limits, and measures the longest turn (one uninterrupted piece of work), which the node writes to
 * `PauseNotes`.
 * A step is one such scenario. An actor is one of three identical accounts that run the steps. A flooder is a
 * client that sends many commands at once, over IRC or over the pipe protocol (the chat's own line protocol).
 * Landmarks are the IDs and names in the prepared chat that steps refer to.
 */

import { Writable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { PauseNotes } from '../../../bench/pauses/pause-notes.ts';
import { PROTOCOL_REQUESTS } from '../../../src/chat/commands/index.ts';
import { NEWEST } from '../../../src/chat/newest-version.ts';
import { requestHttp } from '../../../src/cli/api/query-node.ts';
import { formatAddress } from '../../../src/config/address.ts';
import { secretReaderKey, newSecret, credentialsFor } from '../../../src/secrets/cluster-keys.ts';
import { buildHttpApp, routesOf, type HttpServerOptions } from '../../../src/transport/http/http-server.ts';
import { COMMANDS as IRC_COMMANDS } from '../../../src/transport/irc/commands/index.ts';
import { IS_DEEP } from '../../support/test-depth.ts';
import { RealCluster } from '../../support/real-cluster.ts';
import { IrcFlooder, PipeFlooder } from './flooder.ts';
import { AUTHORITY, EXTERNAL_SERVICE_STEPS, ExternalServers } from './external-service-steps.ts';
import { HTTP_STEPS, IRC_STEPS, PIPE_STEPS, type Attempt, type Step } from './steps.ts';
import { UNREPEATABLE } from './unrepeatable-steps.ts';
import { DELETION_STEPS, VERSION_6_STEPS } from './version-6-steps.ts';
import {
  ACTORS,
  ROOMS,
  GROUP_CONVERSATIONS,
  bootstrapWorstChat,
  person,
  times,
  type Landmarks,
} from './worst-chat.ts';

/**
 * Processor time of the node's main thread. Unlike the wall clock, it hardly depends on what else the machine
 * does.
 */
const LONGEST_TURN_MS = 50;
/**
 * A garbage collection, the compiler or a busy cache can lengthen any turn. None of them can shorten one, so
 * the best attempt counts.
 */
const ATTEMPTS_PER_ACTOR = 3;
const SLOW_COMMAND = new URL('slow-command.js', import.meta.url);
/** The number of devices that are online in the room #big, and receive all its events. */
const AUDIENCE = 20;
const APP_PASSWORD = 'an-app-password-for-irc';

describe('coverage of the worst-case steps', () => {
  it('includes every command and query', () => {
    expect(Object.keys({ ...PIPE_STEPS, ...VERSION_6_STEPS, ...DELETION_STEPS })).toEqual(
      expect.arrayContaining(
        PROTOCOL_REQUESTS.flatMap(({ kind, sinceVersion }) => (sinceVersion <= NEWEST ? kind : [])),
      ),
    );
  });

  it('includes every IRC command', () => {
    expect(Object.keys(IRC_STEPS).sort()).toEqual([...IRC_COMMANDS.keys()].sort());
  });

  it('includes every HTTP route', async () => {
    // Routes are only listed here, so each of their sources can be empty.
    const sources = ['source', 'metrics', 'events', 'hooks', 'files', 'logins', 'mail'].map((name) => [
      name,
      {},
    ]);
    const admin = { people: {}, imports: {}, openBackup: {}, sharedSettings: {} };
    const options = {
      ...Object.fromEntries(sources),
      admin,
      address: { host: '127.0.0.1', port: 0 },
      maxConnections: 1,
    };
    const app = buildHttpApp(options as HttpServerOptions);
    await app.ready();
    const routes = routesOf(app).flatMap(({ method, url }) => (method === 'HEAD' ? [] : `${method} ${url}`));
    const covered = Object.keys({ ...HTTP_STEPS, ...VERSION_6_STEPS, ...DELETION_STEPS }).filter((title) =>
      /^[A-Z]+ /.test(title),
    );
    expect(covered.sort()).toEqual(routes.sort());
  });
});

/**
 * The older steps whose cost grows with an account's conversations or blocks. They also run in the largest
 * chat.
 */
const GROWING_STEPS = new Set(
  'hello login chats rooms activity history block unblock profile talk'.split(' '),
);

describe.runIf(IS_DEEP && process.platform === 'linux').each(['large', 'largest'] as const)(
  `in the %s chat, no turn takes more than ${LONGEST_TURN_MS} ms`,
  (size) => {
    const secret = newSecret();
    const devices: PipeFlooder[] = [];
    const ircClients = new Map<string, IrcFlooder>();
    const longLived: { close(): void }[] = [];
    let cluster: RealCluster;
    let notes: PauseNotes;
    let landmarks: Landmarks;
    let servers: ExternalServers;

    beforeAll(async () => {
      cluster = await RealCluster.prepare({
        nodes: 1,
        irc: true,
        secret,
        timings: { commandTimeoutMs: 120_000 },
      });
      landmarks = await bootstrapWorstChat(cluster.config, size);
      notes = new PauseNotes();
      servers = await ExternalServers.open();
      vi.stubEnv('NODE_EXTRA_CA_CERTS', AUTHORITY);
      vi.stubEnv('NODE_OPTIONS', `${process.env['NODE_OPTIONS'] ?? ''} --import=${SLOW_COMMAND.href}`);
      cluster.start('n1');
      await cluster.untilReady();
      const { client } = cluster.node('n1');
      for (const name of times(AUDIENCE, (index) => person(400 + index))) {
        const listener = await new PipeFlooder(client).asDevice(name);
        await listener.send(['who|on']);
        longLived.push(listener);
      }
    });

    afterAll(async () => {
      for (const connection of longLived) connection.close();
      await cluster.remove();
      servers.close();
      vi.unstubAllEnvs();
      notes.remove();
    });

    async function http(method: string, path: string, body?: object): Promise<string> {
      const { http: address } = cluster.node('n1');
      const reply = await requestHttp(formatAddress(address), path, {
        method: method as 'GET',
        ...(body && { body: { ...body } }),
        ...(method === 'GET' && {
          openDestination: () => new Writable({ write: (_bytes, _encoding, done) => done() }),
        }),
        credentials: credentialsFor([secretReaderKey(secret, 'root', 'localhost')], 'refused'),
        timeoutMs: 120_000,
      });
      return `${reply.status} ${reply.status === 200 || method === 'GET' ? '' : JSON.stringify(reply.json())}`;
    }

    async function get(path: string, method = 'GET'): Promise<string> {
      const reply = await fetch(`http://${formatAddress(cluster.node('n1').http)}${path}`, { method });
      await reply.body?.cancel();
      return `${reply.status} `;
    }

    async function post(path: string, type: string, body: string | Buffer): Promise<string> {
      const url = `http://${formatAddress(cluster.node('n1').http)}${path}`;
      const reply = await fetch(url, {
        method: 'POST',
        headers: { 'content-type': type },
        body: new Blob([Buffer.from(body)]),
      });
      return `${reply.status} ${await reply.text()}`;
    }

    /**
     * Runs the step once, and resolves with the longest turn until the node has dealt with its consequences.
     */
    async function longestTurnOf(
      { run, expects }: Step,
      attemptNumber: number,
      needsDevice: boolean,
    ): Promise<number> {
      const { client } = cluster.node('n1');
      const opened: { close(): void }[] = [];
      const closeLater = <T extends { close(): void }>(connection: T, list = opened): T => (
        list.push(connection),
        connection
      );
      const actorIndex = attemptNumber % ACTORS.length;
      const name = ACTORS[actorIndex]!;
      if (needsDevice)
        devices[actorIndex] ??= await closeLater(new PipeFlooder(client), longLived).asDevice(name);
      const notedBefore = notes.read().length;
      const answers = await run({
        ...landmarks,
        number: attemptNumber,
        round: actorIndex,
        site: `http://${formatAddress(cluster.node('n1').http)}`,
        servers,
        name,
        device: devices[actorIndex]!,
        connect: () => closeLater(new PipeFlooder(client)),
        http,
        get,
        post,
      });
      expect(answers.find((answer) => expects.test(answer)) ?? answers.slice(0, 3).join('\n')).toMatch(
        expects,
      );
      for (const connection of opened) connection.close();
      // A round trip on another connection waits for the work that the step left behind.
      await (longLived[0] as PipeFlooder).send(['welcome', 'blocked']);
      return Math.max(
        0,
        ...notes
          .read()
          .slice(notedBefore)
          .map(({ workedMs }) => workedMs),
      );
    }

    /**
     * Repeats the step, rotating through the actors, until one attempt stays within the limit. Resolves with
     * the best attempt's longest turn.
     */
    async function bestOf(title: string, step: Step, needsDevice = true): Promise<number> {
      const turns: number[] = [];
      const attempts = ACTORS.length * (UNREPEATABLE.has(title) ? 1 : ATTEMPTS_PER_ACTOR);
      const began = performance.now();
      while (turns.length < attempts && Math.min(...turns) > LONGEST_TURN_MS)
        turns.push(await longestTurnOf(step, turns.length, needsDevice));
      if (process.env['SHOW_TURNS'] !== undefined)
        process.stdout.write(
          `${title}: ${turns.map(Math.round).join(', ')} ms (${Math.round(performance.now() - began)})\n`,
        );
      return Math.min(...turns);
    }

    async function check(title: string, step: Step, needsDevice = true): Promise<void> {
      expect(await bestOf(title, step, needsDevice)).toBeLessThanOrEqual(LONGEST_TURN_MS);
    }

    const ircClientOf = async (attempt: Attempt): Promise<IrcFlooder> =>
      ircClients.get(attempt.name) ?? logInOverIrc(attempt);

    async function logInOverIrc({ name, device }: Attempt): Promise<IrcFlooder> {
      ircClients.get(name)?.close();
      const client = new IrcFlooder(cluster.node('n1').irc!);
      longLived.push(client);
      ircClients.set(name, client);
      await device.send([`app|irc|${APP_PASSWORD}`]);
      expect(String(await client.logIn(name, APP_PASSWORD, GROUP_CONVERSATIONS + ROOMS))).toContain(
        'End of /NAMES',
      );
      return client;
    }

    /** `QUIT` gets a connection of its own, because the others are still needed. */
    const ircStep = (word: string, lines: readonly string[]): Step => ({
      run: async (attempt) =>
        (word === 'QUIT' ? new IrcFlooder(cluster.node('n1').irc!) : await ircClientOf(attempt)).send(lines),
      expects: word === 'QUIT' ? /ERROR/ : /label=last/,
    });

    if (size === 'largest') {
      const growing = Object.entries(PIPE_STEPS).filter(([title]) => GROWING_STEPS.has(title));
      const steps = [...Object.entries(VERSION_6_STEPS), ...growing, ...Object.entries(DELETION_STEPS)];
      it.each(steps)('%s', (title, step) => check(title, step));
      return;
    }

    const pipeSteps = Object.entries(PIPE_STEPS);
    // These run before any device logs in, because a device would receive the mailbox that `collect` must
    // find.
    it.each(pipeSteps.slice(0, 3))('%s', (kind, step) => check(kind, step, false));

    // After joining so many rooms the client is rate-limited, so the other pipe steps run before the IRC
    // commands.
    it('a login over IRC', () =>
      check('IRC login', { run: (attempt) => logInOverIrc(attempt).then(() => ['in']), expects: /in/ }));

    it.each(pipeSteps.slice(3))('%s', (kind, step) => check(kind, step));

    it.each(Object.entries(IRC_STEPS))('IRC %s', (word, lines) => check(`IRC ${word}`, ircStep(word, lines)));

    it.each(Object.entries(HTTP_STEPS))('%s', (route, step) => check(route, step));

    it.each(Object.entries(EXTERNAL_SERVICE_STEPS))('%s', (title, step) => check(title, step));

    it('detects a deliberately slow command of 60 ms', async () => {
      const slowStep: Step = {
        run: (attempt) => attempt.connect().send(['planted-slow-command']),
        expects: /^invalid/,
      };
      expect(await bestOf('the planted command', slowStep)).toBeGreaterThan(LONGEST_TURN_MS);
    });
  },
);

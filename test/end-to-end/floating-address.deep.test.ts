/*
 * Runs three machines with the guide's nginx and keepalived, and cuts the power of each in turn. The users
 * and the webhook's sender know only the floating address. The steps share one cluster.
 */

import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { request, type Agent, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { ChatShell } from '../../src/client/chat-client.ts';
import type { ClientPlatform } from '../../src/client/client-shell.ts';
import { roomMethods } from '../../src/client/room-methods.ts';
import { BIN, Command } from '../support/command.ts';
import { fromProxyGuide } from '../support/documented-nginx.ts';
import { hasNamespaces, PrivateNetwork, type Host } from '../support/private-network.ts';
import { until, within } from '../support/until.ts';
import { ADDRESSES, FLOATING_ADDRESS, ProxyMachine } from './proxy-machines.ts';

const canRun =
  hasNamespaces() && ['nginx', 'keepalived'].every((name) => spawnSync(name, ['-v']).status === 0);

const HEADERS = { host: 'chat.example.com' };
/** Verifies nginx's certificate, which names `localhost`. */
const TLS = {
  ca: readFileSync(new URL('../support/certificates/authority.pem', import.meta.url)),
  servername: 'localhost',
};

/** Connects the client library over a WebSocket, as the page does. The agent adds TLS. */
function connectUser(agent: Agent) {
  const connect: ClientPlatform['connect'] = ({ host, port }, listener) => {
    const socket = new WebSocket(`ws://${host}:${port}/pipe`, { agent, headers: HEADERS });
    socket.on('open', () => listener.opened());
    socket.on('message', (data) => listener.received(data as Buffer));
    socket.on('close', () => listener.ended('closed'));
    socket.on('error', () => undefined);
    return {
      write: (text) => socket.send(text),
      abandon: () => socket.removeAllListeners('message').removeAllListeners('close').terminate(),
    };
  };

  const received: string[] = [];
  const client = new ChatShell(
    {
      nodes: [{ id: 'proxy', host: FLOATING_ADDRESS, port: 443 }],
      as: 'device',
      learnNodes: 'never',
      notices: true,
      beats: true,
    },
    { connect, saved: null, save: null },
    // Events, such as a join, have no text.
    {
      onMessage: ({ text }) => {
        if (text !== '') received.push(text);
      },
    },
  );
  return Object.assign(client, roomMethods(client.commandSender), { received });
}

describe.runIf(canRun)("the guide's floating address", () => {
  const cleanups: (() => unknown)[] = [];
  const sentTexts: string[] = [];
  let folder: string;
  let network: PrivateNetwork;
  let machines: ProxyMachine[];
  let office: Host;
  let writer: ReturnType<typeof connectUser>;
  let reader: typeof writer;
  let hookPath: string;

  const conclave = (...args: readonly string[]): string =>
    office.run(process.execPath, BIN, ...args, '--config', join(folder, 'cluster.config.json'));
  const holders = () => machines.filter((machine) => machine.hasFloatingAddress);

  const untilHealthy = () =>
    until('all nodes vote', () => {
      try {
        return conclave('status').includes('can lose 1 more');
      } catch {
        // The command fails while a node is down.
        return false;
      }
    });

  /** Posts to the webhook without a retry, and sends a text. The reader must get each exactly once. */
  async function expectWorkingChat(label: string): Promise<void> {
    const [alert, text] = [`alert ${label}`, `text ${label}`];
    const post = request(`http://${FLOATING_ADDRESS}:443${hookPath}`, {
      agent: office.agent({ tls: TLS }),
      method: 'POST',
      headers: { ...HEADERS, 'content-type': 'application/json' },
    }).end(JSON.stringify({ text: alert }));
    const [reply] = (await within('the post is answered', once(post, 'response'))) as [IncomingMessage];
    expect(reply.resume().statusCode).toBe(200);

    await within('the text is sent', writer.send('#ops', text));
    sentTexts.push(alert, text);
    await until('the reader has the text', () => reader.received.includes(text));
    expect(reader.received).toEqual(sentTexts);
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'conclave-floating-'));
    cleanups.push(() => rmSync(folder, { recursive: true, force: true }));
    network = await PrivateNetwork.create();
    cleanups.push(() => network.remove());
    office = await network.add('192.0.2.100');

    await Command.run(['init', ...ADDRESSES], folder);
    machines = await Promise.all(ADDRESSES.map((_, index) => ProxyMachine.boot(network, index, folder)));
    await untilHealthy();
    conclave(...fromProxyGuide(/## A proxy on each machine.*?conclave (settings .*?)\n/s).split(' '));

    writer = connectUser(office.agent({ tls: TLS }));
    reader = connectUser(office.agent({ tls: TLS }));
    cleanups.push(() => Promise.all([writer.close(), reader.close()]));
    await within('ann signs up', writer.createAccount('ann', 'a long password'));
    await reader.createAccount('bob', 'a long password');
    await writer.createRoom('#ops');
    await reader.joinRoom('#ops');
    hookPath = (await writer.createHook('#ops', 'alerts')).path;
    await expectWorkingChat('at first');
  });

  afterAll(async () => {
    for (const close of cleanups.toReversed()) await close();
  });

  // Only its holder's death moves the address, so at least one of these steps silences the holder.
  it.for([1, 2, 3])(
    'serves the chat while machine %i is silent, and stays when it returns',
    async (number) => {
      const index = number - 1;
      const { host } = machines[index]!;
      network.silence(host);
      await host.remove();
      await expectWorkingChat(`without machine ${number}`);

      const returned = await ProxyMachine.boot(network, index, folder);
      machines[index] = returned;
      await untilHealthy();
      await expectWorkingChat(`with machine ${number}`);
      expect(holders()).toHaveLength(1);
      expect(returned.hasFloatingAddress).toBe(false);
      expect(conclave('status')).not.toContain('httpProxies');
    },
  );

  it('moves when only nginx dies', async () => {
    const holder = holders()[0]!;
    await holder.host.kill(holder.nginx);
    await until('the address has moved', () => holders().some((machine) => machine !== holder));
    await expectWorkingChat('without nginx');
  });
});

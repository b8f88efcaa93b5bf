/*
 * Runs a node from the files of `conclave init --cert`, and uses its plain ports from other machines, which
 * are network namespaces. The tests run in order.
 */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { BIN } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { PrivateNetwork, hasNamespaces, type Host } from '../support/private-network.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until } from '../support/until.ts';

const [NODE, PROXY, STRANGER] = ['192.0.2.11', '192.0.2.10', '192.0.2.50'];
const HTTPS = `https://${NODE}:8443`;
const TLS_ADVICE = `this port is not encrypted, connect to tls://${NODE}:6696`;
const PASSWORD = 'plum-harbour-7';

const pem = (name: string): string =>
  fileURLToPath(new URL(`../support/certificates/${name}.pem`, import.meta.url));
/** The certificate is for `localhost`. */
const TLS = { ca: readFileSync(pem('authority')), servername: 'localhost' };

describe.runIf(hasNamespaces())('the plain ports of a node with TLS ports', () => {
  const folder = temporaryFolder();
  let network: PrivateNetwork;
  let node: Host;
  let proxy: Host;
  let stranger: Host;

  const command = (...words: readonly string[]): readonly string[] => [
    process.execPath,
    BIN,
    ...words,
    '--config',
    join(folder, 'cluster.config.json'),
  ];

  async function request(from: Host, line: string, { port = 8001, headers = {} } = {}) {
    const [method, path] = line.split(' ');
    const agent = from.agent(port === 8443 ? { tls: TLS } : {});
    const sent = httpRequest({ host: NODE, port, method, path, headers, agent }).end();
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    return { status: response.statusCode, location: response.headers.location, body: await text(response) };
  }

  async function openWebSocket(from: Host, path: string): Promise<void> {
    const socket = new WebSocket(`ws://${NODE}:8001${path}`, { agent: from.agent({}) });
    await once(socket, 'open');
    socket.terminate();
  }

  /** Connects to the client port. `ask` sends no newline, like the original client. */
  async function connect(from: Host) {
    const socket = await from.connect(NODE, 6666);
    onTestFinished(() => void socket.destroy());

    const read = async (): Promise<string> => String((await once(socket, 'data'))[0]);
    const ask = (line: string): Promise<string> => (socket.write(line), read());
    return { greeting: await read(), ask };
  }

  beforeAll(async () => {
    await conclave({ folder }, 'init', '--cert', pem('first'), '--key', pem('first.key'), NODE);
    network = await PrivateNetwork.create();
    [node, proxy, stranger] = [
      await network.add(NODE),
      await network.add(PROXY),
      await network.add(STRANGER),
    ];

    node.start(command('node', 'n1'));
    await until('the node is ready', async () => {
      const response = await request(node, 'GET /readyz').catch(() => undefined);
      return response?.status === 200;
    });
    // An operator's command works from any machine that has a key.
    stranger.run(...command('users', 'registration', 'open'));
  });

  afterAll(() => network?.remove());

  it("refuses another machine on the client port, and serves the node's own", async () => {
    expect((await connect(stranger)).greeting).toContain(TLS_ADVICE);
    expect(await (await connect(node)).ask(`1|ann|${PASSWORD}\n`)).toContain('Success');
  });

  it('shows the TLS address to a user of the terminal client', async () => {
    const chat = stranger.start([process.execPath, BIN, 'chat', '--nodes', `${NODE}:6666`]);
    chat.stdin?.write('2\n');
    await until('the client shows the refusal', async () => stranger.output.includes(TLS_ADVICE));
    await stranger.kill(chat);
  });

  it.each(['/', '/?a=b', '/login?for=a', '/mail/confirm?ticket=a', '/files/1/a.txt'])(
    'redirects %s to HTTPS',
    async (path) => {
      expect(await request(stranger, `GET ${path}`)).toMatchObject({ status: 307, location: HTTPS + path });
    },
  );

  it.each([
    'POST /hooks/a',
    'GET /api/auth.test?token=a',
    'POST /api/v4/posts',
    'POST /files',
    'POST /mail/end',
  ])('refuses %s, and names the HTTPS address', async (line) => {
    const refusal = { status: 403, body: expect.stringContaining(HTTPS) };
    expect(await request(stranger, line)).toMatchObject(refusal);
  });

  it('warns of the refused posts once, with their sender, and without their paths', async () => {
    await request(stranger, 'POST /hooks/the-code');
    for (const verb of ['status', 'doctor']) {
      const before = proxy.output.length;
      await once(proxy.start(command(verb)), 'close');
      expect(proxy.output.slice(before), verb).toContain(`unencrypted requests from ${STRANGER}`);
    }

    expect(node.output.match(/unencrypted requests from/g)).toHaveLength(1);
    expect(node.output + proxy.output).not.toMatch(/the-code|hooks\/a|token=a/);
  });

  it.each(['/pipe', '/irc'])("opens the WebSocket %s only for the node's own machine", async (path) => {
    await expect(openWebSocket(stranger, path)).rejects.toThrow('403');
    await openWebSocket(node, path);
  });

  it('serves monitoring unencrypted, and the chat page over HTTPS', async () => {
    const page = await request(stranger, 'GET /cluster');
    const script = /src="([^"]+\.js)"/.exec(page.body)![1];
    for (const path of [
      script,
      '/status',
      '/metrics',
      '/metrics/targets',
      '/healthz',
      '/readyz',
      '/settings',
    ])
      expect((await request(stranger, `GET ${path}`)).status, path).toBe(200);

    await openWebSocket(stranger, '/events');
    expect((await request(stranger, 'GET /', { port: 8443 })).status).toBe(200);
  });

  it('serves a proxy once it is trusted, and does not redirect it before', async () => {
    const viaProxy = () => request(proxy, 'GET /', { headers: { 'x-forwarded-for': STRANGER } });
    expect(await viaProxy()).toMatchObject({ status: 403, body: expect.stringContaining('httpProxies') });

    node.run(...command('settings', `strangers.httpProxies=${PROXY}`, `strangers.trustedProxies=${PROXY}`));
    await until('the proxy is trusted', async () => (await viaProxy()).status === 200);
    await openWebSocket(proxy, '/pipe');

    const socket = await proxy.connect(NODE, 6666);
    socket.end(`PROXY TCP4 ${STRANGER} ${PROXY} 50000 6666\r\n0|ann123|${PASSWORD}\n`);
    expect(await text(socket)).toContain('ann is now logged in');
  });

  it('serves the original client with openAccounts=everywhere', async () => {
    node.run(...command('settings', 'openAccounts=everywhere'));
    await until('the setting applies', async () =>
      (await connect(stranger)).greeting.includes('To get started'),
    );

    const [mason, wayne] = [await connect(stranger), await connect(stranger)];
    expect(await mason.ask('1|mason')).toContain('Your new Account ID: mason123');
    expect(await mason.ask('2|.ason')).toContain('Account matched: mason');
    expect(await mason.ask('3|ann|hello')).toContain("delivered to ann's mailbox");
    expect(await wayne.ask('1|wayne')).toContain('wayne123');
    expect(await wayne.ask('4|wayne123')).toContain('No new messages');
    expect(await wayne.ask('0|mason123')).toContain('mason is now logged in');
    expect(await wayne.ask('5|mason123')).toContain('Your account has been deleted');
  });

  it.each([
    `0|ann123|${PASSWORD}`,
    `1|eve|${PASSWORD}`,
    `register|${'c'.repeat(32)}|eve|${PASSWORD}`,
    `password||${PASSWORD}`,
    `enter|ann123|${'c'.repeat(32)}`,
    `hello|${'c'.repeat(32)}|1`,
    '#1|1|eve',
  ])('still refuses %s then', async (line) => {
    expect(await (await connect(stranger)).ask(`${line}\n`)).toContain(TLS_ADVICE);
  });
});

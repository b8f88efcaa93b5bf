/*
 * Tests the TLS ports for chat, HTTPS and IRC on one shared cluster. The test certificates are named `first`
 * and `second`, and a test CA has signed both.
 */

import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { join } from 'node:path';
import { connect, type TLSSocket } from 'node:tls';
import { fileURLToPath } from 'node:url';
import irc from 'irc-framework';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { GREETING } from '../../src/chat/protocol/replies.ts';
import { Command } from '../support/command.ts';
import { DEATHS, restart, takeDown } from '../support/deaths.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until, within } from '../support/until.ts';

const certificates = fileURLToPath(new URL('../support/certificates/', import.meta.url));
const caFile = join(certificates, 'authority.pem');
const ca = readFileSync(caFile);
const trustTestCa = { NODE_EXTRA_CA_CERTS: caFile };

const folder = temporaryFolder();
let cluster: RealCluster;

const installCertificate = (name: string): void => {
  copyFileSync(join(certificates, `${name}.key.pem`), join(folder, 'key.pem'));
  copyFileSync(join(certificates, `${name}.pem`), join(folder, 'cert.pem'));
};

beforeAll(async () => {
  installCertificate('first');
  const tls = { certFile: join(folder, 'cert.pem'), keyFile: join(folder, 'key.pem') };
  cluster = await RealCluster.launch({ tls });
});

afterAll(async () => {
  await cluster?.remove();
});

const portOf = (id: string, endpoint: 'clientTls' | 'https' | 'ircTls'): number =>
  cluster.node(id)[endpoint]?.port ?? 0;

/**
 * Connects with TLS, sends `input`, and waits until the output contains `expected`. The connection stays
 * open.
 */
async function sendOverTls(
  id: string,
  input: string,
  expected: string,
): Promise<{ readonly socket: TLSSocket; readonly received: () => string }> {
  const socket = connect({ host: '127.0.0.1', port: portOf(id, 'clientTls'), ca });
  let received = '';
  socket.setEncoding('utf8').on('data', (text) => (received += String(text)));
  const failed = new Promise<never>((_, reject) => {
    socket.on('error', reject);
  });
  socket.write(input);
  await Promise.race([failed, until(`${id} sends ${expected}`, () => received.includes(expected))]);
  return { socket, received: () => received };
}

describe('chat clients with TLS', () => {
  it('get the greeting, and the TLS ports of all nodes', async () => {
    const { socket, received } = await sendOverTls('n1', 'hello|Zk3nq8w1RtY5uIoP7aSdF2|1\n', '!nodes|');
    expect(received()).toContain(GREETING);
    const all = cluster.ids.map((id) => `${id} 127.0.0.1:${portOf(id, 'clientTls')}`).join(',');
    expect(received()).toContain(`!nodes|${all}\n`);
    socket.destroy();
  });

  it.each(DEATHS)('fail over from a %s node, even if they were given only its address', async (death) => {
    const chat = new Command(
      ['chat', '--nodes', `tls://127.0.0.1:${portOf('n1', 'clientTls')}`],
      folder,
      undefined,
      trustTestCa,
    );
    chat.type(`/create ${death}-zoe`);
    await chat.untilPrinted(/zoe123/);
    await takeDown(cluster, 'n1', death);
    chat.type('/list');
    await chat.untilPrinted(new RegExp(`Showing all accounts: .*${death}-zoe`));
    chat.type('/quit');
    await chat.ended;
    await restart(cluster, 'n1');
  });

  it('explain an untrusted certificate, and a port without TLS', async () => {
    const chat = async (port: number, variables = {}): Promise<string> => {
      const command = new Command(
        ['chat', '--nodes', `tls://127.0.0.1:${port}`],
        folder,
        undefined,
        variables,
      );
      command.type('/list');
      try {
        await until('the client prints the reason', () => /(certificate|TLS).*\n/.test(command.stderr));
        return command.stderr;
      } finally {
        command.kill();
        await command.ended;
      }
    };
    expect(await chat(portOf('n1', 'clientTls'))).toContain(
      'its certificate was issued by an unknown authority; set NODE_EXTRA_CA_CERTS',
    );
    expect(await chat(cluster.node('n1').client.port, trustTestCa)).toContain('does not use TLS');
  });

  it('load the page over HTTPS, and connect over a secure WebSocket', async () => {
    const port = portOf('n2', 'https');
    const status = await new Promise<number>((resolve, reject) => {
      get({ host: '127.0.0.1', port, path: '/', ca, agent: false }, (reply) => {
        reply.resume();
        resolve(reply.statusCode ?? 0);
      }).on('error', reject);
    });
    expect(status).toBe(200);
    const socket = new WebSocket(`wss://127.0.0.1:${port}/pipe`, { ca, origin: `https://127.0.0.1:${port}` });
    const first = new Promise<string>((resolve, reject) => {
      socket.on('message', (data) => resolve((data as Buffer).toString())).on('error', reject);
    });
    expect(await within('the greeting arrives', first)).toContain(GREETING);
    socket.terminate();
  });
});

describe('IRC clients with TLS', () => {
  it('log in with a password, and can verify the certificate', async () => {
    const port = portOf('n2', 'ircTls');
    const { socket } = await sendOverTls('n2', '1|iris|the password of iris\n', 'iris123');
    socket.destroy();
    const client = new irc.Client();
    const room = new Promise<string>((resolve) =>
      client.on('join', ({ channel }: { channel: string }) => resolve(channel)),
    );
    client.on('registered', () => client.join('#garden'));
    // irc-framework cannot be given our test CA at run time, so a second connection verifies the certificate.
    const account = { account: 'iris', password: 'the password of iris' };
    client.connect({ host: '127.0.0.1', port, tls: true, rejectUnauthorized: false, nick: 'iris', account });
    expect(await within('iris has joined the room', room)).toBe('#garden');
    client.quit();

    const verifying = connect({ host: '127.0.0.1', port, ca });
    const answer = new Promise<string>((resolve, reject) => {
      verifying.on('data', (data: Buffer) => resolve(data.toString())).on('error', reject);
    });
    verifying.write('CAP LS 302\r\n');
    expect(await within('the node answers', answer)).toMatch(/ CAP \* LS /);
    verifying.destroy();
  });
});

describe('certificate reloading', () => {
  it('switches to a renewed certificate without disturbing old or new connections', async () => {
    const oldConnection = await sendOverTls('n3', '1|mason\n', 'mason123');

    // New connections are opened again and again while the files are replaced.
    const seen = new Set<string>();
    const connecting = until('the second certificate is shown', async () => {
      const { socket } = await sendOverTls('n3', '2\n', 'mason');
      const { CN } = socket.getPeerCertificate().subject;
      seen.add(String(CN));
      socket.destroy();
      return CN === 'second';
    });
    installCertificate('second');
    await connecting;
    expect([...seen].at(-1)).toBe('second');

    oldConnection.socket.write('3|mason|still there\n');
    await until('the older connection is answered', () =>
      oldConnection.received().includes('mason: still there'),
    );
    oldConnection.socket.destroy();
  });

  it('follows a change of the file names in the configuration', async () => {
    const config = readFileSync(cluster.config.file, 'utf8');
    for (const name of ['cert.pem', 'key.pem'])
      copyFileSync(join(folder, name), join(folder, `moved-${name}`));
    /** Writes the configuration, and waits until every node has loaded this certificate file. */
    const changeTo = async (text: string, certFile: string): Promise<void> => {
      const logStarts = cluster.ids.map((id) => cluster.linesOf(id).length);
      writeFileSync(cluster.config.file, text);
      for (const [index, id] of cluster.ids.entries())
        await cluster.untilLogged(id, `reloaded the certificate ${join(folder, certFile)}`, logStarts[index]);
    };

    await changeTo(
      config.replace('cert.pem', 'moved-cert.pem').replace('key.pem', 'moved-key.pem'),
      'moved-cert.pem',
    );
    const { socket } = await sendOverTls('n1', '2\n', 'mason');
    socket.destroy();
    // No setting waits for a restart.
    expect((await cluster.status('n1'))?.waitingSettings).toEqual([]);
    await changeTo(config, 'cert.pem');
  });

  it('keeps the old certificate and warns while the new file is invalid', async () => {
    writeFileSync(join(folder, 'cert.pem'), 'not yet written');
    // On a busy machine, there may also be a warning about the disk.
    const hasCertificateWarning = async (): Promise<boolean | undefined> =>
      (await cluster.status('n2'))?.alarms.some((alarm) => alarm.includes('is not a PEM certificate'));
    await until('the status has the warning', hasCertificateWarning);
    // New connections still work.
    const { socket } = await sendOverTls('n2', '2\n', 'mason');
    socket.destroy();

    installCertificate('second');
    await until('the warning is gone', async () => (await hasCertificateWarning()) === false);
  });
});

import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, type TLSSocket } from 'node:tls';
import { fileURLToPath } from 'node:url';
import irc from 'irc-framework';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { GREETING } from '../../src/chat/protocol/replies.ts';
import { Command } from '../support/command.ts';
import { IS_DEEP } from '../support/random-runs.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until, within } from '../support/until.ts';

const certificates = fileURLToPath(new URL('../support/certificates/', import.meta.url));
const authority = join(certificates, 'authority.pem');
const ca = readFileSync(authority);
const trusting = { NODE_EXTRA_CA_CERTS: authority };

let folder: string;
let raised: RealCluster;

const use = (name: string): void => {
  copyFileSync(join(certificates, `${name}.key.pem`), join(folder, 'key.pem'));
  copyFileSync(join(certificates, `${name}.pem`), join(folder, 'cert.pem'));
};

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'conclave-tls-'));
  use('first');
  const tls = { certFile: join(folder, 'cert.pem'), keyFile: join(folder, 'key.pem') };
  raised = await RealCluster.raise({ tls });
});

afterAll(async () => {
  await raised?.remove();
  rmSync(folder, { recursive: true, force: true });
});

const portOf = (id: string, endpoint: 'clientTls' | 'https' | 'ircTls'): number =>
  raised.node(id)[endpoint]?.port ?? 0;

/** Connects, and says something. Resolves with the answer up to this text, and leaves the connection open. */
async function talk(
  id: string,
  said: string,
  upTo: string,
): Promise<{ readonly socket: TLSSocket; readonly heard: () => string }> {
  const socket = connect({ host: '127.0.0.1', port: portOf(id, 'clientTls'), ca });
  let heard = '';
  socket.setEncoding('utf8').on('data', (text) => (heard += String(text)));
  const failed = new Promise<never>((_, reject) => {
    socket.on('error', reject);
  });
  socket.write(said);
  await Promise.race([failed, until(`${id} says ${upTo}`, () => heard.includes(upTo))]);
  return { socket, heard: () => heard };
}

describe('people who connect with TLS', () => {
  it('are served as without, and told the TLS ports of the other nodes', async () => {
    const { socket, heard } = await talk('n1', 'hello|Zk3nq8w1RtY5uIoP7aSdF2|1\n', '!nodes|');
    expect(heard()).toContain(GREETING);
    const all = raised.ids.map((id) => `${id} 127.0.0.1:${portOf(id, 'clientTls')}`).join(',');
    expect(heard()).toContain(`!nodes|${all}\n`);
    socket.destroy();
  });

  it('move to another node when theirs dies, though they were given one address', async () => {
    const chat = new Command(
      ['chat', '--nodes', `tls://127.0.0.1:${portOf('n1', 'clientTls')}`],
      folder,
      undefined,
      trusting,
    );
    chat.type('/create zoe');
    await chat.untilPrinted(/zoe123/);
    await raised.kill('n1');
    chat.type('/list');
    await chat.untilPrinted(/Showing all accounts: .*zoe/);
    chat.type('/quit');
    await chat.ended;
    raised.start('n1');
    await raised.untilNodeReady('n1');
  });

  it('are told why if the certificate is of nobody they know, or the port is another one', async () => {
    const chat = async (port: number, variables = {}): Promise<string> => {
      const command = new Command(
        ['chat', '--nodes', `tls://127.0.0.1:${port}`],
        folder,
        undefined,
        variables,
      );
      command.type('/list');
      try {
        await until(
          'it says why',
          () => command.stderr.includes('it') && /certificate|TLS/.test(command.stderr),
        );
        return command.stderr;
      } finally {
        command.kill();
        await command.ended;
      }
    };
    expect(await chat(portOf('n1', 'clientTls'))).toContain('NODE_EXTRA_CA_CERTS');
    expect(await chat(raised.node('n1').client.port, trusting)).toContain('does not use TLS');
  });

  it('read the pages over HTTPS, and chat in them', async () => {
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
    expect(await within('the node greets', first)).toContain(GREETING);
    socket.terminate();
  });
});

describe('IRC clients with TLS', () => {
  it('log in with their password, by a certificate that they can trust', async () => {
    const port = portOf('n2', 'ircTls');
    const { socket } = await talk('n2', '1|iris|the password of iris\n', 'iris123');
    socket.destroy();
    const client = new irc.Client();
    const room = new Promise<string>((resolve) =>
      client.on('join', ({ channel }: { channel: string }) => resolve(channel)),
    );
    client.on('registered', () => client.join('#garden'));
    // It cannot be told of an authority of one's own while it runs; the next connection checks the certificate.
    const account = { account: 'iris', password: 'the password of iris' };
    client.connect({ host: '127.0.0.1', port, tls: true, rejectUnauthorized: false, nick: 'iris', account });
    expect(await within('she is in the room', room)).toBe('#garden');
    client.quit();

    const strict = connect({ host: '127.0.0.1', port, ca });
    const answer = new Promise<string>((resolve, reject) => {
      strict.on('data', (data: Buffer) => resolve(data.toString())).on('error', reject);
    });
    strict.write('CAP LS 302\r\n');
    expect(await within('the node answers', answer)).toMatch(/ CAP \* LS /);
    strict.destroy();
  });
});

describe('a certificate that is renewed', () => {
  it('is in use within seconds, and nobody who is connected or connects meanwhile notices', async () => {
    const before = await talk('n3', '1|mason\n', 'mason123');
    const seen = new Set<string>();
    const connecting = until('the second certificate is shown', async () => {
      const { socket } = await talk('n3', '2\n', 'mason');
      const { CN } = socket.getPeerCertificate().subject;
      seen.add(String(CN));
      socket.destroy();
      return CN === 'second';
    });
    use('second');
    await connecting;
    expect([...seen].at(-1)).toBe('second');
    before.socket.write('3|mason|still there\n');
    await until('the older connection is answered', () => before.heard().includes('mason: still there'));
    before.socket.destroy();
  });

  it.runIf(IS_DEEP)('may lie in other files, which the configuration names while the node runs', async () => {
    const config = readFileSync(raised.config.file, 'utf8');
    for (const name of ['cert.pem', 'key.pem'])
      copyFileSync(join(folder, name), join(folder, `moved-${name}`));
    const changeTo = async (text: string, certFile: string): Promise<void> => {
      const since = raised.ids.map((id) => raised.linesOf(id).length);
      writeFileSync(raised.config.file, text);
      for (const [at, id] of raised.ids.entries())
        await raised.untilSaid(id, `reloaded the certificate ${join(folder, certFile)}`, since[at]);
    };
    await changeTo(
      config.replace('cert.pem', 'moved-cert.pem').replace('key.pem', 'moved-key.pem'),
      'moved-cert.pem',
    );
    const { socket } = await talk('n1', '2\n', 'mason');
    socket.destroy();
    expect((await raised.status('n1'))?.waitingSettings).toEqual([]);
    await changeTo(config, 'cert.pem');
  });

  it('changes nothing while it cannot be used, and status says what is wrong', async () => {
    writeFileSync(join(folder, 'cert.pem'), 'not yet written');
    // On a busy machine there may be an alarm of the disk beside it.
    const isInAlarm = async (): Promise<boolean | undefined> =>
      (await raised.status('n2'))?.alarms.some((alarm) => alarm.includes('is not a PEM certificate'));
    await until('status says so', isInAlarm);
    const { socket } = await talk('n2', '2\n', 'mason');
    socket.destroy();
    use('second');
    await until('status has nothing to say of it', async () => (await isInAlarm()) === false);
  });
});

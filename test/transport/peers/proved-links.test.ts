import { createServer, connect, type Server, type Socket } from 'node:net';
import { randomBytes } from 'node:crypto';
import { afterEach, describe, expect, it } from 'vitest';
import type { Address } from '../../../src/config/address.ts';
import { newSecret, peerKey, type Credentials } from '../../../src/secrets/cluster-keys.ts';
import { Endpoint, Stranger } from './link-harness.ts';

const ends: Endpoint[] = [];
const servers: { readonly server: Server; readonly sockets: Set<Socket> }[] = [];
const nobody: Address = { host: '127.0.0.1', port: 9 };
const plain: Credentials = { kind: 'plain' };
const by = (secret: string): Credentials => ({ kind: 'proved', key: peerKey(secret) });

afterEach(async () => {
  for (const end of ends.splice(0)) await end.close();
  for (const { server, sockets } of servers.splice(0)) {
    for (const socket of sockets) socket.destroy();
    await new Promise((resolve) => server.close(resolve));
  }
});

/** A node that makes connections in these ways; the list may be changed later. */
async function node(id: string, peers: Readonly<Record<string, Address>>, credentials: Credentials[]) {
  const end = new Endpoint(id);
  ends.push(end);
  const at = await end.open(peers, { credentials: () => credentials });
  return { end, at };
}

/** Stands between two nodes and keeps what the one that dials says. */
async function listenIn(to: Address): Promise<{ readonly at: Address; readonly heard: Buffer[] }> {
  const heard: Buffer[] = [];
  const sockets = new Set<Socket>();
  const server = createServer((near) => {
    const far = connect(to.port, to.host);
    for (const socket of [near, far]) sockets.add(socket.on('error', () => undefined));
    near.on('data', (bytes: Buffer) => heard.push(bytes));
    near.pipe(far).pipe(near);
  });
  servers.push({ server, sockets });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return { at: { host: '127.0.0.1', port: (server.address() as { port: number }).port }, heard };
}

describe('nodes with a secret', () => {
  it('carry frames that nobody on the way can read, or say again', async () => {
    const secret = newSecret();
    const n2 = await node('n2', { n1: nobody }, [by(secret)]);
    const spy = await listenIn(n2.at);
    const n1 = await node('n1', { n2: spy.at }, [by(secret)]);
    await n1.end.untilTold('connected n2 ab');
    n1.end.send('n2', 'the leader is n1', 'x'.repeat(200_000));
    await n2.end.until(() => n2.end.texts.length === 2);
    expect(n2.end.texts[0]).toBe('the leader is n1');
    const recording = Buffer.concat(spy.heard);
    expect(recording.length).toBeGreaterThan(200_000);
    expect(recording.includes('leader')).toBe(false);
    expect(recording.includes('greeting')).toBe(false);
    const told = n2.end.told.length;

    const again = new Stranger(n2.at);
    again.socket.write(recording);
    await again.ended;

    expect(n2.end.told.slice(told)).toEqual([]);
    expect(n2.end.texts).toHaveLength(2);
  });

  it.each([
    ['of another cluster', () => [by(newSecret())]],
    ['without a secret', () => [plain]],
  ])('refuse a node %s, and tell it what to do', async (_whose, credentials) => {
    const n2 = await node('n2', { n1: nobody }, [by(newSecret())]);
    const n1 = await node('n1', { n2: n2.at }, credentials());
    await n1.end.untilEvent('refused-by');
    expect(n1.end.told.join()).toMatch(/^refused by n2: .*cluster\.secret\.json/);
    expect(n2.end.told).toEqual([]);
  });

  it('say nothing to a server that has no key, and never fall back to plain words', async () => {
    const heard: Buffer[] = [];
    const sockets = new Set<Socket>();
    let dials = 0;
    const server = createServer((socket) => {
      dials += 1;
      sockets.add(socket);
      socket
        .on('error', () => undefined)
        .on('data', (bytes: Buffer) => {
          heard.push(bytes);
          socket.destroy();
        });
    });
    servers.push({ server, sockets });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as { port: number };
    const n1 = await node('n1', { n2: { host: '127.0.0.1', port } }, [by(newSecret())]);
    await n1.end.until(() => n1.end.events.length > 0);
    expect(dials).toBeGreaterThan(0);
    expect(Buffer.concat(heard).includes('greeting')).toBe(false);
  });

  it('close whoever sends rubbish, however much, and go on', async () => {
    const secret = newSecret();
    const n2 = await node('n2', { n1: nobody }, [by(secret)]);
    const rubbish = [
      randomBytes(10_000_000),
      Buffer.alloc(1_000_000),
      Buffer.concat([Buffer.from([0x16, 3, 1, 255, 255]), randomBytes(100_000)]),
      Buffer.from([0x16]),
      Buffer.from([255, 255, 255, 127]),
    ];
    for (const bytes of rubbish) {
      const stranger = new Stranger(n2.at);
      stranger.socket.write(bytes);
      await stranger.ended;
    }
    const n1 = await node('n1', { n2: n2.at }, [by(secret)]);
    await n1.end.untilTold('connected n2 ab');
  });
});

describe('a cluster that takes up a secret, or another one', () => {
  it('connects with nodes that have not got it yet, both ways', async () => {
    const secret = newSecret();
    const later = await node('n1', {}, [plain]);
    const first = await node('n2', { n1: later.at }, [by(secret), plain]);
    later.end.setPeers({ n2: first.at });
    await Promise.all([first.end.untilTold('connected n1 ab'), later.end.untilTold('connected n2 ab')]);
  });

  it('encrypts between two that have it, though both still take plain connections', async () => {
    const secret = newSecret();
    const n2 = await node('n2', { n1: nobody }, [by(secret), plain]);
    const spy = await listenIn(n2.at);
    const n1 = await node('n1', { n2: spy.at }, [by(secret), plain]);
    await n1.end.untilTold('connected n2 ab');
    expect(Buffer.concat(spy.heard).includes('greeting')).toBe(false);
  });

  it('makes connections anew whose key is not taken any more, and takes no other', async () => {
    const [old, fresh] = [newSecret(), newSecret()];
    const credentials = [by(old)];
    const n2 = await node('n2', { n1: nobody }, credentials);
    const n1 = await node('n1', { n2: n2.at }, [by(fresh), by(old)]);
    await n1.end.untilTold('connected n2 ab');
    n1.end.told.length = 0;

    credentials.splice(0, 1, by(fresh));
    n2.end.links?.credentialsChanged();

    await n1.end.untilTold('connected n2 ab');
    const leftBehind = await node('n3', { n2: n2.at }, [by(old)]);
    await leftBehind.end.untilEvent('refused-by');
  });
});

/*
 * With a cluster secret, `PeerLinks` uses TLS with a pre-shared key. Such credentials have the kind `proved`.
 *
 * `node` returns a test endpoint (`end`) and its address (`at`).
 */

import { randomBytes } from 'node:crypto';
import { describe, expect, it, vi } from 'vitest';
import type { Address } from '../../../src/config/address.ts';
import { newSecret, peerKey, type Credentials } from '../../../src/secrets/cluster-keys.ts';
import { until } from '../../support/until.ts';
import { CLOSED_PORT, RawClient, endpoint, opening, proxyTo, serve } from './link-harness.ts';

const plain: Credentials = { kind: 'plain' };
const credentialsFrom = (secret: string): Credentials => ({ kind: 'proved', key: peerKey(secret) });

/** Opens a node with these credentials, in order of preference. A test may change the list later. */
async function node(id: string, peers: Readonly<Record<string, Address>>, credentials: Credentials[]) {
  const end = endpoint(id);
  const at = await end.open(peers, { credentials: () => credentials });
  return { end, at };
}

describe('PeerLinks with a cluster secret', () => {
  it('encrypts frames, and rejects a replayed connection', async () => {
    const secret = newSecret();
    const n2 = await node('n2', { n1: CLOSED_PORT }, [credentialsFrom(secret)]);
    const proxy = await proxyTo(n2.at);
    const n1 = await node('n1', { n2: proxy.at }, [credentialsFrom(secret)]);
    await n1.end.untilCall('connected n2 ab');
    n1.end.send('n2', 'the leader is n1', 'x'.repeat(200_000));
    await n2.end.until(() => n2.end.texts.length === 2);
    expect(n2.end.texts[0]).toBe('the leader is n1');
    const recording = Buffer.concat(proxy.recorded);
    expect(recording.length).toBeGreaterThan(200_000);
    expect(recording.includes('leader')).toBe(false);
    expect(recording.includes('greeting')).toBe(false);
    const callCount = n2.end.calls.length;

    const replayer = new RawClient(n2.at);
    replayer.socket.write(recording);
    await replayer.ended;

    expect(n2.end.calls.slice(callCount)).toEqual([]);
    expect(n2.end.texts).toHaveLength(2);
  });

  it.each([
    ['of another cluster', () => [credentialsFrom(newSecret())]],
    ['without a secret', () => [plain]],
  ])('refuses a node %s, with a hint about the secret file', async (_whose, credentials) => {
    const n2 = await node('n2', { n1: CLOSED_PORT }, [credentialsFrom(newSecret())]);
    const n1 = await node('n1', { n2: n2.at }, credentials());
    await n1.end.untilEvent('refused-by');
    expect(n1.end.calls.join()).toMatch(/^refused by n2: .*cluster\.secret\.json/);
    expect(n2.end.calls).toEqual([]);
  });

  it('sends no plaintext greeting to a server without the key', async () => {
    const recorded: Buffer[] = [];
    const { at, sockets } = await serve((socket) =>
      socket.on('data', (bytes: Buffer) => {
        recorded.push(bytes);
        socket.destroy();
      }),
    );
    const n1 = await node('n1', { n2: at }, [credentialsFrom(newSecret())]);
    await n1.end.until(() => n1.end.events.length > 0);
    expect(sockets.length).toBeGreaterThan(0);
    expect(Buffer.concat(recorded).includes('greeting')).toBe(false);
  });

  it('closes connections that send garbage, and still accepts peers', async () => {
    const secret = newSecret();
    const n2 = await node('n2', { n1: CLOSED_PORT }, [credentialsFrom(secret)]);
    // 0x16 starts a TLS handshake record. The last entry is the length of a huge plaintext frame.
    const garbage = [
      randomBytes(10_000_000),
      Buffer.alloc(1_000_000),
      Buffer.concat([Buffer.from([0x16, 3, 1, 255, 255]), randomBytes(100_000)]),
      Buffer.from([0x16]),
      Buffer.from([255, 255, 255, 127]),
    ];
    for (const bytes of garbage) {
      const client = new RawClient(n2.at);
      client.socket.write(bytes);
      await client.ended;
    }
    const n1 = await node('n1', { n2: n2.at }, [credentialsFrom(secret)]);
    await n1.end.untilCall('connected n2 ab');
  });
});

describe('PeerLinks while a secret is introduced or rotated', () => {
  it('connects in both directions with a node that has no secret yet', async () => {
    const secret = newSecret();
    const withoutSecret = await node('n1', {}, [plain]);
    const withSecret = await node('n2', { n1: withoutSecret.at }, [credentialsFrom(secret), plain]);
    withoutSecret.end.setPeers({ n2: withSecret.at });
    await Promise.all([
      withSecret.end.untilCall('connected n1 ab'),
      withoutSecret.end.untilCall('connected n2 ab'),
    ]);
  });

  it('encrypts between two nodes with the secret, even if both still accept plaintext', async () => {
    const secret = newSecret();
    const n2 = await node('n2', { n1: CLOSED_PORT }, [credentialsFrom(secret), plain]);
    const proxy = await proxyTo(n2.at);
    const n1 = await node('n1', { n2: proxy.at }, [credentialsFrom(secret), plain]);
    await n1.end.untilCall('connected n2 ab');
    expect(Buffer.concat(proxy.recorded).includes('greeting')).toBe(false);
  });

  it('reconnects with the new key when the old one is retired, and refuses the old one', async () => {
    const [old, fresh] = [newSecret(), newSecret()];
    const credentials = [credentialsFrom(old)];
    const n2 = await node('n2', { n1: CLOSED_PORT }, credentials);
    const n1 = await node('n1', { n2: n2.at }, [credentialsFrom(fresh), credentialsFrom(old)]);
    await n1.end.untilCall('connected n2 ab');
    n1.end.calls.length = 0;

    credentials.splice(0, 1, credentialsFrom(fresh));
    n2.end.links?.credentialsChanged();

    await n1.end.untilCall('connected n2 ab');
    const leftBehind = await node('n3', { n2: n2.at }, [credentialsFrom(old)]);
    await leftBehind.end.untilEvent('refused-by');
  });

  it('refuses a connection whose credentials are retired before its greeting is complete', async () => {
    const secret = credentialsFrom(newSecret());
    const credentials = vi.fn((): Credentials[] => [secret, plain]);
    const n2 = endpoint('n2');
    const n1 = new RawClient(await n2.open({}, { credentials }));
    credentials.mockClear();
    n1.socket.write(opening('n1', 'n2').subarray(0, 20));
    await until('n2 has accepted plaintext', () => credentials.mock.calls.length > 0);

    credentials.mockReturnValue([secret]);
    n2.links!.credentialsChanged();
    n1.socket.end(opening('n1', 'n2').subarray(20));
    await n1.ended;
    expect(n2.calls).toEqual([]);
  });
});

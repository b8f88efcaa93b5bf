/*
 * With a cluster secret, `PeerLinks` uses TLS with a pre-shared key. Such credentials have the kind `proved`.
 * `credential-changes.ci.test.ts` checks which nodes connect.
 *
 * `node` returns a test endpoint (`end`) and its address (`at`).
 */

import { randomBytes } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import type { Address } from '../../../src/config/address.ts';
import { newSecret, peerKey, type Credentials } from '../../../src/secrets/cluster-keys.ts';
import { CLOSED_PORT, RawClient, endpoint, proxyTo, serve } from './link-harness.ts';

const credentialsFrom = (secret: string): Credentials => ({ kind: 'proved', key: peerKey(secret) });

/** Opens a node with these credentials, in order of preference. */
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

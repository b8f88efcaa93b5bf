/*
 * A node whose hashing threads are busy sends password hashing jobs to peers that have offered their threads.
 *
 * A node asks for an offer with the empty request `{}`, and the peer answers `{"threads":2}`. `sent` collects
 * the bodies of all requests, and `delegated` counts the jobs that the peer has run.
 */

import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import type { FileStore } from '../../src/uploads/file-store.ts';
import { PLAIN, newSecret, peerKey, credentialsFor } from '../../src/secrets/cluster-keys.ts';
import { PeerThreads, hashForPeer } from '../../src/node/peer-hashing.ts';
import { HttpPeers, PeerFilesServer } from '../../src/transport/http/peer-files.ts';
import { PasswordHasher, SCRYPT_COST } from '../../src/transport/pipe/passwords/password-hasher.ts';
import type { PasswordAnswer } from '../../src/transport/pipe/pipe-context.ts';
import { ScryptPool } from '../../src/transport/pipe/passwords/scrypt-pool.ts';
import { until } from '../support/until.ts';

const n2 = nodeId('n2');
const CORRECT = { kind: 'checked', matches: true };
const WRONG = { kind: 'checked', matches: false };
const CHEAP_JOB = { password: '', salt: Buffer.alloc(0), keyBytes: 1, cost: { N: 2, r: 1, p: 1 } };

/** A node with one thread, and a peer with two. */
class TwoNodes {
  nowMs = 0;
  readonly sent: string[] = [];
  readonly pool = new ScryptPool(1);
  readonly peerPool = new ScryptPool(2);
  readonly hasher = new PasswordHasher(() => this.nowMs, this.pool);
  respond = (body: string): Promise<string> => hashForPeer(this.peerPool, body);
  readonly remote = new PeerThreads({
    others: () => [n2],
    send: (_node, body) => {
      this.sent.push(body);
      return this.respond(body);
    },
    nowMs: () => this.nowMs,
  });

  static async withOffer(): Promise<TwoNodes> {
    const nodes = new TwoNodes();
    nodes.pool.remote = nodes.remote;
    await until('the peer has offered threads', () => nodes.remote.count() === 2);
    return nodes;
  }

  /**
   * Keeps the node's only thread busy for the rest of this event loop turn. The `false` forbids delegating
   * this job.
   */
  occupy(): this {
    this.pool.run(CHEAP_JOB, false, () => undefined);
    return this;
  }

  hash(password: string): Promise<string> {
    return new Promise((resolve) =>
      this.hasher.hash(password, (answer) => resolve(answer.kind === 'hashed' ? answer.passwordHash : '')),
    );
  }

  check(password: string, stored: string): Promise<PasswordAnswer> {
    return new Promise((resolve) => this.hasher.check(password, stored, resolve));
  }

  get delegated(): number | undefined {
    return this.peerPool.counts.get('peer');
  }
}

/** A well-formed password hash that matches none of the passwords in these tests. */
const stored = (cost = 'ln=15,r=8,p=3'): string => `$scrypt$${cost}$${'A'.repeat(22)}$${'A'.repeat(43)}`;

describe('hashing passwords on other nodes', () => {
  it('creates and checks the same hashes as the node itself', async () => {
    const [first, second] = await Promise.all([TwoNodes.withOffer(), TwoNodes.withOffer()]);
    // Each node runs the first of its two jobs itself, and delegates the second. So each hash is checked on
    // the other side from where it was made.
    const [local, remote] = await Promise.all([first.hash('grüße'), first.hash('other')]);
    expect(await Promise.all([second.check('other', remote), second.check('grüße', local)])).toEqual([
      CORRECT,
      CORRECT,
    ]);
    expect([first.delegated, second.delegated]).toEqual([1, 1]);
  });

  it('delegates only the first password guess for an account', async () => {
    const nodes = await TwoNodes.withOffer();
    // All three guesses are for the same stored hash, which stands for the account.
    const guesses = [nodes.occupy().check('a', stored()), nodes.check('b', stored())];
    expect(await Promise.all(guesses)).toEqual([WRONG, WRONG]);
    expect(await nodes.occupy().check('c', stored())).toEqual(WRONG);
    expect(nodes.delegated).toBe(1);
  });

  it('does not delegate a hash with non-default scrypt parameters', async () => {
    const nodes = await TwoNodes.withOffer();
    expect(await nodes.occupy().check('a', stored('ln=4,r=8,p=3'))).toEqual(WRONG);
    expect(nodes.sent).toEqual(['{}']);
  });

  it.each([
    ['fails', () => Promise.reject(new Error('timed out'))],
    ['is busy', () => Promise.resolve('{"threads":2}')],
    ['returns half a key', () => Promise.resolve('{"threads":2,"key":"AAAA"}')],
  ])('hashes locally if the peer %s, and waits for a new offer', async (_what, respond) => {
    const nodes = await TwoNodes.withOffer();
    nodes.respond = respond;
    expect(await nodes.occupy().check('a', stored())).toEqual(WRONG);
    // Two requests were sent: the one for an offer, and the job. No offered threads are left.
    expect([nodes.sent.length, nodes.remote.count()]).toEqual([2, 0]);

    // A node asks for an offer once a second.
    nodes.respond = (body) => hashForPeer(nodes.peerPool, body);
    nodes.nowMs += 1_000;
    await until('the peer has offered threads again', () => nodes.remote.count() === 2);
  });

  it('sends no password to a node without a recent offer, such as one of an older version', async () => {
    const nodes = await TwoNodes.withOffer();
    nodes.respond = () => Promise.reject(new Error('answered 404'));
    // An offer expires after five seconds.
    nodes.nowMs += 5_000;
    expect(nodes.remote.count()).toBe(0);
    expect(await nodes.occupy().check('a', stored())).toEqual(WRONG);
    // Both requests only asked for an offer.
    expect(nodes.sent).toEqual(['{}', '{}']);
  });

  it('declines a job if its threads are busy with its own clients, or the cost differs', async () => {
    const pool = new ScryptPool(1);
    const request = (cost: object): string => JSON.stringify({ job: { password: 'a', salt: 'AAAA', cost } });

    // An answer without a key declines the job.
    expect(await hashForPeer(pool, request({ ...SCRYPT_COST, p: 99 }))).toBe('{"threads":1}');

    // A job of its own takes the only thread.
    pool.run(CHEAP_JOB, true, () => undefined);
    expect(await hashForPeer(pool, request(SCRYPT_COST))).toBe('{"threads":0}');
    await expect(hashForPeer(pool, '{"job":1}')).rejects.toThrow('expected object');
  });
});

describe('confidential peer request', () => {
  /**
   * Starts the peer server of a node without a cluster secret. `received` collects the raw bytes that reach
   * it.
   */
  async function plainNode(): Promise<{ readonly address: string; readonly received: string[] }> {
    const peerServer = new PeerFilesServer({} as FileStore, () => 'cluster');
    peerServer.confidentialHandlers.set('/echo', async (body) => body);
    const received: string[] = [];
    const server = createServer((socket) => {
      peerServer.serve(socket);
      socket.on('data', (bytes) => received.push(bytes.toString('latin1')));
    }).listen(0, '127.0.0.1');
    onTestFinished(() => peerServer.close().then(() => void server.close()));
    await once(server, 'listening');
    return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, received };
  }

  it.each([
    ['has no secret', PLAIN],
    ['still accepts plain connections', credentialsFor([peerKey(newSecret())], 'taken')],
  ])('is not sent in plain text by a node that %s', async (_what, credentials) => {
    const { address, received } = await plainNode();
    const peers = new HttpPeers({
      addressOf: () => address,
      credentials: () => credentials,
      clusterId: () => 'cluster',
    });
    await expect(peers.requestConfidential(n2, '/echo', 'hunter2')).rejects.toBeInstanceOf(Error);
    expect(received.join('')).not.toMatch(/PUT|hunter2/);
  });

  it('is refused on a plain connection', async () => {
    const { address } = await plainNode();
    const headers = { 'conclave-cluster': 'cluster', connection: 'close' };
    expect((await fetch(`http://${address}/echo`, { method: 'PUT', headers, body: 'a' })).status).toBe(403);
  });
});

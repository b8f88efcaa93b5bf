/*
 * In a cluster with a secret, operators authenticate with TLS and a pre-shared key that is derived from the
 * secret.
 *
 * `operatorKey` is the revocable key of one named operator. `secretReaderKey(secret, user, host)` is the key
 * of anyone who has the secret itself. The argument `'refused'` rules out unencrypted connections.
 */

import { connect } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { requestHttp } from '../../../../src/cli/api/query-node.ts';
import {
  secretReaderKey,
  newSecret,
  operatorFinder,
  operatorKey,
  credentialsFor,
  type ClusterKeys,
  type Operator,
  type SharedKey,
} from '../../../../src/secrets/cluster-keys.ts';
import { startHttpServer, type HttpServer } from '../../../../src/transport/http/http-server.ts';
import { statusWith } from '../stub-status.ts';
import { adminSourceWith } from './stub-admin-source.ts';

const secret = newSecret();
const anna: Operator = { name: 'anna', id: '0123456789abcdef', since: '2026-01-31' };

let keys: ClusterKeys;
let server: HttpServer;
let loggedRequests: string[];
let serverAddress: string;

beforeEach(async () => {
  keys = { secrets: [secret], plainPeers: 'refused', operators: [anna] };
  loggedRequests = [];
  server = await startHttpServer({
    address: { host: '127.0.0.1', port: 0 },
    source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
    admin: adminSourceWith({
      administer: (_request, done) => done({ kind: 'done', what: 'It is done.' }),
      logRequest: (operator, request) => loggedRequests.push(`${operator} ${request}`),
    }),
    findOperator: (identity) => operatorFinder(keys)(identity),
    maxConnections: 8,
  });
  serverAddress = `127.0.0.1:${server.address.port}`;
});

afterEach(() => server.close());

/** Sends an operator command (a leadership transfer), over TLS with this key or else in plain HTTP. */
const transfer = (key?: SharedKey) =>
  requestHttp(serverAddress, '/transfer', {
    method: 'POST',
    body: {},
    timeoutMs: 10_000,
    ...(key === undefined ? {} : { credentials: credentialsFor([key], 'refused') }),
  });

describe('operator authentication on a node', () => {
  it('accepts commands with an operator key, and logs the operator', async () => {
    expect((await transfer(operatorKey(secret, anna))).status).toBe(200);
    expect((await transfer(secretReaderKey(secret, 'root', 'oslo'))).status).toBe(200);
    expect(loggedRequests).toEqual(['anna POST /transfer', 'root@oslo POST /transfer']);
  });

  it('refuses commands without a key, even from its own host, but serves /healthz', async () => {
    const refused = await transfer();
    expect(refused.status).toBe(403);
    expect(JSON.stringify(refused.json())).toContain('CONCLAVE_KEY');
    expect((await requestHttp(serverAddress, '/healthz', { timeoutMs: 10_000 })).status).toBe(200);
    expect(loggedRequests).toEqual([]);
  });

  it.each([
    ['of another cluster', () => operatorKey(newSecret(), anna)],
    ['that was guessed', () => ({ ...operatorKey(secret, anna), key: Buffer.alloc(32) })],
    ['of a name without a key', () => operatorKey(secret, { ...anna, name: 'ben' })],
    [
      'that was revoked, though the name has a new one',
      () => operatorKey(secret, { ...anna, id: 'f'.repeat(16) }),
    ],
  ])('rejects a key %s', async (_, key) => {
    await expect(transfer(key())).rejects.toThrow("rejected this command's key");
    expect(loggedRequests).toEqual([]);
  });

  it('rejects a key that is revoked while the server runs', async () => {
    const find = operatorFinder(keys);
    expect(find(operatorKey(secret, anna).identity)?.name).toBe('anna');
    keys = { ...keys, operators: [] };
    await expect(transfer(operatorKey(secret, anna))).rejects.toThrow("rejected this command's key");
  });

  it('rejects TLS without a key, and closes idle connections at shutdown', async () => {
    const why = await new Promise<string>((resolve) => {
      connectTls({ host: '127.0.0.1', port: server.address.port, rejectUnauthorized: false })
        .on('secureConnect', () => resolve('let in'))
        .on('error', ({ message }) => resolve(message));
    });
    expect(why).toContain('handshake failure');
    const idleSocket = connect(server.address.port, '127.0.0.1').on('error', () => undefined);
    await new Promise((resolve) => idleSocket.once('connect', resolve));
    const ended = new Promise((resolve) => idleSocket.once('close', resolve));
    await server.close();
    await ended;
  });
});

describe('operator request to a server without the key', () => {
  it('reveals neither the request nor the key', async () => {
    const { createServer } = await import('node:net');
    const received: Buffer[] = [];
    const impostor = createServer((socket) => {
      socket
        .on('error', () => undefined)
        .on('data', (bytes: Buffer) => {
          received.push(bytes);
          socket.end('HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}');
        });
    });
    await new Promise<void>((resolve) => impostor.listen(0, '127.0.0.1', resolve));
    const { port } = impostor.address() as { port: number };
    const key = operatorKey(secret, anna);
    const response = requestHttp(`127.0.0.1:${port}`, '/transfer', {
      method: 'POST',
      timeoutMs: 10_000,
      credentials: credentialsFor([key], 'refused'),
    });
    await expect(response).rejects.toThrow("rejected this command's key");
    const all = Buffer.concat(received);
    expect([all.includes('transfer'), all.includes(key.key)]).toEqual([false, false]);
    impostor.close();
  });
});

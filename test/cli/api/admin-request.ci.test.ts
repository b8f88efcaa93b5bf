/*
 * `sendAdminRequest` sends an operator's request over HTTP and follows redirects to the leader. On failure,
 * it must report whether the request can still take effect. To get a closed port, the tests start a server
 * and close it again.
 */

import { createServer, type Server } from 'node:http';
import { createServer as createTcpServer } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { sendAdminRequest, pickNodeAddress } from '../../../src/cli/api/admin-request.ts';
import { memberOf } from '../admin/member-fixtures.ts';
import { down, up } from '../diagnose/node-answers.ts';

const servers: Server[] = [];

afterEach(() => {
  for (const server of servers.splice(0)) {
    server.closeAllConnections();
    server.close();
  }
});

/**
 * Starts a fake node that gives every HTTP request the same response, and returns its address. It adds each
 * request to `received`.
 */
async function startFakeNode(code: number, body: unknown, received: string[] = []): Promise<string> {
  const server = createServer((request, reply) => {
    let sent = '';
    request.on('data', (part) => (sent += String(part)));
    request.on('end', () => {
      received.push(`${request.method} ${request.url} ${sent}`);
      reply.writeHead(code).end(typeof body === 'string' ? body : JSON.stringify(body));
    });
  });
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return `127.0.0.1:${(server.address() as { port: number }).port}`;
}

const request = { method: 'DELETE', path: '/members/n3' } as const;

describe('sendAdminRequest', () => {
  it('follows a redirect to the leader', async () => {
    const received: string[] = [];
    const leader = await startFakeNode(200, { code: 'done', message: 'n3 is gone' }, received);
    const follower = await startFakeNode(307, {
      code: 'not-leader',
      message: 'n2 leads',
      leader: 'n2',
      http: leader,
    });
    expect(await sendAdminRequest(follower, request)).toEqual({ code: 'done', message: 'n3 is gone' });
    expect(received).toEqual(['DELETE /members/n3 {}']);
  });

  it('gives up on a redirect loop', async () => {
    const body = { code: 'not-leader', message: 'n2 leads', leader: 'n2', http: '' };
    const selfRedirecting = await startFakeNode(307, body);
    // The response is serialized for each request, so the node now redirects to itself.
    body.http = selfRedirecting;
    expect((await sendAdminRequest(selfRedirecting, request)).code).toBe('not-leader');
  });

  it('retries during an election, even if the node still redirects to the dead leader', async () => {
    const closedAddress = await startFakeNode(200, {});
    servers.pop()?.close();
    const answers = [
      { code: 'not-leader', message: 'n1 leads', leader: 'n1', http: closedAddress },
      { code: 'no-leader', message: 'no node leads' },
      { code: 'done', message: 'n3 is gone' },
    ];
    const server = createServer((_, reply) => reply.end(JSON.stringify(answers.shift())));
    servers.push(server);
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const address = `127.0.0.1:${(server.address() as { port: number }).port}`;
    expect(await sendAdminRequest(address, request)).toEqual({ code: 'done', message: 'n3 is gone' });
  });

  it('reports that nothing was done if the leader is unreachable', async () => {
    const closedAddress = await startFakeNode(200, {});
    servers.pop()?.close();
    const follower = await startFakeNode(307, {
      code: 'not-leader',
      message: '',
      leader: 'n1',
      http: closedAddress,
    });
    await expect(sendAdminRequest(follower, request)).rejects.toThrow(
      `${closedAddress} refuses connections; nothing was done.`,
    );
  });

  it('reports the HTTP status of another program, and that nothing was done on a closed port', async () => {
    const otherProgram = await startFakeNode(404, '<html>');
    await expect(sendAdminRequest(otherProgram, request)).rejects.toThrow('(status 404)');

    const closedAddress = await startFakeNode(200, {});
    servers.pop()?.close();
    await expect(sendAdminRequest(closedAddress, request)).rejects.toThrow(
      `${closedAddress} refuses connections; nothing was done.`,
    );
  });

  it('warns that the request may take effect if the node drops the connection', async () => {
    const server = createServer((received) => received.socket.destroy());
    servers.push(server);
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const address = `127.0.0.1:${(server.address() as { port: number }).port}`;
    await expect(sendAdminRequest(address, request)).rejects.toThrow(
      `${address} closed the connection; it may still take effect.`,
    );
  });

  it('warns that the request may take effect if the response is not HTTP', async () => {
    const otherProgram = createTcpServer((socket) =>
      socket.end('To get started, log in\n').on('error', () => undefined),
    );
    await new Promise<void>((resolve) => otherProgram.listen(0, '127.0.0.1', resolve));
    const address = `127.0.0.1:${(otherProgram.address() as { port: number }).port}`;
    await expect(sendAdminRequest(address, request)).rejects.toThrow(
      `${address} does not speak HTTP; it may still take effect.`,
    );
    otherProgram.close();
  });

  it('is addressed to the leader if known, else to any running node (pickNodeAddress)', () => {
    // The HTTP port of member N is 8000 + N. `up` and `down` build a node's answer to a status query.
    const members = [memberOf(1), memberOf(2)];
    expect(pickNodeAddress([up('n1'), up('n2', { role: 'leader' })], members)).toBe('127.0.0.1:8002');
    expect(pickNodeAddress([down('n2'), up('n1')], members)).toBe('127.0.0.1:8001');
    expect(pickNodeAddress([down('n1')], members)).toBeNull();
  });
});

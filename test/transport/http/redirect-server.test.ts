import { once } from 'node:events';
import { connect, type AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { createRedirectServer } from '../../../src/transport/http/redirect-server.ts';
import { SocketSlots } from '../../../src/transport/socket-slots.ts';

async function startServer() {
  const slots = new SocketSlots(2);
  const answerChallenge = (token: string): string => `${token}.thumbprint`;
  const server = createRedirectServer({ url: 'https://chat.test', answerChallenge, slots });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    server.close();
    slots.destroyAll();
  });

  const open = async () => {
    const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
    await once(server, 'connection');
    return socket;
  };
  const get = async (path: string): Promise<string> => {
    const socket = await open();
    socket.write(`GET ${path} HTTP/1.1\r\nHost: elsewhere.test\r\n\r\n`);
    return text(socket);
  };
  return { open, get };
}

describe('port 80 of a site', () => {
  it.each([
    ['/invite?code=1', 'https://chat.test/invite?code=1'],
    ['//elsewhere.test/', 'https://chat.test//elsewhere.test/'],
    ['http://elsewhere.test/page', 'https://chat.test/'],
  ])("redirects %s to the site, whatever the request's host", async (path, location) => {
    const { get } = await startServer();
    const response = await get(path);
    expect(response).toMatch(/^HTTP\/1.1 308/);
    expect(response).toContain(`location: ${location}\r\n`);
  });

  it('answers a challenge only for a base64url token', async () => {
    const { get } = await startServer();
    expect(await get('/.well-known/acme-challenge/aZ0_-')).toMatch(/^HTTP\/1.1 200.*aZ0_-\.thumbprint/s);
    for (const token of ['', 'a.b', '<b>', 'a%20b', 'a/b', 'a=', 'a'.repeat(257)])
      expect(await get(`/.well-known/acme-challenge/${token}`)).toMatch(/^HTTP\/1.1 404/);
  });

  it('closes the oldest silent connection at its limit, and the others after a timeout', async () => {
    const { open, get } = await startServer();
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const [oldest, newer] = [await open(), await open()];

    expect(await get('/')).toMatch(/^HTTP\/1.1 308/);
    expect(await text(oldest)).toBe('');
    vi.runAllTimers();
    expect(await text(newer)).toBe('');
  });
});

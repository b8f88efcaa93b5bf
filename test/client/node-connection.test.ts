import { createServer, type AddressInfo, type Socket } from 'node:net';
import { expect, it } from 'vitest';
import { NodeConnection } from '../../src/client/create-client.ts';

/**
 * Connects to a server that runs `behave`, and returns the reason that `NodeConnection` gives for the
 * disconnect.
 */
async function disconnectReason(handleSocket: (socket: Socket) => void): Promise<string> {
  const server = createServer((socket) => handleSocket(socket.on('error', () => undefined)));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const why = await new Promise<string>((ended) => {
    const listener = { opened: () => undefined, received: () => undefined, ended };
    void new NodeConnection({ id: 'n1', host: '127.0.0.1', port }, listener);
  });
  await new Promise((resolve) => server.close(resolve));
  return why;
}

it.each<[string, string, string]>([
  [
    'the HTTP port of a node',
    'HTTP/1.1 400 Bad Request\r\n\r\n',
    'this is an HTTP port; use the client port',
  ],
  [
    'the peer port of a node',
    '',
    'it closed the connection without a greeting; check that this is its client port',
  ],
  ['the client port of a node', 'Welcome\n', 'it closed the connection'],
])('explains a connection closed by %s', async (_, answer, why) => {
  expect(await disconnectReason((socket) => socket.end(answer))).toBe(why);
});

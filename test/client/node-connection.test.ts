import { createServer, type AddressInfo, type Socket } from 'node:net';
import { expect, it } from 'vitest';
import { NodeConnection } from '../../src/client/create-client.ts';

/** What a client is told of a port that behaves like this. */
async function whyEnded(behave: (socket: Socket) => void): Promise<string> {
  const server = createServer((socket) => behave(socket.on('error', () => undefined)));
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
    'its port for other nodes',
    '',
    'it closed the connection without a greeting; check that this is its client port',
  ],
  ['a port for clients', 'Welcome\n', 'it closed the connection'],
])('%s is told apart when it ends a connection', async (_, answer, why) => {
  expect(await whyEnded((socket) => socket.end(answer))).toBe(why);
});

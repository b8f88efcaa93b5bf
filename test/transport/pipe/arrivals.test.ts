/* `Arrivals` checks in the kernel's TCP table whether the client has acknowledged the bytes written to it. */

import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Arrivals } from '../../../src/transport/pipe/arrivals.ts';
import { socketId } from '../../../src/transport/pipe/pipe-context.ts';

/** Both ends of a TCP connection. */
async function connection(): Promise<{ readonly tcp: Socket; readonly client: Socket }> {
  const server = createServer({ allowHalfOpen: true }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [tcp] = (await once(server, 'connection')) as [Socket];
  server.close();
  onTestFinished(() => [tcp, client].forEach((socket) => socket.destroy()));
  // Node caches the addresses at their first use, and a reset socket has none.
  expect([tcp.remoteAddress, tcp.localPort]).not.toContain(undefined);
  return { tcp: tcp.on('error', () => undefined), client };
}

/**
 * Writes five bytes to the server's socket, and checks repeatedly until they have arrived or the socket
 * closes.
 */
function outcomeOfWrite(tcp: Socket): Promise<'arrived' | 'closed'> {
  return new Promise((resolve) => {
    const arrivals: Arrivals = new Arrivals(
      () => ({ tcp, pipeSocket: { takenBytes: 5 } }),
      (id, bytes) => (bytes === 5 ? resolve('arrived') : arrivals.checkArrival(id, 'soon')),
    );
    onTestFinished(() => arrivals.stop());
    tcp.once('close', () => resolve('closed'));
    tcp.write('hello', () => arrivals.checkArrival(socketId(1), 'at-once'));
  });
}

describe.each(['listed', 'not listed'])('Arrivals for a socket that is %s in the kernel table', (listing) => {
  // A wrong remote port makes the lookup in the kernel's table fail.
  const applyListing = (tcp: Socket): Socket =>
    listing === 'listed' ? tcp : Object.defineProperty(tcp, 'remotePort', { value: 1 });

  it('reports the bytes as arrived when the client is connected', async () => {
    expect(await outcomeOfWrite(applyListing((await connection()).tcp))).toBe('arrived');
  });

  it('reports no arrival when the client has closed, although the write succeeds', async () => {
    const { tcp, client } = await connection();
    client.destroy();
    await once(tcp.resume(), 'end');
    expect(await outcomeOfWrite(applyListing(tcp))).toBe('closed');
  });
});

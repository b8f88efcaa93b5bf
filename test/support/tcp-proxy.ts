import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';

interface Proxy {
  readonly port: number;
  readonly close: () => void;
}

/**
 * Starts a TCP proxy on loopback, which forwards each connection to the first of the ports that accepts it.
 */
export async function proxyTo(ports: readonly number[], listenPort = 0): Promise<Proxy> {
  const sockets = new Set<Socket>();
  const forward = (client: Socket, [port, ...others]: readonly number[]): void => {
    if (port === undefined) {
      client.destroy();
      return;
    }
    const node = connect(port, '127.0.0.1');
    sockets.add(node);
    let isOpen = false;
    node.on('connect', () => {
      isOpen = true;
      client.pipe(node).pipe(client);
    });
    node.on('error', () => (isOpen ? client.destroy() : forward(client, others)));
    node.on('close', () => isOpen && client.destroy());
    client.on('close', () => node.destroy());
  };
  const server: Server = createServer((client) => {
    sockets.add(client);
    client.on('error', () => undefined);
    forward(client, ports);
  });
  await new Promise<void>((resolve) => server.listen(listenPort, '127.0.0.1', resolve));
  const close = (): void => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  return { port: (server.address() as AddressInfo).port, close };
}

import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { once } from 'node:events';
import { classifyByPrefix, type SenderConnection } from '../../../src/cli/local/chat-load.ts';

/** A minimal TCP server for benchmark tests, which records the lines that it receives. */
export interface FakeLineServer {
  readonly lines: readonly string[];
  readonly open: () => Promise<SenderConnection>;
  close(): Promise<void>;
}

/** `answer` returns the reply to a line, or null for no reply. `count` numbers the lines from 1. */
export async function startFakeLineServer(
  answer: (line: string, count: number) => string | null,
): Promise<FakeLineServer> {
  const lines: string[] = [];
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    let rest = '';
    socket.on('error', () => undefined);
    socket.on('data', (bytes: Buffer) => {
      const whole = (rest + bytes.toString('latin1')).split('\n');
      rest = whole.pop() ?? '';
      for (const line of whole) {
        lines.push(line);
        const reply = answer(line, lines.length);
        if (reply !== null) socket.write(`${reply}\n`);
      }
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  let connectionCount = 0;
  return {
    lines,
    open: async () => {
      connectionCount += 1;
      const connectionNumber = connectionCount;
      const socket = connect({ port, host: '127.0.0.1' });
      await once(socket, 'connect');
      let serial = 0;
      return {
        socket,
        classify: classifyByPrefix([
          ['OK', 'acknowledged'],
          ['NO', 'refused'],
        ]),
        nextLine: () => {
          serial += 1;
          return `${connectionNumber}-${serial}\n`;
        },
        listener: null,
      };
    },
    close: async () => {
      for (const socket of sockets) socket.destroy();
      server.close();
      await once(server, 'close');
    },
  };
}

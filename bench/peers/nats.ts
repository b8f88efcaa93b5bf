import { reservePorts } from '../system/ports.ts';
import { ask, type Codec, type Decoded, type Outcome } from './codec.ts';
import { SERVER_INDEXES, type ClusterPlan, type Program } from './servers.ts';

export const NATS: Program = { command: 'nats-server', debianPackage: 'nats-server' };

const STREAM = { name: 'CHAT', subjects: ['chat'], storage: 'file', num_replicas: 3 };

interface StreamInfo {
  readonly state: { readonly messages: number };
  readonly cluster?: {
    readonly leader?: string;
    readonly replicas?: readonly { readonly current: boolean }[];
  };
}

/** Three servers with JetStream, and one stream in files on all of them. */
export async function natsPlan(): Promise<ClusterPlan> {
  const ports = await reservePorts(6);
  const [firstPort = 0] = ports;
  const routeUrl = (index: number): string => `nats://127.0.0.1:${ports[3 + index]}`;
  const serverName = (index: number): string => `n${index}`;
  let hasStream = false;
  return {
    name: 'nats',
    program: NATS,
    arguments: (index, folder) =>
      [
        ['--name', serverName(index)],
        ['--addr', '127.0.0.1'],
        ['--port', String(ports[index])],
        ['--jetstream'],
        ['--store_dir', folder],
        ['--cluster_name', 'bench'],
        ['--cluster', routeUrl(index)],
        ['--routes', SERVER_INDEXES.map(routeUrl).join(',')],
      ].flat(),
    async leaderPort() {
      if (!hasStream) await streamRequest(firstPort, 'CREATE', JSON.stringify(STREAM));
      hasStream = true;
      const { cluster } = await streamRequest(firstPort, 'INFO');
      const port = ports[SERVER_INDEXES.findIndex((index) => serverName(index) === cluster?.leader)];
      const followers = cluster?.replicas?.filter(({ current }) => current) ?? [];
      if (port === undefined || followers.length < 2) throw new Error('the stream is not on all servers');
      return port;
    },
    count: async (port) => (await streamRequest(port, 'INFO')).state.messages,
    newCodec: () => new NatsCodec(newInbox()),
  };
}

let inboxCount = 0;

/** Returns a subject for the replies to one connection. */
function newInbox(): string {
  inboxCount += 1;
  return `_INBOX.${inboxCount}`;
}

const subscribe = (inbox: string): string => `CONNECT {"verbose":false}\r\nSUB ${inbox} 1\r\n`;

const publish = (subject: string, inbox: string, body: string): string =>
  `PUB ${subject} ${inbox} ${body.length}\r\n${body}\r\n`;

async function streamRequest(port: number, action: 'CREATE' | 'INFO', body = ''): Promise<StreamInfo> {
  const inbox = newInbox();
  const request = subscribe(inbox) + publish(`$JS.API.STREAM.${action}.${STREAM.name}`, inbox, body);
  const reply = JSON.parse(await ask(port, request, /^MSG .*\r\n(.*)\r\n/m)) as
    StreamInfo | { readonly error: { readonly description: string } };
  if ('error' in reply) throw new Error(reply.error.description);
  return reply;
}

/** Publishes each text to the stream. JetStream answers with a MSG line, and then a line of JSON. */
export class NatsCodec implements Codec {
  readonly opening: string;
  readonly #inbox: string;
  #partialLine = '';

  constructor(inbox: string) {
    this.opening = subscribe(inbox);
    this.#inbox = inbox;
  }

  encode(texts: readonly string[]): string {
    let bytes = '';
    for (const text of texts) bytes += publish('chat', this.#inbox, text);
    return bytes;
  }

  decode(bytes: string): Decoded {
    const lines = (this.#partialLine + bytes).split('\r\n');
    this.#partialLine = lines.pop() ?? '';
    const outcomes: Outcome[] = [];
    let response = '';
    for (const line of lines) {
      if (line === 'PING') response += 'PONG\r\n';
      else if (line.startsWith('{')) outcomes.push(line.includes('"error"') ? 'refused' : 'acknowledged');
    }
    return { outcomes, response };
  }
}

import { nodeId } from '../../../src/base/ordered-log.ts';
import { IrcRecords } from '../../../src/transport/irc/irc-records.ts';
import type { IrcContext } from '../../../src/transport/irc/irc-context.ts';
import { applyIrcEvents, type IrcEvent } from '../../../src/transport/irc/irc-events.ts';
import { LocalClients } from '../../../src/transport/irc/local-clients.ts';
import { OtherNodes } from '../../../src/transport/irc/other-nodes.ts';
import { ReadMarks } from '../../../src/transport/irc/read-marks.ts';
import { TopicSetters } from '../../../src/transport/irc/topic-setters.ts';
import { PipeHarness, type SimulatedConnection } from '../pipe/pipe-harness.ts';
import { SimulatedIrcClient } from './simulated-irc-client.ts';

const CAPABILITIES = [
  'draft/channel-rename',
  'draft/message-redaction',
  'draft/read-marker',
  'invite-notify',
].join(' ');

/** Two simulated nodes, 0 and 1. The IRC clients of each share its caches, and the nodes exchange events. */
export class SimulatedIrcNodes {
  readonly harness: PipeHarness;
  /** The events that the nodes have sent to each other. */
  readonly sent: IrcEvent[] = [];
  /** Clients that do no work, like one whose socket is full. */
  readonly paused = new Set<SimulatedIrcClient>();
  readonly #clients: SimulatedIrcClient[] = [];
  readonly #shared = [0, 1].map((node) => ({
    records: new IrcRecords(),
    topics: new TopicSetters(),
    readMarks: new ReadMarks(),
    localClients: new LocalClients(),
    otherNodes: new OtherNodes({
      others: () => [nodeId('other')],
      send: async (_, body) => {
        const events = JSON.parse(body) as IrcEvent[];
        this.sent.push(...events);
        this.receive(1 - node, ...events);
      },
      nowMs: () => 0,
    }),
  }));

  constructor(harness = new PipeHarness()) {
    this.harness = harness;
  }

  /** The ID of the newest line. */
  get last(): number {
    return this.harness.cluster.machine.conversations().last;
  }

  /** Delivers events to a node, as another node would. */
  receive(node: number, ...events: readonly IrcEvent[]): void {
    const { context } = this.#newClient(node).session;
    applyIrcEvents(context, JSON.stringify(events));
  }

  /** Creates an account, and returns its connection on the pipe protocol. */
  signUp(name: string, ...lines: readonly string[]): SimulatedConnection {
    const connection = this.harness.connect();
    connection.send(`1|${name}|secret`, ...lines);
    return connection;
  }

  logIn(name: string, node = 0): Promise<SimulatedIrcClient> {
    return this.#start(node, (client) => client.logIn(name));
  }

  connectTemporary(name: string, node = 0): Promise<SimulatedIrcClient> {
    return this.#start(node, (client) => {
      client.temporaryAccounts = 'welcome';
      client.send(`NICK ${name}`, 'USER visitor 0 * :A Visitor', 'CAP END');
    });
  }

  /** Sends lines, lets all clients work, and returns what this one has received meanwhile. */
  async ask(client: SimulatedIrcClient, ...lines: readonly string[]): Promise<string> {
    const from = client.received.length;
    client.send(...lines);
    await this.settle();
    return client.received.slice(from);
  }

  async settle(): Promise<void> {
    for (let turns = 0; turns < 12; turns += 1) {
      this.harness.advance(100);
      for (const client of this.#clients) if (!this.paused.has(client)) client.turn();
      // Lets the sending of events finish.
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  async #start(node: number, register: (client: SimulatedIrcClient) => void): Promise<SimulatedIrcClient> {
    const client = this.#newClient(node);
    this.#clients.push(client);
    client.send(`CAP REQ :${CAPABILITIES}`);
    register(client);
    await this.settle();
    return client;
  }

  #newClient(node: number): SimulatedIrcClient {
    const { harness } = this;
    const shared: Partial<IrcContext> = this.#shared[node]!;
    return new SimulatedIrcClient(harness, harness.nodes[node], harness.cluster.machine, shared);
  }
}

import { join } from 'node:path';
import { queryAddress, checkReady } from '../../src/cli/api/query-node.ts';
import { formatAddress, type Address } from '../../src/config/address.ts';
import type { NodeStatus } from '../../src/status/node-status.ts';
import { Command } from './command.ts';
import type { RealCluster } from './real-cluster.ts';
import { until, within } from './until.ts';

const INTERRUPTED_BY_ELECTION =
  /the leader changed before|there is no leader at the moment|Only the leader can/;

/** A node process that is not in the cluster's configuration, and joins with `--join`. */
export class ExtraNode {
  readonly id: string;
  readonly http: Address;
  readonly client: Address;
  readonly peer: Address;
  readonly #cluster: RealCluster;
  #command: Command | null = null;
  #args: readonly string[] = [];

  private constructor(cluster: RealCluster, id: string, ports: readonly number[]) {
    const [peer = 0, client = 0, http = 0] = ports;
    this.id = id;
    this.#cluster = cluster;
    this.peer = { host: '127.0.0.1', port: peer };
    this.client = { host: '127.0.0.1', port: client };
    this.http = { host: '127.0.0.1', port: http };
  }

  /** Reserves ports for the node, without starting it. */
  static async prepare(cluster: RealCluster, id: string): Promise<ExtraNode> {
    return new ExtraNode(cluster, id, await cluster.ports.take(3));
  }

  /** The command-line flags for its addresses. */
  get addresses(): readonly string[] {
    const { peer, client, http } = this;
    return ['--peer', peer, '--client', client, '--http', http].map((word) =>
      typeof word === 'string' ? word : formatAddress(word),
    );
  }

  /** Starts the node with these extra arguments. A node that has joined before needs none. */
  start(...args: readonly string[]): void {
    const { folder, config } = this.#cluster;
    this.#args = args;
    this.#command = new Command(
      ['node', this.id, '--config', config.file, '--data', join(folder, 'data'), ...args],
      folder,
    );
  }

  async status(): Promise<NodeStatus | undefined> {
    const answer = await queryAddress(this.http);
    return answer.kind === 'answered' ? (answer.status ?? undefined) : undefined;
  }

  /** Waits until the node is ready, and reports itself as a member with this role. */
  async untilMember(role: 'voter' | 'learner'): Promise<void> {
    await until(`${this.id} is ready`, () => {
      if (this.#command?.isOver === true) this.#retryJoin(this.#command.stderr);
      return checkReady(this.http);
    });
    await until(`${this.id} is a ${role}`, async () => {
      const status = await this.status();
      return status?.members.some((member) => member.id === this.id && member.role === role);
    });
  }

  /**
   * Starts the node again if an election interrupted its join, as its error advises. A busy machine can cause
   * an election at any time.
   * @throws if the node ended for another reason.
   */
  #retryJoin(stderr: string): void {
    if (!INTERRUPTED_BY_ELECTION.test(stderr)) throw new Error(`${this.id} has ended:\n${stderr}`);
    this.start(...this.#args);
  }

  async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    this.#command?.signal(signal);
    if (this.#command !== null) await within(`${this.id} ended`, this.#command.ended);
  }
}

import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { operatorCredentials } from '../../../src/cli/api/credentials.ts';
import { requestHttp } from '../../../src/cli/api/query-node.ts';
import { PLAIN, type Credentials } from '../../../src/secrets/cluster-keys.ts';
import { LineClient } from '../../support/line-client.ts';
import { until } from '../../support/until.ts';
import { Dialogue } from '../dialogue.ts';
import { RECORDED_NODES, writeConfiguration, type RecordedNode } from '../recorded-configuration.ts';

const TIMEOUT_MS = 60_000;
/** The CA certificate of the scenario's identity provider. */
const AUTHORITY = fileURLToPath(new URL('../../support/certificates/authority.pem', import.meta.url));

interface Status {
  readonly appliedIndex: number;
  readonly stateHash: string;
  readonly leader: string | null;
  readonly isDateSettled?: boolean;
  readonly members: readonly { readonly id: string; readonly role: string }[];
}

/** Runs the nodes of a release that is being recorded, by its command line, HTTP and the pipe protocol. */
export class OldCluster {
  readonly nodes = RECORDED_NODES;
  /** The state hashes that the nodes reported, by log index. */
  readonly hashes = new Map<number, string>();
  readonly #program: string;
  readonly #folder: string;
  readonly #processes: ChildProcess[] = [];
  readonly #clients: LineClient[] = [];

  /** `folder` holds the configuration and the data. */
  constructor(program: string, folder: string) {
    this.#program = program;
    this.#folder = folder;
  }

  /**
   * The first node bootstraps the cluster and the others join, so that the stored data includes the files of
   * joined nodes.
   */
  async launch(): Promise<void> {
    const [first, ...others] = this.nodes;
    if (first === undefined) return;
    writeConfiguration(this.#folder, [first]);
    this.#start(first);
    await this.#untilReady(first);
    for (const node of others) {
      const { peer, client, http } = node;
      this.#start(node, '--join', first.http, '--peer', peer, '--client', client, '--http', http);
      await this.#untilReady(node);
    }
    writeConfiguration(this.#folder);
  }

  /** Starts all nodes on the data that is in the folder. */
  async resume(): Promise<void> {
    writeConfiguration(this.#folder);
    for (const node of this.nodes) this.#start(node);
    await this.untilAllReady();
  }

  /** Runs `conclave …` in the cluster's folder, and rejects unless it succeeds. */
  async run(...args: readonly string[]): Promise<void> {
    await promisify(execFile)(process.execPath, [this.#program, ...args], { cwd: this.#folder });
  }

  async connect(id: string): Promise<Dialogue> {
    const client = await LineClient.connect(addressOf(this.#node(id).client));
    this.#clients.push(client);
    return new Dialogue(client);
  }

  async operate(
    path: string,
    body: Readonly<Record<string, unknown>> = {},
    method: 'POST' | 'DELETE' = 'POST',
  ): Promise<Readonly<Record<string, unknown>>> {
    const options = {
      method,
      body,
      timeoutMs: TIMEOUT_MS,
      credentials: this.#credentials(),
    } as const;
    const reply = await requestHttp(this.#node('n1').http, path, options);
    const answer = reply.json() as Readonly<Record<string, unknown>>;
    if (reply.status !== 200) throw new Error(`${path}: ${JSON.stringify(answer)}`);
    return answer;
  }

  async requestBackup(): Promise<void> {
    const options = { timeoutMs: TIMEOUT_MS, credentials: this.#credentials() };
    const { status } = await requestHttp(this.#node('n1').http, '/backup', options);
    if (status !== 200) throw new Error(`no backup: status ${status}`);
  }

  urlOf(id: string): string {
    return `http://${this.#node(id).http}`;
  }

  async takeSnapshot(id: string): Promise<void> {
    const options = { method: 'POST', timeoutMs: TIMEOUT_MS, credentials: this.#credentials() } as const;
    const reply = await requestHttp(this.#node(id).http, '/snapshot', options);
    if (reply.status !== 200) throw new Error(`no snapshot: ${JSON.stringify(reply.json())}`);
  }

  /** Kills all nodes, calls `whileDown`, and starts them again. n1 is the leader afterwards. */
  async restart(whileDown: () => void): Promise<void> {
    await this.kill();
    whileDown();
    await this.resume();

    await until('n1 is the leader', async () => {
      const leader = (await statusOf(this.#node('n1')))?.leader;
      if (leader === 'n1') return true;
      if (typeof leader !== 'string') return false;

      const options = {
        method: 'POST',
        body: { to: 'n1' },
        timeoutMs: TIMEOUT_MS,
        credentials: this.#credentials(),
      } as const;
      await requestHttp(this.#node(leader).http, '/transfer', options);
      return false;
    });
    await this.untilAllReady();
  }

  async untilAllReady(): Promise<void> {
    for (const node of this.nodes) await this.#untilReady(node);
  }

  async untilDateIs(state: 'settled' | 'unsettled'): Promise<void> {
    for (const node of this.nodes)
      await until(`the date of ${node.id} is ${state}`, async () => {
        const status = await statusOf(node, this.#credentials());
        return status?.isDateSettled === (state === 'settled');
      });
  }

  /** Records the nodes' state hashes until the signal aborts. */
  async watch(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) for (const node of this.nodes) await this.#recordHash(node);
  }

  /** Waits until the log stops growing, and all nodes have applied all of it. */
  async untilQuiet(): Promise<void> {
    let before = '';
    await until('all nodes are quiet', async () => {
      // Longer than the second between a leader's `trim` commands.
      await new Promise((resolve) => setTimeout(resolve, 1_500));
      const reached = await Promise.all(this.nodes.map((node) => this.#recordHash(node)));
      const now = reached.join();
      const isQuiet = now === before && new Set(reached).size === 1;
      before = now;
      return isQuiet;
    });
  }

  /**
   * Kills the nodes before closing the clients, as in a power failure. The stored state therefore has open
   * connections.
   */
  async kill(): Promise<void> {
    const running = this.#processes.filter(
      ({ exitCode, signalCode }) => exitCode === null && signalCode === null,
    );
    for (const child of running) child.kill('SIGKILL');
    await Promise.all(running.map((child) => once(child, 'exit')));
    for (const client of this.#clients) client.destroy();
  }

  #start({ id }: RecordedNode, ...args: readonly string[]): void {
    const command = [this.#program, 'node', id, '--config', 'cluster.config.json', ...args];
    const env = { ...process.env, NODE_EXTRA_CA_CERTS: AUTHORITY };
    const child = spawn(process.execPath, command, {
      cwd: this.#folder,
      env,
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    this.#processes.push(child);
  }

  #untilReady(node: RecordedNode): Promise<unknown> {
    return until(`${node.id} votes and is ready`, async () => {
      const status = await statusOf(node);
      const votes = status?.members.some(({ id, role }) => id === node.id && role === 'voter') === true;
      return votes && (await fetch(`http://${node.http}/readyz`)).ok;
    });
  }

  /** Records a node's state hash, and returns its applied index. */
  async #recordHash(node: RecordedNode): Promise<number> {
    const status = await until(`${node.id} answers`, () => statusOf(node, this.#credentials()));
    const { appliedIndex, stateHash } = status;
    const known = this.hashes.get(appliedIndex) ?? stateHash;
    if (known !== stateHash) throw new Error(`the nodes have different states at ${appliedIndex}`);
    this.hashes.set(appliedIndex, known);
    return appliedIndex;
  }

  /** Returns the operator's credentials, which are read from the nodes' folders. */
  #credentials(): readonly Credentials[] {
    return operatorCredentials({
      config: join(this.#folder, 'cluster.config.json'),
      data: join(this.#folder, 'data'),
    });
  }

  #node(id: string): RecordedNode {
    const node = this.nodes.find((candidate) => candidate.id === id);
    if (node === undefined) throw new Error(`there is no ${id}`);
    return node;
  }
}

async function statusOf({ http }: RecordedNode, credentials = PLAIN): Promise<Status | undefined> {
  try {
    return (await requestHttp(http, '/status', { timeoutMs: TIMEOUT_MS, credentials })).json() as Status;
  } catch {
    return undefined;
  }
}

function addressOf(text: string): { readonly host: string; readonly port: number } {
  const [host = '', port] = text.split(':');
  return { host, port: Number(port) };
}

/* One of the three machines in docs/guides/reverse-proxy.md, on a private network. */

import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { BIN } from '../../support/command.ts';
import { documentedNginxConfig, fromProxyGuide } from '../../support/documented-nginx.ts';
import type { Host, PrivateNetwork } from '../../support/private-network.ts';
import { until } from '../../support/until.ts';

/** The address of the chat's name: the floating address, or that of a proxy on a machine of its own. */
export const PROXY_ADDRESS = '192.0.2.10';
export const ADDRESSES = ['192.0.2.11', '192.0.2.12', '192.0.2.13'];

/** As long as the guide's checks wait for a reply. */
const CHECK_TIMEOUT_MS = 1_000;

/** Returns the guide's file, with the changes that its comments ask for on the machine with this index. */
function keepalivedConfig(index: number): string {
  const example = fromProxyGuide(/```keepalived\n(.*?)```/s);
  if (index === 0) return example;

  // The file is the first machine's, so this machine and the first swap their addresses.
  const [first = '', own = ''] = [ADDRESSES[0], ADDRESSES[index]];
  const swapped: Record<string, string> = { [first]: own, [own]: first };
  const priority = fromProxyGuide(index === 1 ? /(\d+) on the second/ : /(\d+) on the third/);
  return example
    .replace(/priority \d+/, `priority ${priority}`)
    .replaceAll(/192\.0\.2\.\d+/g, (address) => swapped[address] ?? address);
}

/** Starts nginx with the guide's file. It writes only to `folder`. */
export function startNginx(host: Host, folder: string): ChildProcess {
  writeFileSync(`${folder}/nginx.conf`, documentedNginxConfig(folder, { http: '80', https: '443' }));
  return host.start(['nginx', '-p', folder, '-c', 'nginx.conf', '-g', 'worker_processes 2;']);
}

/** A machine from its boot to its death. It runs a node, and may also run nginx and keepalived. */
export class Machine {
  readonly host: Host;
  readonly index: number;
  readonly id: string;
  readonly address: string;
  readonly #folder: string;
  readonly #node: ChildProcess;
  #nginx: ChildProcess | undefined;
  #keepalived: ChildProcess | undefined;

  private constructor(host: Host, index: number, clusterFolder: string) {
    this.host = host;
    this.index = index;
    this.id = `n${index + 1}`;
    this.address = ADDRESSES[index]!;
    this.#folder = mkdtempSync(join(clusterFolder, 'boot-'));

    const config = join(clusterFolder, 'cluster.config.json');
    this.#node = host.start([process.execPath, BIN, 'node', this.id, '--config', config]);
  }

  static async boot(network: PrivateNetwork, index: number, clusterFolder: string): Promise<Machine> {
    return new Machine(await network.add(ADDRESSES[index]!), index, clusterFolder);
  }

  get hasFloatingAddress(): boolean {
    return this.host.ip(`address show to ${PROXY_ADDRESS}`) !== '';
  }

  /** The states that keepalived has entered so far, such as `BACKUP`, `MASTER` and `FAULT`. */
  get vrrpStates(): readonly string[] {
    return [...this.host.output.matchAll(/Entering (\w+) STATE/g)].map(([, state = '']) => state);
  }

  /** Whether `/readyz` returns 200 in time, when the machine asks its own node. */
  async isReady(query = ''): Promise<boolean> {
    const signal = AbortSignal.timeout(CHECK_TIMEOUT_MS);
    const sent = get(`http://${this.address}:8001/readyz${query}`, { agent: this.host.agent({}), signal });
    try {
      const [reply] = (await once(sent, 'response')) as [IncomingMessage];
      return reply.resume().statusCode === 200;
    } catch {
      return false;
    }
  }

  /** Freezes the node's process. Returns a function that resumes it. */
  freezeNode(): () => void {
    this.host.signal(this.#node, 'SIGSTOP');
    return () => this.host.signal(this.#node, 'SIGCONT');
  }

  startNginx(): void {
    this.#nginx = startNginx(this.host, this.#folder);
  }

  killNginx(): Promise<void> {
    return this.host.kill(this.#nginx!);
  }

  /** Starts keepalived, and waits until the machine could take the floating address. */
  async startKeepalived(): Promise<void> {
    const folder = this.#folder;
    writeFileSync(`${folder}/keepalived.conf`, keepalivedConfig(this.index));
    const files = [
      `--use-file=${folder}/keepalived.conf`,
      `--pid=${folder}/main.pid`,
      `--vrrp_pid=${folder}/vrrp.pid`,
    ];

    const earlierStates = this.vrrpStates.length;
    const flags = ['--dont-fork', '--vrrp', '--log-console', '--no-syslog'];
    this.#keepalived = this.host.start(['keepalived', ...flags, ...files]);
    await until('keepalived runs', () => this.vrrpStates.slice(earlierStates).includes('BACKUP'));
  }

  /** Stops keepalived cleanly, so that it gives up the floating address. */
  stopKeepalived(): Promise<void> {
    return this.host.kill(this.#keepalived!, 'SIGTERM');
  }
}

/* One of the machines in docs/guides/https.md and reverse-proxy.md, on a private network. */

import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { BIN } from '../../support/command.ts';
import { documentedNginxConfig, fromProxyGuide } from '../../support/documented-nginx.ts';
import type { Host } from '../../support/private-network.ts';
import { until } from '../../support/until.ts';
import type { CertificateFiles } from './certificates.ts';
import type { Site } from './site.ts';

/** The address of the chat's name: the floating address, or that of a proxy on a machine of its own. */
export const PROXY_ADDRESS = '192.0.2.10';
const addressOf = (index: number): string => `192.0.2.${11 + index}`;
/** The machines with which a cluster begins. */
export const ADDRESSES = [0, 1, 2].map(addressOf);

const BLOCKED_EXCHANGE = new URL('blocked-exchange.js', import.meta.url);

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

function writeNginxConfig(folder: string, certificate: CertificateFiles): void {
  const config = documentedNginxConfig(folder, { http: '80', https: '443' }, certificate);
  writeFileSync(`${folder}/nginx.conf`, config);
}

/** Starts nginx with the guide's file. It writes only to `folder`. */
export function startNginx(host: Host, folder: string, certificate: CertificateFiles): ChildProcess {
  writeNginxConfig(folder, certificate);
  return host.start(['nginx', '-p', folder, '-c', 'nginx.conf', '-g', 'worker_processes 2;']);
}

/** A machine from its boot to its death. It runs a node, and may also run nginx and keepalived. */
export class Machine {
  readonly host: Host;
  readonly index: number;
  readonly id: string;
  readonly address: string;
  readonly #site: Site;
  readonly #folder: string;
  readonly #node: ChildProcess;
  #nginx: ChildProcess | undefined;
  #keepalived: ChildProcess | undefined;

  private constructor(host: Host, index: number, site: Site) {
    this.host = host;
    this.index = index;
    this.id = `n${index + 1}`;
    this.address = addressOf(index);
    this.#site = site;
    this.#folder = mkdtempSync(join(site.folder, 'boot-'));

    const { variables } = site.disks;
    this.#node = host.start([process.execPath, BIN, 'node', this.id, '--config', site.configFile], {
      ...process.env,
      ...variables,
      NODE_OPTIONS: `${variables['NODE_OPTIONS']} --import=${BLOCKED_EXCHANGE.href}`,
      BLOCKED_EXCHANGES: site.folder,
    });
  }

  static async boot(site: Site, index: number): Promise<Machine> {
    return new Machine(await site.network.add(addressOf(index)), index, site);
  }

  get hasFloatingAddress(): boolean {
    return this.host.ip(`address show to ${PROXY_ADDRESS}`) !== '';
  }

  /** The states that keepalived has entered so far, such as `BACKUP`, `MASTER` and `FAULT`. */
  get vrrpStates(): readonly string[] {
    return [...this.host.output.matchAll(/Entering (\w+) STATE/g)].map(([, state = '']) => state);
  }

  /** The other machines in keepalived's file. */
  get vrrpPeers(): readonly string[] {
    const text = readFileSync(`${this.#folder}/keepalived.conf`, 'utf8');
    return /unicast_peer \{(.*?)\}/s.exec(text)?.[1]?.trim().split(/\s+/) ?? [];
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
    return this.#freeze(this.#node);
  }

  /** Sets whether the node can exchange certificates with its peers. */
  setExchange(state: 'blocked' | 'open'): void {
    const mark = join(this.#site.folder, `${this.id}.blocked`);
    if (state === 'blocked') writeFileSync(mark, '');
    else rmSync(mark);
  }

  startNginx(): void {
    this.#nginx = startNginx(this.host, this.#folder, this.#site.certificates.valid);
  }

  /** Gives nginx another certificate. Open connections stay. */
  reloadNginx(certificate: CertificateFiles): void {
    writeNginxConfig(this.#folder, certificate);
    this.#nginx!.kill('SIGHUP');
  }

  /** Freezes nginx and its workers. Returns a function that resumes them. */
  freezeNginx(): () => void {
    return this.#freeze(this.#nginx!);
  }

  killNginx(): Promise<void> {
    return this.host.kill(this.#nginx!);
  }

  /** Starts keepalived, and waits until the machine could take the floating address. */
  async startKeepalived(): Promise<void> {
    const earlierStates = this.vrrpStates.length;
    this.#keepalived =
      this.#site.setUp === 'built-in' ? this.#startAddressUnit() : this.#startWithGuideFile();
    await until('keepalived runs', () => this.vrrpStates.slice(earlierStates).includes('BACKUP'));
  }

  /** Stops keepalived cleanly, so that it gives up the floating address. */
  stopKeepalived(): Promise<void> {
    return this.host.kill(this.#keepalived!, 'SIGTERM');
  }

  /** Runs the command of deploy/conclave-address@.service. */
  #startAddressUnit(): ChildProcess {
    const options = ['--folder', this.#folder, '--config', this.#site.configFile];
    return this.host.start([process.execPath, BIN, 'address', PROXY_ADDRESS, ...options]);
  }

  #startWithGuideFile(): ChildProcess {
    const folder = this.#folder;
    writeFileSync(`${folder}/keepalived.conf`, keepalivedConfig(this.index));
    const files = [
      `--use-file=${folder}/keepalived.conf`,
      `--pid=${folder}/main.pid`,
      `--vrrp_pid=${folder}/vrrp.pid`,
    ];

    const flags = ['--dont-fork', '--vrrp', '--log-console', '--no-syslog'];
    const env = { ...process.env, CURL_CA_BUNDLE: this.#site.certificates.authorityFile };
    return this.host.start(['keepalived', ...flags, ...files], env);
  }

  #freeze(program: ChildProcess): () => void {
    this.host.signal(program, 'SIGSTOP');
    return () => this.host.signal(program, 'SIGCONT');
  }
}

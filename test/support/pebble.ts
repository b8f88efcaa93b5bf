/*
 * Runs Debian's `pebble`, a certificate authority for tests, with `pebble-challtestsrv` as its DNS server.
 * Pebble forgets its accounts and makes a new root at every start. It does not depend on Vitest.
 */

import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ReservedPorts } from './reserved-ports.ts';
import { until } from './until.ts';

const fixture = (name: string): string => join(import.meta.dirname, 'certificates', name);

/** The authority of Pebble's own HTTPS port. Nodes trust it through `NODE_EXTRA_CA_CERTS`. */
export const PEBBLE_HTTPS_CA = fixture('authority.pem');

type PortName = 'acme' | 'management' | 'dns' | 'dnsManagement';

export interface PebbleOptions {
  /** The port to which Pebble sends its challenges, in place of 80. */
  readonly challengePort: number;
  /** The IPv4 address of every name. The default is 127.0.0.1. */
  readonly resolvesTo?: string;
  /** The lifetime of the certificates. The default is 90 days. */
  readonly lifetimeSeconds?: number;
  /** Runs a program in another network namespace, such as `['ip', 'netns', 'exec', NAME]`. It must `exec`. */
  readonly prefix?: readonly string[];
  /** Fixed ports. The default is free ones of this namespace. */
  readonly ports?: Readonly<Record<PortName, number>>;
  /** Where nodes reach Pebble, with a certificate for that address. The default is 127.0.0.1. */
  readonly https?: { readonly host: string; readonly certFile: string; readonly keyFile: string };
}

const LOOPBACK_HTTPS = {
  host: '127.0.0.1',
  certFile: fixture('first.pem'),
  keyFile: fixture('first.key.pem'),
};

export class Pebble {
  /** The URL of its ACME directory. */
  readonly directory: string;
  readonly #options: PebbleOptions;
  readonly #https: NonNullable<PebbleOptions['https']>;
  readonly #ports: Readonly<Record<PortName, number>>;
  readonly #reserved: ReservedPorts;
  readonly #folder = mkdtempSync(join(tmpdir(), 'conclave-pebble-'));
  #children: ChildProcess[] = [];
  #log = '';

  private constructor(options: PebbleOptions, ports: Record<PortName, number>, reserved: ReservedPorts) {
    this.#options = options;
    this.#https = options.https ?? LOOPBACK_HTTPS;
    this.#ports = ports;
    this.#reserved = reserved;
    this.directory = `https://${this.#https.host}:${ports.acme}/dir`;
  }

  /** Chooses the ports, and starts nothing. */
  static async prepare(options: PebbleOptions): Promise<Pebble> {
    const reserved = new ReservedPorts();
    const [acme = 0, management = 0, dns = 0, dnsManagement = 0] = options.ports
      ? []
      : await reserved.take(4);
    return new Pebble(options, options.ports ?? { acme, management, dns, dnsManagement }, reserved);
  }

  /** The number of orders that it has accepted, across restarts. */
  get orderCount(): number {
    return this.#log.match(/Added order/g)?.length ?? 0;
  }

  /** Resolves when it answers. */
  async start(): Promise<void> {
    const { challengePort, resolvesTo = '127.0.0.1', lifetimeSeconds = 90 * 86_400 } = this.#options;
    const { host, certFile, keyFile } = this.#https;
    const { acme, management, dns, dnsManagement } = this.#ports;

    const config = join(this.#folder, 'pebble.json');
    const pebble = {
      listenAddress: `${host}:${acme}`,
      managementListenAddress: `127.0.0.1:${management}`,
      certificate: certFile,
      privateKey: keyFile,
      httpPort: challengePort,
      certificateValidityPeriod: lifetimeSeconds,
    };
    writeFileSync(config, JSON.stringify({ pebble }));

    this.#spawn('pebble-challtestsrv', [
      `-dns01=127.0.0.1:${dns}`,
      `-management=127.0.0.1:${dnsManagement}`,
      `-defaultIPv4=${resolvesTo}`,
      ...['defaultIPv6', 'http01', 'https01', 'tlsalpn01'].map((unused) => `-${unused}=`),
    ]);
    this.#spawn('pebble', [`-config=${config}`, `-dnsserver=127.0.0.1:${dns}`]);

    await until('pebble answers', async () => {
      if (this.#children.some(hasEnded)) throw new Error(`pebble has ended:\n${this.#log}`);
      const probes = [this.#curl(this.directory), this.root(), this.#changeDns('clear-a', 'unused.test')];
      return (await Promise.allSettled(probes)).every(({ status }) => status === 'fulfilled');
    });
  }

  /** The root that clients must trust, as PEM. */
  root(): Promise<string> {
    return this.#curl(`https://127.0.0.1:${this.#ports.management}/roots/0`);
  }

  /** Makes the lookups of a name fail, or succeed again. */
  async setDns(name: string, state: 'failing' | 'working'): Promise<void> {
    await this.#changeDns(state === 'failing' ? 'set-servfail' : 'clear-servfail', name);
  }

  /** Ends the processes. `start` may follow. */
  async stop(): Promise<void> {
    const running = this.#children.splice(0).filter((child) => !hasEnded(child));
    for (const child of running) child.kill('SIGKILL');
    await Promise.all(running.map((child) => once(child, 'exit')));
  }

  async remove(): Promise<void> {
    await this.stop();
    this.#reserved.release();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #spawn(program: string, args: readonly string[]): void {
    const [command = program, ...rest] = [...(this.#options.prefix ?? []), program, ...args];
    // Pebble would wait before a validation, and skip some validations at random. No proxy is inherited.
    const env = { PATH: process.env['PATH'], PEBBLE_VA_NOSLEEP: '1', PEBBLE_AUTHZREUSE: '0' };
    const child = spawn(command, rest, { env, stdio: ['ignore', 'pipe', 'pipe'] });

    child.on('error', (error) => (this.#log += `${error.message}. Install the Debian package pebble.\n`));
    for (const output of [child.stdout, child.stderr]) output.on('data', (text) => (this.#log += text));
    this.#children.push(child);
  }

  #changeDns(action: string, name: string): Promise<string> {
    const url = `http://127.0.0.1:${this.#ports.dnsManagement}/${action}`;
    return this.#curl(url, '--data', JSON.stringify({ host: `${name}.` }));
  }

  /** Uses curl, which can run in Pebble's namespace. */
  async #curl(...args: readonly string[]): Promise<string> {
    const flags = ['--silent', '--fail', '--insecure', '--noproxy', '*', '--max-time', '10'];
    const [command = 'curl', ...rest] = [...(this.#options.prefix ?? []), 'curl', ...flags, ...args];
    return (await promisify(execFile)(command, rest)).stdout;
  }
}

const hasEnded = ({ exitCode, signalCode }: ChildProcess): boolean =>
  exitCode !== null || signalCode !== null;

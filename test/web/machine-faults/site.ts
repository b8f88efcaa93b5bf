/*
 * Three machines in one of the set-ups, and an office with two open pages: the writer's, and that of a user
 * who only reads. The operator has a host of their own, which reaches the nodes directly.
 */

import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request, type IncomingMessage, type RequestOptions } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { withSite } from '../../../src/cli/https/site-edit.ts';
import { BIN, Command } from '../../support/command.ts';
import { FaultyDisks } from '../../support/faulty-disks.ts';
import { hasNamespaces, PrivateNetwork, type Host } from '../../support/private-network.ts';
import { until } from '../../support/until.ts';
import { connectBot, connectTlsBot, type Bot } from './bot.ts';
import { Certificates, HOST_NAME, type CertificateFiles } from './certificates.ts';
import { ADDRESSES, Machine, PROXY_ADDRESS } from './machine.ts';
import { OfficePage, PASSWORD, startChromiumOn } from './office-page.ts';
import { settingsOf, startProxyMachine, type SetUp } from './set-ups.ts';

const PROGRAMS = ['iptables', 'curl', 'keepalived', 'nginx', 'caddy', 'haproxy'];

export const canRunSites = (): boolean =>
  hasNamespaces() && PROGRAMS.every((name) => spawnSync(name, ['--help']).error === undefined);

/** The pages are in #ops. They are not in #alerts, so its messages do not make them talk to their node. */
type Room = '#ops' | '#alerts';

export class Site {
  readonly setUp: SetUp;
  network!: PrivateNetwork;
  machines: Machine[] = [];
  writer!: OfficePage;
  reader!: OfficePage;
  /** A member of both rooms. It is in the office with built-in HTTPS, and else on the operator's host. */
  bot!: Bot;
  /** A bot beside it that only reads #ops, and so has no command that would reveal a fault. */
  readingBot!: Bot;
  operator!: Host;
  readonly certificates = new Certificates();
  readonly folder = mkdtempSync(join(tmpdir(), 'conclave-site-'));
  readonly configFile = join(this.folder, 'cluster.config.json');
  readonly disks = new FaultyDisks(this.folder);
  readonly #cleanups: (() => unknown)[] = [() => rmSync(this.folder, { recursive: true, force: true })];
  readonly #hookPaths = new Map<Room, string>();
  #homeId = '';
  #office!: Host;

  constructor(setUp: SetUp) {
    this.setUp = setUp;
  }

  /** The machine whose node the office gets while all is well. */
  get home(): Machine {
    return this.machines.find(({ id }) => id === this.#homeId)!;
  }

  get hasFloatingAddress(): boolean {
    return this.setUp === 'built-in' || this.setUp === 'keepalived';
  }

  get pages(): readonly OfficePage[] {
    return [this.writer, this.reader];
  }

  /** The machines that have the floating address. */
  get holders(): readonly Machine[] {
    return this.machines.filter((machine) => machine.hasFloatingAddress);
  }

  othersThan(machine: Machine): readonly Machine[] {
    return this.machines.filter((other) => other !== machine);
  }

  async start(): Promise<void> {
    this.#cleanups.push(() => this.certificates.remove());
    await this.#startMachines();
    await this.#createRooms();

    const keyHash = this.hasFloatingAddress ? this.certificates.validKeyHash : null;
    const browser = await startChromiumOn(this.#office, this.folder, keyHash);
    this.#cleanups.push(() => browser.close());
    const url = this.setUp === 'no proxy' ? `http://${ADDRESSES[0]}:8001` : `https://${HOST_NAME}`;
    this.writer = await OfficePage.signIn(browser, url, 'ann');
    this.reader = await OfficePage.signIn(browser, url, 'bob');

    await this.reader.reload();
    this.#homeId = this.reader.node;
  }

  async remove(): Promise<void> {
    for (const close of this.#cleanups.splice(0).toReversed()) await close();
  }

  /** Runs `conclave` on the operator's host, and returns its output. Rejects if it fails. */
  async conclave(...args: readonly string[]): Promise<string> {
    const command = [process.execPath, BIN, ...args, '--config', this.configFile];
    const inNamespace = ['--net', `--target=${this.operator.pid}`, ...command];
    return (await promisify(execFile)('nsenter', inNamespace)).stdout;
  }

  async giveCertificate({ certFile, keyFile }: CertificateFiles): Promise<void> {
    await this.conclave('https', '--cert', certFile, '--key', keyFile);
  }

  /** Starts the machine with this index, in place of an earlier one that has lost power. */
  async boot(index: number): Promise<Machine> {
    const machine = await Machine.boot(this, index);
    this.machines[index] = machine;
    await this.#startServices(machine);
    return machine;
  }

  /** Waits until all nodes are ready. Then `home` gets both pages and the address, and `leader` leads. */
  async arrange(leader: Machine): Promise<void> {
    for (const machine of this.machines) await until(`${machine.id} is ready`, () => machine.isReady());
    await until(`${leader.id} leads`, () => this.conclave('transfer', leader.id).catch(() => null));
    if (this.hasFloatingAddress) await this.giveAddressTo(this.home);

    await until('both pages are at home', async () => {
      const away = this.pages.filter(({ node }) => node !== this.home.id);
      await Promise.all(away.map((page) => page.reload()));
      return away.length === 0;
    });
  }

  async giveAddressTo(machine: Machine): Promise<void> {
    const others = this.othersThan(machine);
    if (!machine.hasFloatingAddress) {
      await Promise.all(others.map((other) => other.stopKeepalived()));
      await until(`${machine.id} has the address`, () => machine.hasFloatingAddress);
      await Promise.all(others.map((other) => other.startKeepalived()));
      await Promise.all(this.pages.map((page) => page.reload()));
    }
    await until('the others stand by', () => others.every((other) => other.vrrpStates.at(-1) === 'BACKUP'));
  }

  /**
   * Posts to a room's webhook from the office, on a new connection and without a retry. Without a proxy, it
   * goes to the writer's node. Resolves with 200, or with a description of the failure.
   */
  async post(room: Room, text: string, signal: AbortSignal): Promise<200 | string> {
    const headers = { host: HOST_NAME, 'content-type': 'application/json' };
    const sent = request({
      ...this.#target(),
      method: 'POST',
      path: this.#hookPaths.get(room),
      headers,
      signal,
    });
    sent.end(JSON.stringify({ text }));
    try {
      const [reply] = (await once(sent, 'response', { signal })) as [IncomingMessage];
      const body = await readText(reply);
      return reply.statusCode === 200 ? 200 : `${reply.statusCode} ${body}`;
    } catch (error) {
      return String(error);
    } finally {
      sent.on('error', () => undefined);
    }
  }

  #target(): RequestOptions {
    if (this.setUp === 'no proxy') {
      const { address } = this.machines.find(({ id }) => id === this.writer.node)!;
      return { host: address, port: 8001, agent: this.#office.agent({}) };
    }

    // Caddy and HAProxy have certificates of their own.
    const tls = { ...this.certificates.clientOptions, rejectUnauthorized: this.hasFloatingAddress };
    return { host: PROXY_ADDRESS, port: 443, agent: this.#office.agent({ tls }) };
  }

  async #startMachines(): Promise<void> {
    const { setUp } = this;
    this.network = await PrivateNetwork.create();
    this.#cleanups.push(() => this.network.remove());
    this.#office = await this.network.add('192.0.2.100');
    this.operator = await this.network.add('192.0.2.101');

    await Command.run(['init', ...ADDRESSES], this.folder);
    if (setUp === 'built-in') {
      const site = { name: HOST_NAME, address: PROXY_ADDRESS };
      writeFileSync(this.configFile, withSite(readFileSync(this.configFile, 'utf8'), site));
    }

    this.machines = await Promise.all(ADDRESSES.map((_, index) => Machine.boot(this, index)));
    await until('all nodes vote', async () =>
      (await this.conclave('status').catch(String)).includes('can lose 1 more'),
    );
    await this.conclave('users', 'registration', 'open');
    if (setUp === 'no proxy') return;

    // keepalived's check of nginx fails until the nodes know their public URL.
    if (setUp !== 'built-in') await this.conclave(...settingsOf(setUp));
    await Promise.all(this.machines.map((machine) => this.#startServices(machine)));

    if (setUp === 'built-in') await this.giveCertificate(this.certificates.valid);
    else if (setUp !== 'keepalived')
      await startProxyMachine(this.network, setUp, this.folder, this.certificates.valid);
  }

  async #startServices(machine: Machine): Promise<void> {
    if (this.setUp === 'keepalived') machine.startNginx();
    if (this.hasFloatingAddress) await machine.startKeepalived();
  }

  #connectBot(): Bot {
    const bot =
      this.setUp === 'built-in'
        ? connectTlsBot(this.#office, this.certificates.clientOptions)
        : connectBot(this.operator);
    this.#cleanups.push(() => bot.close(0));
    return bot;
  }

  async #createRooms(): Promise<void> {
    const bot = this.#connectBot();
    this.bot = bot;
    await bot.createAccount('carol', PASSWORD);
    for (const room of ['#ops', '#alerts'] as const) {
      await bot.createRoom(room);
      this.#hookPaths.set(room, (await bot.createHook(room, `${room.slice(1)}-hook`)).path);
    }

    for (const name of ['ann', 'bob']) {
      const user = this.#connectBot();
      await user.createAccount(name, PASSWORD);
      await user.joinRoom('#ops');
      await user.close();
    }

    this.readingBot = this.#connectBot();
    await this.readingBot.createAccount('dave', PASSWORD);
    await this.readingBot.joinRoom('#ops');

    // A proxy needs a moment to start, and to check the nodes.
    if (this.setUp === 'no proxy') return;
    const postTest = () => this.post('#alerts', 'test', AbortSignal.timeout(5_000));
    await until('the proxy serves', async () => (await postTest()) === 200);
  }
}

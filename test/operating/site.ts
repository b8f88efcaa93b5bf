/* All machines of one run, and the model of the cluster that they form: its ID and its members. */

import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NEWEST } from '../../src/chat/version-table.ts';
import { newSecret } from '../../src/secrets/cluster-keys.ts';
import { SECRET_FILE_NAME, writeSecretFile } from '../../src/secrets/secret-file.ts';
import type { NodeStatus } from '../../src/status/node-status.ts';
import { findLeader } from '../../src/status/verdict.ts';
import { check, eventually, hasContent } from './claims.ts';
import { hostName } from './host/network.ts';
import type { UploadedFile } from './ledger.ts';
import { Machine } from './machine.ts';

/** The ports, which are the same on every machine. */
export interface Ports {
  readonly peer: number;
  readonly client: number;
  readonly http: number;
}

const SETTINGS = {
  secretFile: SECRET_FILE_NAME,
  // Checking a password would take longer than most commands.
  openAccounts: 'everywhere',
  // Waiting costs nothing here, but each heartbeat does.
  timings: { tickMs: 100, heartbeatMs: 300, electionTimeoutMs: 1_000 },
  // Without a trailing log, a node that is behind gets a snapshot, as it does in a large chat.
  storage: { segmentBytes: 65_536, trailingBytes: 0 },
};

export class Site {
  readonly folder: string;
  /** The folder of the backups, which is a disk of its own that all machines can use. */
  readonly backups: string;
  readonly ports: Ports;
  /** All machines that ever existed. */
  readonly machines: Machine[] = [];
  /** The machines that should be members. */
  members: readonly Machine[] = [];
  /** Null until the cluster has been founded. */
  clusterId: string | null = null;
  readonly #secret = newSecret();
  readonly #mistyped = new Set<Machine>();

  constructor(folder: string, ports: Ports) {
    this.folder = folder;
    this.ports = ports;
    this.backups = join(folder, 'backups');
    mkdirSync(this.backups);
  }

  /** Adds an empty machine. Its node is to get an ID that was never used. */
  addMachine(): Machine {
    const number = this.machines.length + 1;
    const machine = new Machine(`n${number}`, hostName(number), this.folder);
    this.machines.push(machine);
    return machine;
  }

  addressOf({ host }: Machine, port: keyof Ports): string {
    return `${host}:${this.ports[port]}`;
  }

  /** Gives a machine the secret, and a configuration that lists these nodes. */
  configure(machine: Machine, listed: readonly Machine[] = this.members, dataDir = 'data'): void {
    const nodes = listed.map((it) => ({
      id: it.id,
      peer: this.addressOf(it, 'peer'),
      client: this.addressOf(it, 'client'),
      http: this.addressOf(it, 'http'),
    }));
    writeFileSync(machine.configFile, JSON.stringify({ dataDir, nodes, ...SETTINGS }, null, 2));
    if (existsSync(machine.secretFile)) return;
    writeSecretFile(machine.secretFile, { secrets: [this.#secret], plainPeers: 'refused', operators: [] });
  }

  /** Names another data folder in the configuration of a running member. `correctTypo` undoes that. */
  mistypeFolder(machine: Machine): void {
    this.#mistyped.add(machine);
    this.configure(machine, this.members, 'mistyped');
  }

  correctTypo(machine: Machine): void {
    if (this.#mistyped.delete(machine)) this.configure(machine);
  }

  /** Kills a node. A typo goes with it, because only a running node knows which folder was meant. */
  crash(machine: Machine): void {
    machine.kill();
    this.correctTypo(machine);
  }

  /** Makes a machine found a cluster of its own, with the same secret. Its other data stays. */
  async foundAlone(machine: Machine): Promise<void> {
    this.configure(machine, [machine], 'other-data');
    await machine.start();
    await eventually(`${machine.id} leads its own cluster`, () => machine.status()?.role === 'leader');
  }

  /** Starts the members that are down, and waits until the cluster has settled. */
  async startMembers(): Promise<void> {
    for (const member of this.members) {
      this.configure(member);
      check(await member.start(), `${member.id} does not start: ${member.journal}`);
    }
    await this.settle();
  }

  async settle(): Promise<void> {
    await eventually('all members vote, and have applied the whole log', () => this.#hasSettled());
  }

  /** Starts the members as a new cluster, and remembers its ID. */
  async startNewCluster(): Promise<void> {
    const oldId = this.clusterId;
    this.clusterId = null;
    await this.startMembers();

    this.clusterId = this.members[0]!.status()!.clusterId;
    check(this.clusterId !== oldId, 'the new cluster has the ID of the old one');
  }

  #hasSettled(): boolean {
    const { leader } = this;
    if (leader === null || !leader.membershipCommitted || leader.versions.behaviour !== NEWEST) return false;

    const voters = leader.members.filter(({ role }) => role === 'voter').map(({ id }) => id);
    const isCurrent = (member: Machine): boolean => {
      const status = this.statusOf(member);
      const isReady = status?.standing === 'voting' && status.incarnation !== null;
      return isReady && status.appliedIndex === leader.lastIndex && voters.includes(member.id);
    };
    return leader.members.length === this.members.length && this.members.every(isCurrent);
  }

  /** The status of a machine's node; null unless it runs, and belongs to this cluster. */
  statusOf(machine: Machine): NodeStatus | null {
    const status = machine.status();
    return this.clusterId === null || status?.clusterId === this.clusterId ? status : null;
  }

  /** The members that run, and belong to this cluster. */
  get running(): readonly Machine[] {
    return this.members.filter((member) => this.statusOf(member) !== null);
  }

  get leader(): NodeStatus | null {
    return findLeader(this.machines.flatMap((machine) => this.statusOf(machine) ?? []));
  }

  /** The status of the node with the most recent log; undefined if no node runs. */
  get newestStatus(): NodeStatus | undefined {
    const statuses = this.machines.flatMap((machine) => this.statusOf(machine) ?? []);
    return statuses.toSorted((a, b) => b.term - a.term || b.lastIndex - a.lastIndex)[0];
  }

  /** Those of the machines that have an intact copy of the file on their disk. */
  holdersOf({ id, content }: UploadedFile, machines = this.members): readonly Machine[] {
    return machines.filter((machine) => hasContent(machine.copyOf(id), content));
  }
}

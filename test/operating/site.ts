/* All nodes of one run, and the model of the cluster that they form: its ID and its members. */

import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NEWEST } from '../../src/chat/version-table.ts';
import { newSecret } from '../../src/secrets/cluster-keys.ts';
import { SECRET_FILE_NAME, writeSecretFile } from '../../src/secrets/secret-file.ts';
import type { NodeStatus } from '../../src/status/node-status.ts';
import { findLeader } from '../../src/status/verdict.ts';
import { check, eventually, hasContent } from './claims.ts';
import { hostName } from './host/network.ts';
import { cutNetwork, healNetwork } from './host/partition.ts';
import type { UploadedFile } from './ledger.ts';
import { Machine } from './machine.ts';
import { SiteNode, type Ports } from './site-node.ts';

const SETTINGS = {
  secretFile: SECRET_FILE_NAME,
  signUp: 'open',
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
  /** Another such disk. It is the current folder of all commands, and has their temporary files. */
  readonly desk: string;
  /** All nodes that ever existed. */
  readonly nodes: SiteNode[] = [];
  /** The nodes that should be members. */
  members: readonly SiteNode[] = [];
  /** Null until the cluster has been founded. */
  clusterId: string | null = null;
  /** The nodes that a partition separates from the rest. They are never a majority. */
  minority: readonly SiteNode[] = [];
  /** One set for each node of a machine. */
  readonly #ports: readonly Ports[];
  readonly #secret = newSecret();
  readonly #mistyped = new Set<SiteNode>();

  constructor(folder: string, ports: readonly Ports[]) {
    this.folder = folder;
    this.#ports = ports;
    this.backups = join(folder, 'backups');
    mkdirSync(this.backups);
    this.desk = join(folder, 'desk');
    mkdirSync(this.desk);
  }

  /** Adds an empty machine for a node. The node is to get an ID that was never used. */
  addNode(ports = this.#ports[0]!): SiteNode {
    return this.#add(new Machine(hostName(this.nodes.length + 1), this.folder), ports);
  }

  /** Adds a node to the machine of a member. */
  addNeighbor({ machine }: SiteNode): SiteNode {
    const taken = this.membersOn(machine).map(({ ports }) => ports);
    return this.#add(
      machine,
      this.#ports.find((ports) => !taken.includes(ports))!,
    );
  }

  #add(machine: Machine, ports: Ports): SiteNode {
    const node = new SiteNode(`n${this.nodes.length + 1}`, machine, ports);
    this.nodes.push(node);
    return node;
  }

  membersOn(machine: Machine): readonly SiteNode[] {
    return this.members.filter((member) => member.machine === machine);
  }

  addressOf({ machine, ports }: SiteNode, port: keyof Ports): string {
    return `${machine.host}:${ports[port]}`;
  }

  /** Separates a node from all others. Commands still reach both sides. */
  cutOffNode(node: SiteNode): void {
    this.minority = [node];
    cutNetwork(({ nodeId }) => {
      if (nodeId === null) return 'both';
      return nodeId === node.id ? 'minority' : 'rest';
    });
  }

  /** Separates a machine from all others, with its nodes and commands. */
  cutOffMachine(machine: Machine): void {
    this.minority = this.nodes.filter((node) => node.machine === machine);
    cutNetwork(({ host }) => (host === machine.host ? 'minority' : 'rest'));
  }

  heal(): void {
    this.minority = [];
    healNetwork();
  }

  /** Gives a node's machine the secret, and a configuration that lists these nodes. */
  configure(node: SiteNode, listed: readonly SiteNode[] = this.members, dataDir = 'data'): void {
    const nodes = listed.map((it) => ({
      id: it.id,
      peer: this.addressOf(it, 'peer'),
      client: this.addressOf(it, 'client'),
      http: this.addressOf(it, 'http'),
    }));
    writeFileSync(node.machine.configFile, JSON.stringify({ dataDir, nodes, ...SETTINGS }, null, 2));
    if (existsSync(node.machine.secretFile)) return;
    writeSecretFile(node.machine.secretFile, {
      secrets: [this.#secret],
      plainPeers: 'refused',
      operators: [],
    });
  }

  /** Names another data folder in the configuration of a running member. `correctTypo` undoes that. */
  mistypeFolder(node: SiteNode): void {
    this.#mistyped.add(node);
    this.configure(node, this.members, 'mistyped');
  }

  correctTypo(node: SiteNode): void {
    if (this.#mistyped.delete(node)) this.configure(node);
  }

  /** Kills a node. A typo goes with it, because only a running node knows which folder was meant. */
  crash(node: SiteNode): void {
    node.kill();
    this.correctTypo(node);
  }

  /** Makes a node found a cluster of its own, with the same secret. Its other data stays. */
  async foundAlone(node: SiteNode): Promise<void> {
    this.configure(node, [node], 'other-data');
    rmSync(`${node.machine.configFile}.grown`, { force: true });
    await node.start();
    await eventually(`${node.id} leads its own cluster`, () => node.status()?.role === 'leader');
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
    const isCurrent = (member: SiteNode): boolean => {
      const status = this.statusOf(member);
      const isReady = status?.standing === 'voting' && status.incarnation !== null;
      return isReady && status.appliedIndex === leader.lastIndex && voters.includes(member.id);
    };
    return leader.members.length === this.members.length && this.members.every(isCurrent);
  }

  /** The status of a node; null unless it runs, and belongs to this cluster. */
  statusOf(node: SiteNode): NodeStatus | null {
    const status = node.status();
    return this.clusterId === null || status?.clusterId === this.clusterId ? status : null;
  }

  /** The members that run, and belong to this cluster. */
  get running(): readonly SiteNode[] {
    return this.members.filter((member) => this.statusOf(member) !== null);
  }

  /** The running members that no partition cuts off. */
  get connected(): readonly SiteNode[] {
    return this.running.filter((member) => !this.minority.includes(member));
  }

  /** A node that is cut off does not count, although it may still believe that it leads. */
  get leader(): NodeStatus | null {
    const candidates = this.nodes.filter((node) => !this.minority.includes(node));
    return findLeader(candidates.flatMap((node) => this.statusOf(node) ?? []));
  }

  /** The status of the node with the most recent log; undefined if no node runs. */
  get newestStatus(): NodeStatus | undefined {
    const statuses = this.nodes.flatMap((node) => this.statusOf(node) ?? []);
    return statuses.toSorted((a, b) => b.term - a.term || b.lastIndex - a.lastIndex)[0];
  }

  /** Those of the nodes that have an intact copy of the file in their folder. */
  holdersOf({ id, content }: UploadedFile, nodes = this.members): readonly SiteNode[] {
    return nodes.filter((node) => hasContent(node.copyOf(id), content));
  }
}

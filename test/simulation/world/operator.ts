import { DEFAULT_CONVERSATION_LIMITS } from '../../../src/chat/state/conversation.ts';
import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { AdminDone, AdminRequest, NewMember } from '../../../src/raft/driver/membership-policy.ts';
import { othersHaveIntactMajority } from '../faults/budget.ts';
import { empty } from '../faults/damage.ts';
import type { Fault } from '../faults/plan.ts';
import { isNonVoter } from '../oracle/driver/membership-entries.ts';
import type { Stream } from './dice.ts';
import type { NodeHost } from './node-host.ts';
import { FIRST_RELEASE, MADE_UP_VERSION, NEXT_RELEASE } from './releases.ts';
import { MS } from './settings.ts';
import type { World } from './world.ts';

/** The interval and the total duration of retries of an admin request. */
const RETRY_EVERY_MS = 25;
const RETRY_FOR_MS = 600;
/** How long a removed node keeps running, and may disrupt the cluster, before it is retired. */
const LINGERS_MS = 700;
/** The longest time that a shrunk cluster stays at one member. */
const ALONE_MS = 200;
const POLL_EVERY_MS = 50;

/** The simulated cluster operator, who changes the membership, installs releases and repairs disks. */
export class Operator {
  readonly #world: World;
  #isActive = true;
  /** Whether raising the version was requested, which rules out a downgrade. */
  #isRaiseRequested = false;
  readonly #leaving = new Set<NodeHost>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Stops making admin requests. */
  stop(): void {
    this.#isActive = false;
  }

  /** Repairs a misreading disk, or empties a folder that is foreign or that its node refuses to start on. */
  repair(host: NodeHost): void {
    if (host.health.repair !== null) {
      this.#log(`puts the disk of ${host.id} right`);
      host.health.markRepaired();
      return;
    }
    if (host.health.lost !== null || host.health.isForeign) this.#emptyFolder(host);
  }

  /**
   * After the faults, repairs nodes that refused to start, and nodes whose damaged folders block the
   * bootstrap.
   */
  repairBlockedNodes(): void {
    const { hosts, checker } = this.#world;
    for (const host of hosts) {
      const { damage } = host.health;
      const isForgetful = damage === 'damaged' && host.process?.folder.forgotCluster === true;
      const blocksBootstrap = checker.history.committed.length === 0 && isForgetful;
      if ((host.health.lost === null && !blocksBootstrap) || !host.isInUse) continue;
      if (blocksBootstrap) this.#emptyFolder(host);
      else this.repair(host);
      host.restartIn(1);
    }
  }

  #emptyFolder(host: NodeHost): void {
    this.#log(`empties the folder of ${host.id}`);
    host.kill('stopped by hand', { of: 'process', keep: 100 }, null, 0);
    empty(host.disk.sim);
    host.health.markEmptied();
  }

  changeMembers({ change, luck }: Pick<Extract<Fault, { kind: 'members' }>, 'change' | 'luck'>): void {
    const voters = this.voterIds;
    const leader = this.leader?.id;
    const choose = <T>(list: readonly T[]): T | undefined => list[luck % Math.max(1, list.length)];
    const leaves = change.endsWith('leader') ? leader : choose(voters);

    switch (change) {
      case 'add':
        this.#add(choose(this.#unusedSpares), null);
        return;
      case 'again':
        this.#add(choose(this.#removed), null);
        return;
      case 'add-non-voter':
        this.#add(choose([...this.#unusedSpares, ...this.#removed]), null, { voter: false });
        return;
      case 'promote':
        this.#add(choose(this.nonVoters), null);
        return;
      case 'remove-non-voter': {
        const nonVoter = choose(this.nonVoters);
        if (nonVoter !== undefined) this.#requestWithRetries({ kind: 'remove-member', id: nonVoter.id });
        return;
      }
      case 'replace':
      case 'replace-leader':
        if (leaves !== undefined && this.#mayLeave(leaves)) this.#add(choose(this.#unusedSpares), leaves);
        return;
      case 'replace-twice':
        if (leaves !== undefined && this.#mayLeave(leaves)) this.#replaceTwice(leaves);
        return;
      case 'remove':
      case 'remove-once':
      case 'remove-leader':
        if (leaves === undefined || voters.length < 3 || !this.#mayLeave(leaves)) return;
        this.#requestWithRetries(
          { kind: 'remove-member', id: leaves },
          change === 'remove-once' ? RETRY_EVERY_MS : RETRY_FOR_MS,
        );
        return;
      default:
        change satisfies never;
    }
  }

  /**
   * Makes one request of this leader, which is about to be interrupted, and does not repeat it. The request
   * raises the version, or adds a non-voter, which leaves the majority as it is.
   */
  askOnce(leader: NodeHost, stream: Stream): void {
    if (!this.#isActive) return;
    if (this.#world.plan.raisesLate === true && !this.#isRaised && stream.chance(0.5))
      return this.#ask(leader, { kind: 'raise-version' });

    const [spare] = this.#world.hosts.filter(({ id, isSpare }) => isSpare && !this.#hasBeenMember(id));
    if (spare !== undefined)
      this.#ask(leader, { kind: 'add-member', member: this.#start(spare), voter: false });
  }

  /**
   * Removes members one by one, including the leader, until one is left. Then adds the initial nodes again.
   */
  shrink(luck: number): void {
    if (!this.#isActive) return;
    const members = this.memberIds;
    if (members.length === 1) {
      this.#log('has one member left');
      for (const id of this.#world.ids)
        if (!members.includes(id))
          this.#world.in(
            (luck % ALONE_MS) * MS,
            () => this.#isActive && this.#add(this.#world.host(id), null),
          );
      return;
    }
    const id = members[luck % members.length];
    if (id !== undefined) this.leader?.act((process) => process.administer({ kind: 'remove-member', id }));
    this.#world.in(RETRY_EVERY_MS * MS, () => this.shrink(luck));
  }

  /** Adds all spare and removed nodes, and returns them. */
  addAll(): readonly NodeHost[] {
    const all = [...this.#unusedSpares, ...this.#removed];
    for (const host of all) this.#add(host, null);
    return all;
  }

  /** Restarts a node with another release. */
  install(host: NodeHost, to: 'this' | 'next', downMs: number): void {
    if (to === 'this' && this.#isRaiseRequested) return;
    this.#log(`installs ${to === 'next' ? 'the next' : 'the present'} program on ${host.id}`);
    host.release = to === 'next' ? NEXT_RELEASE : FIRST_RELEASE;
    host.leave(downMs);
  }

  /** A rolling upgrade. Raising the version is also requested too early, which must be refused. */
  roll(everyMs: number): void {
    if (!this.#isActive || this.#isRaiseRequested) return;
    this.#isRaiseRequested = true;

    const { hosts } = this.#world;
    for (const [index, host] of hosts.entries())
      this.#world.in(index * everyMs * MS, () => {
        if (this.#isActive) this.install(host, 'next', 5);
      });
    this.#requestWithRetries({ kind: 'raise-version' }, hosts.length * everyMs + RETRY_FOR_MS);
  }

  /** Whether the cluster uses the rules of the next release. */
  get #isRaised(): boolean {
    return this.#world.checker.reference.behaviour === MADE_UP_VERSION;
  }

  /**
   * Starts all nodes on the next release. Raises the version right after the bootstrap, unless the plan
   * `raisesLate`.
   */
  beginWithNext(): void {
    const { hosts, plan } = this.#world;
    this.#isRaiseRequested = true;
    for (const host of hosts) host.release = NEXT_RELEASE;
    if (plan.raisesLate !== true) this.#requestWithRetries({ kind: 'raise-version' }, plan.forMs);
  }

  /** In some runs, lowers the history limit at a random time and raises it at another. */
  limitHistory(): void {
    const stream = this.#world.dice.of('history');
    const { forMs, departures } = this.#world.plan;
    // Departures need the limit of rooms below, so such runs always set it, and early.
    if (stream.chance(0.5) && departures !== true) return;
    for (const historyLines of [stream.between(3, 20), 1_000])
      this.#world.in(stream.below(departures === true ? forMs / 3 : forMs) * MS, () =>
        this.leader?.act(({ service }) =>
          service.nodeCommands.limitConversations(
            // With a limit of five rooms per account, a deleted account leaves one room per command.
            { ...DEFAULT_CONVERSATION_LIMITS, historyLines, roomsOfAccount: 5 },
            () => undefined,
          ),
        ),
      );
  }

  /**
   * After the faults, advances an unfinished upgrade by one step. Returns whether the upgrade is complete.
   */
  advanceUpgrade(): boolean {
    if (!this.#isRaiseRequested || this.#isRaised) return true;
    const behind = this.#world.hosts.find(({ isInUse, release }) => isInUse && release !== NEXT_RELEASE);
    if (behind !== undefined) this.install(behind, 'next', 5);
    else this.leader?.act((process) => process.administer({ kind: 'raise-version' }));
    return false;
  }

  /** Periodically retires removed nodes and restarts readmitted ones. */
  begin(): void {
    this.restartReadmitted();
    for (const host of this.#removed) {
      if (this.#leaving.has(host)) continue;
      this.#leaving.add(host);
      this.#world.in(LINGERS_MS * MS, () => {
        this.#leaving.delete(host);
        this.#retire(host);
      });
    }
    this.#world.in(POLL_EVERY_MS * MS, () => {
      if (this.#isActive) this.begin();
    });
  }

  /** Restarts retired nodes that a delayed admin request has made members again. */
  restartReadmitted(): void {
    for (const host of this.#world.hosts) {
      if (host.isInUse || !this.#isMember(host.id)) continue;
      this.#log(`puts ${host.id} into service again`);
      host.isInUse = true;
      host.start();
    }
  }

  /** Retires all nodes that are no longer members. */
  retireRemoved(): void {
    for (const host of this.#removed) this.#retire(host);
  }

  #retire(host: NodeHost): void {
    if (!this.#removed.includes(host)) return;
    this.#log(`takes ${host.id} out of service`);
    host.isInUse = false;
    host.kill('taken out of service', { of: 'process', keep: 100 }, null, 0);
  }

  /** The nodes that are still in service but no longer members. */
  get #removed(): readonly NodeHost[] {
    return this.#world.hosts.filter(
      ({ id, isInUse }) => isInUse && this.#hasBeenMember(id) && !this.#isMember(id),
    );
  }

  get #unusedSpares(): readonly NodeHost[] {
    return this.#world.hosts.filter(
      ({ id, isInUse, isSpare }) => isSpare && !isInUse && !this.#hasBeenMember(id),
    );
  }

  /** The members of the committed membership. */
  get memberIds(): readonly NodeId[] {
    return this.#members.map(({ id }) => id);
  }

  get voterIds(): readonly NodeId[] {
    return this.#members.filter(({ role }) => role === 'voter').map(({ id }) => id);
  }

  get nonVoters(): readonly NodeHost[] {
    return this.#members.filter(isNonVoter).map(({ id }) => this.#world.host(id));
  }

  get #members() {
    return this.#world.checker.history.memberships.at(-1)?.members ?? [];
  }

  #isMember(id: NodeId): boolean {
    return this.#members.some((member) => member.id === id);
  }

  #hasBeenMember(id: NodeId): boolean {
    const { memberships } = this.#world.checker.history;
    return memberships.some(({ members }) => members.some((member) => member.id === id));
  }

  /** Clients initially know only the initial nodes, so two of those must stay. */
  #mayLeave(id: NodeId): boolean {
    const leaving = new Set([id, ...this.#members.map(({ replaces }) => replaces)]);
    const first = this.#members.filter((it) => this.#world.ids.includes(it.id) && !leaving.has(it.id));
    return first.length >= 2;
  }

  /** Starts the node and asks the leader to add it. If `old` is given, the node replaces that member. */
  #add(host: NodeHost | undefined, old: NodeId | null, options: { readonly voter?: false } = {}): void {
    if (host === undefined) return;
    const member = this.#start(host);
    this.#requestWithRetries(
      old === null ? { kind: 'add-member', member, ...options } : { kind: 'replace-member', old, member },
    );
  }

  /** Replaces a member with a node that is unreachable for a while, and that node with another. */
  #replaceTwice(old: NodeId): void {
    const [unreachable, successor] = this.#unusedSpares;
    if (unreachable === undefined) return;

    const { mesh } = this.#world;
    mesh.isolate(unreachable.id, 1);
    this.#world.in(RETRY_FOR_MS * MS, () => {
      if (this.#world.isFaultPhase) mesh.isolate(unreachable.id, -1);
    });

    this.#add(unreachable, old);
    this.#add(successor, unreachable.id);
  }

  /** Puts a machine into service, and returns what the leader is told about it. */
  #start(host: NodeHost): NewMember {
    if (this.#isRaiseRequested) host.release = NEXT_RELEASE;
    host.isInUse = true;
    host.start();

    // The operator may name the node's folder. Otherwise the leader learns it when the node connects.
    const folderId = this.#world.plan.namesFolders === true ? host.process?.folder.folderId : null;
    return { ...host.addresses, folderId: folderId ?? null };
  }

  get leader(): NodeHost | undefined {
    return this.#world.hosts
      .filter(({ process }) => process?.node.core?.role === 'leader')
      .toSorted((a, b) => (b.process?.node.core?.term ?? 0) - (a.process?.node.core?.term ?? 0))[0];
  }

  /** Sends an admin request to the current leader, and retries until it succeeds or `leftMs` runs out. */
  #requestWithRetries(
    request: Exclude<AdminRequest, { kind: 'take-snapshot' }>,
    leftMs = RETRY_FOR_MS,
  ): void {
    if (!this.#isActive || leftMs <= 0) return;
    // Other members may have left since the first attempt.
    if (request.kind === 'replace-member' && !this.#mayLeave(request.old)) return;
    if (
      request.kind === 'remove-member' &&
      !(this.#mayLeave(request.id) && othersHaveIntactMajority(this.#world, request.id))
    )
      return;

    let answered = false;
    const onAnswer: AdminDone = (answer) => {
      // A leader on the current release knows no later version, and reports success.
      answered = answer.kind === 'done' && (request.kind !== 'raise-version' || this.#isRaised);
    };

    const leader = this.leader;
    if (leader !== undefined) this.#ask(leader, request, onAnswer);
    this.#world.in(RETRY_EVERY_MS * MS, () => {
      if (!answered) this.#requestWithRetries(request, leftMs - RETRY_EVERY_MS);
    });
  }

  #ask(host: NodeHost, request: AdminRequest, onAnswer?: AdminDone): void {
    this.#log(`asks ${host.id}: ${JSON.stringify(request)}`);
    host.act((process) =>
      process.administer(request, (answer) => {
        const what =
          answer.kind === 'done' ? answer.what : answer.kind === 'refused' ? answer.why : answer.kind;
        this.#log(`is told: ${what}`);
        onAnswer?.(answer);
      }),
    );
  }

  #log(what: string): void {
    this.#world.record({ kind: 'operator', what });
  }
}

import type { NodeId } from '../../../src/base/ordered-log.ts';
import { handOver } from '../world/hand-over.ts';
import type { NodeHost } from '../world/node-host.ts';
import { MS } from '../world/settings.ts';
import type { World } from '../world/world.ts';
import { withCompatibleDamage, isAlone, mayDestroy, mayLoseBatch } from './budget.ts';
import { deposeAndReinstate } from './comeback.ts';
import { damage } from './damage.ts';
import { scheduleDiskRollback } from './disk-rollback.ts';
import { failTransfer, truncateAndReelect } from './interrupted-leaders.ts';
import { isolateSuccessiveLeaders } from './successive-leaders.ts';
import { misread } from './misread.ts';
import { addSpareNodes } from './newcomers.ts';
import type { Fault } from './plan.ts';

/** Injects each fault of a plan at its time, and ends all of them when the fault phase is over. */
export class FaultRunner {
  readonly #world: World;
  #ended = false;

  constructor(world: World) {
    this.#world = world;
  }

  /** Applies the plan's network conditions and schedules its faults. */
  begin(): void {
    const { plan, mesh, sockets, operator } = this.#world;
    mesh.weather = plan.weather;
    operator.begin();
    sockets.resetChance = plan.weather.clientReset;
    for (const fault of plan.faults)
      if (fault.kind === 'goes-back') scheduleDiskRollback(this.#world, fault, () => this.#ended);
      else this.#world.in(fault.atMs * MS, () => this.#inject(fault));
  }

  /**
   * Ends all faults of the network, disks and clocks, and restarts stopped nodes. The operator repairs those
   * that cannot start by themselves.
   */
  end(): void {
    this.#ended = true;
    const { mesh, sockets, hosts, operator, plan } = this.#world;
    mesh.calm();
    sockets.calm();
    operator.stop();
    for (const host of hosts) {
      host.disarm();
      host.disk.slowness = 1;
      host.disk.hangsUntilUs = 0;
      host.disk.sim.freeBytes = Number.MAX_SAFE_INTEGER;
      host.stalls.end();
      host.logReads.resume();
      host.history.isFull = false;
      host.history.misreadNext(null);
      host.ticksStallUntilUs = 0;
      host.turnsEveryMs = 0;
      if (plan.budget === 'within') operator.repair(host);
      if (host.process === null && host.isInUse) host.restartIn(1);
    }
  }

  #inject(fault: Exclude<Fault, { kind: 'goes-back' }>): void {
    if (this.#ended) return;
    this.#world.record({ kind: 'fault', what: describe(fault) });
    const { mesh, sockets, clients } = this.#world;
    switch (fault.kind) {
      case 'crash':
        this.#arm(fault);
        return;
      case 'leader':
        this.#injectAtLeader(fault);
        return;
      case 'crash-all':
        this.#crashAll(fault);
        return;
      case 'cut-start':
        this.#cutStart(fault);
        return;
      case 'full-disks':
        this.#fill(fault.nodes, fault.forMs);
        return;
      case 'members':
        this.#world.operator.changeMembers(fault);
        return;
      case 'newcomers':
        addSpareNodes(this.#world, fault);
        return;
      case 'take-snapshot':
        requestSnapshot(this.#host(fault.node));
        return;
      case 'release':
        this.#world.operator.install(this.#host(fault.node), fault.to, fault.downMs);
        return;
      case 'roll':
        this.#world.operator.roll(fault.everyMs);
        return;
      case 'pause':
        this.#host(fault.node).pause(fault.forMs);
        return;
      case 'stall-ticks': {
        const host = this.#host(fault.node);
        host.ticksStallUntilUs = this.#world.nowUs + fault.forMs * MS;
        this.#later(fault.forMs, () => host.bunchTicks(fault.bunch));
        return;
      }
      case 'cut':
        this.#cut(fault.from, fault.to, fault.directions, fault.forMs);
        return;
      case 'flap':
        this.#flap(fault);
        return;
      case 'backlog': {
        const node = fault.node === 'leader' ? this.#world.operator.leader?.id : fault.node;
        if (node !== undefined) mesh.backlog(node, fault);
        return;
      }
      case 'shrink':
        this.#world.operator.shrink(fault.luck);
        return;
      case 'reset-link':
        mesh.reset(fault.a, fault.b);
        return;
      case 'slow-disk': {
        const { disk } = this.#host(fault.node);
        disk.slowness = fault.factor;
        this.#later(fault.forMs, () => {
          disk.slowness = 1;
        });
        return;
      }
      case 'short-turns': {
        const host = this.#host(fault.node);
        host.turnsEveryMs = fault.everyMs;
        this.#later(fault.forMs, () => {
          host.turnsEveryMs = 0;
        });
        return;
      }
      case 'hang-disk':
        this.#host(fault.node).disk.hangsUntilUs = this.#world.nowUs + fault.forMs * MS;
        return;
      case 'stall-file':
        for (const access of fault.access)
          this.#hostOrLeader(fault.node)?.stalls.stall(fault.file, access, fault.forMs * MS);
        return;
      case 'fail-disk':
        this.#host(fault.node).disk.sim.failNext(fault.operation, 'io');
        return;
      case 'full-disk':
        this.#host(fault.node).disk.sim.copiesOnWrite = fault.copies === true;
        this.#fill([fault.node], fault.forMs);
        return;
      case 'damage':
        this.#damage(fault);
        return;
      case 'damage-non-voter': {
        const { nonVoters } = this.#world.operator;
        const host = nonVoters[fault.luck % nonVoters.length];
        if (host !== undefined) this.#damage({ ...fault, kind: 'damage', node: host.id });
        return;
      }
      case 'load':
        this.#world.directLoad.begin(fault, this.#world.dice.of('load', fault.id));
        return;
      case 'misread':
        this.#misread(fault);
        return;
      case 'stall-reads':
        this.#stallReads(fault);
        return;
      case 'unreadable-entry':
        this.#world.operator.leader?.damageEntry(fault.luck);
        return;
      case 'history-misread':
        this.#host(fault.node).history.misreadNext(fault.how);
        return;
      case 'purge-log': {
        const host = this.#host(fault.node);
        const drop = (dropLogUpTo: number): void =>
          host.later(fault.afterMs * MS, (process) =>
            process.administer({ kind: 'take-snapshot', dropLogUpTo }),
          );
        host.act(({ store }) => store.endSegment?.(drop));
        return;
      }
      case 'history-full': {
        const { history } = this.#host(fault.node);
        history.isFull = true;
        this.#later(fault.forMs, () => {
          history.isFull = false;
        });
        return;
      }
      case 'transfer':
        handOver(this.#host(fault.node), fault.to);
        return;
      case 'leave':
        this.#host(fault.node).leave(fault.downMs);
        return;
      case 'client-cut':
        sockets.cut(fault.client, fault.node, fault.forMs);
        return;
      case 'client-stall':
        sockets.stall(fault.client, fault.forMs + 1);
        if (fault.ending === 'is-gone') this.#later(fault.forMs, () => sockets.reset(fault.client));
        return;
      case 'client-reset':
        sockets.reset(fault.client);
        return;
      case 'client-restart':
        clients[fault.client]?.restart(fault.downMs);
        return;
      default:
        fault satisfies never;
    }
  }

  #damage(fault: Extract<Fault, { kind: 'damage' }>): void {
    const host = this.#host(fault.node);
    if (mayDestroy(this.#world, host)) damage(this.#world, host, withCompatibleDamage(this.#world, fault));
  }

  #arm(fault: Extract<Fault, { kind: 'crash' }>): void {
    const host = this.#host(fault.node);
    const mustSpare = fault.loss.of === 'power-and-batch' && !mayLoseBatch(this.#world, [fault.node]);
    // The crash counts against the budget from now on, because its moment is unknown.
    host.arm(mustSpare ? { ...fault, loss: { ...fault.loss, of: 'power' } } : fault);
  }

  #crashAll({ nodes, loss, downMs, id }: Extract<Fault, { kind: 'crash-all' }>): void {
    if (loss.of === 'process') {
      for (const node of nodes) this.#host(node).kill('crashed', loss, downMs, id);
      return;
    }
    // Slow the disks down first, so that all of them crash in the middle of a write.
    for (const node of nodes) this.#host(node).disk.slowness = BUSY_FACTOR;
    this.#later(BUSY_MS, () => {
      for (const node of nodes) this.#host(node).disk.slowness = 1;
      const of = mayLoseBatch(this.#world, nodes) ? loss.of : 'power';
      for (const node of nodes) this.#host(node).kill('crashed', { of, keep: loss.keep }, downMs, id);
    });
  }

  /**
   * Cuts the power during the node's next start. Also applies to a node that is down with a damaged folder.
   */
  #cutStart({ node, call, keep, downMs, id }: Extract<Fault, { kind: 'cut-start' }>): void {
    const host = this.#host(node);
    const isDown = host.process === null && host.restartPlanned && host.health.damage === 'damaged';
    if ((host.process === null && !isDown) || !mayLoseBatch(this.#world, [node])) return;
    const stream = this.#world.dice.of('cut-start', id);
    const loss = { of: 'power-and-batch', keep } as const;
    const moment = stream.pick(['write-done', 'sync-issued'] as const);
    host.cutNextStart(call, () => stream.below(100) < keep, { moment, loss, downMs, id });
    host.kill('crashed', loss, downMs, id);
  }

  #misread(fault: Extract<Fault, { kind: 'misread' }>): void {
    const { operator, plan } = this.#world;
    const host = this.#host(fault.node);
    if (!isAlone(this.#world) || plan.budget === 'over' || !host.isHealthy || host.process === null) return;
    misread(this.#world, host, fault);
    this.#later(fault.downMs + REPAIR_AFTER_MS, () => {
      operator.repair(host);
      host.restartIn(1);
    });
  }

  #stallReads({ node, how, restarts, forMs, id }: Extract<Fault, { kind: 'stall-reads' }>): void {
    const host = this.#hostOrLeader(node);
    if (host === undefined) return;
    if (restarts) host.kill('crashed', { of: 'process', keep: 100 }, 1, id);
    host.logReads.stall = how;
    this.#later(forMs, () => host.logReads.resume());
  }

  #fill(nodes: readonly NodeId[], forMs: number): void {
    for (const node of nodes) {
      const { sim } = this.#host(node).disk;
      sim.freeBytes = 0;
      this.#later(forMs, () => {
        sim.freeBytes = Number.MAX_SAFE_INTEGER;
      });
    }
  }

  #cut(from: readonly NodeId[], to: readonly NodeId[], directions: 'one' | 'both', forMs: number): void {
    const change = (delta: 1 | -1): void => {
      for (const a of from) {
        for (const b of to) {
          this.#world.mesh.cut(a, b, delta);
          if (directions === 'both') this.#world.mesh.cut(b, a, delta);
        }
      }
    };
    change(1);
    this.#later(forMs, () => change(-1));
  }

  #injectAtLeader({ suffers, forMs, id }: Extract<Fault, { kind: 'leader' }>): void {
    const { hosts, allIds } = this.#world;
    const leads = hosts.filter(({ process }) => process?.node.core?.role === 'leader');
    const leader = leads.toSorted(
      (a, b) => (b.process?.node.core?.term ?? 0) - (a.process?.node.core?.term ?? 0),
    )[0];
    if (leader === undefined) return;

    const others = allIds.filter((node) => node !== leader.id);
    // Entries of an isolated leader are never committed. Add a membership change, to test that it gets
    // truncated.
    const isCutOff = suffers === 'isolation' || suffers === 'succession' || suffers === 'overtaken';
    if (isCutOff && id % 2 === 0)
      this.#later(1, () => this.#world.operator.changeMembers({ change: 'add', luck: id }));

    switch (suffers) {
      case 'isolation':
        this.#cut([leader.id], others, 'both', forMs);
        return;
      case 'deafness':
        this.#cut(others, [leader.id], 'one', forMs);
        return;
      case 'pause':
        leader.pause(forMs);
        return;
      case 'crash':
        leader.kill('crashed', { of: 'process', keep: 50 }, forMs, id);
        return;
      case 'hung-disk':
        leader.disk.hangsUntilUs = this.#world.nowUs + (200 + forMs) * MS;
        return;
      case 'transfer':
        handOver(leader);
        return;
      case 'succession':
        this.#cut([leader.id], others, 'both', 200);
        this.#killSuccessor(leader.process?.node.core?.term ?? 0, 200, id);
        return;
      case 'overtaken':
        this.#overtake(leader, forMs);
        return;
      case 'in-turn':
        isolateSuccessiveLeaders(this.#world, leader, { forMs, id });
        return;
      case 'comeback':
        deposeAndReinstate(this.#world, leader, forMs);
        return;
      case 'returns':
        truncateAndReelect(this.#world, leader, { forMs, id });
        return;
      case 'failed-transfer':
        failTransfer(this.#world, leader, { forMs, id });
        return;
      case 'half-heard': {
        const stream = this.#world.dice.of('half-heard', id);
        const hears = stream.pick(others);
        const deaf = others.filter((other) => other !== hears);
        this.#cut([leader.id], deaf, 'one', forMs);
        this.#later(forMs, () => leader.kill('crashed', { of: 'process', keep: 50 }, stream.skewed(200), id));
        return;
      }
      default:
        suffers satisfies never;
    }
  }

  /**
   * Isolates the leader until a successor has committed an entry of its own term. The others then take
   * snapshots, and the old leader is reconnected.
   */
  #overtake(leader: NodeHost, forMs: number): void {
    const { mesh, hosts } = this.#world;
    const others = hosts.filter((host) => host !== leader);
    const term = leader.process?.node.core?.term ?? 0;
    const hasBegun = ({ process }: NodeHost): boolean => {
      const core = process?.node.core ?? null;
      return core?.role === 'leader' && core.term > term && core.log.termAt(core.commitIndex) === core.term;
    };
    const wait = (leftMs: number): void => {
      if (leftMs > 0 && !others.some(hasBegun)) return this.#later(1, () => wait(leftMs - 1));
      for (const host of others) requestSnapshot(host);
      this.#later(SNAPSHOT_MS, () => mesh.isolate(leader.id, -1));
    };

    mesh.isolate(leader.id, 1);
    wait(200 + forMs);
  }

  /** Waits for the leader of a later term, and kills it shortly afterwards. */
  #killSuccessor(afterTerm: number, leftMs: number, fault: number): void {
    const isNext = ({ process }: NodeHost): boolean =>
      process?.node.core?.role === 'leader' && process.node.core.term > afterTerm;
    const successor = this.#world.hosts.find(isNext);
    if (successor === undefined) {
      if (leftMs > 0) this.#later(1, () => this.#killSuccessor(afterTerm, leftMs - 1, fault));
      return;
    }
    const stream = this.#world.dice.of('successor', fault);
    this.#later(stream.skewed(20), () =>
      successor.kill('crashed', { of: 'process', keep: 100 }, leftMs + stream.below(300), fault),
    );
  }

  #flap({ a, b, everyMs, forMs }: Extract<Fault, { kind: 'flap' }>): void {
    for (let atMs = 0; atMs < forMs; atMs += 2 * everyMs)
      this.#later(atMs, () => this.#cut([a], [b], 'both', everyMs));
  }

  #later(afterMs: number, act: () => void): void {
    this.#world.in(afterMs * MS, () => {
      if (!this.#ended) act();
    });
  }

  #host(id: NodeId) {
    return this.#world.host(id);
  }

  #hostOrLeader(node: NodeId | 'leader'): NodeHost | undefined {
    return node === 'leader' ? this.#world.operator.leader : this.#host(node);
  }
}

const requestSnapshot = (host: NodeHost): void =>
  host.act((process) => process.administer({ kind: 'take-snapshot' }));

/** The time allowed for writing a snapshot. */
const SNAPSHOT_MS = 25;
/** The time until the operator repairs a disk. */
const REPAIR_AFTER_MS = 40;
/** Before a power cut of several nodes, their disks are this many times slower for `BUSY_MS`. */
const BUSY_FACTOR = 40;
const BUSY_MS = 30;

/** A fault as one line of text. */
export function describe({ id: _id, atMs: _atMs, kind, ...rest }: Fault): string {
  const facts = Object.entries(rest).map(
    ([key, value]) => `${key} ${typeof value === 'object' ? JSON.stringify(value) : String(value)}`,
  );
  return `${kind}: ${facts.join(', ')}`;
}

import { DirectLoad } from '../clients/direct-load.ts';
import { HelloClient } from '../clients/hello-client.ts';
import { TerminalUser } from '../clients/terminal-user.ts';
import { Texts } from '../clients/workload.ts';
import { FaultRunner } from '../faults/fault-runner.ts';
import { nodeIds } from '../faults/draw-plan.ts';
import type { Plan } from '../faults/plan.ts';
import { Checker } from '../oracle/checker.ts';
import { ClientOracle } from '../oracle/client-oracle.ts';
import type { ReferenceState } from '../oracle/reference-state.ts';
import { HelloOracle } from '../oracle/hello-oracle.ts';
import { ShownOracle } from '../oracle/shown-oracle.ts';
import type { EventLog, RunEvent } from '../report/event-log.ts';
import type { NodeId } from '../../../src/base/ordered-log.ts';
import { FLOOR } from '../../../src/chat/version-table.ts';
import { Calendar } from './calendar.ts';
import { Dice } from './dice.ts';
import { EventQueue } from './event-queue.ts';
import { DeviceOracle } from '../oracle/device-oracle.ts';
import { GuestOperator } from './guest-operator.ts';
import { Importer } from './importer.ts';
import { Operator } from './operator.ts';
import { NodeHost } from './node-host.ts';
import { PeerMesh } from './peer-mesh.ts';
import { MS, type WorldSettings } from './settings.ts';
import { Sockets } from './sockets.ts';

/**
 * A whole cluster and its users in one process, on a clock that jumps from event to event. The plan
 * determines everything that happens.
 */
export class World {
  readonly plan: Plan;
  readonly dice: Dice;
  readonly settings: WorldSettings;
  /** The initial nodes. */
  readonly ids: readonly NodeId[];
  /** The initial nodes and the spares. */
  readonly allIds: readonly NodeId[];
  readonly eventLog: EventLog;
  readonly checker: Checker;
  readonly clientOracle: ClientOracle;
  readonly helloOracle: HelloOracle;
  readonly shownOracle: ShownOracle;
  readonly deviceOracle: DeviceOracle;
  readonly mesh: PeerMesh;
  readonly sockets: Sockets;
  readonly hosts: readonly NodeHost[];
  readonly clients: HelloClient[];
  readonly people: readonly TerminalUser[];
  readonly operator: Operator;
  readonly guestOperator: GuestOperator;
  readonly importer: Importer;
  readonly faults: FaultRunner;
  readonly directLoad = new DirectLoad(this);
  readonly calendar = new Calendar(this);
  readonly texts = new Texts();
  nowUs = 0;
  events = 0;
  /** True during the fault phase, in which faults are injected and clients send commands. */
  isFaultPhase = true;
  readonly #queue = new EventQueue();

  constructor(plan: Plan, eventLog: EventLog) {
    this.plan = plan;
    this.dice = new Dice(plan.seed);
    this.settings = plan.settings;
    this.ids = nodeIds(plan.nodes);
    this.allIds = nodeIds(plan.nodes + plan.spares);
    this.eventLog = eventLog;

    this.checker = new Checker(this);
    this.clientOracle = new ClientOracle(this.checker.reference, plan.settings.pipe.maxPatternLength);
    this.helloOracle = new HelloOracle(this.checker.reference);
    this.shownOracle = new ShownOracle(this.checker.reference);
    this.deviceOracle = new DeviceOracle(this.checker.reference);

    this.mesh = new PeerMesh(this);
    this.sockets = new Sockets(this);
    this.hosts = this.allIds.map(
      (id, index) =>
        new NodeHost(
          this,
          id,
          index,
          plan.weather.clockRates[index] ?? 1,
          index < plan.nodes ? 'initial' : 'spare',
        ),
    );

    // Clients are numbered in this order: certain, wild, terminal users, devices, the guest.
    const { certainClients, wildClients, people, devices = 0 } = plan;
    this.clients = Array.from(
      { length: certainClients + wildClients },
      (_, number) => new HelloClient(this, number, number < certainClients ? 'certain' : 'wild'),
    );
    const others = certainClients + wildClients + people;
    for (let n = 0; n < devices; n += 1) this.clients.push(new HelloClient(this, others + n, 'device'));
    if (plan.hasGuest === true) this.clients.push(new HelloClient(this, others + devices, 'guest'));
    this.people = Array.from(
      { length: people },
      (_, number) => new TerminalUser(this, certainClients + wildClients + number),
    );

    this.operator = new Operator(this);
    this.guestOperator = new GuestOperator(this);
    this.importer = new Importer(this);
    this.faults = new FaultRunner(this);
  }

  host(id: NodeId): NodeHost {
    const host = this.hosts.find((host) => host.id === id);
    if (host === undefined) throw new Error(`there is no node ${id}`);
    return host;
  }

  in(afterUs: number, run: () => void): void {
    this.at(this.nowUs + afterUs, run);
  }

  at(atUs: number, run: () => void): void {
    this.#queue.push(Math.max(Math.round(atUs), this.nowUs), run);
  }

  record(happening: RunEvent): void {
    this.eventLog.record(this.nowUs, happening);
  }

  /** Advances time to the next event and runs it. */
  step(): void {
    const event = this.#queue.pop();
    if (event === undefined) throw new Error('nothing is going to happen any more');
    this.nowUs = event.atUs;
    this.events += 1;
    event.run();
  }

  /** Runs events until `holds` is true. Returns false if that did not happen within `withinMs`. */
  runUntil(holds: () => boolean, withinMs: number): boolean {
    const endUs = this.nowUs + withinMs * MS;
    while (this.nowUs < endUs) {
      if (holds()) return true;
      this.step();
    }
    return holds();
  }

  /** Whether the run has devices, and all kinds of logins. */
  get hasRooms(): boolean {
    return this.plan.devices !== undefined;
  }

  /** Whether the rise to the floor is committed, even if some nodes lag. The model has rooms from then on. */
  get hasReachedFloor(): boolean {
    return this.checker.reference.behaviour >= FLOOR;
  }

  /** The running nodes that have reached the floor. The others answer no operator, and run no jobs. */
  get servingHosts(): readonly NodeHost[] {
    return this.hosts.filter(({ process }) => process?.service.isBelowFloor === false);
  }

  /** In runs with retention, all wall clocks are an hour ahead for a third of the time. */
  get clockErrorMs(): number {
    if (this.plan.retention !== true) return 0;
    return Math.floor(this.nowUs / (400 * MS)) % 3 === 1 ? 3_600_000 : 0;
  }

  /** The reference model's state after the committed log. It exists once the cluster is bootstrapped. */
  get model(): ReferenceState {
    const { chat } = this.checker.reference;
    if (chat === null) throw new Error('the cluster is not bootstrapped yet');
    return chat.state;
  }

  /** The hosts that can run. The others refused to start, or their disks were destroyed. */
  get survivors(): readonly NodeHost[] {
    return this.hosts.filter(({ health }) => health.lost === null);
  }
}

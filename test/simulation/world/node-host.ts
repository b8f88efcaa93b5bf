import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { Input } from '../../../src/raft/core/input.ts';
import type { Raft } from '../../../src/raft/core/raft.ts';
import type { RaftEvent } from '../../../src/raft/driver/node-status.ts';
import type { PasswordAnswer, PasswordJobId } from '../../../src/transport/pipe/pipe-context.ts';
import { statusOfNode, unexplained } from '../../raft/library/explains-itself.ts';
import { applyMsOf } from '../clients/direct-load.ts';
import type { Loss, Moment } from '../faults/plan.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';
import { Watched } from '../oracle/driver/driver-check.ts';
import { DriverChecks } from '../oracle/driver/driver-checks.ts';
import { SimDisk, SimPowerCut, type KeepSector } from '../../../src/raft/testing/sim-disk.ts';
import { ArmedCrashes, type ArmedCrash } from './armed-crashes.ts';
import type { MemberAddresses } from '../../../src/raft/driver/members-payload.ts';
import { addressesOf } from './addresses.ts';
import { FileStalls } from './file-stalls.ts';
import { FolderHealth } from './folder-health.ts';
import type { Release } from '../../../src/node/release.ts';
import { NodeProcess, type ProcessEvents } from './node-process.ts';
import { FIRST_RELEASE } from './releases.ts';
import { UNWATCHED } from './unwatched.ts';
import { lose } from './losses.ts';
import { MS, PIPE_TICK_MS } from './settings.ts';
import { captureCoreStart, observedStateOf } from '../../../src/raft/checker/observed-state.ts';
import { tapCore } from './core-tap.ts';
import type { Stream } from './dice.ts';
import { HistoryDisk } from './history-disk.ts';
import { drawRangeOf, randomWithin, type DrawRange } from './draw-range.ts';
import { HostClock, WHOLE_TURN_MS } from './host-clock.ts';
import { LogReads } from './log-reads.ts';
import { StartOptions } from './start-options.ts';
import { TimedDisk } from './timed-disk.ts';
import type { World } from './world.ts';

const RETRY_RESERVE_TICKS = 20;
const CHECK_STATUS_TICKS = 10;
/** The time that the process supervisor takes to restart a node. */
const RESTART_AFTER_MS = 20;

/**
 * A simulated machine. It runs at most one node process at a time, and its disk outlives the processes. Its
 * ticks may stall, drift, or arrive in bursts.
 */
export class NodeHost {
  readonly id: NodeId;
  readonly index: number;
  readonly disk: TimedDisk;
  readonly history: HistoryDisk;
  readonly stalls: FileStalls;
  readonly logReads = new LogReads((afterUs, act) => this.later(afterUs, act));
  readonly health: FolderHealth;
  readonly clock: HostClock;
  readonly drawRange: DrawRange;
  /** The addresses that its next process announces. The simulated network finds nodes by their names. */
  addresses: MemberAddresses;
  process: NodeProcess | null = null;
  /** A running machine without a process refuses connections. One without power does not respond. */
  refusesConnections = false;
  release: Release = FIRST_RELEASE;
  /** False for an unused spare or a retired machine. */
  isInUse: boolean;
  restartPlanned = false;
  pausedUntilUs = 0;
  ticksStallUntilUs = 0;
  /** If nonzero, the node gets one turn per this interval, and applies one entry in it. */
  turnsEveryMs = 0;
  /** Whether it is a spare rather than one of the initial nodes. */
  readonly isSpare: boolean;
  readonly #world: World;
  readonly #turnDelay: Stream;
  readonly #laterDelay: Stream;
  readonly #passwordDelay: Stream;
  readonly #options: StartOptions;
  /** Events that wait for the end of a pause. */
  readonly #held: (() => void)[] = [];
  readonly #crashes = new ArmedCrashes();
  #startCount = 0;
  #turnPlanned = false;
  #laterTurnPlanned = false;
  #ticks = 0;
  #nextTickMs: number | null = null;
  /** Why the process must stop after the current event; null if it need not. */
  #halted: string | null = null;
  #leavingDownMs: number | null = null;
  #tapped: Raft | null = null;
  #cutAtStart: { readonly call: number; readonly keep: KeepSector; readonly crash: ArmedCrash } | null = null;

  /** An `initial` node is listed in the first configuration. A `spare` has to be added. */
  constructor(world: World, id: NodeId, index: number, clockRate: number, origin: 'initial' | 'spare') {
    this.#world = world;
    this.id = id;
    this.index = index;
    this.addresses = addressesOf(id);
    this.clock = new HostClock(world, id, index, clockRate);
    this.drawRange = drawRangeOf(world.plan, index);
    this.isSpare = origin === 'spare';
    this.#options = new StartOptions(world, id, origin);
    this.isInUse = origin === 'initial';
    this.#turnDelay = world.dice.of('turn', id);
    this.#laterDelay = world.dice.of('later-turn', id);
    this.#passwordDelay = world.dice.of('password', id);
    const timing = {
      nowUs: () => world.nowUs,
      later: (afterUs: number, complete: () => void) => this.later(afterUs, complete),
      noticed: (what: string) => this.triggerCrash(what as Moment),
    };
    this.stalls = new FileStalls(timing.nowUs, () => (world.checker.census.counts.heldCalls += 1));
    this.disk = new TimedDisk(new SimDisk(`/${id}`), timing, world.dice.of('disk', id), this.stalls);
    this.history = new HistoryDisk(world.dice.of('history file', id), timing.later, this.stalls);
    this.health = new FolderHealth(world, id, this.disk.sim);
  }

  /**
   * Whether its durable data is intact, or it has been readmitted since. If so, another disk may be
   * destroyed.
   */
  get isHealthy(): boolean {
    return this.health.damage === 'no' && !this.isEndangered;
  }

  /** Whether a pending power cut may leave its log suspect. */
  get isEndangered(): boolean {
    return this.#crashes.areDangerous || this.#cutAtStart !== null;
  }

  get isPaused(): boolean {
    return this.pausedUntilUs > this.#world.nowUs;
  }

  start(): void {
    this.restartPlanned = false;
    if (this.process !== null || this.health.lost !== null || !this.isInUse) return;
    this.#startCount += 1;
    this.#turnPlanned = false;
    this.#laterTurnPlanned = false;
    const world = this.#world;

    const before = this.health.contentsBefore();
    const { configured, joining } = this.#options.next(this.disk.sim);
    world.mesh.nodeStarting(this, configured);
    const cut = this.#cutAtStart;
    if (cut !== null) this.disk.sim.cutPowerAt(cut.call, cut.keep);
    const chance = world.dice.of('process', this.id, this.#startCount);

    try {
      this.process = new NodeProcess({
        id: this.id,
        nodes: configured.map((id) => (id === this.id ? this.addresses : addressesOf(id))),
        joining,
        release: this.release,
        disk: this.disk,
        history: this.history,
        logReads: this.logReads,
        settings: world.settings,
        chance,
        random: randomWithin(this.drawRange, chance),
        network: world.mesh.endOf(this),
        output: world.sockets.outputOf(this),
        eventsOf: (folder) => {
          this.health.opened(folder);
          return this.health.isForeign ? UNWATCHED : this.#events();
        },
        checksOf: (process) => new DriverChecks(new Watched(world, this, process)),
        diskFailed: this.#diskFailed,
        schedule: () => this.#planTurn(),
        scheduleLater: () => this.#planLaterTurn(),
        nowMs: () => this.clock.read(),
        wallTimeMs: () => world.calendar.nowMs + world.clockErrorMs,
      });
    } catch (error) {
      if (error instanceof BrokenInvariant) throw error;
      if (error instanceof SimPowerCut) this.#powerIsCut('the power failed while it started');
      else if (this.disk.lacksRoom(error)) this.restartIn(RESTART_AFTER_MS);
      else this.health.refusedToStart(error, before);
      if (!(error instanceof SimPowerCut)) this.#willNotCutStart();
      return;
    }

    this.refusesConnections = true;
    this.#willNotCutStart();
    if (cut !== null) this.arm(cut.crash);
    this.health.started(this.process, before);
    this.#tap(this.process);
    this.#nextTickMs = null;
    this.#planTick(this.process);
    this.#planPipeTick();
    world.mesh.nodeStarted(this);
  }

  /**
   * Cuts the power in the `call`-th blocking disk call of the next start. If there are fewer calls, `crash`
   * is armed instead.
   */
  cutNextStart(call: number, keep: KeepSector, crash: ArmedCrash): void {
    this.#cutAtStart = { call, keep, crash };
  }

  /** Kills the process at once. `loss` decides which unsynced data survives. */
  kill(why: string, loss: Loss, downMs: number | null, fault: number): void {
    if (this.process !== null) {
      const stream = this.#world.dice.of('keep', fault);
      const survives = (): boolean => stream.below(100) < loss.keep;
      const { history, census } = this.#world.checker;
      if (history.record(this.id).issuedAtTick.length > 0) census.counts.crashesInMidBatch += 1;
      if (loss.of === 'power-and-batch') this.health.mayBeSuspect();
      lose(this.disk.sim, loss, survives);
    }
    this.#end(why, loss.of === 'process' ? 'reset' : 'silence');
    if (downMs !== null) this.restartIn(downMs);
  }

  restartIn(downMs: number): void {
    if (this.restartPlanned) return;
    this.restartPlanned = true;
    this.#world.in(downMs * MS, () => this.start());
  }

  /** Schedules a crash for its moment. */
  arm(crash: ArmedCrash): void {
    if (crash.moment === 'at-once') this.kill('crashed', crash.loss, crash.downMs, crash.id);
    else this.#crashes.arm(crash);
  }

  disarm(): void {
    this.#crashes.disarm();
  }

  /** Triggers a crash that waits for this moment. It takes effect after the current event. */
  triggerCrash(moment: Moment): void {
    this.#crashes.strike(moment);
  }

  pause(forMs: number): void {
    if (this.process === null) return;
    this.#world.record({ kind: 'paused', node: this.id });
    this.pausedUntilUs = Math.max(this.pausedUntilUs, this.#world.nowUs + forMs * MS);
    this.#world.at(this.pausedUntilUs, () => this.#resume());
  }

  /** Shuts down gracefully, and restarts after `downMs`. */
  leave(downMs: number): void {
    if (this.process === null || this.#leavingDownMs !== null) return;
    this.#leavingDownMs = downMs;
    this.#world.checker.history.record(this.id).isLeaving = true;
    this.act(({ node, service }) => {
      if (node.core?.role === 'leader') node.transfer(null);
      service.shutdown();
    });
  }

  /** Schedules an action for the current process. It is dropped if the process dies first. */
  later(afterUs: number, act: (process: NodeProcess) => void): void {
    const startCount = this.#startCount;
    this.#world.in(afterUs, () => {
      if (this.#startCount === startCount) this.act(act);
    });
  }

  /** Runs one event on this node: now, or when its pause ends. */
  act(act: (process: NodeProcess) => void): void {
    const { process } = this;
    if (process === null) return;
    if (this.isPaused) {
      this.#held.push(() => {
        if (this.process === process) this.act(act);
      });
      return;
    }

    // Three errors are expected results of faults, and end the process. Any other one fails the run.
    try {
      this.history.isNodeActing = true;
      act(process);
      if (this.history.failure !== null) throw this.history.failure;
    } catch (error) {
      if (error instanceof BrokenInvariant) throw error;
      if (this.history.failure !== null) {
        this.kill(
          'its history file failed',
          { of: 'process', keep: 100 },
          RESTART_AFTER_MS,
          this.#startCount,
        );
        return;
      }
      if (error instanceof SimPowerCut) {
        this.#powerIsCut('the power failed');
        return;
      }
      if (this.health.isExpectedRollbackError(error)) {
        this.kill('its disk has forgotten', { of: 'process', keep: 100 }, RESTART_AFTER_MS, this.#startCount);
        return;
      }
      const what = error instanceof Error ? error.message : String(error);
      throw new BrokenInvariant('A Node Never Breaks', `${this.id} stopped itself: ${what}`, {
        cause: error,
      });
    } finally {
      this.history.isNodeActing = false;
    }
    this.#eventIsOver(process);
  }

  /** Makes an applied entry unreadable, if possible one that a follower lacks. A snapshot can replace it. */
  damageEntry(choice: number): void {
    const core = this.process?.node.core ?? null;
    const applied = this.process?.node.status().appliedIndex ?? 0;
    // While uncommitted commands are only on disk, a failed read that includes them rightly stops the node.
    if (core === null || core.log.termAt(core.commitIndex) !== core.term) return;

    // Choose an index above the match index of the slowest follower, and at most `applied`.
    const after = Math.min(applied - 1, ...core.peers.map(({ matchIndex }) => matchIndex));
    const index = applied - (choice % (applied - after));
    this.logReads.damagedIndex = index;
    const record = this.#world.checker.history.record(this.id);
    record.unreadableFrom = Math.min(record.unreadableFrom, index);
  }

  bunchTicks(count: number): void {
    this.act(({ node }) => {
      for (let n = 0; n < count; n += 1) node.tick();
    });
  }

  answerPassword(job: PasswordJobId, answer: PasswordAnswer): void {
    // Sometimes long enough for the account to be replaced meanwhile.
    this.later(1_000 + this.#passwordDelay.skewed(150 * MS), ({ service }) =>
      service.passwordAnswered(job, answer),
    );
  }

  wake(): void {
    this.later(10, ({ service }) => {
      service.flush();
      if (service.work() === 'more') this.wake();
    });
  }

  #resume(): void {
    if (this.isPaused) return;
    this.#world.record({ kind: 'resumed', node: this.id });
    for (const act of this.#held.splice(0)) act();
  }

  /** Checks the invariants after an event, and then carries out a crash or shutdown that is due. */
  #eventIsOver(process: NodeProcess): void {
    const { core } = process.node;
    this.#tap(process);
    this.#planTick(process);
    if (core !== null && !this.health.isForeign) this.#world.checker.stepped(this, process, core);
    if (core !== null) this.health.stepped(process, core);

    const struck = this.#crashes.takeStruck();
    if (struck !== null) this.kill(`crashed (${struck.moment})`, struck.loss, struck.downMs, struck.id);
    else if (this.#halted !== null) this.#halt();
    else if (this.#leavingDownMs !== null) this.#advanceLeaving(process, this.#leavingDownMs);
  }

  /** Starts observing the core, which exists from startup or from the cluster's bootstrap on. */
  #tap({ node: { core }, checks }: NodeProcess): void {
    const world = this.#world;
    if (this.health.isForeign || core === null || core === this.#tapped) return;
    this.#tapped = core;
    const { id: node } = this;
    const { history, census } = world.checker;
    const onInput = (input: Input): void => {
      if (input.kind === 'snapshot-received') this.triggerCrash('snapshot-received');
      census.onInput(input, core);
      history.onInput(node, input);
      checks.onInput(input, core);
    };

    // Copying the core's state is costly, and only traces need it.
    const { eventLog } = world;
    if (eventLog.hasListener)
      eventLog.notifyListener(world.nowUs, { kind: 'core-made', node, start: captureCoreStart(core, 'new') });
    tapCore(core, onInput, (input, effects) => {
      census.onEffects(effects, core);
      if (!eventLog.hasListener) return;
      const step = { input, effects, after: observedStateOf(core) };
      eventLog.notifyListener(world.nowUs, { kind: 'core-step', node, step });
    });
  }

  #halt(): void {
    const why = this.#halted ?? 'stopped';
    const downMs = this.restartPlanned ? null : 300;
    this.kill(why, { of: 'process', keep: 50 }, downMs, this.#startCount);
  }

  #advanceLeaving({ node, service, checks }: NodeProcess, downMs: number): void {
    if (!service.isIdle) return;
    checks.stop.onStop();
    node.stop();
    if (node.stopped) this.kill('left', { of: 'process', keep: 100 }, downMs, this.#startCount);
  }

  #end(why: string, connections: 'reset' | 'silence'): void {
    if (this.process === null) return;
    this.#world.record({ kind: 'ended', node: this.id, why });
    this.process = null;
    this.refusesConnections = connections === 'reset';
    this.#held.length = 0;
    this.logReads.processEnded();
    this.#turnPlanned = false;
    this.#laterTurnPlanned = false;
    this.#crashes.takeStruck();
    this.#halted = null;
    this.#leavingDownMs = null;
    this.pausedUntilUs = 0;
    this.#world.checker.history.record(this.id).ended();
    this.#world.mesh.nodeEnded(this, connections);
    this.#world.sockets.nodeEnded(this, connections);
  }

  #powerIsCut(why: string): void {
    const stream = this.#world.dice.of('cut', this.id, this.#startCount);
    const downMs = this.#cutAtStart?.crash.downMs ?? 50;
    this.#cutAtStart = null;
    this.disk.sim.crash(() => stream.chance(0.5));
    if (this.process === null) this.#world.record({ kind: 'ended', node: this.id, why });
    else this.#end(why, 'silence');
    this.restartIn(downMs);
  }

  #willNotCutStart(): void {
    this.#cutAtStart = null;
    this.disk.sim.noPowerCut();
  }

  #events(): ProcessEvents {
    const { checker } = this.#world;
    const events = checker.eventsOf(this);
    return {
      ...events,
      commandApplied: (command, result, hash) => {
        events.commandApplied(command, result, hash);
        const applyMs = this.turnsEveryMs > 0 ? WHOLE_TURN_MS : applyMsOf(command);
        if (applyMs > 0) this.clock.work(applyMs);
      },
      raft: (event: RaftEvent) => {
        checker.history.onDriverEvent(this.id, event);
        const { process } = this;
        checker.census.onDriverEvent(event);
        if (event.kind === 'snapshot-installed' && process !== null)
          checker.installed(this, process, event.index);
        this.#strikeOnSnapshot(event);
        if (event.kind !== 'role-changed') return;
        const core = process?.node.core ?? null;
        if (core !== null) checker.observe(this, core);
        this.#world.record({ ...event, kind: 'role', node: this.id });
        if (event.role === 'leader') this.triggerCrash('became-leader');
        if (event.role === 'candidate') this.triggerCrash('became-candidate');
      },
    };
  }

  #strikeOnSnapshot({ kind }: RaftEvent): void {
    if (kind === 'snapshot-taken') this.triggerCrash('snapshot-taken');
    if (kind === 'snapshot-installed') this.triggerCrash('snapshot-installed');
  }

  readonly #diskFailed = (): void => {
    this.#halted = 'its disk failed';
  };

  #planTurn(): void {
    if (this.#turnPlanned) return;
    this.#turnPlanned = true;
    const delayUs = this.#turnDelay.between(5, 60);
    this.later(Math.max(delayUs, this.turnsEveryMs * MS), ({ node, service, checks }) => {
      this.#turnPlanned = false;
      node.turn();
      if (node.core !== null && node.core === this.#tapped) checks.afterTurn(node.core);
      service.flush();
      if (service.work() === 'more') this.wake();
    });
  }

  /** Schedules a turn after a short delay, unless other input causes one first. */
  #planLaterTurn(): void {
    if (this.#laterTurnPlanned) return;
    this.#laterTurnPlanned = true;
    this.later(this.#laterDelay.between(60, MS), () => {
      this.#laterTurnPlanned = false;
      this.#planTurn();
    });
  }

  /** Sleeps until the node wants its next tick, as the product does. */
  #planTick({ node: { nextTickMs } }: NodeProcess): void {
    if (nextTickMs === null || nextTickMs === this.#nextTickMs) return;
    this.#nextTickMs = nextTickMs;
    this.later(this.clock.usUntil(nextTickMs), (process) => {
      // Another tick time has been scheduled since.
      if (this.#nextTickMs !== nextTickMs) return;
      this.#nextTickMs = null;
      if (this.ticksStallUntilUs <= this.#world.nowUs) this.#tick(process);
    });
  }

  #tick({ node, store }: NodeProcess): void {
    this.#world.record({ kind: 'tick', node: this.id });
    this.#world.checker.history.ticked(this.id, this.disk.conditionAt(this.#world.nowUs));
    node.tick();
    this.#ticks += 1;
    if (this.#ticks % RETRY_RESERVE_TICKS === 0) store.retryReserve();

    const flaw = this.#ticks % CHECK_STATUS_TICKS === 0 ? unexplained(statusOfNode(node)) : null;
    if (flaw !== null) throw new BrokenInvariant('A Replica That Is Not Ready Says Why', flaw);
  }

  #planPipeTick(): void {
    this.later((PIPE_TICK_MS * MS) / this.clock.rate, ({ service }) => {
      this.#planPipeTick();
      service.tick();
      this.history.poll(this.#world.nowUs / MS);
    });
  }
}

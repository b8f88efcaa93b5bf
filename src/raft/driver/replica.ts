import type { Incarnation, NodeId } from '../../base/ordered-log.ts';
import { CodecError } from '../codec/bytes.ts';
import type { Ticket } from '../core/ids.ts';
import { votersOf, type Membership, type Standing } from '../core/membership.ts';
import type { Message } from '../core/messages.ts';
import { ApplyTurn } from './applier.ts';
import { ClusterMembers, DiskRoom, MemberNews } from './peers.ts';
import { CoreRunner, TurnTime, type OtherEffect } from './core-runner.ts';
import { WHY_REMOVED, WHY_SUPERSEDED, type NodeCore } from './node-core.ts';
import { decodeFrameOf, type Frame, type RefusalReason } from './frames.ts';
import { LeaderDuties } from './leader-duties.ts';
import { OwnSession, type OwnWord } from './sessions.ts';
import type { ReplicaInput, ReplicaParts } from './make-replica.ts';
import { Snapshots } from './snapshots.ts';

/** A leader that was not heard for this share of the shortest election timeout is late: it speaks at least three times in all of it. */
const ON_TIME_SHARE = 2 / 3;

/**
 * One node's Raft, running: carries out what the core asks and feeds it what happens. One turn takes the inputs,
 * steps them, and merges the effects: one batch to the disk, one write a peer, one pass of applying.
 * A machine without I/O of its own: the disk, the network and the clock are handed in.
 */
export class Replica<Result> {
  readonly #parts: ReplicaParts<Result>;
  readonly #core: NodeCore;
  #inbox: ReplicaInput[] = [];
  #leader: NodeId | null = null;
  #stopping: Stopping | null = null;
  /** The standing that the observer was told last. */
  #standing: Standing;
  /** Whether a tick has passed in this turn. */
  #hasTicked = false;

  /* Its parts, which live and end with it, and find each other here. */

  readonly time: TurnTime;
  readonly members: ClusterMembers;
  readonly runner: CoreRunner<Result>;
  readonly own: OwnSession<Result>;
  readonly applying: ApplyTurn<Result>;
  readonly snapshots: Snapshots<Result>;
  readonly room: DiskRoom<Result>;
  readonly leadership: LeaderDuties<Result>;
  readonly news: MemberNews<Result>;

  constructor(parts: ReplicaParts<Result>) {
    this.#parts = parts;
    this.#core = parts.core;
    this.#standing = parts.core.standing;
    this.time = new TurnTime(parts.nowMs);
    this.members = new ClusterMembers(parts.core);
    this.runner = new CoreRunner(this, parts);
    this.own = new OwnSession(this, parts);
    this.applying = new ApplyTurn(this, parts);
    this.snapshots = new Snapshots(this, parts);
    this.room = new DiskRoom(this, parts);
    this.leadership = new LeaderDuties(this, parts);
    this.news = new MemberNews(this, parts);
    if (parts.core.membershipCommitted) this.#noteVoters(parts.core.membership);
  }

  get core(): NodeCore {
    return this.#core;
  }

  get stopped(): boolean {
    return this.#stopping?.stopped === true;
  }

  /**
   * In how many ticks something may have to be done here. Until then the process may sleep, and hand in the ticks that have passed late and together. A follower that does
   * not hear its leader on time wants each tick by itself: so it counts the silence of its leader only while it is awake itself.
   */
  get ticksUntilDue(): number {
    if (this.#isRestless) return 1;
    const { role, timer, ticksUntilDue } = this.#core;
    if (role === 'leader') return ticksUntilDue;
    const onTimeTicks = Math.floor(this.#parts.settings.electionTicks * ON_TIME_SHARE);
    return Math.max(1, Math.min(ticksUntilDue, onTimeTicks - timer.elapsedTicks));
  }

  give(input: ReplicaInput): void {
    this.#inbox.push(input);
    this.#parts.schedule();
  }

  /** A new connection to this peer stands. What was held back for the old one may be for another server. */
  connected(peer: NodeId): void {
    this.runner.forget(peer);
    this.give({ kind: 'peer-connected', peer });
  }

  /** Begins to leave. `stopped` turns true some turns later, at the latest when every step's time is up. */
  stop(): void {
    this.#stopping ??= new Stopping(this.#parts.settings.stopPhaseTicks);
    this.#parts.schedule();
  }

  /** Throws `RaftInvariantError` if a promise of Raft is broken: the node must stop then. */
  turn(): void {
    this.#core.recorder.turnBegins(this.time.begin());
    this.#takeInbox();
    this.#advanceStop();
    if (!this.snapshots.isLoading) this.own.speak(this.#stopping === null ? 'staying' : 'leaving');
    this.leadership.proposeTaken();
    this.runner.hedge();
    this.runner.flush();
    this.runner.persist();
    // Of what was committed before this turn. All that was to be sent is sent.
    this.runner.release(this.#parts.backlog);
    this.room.turnEnds();
    this.time.nextPart();
    const loaded = this.snapshots.turn();
    if (loaded !== null) this.applying.jumpTo(loaded);
    this.time.nextPart();
    if (!this.snapshots.isLoading) this.applying.applyCommitted();
    this.runner.tellConcerned();
    this.applying.finishReads();
    this.#tellLeader();
    this.#markEnd();
  }

  /** The disk has what was asked of it up to this ticket. */
  persisted(ticket: Ticket): void {
    this.#inbox.push({ kind: 'persisted', ticket });
    if (!this.#waitsForFollowers) this.#parts.schedule();
  }

  /**
   * This leader's disk has answered, and no follower yet. Nothing can be committed before one does, and its answer begins a turn. So none is needed now.
   */
  get #waitsForFollowers(): boolean {
    const { peers, commitIndex } = this.#core;
    return this.#leadsOtherVoters && peers.every(({ matchIndex }) => matchIndex <= commitIndex);
  }

  get #leadsOtherVoters(): boolean {
    const { role, membership, id } = this.#core;
    return role === 'leader' && membership.members.some((one) => one.role === 'voter' && one.id !== id);
  }

  /** Something is under way that goes on with the next tick. */
  get #isRestless(): boolean {
    return (
      this.#inbox.length > 0 ||
      this.runner.waitsForTick ||
      this.#parts.backlog.waitsForTick ||
      this.#core.leader === null ||
      this.own.incarnation === null ||
      !this.own.settled ||
      this.#stopping !== null ||
      this.leadership.isBusy ||
      this.#parts.store.lacks !== 'nothing'
    );
  }

  /** Only in turns with a tick: usually the next batch is written before that, and the mark goes with it at less cost. */
  #markEnd(): void {
    if (!this.#hasTicked) return;
    this.#hasTicked = false;
    this.#parts.store.markEnd();
  }

  /** One turn's share of what has come in, in that order. What is left comes before all that comes now. */
  #takeInbox(): void {
    const inbox = this.#inbox;
    this.#inbox = [];
    for (const [place, input] of inbox.entries()) {
      if (place > 0 && !this.time.mayDoMore) {
        this.#inbox = [...inbox.slice(place), ...this.#inbox];
        this.#parts.schedule();
        return;
      }
      this.#take(input);
    }
  }

  #take(input: ReplicaInput): void {
    switch (input.kind) {
      case 'tick':
        this.#tick();
        return;
      case 'frame':
        // What an earlier process of that name has sent must not be taken for words of the present one.
        if (input.folderId === this.#parts.peers.speaking(input.from))
          this.#takeFrame(input.from, input.bytes);
        return;
      case 'arriving':
        this.leadership.heard(input.from);
        this.runner.step(input);
        return;
      case 'peer-connected':
        // What was on its way over the old connection may be gone.
        if (input.peer === this.#core.leader) this.own.doubt();
        this.snapshots.reconnected(input.peer);
        this.room.greet(input.peer);
        this.news.greet(input.peer);
        return;
      case 'administer':
        if (input.wish.kind === 'take-snapshot') this.snapshots.ask(input.done, input.wish.dropLogUpTo);
        else this.leadership.administer(input.wish, input.done);
        return;
      case 'snapshot-taken':
        this.runner.step(input);
        this.snapshots.dropFromDisk();
        return;
      case 'snapshot-received':
        this.runner.step({ ...input, meta: this.snapshots.newestFrom(input.meta) });
        return;
      case 'persisted':
      case 'read':
      case 'transfer':
      case 'leader-suspected':
      case 'snapshot-not-sent':
        this.runner.step(input);
        return;
      default:
        input satisfies never;
    }
  }

  #tick(): void {
    this.#hasTicked = true;
    this.runner.tick();
    this.runner.step({ kind: 'tick' });
    this.own.tick();
    this.applying.tick();
    this.#parts.backlog.tick();
    this.#stopping?.tick();
    this.room.tick();
    this.news.tick();
    this.snapshots.tick();
    this.leadership.tick();
  }

  #takeFrame(from: NodeId, bytes: Uint8Array): void {
    let frame: Frame;
    try {
      frame = decodeFrameOf(from, bytes, this.#parts.program.batches, this.#parts.memory ?? undefined);
    } catch (error) {
      if (!(error instanceof CodecError)) throw error;
      this.#parts.observer({ kind: 'bad-frame', from, why: error.message });
      return;
    }
    // A node that only asks to be elected follows no leader and serves no client.
    if (frame.kind !== 'raft' || frame.message.kind !== 'pre-vote') this.leadership.heard(from);
    switch (frame.kind) {
      case 'raft':
        this.#parts.observer({ kind: 'received', from, message: frame.message });
        this.#takeMessage(from, frame.message);
        return;
      case 'commands':
        this.leadership.commands(from, frame.batch);
        return;
      case 'incarnation':
        this.leadership.incarnation(from, frame.payload);
        return;
      case 'refusal':
        this.own.refused(from, frame.refusal);
        return;
      case 'first-entry':
        // This node has it.
        return;
      case 'cluster':
        this.news.heard(from, frame.news);
        return;
      case 'snapshot-chunk':
        this.snapshots.chunk(from, frame.chunk);
        return;
      case 'snapshot-progress':
        this.leadership.moved(from);
        this.snapshots.progress(from, frame.progress);
        return;
      case 'room':
        this.room.heard(from, frame.room);
        return;
      default:
        frame satisfies never;
    }
  }

  #takeMessage(from: NodeId, received: Message): void {
    const message = this.room.fitting(received);
    if (message !== null) this.runner.step({ kind: 'receive', from, message });
    if (received.kind === 'append-entries' && !this.#hasTaken(message)) this.#parts.memory?.takeBackLast();
  }

  /** Whether the log goes on with any of its entries. A node that takes none, because its disk is full, may be sent them again for days. */
  #hasTaken(message: Message | null): boolean {
    const last = message?.kind === 'append-entries' ? message.entries.at(-1) : undefined;
    const { log } = this.#core;
    if (last === undefined || last.index <= log.baseIndex || last.index !== log.lastIndex) return false;
    return log.entryAt(last.index) === last;
  }

  /** What the core asks for beside the disk and the network: at once, as effects keep their order. */
  carryOut(effect: OtherEffect): void {
    switch (effect.kind) {
      case 'read-ready':
        this.applying.readReady(effect.id, effect.index);
        return;
      case 'read-failed':
        this.#parts.listener.readFailed(effect.id, effect.reason);
        return;
      case 'proposal-refused':
        this.leadership.proposalRefused(effect.reason);
        return;
      case 'change-refused':
        this.leadership.changeRefused(effect.reason);
        return;
      case 'membership-changed':
        this.#parts.observer(effect);
        this.leadership.membershipChanged();
        this.news.changed(effect.committed);
        if (effect.committed) {
          this.#noteVoters(effect.membership);
          this.#tellStanding();
        }
        return;
      case 'send-snapshot':
        this.snapshots.send(effect.to, effect.term, effect.meta);
        return;
      case 'install-snapshot':
        this.snapshots.install(effect.meta);
        return;
      case 'role-changed':
        this.#parts.observer(effect);
        this.own.doubt();
        this.applying.failReads();
        if (effect.role !== 'leader') this.snapshots.leadershipEnded();
        this.leadership.roleChanged(effect.reason);
        return;
      default:
        effect satisfies never;
    }
  }

  /** Learners do not count. A node that votes alone keeps its identity whatever its disk has lost, or no node would be left to lead. */
  #noteVoters(membership: Membership): void {
    const voters = votersOf(membership);
    if (voters.length > 0) this.#parts.rememberVoters?.(voters);
  }

  /** Whether the cluster knows this node by its folder. */
  #tellStanding(): void {
    const { standing } = this.#core;
    if (standing === this.#standing) return;
    this.#standing = standing;
    this.#parts.observer({ kind: 'standing-changed', standing });
    const isMember = this.#core.membership.members.some(({ id }) => id === this.#parts.id);
    const why = isMember ? WHY_SUPERSEDED : WHY_REMOVED;
    this.#parts.observer(standing === 'voting' ? { kind: 'readmitted' } : { kind: 'recovering', why });
  }

  /** Brings this node's own commands to the leader, be it this very node. */
  sayToLeader(leader: NodeId, word: OwnWord): void {
    if (leader !== this.#parts.id) this.runner.send(leader, word);
    else if (word.kind === 'commands') this.leadership.commands(leader, word.batch);
    else this.leadership.incarnation(leader, word.payload);
  }

  /** As the leader: tells a node that its commands were not taken. */
  refuse(to: NodeId, reason: RefusalReason, incarnation: Incarnation, expected: number): void {
    const refusal = { reason, incarnation, expected };
    if (to === this.#parts.id) this.own.refused(to, refusal);
    else this.runner.send(to, { kind: 'refusal', refusal });
  }

  #tellLeader(): void {
    const { leader } = this.#core;
    if (leader === this.#leader) return;
    this.#leader = leader;
    this.#parts.listener.leaderChanged(leader);
  }

  #advanceStop(): void {
    const wish = this.#stopping?.advance({
      leadsOthers: this.#leadsOtherVoters,
      settled: this.own.settled,
      ended: this.own.incarnation === null,
    });
    if (wish === 'transfer' && this.#core.transferTarget === null)
      this.runner.step({ kind: 'transfer', to: null });
    if (wish === 'farewell') this.own.farewell();
  }
}

/** How a node leaves: it hands leadership over, lets its commands settle, ends its own incarnation. */
type StopPhase = 'handing-over' | 'settling' | 'ending' | 'stopped';

/** How far a leaving node has come. */
interface StopFacts {
  /** It leads other voters, one of which could take over. */
  readonly leadsOthers: boolean;
  /** Nothing of its own waits or is on its way. */
  readonly settled: boolean;
  /** Its incarnation is over. */
  readonly ended: boolean;
}

/** What is to be done next, if anything, unless it is being done already. A transfer that failed is worth another. */
type StopWish = 'transfer' | 'farewell' | 'nothing';

const ORDER: readonly StopPhase[] = ['handing-over', 'settling', 'ending', 'stopped'];

/** The steps of a graceful stop, each with a deadline in ticks: a node that cannot leave in good order leaves all the same. */
class Stopping {
  readonly #ticksPerPhase: number;
  #phase: StopPhase = 'handing-over';
  #ticksLeft: number;

  constructor(ticksPerPhase: number) {
    this.#ticksPerPhase = ticksPerPhase;
    this.#ticksLeft = ticksPerPhase;
  }

  get stopped(): boolean {
    return this.#phase === 'stopped';
  }

  tick(): void {
    this.#ticksLeft -= 1;
    if (this.#ticksLeft <= 0) this.#next();
  }

  /** Goes on as far as the facts allow, and says what would help. */
  advance({ leadsOthers, settled, ended }: StopFacts): StopWish {
    if (this.#phase === 'handing-over' && !leadsOthers) this.#next();
    if (this.#phase === 'settling' && settled) this.#next();
    if (this.#phase === 'ending' && ended) this.#next();
    if (this.#phase === 'ending') return 'farewell';
    return this.#phase === 'handing-over' ? 'transfer' : 'nothing';
  }

  /** This step is done, or its time is up. */
  #next(): void {
    this.#phase = ORDER[ORDER.indexOf(this.#phase) + 1] ?? 'stopped';
    this.#ticksLeft = this.#ticksPerPhase;
  }
}

import type { NodeId } from '../../../src/base/ordered-log.ts';
import { decodeFrame, mayOvertake, type Frame } from '../../../src/raft/driver/frames.ts';
import type { PeerNetwork } from '../../../src/raft/driver/peers.ts';
import type { Weather } from '../faults/plan.ts';
import type { NodeHost } from './node-host.ts';
import { newLink, type Link } from './peer-link.ts';
import { ALL_FORMATS } from './releases.ts';
import { MS } from './settings.ts';
import type { World } from './world.ts';

/** How many frames of a connection may be replayed on a later one, and within which time. */
const REMEMBERED = 16;
const GHOSTS_WITHIN_MS = 200;
/** Network events reach a node after this delay, as separate events. */
const SOON_US = 10;
/**
 * The bytes of a long frame arrive this often. Without any, copies that overtake it count for `STALLED_MS`.
 */
const ARRIVING_EVERY_MS = 5;
const STALLED_MS = 60;

/** A network without faults. */
export const CALM: Weather = {
  loss: 0,
  duplicate: 0,
  lateDuplicate: 0,
  ghosts: 0,
  straggler: 0,
  stragglerMs: 0,
  latencyMs: 0.5,
  clockRates: [],
  clientReset: 0,
  slowTurns: 0,
};

/**
 * The network between the nodes. Worse than TCP: frames are lost, reordered and duplicated on an open
 * connection.
 */
export class PeerMesh {
  weather: Weather = CALM;
  /** Callbacks that see each frame before it is sent. */
  readonly observers = new Set<(from: NodeId, to: NodeId, frame: Frame) => void>();
  readonly #world: World;
  readonly #links = new Map<string, Link>();
  /** The peers that each node's current process wants to reach. */
  readonly #wanted = new Map<NodeId, ReadonlySet<NodeId>>();
  #frames = 0;
  /** Snapshot progress and refusals in flight, decoded for the checks at their arrival. */
  readonly #decoded = new WeakMap<Uint8Array, Frame>();

  constructor(world: World) {
    this.#world = world;
    for (const from of world.allIds)
      for (const to of world.allIds)
        if (from !== to) this.#links.set(`${from}>${to}`, newLink(from, to, world.dice));
  }

  endOf(host: NodeHost): PeerNetwork {
    return {
      send: (to, frames) => {
        for (const bytes of frames) this.#send(host, to, bytes);
      },
      setPeers: (peers) => this.#setPeers(host.id, new Set(peers.map(({ id }) => id))),
    };
  }

  /** The reasons for which nodes currently refuse connections. */
  get refusals(): readonly string[] {
    return [...this.#links.values()].flatMap(({ refusal }) => refusal ?? []);
  }

  /** Whether frames can be sent. They may still be lost. */
  isOpen(from: NodeId, to: NodeId): boolean {
    return this.#link(from, to)?.state === 'open';
  }

  calm(): void {
    this.weather = CALM;
    for (const link of this.#links.values()) link.cuts = 0;
    // Reconnect everything, because nodes cannot detect frames that were lost on an open connection.
    for (const link of this.#links.values()) this.#close(link, 'the network was repaired');
  }

  /** Adds (1) or removes (-1) a cut in one direction. Cuts can overlap, so they are counted. */
  cut(from: NodeId, to: NodeId, change: 1 | -1): void {
    const link = this.#link(from, to);
    if (link !== undefined) link.cuts = Math.max(0, link.cuts + change);
  }

  /** Cuts a node off from all others, both ways; or undoes that once. */
  isolate(node: NodeId, change: 1 | -1): void {
    for (const link of this.#links.values())
      if (link.from === node || link.to === node) this.cut(link.from, link.to, change);
  }

  /**
   * Blocks the node's connections with a long frame for `forMs`. Heartbeats overtake it. If it `stalls`, they
   * do so only briefly, and the connections are closed in the end.
   */
  backlog(from: NodeId, { stalls, forMs }: { readonly stalls: boolean; readonly forMs: number }): void {
    const endUs = this.#world.nowUs + forMs * MS;
    for (const link of this.#links.values()) {
      if (link.from !== from || link.state !== 'open' || link.blockedUntilUs > this.#world.nowUs) continue;
      const { epoch } = link;
      link.blockedUntilUs = endUs;
      link.overtakesUntilUs = stalls ? this.#world.nowUs + STALLED_MS * MS : endUs;
      if (stalls)
        this.#world.at(
          endUs - 1,
          () => link.epoch === epoch && this.#close(link, 'the other end reads nothing'),
        );
      else
        for (let ms = 0; ms < forMs; ms += ARRIVING_EVERY_MS)
          this.#world.in(ms * MS, () => this.#bytesArrive(link, epoch));
    }
  }

  #bytesArrive({ from, to, epoch, cuts }: Link, sentIn: number): void {
    if (epoch === sentIn && cuts === 0) this.#world.host(to).act(({ node }) => node.arriving(from));
  }

  reset(a: NodeId, b: NodeId): void {
    for (const link of [this.#link(a, b), this.#link(b, a)])
      if (link !== undefined) this.#close(link, 'the connection was reset');
  }

  /** `configured`: the nodes that it dials until its log gives it a membership. */
  nodeStarting(host: NodeHost, configured: readonly NodeId[]): void {
    this.#wanted.set(host.id, new Set(configured));
  }

  nodeStarted(host: NodeHost): void {
    for (const link of this.#links.values()) {
      // The new process resets the connections of the previous one.
      if (link.to === host.id && link.state === 'open')
        this.#close(link, 'the other end was another process');
      if (link.from === host.id) this.#dial(link, 2);
    }
  }

  /**
   * `reset`: its machine still runs and resets the connections. `silence`: the machine no longer responds.
   */
  nodeEnded(host: NodeHost, how: 'reset' | 'silence'): void {
    for (const link of this.#links.values()) {
      if (link.from === host.id) this.#drop(link);
      if (link.to !== host.id || link.state !== 'open') continue;
      if (how === 'reset') this.#close(link, 'the other end is gone');
      else this.#closeLater(link);
    }
    this.#wanted.delete(host.id);
  }

  /** The connection hangs until a timeout closes it. */
  #closeLater(link: Link): void {
    const { epoch } = link;
    this.#world.in(link.fate.between(50, 400) * MS, () => {
      if (link.epoch === epoch) this.#close(link, 'the other end is silent');
    });
  }

  #link(from: NodeId, to: NodeId): Link | undefined {
    return this.#links.get(`${from}>${to}`);
  }

  #setPeers(self: NodeId, peers: ReadonlySet<NodeId>): void {
    this.#wanted.set(self, peers);
    for (const link of this.#links.values()) {
      if (link.to === self && link.state === 'open' && !peers.has(link.from))
        this.#soon(() => this.#close(link, 'it was hung up'));
      if (link.from !== self) continue;
      if (peers.has(link.to)) this.#dial(link, 2);
      else this.#soon(() => this.#hangUp(link));
    }
  }

  #soon(act: () => void): void {
    this.#world.in(SOON_US, act);
  }

  /** Closes the connection without notifying the node, unless it is still wanted. */
  #hangUp(link: Link): void {
    if (!this.#isWanted(link)) this.#drop(link);
  }

  #drop(link: Link): void {
    if (link.state === 'open')
      this.#world.record({ kind: 'link', from: link.from, to: link.to, now: 'hung up' });
    link.state = 'down';
    link.epoch += 1;
  }

  /**
   * Whether the other end is in the sender's peer list, or is a guest with an open connection to the sender.
   */
  #isWanted({ from, to }: Link): boolean {
    const wanted = this.#wanted.get(from);
    return wanted !== undefined && (wanted.has(to) || this.#link(to, from)?.state === 'open');
  }

  #dial(link: Link, withinMs: number): void {
    if (link.state === 'open' || !this.#isWanted(link)) return;
    link.state = 'dialing';
    link.dials += 1;
    const { dials } = link;
    this.#world.in(link.fate.between(100, withinMs * MS), () => {
      if (link.dials === dials) this.#open(link);
    });
  }

  #open(link: Link): void {
    if (link.state !== 'dialing') return;
    link.state = 'down';
    const from = this.#world.host(link.from);
    const to = this.#world.host(link.to);
    const [a, b] = [from.process?.node, to.process?.node];
    // A node that is down dials again when it starts.
    if (a === undefined || !this.#isWanted(link)) return;

    // If the other end cannot be reached, dial again later.
    const back = this.#link(link.to, link.from);
    const isCut = link.cuts > 0 || (back?.cuts ?? 0) > 0;
    if (b === undefined || isCut || from.isPaused || to.isPaused) {
      const isRefused = b === undefined && to.refusesConnections && !isCut && !from.isPaused;
      this.#unreached(link, isRefused ? 'refused' : 'no answer');
      return this.#dial(link, 100);
    }

    // The nodes exchange greetings, and either of them may refuse the other.
    const [hello, answer] = [a.greetingFor(link.to), b.greetingFor(link.from)];
    const there = b.admit(hello);
    const here = a.admit(answer);
    if (there.kind === 'refused' || here.kind === 'refused') {
      const why = there.kind === 'refused' ? there.why : here.kind === 'refused' ? here.why : '';
      this.#world.record({ kind: 'link', from: link.from, to: link.to, now: `refused: ${why}` });
      link.suspicion = 'none';
      if (there.kind === 'refused' && link.refusal !== why) {
        link.refusal = why;
        from.act(({ node }) => node.refused(link.to, why));
      }
      return this.#dial(link, 300);
    }

    link.state = 'open';
    link.epoch += 1;
    link.blockedUntilUs = 0;
    link.overtakesUntilUs = 0;
    link.refusal = null;
    link.suspicion = 'none';
    const folders = `${hello.folderId}>${answer.folderId}`;
    // Pre-vote requests from an earlier folder need no response.
    if (link.folders !== folders) this.#world.checker.history.record(link.from).preVotesAsked.delete(link.to);
    link.folders = folders;

    this.#world.record({ kind: 'link', from: link.from, to: link.to, now: 'open' });
    to.act(({ node }) => {
      this.#world.checker.history.record(link.to).peerFolderIds.set(link.from, hello.folderId);
      node.accepted(link.from, hello);
    });
    from.act(({ node }) => node.connected(link.to, answer));
    if (back !== undefined) this.#onIncomingOpened(back);
    this.#replayOldFrames(link);
  }

  /** The other end has connected, so it is alive and can be dialed at once. */
  #onIncomingOpened(back: Link): void {
    back.suspicion = 'none';
    this.#dial(back, 2);
  }

  /**
   * Handles a failed redial. If it was refused, the peer's process seems gone, and the node is notified
   * shortly. No answer proves nothing.
   */
  #unreached(link: Link, how: 'refused' | 'no answer'): void {
    if (link.suspicion !== 'to-be-proved' || how === 'no answer') {
      if (link.suspicion === 'to-be-proved') link.suspicion = 'none';
      return;
    }
    link.suspicion = 'confirmed';
    const host = this.#world.host(link.from);
    const { process } = host;
    this.#world.in(link.fate.between(1 * MS, 8 * MS), () => {
      if (link.suspicion !== 'confirmed' || host.process !== process) return;
      link.suspicion = 'none';
      this.#world.record({ kind: 'link', from: link.from, to: link.to, now: 'its process seems to be gone' });
      host.act(({ node }) => {
        this.#world.checker.history.record(host.id).reportedGone.add(link.to);
        node.unreachable(link.to);
      });
    });
  }

  #close(link: Link, why: string): void {
    const wasOpen = link.state === 'open';
    link.state = 'down';
    link.epoch += 1;
    if (wasOpen) {
      this.#world.record({ kind: 'link', from: link.from, to: link.to, now: why });
      this.#world.host(link.from).act(({ node }) => node.disconnected(link.to, why));
      if (link.suspicion === 'none') link.suspicion = 'to-be-proved';
      const back = this.#link(link.to, link.from);
      if (back !== undefined) this.#onIncomingClosed(back);
    }
    this.#dial(link, wasOpen ? 2 : 50);
  }

  /** The incoming connection from this link's other end has closed. */
  #onIncomingClosed(back: Link): void {
    if (back.state === 'open') return;
    if (!this.#isWanted(back)) return this.#drop(back);
    if (back.suspicion === 'none') back.suspicion = 'to-be-proved';
    this.#dial(back, 2);
  }

  #send(host: NodeHost, to: NodeId, sent: Uint8Array): void {
    const link = this.#link(host.id, to);
    if (link === undefined || link.state !== 'open') return;

    // Copy the bytes as a socket would, so that the sender cannot change them in flight.
    const bytes = sent.slice();
    const core = host.process?.node.core ?? null;
    if (core !== null) this.#world.checker.observe(host, core);
    this.#frames += 1;
    const id = this.#frames;
    this.#world.record({ kind: 'frame-sent', id, from: host.id, to, bytes });
    // Election messages are rare, so they are delayed and duplicated more often.
    const faultFactor = this.#inspect(host, to, bytes) === 'rare' ? 4 : 1;
    this.#remember(link, bytes);

    // Every frame draws the same random numbers, whatever happens to it.
    const { loss, duplicate, lateDuplicate, straggler, stragglerMs, latencyMs } = this.weather;
    const { fate, epoch, folders } = link;
    const [isLost, again, late, straggles] = [fate.next(), fate.next(), fate.next(), fate.next()];
    const travelUs = 50 + fate.below(latencyMs * MS);
    const extraUs = fate.below(Math.max(1, stragglerMs) * MS);
    const lateUs = fate.skewed(4_000 * MS);

    // The frame waits behind a long one, is lost, is delayed past later ones, or arrives in order.
    const { nowUs } = this.#world;
    if (nowUs < link.overtakesUntilUs && mayOvertake(bytes)) {
      this.#world.checker.census.counts.overtakingFrames += 1;
      this.#world.in(travelUs, () => this.#arrive(link, id, bytes, epoch, folders));
    }
    if (nowUs < link.blockedUntilUs)
      this.#world.at(link.blockedUntilUs, () => this.#arrive(link, id, bytes, epoch, folders));
    else if (isLost < loss) this.#world.record({ kind: 'frame-lost', id, from: host.id, to, why: 'lost' });
    else if (straggles < straggler * faultFactor)
      this.#world.in(travelUs + extraUs, () => this.#arrive(link, id, bytes, epoch, folders));
    else {
      link.lastArrivalUs = Math.max(link.lastArrivalUs, this.#world.nowUs + travelUs);
      this.#world.at(link.lastArrivalUs, () => this.#arrive(link, id, bytes, epoch, folders));
    }

    // Duplicates come on top of that. A late one may arrive on a later connection.
    if (again < duplicate * faultFactor)
      this.#world.in(travelUs + extraUs + 1, () => this.#arrive(link, id, bytes, epoch, folders));
    if (late < lateDuplicate * faultFactor)
      this.#world.in(travelUs + lateUs, () => this.#arrive(link, id, bytes, null, folders));
  }

  /** Replays frames of earlier connections on this one, even if the sender has restarted since. */
  #replayOldFrames(link: Link): void {
    const { ghosts, remembered } = link;
    for (const { bytes, folders } of remembered) {
      if (!ghosts.chance(this.weather.ghosts)) continue;
      this.#frames += 1;
      const id = this.#frames;
      this.#world.in(ghosts.below(GHOSTS_WITHIN_MS * MS), () => this.#arrive(link, id, bytes, null, folders));
    }
  }

  #remember({ ghosts, remembered, folders }: Link, bytes: Uint8Array): void {
    if (this.weather.ghosts === 0) return;
    if (remembered.length < REMEMBERED) remembered.push({ bytes, folders });
    else if (ghosts.chance(0.1)) remembered[ghosts.below(REMEMBERED)] = { bytes, folders };
  }

  /**
   * Delivers a frame. `epoch` is the connection that it was sent on; null allows any. A frame is never
   * delivered if either end has a new folder, because readmission relies on that.
   */
  #arrive(link: Link, id: number, bytes: Uint8Array, epoch: number | null, folders: string): void {
    const { from, to } = link;
    const host = this.#world.host(to);
    const isOther = (epoch !== null && link.epoch !== epoch) || link.folders !== folders;
    const gone = link.state !== 'open' || isOther || host.process === null;
    if (link.cuts > 0 || gone) {
      this.#world.record({
        kind: 'frame-lost',
        id,
        from,
        to,
        why: gone ? 'its connection is gone' : 'cut off',
      });
      return;
    }
    host.act(({ node, checks }) => {
      this.#world.record({ kind: 'frame-arrived', id, from, to, bytes });
      const frame = this.#decoded.get(bytes);
      if (frame?.kind === 'refusal') checks.resends.onRefusal();
      else if (frame !== undefined && !host.health.isForeign) this.#onProgressFrame(to, from, frame);
      node.received(from, [bytes]);
    });
  }

  #onProgressFrame(to: NodeId, from: NodeId, frame: Frame): void {
    this.#world.checker.history.frameReceived(to, from, frame);
    if (frame.kind !== 'snapshot-progress') return;
    const { received, file } = frame.progress;
    if (received > 0 && received < file.bytes) this.#world.host(from).triggerCrash('snapshot-half-way');
  }

  /**
   * Shows an outgoing frame to observers and invariants, and triggers the crashes that wait for it. Returns
   * `rare` for the frames that are to be delayed and duplicated more often.
   */
  #inspect(host: NodeHost, to: NodeId, bytes: Uint8Array): 'rare' | 'common' {
    const frame = decodeFrame(bytes, ALL_FORMATS);
    for (const observer of this.observers) observer(host.id, to, frame);
    host.process?.checks.onFrameSent(to, frame);
    if (frame.kind === 'raft' && !host.health.isForeign) {
      const { message } = frame;
      this.#world.checker.history.sent(host.id, to, message);
      if (message.kind === 'request-vote' || message.kind === 'request-vote-response')
        host.triggerCrash('vote-sent');
    }
    host.triggerCrash('frame-sent');
    if (frame.kind === 'snapshot-chunk') {
      if (!host.health.isForeign) this.#world.checker.history.frameSent(host.id, to, frame);
      host.triggerCrash('snapshot-sent');
      const { offset, bytes: part, file } = frame.chunk;
      // The last chunk makes the follower install the snapshot, and a duplicate must not do so again.
      if (offset + part.length === file.bytes) return 'rare';
    }
    if (frame.kind === 'snapshot-progress') {
      this.#decoded.set(bytes, frame);
      host.triggerCrash('snapshot-arrives');
    }
    if (frame.kind === 'refusal') this.#decoded.set(bytes, frame);
    if (frame.kind !== 'raft') return 'common';
    switch (frame.message.kind) {
      case 'pre-vote':
      case 'pre-vote-response':
      case 'request-vote':
      case 'request-vote-response':
      case 'timeout-now':
        return 'rare';
      default:
        return 'common';
    }
  }
}

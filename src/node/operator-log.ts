import type { Logger } from 'pino';
import type { NodeId } from '../base/ordered-log.ts';
import type { DiskAlarm } from '../raft/runtime/raft-folder.ts';
import type { Problem, Reporter } from '../transport/pipe/rate-limits.ts';
import type { PeerLinkEvent } from '../transport/peers/peer-links.ts';
import type { RaftEvent } from '../raft/driver/node-status.ts';
import type { Doubt } from '../raft/storage/folder-identity.ts';
import type { RecoveredLog } from '../raft/storage/stores.ts';
import { echo } from '../chat/text/visible-text.ts';

const CLIENTS: Readonly<Record<Problem, string>> = {
  crowded:
    'the connection limit is reached, so some clients are refused (limits.connections, limits.connectionsPerAddress). To see where they connect from: ss -tn',
  'slow-readers':
    'too much output is buffered for slow clients, so the slowest are being disconnected. Their messages are kept',
  'wrong-password':
    'more than 100 wrong passwords in two minutes: someone may be guessing. To see where clients connect from: ss -tn',
};

const CLIENTS_AGAIN: Readonly<Record<Problem, string>> = {
  crowded: 'connections are below the limit again',
  'slow-readers': 'buffered output for clients is back to normal',
  'wrong-password': 'the rate of wrong passwords is back to normal',
};

const NO_SECRET =
  'the cluster is reachable from other machines but has no secret. Anyone who reaches a peer port can pose as a node and read everything, and admin commands through a proxy are refused. To fix this, run npx --no conclave secret new';

const MAX_PROXIES = 4;

/** What an operator should look at, for the log when it begins and ends and for the status in between. */
export class Alarms {
  readonly #logger: Logger;
  readonly #standing = new Map<string, string>();
  readonly #proxies = new Set<string>();
  #isProxied = false;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  get list(): readonly string[] {
    return [...this.#standing.values()];
  }

  disk({ about, state, message }: DiskAlarm): void {
    const key = about === 'log' ? 'disk' : about;
    if (state === 'begun') this.#raise(key, message);
    else this.#clear(key, message);
  }

  /** Why the history file cannot be written; null if it can. */
  history(problem: string | null): void {
    if (problem === null) this.#clear('history', 'the history file can be written again');
    else this.#raise('history', problem);
  }

  /** To be called now and then, with whether clients have this problem. */
  clients(has: (problem: Problem) => boolean): void {
    for (const problem of ['crowded', 'slow-readers', 'wrong-password'] as const) {
      if (has(problem)) this.#raise(problem, CLIENTS[problem]);
      else this.#clear(problem, CLIENTS_AGAIN[problem]);
    }
  }

  /** A peer will have nothing to do with this node. */
  refusedBy(peer: NodeId, why: string): void {
    this.#raise(`refused by ${peer}`, `${peer} refuses this node: ${why}`);
  }

  /** It has taken this node in. */
  admittedBy(peer: NodeId): void {
    this.#clear(`refused by ${peer}`, `${peer} accepts this node again`);
  }

  /** What is wrong with a file that the node reads again when it changes, or null if nothing is. */
  file(file: string, problem: string | null): void {
    if (problem === null) this.#clear(file, `${file} is valid again`);
    else this.#raise(file, problem);
  }

  /** Why the node could not restart with its file, or null if it could. */
  restart(problem: string | null): void {
    if (problem === null) this.#clear('restart', 'this node can be restarted again');
    else this.#raise('restart', problem);
  }

  /** Other proxies are trusted than before. Those that still give cause for it are told of again. */
  proxiesChanged(): void {
    for (const proxy of this.#proxies)
      this.#clear(`http-proxy ${proxy}`, `the proxy settings changed; checking ${proxy} again`);
    this.#proxies.clear();
  }

  /** The cluster has no secret. `isOpen`: the configuration says that it can be reached from other machines. */
  withoutSecret(isOpen: boolean): void {
    if (isOpen) this.#raise('no-secret', NO_SECRET);
    else if (!this.#isProxied)
      this.#clear('no-secret', 'the cluster is no longer reachable from other machines');
  }

  /** People come through a proxy, though the cluster has no secret. Lasts until the node starts with one. */
  proxiedWithoutSecret(): void {
    this.#isProxied = true;
    this.#raise('no-secret', NO_SECRET);
  }

  /** All who come through this HTTP proxy count as one address. `why`: the end of a sentence that begins with the proxy. */
  httpProxy(proxy: string, why: string): void {
    // Any client can pretend to be a proxy.
    if (this.#proxies.size >= MAX_PROXIES) return;
    this.#proxies.add(proxy);
    this.#raise(
      `http-proxy ${proxy}`,
      `all clients behind ${proxy} count as one address for limits: it ${why}`,
    );
  }

  #raise(key: string, sentence: string): void {
    if (this.#standing.get(key) === sentence) return;
    this.#standing.set(key, sentence);
    this.#logger.error({ alarm: key }, sentence);
  }

  #clear(key: string, sentence: string): void {
    if (this.#standing.delete(key)) this.#logger.info({ alarm: key }, sentence);
  }
}

/** More refused names than any cluster has nodes are strangers': they could fill the disk with warnings. */
const MAX_REFUSED = 16;

/** Writes what becomes of the connections to the other nodes as log lines, and raises an alarm while one refuses this node. */
export class PeerLog {
  readonly #logger: Logger;
  readonly #alarms: Alarms;
  /** Whom this node last refused, and why: they come again and again, and are told of once. */
  readonly #refused = new Map<NodeId, string>();
  readonly unreached: UnreachedPeers;

  constructor(logger: Logger, alarms: Alarms) {
    this.#logger = logger;
    this.#alarms = alarms;
    this.unreached = new UnreachedPeers(logger);
  }

  tell(event: PeerLinkEvent): void {
    const logger = this.#logger;
    switch (event.kind) {
      case 'connected':
        this.#alarms.admittedBy(event.peer);
        this.unreached.reached(event.peer);
        logger.info({ peer: event.peer }, `connected to ${event.peer}`);
        return;
      case 'disconnected':
        logger.info({ peer: event.peer }, `lost ${event.peer}: ${event.why}`);
        return;
      case 'gone':
        this.unreached.gone(event.peer);
        logger.info({ peer: event.peer }, `${event.peer} seems to have died: its port refuses connections`);
        return;
      case 'unreachable':
        this.unreached.failed(event.peer, event.at, event.why);
        return;
      case 'refused-by':
        this.#alarms.refusedBy(event.peer, event.why);
        return;
      case 'refused':
        this.#tellRefused(event.peer, event.why);
        return;
      case 'accepted':
        this.#refused.delete(event.peer);
        this.unreached.cameIn(event.peer);
        logger.debug({ peer: event.peer }, `accepted a connection from ${event.peer}`);
        return;
      case 'closed-incoming':
        logger.debug(
          { peer: event.peer, remote: event.remote },
          `closed an incoming peer connection: ${event.why}`,
        );
        return;
      case 'queue-full':
        logger.warn(
          { peer: event.peer },
          `the send queue for ${event.peer} is full; dropping frames until it drains`,
        );
        return;
      default:
        event satisfies never;
    }
  }

  #tellRefused(peer: NodeId, why: string): void {
    const isKnown = this.#refused.get(peer) === why;
    const hasPlace = this.#refused.has(peer) || this.#refused.size < MAX_REFUSED;
    if (hasPlace) this.#refused.set(peer, why);
    this.#logger[isKnown || !hasPlace ? 'debug' : 'warn']({ peer }, `refused ${peer}: ${why}`);
  }
}

/** How long a peer may be unreachable before it is logged. A restart takes less. */
const TOLD_AFTER_MS = 5_000;

/** A node that could not be reached, until the log mentions it. */
interface Tried {
  /** What came of connecting to each address. */
  readonly places: Map<string, string>;
  isTold: boolean;
  readonly timer: NodeJS.Timeout;
}

/** The nodes that this one tries to connect to and does not reach: where it looks for them, and what it meets there. */
export class UnreachedPeers {
  readonly #logger: Logger;
  readonly #tried = new Map<NodeId, Tried>();
  /** Those that have connected to this node since they were last found to be gone. */
  readonly #cameIn = new Set<NodeId>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Those that were tried for some seconds. */
  get list(): readonly { readonly node: NodeId; readonly why: string }[] {
    return [...this.#tried].flatMap(([node, { isTold, places }]) =>
      isTold ? [{ node, why: this.#words(node, places) }] : [],
    );
  }

  failed(peer: NodeId, at: string, why: string): void {
    const tried = this.#tried.get(peer) ?? this.#begin(peer);
    tried.places.set(at, why);
  }

  reached(peer: NodeId): void {
    clearTimeout(this.#tried.get(peer)?.timer);
    this.#tried.delete(peer);
  }

  cameIn(peer: NodeId): void {
    this.#cameIn.add(peer);
  }

  /** Its process has ended: that was said, and it is looked for where it was. */
  gone(peer: NodeId): void {
    this.#cameIn.delete(peer);
  }

  #begin(peer: NodeId): Tried {
    const timer = setTimeout(() => this.#tell(peer), TOLD_AFTER_MS);
    timer.unref();
    const tried: Tried = { places: new Map(), isTold: false, timer };
    this.#tried.set(peer, tried);
    return tried;
  }

  #tell(peer: NodeId): void {
    const tried = this.#tried.get(peer);
    if (tried === undefined) return;
    tried.isTold = true;
    this.#logger.info({ peer }, this.#words(peer, tried.places));
  }

  #words(peer: NodeId, places: ReadonlyMap<string, string>): string {
    const tries = [...places].map(([at, why]) => `${at} (${why})`).join(' or ');
    const but = this.#cameIn.has(peer)
      ? `, although ${peer} has connected to this node. Compare the peer address of ${peer} in both configurations`
      : '';
    return `cannot reach ${peer} at ${tries}${but}`;
  }
}

/** What these tell of is in the log of the cluster, which a node reads again when it starts. */
const IN_THE_LOG: ReadonlySet<RaftEvent['kind']> = new Set([
  'version-raised',
  'member-added',
  'member-promoted',
  'member-removed',
]);

/** So many looks without a leader are more than an election. */
const LOOKS = 5;

/** Writes into the log what a node's Raft does, and leaves out what was news before the node started. */
export class RaftLogLines {
  readonly #self: NodeId;
  readonly #logger: Logger;
  #log: 'being-read' | 'read' = 'being-read';
  #looksWithoutLeader = 0;

  constructor(self: NodeId, logger: Logger) {
    this.#self = self;
    this.#logger = logger;
  }

  tell(event: RaftEvent): void {
    // The log gives a process its incarnation: what comes after that is new.
    if (event.kind === 'incarnation-began') this.#log = 'read';
    if (this.#log === 'being-read' && IN_THE_LOG.has(event.kind)) return;
    // Its own full disk has raised an alarm.
    if (event.kind === 'disk-room' && event.node === this.#self) return;
    logRaftEvent(this.#logger, event);
  }

  /** To be called about once a second, while the node takes part in a cluster. */
  look(leader: string | null): void {
    this.#looksWithoutLeader = leader === null ? this.#looksWithoutLeader + 1 : 0;
    if (this.#looksWithoutLeader === LOOKS)
      this.#logger.warn(
        'no leader for several seconds: too few nodes can reach each other, so messages are not accepted. To see which are missing: npx --no conclave status',
      );
  }
}

/** Says what was wrong with the folder: a torn tail, as a crash leaves it, or something that its log cannot vouch for. */
export function logRecovered(
  logger: Logger,
  { recovered: { tornTail }, doubt }: { readonly recovered: RecoveredLog; readonly doubt: Doubt | null },
): void {
  if (tornTail !== null) {
    const { file, offset, bytes } = tornTail;
    logger.warn(
      { file, offset, bytes },
      `truncated a torn tail of ${bytes} bytes from the log. The process died during that write, so it was never acknowledged`,
    );
  }
  if (doubt !== null) {
    const { kind, file, offset, what } = doubt;
    logger.error({ doubt: kind, file, offset }, what);
  }
}

/** Writes what a node's Raft does as log lines: what an operator wants to read at `info`, the rest below. */
function logRaftEvent(logger: Logger, event: RaftEvent): void {
  switch (event.kind) {
    case 'role-changed': {
      const { role, term, leader, reason } = event;
      // A leader and a new leader are news; a campaign that came to nothing is not.
      const level = role === 'leader' || leader !== null || reason === 'quorum-lost' ? 'info' : 'debug';
      logger[level]({ role, term, leader, reason }, roleSentence(event));
      return;
    }
    case 'cluster-founded':
      logger.info({ cluster: event.clusterId, by: event.by }, 'the cluster has started');
      return;
    case 'waiting':
      logger.info(`waiting for ${event.for}`);
      return;
    case 'recovering':
      logger.warn(`recovering: ${event.why}`);
      return;
    case 'readmitted':
      logger.info('this node has caught up and is now a voter');
      return;
    case 'member-added':
      logger.info({ member: event.node }, `${event.node} joined the cluster`);
      return;
    case 'member-promoted':
      logger.info({ member: event.node }, `${event.node} has caught up and is now a voter`);
      return;
    case 'member-removed':
      logger.info({ member: event.node }, `${event.node} is no longer in the cluster`);
      return;
    case 'member-lags':
      logger.warn(
        { member: event.node },
        `${event.node} is lagging, and stays a learner until it catches up`,
      );
      return;
    case 'twins-seen':
      logger.error({ of: event.node }, event.what);
      return;
    case 'snapshot-taken':
      logger.info(sizeOf(event), `took a snapshot at ${event.index}`);
      return;
    case 'snapshot-sent':
      logger.info({ to: event.to, ...sizeOf(event) }, `sent the snapshot at ${event.index} to ${event.to}`);
      return;
    case 'snapshot-installed':
      logger.info(sizeOf(event), `loaded a snapshot at ${event.index}`);
      return;
    case 'snapshot-damaged':
      logger.error({ index: event.index }, `${event.why}; a new one is being taken`);
      return;
    case 'log-damaged':
      logger.error(
        { index: event.index },
        `a log entry at or before index ${event.index} cannot be read; sending a snapshot to the node that needs it`,
      );
      return;
    case 'snapshot-failed':
      logger.warn(`a snapshot failed, and will be tried again: ${event.why}`);
      return;
    case 'version-raised': {
      const { writes, behaviour } = event;
      logger.info({ writes, behaviour }, `the cluster now uses data format ${writes}`);
      return;
    }
    case 'disk-room':
      logger[event.room === 'short' ? 'warn' : 'info'](
        { of: event.node },
        event.room === 'short'
          ? `the disk of ${event.node} is full`
          : `the disk of ${event.node} has free space again`,
      );
      return;
    case 'peer-connected':
    case 'peer-disconnected':
      // The peer links tell these themselves, with more detail.
      return;
    case 'bad-frame':
      logger.warn({ from: event.from }, `dropped an unreadable frame: ${event.why}`);
      return;
    case 'incarnation-began':
      logger.debug({ incarnation: event.incarnation }, 'this process is registered in the log');
      return;
    case 'incarnation-ended':
      // Told again for every one in the log whenever a node starts: the leader's warning of silence is the news.
      logger.debug(
        { of: event.node, incarnation: event.incarnation },
        `the client sessions on ${event.node} have ended`,
      );
      return;
    case 'node-silent':
      logger.warn(
        { of: event.node },
        `${event.node} has been silent for too long; ending its client sessions`,
      );
      return;
    case 'membership-changed':
    case 'standing-changed':
      // Told in words above, once they hold.
      return;
    case 'sent':
    case 'received':
    case 'persist':
    case 'commit':
      // Every message and every write: for tests and traces, far too much for a log.
      return;
    case 'persisted':
      logger.trace({ entries: event.entries, tookMs: event.tookMs }, 'durable');
      return;
    case 'applied':
      logger.trace({ from: event.from, to: event.to }, 'applied');
      return;
    default:
      event satisfies never;
  }
}

function sizeOf({ bytes, tookMs }: { readonly bytes: number; readonly tookMs: number }) {
  return { bytes, tookMs: Math.round(tookMs) };
}

function roleSentence({ role, term, leader, reason }: Extract<RaftEvent, { kind: 'role-changed' }>): string {
  if (role === 'leader') return `elected leader in term ${term}`;
  if (reason === 'quorum-lost') return `stepped down in term ${term}: no contact with a majority`;
  if (role === 'follower' && leader !== null) return `following ${leader} in term ${term}`;
  return `${role} in term ${term}: ${reason.replaceAll('-', ' ')}`;
}

/** Writes what strangers do, a line each, with fields that a program which bans addresses can go by: `event` and `address`. */
export const reportTo =
  (logger: Logger): Reporter =>
  (report, unwritten) => {
    const more = unwritten === 0 ? {} : { unwritten };
    switch (report.kind) {
      case 'login-failed': {
        const { kind: event, address, failures } = report;
        const account = report.account === null ? null : echo(report.account);
        logger.warn(
          { event, address, account, failures, ...more },
          `a login as ${account ?? 'an unknown account'} from ${address} failed`,
        );
        return;
      }
      case 'connection-refused': {
        const { kind: event, address, why } = report;
        logger.warn({ event, address, ...more }, `a connection from ${address} was refused: ${why}`);
        return;
      }
      default:
        report satisfies never;
    }
  };

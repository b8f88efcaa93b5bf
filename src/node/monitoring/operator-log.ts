/*
 * What a node logs for its operator. Its parts, in order:
 * - `Alarms` holds the active warnings, which also appear in `/status`.
 * - `PeerLog` and `UnreachedPeers` report on the connections to other nodes.
 * - `RaftLogLines` and `logRecovered` turn Raft's events, and what was found on disk at startup, into log
 *   lines.
 */

import type { Logger } from 'pino';
import { joinWithAnd } from '../../base/join-with-and.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import { DAY_MS } from '../../base/units.ts';
import type { DiskAlarm } from '../../raft/runtime/raft-folder.ts';
import type { Problem } from '../../transport/pipe/abuse-limits.ts';
import type { PeerLinkEvent } from '../../transport/peers/peer-links.ts';
import type { RaftEvent } from '../../raft/driver/node-status.ts';
import type { Doubt } from '../../raft/storage/folder-identity.ts';
import type { RecoveredLog } from '../../raft/storage/stores.ts';

/** The warning for each problem with clients. `strangers` is the configuration's section for abuse limits. */
const CLIENT_WARNINGS: Readonly<Record<Problem, string>> = {
  crowded:
    'the connection limit is reached, so some clients are refused (limits.connections, limits.connectionsPerAddress). To see where they connect from: ss -tn',
  'slow-readers':
    'too much output is buffered for slow clients, so the slowest are being disconnected. Their messages are kept',
  'no-proxy-header':
    'clients from an address in strangers.trustedProxies are refused, because they send no PROXY header. List only proxies that use the PROXY protocol there. HTTP proxies belong in strangers.httpProxies',
  'wrong-password':
    'more than 100 wrong passwords in two minutes: someone may be guessing. To see where clients connect from: ss -tn',
};

const CLIENT_RECOVERIES: Readonly<Record<Problem, string>> = {
  crowded: 'connections are below the limit again',
  'slow-readers': 'buffered output for clients is back to normal',
  'no-proxy-header': 'no more clients are refused for a missing PROXY header',
  'wrong-password': 'the rate of wrong passwords is back to normal',
};

const DISK_HANGS =
  'the disk hangs: a write has waited for five seconds, so this node counts as down. Check the disk and dmesg; the node resumes automatically';

/** The most HTTP proxies that are warned about. */
const MAX_PROXIES = 4;
/** The most senders of refused unencrypted requests that a warning names. */
const MAX_PLAIN_SENDERS = 8;

/**
 * The active warnings for the operator. Each is logged when it begins and ends, and listed in the status in
 * between. Each method raises or clears the warning about one subject.
 */
export class Alarms {
  readonly #logger: Logger;
  /** The text of each active warning, by a key for its subject. */
  readonly #active = new Map<string, string>();
  /** The files that have a warning from `setFileAlarm`. */
  readonly #faultyFiles = new Set<string>();
  readonly #reportedProxies = new Set<string>();
  /** The senders of refused unencrypted requests, each with the timer that forgets it. */
  readonly #plainSenders = new Map<string, NodeJS.Timeout>();
  /** The names of the settings that have a warning from `setIgnoredAlarms`. */
  #ignoredSettings: readonly string[] = [];

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  get list(): readonly string[] {
    return [...this.#active.values()];
  }

  /** Whether there is a warning against a restart, or about a file that a start reads. */
  get isRestartInDoubt(): boolean {
    return this.#faultyFiles.size > 0 || this.#active.has('restart');
  }

  /** Raises or clears a warning about the disk or the data folder. */
  setDiskAlarm({ about: subject, state, message }: DiskAlarm): void {
    const key = subject === 'log' ? 'disk' : subject;
    if (state === 'begun') this.#raise(key, message);
    else this.#clear(key, message);
  }

  /** Raises or clears the warning about a disk that hangs. */
  setStallAlarm(state: 'begun' | 'over'): void {
    if (state === 'begun') this.#raise('disk-stalled', DISK_HANGS);
    else this.#clear('disk-stalled', 'the disk responds again');
  }

  /** Sets the reason why the history file cannot be written. Null clears it. */
  setHistoryAlarm(problem: string | null): void {
    if (problem === null) this.#clear('history', 'the history file can be written again');
    else this.#raise('history', problem);
  }

  /** Sets the problem with the cluster's certificate, or with saving it. Null clears it. */
  setCertificateAlarm(subject: 'certificate' | 'certificate file', problem: string | null): void {
    if (problem === null) this.#clear(subject, `the warning about the ${subject} no longer applies`);
    else this.#raise(subject, problem);
  }

  /** Updates the warnings about clients. Call it periodically. */
  setClientAlarms(hasProblem: (problem: Problem) => boolean): void {
    for (const problem of Object.keys(CLIENT_WARNINGS) as Problem[]) {
      if (hasProblem(problem)) this.#raise(problem, CLIENT_WARNINGS[problem]);
      else this.#clear(problem, CLIENT_RECOVERIES[problem]);
    }
  }

  /** A peer refuses this node's connections. */
  refusedBy(peer: NodeId, why: string): void {
    this.#raise(`refused by ${peer}`, `${peer} refuses this node: ${why}`);
  }

  /** A peer has accepted this node's connection. */
  admittedBy(peer: NodeId): void {
    this.#clear(`refused by ${peer}`, `${peer} accepts this node again`);
  }

  /** Sets the problem with a file that the node reloads on change. Null clears it. */
  setFileAlarm(file: string, problem: string | null): void {
    if (problem === null) {
      this.#faultyFiles.delete(file);
      this.#clear(file, `${file} is valid again`);
    } else {
      this.#faultyFiles.add(file);
      this.#raise(file, problem);
    }
  }

  /** Sets the reason why the node could not restart with its current files. Null clears it. */
  setRestartAlarm(problem: string | null): void {
    if (problem === null) this.#clear('restart', 'this node can be restarted again');
    else this.#raise('restart', problem);
  }

  /**
   * Sets the warnings about edits of the configuration file that have no effect, by the name of the setting.
   */
  setIgnoredAlarms(warnings: ReadonlyMap<string, string>): void {
    for (const name of this.#ignoredSettings.filter((previous) => !warnings.has(previous)))
      this.#clear(`setting ${name}`, `${name} in the file no longer differs, or has been superseded`);
    for (const [name, warning] of warnings) this.#raise(`setting ${name}`, warning);
    this.#ignoredSettings = [...warnings.keys()];
  }

  /**
   * Clears the proxy warnings after the trusted proxies changed. Those that still apply will be raised again.
   */
  proxiesChanged(): void {
    for (const proxy of this.#reportedProxies)
      this.#clear(`http-proxy ${proxy}`, `the proxy settings changed; checking ${proxy} again`);
    this.#reportedProxies.clear();

    for (const timer of this.#plainSenders.values()) clearTimeout(timer);
    this.#plainSenders.clear();
    this.#clear('plain-http', 'the proxy settings changed; checking unencrypted requests again');
  }

  /**
   * Warns for a day that the `http` port has refused this IP address. Only a change of the senders is logged.
   * The warning has no path, because that of a webhook is its secret.
   */
  plainRequestRefused(address: string): void {
    const senders = this.#plainSenders;
    const sender = senders.has(address) || senders.size < MAX_PLAIN_SENDERS ? address : 'other addresses';

    const forget = (): void => {
      senders.delete(sender);
      this.#updatePlainAlarm();
    };
    clearTimeout(senders.get(sender));
    senders.set(sender, setTimeout(forget, DAY_MS).unref());
    this.#updatePlainAlarm();
  }

  #updatePlainAlarm(): void {
    const senders = [...this.#plainSenders.keys()];
    if (senders.length === 0)
      return this.#clear('plain-http', 'no unencrypted request was refused for a day');

    this.#raise(
      'plain-http',
      `the http port refused unencrypted requests from ${joinWithAnd(senders)} in the last 24 hours, so posts of webhooks may be lost. Give each sender the HTTPS URL, or list your proxy in strangers.httpProxies`,
    );
  }

  /**
   * Warns that all clients of an HTTP proxy count as one address. `why` completes a sentence whose subject is
   * the proxy.
   */
  httpProxy(proxy: string, why: string): void {
    // Limit these warnings, because any client can pretend to be a proxy.
    if (this.#reportedProxies.size >= MAX_PROXIES) return;
    this.#reportedProxies.add(proxy);
    this.#raise(
      `http-proxy ${proxy}`,
      `all clients behind ${proxy} count as one address for limits: it ${why}`,
    );
  }

  #raise(key: string, sentence: string): void {
    if (this.#active.get(key) === sentence) return;
    this.#active.set(key, sentence);
    this.#logger.error({ alarm: key }, sentence);
  }

  #clear(key: string, sentence: string): void {
    if (this.#active.delete(key)) this.#logger.info({ alarm: key }, sentence);
  }
}

/**
 * How many refused peers are tracked. No cluster is this large, so further names are not real peers, and
 * warnings about them could fill the disk.
 */
const MAX_REFUSED = 16;

/** Logs the events of peer connections, and raises a warning while a peer refuses this node. */
export class PeerLog {
  readonly #logger: Logger;
  readonly #alarms: Alarms;
  /** The last reason for refusing each peer. Peers retry, so each reason is warned about only once. */
  readonly #lastRefusals = new Map<NodeId, string>();
  readonly unreached: UnreachedPeers;

  constructor(logger: Logger, alarms: Alarms) {
    this.#logger = logger;
    this.#alarms = alarms;
    this.unreached = new UnreachedPeers(logger);
  }

  onEvent(event: PeerLinkEvent): void {
    const logger = this.#logger;
    switch (event.kind) {
      case 'connected':
        this.#alarms.admittedBy(event.peer);
        this.unreached.reached(event.peer);
        logger.info({ peer: event.peer }, `connected to ${event.peer}`);
        return;
      case 'disconnected':
        this.unreached.lost(event.peer);
        logger.info({ peer: event.peer }, `lost ${event.peer}: ${event.why}`);
        return;
      case 'gone':
        this.unreached.lost(event.peer);
        logger.info({ peer: event.peer }, `${event.peer} seems to have died: its port refuses connections`);
        return;
      case 'unreachable':
        this.unreached.failed(event.peer, event.at, event.why);
        return;
      case 'refused-by':
        this.#alarms.refusedBy(event.peer, event.why);
        return;
      case 'refused':
        this.#logRefused(event.peer, event.why);
        return;
      case 'accepted':
        this.#lastRefusals.delete(event.peer);
        this.unreached.onIncoming(event.peer);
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

  #logRefused(peer: NodeId, why: string): void {
    const isRepeated = this.#lastRefusals.get(peer) === why;
    const isTracked = this.#lastRefusals.has(peer) || this.#lastRefusals.size < MAX_REFUSED;
    if (isTracked) this.#lastRefusals.set(peer, why);

    const level = isTracked && !isRepeated ? 'warn' : 'debug';
    this.#logger[level]({ peer }, `refused ${peer}: ${why}`);
  }
}

/** How long a peer may be unreachable before it is logged. A restart takes less. */
const LOG_AFTER_MS = 5_000;

/** The failed attempts to reach one node. */
interface FailedAttempts {
  /** The last error for each address. */
  readonly errorsByAddress: Map<string, string>;
  isLogged: boolean;
  readonly timer: NodeJS.Timeout;
}

/** Tracks the peers that this node cannot reach, with the addresses tried and their errors. */
export class UnreachedPeers {
  readonly #logger: Logger;
  readonly #attempts = new Map<NodeId, FailedAttempts>();
  /**
   * Peers that have connected to this node since they were last lost. Such a peer is running, so if this node
   * cannot reach it, the address is probably wrong.
   */
  readonly #connectedInbound = new Set<NodeId>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** The peers that have been unreachable for several seconds. */
  get list(): readonly { readonly node: NodeId; readonly why: string }[] {
    return [...this.#attempts].flatMap(([node, { isLogged, errorsByAddress }]) =>
      isLogged ? [{ node, why: this.#describe(node, errorsByAddress) }] : [],
    );
  }

  failed(peer: NodeId, address: string, why: string): void {
    const attempts = this.#attempts.get(peer) ?? this.#begin(peer);
    attempts.errorsByAddress.set(address, why);
  }

  reached(peer: NodeId): void {
    clearTimeout(this.#attempts.get(peer)?.timer);
    this.#attempts.delete(peer);
  }

  onIncoming(peer: NodeId): void {
    this.#connectedInbound.add(peer);
  }

  /**
   * Records that a peer's process has ended, or that the link to it broke, which is the only sign of a power
   * cut. Its earlier connection to this node then no longer shows that it is running.
   */
  lost(peer: NodeId): void {
    this.#connectedInbound.delete(peer);
  }

  #begin(peer: NodeId): FailedAttempts {
    const timer = setTimeout(() => this.#report(peer), LOG_AFTER_MS);
    timer.unref();
    const attempts: FailedAttempts = { errorsByAddress: new Map(), isLogged: false, timer };
    this.#attempts.set(peer, attempts);
    return attempts;
  }

  #report(peer: NodeId): void {
    const attempts = this.#attempts.get(peer);
    if (attempts === undefined) return;
    attempts.isLogged = true;
    this.#logger.info({ peer }, this.#describe(peer, attempts.errorsByAddress));
  }

  #describe(peer: NodeId, errorsByAddress: ReadonlyMap<string, string>): string {
    const attemptsText = [...errorsByAddress].map(([address, why]) => `${address} (${why})`).join(' or ');
    const hint = this.#connectedInbound.has(peer)
      ? `, although ${peer} has connected to this node. Compare the peer address of ${peer} in both configurations`
      : '';
    return `cannot reach ${peer} at ${attemptsText}${hint}`;
  }
}

/** Events that come from the Raft log, and so recur when a node replays it at startup. */
const REPLAYED_EVENTS: ReadonlySet<RaftEvent['kind']> = new Set([
  'version-raised',
  'member-added',
  'member-promoted',
  'member-removed',
]);

/** The number of polls without a leader that triggers a warning. It is longer than an election. */
const NO_LEADER_POLLS = 5;

/** Logs a node's Raft events, except those replayed from before it started. */
export class RaftLogLines {
  readonly #self: NodeId;
  readonly #logger: Logger;
  /** Whether the node is still replaying the entries from before its start. */
  #isReplaying = true;
  #pollsWithoutLeader = 0;

  constructor(self: NodeId, logger: Logger) {
    this.#self = self;
    this.#logger = logger;
  }

  onEvent(event: RaftEvent): void {
    // An incarnation is one run of a node, as recorded in the log. Entries after this run's record are new.
    if (event.kind === 'incarnation-began') this.#isReplaying = false;
    if (this.#isReplaying && REPLAYED_EVENTS.has(event.kind)) return;

    // This node's own full disk already has a warning.
    if (event.kind === 'disk-room' && event.node === this.#self) return;
    logRaftEvent(this.#logger, event);
  }

  /** Call this about once a second while the node takes part in a cluster. */
  checkLeader(leader: string | null): void {
    this.#pollsWithoutLeader = leader === null ? this.#pollsWithoutLeader + 1 : 0;
    if (this.#pollsWithoutLeader === NO_LEADER_POLLS)
      this.#logger.warn(
        'no leader for several seconds: too few nodes can reach each other, so messages are not accepted. To see which are missing: npx --no conclave status',
      );
  }
}

/**
 * Logs what recovery found in the data folder: a torn tail from a crash, or a `doubt`, which is evidence that
 * the folder may have lost data.
 */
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
    const { kind, file, offset, what: message } = doubt;
    logger.error({ doubt: kind, file, offset }, message);
  }
}

/** Logs one Raft event, at `info` or above if it matters to an operator. */
function logRaftEvent(logger: Logger, event: RaftEvent): void {
  switch (event.kind) {
    // Leadership, and this node's start.
    case 'role-changed': {
      const { role, term, leader, reason } = event;
      // A change of leader matters to operators, but a failed campaign does not.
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

    // Members.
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
    // "Twins" are two processes that run under the same node ID. `what` describes them.
    case 'twins-seen':
      logger.error({ of: event.node }, event.what);
      return;

    // Storage.
    case 'snapshot-taken':
      logger.info(snapshotFields(event), `took a snapshot at ${event.index}`);
      return;
    case 'snapshot-sent':
      logger.info(
        { to: event.to, ...snapshotFields(event) },
        `sent the snapshot at ${event.index} to ${event.to}`,
      );
      return;
    case 'snapshot-installed':
      logger.info(snapshotFields(event), `loaded a snapshot at ${event.index}`);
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
    // A node's free disk space ("room") has run out (`short`), or is back.
    case 'disk-room':
      if (event.room === 'short') logger.warn({ of: event.node }, `the disk of ${event.node} is full`);
      else logger.info({ of: event.node }, `the disk of ${event.node} has free space again`);
      return;

    // Connections, and the runs of the nodes' processes (incarnations).
    case 'peer-connected':
    case 'peer-disconnected':
      // `PeerLog` logs these, with more detail.
      return;
    case 'bad-frame':
      logger.warn({ from: event.from }, `dropped an unreadable frame: ${event.why}`);
      return;
    case 'incarnation-began':
      logger.debug({ incarnation: event.incarnation }, 'this process is registered in the log');
      return;
    case 'incarnation-ended':
      // Only `debug`, because every start replays this for each past incarnation. The leader's `node-silent`
      // warning reports new ones.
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

    // Events that are not logged, or only at `trace`.
    case 'membership-changed':
    case 'standing-changed':
      // The `member-…` events report changes of membership. `recovering` and `readmitted` report changes of
      // this node's right to vote (its "standing").
      return;
    case 'sent':
    case 'received':
    case 'persist':
    case 'commit':
      // These occur for every message and write, which is too often to log. Tests and traces use them.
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

function snapshotFields({ bytes, tookMs }: { readonly bytes: number; readonly tookMs: number }) {
  return { bytes, tookMs: Math.round(tookMs) };
}

function roleSentence({ role, term, leader, reason }: Extract<RaftEvent, { kind: 'role-changed' }>): string {
  if (role === 'leader') return `elected leader in term ${term}`;
  if (reason === 'quorum-lost') return `stepped down in term ${term}: no contact with a majority`;
  if (role === 'follower' && leader !== null) return `following ${leader} in term ${term}`;
  return `${role} in term ${term}: ${reason.replaceAll('-', ' ')}`;
}

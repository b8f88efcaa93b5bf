/*
 * The Prometheus metrics of a node: how `/metrics` renders them, and then their definitions, grouped by
 * subject. `pipe` is the chat's own line protocol, which its clients speak. A line of history is a message or
 * an event.
 */

import { Counter, Gauge, Registry, type Metric } from 'prom-client';
import { MIB } from '../../base/units.ts';
import type { PipeCounts } from '../../transport/pipe/pipe-service.ts';
import type { BucketCounts, RaftCounts } from './counts.ts';
import type { DiskStatus, NodeStatus } from '../../status/node-status.ts';
import type { IrcCounts } from '../../transport/irc/irc-counts.ts';
import type { ProcessUsage } from './process-and-disk.ts';
import type { NodeMeters } from './node-meters.ts';
import { quorumOf } from '../../status/verdict.ts';

/** Renders the current values of these metrics in Prometheus' text format. */
export async function renderMetrics(
  definitions: readonly Definition[],
  inputs: MetricInputs,
): Promise<{ readonly type: string; readonly text: string }> {
  // A new registry for each scrape, so all values are from one moment and nothing is kept in between.
  const registry = new Registry();

  for (const definition of definitions) {
    const { name, help } = definition;
    const options = { name, help, registers: [registry] };
    switch (definition.kind) {
      case 'gauge':
        setUnlabelled(new Gauge<string>(options), registry, name, definition.read(inputs));
        break;
      case 'counter':
        setUnlabelled(new Counter<string>(options), registry, name, definition.read(inputs));
        break;
      case 'labelled-gauge':
        setLabelled(new Gauge<string>({ ...options, labelNames: [definition.label] }), definition, inputs);
        break;
      case 'labelled-counter':
        setLabelled(new Counter<string>({ ...options, labelNames: [definition.label] }), definition, inputs);
        break;
      case 'histogram':
        registry.registerMetric(histogramFromCounts(name, help, definition.read(inputs)));
        break;
      default:
        definition satisfies never;
    }
  }

  return { type: registry.contentType, text: await registry.metrics() };
}

/**
 * The part of a Prometheus metric that sets its value. Each metric is new and starts at 0, so `inc` sets it.
 */
interface Settable {
  inc(labels: Readonly<Record<string, string>>, value: number): void;
  inc(value: number): void;
}

function setUnlabelled(metric: Settable, registry: Registry, name: string, value: number | null): void {
  if (value === null) registry.removeSingleMetric(name);
  else metric.inc(value);
}

function setLabelled(
  metric: Settable,
  { label, read }: Extract<Definition, { label: string }>,
  inputs: MetricInputs,
): void {
  for (const [labelValue, count] of read(inputs)) metric.inc({ [label]: labelValue }, count);
}

/**
 * Wraps existing bucket counts as a histogram, because the library's histogram only accepts single
 * observations.
 */
function histogramFromCounts(name: string, help: string, { bounds, counts, sum }: BucketCounts): Metric {
  // In Prometheus, a bucket counts all values up to its bound (`le`), including those of earlier buckets.
  let cumulative = 0;
  const buckets = [...bounds, '+Inf'].map((le, bucket) => {
    cumulative += counts[bucket] ?? 0;
    return { metricName: `${name}_bucket`, labels: { le }, value: cumulative };
  });
  const values = [
    ...buckets,
    { metricName: `${name}_sum`, labels: {}, value: sum },
    { metricName: `${name}_count`, labels: {}, value: cumulative },
  ];

  const metric = { name, get: async () => ({ name, help, type: 'histogram', values }) };
  return metric as unknown as Metric;
}

/** The inputs of all metrics, gathered once per scrape. */
export interface MetricInputs {
  readonly status: NodeStatus;
  readonly raft: RaftCounts;
  readonly pipe: PipeCounts;
  readonly exceptions: { readonly count: number };
  readonly irc: IrcCounts;
  readonly passwordHashes: ReadonlyMap<string, number>;
  /** Answered HTTP requests, by `2xx` and the like. */
  readonly http: ReadonlyMap<string, number>;
  readonly disk: DiskStatus | null;
  readonly folderBytes: number | null;
  readonly process: ProcessUsage;
  readonly meters: NodeMeters;
}

interface Description {
  readonly name: string;
  readonly help: string;
}

/** One metric, and how to read it. If `read` returns null, the value is unknown and the metric is omitted. */
export type Definition =
  | (Description & {
      readonly kind: 'gauge' | 'counter';
      readonly read: (inputs: MetricInputs) => number | null;
    })
  | (Description & {
      readonly kind: 'labelled-gauge' | 'labelled-counter';
      readonly label: string;
      readonly read: (inputs: MetricInputs) => ReadonlyMap<string, number>;
    })
  | (Description & { readonly kind: 'histogram'; readonly read: (inputs: MetricInputs) => BucketCounts });

export const gauge = (
  name: string,
  help: string,
  read: (inputs: MetricInputs) => number | null,
): Definition => ({
  kind: 'gauge',
  name,
  help,
  read,
});

export const counter = (
  name: string,
  help: string,
  read: (inputs: MetricInputs) => number | null,
): Definition => ({
  kind: 'counter',
  name,
  help,
  read,
});

const countVoters = ({ members }: NodeStatus): number =>
  members.filter(({ role }) => role === 'voter').length;

/**
 * Whether the node counts toward the majority for a new command. `conclave status` uses the same rule. A
 * node's `standing` is `voting` unless it is starting, or recovering from lost data.
 */
function isInQuorum({
  node,
  members,
  standing,
  leader,
  diskFull,
  diskStalled,
  folderGone,
}: NodeStatus): boolean {
  const isVoter = members.some(({ id, role }) => id === node && role === 'voter');
  const canStore = !diskFull && diskStalled !== true && !folderGone;
  return isVoter && standing === 'voting' && leader !== null && canStore;
}

const RAFT: readonly Definition[] = [
  gauge('conclave_raft_term', 'The newest term that this node knows.', ({ status }) => status.term),
  gauge('conclave_raft_is_leader', '1 if this node is the leader, else 0.', ({ status }) =>
    Number(status.role === 'leader'),
  ),
  gauge('conclave_raft_has_leader', '1 if this node knows a leader, else 0.', ({ status }) =>
    Number(status.leader !== null),
  ),
  gauge(
    'conclave_raft_in_quorum',
    '1 if this node counts toward a majority: it votes, knows a leader and can store entries. Else 0.',
    ({ status }) => Number(isInQuorum(status)),
  ),
  gauge('conclave_raft_voters', 'Voting members, according to this node.', ({ status }) =>
    countVoters(status),
  ),
  gauge(
    'conclave_raft_learners',
    'Members that receive the log and do not vote.',
    ({ status }) => status.members.length - countVoters(status),
  ),
  gauge('conclave_raft_quorum', 'Voters needed for a majority.', ({ status }) =>
    quorumOf(countVoters(status)),
  ),
  gauge(
    'conclave_raft_peers_connected',
    'Other members to which this node is connected.',
    ({ status }) => status.peers.filter(({ connected }) => connected).length,
  ),
  gauge(
    'conclave_raft_commit_index',
    'Last entry known to be committed.',
    ({ status }) => status.commitIndex,
  ),
  gauge('conclave_raft_applied_index', 'Last entry in the chat state.', ({ status }) => status.appliedIndex),
  gauge('conclave_raft_last_index', 'Last entry of the log.', ({ status }) => status.lastIndex),
  gauge(
    'conclave_raft_first_index',
    'First entry that the log still holds.',
    ({ status }) => status.firstIndex,
  ),
  counter('conclave_raft_elections_total', 'Elections started by this node.', ({ raft }) => raft.elections),
  counter(
    'conclave_raft_leader_changes_total',
    'Terms in which this node has seen a leader.',
    ({ raft }) => raft.leaders,
  ),
  counter(
    'conclave_raft_snapshots_total',
    'Snapshots that this node has written.',
    ({ raft }) => raft.snapshots,
  ),
  counter(
    'conclave_raft_snapshots_failed_total',
    'Snapshots that could not be written, sent or received.',
    ({ raft }) => raft.snapshotsFailed,
  ),
  gauge(
    'conclave_raft_snapshot_index',
    'Last entry in the newest snapshot.',
    ({ status }) => status.snapshot?.index ?? null,
  ),
  gauge(
    'conclave_raft_snapshot_size_bytes',
    'Size of the newest snapshot.',
    ({ status }) => status.snapshot?.bytes ?? null,
  ),
];

const DISK: readonly Definition[] = [
  {
    kind: 'histogram',
    name: 'conclave_disk_sync_duration_seconds',
    help: 'How long the disk took to store a batch of the log.',
    read: ({ raft }) => raft.syncs.all,
  },
  gauge(
    'conclave_disk_free_bytes',
    'Free space on the disk of the data folder.',
    ({ disk }) => disk?.freeBytes ?? null,
  ),
  gauge(
    'conclave_disk_size_bytes',
    'Size of the disk of the data folder.',
    ({ disk }) => disk?.sizeBytes ?? null,
  ),
  gauge('conclave_disk_full', '1 if this node has no disk space for its log, else 0.', ({ status }) =>
    Number(status.diskFull),
  ),
  gauge('conclave_disk_stalled', '1 if a write has waited five seconds for the disk, else 0.', ({ status }) =>
    Number(status.diskStalled === true),
  ),
  gauge(
    'conclave_data_size_bytes',
    'Size of the data folder, without uploaded files.',
    ({ folderBytes }) => folderBytes,
  ),
  gauge(
    'conclave_data_set_aside_bytes',
    'Size of the files that were set aside during a repair.',
    ({ status }) => status.setAside.bytes,
  ),
];

const CHAT: readonly Definition[] = [
  gauge('conclave_chat_accounts', 'Accounts.', ({ status }) => status.accounts),
  gauge('conclave_chat_messages', 'Stored messages.', ({ status }) => status.messages),
  gauge(
    'conclave_chat_memory_used_bytes',
    'Memory used by the chat, as the cluster estimates it.',
    ({ status }) => status.room.usedBytes,
  ),
  gauge(
    'conclave_chat_memory_limit_bytes',
    'Memory limit of the chat.',
    // `room` is the status field for the chat's memory. Its limit is 0 until the cluster has started, and the
    // metric is omitted then.
    ({ status }) => status.room.limitBytes || null,
  ),
  {
    kind: 'labelled-gauge',
    name: 'conclave_limit_used_ratio',
    help: 'Used part of the space that each limit allows. For filesOfSenderMB, that of the fullest sender.',
    label: 'limit',
    read: ({ status: { limitUsage } }) => new Map(limitUsage.map((it) => [it.name, it.percent / 100])),
  },
  gauge(
    'conclave_caches_used_bytes',
    'Memory of indexes and caches.',
    ({ status }) => status.caches.usedBytes,
  ),
  gauge(
    'conclave_caches_limit_bytes',
    'Bound of indexes and caches.',
    ({ status }) => status.caches.limitBytes,
  ),
  ...(
    [
      [gauge, 'lines', 'lines', 'Stored lines of history.'],
      [gauge, 'lines_left', 'linesLeft', 'Lines that fit before the chat deletes or refuses messages.'],
      [gauge, 'deleted_per_day', 'deletedPerDay', 'Lines that the limits delete in a day.'],
      [gauge, 'file_bytes', 'fileBytes', 'Size of the history file.'],
      [gauge, 'unwritten_bytes', 'unwrittenBytes', 'Old messages in memory that wait for the disk.'],
      [counter, 'reads_total', 'reads', 'Reads of single messages from the history file.'],
      [counter, 'blocking_reads_total', 'blockingReads', 'Reads of the history file that blocked the node.'],
    ] as const
  ).map(([metric, name, field, help]) =>
    metric(`conclave_history_${name}`, help, ({ status }) => status.history?.[field] ?? null),
  ),
];

const unixSeconds = (iso: string | null): number | null => (iso === null ? null : Date.parse(iso) / 1_000);

const FILES_AND_BACKUPS: readonly Definition[] = [
  gauge('conclave_files', 'Files attached to messages.', ({ status }) => status.files.count),
  gauge(
    'conclave_files_size_bytes',
    'Total size of attached files. Each node has a copy.',
    ({ status }) => status.files.bytes,
  ),
  gauge(
    'conclave_files_missing',
    'Files that are not on the disk of this node yet.',
    ({ status }) => status.files.missing,
  ),
  gauge(
    'conclave_files_complete',
    '1 while this node can serve every file that was sent more than a minute ago, apart from lost ones. Else 0.',
    ({ status: { files, diskStalled } }) =>
      files.overdue === undefined
        ? null
        : Number(files.overdue === 0 && files.isCatchingUp !== true && diskStalled !== true),
  ),
  gauge(
    'conclave_files_lost',
    'Files that neither this node nor any other has.',
    ({ status }) => status.files.lost ?? null,
  ),
  gauge(
    'conclave_backup_last_timestamp_seconds',
    'Time of the last complete backup from this node, in Unix time.',
    ({ status: { backupAt } }) => unixSeconds(backupAt),
  ),
  gauge(
    'conclave_backup_known_since_timestamp_seconds',
    'Time since which this node has recorded its backups, in Unix time.',
    ({ status: { backupsKnownSince } }) => unixSeconds(backupsKnownSince),
  ),
  gauge('conclave_nightly_backup_failed', '1 if the last nightly backup here has failed.', ({ status }) =>
    Number((status.nightlyBackup?.outcome ?? 'saved') !== 'saved'),
  ),
  gauge('conclave_nightly_backup_last_run_timestamp_seconds', 'End of the last run here.', ({ status }) =>
    unixSeconds(status.nightlyBackup?.at ?? null),
  ),
];

const LISTENERS: readonly Definition[] = [
  gauge('conclave_pipe_connections', 'Open connections of clients.', ({ status }) => status.connections),
  gauge(
    'conclave_irc_connections',
    'Open connections of IRC clients.',
    ({ status }) => status.ircConnections,
  ),
  {
    kind: 'labelled-counter',
    name: 'conclave_irc_logins_total',
    help: 'Logins of IRC clients, by their result.',
    label: 'result',
    read: ({ irc }) => irc.logins,
  },
  {
    kind: 'labelled-counter',
    name: 'conclave_irc_lines_total',
    help: 'Lines from IRC clients and to them.',
    label: 'direction',
    read: ({ irc }) => irc.lines,
  },
  counter('conclave_irc_slowed_total', 'Times that an IRC client was throttled.', ({ irc }) => irc.slowed),
  {
    kind: 'labelled-counter',
    name: 'conclave_password_hashes_total',
    help: 'Password hashes that this node has computed, for its own clients (local) and for other nodes (peer).',
    label: 'origin',
    read: ({ passwordHashes }) => passwordHashes,
  },
  counter(
    'conclave_pipe_connections_opened_total',
    'Connections that clients have opened.',
    ({ pipe }) => pipe.connections,
  ),
  counter(
    'conclave_pipe_connections_refused_total',
    'Connections refused because there were too many.',
    ({ pipe }) => pipe.refusedConnections,
  ),
  counter('conclave_pipe_wrong_passwords_total', 'Wrong passwords.', ({ pipe }) => pipe.wrongPasswords),
  {
    kind: 'labelled-counter',
    name: 'conclave_pipe_commands_total',
    help: 'Commands that change something, by their result.',
    label: 'result',
    read: ({ pipe }) => pipe.results,
  },
  counter(
    'conclave_request_exceptions_total',
    'Requests that failed with an exception, on any transport. The log has the stacks.',
    ({ exceptions }) => exceptions.count,
  ),
  {
    kind: 'labelled-counter',
    name: 'conclave_http_requests_total',
    help: 'Answered HTTP requests, by the class of the status.',
    label: 'code',
    read: ({ http }) => http,
  },
];

/** Reads one number of each meter. */
const byName = <Meter>(meters: Readonly<Record<string, Meter>>, read: (meter: Meter) => number) =>
  new Map(Object.entries(meters).map(([name, meter]) => [name, read(meter)]));

const queuesAndTables = ({ queues, tables }: NodeMeters) => ({ ...queues, ...tables });

const QUEUES: readonly Definition[] = [
  {
    kind: 'labelled-gauge',
    name: 'conclave_queue_used_bytes',
    help: 'Memory of each queue or table, rounded down to whole MiB.',
    label: 'queue',
    // Anybody can read this. An exact size would show whether a password reset has caused an email.
    read: ({ meters }) => byName(queuesAndTables(meters), ({ bytes }) => bytes - (bytes % MIB)),
  },
  {
    kind: 'labelled-gauge',
    name: 'conclave_queue_limit_bytes',
    help: 'Bound of each queue or table.',
    label: 'queue',
    read: ({ meters }) => byName(queuesAndTables(meters), ({ limitBytes }) => limitBytes),
  },
  {
    kind: 'labelled-counter',
    name: 'conclave_queue_dropped_total',
    help: 'Items that each queue or table has evicted, refused or given up.',
    label: 'queue',
    read: ({ meters }) => byName(queuesAndTables(meters), ({ dropped }) => dropped),
  },
  {
    kind: 'labelled-gauge',
    name: 'conclave_connections_open',
    help: 'Accepted connections, by the limit that they count against.',
    label: 'limit',
    read: ({ meters }) => byName(meters.connections, ({ open }) => open),
  },
  {
    kind: 'labelled-gauge',
    name: 'conclave_connections_max',
    help: 'Value of each limit on connections.',
    label: 'limit',
    read: ({ meters }) => byName(meters.connections, ({ limit }) => limit),
  },
  {
    kind: 'labelled-counter',
    name: 'conclave_connections_dropped_total',
    help: 'Connections that were evicted or refused at each limit.',
    label: 'limit',
    read: ({ meters }) => byName(meters.connections, ({ dropped }) => dropped),
  },
];

const NODE: readonly Definition[] = [
  {
    kind: 'labelled-gauge',
    name: 'conclave_build_info',
    help: 'Always 1. The label contains the version.',
    label: 'version',
    read: ({ status }) => new Map([[status.version, 1]]),
  },
  gauge('conclave_alarms', 'Alarms in the status of this node.', ({ status }) => status.alarms.length),
  gauge(
    'conclave_clock_error_seconds',
    'How far the clock of this node is ahead of the others. 0 up to two seconds.',
    ({ status }) => (status.wrongClocks.find(({ node }) => node === status.node)?.aheadMs ?? 0) / 1_000,
  ),
  gauge(
    'conclave_certificate_expiry_timestamp_seconds',
    'Expiry of the TLS certificate, in Unix time.',
    ({ status: { certificateEndsAt } }) => unixSeconds(certificateEndsAt),
  ),
  gauge(
    'conclave_event_loop_longest_pause_seconds',
    'Longest event loop pause in the last one to two minutes.',
    ({ status }) => status.longestPauseMs / 1_000,
  ),
];

/** Process metrics, under the standard names of Prometheus' client libraries. */
const PROCESS: readonly Definition[] = [
  counter('process_cpu_seconds_total', 'Processor time.', ({ process }) => process.cpuSeconds),
  gauge(
    'process_start_time_seconds',
    'Start time of the process, in Unix time.',
    ({ process }) => process.startSeconds,
  ),
  gauge('process_resident_memory_bytes', 'Resident memory.', ({ process }) => process.memory.rss),
  gauge('process_open_fds', 'Open files and connections.', ({ process }) => process.openFiles),
  gauge('process_max_fds', 'Limit on open files and connections.', ({ status }) => status.openFiles.limit),
  gauge(
    'nodejs_heap_size_total_bytes',
    'Size of the JavaScript heap.',
    ({ process }) => process.memory.heapTotal,
  ),
  gauge(
    'nodejs_heap_size_used_bytes',
    'Used part of the JavaScript heap.',
    ({ process }) => process.memory.heapUsed,
  ),
  gauge(
    'nodejs_external_memory_bytes',
    'Memory outside the JavaScript heap.',
    ({ process }) => process.memory.external,
  ),
];

/** Every metric of a node. */
export const METRICS: readonly Definition[] = [
  ...RAFT,
  ...DISK,
  ...CHAT,
  ...FILES_AND_BACKUPS,
  ...LISTENERS,
  ...QUEUES,
  ...NODE,
  ...PROCESS,
];

/*
 * Two uses of a node's configuration:
 * - It is converted into the options of Raft, of the service for clients (`pipe`), and of a new cluster's
 *   chat.
 * - Its limits are compared with those in force in the running cluster, and with the nodes' heap sizes. Most
 *   limits in the file apply only to a new cluster, and `conclave limits` changes them afterwards.
 */

import { conclaveCommand } from '../../base/shell-command.ts';
import { HOUR_MS, MIB } from '../../base/units.ts';
import { CHAT_LIMITS, type ChatLimitName } from '../../chat/commands/administration/limits.ts';
import {
  CLIENTS_PER_ACCOUNT,
  FORMER_CLIENTS_PER_ACCOUNT,
  type ChatLimits,
} from '../../chat/state/records.ts';
import { DEFAULT_CONVERSATION_LIMITS, type ConversationLimits } from '../../chat/state/conversation.ts';
import type { WhenFull } from '../../chat/state/when-full.ts';
import { isStrict, type ClusterConfig } from '../../config/cluster-config.ts';
import { settingsWithScope } from '../../config/declared-settings.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import { CONNECTIONS_PER_ADDRESS, LimitsSchema } from '../../config/limits-schema.ts';
import type { RaftSettings } from '../../raft/driver/cluster-node.ts';
import { MAX_CHUNK_BYTES } from '../../raft/driver/frames.ts';
import { cutOffAfterMs } from '../../transport/pipe/leader-contact.ts';
import { DEFAULT_PIPE_OPTIONS, type PipeOptions } from '../../transport/pipe/pipe-context.ts';
import type { MemoryProblem } from '../../transport/http/admin/admin-source.ts';
import { joinWithAnd } from '../../base/join-with-and.ts';

/** The time limit for each phase of a graceful shutdown. */
const STOP_PHASE_MS = 1_000;
/** The maximum size of the entries that are deferred for a follower that the majority does not need. */
const MAX_DEFERRED_BYTES = 16 * 1_024;
/** How much of a snapshot is sent ahead of the follower's acknowledgments. */
const SNAPSHOT_WINDOW_BYTES = MIB;
const SNAPSHOT_RESEND_MS = 1_000;
const SNAPSHOT_STALL_MS = 30_000;
const SNAPSHOT_TRANSFER_MS = HOUR_MS;

/** Converts the configuration to Raft's settings, with milliseconds as ticks. */
export function raftSettings({ timings, limits, storage }: ClusterConfig): RaftSettings {
  const toTicks = (ms: number): number => Math.max(1, Math.round(ms / timings.tickMs));

  return {
    electionTicks: toTicks(timings.electionTimeoutMs),
    heartbeatTicks: toTicks(timings.heartbeatMs),
    silenceTicks: toTicks(timings.nodeSilenceMs),
    stopPhaseTicks: toTicks(STOP_PHASE_MS),
    maxUncommittedBytes: limits.uncommittedBytes,
    maxAppendBytes: limits.appendBytes,
    maxInflightBytes: limits.inflightBytes,
    putOffBytes: MAX_DEFERRED_BYTES,
    reusesMemory: true,
    splitsEntries: true,
    snapshots: {
      everyLogBytes: storage.snapshotBytes,
      // For a large state, wait until the new log is a quarter of the last snapshot's size. A snapshot is
      // also due after 3 s of applying. It is postponed while applying takes over 5% of the time. `jitter`
      // raises the thresholds by up to a half at random, so that the nodes do not act together.
      logPerSnapshotByte: 1 / 4,
      everyApplyMs: 3_000,
      heavyLoadShare: 1 / 20,
      jitter: 1 / 2,
      trailingBytes: storage.trailingBytes,
      chunkBytes: MAX_CHUNK_BYTES,
      windowBytes: SNAPSHOT_WINDOW_BYTES,
      resendTicks: toTicks(SNAPSHOT_RESEND_MS),
      stallTicks: toTicks(SNAPSHOT_STALL_MS),
      transferTicks: toTicks(SNAPSHOT_TRANSFER_MS),
    },
    submitter: {
      waitingCommands: 200_000,
      waitingBytes: limits.uncommittedBytes,
      windowCommands: 65_536,
      batchCommands: 8_192,
      batchBytes: 64 * 1_024,
    },
  };
}

/** The default and the maximum size of Node's thread pool. */
const DEFAULT_POOL_THREADS = 4;
const MAX_POOL_THREADS = 1_024;
const THREADS_FOR_DISK = 2;
const MIN_PASSWORDS_AT_ONCE = 2;

/** How many passwords are hashed concurrently. `poolSize` is the value of `UV_THREADPOOL_SIZE`. */
export function passwordsAtOnce(poolSize = ''): number {
  const threads = Math.min(MAX_POOL_THREADS, Number.parseInt(poolSize, 10) || DEFAULT_POOL_THREADS);
  return Math.max(MIN_PASSWORDS_AT_ONCE, threads - THREADS_FOR_DISK);
}

/** The share of this process's heap for output buffered for clients. */
const OUTPUT_HEAP_SHARE = 1 / 8;

/** Converts the configuration and the connection limit to the pipe service's options. */
export function pipeOptions(config: ClusterConfig, maxConnections: number, heapBytes: number): PipeOptions {
  const { nodes, timings, limits, strangers: abuseLimits } = config;
  return {
    ...DEFAULT_PIPE_OPTIONS,
    commandTimeoutMs: timings.commandTimeoutMs,
    cutOffAfterMs: cutOffAfterMs(timings),
    unframedAfterMs: timings.unframedAfterMs,
    deliveredAfterMs: timings.deliveredAfterMs,
    maxLineBytes: limits.lineBytes,
    pipelinedPerConnection: limits.pipelinedPerConnection,
    outputBytesPerConnection: limits.outputBytesPerConnection,
    maxHeldBytes: Math.min(DEFAULT_PIPE_OPTIONS.maxHeldBytes, heapBytes * OUTPUT_HEAP_SHARE),
    maxConnections,
    connectionsPerAddress: limits.connectionsPerAddress,
    // Clients on the node's own machine are exempt from the limit per address, unless the operator has
    // changed that limit from its default.
    ownMachine: limits.connectionsPerAddress === CONNECTIONS_PER_ADDRESS ? 'any-number' : 'as-others',
    clientLimits: abuseLimits,
    // Each node counts wrong passwords separately, and an attacker may try all nodes, so the allowance is
    // divided among them.
    freeGuesses: Math.ceil(abuseLimits.wrongPasswords / Math.max(1, nodes.length)),
    passwordsAtOnce: passwordsAtOnce(process.env['UV_THREADPOOL_SIZE']),
    commandsPerSecond: limits.commandsPerSecond,
    commandBurst: limits.commandsPerSecond * 2,
    openAccounts: openAccountsOf(config),
    isStrict: isStrict(config),
  };
}

/**
 * Where this node creates accounts without a password. A secret ends the default exception for loopback,
 * because the users of a tunnel or proxy arrive there too. `everywhere` stays, because an operator has chosen
 * it.
 */
export const openAccountsOf = (config: ClusterConfig): PipeOptions['openAccounts'] =>
  isStrict(config) && config.openAccounts === 'loopback' ? 'nowhere' : config.openAccounts;

/** The conversation limits for a new cluster. An operator can change them later. */
export const conversationLimits = ({ limits }: ClusterConfig): ConversationLimits => ({
  ...DEFAULT_CONVERSATION_LIMITS,
  rooms: limits.rooms,
  roomMembers: limits.roomMembers,
  historyLines: limits.historyLines,
  historyDays: limits.historyDays,
});

/**
 * How many unconfirmed commands a client may have. Not configurable, because the protocol guarantees this
 * number.
 */
const OUTSTANDING_PER_CLIENT = 1_024;

/**
 * The chat limits for a new cluster. The configured share of `heapBytes`, this process's heap limit, is
 * converted to bytes once, and all replicas use that number.
 */
export function chatLimits({ limits }: ClusterConfig, heapBytes: number): ChatLimits {
  const { mailboxMessages, storedMessages, accounts, clientsPerAccount, clientsWithoutAccount } = limits;
  return {
    mailboxMessages,
    storedMessages,
    accounts,
    clientsPerAccount,
    clientsWithoutAccount,
    outstandingPerClient: OUTSTANDING_PER_CLIENT,
    stateBytes: Math.floor((heapBytes * limits.stateHeapPercent) / 100),
  };
}

type LimitKey = keyof ClusterConfig['limits'];

/** The keys of the limits that apply only to new clusters. */
const NEW_CLUSTER_LIMITS = settingsWithScope('new-cluster')
  .filter(({ group }) => group === 'limits')
  .map(({ key }) => key as LimitKey);

/** Whether it is a limit of conversations. `conclave limits` changes all of those. */
const isConversationLimit = (key: LimitKey): key is LimitKey & keyof ConversationLimits =>
  key in DEFAULT_CONVERSATION_LIMITS;

/** Whether it is a limit of the whole chat that `conclave limits` changes. */
const isChangeableChatLimit = (key: LimitKey): key is LimitKey & ChatLimitName =>
  CHAT_LIMITS.some((name) => name === key);

const DEFAULT_LIMITS = LimitsSchema.parse({});
/**
 * The defaults of release 0.5.1 and earlier. Nodes that joined under those releases have them in their files.
 */
export const OLD_RETENTION = { historyDays: 365, historyLines: 20_000, storedMessages: 2_000_000 };
const EARLIER_DEFAULTS = { ...DEFAULT_LIMITS, ...OLD_RETENTION };

/**
 * Returns a sentence with the command that applies the limits edited in the file; null if none is needed.
 * `inForce` holds the current limits. Pure.
 */
export function limitsCommandHint(
  { file, limits }: Pick<ClusterConfig, 'file' | 'limits'>,
  atStart: ClusterConfig['limits'],
  inForce: Partial<ConversationLimits & ChatLimits & { readonly whenFull: WhenFull }>,
): string | null {
  const changeable = [
    ...NEW_CLUSTER_LIMITS.filter(isConversationLimit),
    ...NEW_CLUSTER_LIMITS.filter(isChangeableChatLimit),
  ];

  const keys: LimitKey[] = changeable.filter((key) => {
    const inFile = limits[key];
    const current = inForce[key] ?? inFile;
    if (inFile === current) return false;

    // The file differs from the cluster. That needs a hint if the operator has edited the file, but not if
    // `conclave limits` has changed the cluster. An edit since this node's start is certain, because the
    // value differs from `atStart`. An earlier edit can only be guessed: the value is not a default, and is
    // higher than the limit in force.
    const isEditedSinceStart = inFile !== atStart[key];
    const isDefault = inFile === DEFAULT_LIMITS[key] || inFile === EARLIER_DEFAULTS[key];
    return isEditedSinceStart || (!isDefault && inFile > current);
  });

  // Older files spell out `whenFull`, so only an edit since the start counts.
  const isModeEdited = limits.whenFull !== undefined && limits.whenFull !== atStart.whenFull;
  if (isModeEdited && inForce.whenFull && inForce.whenFull !== limits.whenFull) keys.push('whenFull');
  if (keys.length === 0) return null;

  const changes = keys.map((key) => `${key}=${limits[key]}`);
  return `${keys.join(', ')} in ${file} ${keys.length === 1 ? 'applies' : 'apply'} only to new clusters. To change this cluster, run ${conclaveCommand('limits', changes)}`;
}

/**
 * Describes configured limits that differ from those fixed when the cluster was created; null if there are
 * none. The limits that `conclave limits` can change do not count as fixed. Pure.
 *
 * The memory limit is not compared, because it also depends on the heap of the node that created the cluster.
 * It has its own warning when it is nearly reached.
 */
export function ignoredLimitsWarning(
  { file, limits }: Pick<ClusterConfig, 'file' | 'limits'>,
  inForce: ChatLimits,
): string | null {
  const isChatLimit = (key: LimitKey): key is LimitKey & keyof ChatLimits => key in inForce;
  const fixedLimits = NEW_CLUSTER_LIMITS.filter(isChatLimit).filter((key) => !isChangeableChatLimit(key));

  // A file and its cluster can each have either default of `clientsPerAccount`, although nobody changed it.
  const hasDefaultClients = [limits, inForce].every(({ clientsPerAccount }) =>
    [FORMER_CLIENTS_PER_ACCOUNT, CLIENTS_PER_ACCOUNT].includes(clientsPerAccount),
  );
  const differences = fixedLimits
    .filter((key) => limits[key] !== inForce[key] && !(key === 'clientsPerAccount' && hasDefaultClients))
    .map((key) => `limits.${key} is ${inForce[key]}, not ${limits[key]}`);
  if (differences.length === 0) return null;

  return `${file} changes limits that were fixed when the cluster was created: ${differences.join('; ')}`;
}

/**
 * The share of the heap that the chat may use. A node holds the chat twice while it loads a snapshot, and
 * needs some memory for its work.
 */
const MAX_HEAP_PERCENT = 45;
/**
 * The share of the heap that the advice aims for. All tested chats fit at this share, whereas some run out of
 * memory at `MAX_HEAP_PERCENT`.
 */
const ADVISED_HEAP_PERCENT = 35;

/**
 * The largest chat that fits into a heap with this limit. `percent` is the configured share, which is used if
 * it exceeds `MAX_HEAP_PERCENT`.
 */
export const maxChatBytes = (heapBytes: number, percent = 0): number =>
  Math.floor((heapBytes * Math.max(MAX_HEAP_PERCENT, percent)) / 100);

/** Advice for the operator on giving a node enough memory for a chat of this size. */
export const heapAdvice = (chatBytes: number): string =>
  `Give the process more memory, for example with NODE_OPTIONS=--max-old-space-size=${Math.ceil((100 * chatBytes) / ADVISED_HEAP_PERCENT / MIB)}`;

interface HeapSources {
  readonly self: NodeId;
  readonly ownBytes: number;
  readonly members: readonly { readonly id: string }[];
  /** Returns a node's heap limit. Rejects if the node does not report it. */
  readonly heapOf: (node: NodeId) => Promise<number>;
}

/**
 * Checks that every node can hold a chat of this size. Returns null if all can easily. All nodes must
 * respond, because a missing one may be the smallest.
 */
export async function validateMemoryLimit(
  chatBytes: number,
  { self, ownBytes, members, heapOf }: HeapSources,
): Promise<MemoryProblem | null> {
  const others = members.map(({ id }) => id as NodeId).filter((id) => id !== self);
  const responses = await Promise.allSettled(others.map((id) => heapOf(id)));
  const unanswered = others.filter((_, index) => responses[index]?.status === 'rejected');
  if (unanswered.length > 0)
    return {
      kind: 'refusal',
      text: `every node must hold the chat in memory, but ${joinWithAnd(unanswered)} did not report how much is available. Try again when all nodes are running`,
    };

  // Every node holds the whole chat, so the smallest heap decides.
  const heaps = [
    { id: self, bytes: ownBytes },
    ...responses.flatMap((response, index) =>
      response.status === 'fulfilled' ? [{ id: others[index] ?? self, bytes: response.value }] : [],
    ),
  ];
  const smallest = heaps.reduce((min, heap) => (heap.bytes < min.bytes ? heap : min));

  const maxMB = Math.floor(maxChatBytes(smallest.bytes) / MIB);
  if (chatBytes > maxMB * MIB)
    return {
      kind: 'refusal',
      text: `a node holds the chat twice while it loads a snapshot, so ${smallest.id} can hold only ${maxMB} MB. ${heapAdvice(chatBytes)}, or choose a lower limit`,
    };

  const advisedBytes = (smallest.bytes * ADVISED_HEAP_PERCENT) / 100;
  if (chatBytes <= advisedBytes) return null;
  return {
    kind: 'warning',
    text: `this memoryMB is over ${ADVISED_HEAP_PERCENT}% of the heap of ${smallest.id}, which can then run out of memory while it loads a snapshot. ${heapAdvice(chatBytes)}, or choose memoryMB=${Math.floor(advisedBytes / MIB)}`,
  };
}

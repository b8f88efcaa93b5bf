/*
 * What must hold for a node during a flood and after it. No bound depends on the size of the flood. Each
 * check gets the node's readings, and returns a sentence for each violation.
 */

import type { Flood } from './flood.ts';
import { UNITS_PER_MS, type Reading } from './node/reading.ts';

const KIB = 1_024;
const MIB = 1_024 * KIB;

/** What a node may gain without any cause: bytecode, the slabs of its log, and the records of its status. */
const SLACK_BYTES = 3 * MIB;
/** A socket's objects, a read that waits in its buffer, and what `stage.ts` allows for input and output. */
const SOCKET_BYTES = 320 * KIB;
const OUTGOING_SOCKET_BYTES = 64 * KIB;
/** These meters add up what the sockets hold, so `SOCKET_BYTES` covers them. */
const PER_SOCKET_QUEUES = /^(pipe-buffers|irc-buffers|event-streams|websocket-pongs)$/;
/** A command stays in the log's memory, in the recording, and in the history. */
const COPIES_OF_COMMAND = 3;
const COMMAND_BYTES = 300;

/** The sum of all limits, so that a bound cannot be lifted by raising the limit of its meter. */
const MAX_LIMIT_BYTES = 2_048 * MIB;
const MAX_LIMIT_SOCKETS = 3_000;
/** The calls to two push services and the mail server, or one address's calls to the sign-on provider. */
const MAX_OUTGOING_SOCKETS = 100;
/** Sign-ins from many addresses have a larger bound. */
const MAX_SIGN_IN_SOCKETS = 270;
/** The log's segments and a snapshot come and go. */
const SPARE_FILES = 4;
/** The queues that count a request after its client has left, and the least that they charge for one. */
const ABANDONED_QUEUES = ['http-abandoned', 'webhooks-with-code'];
const MIN_REQUEST_BYTES = 4 * KIB;
/** The 50 ms that docs/architecture.md promises. They hold the budgets of time, and one step beyond each. */
const MAX_TURN_UNITS = 50 * UNITS_PER_MS;
/** The pipe service also has a budget of 2,048 lines. A line and its reply count up to 25 units. */
const LINES_UNITS = 2_048 * 25;
/** A node reports up to 20 failed logins or refused connections in a second. */
const MAX_LOG_LINES = 120;
/** Logins and changes of accounts have the same rate, after a burst for a whole team. */
const MAX_ACCOUNT_EVENT_LINES = 2_000 + MAX_LOG_LINES;
/** The chat keeps a closed connection until its logout is applied. It has no more than this many in all. */
const CLOSING_CONNECTIONS = 300;
/** An entry takes at least this much memory with what it refers to, so a meter must charge that. */
const MIN_ENTRY_BYTES = 100;
/** What a table may gain over all floods without counting as a leak. */
const SPARE_ENTRIES = 15;

/** The sites in the census whose entries outlive the requests that made them. Each has a bound of its own. */
const LASTING_SITES = [
  // The caches, which have meters, and their entries.
  /^caches\.ts /,
  /TokenBucket$/,
  // These have an entry for each account, or for each file on the disk.
  /ConfusableNames|MissedMail/,
  /UnsentUploads|FileKeeper|DeletedFiles|CopyChecker\.#modifiedAtMs$/,
  // These keep the newest samples of the disk's space, the newest events, and the newest lines of the log.
  /DiskWatch|RecentEvents|RecentLog/,
  // These have an entry for each name in the code: of a queue's line, or of a kind of result.
  /FairQueue\.#lines$|Rotation$|PipeCounts\.results$/,
  // This has the codes that a warning has named, up to `MAX_FALLBACK_WARNINGS`.
  /HookRooms\.#warnedKeys$/,
  // This keeps a sample of each commit until its period ends.
  /^event-aggregator\.ts /,
];
/** The queues whose entries do so. */
const LASTING_QUEUES = /^(unsent-uploads|deleted-files)$/;

const sum = (numbers: readonly number[]): number => numbers.reduce((total, it) => total + it, 0);
const inMib = (bytes: number): string => `${(bytes / MIB).toFixed(1)} MiB`;

/** Returns the sentence if the count exceeds the bound. */
const atMost = (bound: number, count: number, what: string): string[] =>
  count > bound ? [`${what}: ${count}, but at most ${bound} are allowed`] : [];

/** The memory that has an explanation: meters, sockets, and what the chat has stored. */
function explainedBytes({ queues, caches, acceptedSockets, outgoingSockets, applied, stateBytes }: Reading) {
  const shared = Object.entries(queues).filter(([name]) => !PER_SOCKET_QUEUES.test(name));
  return {
    queues: sum(shared.map(([, { bytes }]) => bytes)),
    caches: sum(caches.map(({ bytes }) => bytes)),
    sockets: SOCKET_BYTES * acceptedSockets + OUTGOING_SOCKET_BYTES * outgoingSockets,
    chat: stateBytes + COPIES_OF_COMMAND * applied.bytes + COMMAND_BYTES * applied.commands,
  };
}

function memoryViolations(before: Reading, now: Reading): string[] {
  const earlier = explainedBytes(before);
  const causes = Object.entries(explainedBytes(now)).map(
    ([cause, bytes]) => [cause, Math.max(0, bytes - earlier[cause as keyof typeof earlier])] as const,
  );

  const growth = now.retainedBytes - before.retainedBytes;
  if (growth <= SLACK_BYTES + sum(causes.map(([, bytes]) => bytes))) return [];
  const explanation = causes.map(([cause, bytes]) => `${cause} ${inMib(bytes)}`).join(', ');
  return [`memory has grown by ${inMib(growth)}, which these do not explain: ${explanation}`];
}

function meterViolations({ queues, caches, connections }: Reading): string[] {
  const inBytes = [...Object.entries(queues), ...caches.map((meter) => [meter.name, meter] as const)];
  const limits = Object.entries(connections);

  return [
    ...inBytes.flatMap(([name, { bytes, limitBytes }]) => [
      ...atMost(limitBytes, bytes, `the bytes of ${name}`),
      ...(bytes >= 0 ? [] : [`the meter of ${name} shows ${bytes} bytes`]),
    ]),
    ...limits.flatMap(([name, { open, limit }]) => atMost(limit, open, `the connections of ${name}`)),
    ...atMost(
      MAX_LIMIT_BYTES,
      sum(inBytes.map(([, { limitBytes }]) => limitBytes)),
      'the bytes of all limits',
    ),
    ...atMost(MAX_LIMIT_SOCKETS, sum(limits.map(([, { limit }]) => limit)), 'the connections of all limits'),
  ];
}

/** The counts of a census whose entries must go with their requests. */
const transient = (census: Reading['census']): readonly (readonly [site: string, count: number])[] =>
  Object.entries(census).filter(([site]) => !LASTING_SITES.some((it) => it.test(site)));

/**
 * Each entry of a table belongs to a socket, or is charged to a meter. This finds a queue without a bound
 * long before its memory stands out.
 */
function tableViolations(now: Reading, before: Reading): string[] {
  const { components, queues, acceptedSockets, outgoingSockets } = now;
  const meteredBytes = sum(Object.values(queues).map(({ bytes }) => bytes));
  const explained =
    CLOSING_CONNECTIONS + acceptedSockets + outgoingSockets + Math.ceil(meteredBytes / MIN_ENTRY_BYTES);

  return transient(components).flatMap(([site, count]) =>
    atMost((before.components[site] ?? 0) + explained, count, `the entries of ${site}`),
  );
}

/** What holds at every moment. */
export function violationsAt(now: Reading, flood: Flood): string[] {
  // The node logs every request of an operator.
  const isLogged = flood.group.name === "operators' routes" && flood.credential === 'valid';

  // The budget of lines is renewed once within a turn, but only a dense flood has enough lines to use both.
  const lineBudgets = flood.body === 'dense' ? 2 : 1;
  const maxTurn = MAX_TURN_UNITS + (flood.group.sendsLines === true ? lineBudgets * LINES_UNITS : 0);

  return [
    ...now.errors.slice(0, 3),
    ...meterViolations(now),
    ...atMost(maxTurn, now.longestTurn, 'units of work in one turn'),
    ...(isLogged ? [] : atMost(MAX_LOG_LINES, now.logLines, 'lines in the log')),
    ...atMost(MAX_ACCOUNT_EVENT_LINES, now.accountEventLines, 'account events in the log'),
  ];
}

/**
 * What holds once the node has closed what it is closing, and its garbage is collected.
 * @param before the reading before the flood.
 */
export function excessAt(now: Reading, before: Reading, flood: Flood): string[] {
  const { acceptedSockets, connections, queues } = now;
  const counted = sum(Object.values(connections).map(({ open }) => open));
  const isManySignIns = flood.group.calls === 'sign-on' && flood.senders === 'many';
  const maxOutgoing = isManySignIns ? MAX_SIGN_IN_SOCKETS : MAX_OUTGOING_SOCKETS;

  // A request may have one file open. An upload that waits for the disk keeps it after its client has left.
  const abandoned = Math.floor(sum(ABANDONED_QUEUES.map((name) => queues[name]!.bytes)) / MIN_REQUEST_BYTES);
  const requests = acceptedSockets + (flood.trouble === 'a stalled disk' ? abandoned : 0);

  return [
    ...(counted === acceptedSockets
      ? []
      : [`${acceptedSockets} sockets are open, but the limits count ${counted}`]),
    ...atMost(maxOutgoing, now.outgoingSockets, 'connections to outside services'),
    ...atMost(before.openFiles + SPARE_FILES + requests, now.openFiles, 'open files'),
    ...tableViolations(now, before),
    ...memoryViolations(before, now),
  ];
}

/** The queues that hold something, although they should empty themselves. */
export const unemptiedQueues = ({ queues }: Pick<Reading, 'queues'>): string[] =>
  Object.entries(queues).flatMap(([name, { bytes }]) =>
    LASTING_QUEUES.test(name) ? [] : atMost(0, bytes, `the bytes of ${name}`),
  );

/** What holds after all clients and timeouts have ended. @param idle a reading without any load. */
export function leaksAt(now: Reading, idle: Reading): string[] {
  return [
    ...atMost(0, now.acceptedSockets + now.outgoingSockets, 'open sockets'),
    ...unemptiedQueues(now),
    ...transient(now.census).flatMap(([site, count]) =>
      atMost((idle.census[site] ?? 0) + SPARE_ENTRIES, count, site),
    ),
  ];
}

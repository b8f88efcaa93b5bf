/*
 * What must hold for a node during a flood and after it. No bound depends on the size of the flood. Each
 * check compares a reading with an earlier one, and returns a sentence for each violation.
 */

import { MAX_ARRIVALS } from '../../src/uploads/arrivals.ts';
import type { Flood } from './flood.ts';
import type { Reading } from './node/reading.ts';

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
/** A turn holds the budgets of several components and one step beyond each, and a read of every socket. */
const MAX_TURN_UNITS = 150_000;
/** No budget covers the frames of a WebSocket. One read can hold ten thousand, and each socket gets one. */
const FRAMES_UNITS = 200_000;
/** A node reports up to 20 failed logins or refused connections in a second. */
const MAX_LOG_LINES = 120;
/** What a table may gain over all floods without counting as a leak. */
const SPARE_ENTRIES = 15;

/** The sites in the census whose entries outlive the requests that made them. Each has a bound of its own. */
const LASTING_SITES = [
  // The caches, which have meters, and their entries.
  /^caches\.ts /,
  /TokenBucket$/,
  // These have an entry for each account, or for each file on the disk.
  /ConfusableNames|MissedMail/,
  /UnsentUploads|FileKeeper|DeletedFiles/,
  // These keep the newest samples of the disk's space.
  /DiskWatch/,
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

export function memoryViolations(before: Reading, now: Reading): string[] {
  const earlier = explainedBytes(before);
  const causes = Object.entries(explainedBytes(now)).map(
    ([cause, bytes]) => [cause, Math.max(0, bytes - earlier[cause as keyof typeof earlier])] as const,
  );

  const growth = now.retainedBytes - before.retainedBytes;
  if (growth <= SLACK_BYTES + sum(causes.map(([, bytes]) => bytes))) return [];
  const explanation = causes.map(([cause, bytes]) => `${cause} ${inMib(bytes)}`).join(', ');
  return [`memory has grown by ${inMib(growth)}, which these do not explain: ${explanation}`];
}

function meterViolations({ queues, caches, connections, acceptedSockets }: Reading): string[] {
  const inBytes = [...Object.entries(queues), ...caches.map((meter) => [meter.name, meter] as const)];
  const limits = Object.entries(connections);
  const counted = sum(limits.map(([, { open }]) => open));

  return [
    ...inBytes.flatMap(([name, { bytes, limitBytes }]) => [
      ...atMost(limitBytes, bytes, `the bytes of ${name}`),
      ...(bytes >= 0 ? [] : [`the meter of ${name} shows ${bytes} bytes`]),
    ]),
    ...limits.flatMap(([name, { open, limit }]) => atMost(limit, open, `the connections of ${name}`)),
    ...(counted === acceptedSockets
      ? []
      : [`${acceptedSockets} sockets are open, but the limits count ${counted}`]),
    ...atMost(
      MAX_LIMIT_BYTES,
      sum(inBytes.map(([, { limitBytes }]) => limitBytes)),
      'the bytes of all limits',
    ),
    ...atMost(MAX_LIMIT_SOCKETS, sum(limits.map(([, { limit }]) => limit)), 'the connections of all limits'),
  ];
}

/** What else holds at every moment. @param before the reading before the flood. */
export function violationsAt(now: Reading, before: Reading, flood: Flood): string[] {
  // The node logs every request of an operator.
  const isLogged = flood.group.name === "operators' routes" && flood.credential === 'valid';
  const hasTinyFrames = flood.body === 'dense' && flood.group.name === 'WebSocket frames';
  const maxTurn =
    MAX_TURN_UNITS + (hasTinyFrames ? FRAMES_UNITS * flood.group.size(flood, 1).connections : 0);
  const isManySignIns = flood.group.calls === 'sign-on' && flood.senders === 'many';
  const maxOutgoing = isManySignIns ? MAX_SIGN_IN_SOCKETS : MAX_OUTGOING_SOCKETS;
  // An upload that waits for the disk keeps its file after its client has left.
  const spareFiles = SPARE_FILES + (flood.trouble === 'a stalled disk' ? MAX_ARRIVALS : 0);

  return [
    ...now.errors.slice(0, 3),
    ...meterViolations(now),
    ...atMost(maxOutgoing, now.outgoingSockets, 'connections to outside services'),
    ...atMost(before.openFiles + spareFiles + now.acceptedSockets, now.openFiles, 'open files'),
    ...atMost(maxTurn, now.longestTurn, 'units of work in one turn'),
    ...(isLogged ? [] : atMost(MAX_LOG_LINES, now.logLines, 'lines in the log')),
  ];
}

/** The queues that hold something, although they should empty themselves. */
export const unemptiedQueues = ({ queues }: Pick<Reading, 'queues'>): string[] =>
  Object.entries(queues).flatMap(([name, { bytes }]) =>
    LASTING_QUEUES.test(name) ? [] : atMost(0, bytes, `the bytes of ${name}`),
  );

/** What holds after all clients and timeouts have ended. @param idle a reading without any load. */
export function leaksAt(now: Reading, idle: Reading): string[] {
  const tables = Object.entries(now.census).filter(([site]) => !LASTING_SITES.some((it) => it.test(site)));
  return [
    ...atMost(0, now.acceptedSockets + now.outgoingSockets, 'open sockets'),
    ...unemptiedQueues(now),
    ...tables.flatMap(([site, count]) => atMost((idle.census[site] ?? 0) + SPARE_ENTRIES, count, site)),
  ];
}

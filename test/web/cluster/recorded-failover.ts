import { readFileSync } from 'node:fs';
import {
  EMPTY_VIEW,
  applyMessage,
  type ClusterView,
  type PageMessage,
} from '../../../src/web/cluster/model/cluster-view.ts';
import type { Sample } from '../../../src/status/cluster-events.ts';

/**
 * The messages of three nodes of a real cluster, recorded while n1, the leader of term 4, was killed. They
 * end with the first commit of term 5.
 */
export const FAILOVER = readFileSync(new URL('failover.ndjson', import.meta.url), 'utf8')
  .trimEnd()
  .split('\n')
  .map((line) => JSON.parse(line) as Exclude<PageMessage, { kind: 'controls' | 'link' }>);

/** The time of the last recorded message, by the nodes' clocks. */
export const RECORDING_END_MS = Math.max(...FAILOVER.map(({ atMs }) => atMs));

/**
 * The page's view after it has received these messages.
 * @param receivedAtMs the arrival time of a message. Defaults to the time at which it was sent.
 */
export const viewOf = (
  messages: readonly PageMessage[],
  receivedAtMs: (message: PageMessage) => number = (message) =>
    'atMs' in message ? message.atMs : RECORDING_END_MS,
): ClusterView =>
  messages.reduce((view, message) => applyMessage(view, message, receivedAtMs(message)), EMPTY_VIEW);

export function sampleWith(changes: Partial<Sample> & Pick<Sample, 'node'>): Sample {
  return {
    kind: 'sample',
    atMs: RECORDING_END_MS,
    role: 'follower',
    standing: 'voting',
    term: 5,
    votedFor: 'n2',
    leader: 'n2',
    timer: { elapsedMs: 40, timeoutMs: 400 },
    commitIndex: 16,
    appliedIndex: 16,
    lastIndex: 16,
    firstIndex: 1,
    snapshotIndex: null,
    logEnd: [],
    peers: [],
    connections: 0,
    sent: [],
    meters: { overMs: 100, commands: 0, committed: 0, commitMs: null, syncMs: null },
    files: { count: 0, bytes: 0, missing: 0 },
    ...changes,
  };
}

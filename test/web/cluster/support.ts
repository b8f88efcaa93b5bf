import { readFileSync } from 'node:fs';
import {
  EMPTY_VIEW,
  applyMessage,
  type ClusterView,
  type PageMessage,
} from '../../../src/web/cluster/model/cluster-view.ts';
import type { Sample } from '../../../src/status/cluster-events.ts';

/** What three nodes told when n1, which led term 4, was killed: recorded from a real cluster, up to the first commit of term 5. */
export const FAILOVER = readFileSync(new URL('failover.ndjson', import.meta.url), 'utf8')
  .trimEnd()
  .split('\n')
  .map((line) => JSON.parse(line) as Exclude<PageMessage, { kind: 'controls' | 'link' }>);

/** When it was all over, by the clocks of the nodes. */
export const OVER_MS = Math.max(...FAILOVER.map(({ atMs }) => atMs));

/** What a page knows that has heard all this. @param heardAtMs of each message; when it was sent, if nothing else is said. */
export const viewOf = (
  messages: readonly PageMessage[],
  heardAtMs: (message: PageMessage) => number = (message) => ('atMs' in message ? message.atMs : OVER_MS),
): ClusterView =>
  messages.reduce((view, message) => applyMessage(view, message, heardAtMs(message)), EMPTY_VIEW);

export function sampleWith(changes: Partial<Sample> & Pick<Sample, 'node'>): Sample {
  return {
    kind: 'sample',
    atMs: OVER_MS,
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
    ...changes,
  };
}

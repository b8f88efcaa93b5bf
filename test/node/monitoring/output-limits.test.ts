/*
 * Output for operators (the log, the cluster page's events and CLI tables) must stay bounded under a flood.
 */

import { PassThrough } from 'node:stream';
import pino from 'pino';
import { describe, expect, it } from 'vitest';
import { writeIfRoom } from '../../../src/cli/node/node-log.ts';
import { alignTable } from '../../../src/cli/output.ts';
import { Alarms, PeerLog } from '../../../src/node/monitoring/operator-log.ts';
import { reportTo } from '../../../src/node/monitoring/security-log.ts';
import { RecentEvents } from '../../../src/node/monitoring/event-stream.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { Reports } from '../../../src/transport/pipe/reports.ts';

interface Line {
  readonly level: number;
  readonly msg: string;
  readonly unwritten?: number;
}

/** Creates a logger that collects its lines. */
function createLogger() {
  const lines: Line[] = [];
  const logger = pino({}, { write: (line: string) => void lines.push(JSON.parse(line) as Line) });
  return { lines, logger };
}

/** pino's number for the level `warn`. */
const WARN = 40;

describe('documented limits on output for operators', () => {
  it('logs at most 20 failed logins and refused connections a second, and counts the rest', () => {
    const { lines, logger } = createLogger();
    const reports = new Reports(reportTo(logger));
    // 5,000 reports within one second. The last argument is the time in milliseconds.
    for (let i = 0; i < 5_000; i += 1)
      if (i % 2 === 0) reports.connectionRefused('192.0.2.7', 'too many', i / 5);
      else reports.loginFailed({ address: '192.0.2.7' } as never, 'ann123', i, i / 5);
    expect(lines).toHaveLength(20);

    reports.connectionRefused('192.0.2.7', 'too many', 1_000);
    expect(lines.at(-1)?.unwritten).toBe(4_980);
  });

  it('keeps the last 500 events for the cluster page, even during endless elections', () => {
    const recentEvents = new RecentEvents();
    const vote = { kind: 'vote', to: 'n2', term: 1, what: 'request-vote' } as const;
    const other = { kind: 'first-commit', term: 1, index: 1 } as const;
    // 400 other events, then only votes. The last 300 others (from 101 on) and the last 200 votes are kept.
    for (let seq = 1; seq <= 10_000; seq += 1)
      recentEvents.add({ kind: 'happened', node: 'n1', seq, atMs: seq, what: seq <= 400 ? other : vote });
    expect(recentEvents.all).toHaveLength(500);
    expect(recentEvents.all[0]?.seq).toBe(101);
    expect(recentEvents.all.at(-1)?.seq).toBe(10_000);
  });

  it('keeps the event that names a leader through many reconnections', () => {
    const recentEvents = new RecentEvents();
    const times = { leaderHeardAtMs: null, committedAtMs: null };
    const found = { kind: 'role', role: 'follower', term: 1, leader: 'n2', reason: '', ...times } as const;
    const other = { kind: 'peer', peer: 'n3', what: 'connected' } as const;
    for (let seq = 1; seq <= 1_000; seq += 1)
      recentEvents.add({ kind: 'happened', node: 'n1', seq, atMs: seq, what: seq === 1 ? found : other });
    expect(recentEvents.all[0]?.what).toBe(found);
  });

  it('drops log lines instead of buffering them when the output is not read', () => {
    const stream = new PassThrough();
    for (let i = 0; i < 5_000; i += 1) writeIfRoom(stream, `${'x'.repeat(1_023)}\n`);
    // 5 MB were written. At most 1 MiB waits, plus the stream's own buffers.
    expect(stream.writableLength + stream.readableLength).toBeLessThanOrEqual(2 ** 20 + 2 ** 17);
    stream.resume();
  });

  it('logs at most 16 warnings about refused peers with different names', () => {
    const { lines, logger } = createLogger();
    const log = new PeerLog(logger, new Alarms(logger));
    for (let i = 0; i < 2_000; i += 1)
      log.onEvent({ kind: 'refused', peer: nodeId(`stranger${i}`), why: 'no member' });
    expect(lines.filter(({ level }) => level === WARN)).toHaveLength(16);
  });

  it('formats a table of 300,000 rows', () => {
    const rows = Array.from({ length: 300_000 }, (_, i) => [`#room${i}`, 'x']);
    // One more line is the header.
    expect(alignTable(['ROOM', 'NAME'], rows, new Set())).toHaveLength(300_001);
  });
});

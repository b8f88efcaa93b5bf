import { PassThrough } from 'node:stream';
import pino from 'pino';
import { describe, expect, it } from 'vitest';
import { writeIfRoom } from '../../../src/cli/node/node-log.ts';
import { alignTable } from '../../../src/cli/output.ts';
import { Alarms, PeerLog, reportTo } from '../../../src/node/monitoring/operator-log.ts';
import { RecentEvents } from '../../../src/node/monitoring/event-stream.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { Reports } from '../../../src/transport/pipe/rate-limits.ts';

interface Line {
  readonly level: number;
  readonly msg: string;
  readonly unwritten?: number;
}

/** A logger, and what it has written. */
function logged() {
  const lines: Line[] = [];
  const logger = pino({}, { write: (line: string) => void lines.push(JSON.parse(line) as Line) });
  return { lines, logger };
}

const WARN = 40;

describe('each bound that the manual gives for what operators read holds when it is filled', () => {
  it('20 lines a second about failed logins and refused connections, and how many were left out', () => {
    const { lines, logger } = logged();
    const reports = new Reports(reportTo(logger));
    for (let at = 0; at < 5_000; at += 1)
      if (at % 2 === 0) reports.connectionRefused('192.0.2.7', 'too many', at / 5);
      else reports.loginFailed({ address: '192.0.2.7' } as never, 'ann123', at, at / 5);
    expect(lines).toHaveLength(20);
    reports.connectionRefused('192.0.2.7', 'too many', 1_000);
    expect(lines.at(-1)?.unwritten).toBe(4_980);
  });

  it('the last 500 events of a node for the cluster page, elections without end or not', () => {
    const past = new RecentEvents();
    const vote = { kind: 'vote', to: 'n2', term: 1, what: 'request-vote' } as const;
    const other = { kind: 'first-commit', term: 1, index: 1 } as const;
    for (let seq = 1; seq <= 10_000; seq += 1)
      past.add({ kind: 'happened', node: 'n1', seq, atMs: seq, what: seq <= 400 ? other : vote });
    expect(past.all).toHaveLength(500);
    expect(past.all[0]?.seq).toBe(101);
    expect(past.all.at(-1)?.seq).toBe(10_000);
  });

  it('lines that nobody reads are dropped, and memory stays free', () => {
    const stream = new PassThrough();
    for (let at = 0; at < 5_000; at += 1) writeIfRoom(stream, `${'x'.repeat(1_023)}\n`);
    expect(stream.writableLength + stream.readableLength).toBeLessThanOrEqual(2 ** 20 + 2 ** 17);
    stream.resume();
  });

  it('strangers who come to the port for nodes under ever new names are told of a few times', () => {
    const { lines, logger } = logged();
    const log = new PeerLog(logger, new Alarms(logger));
    for (let at = 0; at < 2_000; at += 1)
      log.onEvent({ kind: 'refused', peer: nodeId(`stranger${at}`), why: 'no member' });
    expect(lines.filter(({ level }) => level === WARN)).toHaveLength(16);
  });

  it('a table of as many rows as there can be webhooks, accounts or more', () => {
    const rows = Array.from({ length: 300_000 }, (_, at) => [`#room${at}`, 'x']);
    expect(alignTable(['ROOM', 'NAME'], rows, new Set())).toHaveLength(300_001);
  });
});

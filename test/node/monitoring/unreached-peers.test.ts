/*
 * `UnreachedPeers` reports the nodes that this one cannot connect to. Each test starts with one failed
 * attempt to reach the peer named c.
 */

import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Alarms, PeerLog, type UnreachedPeers } from '../../../src/node/monitoring/operator-log.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';

const peerC = nodeId('c');
const UNREACHABLE_MESSAGE = 'cannot reach c at 127.0.0.1:27013 (nothing is listening there)';
let lines: string[];
let peerLog: PeerLog;
let peers: UnreachedPeers;

beforeEach(() => {
  vi.useFakeTimers();
  lines = [];
  const write = (line: string) => lines.push((JSON.parse(line) as { msg: string }).msg);
  const logger = pino({}, { write });
  peerLog = new PeerLog(logger, new Alarms(logger));
  peers = peerLog.unreached;
  peers.failed(peerC, '127.0.0.1:27013', 'nothing is listening there');
});

afterEach(() => void vi.useRealTimers());

describe('UnreachedPeers', () => {
  it('lists every failed address with its error after ten seconds, until the peer is reached', () => {
    expect(peers.list).toEqual([]);
    vi.advanceTimersByTime(10_000);
    peers.failed(peerC, 'c:7', 'does not answer');
    expect(lines).toEqual([UNREACHABLE_MESSAGE]);
    expect(peers.list).toEqual([{ node: 'c', why: `${UNREACHABLE_MESSAGE} or c:7 (does not answer)` }]);
    peers.reached(peerC);
    expect(peers.list).toEqual([]);
  });

  it('suggests comparing configurations if the unreachable peer has connected to this node', () => {
    peers.onIncoming(peerC);
    vi.advanceTimersByTime(10_000);
    expect(lines).toEqual([
      `${UNREACHABLE_MESSAGE}, although c has connected to this node. Compare the peer address of c in both configurations`,
    ]);
  });

  it('does not suggest comparing configurations after a working link went silent, until the peer connects again', () => {
    peerLog.onEvent({ kind: 'accepted', peer: peerC });
    peers.reached(peerC);
    peerLog.onEvent({ kind: 'disconnected', peer: peerC, why: 'does not answer' });
    peers.failed(peerC, 'c:7', 'does not answer');
    vi.advanceTimersByTime(10_000);
    expect(lines.at(-1)).toBe('cannot reach c at c:7 (does not answer)');

    peerLog.onEvent({ kind: 'accepted', peer: peerC });
    expect(peers.list).toEqual([{ node: 'c', why: expect.stringContaining('Compare the peer address') }]);
  });

  it('logs nothing if the peer is reached soon', () => {
    peers.reached(peerC);
    vi.advanceTimersByTime(10_000);
    expect(lines).toEqual([]);
  });
});

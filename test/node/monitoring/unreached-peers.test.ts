import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { UnreachedPeers } from '../../../src/node/monitoring/operator-log.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';

const c = nodeId('c');
const UNREACHABLE_MESSAGE = 'cannot reach c at 127.0.0.1:27013 (nothing is listening there)';
let lines: string[];
let peers: UnreachedPeers;

beforeEach(() => {
  vi.useFakeTimers();
  lines = [];
  const write = (line: string) => lines.push((JSON.parse(line) as { msg: string }).msg);
  peers = new UnreachedPeers(pino({}, { write }));
  peers.failed(c, '127.0.0.1:27013', 'nothing is listening there');
});

afterEach(() => void vi.useRealTimers());

describe('UnreachedPeers', () => {
  it('lists every failed address with its error after ten seconds, until the peer is reached', () => {
    expect(peers.list).toEqual([]);
    vi.advanceTimersByTime(10_000);
    peers.failed(c, 'c:7', 'does not answer');
    expect(lines).toEqual([UNREACHABLE_MESSAGE]);
    expect(peers.list).toEqual([{ node: 'c', why: `${UNREACHABLE_MESSAGE} or c:7 (does not answer)` }]);
    peers.reached(c);
    expect(peers.list).toEqual([]);
  });

  it('suggests comparing configurations if the unreachable peer has connected to this node', () => {
    peers.onIncoming(c);
    vi.advanceTimersByTime(10_000);
    expect(lines).toEqual([
      `${UNREACHABLE_MESSAGE}, although c has connected to this node. Compare the peer address of c in both configurations`,
    ]);
  });

  it('logs nothing if the peer is reached soon', () => {
    peers.reached(c);
    vi.advanceTimersByTime(10_000);
    expect(lines).toEqual([]);
  });
});

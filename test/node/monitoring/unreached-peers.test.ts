import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { UnreachedPeers } from '../../../src/node/monitoring/operator-log.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';

const c = nodeId('c');
const nowhere = 'cannot reach c at 127.0.0.1:27013 (nothing is listening there)';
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

describe('a node that cannot be reached', () => {
  it('is told of with every address and its answer, once it has lasted', () => {
    expect(peers.list).toEqual([]);
    vi.advanceTimersByTime(10_000);
    peers.failed(c, 'c:7', 'does not answer');
    expect(lines).toEqual([nowhere]);
    expect(peers.list).toEqual([{ node: 'c', why: `${nowhere} or c:7 (does not answer)` }]);
    peers.reached(c);
    expect(peers.list).toEqual([]);
  });

  it('and has connected itself, has another address in one of two configurations', () => {
    peers.onIncoming(c);
    vi.advanceTimersByTime(10_000);
    expect(lines).toEqual([
      `${nowhere}, although c has connected to this node. Compare the peer address of c in both configurations`,
    ]);
  });

  it('is nothing to speak of if it comes soon', () => {
    peers.reached(c);
    vi.advanceTimersByTime(10_000);
    expect(lines).toEqual([]);
  });
});

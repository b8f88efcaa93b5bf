/*
 * Before a leader stops, `handOver(node, timeoutMs)` tries to transfer leadership to another node. An attempt
 * succeeds (`taken-over`), fails (`given-up`), finds no target (`none-to-ask`), or hangs (`no-answer`).
 */

import { describe, expect, it } from 'vitest';
import { handOver, type HandoverSource } from '../../src/node/hand-over.ts';

const LONG_MS = 60_000;
const never = new Promise<never>(() => undefined);

/**
 * A fake leader whose leadership transfers have these outcomes, in order. `attemptsMade` collects those that
 * were used.
 */
function fakeLeader(...outcomes: readonly ('taken-over' | 'given-up' | 'none-to-ask' | 'no-answer')[]) {
  const attemptsMade: string[] = [];
  const node: HandoverSource = {
    get isLeader() {
      return attemptsMade.at(-1) !== 'taken-over';
    },
    transfer: () => {
      const attempt = outcomes[attemptsMade.length] ?? 'no-answer';
      attemptsMade.push(attempt);
      return Promise.resolve(attempt === 'none-to-ask' ? attempt : 'asked');
    },
    waitForTransfer: () => (attemptsMade.at(-1) === 'no-answer' ? never : Promise.resolve()),
  };
  return { node, attemptsMade };
}

describe('handOver', () => {
  it('retries until another node takes over leadership', async () => {
    const { node, attemptsMade } = fakeLeader('given-up', 'given-up', 'taken-over');
    await handOver(node, LONG_MS);
    expect(attemptsMade).toEqual(['given-up', 'given-up', 'taken-over']);
  });

  it('stops when there is no node to transfer to', async () => {
    const { node, attemptsMade } = fakeLeader('given-up', 'none-to-ask');
    await handOver(node, LONG_MS);
    expect(attemptsMade).toEqual(['given-up', 'none-to-ask']);
  });

  it('gives up after the timeout', async () => {
    const { node, attemptsMade } = fakeLeader('given-up', 'no-answer');
    await handOver(node, 1);
    expect(attemptsMade.length).toBeLessThanOrEqual(2);
  });

  it('starts no transfer if the node is not the leader', async () => {
    const { node, attemptsMade } = fakeLeader('taken-over');
    // This one attempt ends its leadership, so `handOver` must add no second one.
    await node.transfer();
    await handOver(node, LONG_MS);
    expect(attemptsMade).toHaveLength(1);
  });
});

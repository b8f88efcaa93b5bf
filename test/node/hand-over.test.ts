import { describe, expect, it } from 'vitest';
import { handOver, type HandoverSource } from '../../src/node/replication.ts';

const LONG_MS = 60_000;
const never = new Promise<never>(() => undefined);

/**
 * A fake leader whose leadership transfers have these outcomes, in order. `asked` collects the outcomes of
 * the attempts made.
 */
function leader(...attempts: readonly ('taken-over' | 'given-up' | 'none-to-ask' | 'no-answer')[]) {
  const asked: string[] = [];
  const node: HandoverSource = {
    get isLeader() {
      return asked.at(-1) !== 'taken-over';
    },
    transfer: () => {
      const attempt = attempts[asked.length] ?? 'no-answer';
      asked.push(attempt);
      return Promise.resolve(attempt === 'none-to-ask' ? attempt : 'asked');
    },
    waitForTransfer: () => (asked.at(-1) === 'no-answer' ? never : Promise.resolve()),
  };
  return { node, asked };
}

describe('handOver', () => {
  it('retries until another node takes over leadership', async () => {
    const { node, asked } = leader('given-up', 'given-up', 'taken-over');
    await handOver(node, LONG_MS);
    expect(asked).toEqual(['given-up', 'given-up', 'taken-over']);
  });

  it('stops when there is no node to transfer to', async () => {
    const { node, asked } = leader('given-up', 'none-to-ask');
    await handOver(node, LONG_MS);
    expect(asked).toEqual(['given-up', 'none-to-ask']);
  });

  it('gives up after the timeout', async () => {
    const { node, asked } = leader('given-up', 'no-answer');
    await handOver(node, 1);
    expect(asked.length).toBeLessThanOrEqual(2);
  });

  it('starts no transfer if the node is not the leader', async () => {
    const { node, asked } = leader('taken-over');
    await node.transfer();
    await handOver(node, LONG_MS);
    expect(asked).toHaveLength(1);
  });
});

import { describe, expect, it } from 'vitest';
import { handOver, type HandoverSource } from '../../src/node/replication.ts';

const LONG_MS = 60_000;
const never = new Promise<never>(() => undefined);

/** A leader of which each attempt to hand over ends like this. */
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

describe('a leader that leaves', () => {
  it('tries another node when one does not take over', async () => {
    const { node, asked } = leader('given-up', 'given-up', 'taken-over');
    await handOver(node, LONG_MS);
    expect(asked).toEqual(['given-up', 'given-up', 'taken-over']);
  });

  it('does not wait if there is nobody to ask', async () => {
    const { node, asked } = leader('given-up', 'none-to-ask');
    await handOver(node, LONG_MS);
    expect(asked).toEqual(['given-up', 'none-to-ask']);
  });

  it('does not wait for ever', async () => {
    const { node, asked } = leader('given-up', 'no-answer');
    await handOver(node, 1);
    expect(asked.length).toBeLessThanOrEqual(2);
  });

  it('asks nobody if it does not lead', async () => {
    const { node, asked } = leader('taken-over');
    await node.transfer();
    await handOver(node, LONG_MS);
    expect(asked).toHaveLength(1);
  });
});

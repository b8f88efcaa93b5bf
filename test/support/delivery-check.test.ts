import { describe, expect, it } from 'vitest';
import { NO_PROBLEMS, checkDelivery } from './delivery-check.ts';
import { SendOutcomes, type TestSender } from './senders.ts';

/** A sender whose messages to wayne with these numbers were acknowledged, or have an unknown outcome. */
function fakeSender(
  name: string,
  acknowledged: readonly number[],
  inDoubt: readonly number[] = [],
): TestSender {
  const outcomes = new SendOutcomes();
  const message = (count: number): { to: string; text: string } => ({
    to: 'wayne',
    text: `${name} ${count}`,
  });
  outcomes.acknowledged.push(...acknowledged.map(message));
  outcomes.inDoubt.push(...inDoubt.map(message));
  const idle = (): void => undefined;
  return { name, outcomes, run: () => Promise.resolve(), stop: idle, pause: idle, resume: idle };
}

/** The messages with these sequence numbers, as the recipient got them. */
const received = (from: string, ...counts: readonly number[]) =>
  counts.map((count, index) => ({ id: index + 1, from, time: '', text: `${from} ${count}` }));

describe('checkDelivery', () => {
  it('accepts acknowledged messages that arrive once and in order, and optional in-doubt ones', () => {
    expect(checkDelivery([fakeSender('ann', [1, 3], [2, 4])], 'wayne', received('ann', 1, 2, 3))).toEqual(
      NO_PROBLEMS,
    );
  });

  it('reports lost, duplicated, never-sent and reordered messages', () => {
    const messages = received('ann', 1, 3, 2, 3, 9);
    expect(checkDelivery([fakeSender('ann', [1, 2, 3, 4])], 'wayne', messages)).toEqual({
      ...NO_PROBLEMS,
      lost: ['ann 4'],
      duplicated: ['ann 3'],
      invented: ['ann 9'],
      outOfOrder: ['ann 2'],
    });
  });
});

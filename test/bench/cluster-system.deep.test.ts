/*
 * Tests the benchmark's load generator against a real cluster of three nodes. The clients connect either all
 * to the leader or spread over the nodes. `acknowledgedInAll` includes the warm-up.
 */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { measure } from '../../bench/measure.ts';
import { ClusterSystem } from '../../bench/system/cluster-system.ts';
import { LOAD_KINDS, type LoadKind } from '../../bench/system/system.ts';

let system: ClusterSystem;
beforeAll(async () => {
  system = await ClusterSystem.start();
});
afterAll(() => system.stop());

const measureUnder = async (kind: LoadKind) =>
  measure(system, await system.load(kind), { inFlight: 24, connections: 3 }, { warmMs: 100, runMs: 400 });

describe('ClusterSystem under load', () => {
  it.each([LOAD_KINDS.leader, LOAD_KINDS.spread])(
    'stores exactly the acknowledged messages with clients $clients',
    async (kind) => {
      const before = await system.stored();
      const { acknowledgedInAll, unanswered, refused } = await measureUnder(kind);
      expect(acknowledgedInAll).toBeGreaterThan(0);
      expect({ unanswered, refused }).toEqual({ unanswered: 0, refused: 0 });
      expect(await system.stored()).toBe(before + acknowledgedInAll);
    },
  );

  it('measures the delivery of every message to online recipients', async () => {
    const { acknowledgedInAll, pushed, unanswered } = await measureUnder(LOAD_KINDS['spread-online']);
    expect(acknowledgedInAll).toBeGreaterThan(0);
    expect(unanswered, 'neither an answer nor a push is missing').toBe(0);
    expect(pushed?.count ?? 0).toBeGreaterThan(0);
  });
});

it('ClusterSystem reports a node that exits during the start, without waiting for its timeout', async () => {
  await expect(ClusterSystem.start({ extraFlags: ['--no-such-flag'] })).rejects.toMatchObject({
    message: expect.stringMatching(/n\d \| exited: code 9/),
    cause: { cause: { name: 'AbortError' } },
  });
});

/*
 * The core's read-only view of its timer: the election timer on a follower, and the heartbeat timer on a
 * leader.
 */

import { expect, it } from 'vitest';
import {
  ELECTION_TICKS,
  heartbeat,
  heartbeatResponse,
  leader,
  n1,
  n2,
  Server,
  THREE,
} from './support/server.ts';

it('the timer shows a follower’s elapsed election ticks, which a heartbeat resets (§5.2)', () => {
  const server = new Server({ members: THREE });
  server.tick(3);
  expect(server.core.timer.elapsedTicks).toBe(3);
  expect(server.core.timer.timeoutTicks).toBeGreaterThanOrEqual(ELECTION_TICKS);
  expect(server.core.timer.timeoutTicks).toBeLessThan(2 * ELECTION_TICKS);
  server.receive(n2, heartbeat(1));
  expect(server.core.timer.elapsedTicks).toBe(0);
});

it('ticksUntilDue counts the ticks until the next effect, so the driver can sleep until then', () => {
  const { server } = leader({ members: [n1, n2] });
  for (let beats = 0; beats < 3; beats += 1) {
    const { ticksUntilDue } = server.core;
    expect(ticksUntilDue).toBe(server.core.timer.timeoutTicks);
    expect(server.tick(ticksUntilDue - 1)).toEqual([]);
    expect(server.tick()).not.toEqual([]);
    server.receive(n2, heartbeatResponse(server));
  }
  const follower = new Server({ members: THREE });
  follower.receiveDurably(n2, heartbeat(1));
  expect(follower.tick(follower.core.ticksUntilDue - 1)).toEqual([]);
  expect(follower.tick()).not.toEqual([]);
});

it('the timer shows a leader’s ticks since its last heartbeat', () => {
  const { server } = leader({ members: [n1, n2] });
  const { timeoutTicks } = server.core.timer;
  server.tick(timeoutTicks - 1);
  expect(server.core.timer.elapsedTicks).toBe(timeoutTicks - 1);
  server.tick();
  expect(server.core.timer.elapsedTicks).toBe(0);
});

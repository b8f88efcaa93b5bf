/* Measures how long the users of a dead leader wait, who must first notice and move to another node. */

import { EventEmitter, once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { SLOW_ROUND_TRIP_MS, defaultLimits } from '../../src/client/client-types.ts';
import { createCommandClient, type CommandClient } from '../../src/client/create-client.ts';
import { assertOk } from '../../src/client/requests.ts';
import type { ClusterSystem } from '../system/cluster-system.ts';

const BEAT_MS = 1_000;
const GIVE_UP_MS = 60_000;

/** Both times begin at the fault. */
export interface UserWaits {
  /** Until a message that a user sends at that moment is acknowledged. */
  readonly sendMs: number;
  /** Until a user who only reads has the message that another node's user sends at that moment. */
  readonly receiveMs: number;
}

/** Runs one trial with new users, and brings the node back. */
export async function measureOwnUsers(
  system: ClusterSystem,
  signal: 'SIGKILL' | 'SIGSTOP',
  trial: number,
): Promise<UserWaits> {
  const leaderIndex = await system.leader();
  const node = system.config.nodes[leaderIndex];
  const leader = node && system.cluster.process(node.id);
  if (node === undefined || leader === undefined) throw new Error('there is no leader to strike');

  const received = new EventEmitter();
  const sender = connect(system, leaderIndex);
  const reader = connect(system, leaderIndex, (text) => received.emit(text));
  const other = connect(system, leaderIndex + 1);
  try {
    for (const [name, client] of Object.entries({ sender, reader, other }))
      assertOk(await client.send(`1|${name}-${trial}x`));

    // The fault comes at a uniformly random point between two beats.
    await sleep(defaultLimits.stableMs + Math.random() * BEAT_MS);
    const faultAtMs = performance.now();
    const elapsedMs = (): number => performance.now() - faultAtMs;
    leader.signal(signal);
    const [sendMs, receiveMs] = await Promise.all([
      sender.send(`3|other-${trial}x|question`).then(assertOk).then(elapsedMs),
      once(received, 'answer', { signal: AbortSignal.timeout(GIVE_UP_MS) }).then(elapsedMs),
      other.send(`3|reader-${trial}x|answer`).then(assertOk),
    ]);

    leader.signal('SIGKILL');
    await leader.exited;
    system.cluster.start(node);
    return { sendMs, receiveMs };
  } finally {
    await Promise.all([sender, reader, other].map((client) => client.close()));
  }
}

/** Connects to the node with this index, with the options of the interactive terminal. */
function connect({ config }: ClusterSystem, index: number, onText?: (text: string) => void): CommandClient {
  const nodes = config.nodes.map(({ id, client }) => ({ id, ...client }));
  return createCommandClient({
    nodes: [...nodes.slice(index), ...nodes.slice(0, index)],
    begin: 'with-the-first',
    as: 'device',
    beats: true,
    limits: { maxInFlight: 1, maxRoundTripMs: SLOW_ROUND_TRIP_MS },
    giveUpAfterMs: GIVE_UP_MS,
    onMessage: ({ text }) => onText?.(text),
  });
}

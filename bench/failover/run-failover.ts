import { setTimeout as sleep } from 'node:timers/promises';
import { sendAdminRequest } from '../../src/cli/api/admin-request.ts';
import { operatorCredentials } from '../../src/cli/api/credentials.ts';
import { formatAddress } from '../../src/config/address.ts';
import type { NodeConfig } from '../../src/config/cluster-config.ts';
import { ClusterSystem } from '../system/cluster-system.ts';
import { measureOwnUsers, type UserWaits } from './own-users.ts';
import { Prober } from './prober.ts';

/** The faults that can be injected into the leader. Flags and output call them "blows". */
export const FAULTS = {
  none: 'nothing befalls it: how long this machine keeps everybody waiting by itself',
  kill: 'kill -9 of the leader: its connections are reset',
  stop: 'the leader is asked to stop (SIGTERM) and hands over',
  transfer: 'the leader is asked to hand over (conclave transfer)',
  cut: 'the leader is frozen (SIGSTOP): as if its network were cut, no reset is seen',
} as const;

export type Fault = keyof typeof FAULTS;

export interface FailoverResult {
  readonly blow: Fault;
  /** The longest time without an acknowledgement in each trial, in milliseconds. */
  readonly silencesMs: readonly number[];
  readonly acknowledged: number;
  /** Messages that may or may not have been stored. */
  readonly unknown: number;
  readonly stored: number;
  /** The waits of the leader's own users in each trial. Empty unless the leader dies. */
  readonly ownUsers: readonly UserWaits[];
}

const SIGNALS = { kill: 'SIGKILL', stop: 'SIGTERM', cut: 'SIGSTOP' } as const;
const CALM_MS = 700;
const PHASE_MS = 300;
/** A trial ends after this long without an acknowledgement. */
const GIVE_UP_MS = 30_000;
const AFTERMATH_MS = 1_000;
const SETTLE_MS = 8_000;

/**
 * Repeatedly injects a fault into the leader while probes are sent. Throws if an acknowledged message is
 * lost.
 */
export async function runFailover(
  blow: Fault,
  trials: number,
  say: (line: string) => void,
  heartbeatMs?: number,
): Promise<FailoverResult> {
  const system = await ClusterSystem.start({ heartbeatMs });
  try {
    const prober = await Prober.start(system.config.nodes.map(({ client }) => client));
    const silencesMs: number[] = [];
    for (let trial = 1; trial <= trials; trial += 1) {
      // The fault comes at a random point between two heartbeats.
      await sleep(CALM_MS + Math.random() * PHASE_MS);
      const ms = await injectFault(system, prober, blow);
      silencesMs.push(ms);
      say(`${blow} ${trial}: ${ms.toFixed(0)} ms`);
    }
    prober.stop();
    await settled(prober);
    const stored = await system.stored();
    const { acknowledgedCount: acknowledged, unknownCount: unknown } = prober.meter;
    if (stored < acknowledged || stored > acknowledged + unknown)
      throw new Error(
        `${acknowledged} messages were acknowledged, ${unknown} are in doubt, ${stored} are stored`,
      );

    // These trials run without the probes, whose messages have been counted by now.
    const ownUsers: UserWaits[] = [];
    if (blow === 'kill' || blow === 'cut')
      for (let trial = 1; trial <= trials; trial += 1) {
        const waits = await measureOwnUsers(system, SIGNALS[blow], trial);
        ownUsers.push(waits);
        say(
          `${blow} ${trial}, own users: send ${waits.sendMs.toFixed(0)} ms, receive ${waits.receiveMs.toFixed(0)} ms`,
        );
      }
    return { blow, silencesMs, acknowledged, unknown, stored, ownUsers };
  } finally {
    await system.stop();
  }
}

async function injectFault(system: ClusterSystem, { meter }: Prober, blow: Fault): Promise<number> {
  const leaderIndex = await system.leader();
  const node = system.config.nodes[leaderIndex];
  const leader = node === undefined ? undefined : system.cluster.process(node.id);
  if (node === undefined || leader === undefined) throw new Error('there is no leader to strike');
  meter.markFault(performance.now());
  if (blow === 'transfer') await handOver(system, node);
  else if (blow !== 'none') leader.signal(SIGNALS[blow]);
  const untilMs = performance.now() + GIVE_UP_MS;
  while (meter.firstAfterMs === null && performance.now() < untilMs) await sleep(5);
  await sleep(AFTERMATH_MS);
  const { longestMs } = meter;
  if (blow === 'cut') leader.signal('SIGCONT');
  else if (blow === 'kill' || blow === 'stop') {
    await leader.exited;
    system.cluster.start(node);
  }
  await system.leader();
  return longestMs;
}

async function handOver({ config }: ClusterSystem, { http }: NodeConfig): Promise<void> {
  const request = { method: 'POST', path: '/transfer', body: { to: null } } as const;
  const credentials = operatorCredentials({ config: config.file });
  const { code, message } = await sendAdminRequest(formatAddress(http), request, credentials);
  if (code !== 'done') throw new Error(`the leader did not hand over: ${message}`);
}

/** Waits until no probe is outstanding, at most for the longest time that a command may wait. */
async function settled({ meter }: Prober): Promise<void> {
  const untilMs = performance.now() + SETTLE_MS;
  while (meter.open > 0 && performance.now() < untilMs) await sleep(20);
}

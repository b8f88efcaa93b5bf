import { runClosedLoop, type LoadResult } from '../src/cli/local/bench.ts';
import { machineTimeUs, processorTimeUs, residentBytes } from './system/proc-stat.ts';
import type { LoadSource, System } from './system/system.ts';

/** A level of load: the messages in flight, and the connections that carry them. */
export interface Level {
  readonly inFlight: number;
  readonly connections: number;
}

export interface Measurement extends LoadResult {
  /** Processor time of all servers together, for one acknowledged message, in microseconds. */
  readonly serverCpuUs: number;
  /** Processor time of the load generator for one acknowledged message, in microseconds. */
  readonly clientCpuUs: number;
  /** Cores used by other processes on the machine. */
  readonly otherCores: number;
  /** Resident memory of all servers together, at the end of the measured time. */
  readonly residentBytes: number;
}

export interface Duration {
  readonly warmMs: number;
  /** Extends the warm-up until it resolves. */
  readonly untilWarm?: (acknowledged: () => number) => Promise<void>;
  readonly runMs: number;
}

/** Runs one level of load on one system, and measures its speed and resource use. */
export async function measure(
  system: System,
  source: LoadSource,
  level: Level,
  duration: Duration,
): Promise<Measurement> {
  const usage = { servers: 0, client: 0, machine: 0, resident: 0 };
  const addUsage = (sign: 1 | -1): void => {
    const { user, system: kernel } = process.cpuUsage();
    usage.servers += sign * sum(system.pids.map(processorTimeUs));
    usage.client += sign * (user + kernel);
    usage.machine += sign * machineTimeUs();
    usage.resident = sum(system.pids.map(residentBytes));
  };
  const result = await runClosedLoop({
    ...level,
    ...duration,
    open: (index) => source.open(index),
    onBegin: () => addUsage(-1),
    onEnd: () => addUsage(1),
  });
  const { count } = result.acknowledged;
  return {
    ...result,
    serverCpuUs: usage.servers / count,
    clientCpuUs: usage.client / count,
    otherCores: Math.max(0, usage.machine - usage.servers - usage.client) / (result.seconds * 1e6),
    residentBytes: usage.resident,
  };
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

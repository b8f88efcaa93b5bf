import { readFileSync, readdirSync } from 'node:fs';

/** The kernel counts CPU time in hundredths of a second. */
const TICK_US = 10_000;

/** Where `utime`, `stime`, `cutime` and `cstime` are among the fields after the name in /proc/PID/stat. */
const TIME_FIELDS = [11, 12, 13, 14];

/**
 * The user and system CPU time of all threads of a process and of its children, in microseconds. 0 if there
 * is no such process. Children count because Redis compacts its log in a forked process.
 */
export function processorTimeUs(pid: number): number {
  const stat = readOrNothing(`/proc/${pid}/stat`);
  // The name in parentheses may contain spaces. The fields after it are separated by spaces.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  let timeUs = 0;
  for (const index of TIME_FIELDS) timeUs += Number(fields[index] ?? 0) * TICK_US;

  // `cutime` and `cstime` cover only children that have ended, so the main thread's running ones are added.
  const children = readOrNothing(`/proc/${pid}/task/${pid}/children`).match(/\d+/g) ?? [];
  for (const child of children) timeUs += processorTimeUs(Number(child));
  return timeUs;
}

/** The CPU time of the threads that a process has now, in milliseconds. It is exact, but omits ended ones. */
export function threadTimeMs(pid: number): number {
  const timesNs = readdirSync(`/proc/${pid}/task`).map((thread) =>
    Number.parseInt(readOrNothing(`/proc/${pid}/task/${thread}/schedstat`) || '0'),
  );
  return timesNs.reduce((sum, it) => sum + it) / 1e6;
}

/** The resident memory of a process. 0 if there is no such process. */
export function residentBytes(pid: number): number {
  return kibibytesOf(pid, 'VmRSS') * 1_024;
}

/** The peak resident memory of a process. */
export function peakResidentBytes(pid: number): number {
  return kibibytesOf(pid, 'VmHWM') * 1_024;
}

/** The busy time of all processors since boot, in microseconds. */
export function machineTimeUs(): number {
  const [first = ''] = readOrNothing('/proc/stat').split('\n');
  const [user = 0, nice = 0, system = 0, , , irq = 0, softIrq = 0, steal = 0] = first
    .trim()
    .split(/\s+/)
    .slice(1)
    .map(Number);
  return (user + nice + system + irq + softIrq + steal) * TICK_US;
}

function kibibytesOf(pid: number, field: string): number {
  const [, kibibytes] = new RegExp(`${field}:\\s+(\\d+)`).exec(readOrNothing(`/proc/${pid}/status`)) ?? [];
  return Number(kibibytes ?? 0);
}

function readOrNothing(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return '';
  }
}

import { readFileSync } from 'node:fs';

/**
 * Indexes of user and kernel time in /proc/PID/stat, counted from after the program's name, which may contain
 * spaces.
 */
const USER = 11;
const SYSTEM = 12;
/** These fields count hundredths of a second on every Linux. */
const TICK_MS = 10;

/** The CPU time that a process has used, in milliseconds, or null if /proc does not have it. */
export function cpuMsOf(pid: number): number | null {
  let stat: string;
  try {
    stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
  } catch {
    return null;
  }
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[USER]) + Number(fields[SYSTEM])) * TICK_MS;
}

/* Performance tuning for a node's process: flags for V8, and environment variables for the allocator. */

import { setFlagsFromString } from 'node:v8';

/**
 * The V8 flags of a node's process. V8 creates objects in the "young generation", and frees the dead ones
 * there in short collections, called scavenges. Objects that survive move to the old generation, which only a
 * full collection cleans.
 */
export const NODE_FLAGS: readonly string[] = [
  // A small young generation makes scavenges frequent but short. It is still large enough that the objects of
  // a message in transit die before a scavenge would have to copy them.
  '--max-semi-space-size=8',
  // One worker thread instead of four, because their marking and compiling takes cores from the main thread.
  '--v8-pool-size=1',
  ...runtimeFlags(),
];

/** Returns the flags that V8 also accepts in a running process. */
export function runtimeFlags(): readonly string[] {
  return [
    // Scavenges use one thread, because more would compete for the cores that the nodes need.
    '--no-parallel-scavenge',
    // A full collection runs once the heap has grown by 300% since the last one, or halfway to its limit.
    // Messages are stored off-heap, so the heap is usually small. By default V8 would collect it after every
    // 8 MiB, which is almost constantly on a follower under load. The cost is more memory in a chat with many
    // accounts.
    '--heap-growing-percent=300',
    // Keeps the bytecode of functions that have not been called for a long time, which V8 would discard.
    '--no-flush-bytecode',
    // Objects always start in the young generation. By default, once the objects from one line of code have
    // survived, V8 creates that line's later objects in the old one. Log entries survive only while a node
    // starts. Later ones would die in the old generation, and keep their buffers until a full collection.
    '--no-allocation-site-pretenuring',
  ];
}

/**
 * Makes V8 optimize functions after an eighth of the default number of calls. With few messages in flight, a
 * function runs only a few hundred times a second. By default it would stay slow for minutes, with the
 * compiler busy throughout.
 */
export const OPTIMIZE_EARLY = '--invocation-count-for-turbofan=375';

/**
 * Environment variables that tune glibc's allocator. In order, they make it:
 * - serve allocations up to 32 MiB from its own heap, so that freed blocks are reused;
 * - return memory to the system only once 64 MiB are free at the top of that heap;
 * - use 2 MB pages (from glibc 2.35 on).
 * By default, each off-heap block of messages would be faulted in page by page. Where page faults are slow,
 * as in some virtual machines, that took a fifth of all work, and half of the startup time with much data.
 */
export const NODE_VARIABLES: Readonly<Record<string, string>> = {
  MALLOC_MMAP_THRESHOLD_: '33554432',
  MALLOC_TRIM_THRESHOLD_: '67108864',
  GLIBC_TUNABLES: 'glibc.malloc.hugetlb=1',
};

/**
 * Makes V8 compile each file completely when it is loaded. Otherwise a function is compiled at its first
 * call, and a new leader would compile its code while all other nodes wait. It is set after the packages are
 * loaded, because a node calls little of them, and compiling them takes longer than all of our code.
 */
export const COMPILE_ALL = '--no-lazy';

/** The part of `process` that `applyNodeFlags` uses. */
export interface ExecProcess {
  readonly execPath: string;
  readonly execArgv: readonly string[];
  readonly argv: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly send?: unknown;
  /** Replaces this process's program. Not every system has it. */
  execve?(file: string, args: readonly string[], env: NodeJS.ProcessEnv): void;
}

/**
 * Re-executes this process with the V8 flags and environment variables of a node, as `conclave up` sets them.
 * Its pid, terminal and parent stay the same. Without `execve`, it sets the flags that V8 accepts at runtime.
 * Does nothing if the process already has the flags.
 */
export function applyNodeFlags(proc: ExecProcess = process, setV8Flag = setFlagsFromString): void {
  // `send` exists only if the parent opened an IPC channel. That would not survive the exec, and such a
  // parent has chosen the flags itself.
  if (hasNodeFlags(proc) || proc.send !== undefined) return;
  const [, ...args] = proc.argv;
  try {
    proc.execve?.(proc.execPath, [proc.execPath, ...NODE_FLAGS, ...proc.execArgv, ...args], {
      ...NODE_VARIABLES,
      ...proc.env,
    });
  } catch {
    // `execve` is not supported on this system.
  }
  // Reached only without `execve`, because a successful call never returns.
  for (const flag of runtimeFlags()) setV8Flag(flag);
}

/**
 * Sets `OPTIMIZE_EARLY`, unless a parent has chosen other flags. Call it once the node has applied its log.
 * During the start, the flag would make V8 compile hundreds of functions that hardly matter.
 */
export function optimizeEarly(proc: ExecProcess = process, setV8Flag = setFlagsFromString): void {
  const usesOurFlags = hasNodeFlags(proc) || proc.send === undefined;
  if (usesOurFlags) setV8Flag(OPTIMIZE_EARLY);
}

/** The flags are only passed together, so the first stands for all. */
const hasNodeFlags = ({ execArgv }: ExecProcess): boolean => execArgv.includes(NODE_FLAGS[0] ?? '');

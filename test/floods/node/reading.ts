import type { Meter } from '../../../src/base/caches.ts';
import type { NodeMeters } from '../../../src/node/monitoring/node-meters.ts';

/** The header in which a flood's HTTP request names its entry point. */
export const ENTRY_HEADER = 'x-entry';

/** The node's clock advances with its work. At this rate, `budgets.turn` is about one budget of time. */
export const UNITS_PER_MS = 1_000;

/** Identifies a connection at both of its ends. */
export const connectionName = (clientAddress = '', clientPort = 0, nodePort = 0): string =>
  `${clientAddress}:${clientPort} to ${nodePort}`;

/** What a node holds at one moment, and what it has done since the last reading. */
export interface Reading extends NodeMeters {
  /** The heap without compiled code, and all buffers. In an estimated reading, it includes old garbage. */
  readonly retainedBytes: number;
  readonly acceptedSockets: number;
  readonly outgoingSockets: number;
  /** The open files in the node's folder. */
  readonly openFiles: number;
  /** The size of the chat's state, as `memoryMB` counts it. */
  readonly stateBytes: number;
  readonly caches: readonly Meter[];
  /** All commands that the chat has applied. */
  readonly applied: { readonly commands: number; readonly bytes: number };
  /** The number of objects or entries, by their site in the source (`counters.ts`). Empty if estimated. */
  readonly census: Readonly<Record<string, number>>;
  /** The census of the node's components, which are the objects that it had before any flood. */
  readonly components: Readonly<Record<string, number>>;

  /** The units of work in the longest turn (`turns.ts`). */
  readonly longestTurn: number;
  /** Describes each response with status 500, and each error in the log. */
  readonly errors: readonly string[];
  /** The entry points at which an HTTP request has succeeded. */
  readonly accepted: readonly string[];
  /** By entry point, the most HTTP requests that have waited for a response at the same time. */
  readonly maxUnanswered: Readonly<Record<string, number>>;
  /** The log's lines about successful logins and changes of accounts. `logLines` counts all others. */
  readonly accountEventLines: number;
  readonly logLines: number;
}

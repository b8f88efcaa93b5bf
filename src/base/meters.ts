/*
 * The meters of what clients can make a node hold: its queues and its connections. A meter is a reading at
 * one moment, which is computed only when somebody asks. `node/monitoring/node-meters.ts` lists all of them.
 *
 * A queue holds work that waits, and a table holds records such as rate limits. Whatever they drop is lost,
 * and is counted.
 */

/** One queue, buffer or table. */
export interface QueueMeter {
  /** An upper estimate of the memory that it holds. It is 0 while nothing waits. */
  readonly bytes: number;
  readonly limitBytes: number;
  /** How many items were evicted, refused or given up, since the node started. */
  readonly dropped: number;
}

/** One limit on connections. Each connection that a node has accepted counts against exactly one. */
export interface ConnectionMeter {
  readonly open: number;
  readonly limit: number;
  /** How many connections were evicted or refused at the limit, since the node started. */
  readonly dropped: number;
}

/*
 * The list of everything that clients can fill at a node. `/metrics` and the tests walk it.
 */

import type { ConnectionMeter, QueueMeter } from '../../base/meters.ts';
import type { AssembledNode } from '../start-node.ts';

/** The readings of all meters of a node, by name. */
export interface NodeMeters {
  readonly queues: Readonly<Record<string, QueueMeter>>;
  readonly connections: Readonly<Record<string, ConnectionMeter>>;
}

/** Reads all meters of a node. */
export function readMeters({ replication }: AssembledNode): NodeMeters {
  return {
    queues: { 'pipe-buffers': replication.service.meter },
    connections: { chat: replication.pipe.meter },
  };
}

/* Compares a node's heap with the chat's memory limit, which was chosen for the nodes that came before it. */

import { getHeapStatistics } from 'node:v8';
import { MIB } from '../../base/units.ts';
import type { ClusterConfig } from '../../config/cluster-config.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import { heapAdvice, maxChatBytes } from './settings.ts';

type Heap = NonNullable<NodeStatus['heap']>;

/** The `heap` field of this process's status. */
export function ownHeap({ limits }: ClusterConfig): Heap {
  const limitBytes = getHeapStatistics().heap_size_limit;
  return { limitBytes, maxChatBytes: maxChatBytes(limitBytes, limits.stateHeapPercent) };
}

/** Returns a warning if the chat may outgrow the node's heap. Null if it fits. */
export function smallHeapWarning(node: string, heap: Heap, chatLimitBytes: number): string | null {
  const limitMB = Math.floor(chatLimitBytes / MIB);
  const capacityMB = Math.floor(heap.maxChatBytes / MIB);
  if (limitMB <= capacityMB) return null;
  return `the chat may use ${limitMB} MB, but ${node} can hold only ${capacityMB} MB. ${heapAdvice(chatLimitBytes)}`;
}

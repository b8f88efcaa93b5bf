/* Builds the results of querying a node for its status. */

import type { NodeAnswer } from '../../../src/cli/api/query-node.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import type { NodeStatus } from '../../../src/status/node-status.ts';
import { statusWith } from '../../transport/http/stub-status.ts';

export function up(node: string, changes: Partial<NodeStatus> = {}): NodeAnswer {
  return { kind: 'up', node: nodeId(node), status: statusWith({ node, ...changes }) };
}

/** A node that rejected the command's key, so that its state is unknown. */
export function keyRejected(node: string): NodeAnswer {
  const why = "127.0.0.1:8003 rejected this command's key";
  return { kind: 'down', node: nodeId(node), why, isUnproved: true };
}

export function down(node: string): NodeAnswer {
  return { kind: 'down', node: nodeId(node), why: '127.0.0.1:8003 refuses connections' };
}

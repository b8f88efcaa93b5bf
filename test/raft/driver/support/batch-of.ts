import { submissionId, type NodeId } from '../../../../src/base/ordered-log.ts';
import { BatchPieces, CommandPool } from '../../../../src/raft/driver/submitter.ts';
import { encodeCommandBatch, type CommandBatch } from '../../../../src/raft/driver/command-batch.ts';

/** Encodes commands as one batch, numbered from `firstSeq`. */
export function batchOf(
  node: NodeId,
  incarnation: number,
  firstSeq: number,
  commands: readonly Uint8Array[],
): CommandBatch {
  const pool = new CommandPool();
  const pieces = new BatchPieces();
  for (const command of commands) pieces.add(pool.store(submissionId(1), command));
  return encodeCommandBatch(node, incarnation, firstSeq, commands.length, pieces.finish());
}

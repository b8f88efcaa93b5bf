import type { AdminAnswer } from '../../raft/driver/membership-policy.ts';
import type { RaftFolder } from '../../raft/runtime/raft-folder.ts';
import type { SnapshotFile } from '../../raft/storage/stores.ts';
import type { Replication } from '../replication.ts';

/** `why` is a message for the operator, without a final full stop. */
export type OpenedBackup =
  | { readonly kind: 'opened'; readonly file: SnapshotFile }
  | { readonly kind: 'refused'; readonly why: string };

/**
 * How long a backup waits for this node to catch up with the leader. It is shorter than the client's timeout
 * for the first byte.
 */
const CATCH_UP_TIMEOUT_MS = 5_000;

/**
 * Takes a snapshot with everything acknowledged before the call, and opens it for download as a backup.
 * `onRead` is called once it has been read to the end.
 */
export async function openBackup(
  replication: Replication,
  { snapshots }: RaftFolder,
  onRead: () => void,
): Promise<OpenedBackup> {
  if (!(await replication.isCurrentWithin(CATCH_UP_TIMEOUT_MS)))
    return {
      kind: 'refused',
      why: 'this node cannot reach a majority, so it may lack recent messages. Try again, or use another node',
    };

  const answer = await new Promise<AdminAnswer>((resolve) =>
    replication.node.administer({ kind: 'take-snapshot' }, resolve),
  );
  if (answer.kind === 'refused') return { kind: 'refused', why: answer.why };

  const { newest } = snapshots;
  if (newest === null) return { kind: 'refused', why: 'the cluster has no data yet' };
  return { kind: 'opened', file: withReadCallback(snapshots.open(newest), onRead) };
}

/** Wraps a snapshot file so that `onRead` is called when its last byte has been read. */
export function withReadCallback(file: SnapshotFile, onRead: () => void): SnapshotFile {
  return {
    stored: file.stored,
    read: (offset, bytes, done) =>
      file.read(offset, bytes, (error, chunk) => {
        if (chunk !== null && offset + bytes >= file.stored.bytes) onRead();
        done(error, chunk);
      }),
    close: () => file.close(),
  };
}

import { becomeFollower } from './role-change.ts';
import type { Input } from './input.ts';
import { accept, followLeader } from './replication-follower.ts';
import type { SnapshotMeta } from './snapshot-meta.ts';
import type { RaftState } from './state.ts';

/**
 * Handles a complete, durable snapshot from a leader (InstallSnapshot RPC, Figure 13 of the Raft paper). The
 * caller has already received and stored its chunks (steps 1 to 5).
 *
 * A snapshot from an earlier term's leader gets no response (step 1). It is still installed, unless this node
 * leads. Its entries were committed, so the current leader has them too (§5.4.3).
 */
export function onSnapshotReceived(
  state: RaftState,
  { from, term, meta }: Extract<Input, { kind: 'snapshot-received' }>,
): void {
  if (term > state.term) becomeFollower(state, term, from, 'leader-found');
  const isFromCurrentLeader = term === state.term;
  if (isFromCurrentLeader) followLeader(state, from);
  else if (state.role.kind === 'leader') return;

  install(state, meta);

  // Committed entries match every leader's, so the whole committed prefix can be acknowledged.
  if (isFromCurrentLeader) accept(state, from, state.commitIndex);
}

function install(state: RaftState, meta: SnapshotMeta): void {
  // A late or duplicate snapshot has nothing new, and must not roll the state back.
  if (meta.index <= state.commitIndex) return;

  if (state.log.termAt(meta.index) === meta.term) {
    // Step 6: the log already has the snapshot's last entry, and so all before it (Log Matching). Keep the
    // log, and apply the entries from it.
    state.commitTo(meta.index);
  } else {
    // Steps 7 and 8: discard the entire log, and reset the state machine and the membership from the
    // snapshot.
    state.resetTo(meta);
    state.emit({ kind: 'install-snapshot', meta });
  }
}

import { becomeFollower } from './role-change.ts';
import type { Input } from './input.ts';
import { accept, followLeader } from './replication-follower.ts';
import type { SnapshotMeta } from './snapshot-meta.ts';
import type { RaftState } from './state.ts';

/**
 * Handles a complete, durable snapshot from a leader (InstallSnapshot RPC, Figure 13). The driver handles the
 * chunks (steps 1 to 5).
 *
 * A snapshot from an earlier term's leader gets no response (step 1), but is still installed. Its entries
 * were committed, so the current leader has them too (§5.4.3).
 */
export function onSnapshotReceived(
  state: RaftState,
  { from, term, meta }: Extract<Input, { kind: 'snapshot-received' }>,
): void {
  if (term > state.term) becomeFollower(state, term, from, 'leader-found');
  if (term === state.term) followLeader(state, from);
  else if (state.role.kind === 'leader') return;
  install(state, meta);
  if (term === state.term) accept(state, from, state.commitIndex);
}

function install(state: RaftState, meta: SnapshotMeta): void {
  // A late or duplicate snapshot has nothing new, and must not roll the state back.
  if (meta.index <= state.commitIndex) return;
  if (state.log.termAt(meta.index) === meta.term) {
    // 6. "If existing log entry has same index and term as snapshot's last included entry, retain log entries
    //    following it and reply": those before it are the same too (Log Matching), so they are applied from
    //    the log.
    state.commitTo(meta.index);
  } else {
    // 7. "Discard the entire log"
    // 8. "Reset state machine using snapshot contents (and load snapshot's cluster configuration)"
    state.resetTo(meta);
    state.emit({ kind: 'install-snapshot', meta });
  }
}

import { entriesOf, revived } from './copy.ts';
import type { RaftOptions } from './options.ts';
import { Raft } from './raft.ts';
import type { StateCopy } from './state.ts';

/** A core that goes on from where `Raft.copy` was called. `outside`: what it asks during a step. */
export function revive(copy: string, outside: Pick<RaftOptions, 'random' | 'seal' | 'readMembership'>): Raft {
  const state = JSON.parse(copy, revived) as StateCopy;
  const { settings, term, votedFor, snapshot, log } = state;
  return new Raft({
    ...settings,
    ...outside,
    hardState: { term, votedFor, standing: 'voting' },
    snapshot,
    base: log.base,
    log: entriesOf(log),
    copy: state,
  });
}

import type { Entry } from '../../../src/raft/core/entry.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';

/**
 * A leader appends a membership change only after committing an entry of its own term (the 2015 bug in
 * single-server changes). Until then, an earlier leader's change that it never saw could still be committed.
 */
export const ownTermBeforeChange: Invariant = {
  name: 'No Change Before A Commit Of Its Term',
  stepped(_history, record, core) {
    const led = record.role === 'leader' && core.role === 'leader' && record.term === core.term;
    if (!led || record.changedFrom === 0) return;
    for (let index = record.changedFrom; index <= core.log.lastIndex; index += 1) {
      if (core.log.entryAt(index as Entry['index']).kind !== 'members') continue;
      // The commit may have happened earlier in this same step.
      if (core.log.termAt(core.commitIndex) === core.term) continue;
      throw new BrokenInvariant(
        this.name,
        `${record.id}, leader of term ${core.term}, changes the membership with entry ${index}, and knows nothing of its term to be committed`,
      );
    }
  },
};

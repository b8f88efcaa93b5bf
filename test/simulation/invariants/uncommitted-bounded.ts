import type { Entry } from '../../../src/raft/core/entry.ts';
import type { Raft } from '../../../src/raft/core/raft.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';
import type { NodeRecord } from './node-record.ts';

/**
 * A leader accepts commands only while its uncommitted bytes stay within the limit, but always at least one
 * batch. Batches of the same turn add up, because all nodes may submit at once.
 */
export const uncommittedIsBounded: Invariant = {
  name: 'Uncommitted Is Bounded',
  stepped({ limits }, record, core) {
    const led = record.role === 'leader' && core.role === 'leader' && record.term === core.term;
    if (!led || core.log.lastIndex <= record.log.length || core.commitIndex > record.commitIndex) return;
    let bytes = uncommittedBefore(record);
    for (const { index, payload } of newCommands(record, core)) {
      if (bytes > 0 && bytes + payload.length > limits.maxUncommittedBytes)
        throw new BrokenInvariant(
          this.name,
          `${record.id} has ${bytes} uncommitted bytes, ${limits.maxUncommittedBytes} are allowed, and it appends entry ${index} with ${payload.length} more`,
        );
      bytes += payload.length;
    }
  },
};

function uncommittedBefore({ log, commitIndex }: NodeRecord): number {
  let bytes = 0;
  for (let index = commitIndex + 1; index <= log.length; index += 1)
    bytes += log[index - 1]?.bytes.byteLength ?? 0;
  return bytes;
}

/** Only commands count. Membership changes and the leader's own entries are never refused for their size. */
function newCommands({ log }: NodeRecord, core: Raft): readonly Entry[] {
  const entries: Entry[] = [];
  for (let index = log.length + 1; index <= core.log.lastIndex; index += 1)
    entries.push(core.log.entryAt(index as Entry['index']));
  return entries.filter(({ kind }) => kind === 'commands');
}

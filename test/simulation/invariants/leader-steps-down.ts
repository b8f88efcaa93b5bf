import { BrokenInvariant, type Invariant } from './invariant.ts';
import { majorityOf, votersAt } from './quorum.ts';

/** Tolerance, because a node may be in the middle of a turn when a tick arrives. */
const SLACK_TICKS = 3;

/**
 * A leader steps down if it loses contact with a majority (check-quorum, dissertation §6.2), or if its disk
 * hangs.
 */
export const leaderStepsDown: Invariant = {
  name: 'A Leader Without Majority Or Disk Makes Way',
  ticked({ limits }, record) {
    const { core, ticks } = record;
    if (core === null || core.role !== 'leader' || record.role !== 'leader') return;
    const voters = votersAt(core);
    if (voters.length === 1 && voters[0] === record.id) {
      record.aloneAtTick = ticks;
      return;
    }
    const maxTicks = limits.electionTicks + SLACK_TICKS;
    if (ticks - record.leadsSinceTick > maxTicks) {
      const heard = voters.filter(
        (id) => id === record.id || ticks - (record.heardAtTick.get(id) ?? -Infinity) <= maxTicks,
      ).length;
      if (heard < majorityOf(voters.length))
        throw new BrokenInvariant(
          this.name,
          `${record.id} leads term ${core.term}, though in ${maxTicks} ticks only ${heard} of ${voters.length} voters were heard, itself included`,
        );
    }
    const diskWaitTicks = ticks - (record.issuedAtTick[0] ?? ticks);
    // A sole voter has no possible successor, however long its disk takes.
    const isLate =
      diskWaitTicks > 2 * limits.electionTicks + SLACK_TICKS && ticks - record.aloneAtTick > SLACK_TICKS;
    if (isLate)
      throw new BrokenInvariant(
        this.name,
        `${record.id} leads term ${core.term}, though its disk has not answered for ${diskWaitTicks} ticks`,
      );
  },
};

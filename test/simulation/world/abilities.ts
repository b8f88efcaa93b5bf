/** Product features that some faults depend on. */
export interface Abilities {
  /** A node whose disk was damaged, emptied or cut is readmitted by the leader, and catches up. */
  readonly readmission: boolean;
  /** The log is compacted, and stored formats have versions. */
  readonly snapshots: boolean;
  /** Members can be changed. */
  readonly membership: boolean;
}

/** The features that the simulator exercises. Faults in faults/kinds.ts declare which they need. */
export const ABILITIES: Abilities = { readmission: true, snapshots: true, membership: true };

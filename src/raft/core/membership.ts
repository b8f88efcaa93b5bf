import type { NodeId } from './ids.ts';

/**
 * One server of the cluster. A voter counts in every majority; a learner is sent the log and counts in none
 * (dissertation §4.2.1).
 */
export interface Member {
  /** Its name. */
  readonly id: NodeId;
  /** The random ID of its data folder. Opaque to the core. */
  readonly folderId: string;
  /** Whether it counts in majorities. */
  readonly role: 'voter' | 'learner';
}

/**
 * The cluster's members (dissertation §4). A membership takes effect once its entry is in the log, committed
 * or not.
 */
export interface Membership {
  readonly members: readonly Member[];
}

export const votersOf = ({ members }: Membership): readonly NodeId[] =>
  members.filter(({ role }) => role === 'voter').map(({ id }) => id);

/** Decodes the payload of a `members` entry. Must be pure. It is injected so that the core needs no codec. */
export type ReadMembership = (payload: Uint8Array) => Membership;

/**
 * Whether a node is a member with its current data folder. A `recovering` node has a new or emptied folder,
 * and has not been readmitted yet. The public API calls this type `Standing`, and its fields `standing`.
 *
 * The core itself always stores `voting`. To the core, a node with another folder is simply another server,
 * so no server ever loses data.
 */
export type VotingStatus = 'voting' | 'recovering';

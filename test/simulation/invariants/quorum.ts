import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { Member, Membership } from '../../../src/raft/core/membership.ts';
import type { Raft } from '../../../src/raft/core/raft.ts';
import type { History } from './history.ts';
import type { NodeRecord } from './node-record.ts';

export const majorityOf = (count: number): number => Math.floor(count / 2) + 1;

/** Deliberately independent of the product's own function, which could be wrong. */
export const votersOf = ({ members }: Membership): readonly NodeId[] =>
  members.filter(({ role }) => role === 'voter').map(({ id }) => id);

/** The voters in this node's latest membership, committed or not (dissertation §4.1). */
export const votersAt = (core: Raft): readonly NodeId[] => votersOf(core.membership);

/** A voter is identified by its node ID and its folder ID. */
export type Voter = Pick<Member, 'id' | 'folderId'>;

export const serversAt = (core: Raft): readonly Voter[] =>
  core.membership.members.filter(({ role }) => role === 'voter');

/** Whether the node is the only member in the committed membership. */
export const isAlone = ({ memberships }: History, { id }: NodeRecord): boolean =>
  memberships.at(-1)?.members.every((member) => member.id === id) ?? true;

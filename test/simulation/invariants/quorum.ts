import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { Member, Membership } from '../../../src/raft/core/membership.ts';
import type { Raft } from '../../../src/raft/core/raft.ts';
import type { History } from './history.ts';
import type { NodeRecord } from './node-record.ts';

export const majorityOf = (count: number): number => Math.floor(count / 2) + 1;

/** Counted here, and not by the product's own function, which may count wrongly. */
export const votersOf = ({ members }: Membership): readonly NodeId[] =>
  members.filter(({ role }) => role === 'voter').map(({ id }) => id);

/** Who votes, by the membership that is in force at this node (dissertation §4.1: the latest in its log, committed or not). */
export const votersAt = (core: Raft): readonly NodeId[] => votersOf(core.membership);

/** A voter is a server: a node with this very folder. */
export type Voter = Pick<Member, 'id' | 'folderId'>;

export const serversAt = (core: Raft): readonly Voter[] =>
  core.membership.members.filter(({ role }) => role === 'voter');

/** Whether a node is all of its cluster, by what is committed. */
export const isAlone = ({ memberships }: History, { id }: NodeRecord): boolean =>
  memberships.at(-1)?.members.every((member) => member.id === id) ?? true;

/* The limit on the number of nodes, which the configuration, the commands and the leader share. */

export const MAX_NODES = 7;

export const TOO_MANY_NODES = `a cluster can have at most ${MAX_NODES} nodes. Replace a node instead, or remove one first`;

interface Member {
  readonly id: string;
  readonly role: 'voter' | 'learner';
  /** The member that is removed once this one votes. */
  readonly replaces: string | null;
}

/** Whether the change makes the cluster grow beyond the limit. A larger cluster may keep its size. */
export function growsTooLarge(members: readonly Member[], next: readonly Member[]): boolean {
  return finalSize(next) > Math.max(MAX_NODES, finalSize(members));
}

/** The number of members once all replacements are complete. */
function finalSize(members: readonly Member[]): number {
  // Only a successor that is sure to vote removes a member. Suppose the learner n4 replaces n1, and n5
  // replaces n4. Then n4 may be removed before it votes, and n1 stays.
  const isReplaced = (id: string): boolean => members.some(({ replaces }) => replaces === id);
  const successors = members.filter(({ id, role }) => role === 'voter' || !isReplaced(id));

  const willBeRemoved = (id: string): boolean => successors.some(({ replaces }) => replaces === id);
  return members.filter(({ id }) => !willBeRemoved(id)).length;
}

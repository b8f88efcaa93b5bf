/* The limit on the number of nodes, which the configuration, the commands and the leader share. */

export const MAX_NODES = 7;

export const TOO_MANY_NODES = `a cluster can have at most ${MAX_NODES} nodes. Replace a node instead, or remove one first`;

interface Member {
  readonly id: string;
  /** The member that is removed once this one votes. */
  readonly replaces: string | null;
}

/** Whether the change makes the cluster grow beyond the limit. A larger cluster may keep its size. */
export function growsTooLarge(members: readonly Member[], next: readonly Member[]): boolean {
  return finalSize(next) > Math.max(MAX_NODES, finalSize(members));
}

/** The number of members once all replacements are complete. */
function finalSize(members: readonly Member[]): number {
  const isReplaced = (id: string): boolean => members.some(({ replaces }) => replaces === id);
  return members.filter(({ id }) => !isReplaced(id)).length;
}

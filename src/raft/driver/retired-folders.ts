/*
 * Keeps a replaced machine from taking the place of a successor with the same name.
 *
 * A node with an unknown data folder is normally readmitted, because it may have lost its disk. A machine
 * that was replaced looks just the same while its successor restarts. So the membership remembers the
 * *retired* folders, which are those that it no longer lists.
 */

import type { ClusterMember, MembersPayload } from './members-payload.ts';
import type { Greeting } from './peers.ts';

/** Every membership repeats the list, so the oldest folders are forgotten. */
export const MAX_RETIRED_FOLDERS = 64;

/** Returns the membership `next`, with the folders that have left now or earlier. */
export function withRetiredFolders(current: MembersPayload, next: MembersPayload): MembersPayload {
  const known = [...(current.retiredFolders ?? []), ...current.members.map(({ folderId }) => folderId)];

  // A member that has never connected has an empty folder ID.
  const hasLeft = (folder: string): boolean =>
    folder !== '' && next.members.every(({ folderId }) => folderId !== folder);
  const retiredFolders = known.filter(hasLeft).slice(-MAX_RETIRED_FOLDERS);
  return retiredFolders.length === 0 ? next : { ...next, retiredFolders };
}

/** Returns the member that has replaced the sender of this greeting; null if the sender was not replaced. */
export function successorOf(
  { from, folderId, address }: Greeting,
  { members, retiredFolders = [] }: MembersPayload,
): ClusterMember | null {
  const member = members.find(({ id }) => id === from);
  if (member === undefined || !retiredFolders.includes(folderId)) return null;

  // At the member's own address, a retired folder is a volume that was missing for a while, and is now
  // mounted again. That node must rejoin, because it has no successor that could come back.
  const isAnotherMachine = address !== null && member.peer !== '' && address !== member.peer;
  return isAnotherMachine ? member : null;
}

/** Explains to both sides why the replaced machine is refused. */
export const replacedMachineText = ({ from, address }: Greeting, successor: ClusterMember): string =>
  `${from} at ${address} was replaced by ${from} at ${successor.peer}. Stop the old node. ` +
  'To use its machine instead, stop both, move its data folder away, and start it';

/* What `conclave restore` and `conclave recover` have in common: both create a new cluster. */

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { check, checkNone, hasContent } from '../claims.ts';
import { namesOf, type UploadedFile } from '../ledger.ts';
import type { Attempt } from '../operator.ts';
import type { SiteNode } from '../site-node.ts';
import type { Outcome, World } from '../world.ts';
import { countAfter } from './backups.ts';

/** The names in the folder that contains the node's data folder. */
export const namesNextTo = ({ machine }: SiteNode): readonly string[] => readdirSync(machine.dataDir);

/** A command may add only the data folder and old ones, unless a kill or a failing disk stops it midway. */
export function checkLeftovers(node: SiteNode, namesBefore: readonly string[], attempt: Attempt): void {
  if (attempt.code === null || attempt.interruption === 'disk-error') return;

  // A failed restore keeps an empty draft, so that the node does not start an empty chat.
  const isEmptyDraft = (name: string): boolean =>
    /\.restoring-\d+$/.test(name) && readdirSync(join(node.machine.dataDir, name)).length === 0;
  const isExpected = (name: string): boolean =>
    name === node.id ||
    (!existsSync(node.dataFolder) && isEmptyDraft(name)) ||
    /\.old-\d+$/.test(name) ||
    namesBefore.includes(name);
  checkNone(
    namesNextTo(node).filter((name) => !isExpected(name)),
    'the command has left temporary folders',
  );
}

/** The new data folder must have exactly the `intact` files, and the output must name all others. */
export function checkCopiedFiles(
  node: SiteNode,
  intact: readonly UploadedFile[],
  leftOut: readonly UploadedFile[],
  { stdout }: Outcome,
): void {
  const lacking = intact.filter(({ id, content }) => !hasContent(node.copyOf(id), content));
  checkNone(namesOf(lacking), 'the new cluster has no intact copy of');
  check(countAfter('includes', stdout) === intact.length, `the new cluster has ${intact.length} files`);

  const copied = leftOut.filter(({ id }) => existsSync(node.copyOf(id)));
  checkNone(namesOf(copied), 'the new cluster has got damaged copies of');
  const unnamed = namesOf(leftOut).filter((name) => !stdout.includes(name));
  checkNone(unnamed, 'the command does not name the files that it has left out');
  checkNone(
    namesOf(intact).filter((name) => stdout.includes(name)),
    'the command reports as left out',
  );
}

/** Posts a message, and resolves with its ID, which is the highest that a device can have seen. */
export async function postLastMessage({ user, site }: World, node: SiteNode): Promise<number> {
  await user.insist({ kind: 'message' });
  await site.startMembers();
  return (await user.history(node)).at(-1)?.id ?? 0;
}

/** Starts the new cluster. The operator empties the other machines, and leaves this one as it is. */
export async function startFrom({ site }: World, first: SiteNode): Promise<void> {
  for (const member of site.members) if (member !== first) member.kill();
  await sleep(1);

  for (const member of site.members) if (member.machine !== first.machine) member.wipe();
  await site.startNewCluster();
}

/** Makes the new cluster's chat the model. It has these posts, and of their files only the `intact` ones. */
export async function adoptChat(
  world: World,
  node: SiteNode,
  posts: readonly string[],
  intact: readonly UploadedFile[],
  highestOldId: number,
): Promise<void> {
  world.ledger.resetTo(posts);
  for (const file of world.ledger.filesAmong(posts)) file.isLost = !intact.includes(file);

  // A device would take a new message for one that it has seen, if an ID were used again.
  const newId = await postLastMessage(world, node);
  check(
    newId > highestOldId,
    `a new message has the ID ${newId}, but the old cluster reached ${highestOldId}`,
  );
}

/* Runs `conclave restore` as the manual describes, and checks what it claims. It is also tried too early. */

import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { check, checkNone, lostFrom, treeOf } from '../claims.ts';
import type { Operator, Task } from '../operator.ts';
import type { Choices } from '../plan.ts';
import { BAD_SNAPSHOT, ensureBackup } from './backups.ts';
import {
  adoptChat,
  checkCopiedFiles,
  checkLeftovers,
  namesNextTo,
  postLastMessage,
  startFrom,
} from './new-clusters.ts';

/** Restores the backup `name` after `damages` have struck it. With `namesNode`, it passes `--node`. */
export async function restore(operator: Operator, { name, namesNode, damages }: Choices<'restore'>) {
  const { world, subject } = operator;
  const { site, shelf } = world;
  const { root } = subject.machine;
  const locals = site.membersOn(subject.machine);
  const node = namesNode ? subject : locals[0]!;

  await operator.beginTroubles();
  await ensureBackup(operator, name);
  for (const damage of damages) shelf.damage(name, damage);
  const highestId = await postLastMessage(world, node);

  // The command must refuse while any node of the machine runs, and then while any has data.
  const args = ['restore', shelf.pathOf(name), ...(namesNode ? ['--node', node.id] : [])];
  const ownFirst = [node, ...locals.filter((local) => local !== node)];
  for (const local of ownFirst) {
    await operator.expectRefusal(node, args, /is still running/);
    await local.stop();
  }

  const movedAway = join(root, 'before');
  mkdirSync(movedAway, { recursive: true });
  for (const { id, dataFolder } of ownFirst) {
    await operator.expectRefusal(node, args, /already has cluster data/, root);
    renameSync(dataFolder, join(movedAway, id));
  }

  const backup = shelf.inspect(name);
  if (!backup.isSnapshotIntact) {
    await operator.expectRefusal(node, args, BAD_SNAPSHOT, movedAway);
    check(!(await node.start()), 'the node starts without a chat, although its restore was refused');
    for (const { id, dataFolder } of locals) renameSync(join(movedAway, id), dataFolder);
    return;
  }

  // A file counts as intact if any backup on the shelf has it.
  const onShelf = shelf.names.flatMap((other) => shelf.inspect(other).intact);
  const files = [...backup.intact, ...backup.faulty, ...backup.excused];
  const intact = files.filter((file) => onShelf.includes(file));
  const leftOut = files.filter((file) => !onShelf.includes(file));

  if (leftOut.some((file) => backup.faulty.includes(file))) {
    await operator.expectRefusal(node, args, /nothing was restored[^]*--accept-loss/, movedAway);
    check(!(await node.start()), 'the node starts without a chat, although its restore was refused');
    args.push('--accept-loss');
  }

  const prepare: Task['prepare'] = async () => {
    // An attempt that failed late has left a cluster, and the message says to move that away.
    rmSync(node.dataFolder, { recursive: true, force: true });
    const [backups, oldData] = [treeOf(site.backups), treeOf(movedAway)];
    const names = namesNextTo(node);

    return async (attempt) => {
      checkLeftovers(node, names, attempt);
      checkNone(lostFrom(backups, treeOf(site.backups)), 'the command has changed the backup');
      checkNone(lostFrom(oldData, treeOf(movedAway)), 'the command has changed the old data');

      const hasBegun = [...names, ...namesNextTo(node)].some((it) => it.startsWith(`${node.id}.restoring-`));
      if (hasBegun && !existsSync(node.dataFolder)) {
        check(!(await node.start()), 'the node starts without a chat, although its restore is unfinished');
        world.reached.add('restore is left unfinished');
      }
      if (attempt.code !== 0) return 'not-done';

      checkCopiedFiles(node, intact, leftOut, attempt);
      const isWarned = attempt.stderr.includes('the old cluster is still running');
      check(isWarned === site.running.length > 0, `${site.running.length} old nodes are running`);
      return 'again';
    };
  };
  await operator.persist({ node, args, prepare }, async () => undefined);

  // The backup is an independent copy. Damage to it must not reach the new cluster.
  for (const file of backup.intact.keys()) shelf.damage(name, { part: 'file', file, damage: 'changed' });

  rmSync(movedAway, { recursive: true });
  await startFrom(world, node);
  await adoptChat(world, node, backup.posts, intact, highestId);
}

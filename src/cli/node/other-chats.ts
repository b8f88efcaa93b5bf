/*
 * Keeps a single node whose ID was changed from starting an empty chat, in which anybody could take any name.
 * A node's folder is named after its ID, so the chat then lies beside the folder that the node would use.
 */

import { existsSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { joinWithAnd } from '../../base/join-with-and.ts';
import { unlessFailed } from '../../base/unless-failed.ts';
import type { ClusterConfig } from '../../config/cluster-config.ts';
import { NODE_ID_PATTERN } from '../../config/cluster-schema.ts';
import { NodeDisk } from '../../disk/node-disk.ts';
import { grownMarkerOf } from '../../node/lone-founder.ts';
import { isLogOrSnapshot, readIdentity, type Identity } from '../../raft/storage/folder-identity.ts';
import { CliError, moveAwayCommand, shellPath } from '../output.ts';

/** A data folder that has a chat. */
type ChatFolder = Pick<Identity, 'nodeId' | 'clusterId' | 'voters'> & { readonly path: string };

/** @throws {CliError} if the configuration's only node would start an empty chat beside one of another ID. */
export function refuseChangedId(config: ClusterConfig): void {
  const refusal = changedIdRefusal(config);
  if (refusal !== null) throw new CliError(refusal);
}

/** Why the configuration's only node must not start, and what to do instead. Null if it may start. */
function changedIdRefusal(config: ClusterConfig): string | null {
  const { own, others } = findChats(config);
  if (own !== null || others.length === 0) return null;

  return `${config.nodes[0]?.id} would start an empty chat, but ${describe(others)}. ${howToReturn(config, others)} To start empty on purpose, choose another dataDir, or run: ${moveAway(others)}`;
}

/** For `doctor`: the refusal, or a warning if the node has already started a chat beside another. */
export function otherChatProblems(config: ClusterConfig): readonly string[] {
  const refusal = changedIdRefusal(config);
  if (refusal !== null) return [refusal];

  // A folder of the same cluster is that of a former member.
  const { own, others } = findChats(config);
  const foreign = others.filter(({ clusterId }) => clusterId !== own?.clusterId);
  if (own === null || foreign.length === 0) return [];

  return [
    `${own.nodeId} has a chat of its own, but ${describe(foreign)}. ${howToReturn(config, foreign)} If ${own.nodeId} has the right chat, run: ${moveAway(foreign)}`,
  ];
}

const shown = ({ path }: ChatFolder): string => shellPath(path, process.cwd());

const describe = (chats: readonly ChatFolder[]): string =>
  joinWithAnd(chats.map((chat) => `${shown(chat)} has the chat of ${chat.nodeId}`));

/** The folder and the log record the ID, so renaming the folder does not help. */
const howToReturn = ({ file }: ClusterConfig, chats: readonly ChatFolder[]): string =>
  `To continue that chat, change the id in ${file} back to ${chats.map(({ nodeId }) => nodeId).join(' or ')}, and start that node. Renaming the folder does not change a node's ID.`;

const moveAway = (chats: readonly ChatFolder[]): string =>
  chats.map(({ path }) => moveAwayCommand(path, process.cwd())).join(' && ');

/** Finds the chat of a node that is alone in its configuration, and those of other IDs in its `dataDir`. */
function findChats({ nodes, origin, file, dataDir }: ClusterConfig): {
  readonly own: ChatFolder | null;
  readonly others: readonly ChatFolder[];
} {
  // An empty node that has joined a cluster, or whose cluster has grown, waits for the others.
  const [node] = nodes;
  if (node === undefined || nodes.length > 1 || origin !== 'file' || existsSync(grownMarkerOf(file)))
    return { own: null, others: [] };

  // A folder that is not named after its node was moved away on purpose. One that lists this node as a voter
  // belongs to a member of its cluster, from which it can copy the chat.
  const others = namesIn(dataDir)
    .filter((name) => name !== node.id && NODE_ID_PATTERN.test(name))
    .flatMap((name) => chatIn(join(dataDir, name)) ?? [])
    .filter(({ path, nodeId, voters }) => basename(path) === nodeId && !voters.includes(node.id));
  return { own: chatIn(join(dataDir, node.id)), others };
}

function chatIn(path: string): ChatFolder | null {
  try {
    const identity = readIdentity(new NodeDisk(path));
    if (identity !== null)
      return identity.clusterId !== null || identity.forgotCluster ? { ...identity, path } : null;
  } catch {
    // The identity is damaged, or this is not a node's folder. The log decides.
  }

  const hasLog = namesIn(path).some(isLogOrSnapshot);
  return hasLog ? { path, nodeId: basename(path), clusterId: null, voters: [] } : null;
}

/** Empty if the folder is missing, or cannot be read. */
function namesIn(folder: string): readonly string[] {
  return unlessFailed(() => readdirSync(folder).toSorted()) ?? [];
}

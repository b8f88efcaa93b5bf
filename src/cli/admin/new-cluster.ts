/*
 * What `conclave restore` and `conclave recover` share. Both load the chat's state machine, and write it with
 * its files into a draft of one node's folder. That node is the bootstrap node. Only then do they rename the
 * old data folders, and put the draft in place. The other nodes start empty and copy the chat from there.
 */

import { existsSync } from 'node:fs';
import { nodeDataDir, type ClusterConfig, type NodeConfig } from '../../config/cluster-config.ts';
import { CliError } from '../output.ts';
import { buildDraft, publishDraft, removeDrafts } from '../node/folder-draft.ts';
import { isThisMachine } from '../node/preflight.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import { DiskError } from '../../disk/disk.ts';
import { lockFolder } from '../../disk/folder-lock.ts';
import { joinWithAnd } from '../../base/join-with-and.ts';

/** A node's data folder on this machine. */
export interface NodeFolder {
  readonly node: NodeId;
  readonly path: string;
}

/** Returns the configured nodes' data folders that exist on this machine. */
export function localNodeFolders(config: ClusterConfig): readonly NodeFolder[] {
  return config.nodes
    .map(({ id }) => ({ node: id, path: nodeDataDir(config, id) }))
    .filter(({ path }) => existsSync(path));
}

/** @throws {CliError} if a running node holds the lock on one of the folders. */
export function assertUnused(folders: readonly NodeFolder[]): void {
  for (const { node, path } of folders) {
    try {
      lockFolder(path).release();
    } catch (error) {
      if (!(error instanceof DiskError) || error.code !== 'locked') throw error;
      const message = `${node} is still running (its data is in ${path}). Stop all nodes first.`;
      throw new CliError(message, { cause: error });
    }
  }
}

/**
 * Lets `fill` build a new data folder for `path`, and puts it in place. Resolves with the new paths of this
 * machine's old folders.
 * @throws {CliError} if a node has started meanwhile.
 */
export async function replaceFolders(
  config: ClusterConfig,
  path: string,
  fill: (draft: string) => Promise<void>,
): Promise<readonly string[]> {
  await buildDraft(path, async (draft) => {
    await fill(draft);
    assertUnused(localNodeFolders(config));
  });

  const oldFolders = localNodeFolders(config).map((folder) => folder.path);
  const oldPaths = publishDraft(path, oldFolders);

  // An earlier attempt may have chosen another node. A leftover draft would keep that node from starting.
  for (const { id } of config.nodes) removeDrafts(nodeDataDir(config, id));
  return oldPaths;
}

export const firstLocalNode = (config: ClusterConfig): NodeConfig | undefined =>
  config.nodes.find(({ peer }) => isThisMachine(peer.host));

/**
 * Returns the first node of the new cluster: the named one, or else the first configured node on this
 * machine.
 */
export function chooseBootstrapNode(config: ClusterConfig, requestedId: string | undefined): NodeId {
  const nodes = config.nodes.map(({ id }) => id).join(', ');

  if (requestedId === undefined) {
    const local = firstLocalNode(config);
    if (local !== undefined) return local.id;
    throw new CliError(`no node in ${config.file} is on this machine. Choose one of ${nodes} with --node.`);
  }

  const requested = config.nodes.find(({ id }) => id === requestedId);
  if (requested !== undefined) return requested.id;
  throw new CliError(`unknown node ${requestedId} in ${config.file} (nodes: ${nodes}).`);
}

/** Returns the instructions for starting the new cluster. */
export function nextSteps(config: ClusterConfig, bootstrapNode: NodeId): string {
  const others = config.nodes.filter(({ id }) => id !== bootstrapNode);
  if (others.every(({ peer }) => isThisMachine(peer.host))) return 'Now start the nodes as usual.';
  const names = joinWithAnd(others.map(({ id }) => id));
  return `Now start ${bootstrapNode} here. Then start ${names} with empty data folders, after moving any old ones away. They will copy everything from ${bootstrapNode}. Until then, this is the only copy.`;
}

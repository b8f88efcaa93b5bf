/* Finds the settings with which a node starts. The check before a restart takes the same steps. */

import { existsSync } from 'node:fs';
import { nodeId, type NodeId } from '../../base/ordered-log.ts';
import { nodeDataDir, type ClusterConfig } from '../../config/cluster-config.ts';
import { NODE_ID_PATTERN } from '../../config/cluster-schema.ts';
import { ConfigError, missingNodeError } from '../../config/config-error.ts';
import { abandonedFolder, lastValidConfig, savedConfig } from '../../config/last-valid.ts';
import { movedKeyFileError } from '../../node/settings/start-check.ts';
import { loadJoined } from '../../config/load-config.ts';
import { CliError } from '../output.ts';
import { checkDataFolder, configToRun, type StartOptions } from './preflight.ts';

/** Chooses between the loaded file and the settings that the node has saved. The result may lack the node. */
export function configOfNode(loaded: ClusterConfig, id: string): ClusterConfig {
  // The usual case: the file lists the node. `origin` is `joined` for settings that `--join` has saved.
  if (lists(loaded, id) && loaded.origin === 'file') return withUsableKeyFiles(loaded, id);

  const saved = NODE_ID_PATTERN.test(id) ? configOfUnlistedNode(loaded, nodeId(id)) : null;
  return saved === null ? loaded : { ...saved, dataDirSource: loaded.dataDirSource };
}

/** Reads the settings with which a node would start now. Throws if it has none, or cannot use its folder. */
export function configAtRestart(options: StartOptions, id: NodeId): ClusterConfig {
  const config = configOfNode(configToRun(options, process.cwd(), id), id);
  if (!lists(config, id)) throw missingNodeError(config.file, id);

  // The callers report a missing folder, together with the one that has the data.
  const folder = nodeDataDir(config, id);
  if (existsSync(folder)) checkDataFolder(config, folder);
  return config;
}

const lists = ({ nodes }: ClusterConfig, id: string): boolean => nodes.some((node) => node.id === id);

/**
 * Falls back to the last valid settings if the file has changed the path of the secret or the certificate to
 * an unusable one.
 */
function withUsableKeyFiles(config: ClusterConfig, node: string): ClusterConfig {
  // The copy of its last valid settings that the node keeps in its data folder.
  const saved = savedConfig(config, node);
  // A copy that came from `--join` says nothing about changes to the file.
  if (saved?.origin !== 'file') return config;

  const fault = movedKeyFileError(saved, config);
  if (fault === null) return config;

  // A configuration with a `fault` runs as usual, and the node reports the fault as a warning.
  return { ...saved, dataDirSource: config.dataDirSource, fault: fault.message };
}

/**
 * Returns the saved settings of a node that the file does not list, because it joined later or its id is
 * misspelled there. Those saved by `--join` come first. If there are none, or they are unreadable,
 * `lastValidConfig` finds the copy from the node's last run, and notes in it the error that made it needed.
 */
function configOfUnlistedNode({ file, dataDir }: ClusterConfig, node: NodeId): ClusterConfig | null {
  try {
    return loadJoined(dataDir, node) ?? lastValidConfig(missingNodeError(file, node), { node, dataDir });
  } catch (error) {
    const lastValid = error instanceof ConfigError ? lastValidConfig(error, { node, dataDir }) : null;
    if (lastValid === null) throw error;
    return lastValid;
  }
}

/**
 * Throws if `dataDir` seems mistyped, because the node has data in another folder. Nodes that all start in
 * empty folders would create a new chat, without the old one's bans and sign-up rules. The old folder is not
 * used automatically, because it may be an outdated copy.
 */
export function refuseMisspelledDataDir(config: ClusterConfig, node: NodeId): void {
  const abandoned = config.dataDirSource === 'file' ? abandonedFolder(config, node) : null;
  if (abandoned === null) return;
  throw new CliError(
    `${nodeDataDir(config, node)} does not exist, and ${node} has data in ${abandoned}. Correct dataDir in ${config.file}, or move the data. To start without that data, create the new folder first.`,
  );
}

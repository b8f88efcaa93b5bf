/*
 * A node saves its last valid settings in its data folder, so that a typo in the configuration file cannot
 * keep it from starting. This file saves those settings, and finds them again. Finding them is the hard part,
 * because the path of the data folder is in the broken file, and must be guessed from its text.
 *
 * A node that was added with `--join` has its configuration in `joined.json`, inside its data folder.
 */

import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { parse, stripComments } from 'jsonc-parser';
import { z } from 'zod';
import { unlessFailed } from '../base/unless-failed.ts';
import { IDENTITY_FILE, NOTES_FOLDER } from '../disk/disk.ts';
import { adoptPath, replaceFile } from '../disk/durable-files.ts';
import { nodeId } from '../base/ordered-log.ts';
import { nearestKey } from './check-cluster.ts';
import type { ClusterConfig } from './cluster-config.ts';
import { ClusterFileSchema, NodeSchema } from './cluster-schema.ts';
import { ConfigError, RepeatedKeyError, readText } from './config-error.ts';
import { findDataFolder } from './folders.ts';
import { joinedFilePath, loadConfig, resolveConfig, resolveJoined } from './load-config.ts';

const FILE_NOTE =
  'The last valid settings of this node. It starts with them while its configuration file has an error. Do not edit.';

/**
 * The contents of the saved file. `file` is the configuration that `text` was read from. `folder` is the
 * node's data folder, so that a copied folder is recognized.
 */
const SavedSchema = z.object({
  file: z.string(),
  folder: z.string(),
  text: z.string(),
  /** The HTTP address at which the node was started. `text` may already name the next one. */
  http: z.string().optional(),
  /**
   * Pending warnings, each about a setting that the operator edited in the file although the cluster now
   * stores it in its log. They are saved so that they outlast a restart.
   */
  edits: z.array(z.string()).optional(),
});

export const savedSettingsFile = (nodeFolder: string): string =>
  join(nodeFolder, NOTES_FOLDER, 'settings.json');

/**
 * Saves settings durably. If the write fails, it deletes the older settings, which might be less restrictive,
 * and throws.
 */
export function saveSettings(saved: z.output<typeof SavedSchema>): void {
  const path = savedSettingsFile(saved.folder);
  const contents = `${JSON.stringify({ about: FILE_NOTE, ...saved }, null, 2)}\n`;
  // The newest saved settings are chosen by their modification time. Writing the same bytes in place updates
  // it, and cannot tear the file.
  if (readOrEmpty(path) === contents) return writeFileSync(path, contents, { flag: 'r+' });

  try {
    if (!existsSync(dirname(path))) {
      // Not recursive, so that a deleted data folder is not recreated.
      mkdirSync(dirname(path), { mode: 0o700 });
      adoptPath(dirname(path));
    }
    replaceFile(path, contents);
  } catch (error) {
    rmSync(path, { force: true });
    throw error;
  }
}

interface SearchOptions {
  /** If omitted, any node on this machine matches. */
  readonly node?: string | undefined;
  /** The folder that `--data` names. */
  readonly dataDir?: string | undefined;
}

/**
 * Returns the last valid settings of a node that ran with this configuration file, with the file's error in
 * `fault`. Null if none are found.
 */
export function lastValidConfig(fault: ConfigError, search: SearchOptions = {}): ClusterConfig | null {
  const text = readOrEmpty(fault.file);
  const dataDirs = search.dataDir === undefined ? possibleDataDirs(text, fault.file) : [search.dataDir];

  let config = newestSaved(fault.file, dataDirs, search.node);
  if (config === null && fault instanceof RepeatedKeyError)
    config = resolveWithRepeatedKeys(text, fault.file, search);
  if (config === null) return null;

  const dataDirSource = search.dataDir === undefined ? 'file' : 'option';
  // A node whose settings are in `joined.json` needs the broken file only to find its folder.
  if (config.file !== fault.file) return { ...config, dataDirSource };
  return { ...config, dataDirSource, fault: fault.message };
}

/** The settings that a node saved in the data folder of this valid configuration. */
export const savedConfig = ({ file, dataDir }: ClusterConfig, node: string): ClusterConfig | null =>
  readSaved(file, dataDir, node)?.config ?? null;

/**
 * The folder that a node last used with this file, if it is about to start in a new one. That can mean a typo
 * in `dataDir`. The search covers the default data folders, and those next to the new one.
 */
export function abandonedFolder({ file, dataDir }: ClusterConfig, node: string): string | null {
  if (existsSync(join(dataDir, node))) return null;
  const siblings = listFolder(dirname(dataDir)).map((name) => join(dirname(dataDir), name));
  const last = newestSaved(file, [...defaultDataDirs(file), ...siblings], node);
  return last === null ? null : join(last.dataDir, node);
}

/** The most recently used settings that were saved for this file in any of these data folders. */
function newestSaved(file: string, dataDirs: readonly string[], node?: string): ClusterConfig | null {
  const found = [...new Set(dataDirs)].flatMap((dataDir) => {
    const ids = node === undefined ? listFolder(dataDir) : [node];
    return ids.flatMap((id) => readSaved(file, dataDir, id) ?? []);
  });

  // Without a node ID, the caller needs the list of nodes that `conclave up` starts. Only a configuration
  // file has that list, not `joined.json`.
  const usable = found.filter(({ config }) => node !== undefined || config.origin === 'file');
  return usable.toSorted((a, b) => b.usedAtMs - a.usedAtMs)[0]?.config ?? null;
}

/** Reads what a node saved when it last ran with this file; null if there is nothing valid. */
export function readSaved(
  file: string,
  dataDir: string,
  node: string,
): {
  readonly config: ClusterConfig;
  readonly usedAtMs: number;
  readonly edits: readonly string[];
  readonly http: string | undefined;
} | null {
  try {
    const folder = join(dataDir, node);
    const path = savedSettingsFile(folder);
    const saved = SavedSchema.parse(JSON.parse(readFileSync(path, 'utf8')));

    const isJoined = saved.file === joinedFilePath(dataDir, nodeId(node));
    const isCopiedFolder = saved.folder !== folder;
    const isFromOtherFile = saved.file !== file && !isJoined;
    if (isCopiedFolder || isFromOtherFile) return null;

    const config = isJoined
      ? resolveJoined(saved.text, saved.file, dataDir)
      : { ...resolveConfig(saved.text, file), dataDir };
    return { config, usedAtMs: statSync(path).mtimeMs, edits: saved.edits ?? [], http: saved.http };
  } catch {
    return null;
  }
}

/**
 * Resolves a file with a repeated key by using the key's last value, if the node has run before. Releases up
 * to 0.5.1 did that and saved no settings, and their nodes must start after an upgrade.
 */
function resolveWithRepeatedKeys(text: string, file: string, search: SearchOptions): ClusterConfig | null {
  try {
    const lastValues = JSON.stringify(parse(text));
    // The path of `joined.json` is `DATA_DIR/NODE/joined.json`.
    const isJoined = search.dataDir !== undefined && dirname(dirname(file)) === search.dataDir;
    const config = isJoined
      ? resolveJoined(lastValues, file, search.dataDir)
      : resolveConfig(lastValues, file);

    const { dataDir = config.dataDir, node } = search;
    const ids = node === undefined ? config.nodes.map(({ id }) => id) : [node];
    return ids.some((id) => existsSync(join(dataDir, id, IDENTITY_FILE))) ? { ...config, dataDir } : null;
  } catch {
    return null;
  }
}

/** Limits how many words and folder entries are tried, in case the file is not a configuration at all. */
const MAX_WORDS = 2_000;

/**
 * Guesses the data folders from a text that may not be valid JSON. Every word is tried as a path, because the
 * typo may be in the key `dataDir` itself. If a word that resembles `dataDir` is followed by a path, the
 * default folders are not tried. They could hold an abandoned copy, and a node must never start from one.
 */
function possibleDataDirs(text: string, file: string): readonly string[] {
  // Split the text in two ways: at all punctuation, and only at quotes, for a path that has punctuation.
  const code = stripComments(text);
  const words = code
    .split(/["'`“”‘’,;:={}[\]\r\n]/)
    .map((word) => word.trim())
    .filter((word) => word !== '')
    .slice(0, MAX_WORDS);
  const quoted = code.split('"', MAX_WORDS).filter((word) => word !== '');

  const candidates = [...new Set([...words, ...quoted])].flatMap((word) => {
    const found = findDataFolder(word, dirname(file));
    return found.kind === 'folder' ? [found.path] : [];
  });

  const resemblesDataDir = (word: string): boolean =>
    nearestKey(word.slice(0, 20), ['dataDir']) !== undefined;
  const hasDataDirKey = words.some((word, at) => resemblesDataDir(word) && isPath(words[at + 1] ?? ''));
  return hasDataDirKey ? candidates : [...candidates, ...defaultDataDirs(file)];
}

/**
 * Whether a word could be a path, because it is neither a number, a JSON literal nor a key of the
 * configuration.
 */
const isPath = (word: string): boolean =>
  !/^(\d*|null|true|false)$/.test(word) && !Object.hasOwn(ClusterFileSchema.shape, word);

/** The default data folders, and the one that systemd creates for the unit. */
const defaultDataDirs = (file: string): readonly string[] => [
  resolve(dirname(file), 'data'),
  resolve('data'),
  process.env['STATE_DIRECTORY'] ?? '/var/lib/conclave',
];

/**
 * Loads the configuration for commands that contact a running cluster, which must work while the file has an
 * error. It then falls back to the last valid settings of a node on this machine, or else to the addresses
 * and the secret that can still be parsed.
 * @throws {ConfigError} if not even one node can be parsed.
 */
export function loadLeniently(path: string, onFault: (fault: ConfigError) => void): ClusterConfig {
  try {
    return loadConfig(path);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const found = lastValidConfig(error) ?? salvageConfig(resolve(path));
    if (found === null) throw error;
    onFault(error);
    return found;
  }
}

/** Builds a configuration from the node addresses and paths that can still be parsed in a broken file. */
function salvageConfig(file: string): ClusterConfig | null {
  try {
    // This parser skips what it cannot read.
    const { nodes, ...paths } = pickFuzzy(parse(readText(file)), ['nodes', 'secretFile', 'dataDir']);
    const validNodes = (nodes as readonly unknown[])
      .map((node) => pickFuzzy(node, ['id', 'peer', 'client', 'http']))
      .filter((node) => NodeSchema.safeParse(node).success);
    const validPaths = Object.entries(paths).filter(([, path]) => typeof path === 'string');
    return resolveConfig(JSON.stringify({ nodes: validNodes, ...Object.fromEntries(validPaths) }), file);
  } catch {
    return null;
  }
}

/** Returns the values of these keys, even if the keys are misspelled in the object. */
function pickFuzzy(from: unknown, keys: readonly string[]): Readonly<Record<string, unknown>> {
  const entries = Object.entries(from ?? {});
  const valueOf = (key: string): unknown => {
    const exact = entries.find(([name]) => name === key);
    const entry = exact ?? entries.find(([name]) => nearestKey(name, [key]) !== undefined);
    return entry?.[1];
  };
  return Object.fromEntries(keys.map((key) => [key, valueOf(key)]));
}

/**
 * Returns a file's text, or an empty string unless it is a readable regular file. Reading a pipe could block.
 */
function readOrEmpty(file: string): string {
  return unlessFailed(() => (statSync(file).isFile() ? readText(file) : '')) ?? '';
}

function listFolder(folder: string): readonly string[] {
  return unlessFailed(() => readdirSync(folder).slice(0, MAX_WORDS)) ?? [];
}

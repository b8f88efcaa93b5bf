/*
 * Reloads a running node's configuration file. Three versions of the settings are involved:
 * - those in the file (`written`, and `inFile` for a single value);
 * - shared settings, which the cluster stores in its log for all nodes, and which override the file;
 * - those in effect (`inForce`). A setting that needs a restart is `waiting` until then.
 *
 * A node that was added with `--join` may have no operator's file. It then runs on a generated `joined.json`,
 * and its configuration has the `origin` `joined`. The functions after the class compute the effective
 * settings and describe differences.
 */

import { existsSync, statSync } from 'node:fs';
import type { Logger } from 'pino';
import { visibleText } from '../../chat/text/visible-text.ts';
import { dialAddress, formatAddress, type Address } from '../../config/address.ts';
import { isStrict, nodeDataDir, type ClusterConfig, type NodeConfig } from '../../config/cluster-config.ts';
import { ENDPOINTS, longestFrame } from '../../config/check-cluster.ts';
import { missingNodeError } from '../../config/config-error.ts';
import { settingsWithScope, valueIn, withValues } from '../../config/declared-settings.ts';
import { readSaved, saveSettings, savedSettingsFile } from '../../config/last-valid.ts';
import { reloadConfig, settingsOf } from '../../config/load-config.ts';
import {
  ignoredSettings,
  ignoredSettingWarning,
  settingsCommand,
  withShared,
  type SharedValues,
} from '../../config/shared-settings.ts';
import { SecretNeededError, whySecretIsNeeded } from '../../config/trial.ts';
import { WatchedFiles } from '../../disk/durable-files.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import type { WaitingSetting } from '../../status/node-status.ts';
import type { Alarms } from '../monitoring/operator-log.ts';
import { failedStartAlarm, movedKeyFileError, restartAlarm } from './start-check.ts';

const USES_LAST_VALID = 'The last valid settings are in use.';
const CHECK_EVERY_MS = 5_000;

type FileAlarms = Pick<Alarms, 'setFileAlarm' | 'setRestartAlarm' | 'setIgnoredAlarms' | 'isRestartInDoubt'>;
type IgnoredSettings = ReturnType<typeof ignoredSettings>;

/**
 * A node's effective configuration. The file is reloaded when it changes. Settings that can change at run
 * time apply immediately, and the rest at the next start.
 * A file with an error changes nothing, even across a restart, because the last valid text is saved in the
 * data folder.
 */
export class SettingsFile {
  /**
   * The effective settings. The object is updated in place, so code that does not cache its values sees each
   * reload.
   */
  readonly inForce: ClusterConfig;
  /** The configuration at startup. */
  readonly started: ClusterConfig;
  readonly #self: NodeId;
  readonly #logger: Logger;
  readonly #alarms: FileAlarms;
  /** Watches the file for changes. Null if the file is a pipe, which cannot be reloaded. */
  readonly #watched: WatchedFiles | null;
  readonly #listeners: ((changed: ReadonlySet<string>) => void)[] = [];
  #waiting: readonly WaitingSetting[] = [];
  /** The last valid contents of the file, without the shared settings. */
  #fileConfig: ClusterConfig;
  /** The settings that the cluster stores in its log, which override the file. Null if it stores none. */
  #shared: SharedValues | null = null;
  /**
   * The file as it was when last compared with the shared settings, possibly before a restart. This field and
   * the next two serve to report shared settings whose value in the file is ignored. If the value differs
   * from the one in this copy, the operator has edited it.
   */
  #lastCompared: ClusterConfig;
  /**
   * The warnings about ignored values that the operator has edited. They stay raised, also after a restart.
   */
  #editWarnings: string[];
  /**
   * The notes about ignored values that were not edited, but superseded by `conclave settings`. Each is
   * logged once.
   */
  #loggedNotes: readonly string[] = [];
  #readFailures = 0;
  /**
   * The text that `#save` copies into the data folder. `#isSaved` says whether the last attempt succeeded.
   */
  #lastValidText: string | undefined;
  /**
   * The timer of the periodic checks. `begin` sets it, so undefined also means that the node is still
   * starting.
   */
  #timer: NodeJS.Timeout | undefined;
  #isSaved = false;
  /** Reads the settings with which the node would start now, or throws why it would not start. */
  readonly #nextConfig: () => ClusterConfig;
  /**
   * Contents of the file that were rejected because they name an unusable secret or certificate file. They
   * are read again periodically, because the operator may not have copied that file yet.
   */
  #bytesToRetry: Uint8Array | null = null;
  #restartCheck: Promise<string | null> = Promise.resolve(null);

  constructor(
    config: ClusterConfig,
    self: NodeId,
    logger: Logger,
    alarms: FileAlarms,
    nextConfig?: () => ClusterConfig,
  ) {
    this.started = config;
    this.#fileConfig = config;
    this.inForce = { ...config };
    this.#self = self;
    this.#logger = logger;
    this.#alarms = alarms;
    this.#lastValidText = config.text;

    // Continue the comparison with the shared settings where the last run left it.
    const saved = readSaved(config.file, config.dataDir, self);
    this.#lastCompared = saved?.config ?? config;
    this.#editWarnings = [...(saved?.edits ?? [])];

    // With a `fault`, the file was invalid, and the node has started from the saved copy.
    if (config.fault !== undefined) alarms.setFileAlarm(config.file, `${config.fault} ${USES_LAST_VALID}`);

    // A pipe, such as /dev/stdin, can be read only once.
    const isPipe = statSync(config.file, { throwIfNoEntry: false })?.isFile() === false;
    this.#nextConfig = isPipe || nextConfig === undefined ? () => this.#fileConfig : nextConfig;

    // Pass no known contents, because the file may have changed since it was loaded.
    this.#watched = isPipe
      ? null
      : new WatchedFiles([config.file], [], {
          changed: ([bytes = Buffer.alloc(0)]) => this.read(bytes),
          failed: (error) => this.#onReadFailure(error),
        });
  }

  /** The settings that take effect at this node's next restart. */
  get waiting(): readonly WaitingSetting[] {
    return this.#waiting;
  }

  /** The last valid contents of the file. */
  get written(): ClusterConfig {
    return this.#fileConfig;
  }

  /**
   * Overrides the file's settings with the shared settings from the log. Null means that the log has none.
   * With `silently`, which is for startup, all values take effect at once, and nothing is logged or passed to
   * the listeners.
   */
  applyShared(shared: SharedValues | null, how?: 'silently'): void {
    if (shared === null && this.#shared === null) return;
    this.#shared = shared;
    if (how === 'silently') Object.assign(this.inForce, withShared(this.#fileConfig, shared));
    else {
      this.#apply(withShared(this.#fileConfig, shared));
      this.#warnAboutIgnored(this.#fileConfig);
    }
  }

  /** Registers a listener that receives the keys of changed settings once they are in effect. */
  whenChanged(listener: (changed: ReadonlySet<string>) => void): void {
    this.#listeners.push(listener);
  }

  /**
   * Call once the node has started. Saves the settings, and keeps the saved copy up to date. Also checks
   * periodically that a restart would work.
   */
  begin(): void {
    if (this.#watched === null) return;

    const savedFile = savedSettingsFile(nodeDataDir(this.started, this.#self));
    this.#timer = setInterval(() => {
      if (!this.#isSaved || !existsSync(savedFile)) this.#save();
      if (this.#bytesToRetry !== null) this.read(this.#bytesToRetry);
      this.#checkRestartIfInDoubt();
    }, CHECK_EVERY_MS).unref();
    this.#save();
  }

  /**
   * Tests whether the node could start with its files as they are now. Raises and returns the warning, or
   * clears it and returns null. The checks run one at a time, because they open ports.
   */
  checkRestart(): Promise<string | null> {
    this.#restartCheck = this.#restartCheck.then(async () => {
      let alarm: string | null;
      try {
        alarm = await restartAlarm(this.started, this.#nextConfig(), this.#self);
      } catch (error) {
        alarm = failedStartAlarm(error);
      }

      this.#alarms.setRestartAlarm(alarm);
      return alarm;
    });
    return this.#restartCheck;
  }

  /** The check reads files and opens ports, so it runs unasked only while there is a reason for doubt. */
  #checkRestartIfInDoubt(): void {
    if (this.#waiting.length > 0 || this.#alarms.isRestartInDoubt) void this.checkRestart();
  }

  #save(): void {
    const isStarting = this.#timer === undefined;
    if (isStarting || this.#lastValidText === undefined) return;
    const folder = nodeDataDir(this.started, this.#self);
    const http = this.started.nodes.find(({ id }) => id === this.#self)?.http;
    try {
      saveSettings({
        file: this.started.file,
        folder,
        http: http && formatAddress(dialAddress(http)),
        text: this.#lastValidText,
        edits: this.#editWarnings,
      });
      this.#isSaved = true;
    } catch {
      // A full or missing disk has its own alarm. The timer tries again.
      this.#isSaved = false;
    }
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#watched?.close();
    await this.#restartCheck;
  }

  /** Applies new contents of the file. */
  read(bytes: Uint8Array): void {
    const { file } = this.inForce;
    this.#readFailures = 0;
    this.#bytesToRetry = null;

    // A file with any error changes nothing.
    let fileConfig: ClusterConfig;
    try {
      fileConfig = reloadConfig(this.inForce, bytes);
      if (!fileConfig.nodes.some(({ id }) => id === this.#self)) throw missingNodeError(file, this.#self);
      const why = whySecretIsNeeded(fileConfig);
      if (why !== null) throw new SecretNeededError(fileConfig, why);
      const keyFileError = movedKeyFileError(this.inForce, fileConfig);
      if (keyFileError !== null) {
        this.#bytesToRetry = bytes;
        throw keyFileError;
      }
    } catch (error) {
      return this.#alarms.setFileAlarm(file, `${(error as Error).message} ${USES_LAST_VALID}`);
    }

    // The file is valid. Save it for a start that finds an invalid one.
    this.#alarms.setFileAlarm(file, null);
    if (fileConfig.text !== this.#lastValidText) {
      this.#lastValidText = fileConfig.text;
      this.#save();
    }

    this.#warnAboutIgnored(fileConfig);
    this.#fileConfig = fileConfig;
    this.#apply(withShared(fileConfig, this.#shared));

    // A restart can be tested only once the node has started.
    const hasStarted = this.#timer !== undefined;
    if (hasStarted) this.#checkRestartIfInDoubt();
  }

  /**
   * Reports shared settings in the file that differ from the cluster's, which the node ignores. If the file
   * was edited, the operator expects an effect, so a warning stays raised. If the cluster's value changed
   * instead, that was intended, and is only logged.
   */
  #warnAboutIgnored(fileConfig: ClusterConfig): void {
    const shared = this.#shared;

    // No operator writes `joined.json`.
    if (shared === null || fileConfig.origin === 'joined') return this.#alarms.setIgnoredAlarms(new Map());

    // List the shared settings that the file sets, at the last comparison and now. Each has its value
    // `inFile` and the cluster's value `inForce`, which may be equal.
    const before = ignoredSettings(this.#lastCompared, shared);
    const now = ignoredSettings(fileConfig, shared);

    const { editWarnings, notes } = this.#describeIgnored(before, now, fileConfig.file);
    for (const note of notes) if (!this.#loggedNotes.includes(note)) this.#logger.warn(note);
    this.#alarms.setIgnoredAlarms(editWarnings);

    // The warnings are saved, so that they outlast a restart.
    const hadEdits = this.#editWarnings.length > 0;
    this.#lastCompared = fileConfig;
    this.#editWarnings = [...editWarnings.values()];
    this.#loggedNotes = notes;
    if (hadEdits || editWarnings.size > 0) this.#save();

    this.#logRemoved(before, now, fileConfig.file);
  }

  /** Gives each differing setting a warning if the operator has edited it, and otherwise a note. */
  #describeIgnored(before: IgnoredSettings, now: IgnoredSettings, file: string) {
    const editWarnings = new Map<string, string>();
    const notes: string[] = [];

    for (const setting of now) {
      const { name, inFile, inForce } = setting;
      if (inFile === inForce) continue;

      const warning = ignoredSettingWarning(setting, file);
      const isJustEdited = !before.some((other) => other.name === name && other.inFile === inFile);
      const wasEditedEarlier = this.#editWarnings.includes(warning);
      if (isJustEdited || wasEditedEarlier) editWarnings.set(name, warning);
      else
        notes.push(
          `${name} in ${file} is outdated, because the cluster stores ${inForce || 'no value'}. Remove it from the file, or a restore will bring it back`,
        );
    }
    return { editWarnings, notes };
  }

  /** Logs the keys that were removed from the file, although their values stay in effect. */
  #logRemoved(before: IgnoredSettings, now: IgnoredSettings, file: string): void {
    for (const { name, inFile, inForce } of before) {
      const isRemoved = now.every((other) => other.name !== name);
      if (!isRemoved || inFile !== inForce) continue;

      this.#logger.warn(
        { setting: name },
        `${name} was removed from ${file}, but stays ${inForce}, because the cluster stores this setting. To reset it, run ${settingsCommand([[name, '']])}`,
      );
    }
  }

  /**
   * Puts into effect what can change at run time, records the rest as waiting, and notifies the listeners.
   */
  #apply(fileConfig: ClusterConfig): void {
    const next = effectiveConfig(this.inForce, fileConfig, this.#self);
    const changes = differences(this.inForce, next, this.#self);
    const changesStrictness = isStrict(this.inForce) !== isStrict(next);

    // What still differs from the file waits for a restart. Other nodes' addresses are left out of that list.
    // They differ only while a change of this node's own address waits, and that change is listed.
    const waiting = differences(next, fileConfig, this.#self).filter(
      ({ key }) => !isOtherNodesKey(key, next, this.#self),
    );

    const isNewlyPending = ({ key, inFile }: WaitingSetting): boolean =>
      !this.#waiting.some((pending) => pending.key === key && pending.inFile === inFile);
    const logChanges = (): void => {
      for (const change of changes)
        this.#logger.info({ setting: change.key }, describeChange(change, fileConfig.file));
      // This gives no advice to restart, because `checkRestart` may yet warn against it.
      for (const setting of waiting.filter(isNewlyPending))
        this.#logger.warn(
          { setting: setting.key },
          `${describeEdit(setting, fileConfig.file)}. This takes effect at the next start`,
        );
    };

    // A change of `log.level` itself is logged at the more verbose of the two levels. So log before the
    // change if the old level shows `info`, and otherwise after it.
    const logsBeforeApplying = this.#logger.isLevelEnabled('info');
    if (logsBeforeApplying) logChanges();
    this.#waiting = waiting;
    Object.assign(this.inForce, next);
    if (changes.some(({ key }) => key === 'log.level')) this.#logger.level = next.log.level;
    if (!logsBeforeApplying) logChanges();

    if (changes.length === 0 && !changesStrictness) return;
    const keys = new Set(changes.map(({ key }) => key));
    for (const listener of this.#listeners) listener(keys);
  }

  /**
   * Reports an unreadable file from the second failure on, because some programs remove a file for a moment
   * when they replace it.
   */
  #onReadFailure(error: Error): void {
    this.#readFailures += 1;
    const { file, origin } = this.inForce;
    const code = (error as NodeJS.ErrnoException).code ?? 'unknown error';
    // `joined.json` disappears with the data folder, which has its own warning.
    if (this.#readFailures < 2 || (origin === 'joined' && code === 'ENOENT')) return;
    this.#alarms.setFileAlarm(file, `${file} cannot be read (${code}). ${USES_LAST_VALID}`);
  }
}

/** The addresses of other nodes that clients need, and that the Raft log does not store. */
const ADVERTISED_ENDPOINTS = ['clientTls', 'https'] as const;

/**
 * Returns the effective configuration of a running node whose file changed to `fileConfig`. A setting with
 * the scope `restart` keeps its current value, and the others take the file's. Pure.
 */
function effectiveConfig(current: ClusterConfig, fileConfig: ClusterConfig, self: NodeId): ClusterConfig {
  const next = withValues(current, (setting) =>
    valueIn(setting.scope === 'restart' ? current : fileConfig, setting),
  );

  // A longer line limit must wait for the restart if such a line would not fit into a frame between nodes.
  const limits = { ...next.limits };
  if (longestFrame(limits) > limits.peerFrameBytes) limits.lineBytes = current.limits.lineBytes;

  // New certificate files take effect at once. Turning TLS on or off needs a restart, because its ports are
  // opened at startup.
  const tls = current.tls && fileConfig.tls ? fileConfig.tls : (current.tls ?? null);

  const nodes = effectiveNodes(current, fileConfig, self);
  const { shared, retired, secretFile = null } = fileConfig;
  return { ...next, nodes, limits, tls, shared, retired, isSecretInFile: secretFile !== null };
}

/**
 * This node's listen addresses change only at startup. While such a change is pending, the other nodes keep
 * their old addresses too. They were probably edited together, and nothing listens at the new ones yet.
 */
function effectiveNodes(
  current: ClusterConfig,
  fileConfig: ClusterConfig,
  self: NodeId,
): readonly NodeConfig[] {
  const isOwn = ({ id }: NodeConfig): boolean => id === self;
  const own = current.nodes.find(isOwn);
  const ownInFile = fileConfig.nodes.find(isOwn);
  const isAddressPending = ENDPOINTS.some(
    (address) => addressText(own?.[address]) !== addressText(ownInFile?.[address]),
  );

  return fileConfig.nodes.map((node) => {
    const runningNode = current.nodes.find(({ id }) => id === node.id);
    const keepsAddresses = isAddressPending || isOwn(node);
    if (runningNode === undefined || !keepsAddresses) return node;

    // Keep the running addresses, but take `publicUrl` from the file, because it needs no restart.
    const { publicUrl: _, ...addresses } = runningNode;
    return node.publicUrl === undefined ? addresses : { ...addresses, publicUrl: node.publicUrl };
  });
}

const addressText = (address: Address | undefined): string | null =>
  address === undefined ? null : formatAddress(address);

function describeChange(change: WaitingSetting, file: string): string {
  const { key, inForce, inFile } = change;
  if (settingsWithScope('new-cluster').some(({ name }) => name === key))
    return `${describeEdit(change, file)}. This applies only to new clusters, so nothing changed here`;
  if (inFile === null) return `${key} was removed (it was ${inForce})`;
  return inForce === null ? `${key} was set to ${inFile}` : `${key} changed from ${inForce} to ${inFile}`;
}

function describeEdit({ key, inForce, inFile }: WaitingSetting, file: string): string {
  if (inFile === null) return `${key} was removed from ${file}`;
  return `${key} ${inForce === null ? 'was set' : `changed from ${inForce}`} to ${inFile} in ${file}`;
}

/**
 * The settings that differ between two configurations. Each has its value in `from` as `inForce`, and its
 * value in `to` as `inFile`. Pure.
 */
function differences(from: ClusterConfig, to: ClusterConfig, self: NodeId): readonly WaitingSetting[] {
  const before = flattenSettings(from, self);
  const after = flattenSettings(to, self);
  return [...new Set([...before.keys(), ...after.keys()])].flatMap((key) => {
    const inForce = before.get(key) ?? null;
    const inFile = after.get(key) ?? null;
    return inForce === inFile ? [] : [{ key, inForce, inFile }];
  });
}

const isOtherNodesKey = (key: string, { nodes }: ClusterConfig, self: NodeId): boolean =>
  nodes.some(({ id }) => id !== self && key.startsWith(`${id}.`));

/**
 * All settings that are set, as JSON texts by dotted keys, such as `limits.connections` or `n1.publicUrl`.
 */
function flattenSettings(config: ClusterConfig, self: NodeId): ReadonlyMap<string, string> {
  const { dataDir, secretFile, tls, site, nodes } = config;
  const { openAccounts, signUp, ...groups } = settingsOf(config);

  // Of the other nodes, only the addresses that the log does not store matter here.
  const nodeSettings = nodes.flatMap((node) => [
    [`${node.id}.publicUrl`, node.publicUrl] as const,
    ...(node.id === self ? ENDPOINTS : ADVERTISED_ENDPOINTS).map(
      (key) => [`${node.id}.${key}`, addressText(node[key])] as const,
    ),
  ]);

  const entries: readonly (readonly [string, unknown])[] = [
    ['dataDir', dataDir],
    ['secretFile', secretFile],
    ['tls.certFile', tls?.certFile],
    ['tls.keyFile', tls?.keyFile],
    ['site.name', site?.name],
    ['site.address', site?.address],
    ['openAccounts', openAccounts],
    ['signUp', signUp],
    ...Object.entries(groups).flatMap(([group, settings]) =>
      Object.entries(settings).map(([key, value]) => [`${group}.${key}`, value] as const),
    ),
    ...nodeSettings,
  ];

  return new Map(
    entries
      .filter(([, value]) => value !== undefined && value !== null)
      .map(([key, value]) => [key, visibleText(JSON.stringify(value))]),
  );
}

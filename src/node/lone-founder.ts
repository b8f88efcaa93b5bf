/*
 * Keeps the first node of a grown cluster from founding a second one after it has lost its data. Its
 * configuration may still list only itself, so the empty folder looks like a first start. Two things show
 * that it is not:
 * - A marker file beside the configuration, which exists while the cluster has other members.
 * - A connection from one of those members. This also works if the marker is lost, or could not be written.
 */

import { existsSync, rmSync } from 'node:fs';
import type { Logger } from 'pino';
import type { NodeId } from '../base/ordered-log.ts';
import type { ClusterConfig } from '../config/cluster-config.ts';
import { replaceFile } from '../disk/durable-files.ts';
import type { RaftEvent } from '../raft/driver/node-status.ts';

/** How long to listen for the members of an existing cluster. They redial at least once a second. */
export const LISTEN_FOR_MEMBERS_MS = 2_000;

export const grownMarkerOf = (configFile: string): string => `${configFile}.grown`;

const MARKER_TEXT =
  'The cluster has more nodes than the configuration lists. While this file exists, a node that is alone in ' +
  'the configuration and has an empty data folder waits for them, instead of starting a new, empty chat.\n';

interface LoneFounderParts {
  /** The configuration in force, which may change. */
  readonly config: Pick<ClusterConfig, 'file' | 'nodes'>;
  readonly logger: Pick<Logger, 'debug'>;
  /** How long a node that is alone in its configuration listens before it founds a cluster. */
  readonly listenMs: number;
  readonly nowMs: () => number;
}

export class LoneFounderGuard {
  readonly #parts: LoneFounderParts;
  readonly #marker: string;
  /** Infinite until `begin`, because no member can connect before that. */
  #listensUntilMs: number;
  /** A peer that has connected. An empty node that is alone admits only the nodes of an existing cluster. */
  #caller: NodeId | null = null;

  constructor(parts: LoneFounderParts) {
    this.#parts = parts;
    this.#marker = grownMarkerOf(parts.config.file);
    this.#listensUntilMs = parts.listenMs === 0 ? 0 : Infinity;
  }

  /** Call this when the peer port is open. */
  begin(): void {
    this.#listensUntilMs = this.#parts.nowMs() + this.#parts.listenMs;
  }

  onEvent(event: RaftEvent): void {
    if (event.kind === 'peer-connected') this.#caller ??= event.peer;
  }

  /** What the node must wait for instead of founding a cluster, or null if it may found one now. */
  objection(): string | null {
    if (!this.#isAloneInFile) return null;

    if (this.#caller !== null)
      return `${this.#caller}, part of a cluster, to elect a leader that admits this node`;
    if (existsSync(this.#marker))
      return `the other nodes of its cluster, because its data folder is empty. Start them. To start a new, empty chat instead, delete ${this.#marker}`;
    if (this.#parts.nowMs() < this.#listensUntilMs)
      return 'a moment, in case an existing cluster has this node as a member';
    return null;
  }

  /** Writes or deletes the marker. Call it with the size of an up-to-date membership. */
  recordMembers(count: number): void {
    const isNeeded = this.#isAloneInFile && count > 1;
    if (isNeeded === existsSync(this.#marker)) return;

    try {
      if (isNeeded) replaceFile(this.#marker, MARKER_TEXT);
      else rmSync(this.#marker, { force: true });
    } catch (error) {
      // The folder is read-only under systemd. The warning about the outdated file names the risk.
      this.#parts.logger.debug(`cannot update ${this.#marker}: ${(error as Error).message}`);
    }
  }

  get #isAloneInFile(): boolean {
    return this.#parts.config.nodes.length === 1;
  }
}

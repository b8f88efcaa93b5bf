/*
 * Makes the disk of a running node hang or look nearly full. Start the nodes with `variables`, which preload
 * `faulty-disk-hooks.js`. A fault is a file in this object's folder, so it reaches into other network
 * namespaces, and outlasts a restart of its node.
 */

import { execFileSync } from 'node:child_process';
import { closeSync, mkdirSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const HOOKS = new URL('faulty-disk-hooks.js', import.meta.url);

/** Enough for messages, but less than the reserve below which a node refuses uploads. */
const NEARLY_FULL_BYTES = 367_000_000;
/** How long a released pipe stays open, for a thread that found it just before it was removed. */
const LINGER_MS = 10_000;

export class FaultyDisks {
  readonly #folder: string;

  /** @param parent a temporary folder, such as the cluster's. */
  constructor(parent: string) {
    this.#folder = join(parent, 'disk-faults');
    mkdirSync(this.#folder, { recursive: true });
  }

  /** The environment variables to add for each process of `conclave node ID`. */
  get variables(): Readonly<Record<string, string>> {
    const options = `${process.env['NODE_OPTIONS'] ?? ''} --import=${HOOKS.href}`;
    return { NODE_OPTIONS: options, DISK_FAULTS: this.#folder };
  }

  /**
   * Makes calls of the node block their thread. Returns a function that lets all of them finish.
   * A node that has just started may be in a blocking call, and then freezes instead of reporting its disk.
   * @param calls `syncs` are `fsync` and `fdatasync`. `lookups` list or examine the node's data folder.
   */
  hang(node: string, calls: 'syncs' | 'lookups' = 'syncs'): () => void {
    // Opening a named pipe blocks until it has a writer.
    const pipe = join(this.#folder, `${node}.${calls}`);
    execFileSync('mkfifo', [pipe]);

    return () => {
      const writer = openSync(pipe, 'r+');
      rmSync(pipe);
      setTimeout(closeSync, LINGER_MS, writer).unref();
    };
  }

  /** Makes the node see only this much free space. Returns a function that shows the real space again. */
  nearlyFill(node: string, freeBytes = NEARLY_FULL_BYTES): () => void {
    const file = join(this.#folder, `${node}.free`);
    writeFileSync(`${file}.new`, String(freeBytes));
    renameSync(`${file}.new`, file);
    return () => rmSync(file);
  }
}

/*
 * Starts the process in which plans are played. It is a process of its own, because it replaces its clock and
 * its file functions. It runs a bundle of the current sources, which loads much faster than they do.
 */

import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { ReservedPorts } from '../support/reserved-ports.ts';
import { within } from '../support/until.ts';
import { MAX_MEMBERS, type Plan } from './plan.ts';
import type { Played } from './play.ts';
import type { PlayRequest } from './player.ts';
import type { Ports } from './site-node.ts';

const PROJECT = fileURLToPath(new URL('../..', import.meta.url));

/** CommonJS dependencies load Node's modules with `require`, which an ES module lacks. */
const REQUIRE = "import{createRequire as _require}from'node:module';const require=_require(import.meta.url);";

/**
 * Little code is hot here, so optimizing it costs more than it saves, and so do the collector's threads. A
 * heap that starts large saves the collections by which it would grow.
 */
const EXEC_ARGV = [
  '--no-opt',
  '--single-threaded-gc',
  '--min-semi-space-size=32',
  '--max-semi-space-size=32',
  '--initial-old-space-size=300',
];

export class PlayerProcess {
  readonly #folder = mkdtempSync(join(tmpdir(), 'conclave-operating-'));
  readonly #ports = new ReservedPorts();
  #child: ChildProcess | null = null;

  /** Bundles the player where the product expects a build to be. */
  async build(): Promise<void> {
    copyFileSync(join(PROJECT, 'package.json'), join(this.#folder, 'package.json'));
    await build({
      absWorkingDir: PROJECT,
      entryPoints: ['test/operating/player.ts'],
      outdir: join(this.#folder, 'dist'),
      bundle: true,
      platform: 'node',
      format: 'esm',
      target: 'node26',
      // Prefers ES modules, because the CommonJS builds of some packages load files at run time.
      mainFields: ['module', 'main'],
      banner: { js: REQUIRE },
      logLevel: 'warning',
    });
  }

  async play(plan: Plan): Promise<Played> {
    const child = (this.#child ??= fork(join(this.#folder, 'dist/player.js'), { execArgv: EXEC_ARGV }));
    const ports: Ports[] = [];
    // During a replacement, one machine may have all members and the new node.
    while (ports.length <= MAX_MEMBERS) {
      const [peer = 0, client = 0, http = 0] = await this.#ports.take(3);
      ports.push({ peer, client, http });
    }
    child.send({ plan, folder: this.#folder, ports } satisfies PlayRequest);

    try {
      const [played] = (await within('the plan was played', once(child, 'message'))) as [Played];
      // A run that has failed may have left work behind, which must not disturb the next one.
      if (played.failure !== null) await this.#stop();
      return played;
    } finally {
      this.#ports.release();
    }
  }

  async #stop(): Promise<void> {
    const child = this.#child;
    this.#child = null;
    if (child === null || child.exitCode !== null || child.signalCode !== null) return;

    child.disconnect();
    await once(child, 'exit');
  }

  async close(): Promise<void> {
    await this.#stop();
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

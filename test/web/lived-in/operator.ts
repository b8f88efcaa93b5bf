/* The operator's commands that the lived-in chat needs. */

import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Plugin } from 'esbuild';
import { buildProgram, withNextRules } from '../../support/build-program.ts';
import type { RealCluster } from '../../support/real-cluster.ts';

/**
 * An import normally sends several conversations at once. Their race would decide the IDs of the messages,
 * and with them the order of lists such as Activity.
 */
const withSerialImport: Plugin = {
  name: 'with-serial-import',
  setup: (bundle) => {
    bundle.onLoad({ filter: /import-export\/import-run\.ts$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replace(/const CONCURRENCY = \d+;/, 'const CONCURRENCY = 1;'),
      loader: 'ts',
    }));
  },
};

/** Runs `conclave …` in a cluster's folder, where it finds the configuration. A failure throws. */
export class Operator {
  readonly #folder: string;
  readonly #program: string;

  private constructor(folder: string, program: string) {
    this.#folder = folder;
    this.#program = program;
  }

  static async of({ folder, nextProgram }: RealCluster): Promise<Operator> {
    const plugins = nextProgram === undefined ? [withSerialImport] : [withSerialImport, withNextRules];
    return new Operator(folder, await buildProgram(join(folder, 'operator'), undefined, plugins));
  }

  async grantAdmin(account: string): Promise<void> {
    await this.#run('users', 'grant-admin', account);
  }

  async requireInvitations(): Promise<void> {
    await this.#run('users', 'registration', 'invited');
  }

  /** Imports the text of a Mattermost export, whose people already have these accounts. */
  async import(text: string, accounts: readonly string[]): Promise<void> {
    const folder = join(this.#folder, 'export');
    mkdirSync(folder);
    writeFileSync(join(folder, 'import.jsonl'), text);

    await this.#run('import', folder, '--yes', '--same', accounts.join(','));
    rmSync(folder, { recursive: true });
  }

  async #run(...args: readonly string[]): Promise<void> {
    await promisify(execFile)(process.execPath, [this.#program, ...args], { cwd: this.#folder });
  }
}

/* Runs the Raft library's programs in examples/. */

import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { Command } from '../support/command.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const repository = fileURLToPath(new URL('../..', import.meta.url));

const folder = temporaryFolder();
let running: Command | undefined;

/** Builds the library, and creates a project folder in which programs can import it. */
beforeAll(() => {
  execFileSync(process.execPath, [join(repository, 'bin/build.js')]);
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(repository, join(folder, 'node_modules/conclave'));
  cpSync(join(repository, 'examples'), join(folder, 'examples'), { recursive: true });
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
});

afterEach(() => running?.kill());

const run = (program: string, ...args: readonly string[]): Command =>
  (running = new Command(args, folder, program));

describe('examples', () => {
  it('the key-value store applies each retried command once under simulated faults', async () => {
    const test = run(join(folder, 'examples/key-value-store.js'));
    expect(await test.ended).toEqual({ code: 0, signal: null });
    // Some commands must have had an unknown outcome, or nothing was retried. Each of the 20 rounds adds a
    // key.
    expect(test.stdout).toMatch(/^[1-9]\d* commands were in doubt.*\n.*n2 has 20 keys/);
  });

  it('the fault test of the key-value store fails if the store does not deduplicate', async () => {
    cpSync(join(folder, 'examples'), join(folder, 'faulty'), { recursive: true });
    const store = join(folder, 'faulty/key-value/store.js');
    // The changed store applies every command, without looking for its client's session.
    writeFileSync(store, readFileSync(store, 'utf8').replace('if (client === undefined) return', 'return'));

    const test = run(join(folder, 'faulty/key-value-store.js'));
    expect(await test.ended).toEqual({ code: 1, signal: null });
    // Each key should have been incremented 9 times.
    expect(test.stderr).toMatch(/AssertionError.*\d+ !== 9/s);
  });

  it('three processes of the key-value store count correctly while the leader is killed', async () => {
    const demo = run(join(folder, 'examples/key-value/three-processes.js'));
    expect(await demo.ended).toEqual({ code: 0, signal: null });
    expect(demo.stdout).toMatch(/Killing n\d.*100 increments were acknowledged, and the counter is 100/s);
  });
});

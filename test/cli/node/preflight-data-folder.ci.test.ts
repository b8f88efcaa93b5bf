/*
 * Tests where a node stores its data, depending on where Conclave is installed and run. `configToStart` takes
 * the command-line options, the working directory, and optionally the IDs of the nodes to start.
 */

import { copyFileSync, mkdirSync, realpathSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type * as preflightModule from '../../../src/cli/node/preflight.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const BUNDLED_CONFIG = fileURLToPath(new URL('../../../cluster.config.json', import.meta.url));

/** A temporary folder that contains both the program and the working directory of the command. */
let root: string;
let cwd: string;

beforeEach(() => {
  root = realpathSync(temporaryFolder());
  cwd = join(root, 'here');
  mkdirSync(cwd);
});

afterEach(() => {
  vi.doUnmock('../../../src/config/folders.ts');
});

/** Imports the preflight module as if Conclave were installed in `folder`. */
async function preflightInstalledIn(folder: string): Promise<typeof preflightModule> {
  const program = join(root, folder);
  mkdirSync(program, { recursive: true });
  copyFileSync(BUNDLED_CONFIG, join(program, 'cluster.config.json'));
  vi.resetModules();
  vi.doMock('../../../src/config/folders.ts', async (importOriginal) => ({
    ...(await importOriginal<object>()),
    PROGRAM_FOLDER: program,
    programFile: (name: string) => join(program, name),
  }));
  return import('../../../src/cli/node/preflight.ts');
}

const INSTALLED = 'lib/node_modules/conclave';

describe('choice of the data folder', () => {
  it('defaults to ./data in the working directory', async () => {
    for (const program of [INSTALLED, 'copied-program']) {
      const { configToStart } = await preflightInstalledIn(program);
      expect(configToStart({}, cwd)).toMatchObject({ dataDir: join(cwd, 'data'), notices: [] });
      expect(configToStart({}, cwd, ['n4']).dataDir).toBe(join(cwd, 'data'));
    }
  });

  it("uses --data, or else a folder next to the user's configuration file", async () => {
    const { configToStart } = await preflightInstalledIn(INSTALLED);
    expect(configToStart({ data: '../chat' }, cwd).dataDir).toBe(join(root, 'chat'));

    mkdirSync(join(cwd, 'conf'));
    copyFileSync(BUNDLED_CONFIG, join(cwd, 'conf/three.json'));
    expect(configToStart({ config: 'conf/three.json' }, cwd).dataDir).toBe(join(cwd, 'conf/data'));

    copyFileSync(BUNDLED_CONFIG, join(cwd, 'cluster.config.json'));
    expect(configToStart({}, cwd).dataDir).toBe(join(cwd, 'data'));
  });

  it('uses the data folder of a Git clone when run anywhere inside the clone', async () => {
    const { configToStart } = await preflightInstalledIn('clone');
    mkdirSync(join(root, 'clone/docs'));
    for (const folder of ['clone', 'clone/docs'])
      expect(configToStart({}, join(root, folder)).dataDir).toBe(join(root, 'clone/data'));
  });

  it("uses a clone's data folder from outside if the nodes have data only there", async () => {
    const { configToStart } = await preflightInstalledIn('clone');
    mkdirSync(join(root, 'clone/data/n1'), { recursive: true });
    expect(configToStart({}, cwd).dataDir).toBe(join(root, 'clone/data'));
    // The clone has no data of n4.
    expect(configToStart({}, cwd, ['n4']).dataDir).toBe(join(cwd, 'data'));

    mkdirSync(join(cwd, 'data/n1'), { recursive: true });
    expect(configToStart({}, cwd).dataDir).toBe(join(cwd, 'data'));
  });
});

describe('data that an earlier release stored inside the installed package', () => {
  it('stops the start, with the command to move the data', async () => {
    const { configToStart } = await preflightInstalledIn(INSTALLED);
    const leftBehind = join(root, INSTALLED, 'data');
    mkdirSync(join(leftBehind, 'n1'), { recursive: true });
    expect(() => configToStart({}, cwd)).toThrow(
      `An earlier release stored messages in ${leftBehind}, where the next install will delete them. Stop any nodes that use them, then run: mkdir -p ./data && mv ${leftBehind}/* ./data/ (or start without them: --data ./data)`,
    );
    expect(configToStart({ data: './data' }, cwd).notices).toEqual([]);
  });

  it('causes only a notice if the working directory has data too', async () => {
    const { configToStart } = await preflightInstalledIn(INSTALLED);
    mkdirSync(join(root, INSTALLED, 'data/n1'), { recursive: true });
    mkdirSync(join(cwd, 'data/n1'), { recursive: true });
    const { dataDir, notices } = configToStart({}, cwd);
    expect(dataDir).toBe(join(cwd, 'data'));
    expect(notices).toEqual([expect.stringContaining('where the next install will delete them')]);
  });
});

describe('isBelowNodeModules', () => {
  it('detects paths that do not exist yet, and follows symbolic links', async () => {
    const { isBelowNodeModules } = await import('../../../src/config/folders.ts');
    mkdirSync(join(root, INSTALLED), { recursive: true });
    symlinkSync(join(root, INSTALLED), join(root, 'link'));
    expect(isBelowNodeModules(join(root, INSTALLED, 'data/n1'))).toBe(true);
    expect(isBelowNodeModules(join(root, 'link/data'))).toBe(true);
    expect(isBelowNodeModules(join(cwd, 'node_modules/x'))).toBe(true);
    expect(isBelowNodeModules(join(cwd, 'data'))).toBe(false);
    // `npm install FOLDER` creates such a link. An install deletes only the link, so the data is safe.
    symlinkSync(cwd, join(root, 'lib/node_modules/linked'));
    expect(isBelowNodeModules(join(root, 'lib/node_modules/linked/data'))).toBe(false);
  });
});

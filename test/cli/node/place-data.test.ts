import { copyFileSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type * as placing from '../../../src/cli/node/preflight.ts';

const OWN_FILE = fileURLToPath(new URL('../../../cluster.config.json', import.meta.url));

/** The folder in which the command is typed; beside it, the program. */
let place: string;
let here: string;

beforeEach(() => {
  place = realpathSync(mkdtempSync(join(tmpdir(), 'conclave-place-')));
  here = join(place, 'here');
  mkdirSync(here);
});

afterEach(() => {
  vi.doUnmock('../../../src/config/folders.ts');
  rmSync(place, { recursive: true });
});

/** The function under test, of a program that lies in this folder. */
async function programIn(folder: string): Promise<typeof placing> {
  const program = join(place, folder);
  mkdirSync(program, { recursive: true });
  copyFileSync(OWN_FILE, join(program, 'cluster.config.json'));
  vi.resetModules();
  vi.doMock('../../../src/config/folders.ts', async (importOriginal) => ({
    ...(await importOriginal<object>()),
    PROGRAM_FOLDER: program,
    programFile: (name: string) => join(program, name),
  }));
  return import('../../../src/cli/node/preflight.ts');
}

const INSTALLED = 'lib/node_modules/conclave';

describe('where data lie', () => {
  it('is below the folder where the command was typed, if no configuration says it', async () => {
    for (const program of [INSTALLED, 'copied-program']) {
      const { configToStart } = await programIn(program);
      expect(configToStart({}, here)).toMatchObject({ dataDir: join(here, 'data'), notices: [] });
      expect(configToStart({}, here, ['n4']).dataDir).toBe(join(here, 'data'));
    }
  });

  it('is where --data says, or else beside the configuration of the user', async () => {
    const { configToStart } = await programIn(INSTALLED);
    expect(configToStart({ data: '../chat' }, here).dataDir).toBe(join(place, 'chat'));
    mkdirSync(join(here, 'conf'));
    copyFileSync(OWN_FILE, join(here, 'conf/three.json'));
    expect(configToStart({ config: 'conf/three.json' }, here).dataDir).toBe(join(here, 'conf/data'));
    copyFileSync(OWN_FILE, join(here, 'cluster.config.json'));
    expect(configToStart({}, here).dataDir).toBe(join(here, 'data'));
  });

  it('is ./data of a clone, for whoever works in it', async () => {
    const { configToStart } = await programIn('clone');
    mkdirSync(join(place, 'clone/docs'));
    for (const folder of ['clone', 'clone/docs'])
      expect(configToStart({}, join(place, folder)).dataDir).toBe(join(place, 'clone/data'));
  });

  it('stays in a clone, wherever the command is typed, for nodes that have data there and not here', async () => {
    const { configToStart } = await programIn('clone');
    mkdirSync(join(place, 'clone/data/n1'), { recursive: true });
    expect(configToStart({}, here).dataDir).toBe(join(place, 'clone/data'));
    expect(configToStart({}, here, ['n4']).dataDir).toBe(join(here, 'data'));
    mkdirSync(join(here, 'data/n1'), { recursive: true });
    expect(configToStart({}, here).dataDir).toBe(join(here, 'data'));
  });
});

describe('data that an earlier release left in the installed package', () => {
  it('are not passed over: the command says where they are, and how to take them along', async () => {
    const { configToStart } = await programIn(INSTALLED);
    const left = join(place, INSTALLED, 'data');
    mkdirSync(join(left, 'n1'), { recursive: true });
    expect(() => configToStart({}, here)).toThrow(
      `An earlier release stored messages in ${left}, where the next install will delete them. Stop any nodes that use them, then run: mkdir -p ./data && mv ${left}/* ./data/ (or start without them: --data ./data)`,
    );
    expect(configToStart({ data: './data' }, here).notices).toEqual([]);
  });

  it('are told of also when there are newer ones here', async () => {
    const { configToStart } = await programIn(INSTALLED);
    mkdirSync(join(place, INSTALLED, 'data/n1'), { recursive: true });
    mkdirSync(join(here, 'data/n1'), { recursive: true });
    const { dataDir, notices } = configToStart({}, here);
    expect(dataDir).toBe(join(here, 'data'));
    expect(notices).toEqual([expect.stringContaining('where the next install will delete them')]);
  });
});

describe('a path below a node_modules folder', () => {
  it('is known as one before it exists, and behind a link', async () => {
    const { isBelowNodeModules } = await import('../../../src/config/folders.ts');
    mkdirSync(join(place, INSTALLED), { recursive: true });
    symlinkSync(join(place, INSTALLED), join(place, 'link'));
    expect(isBelowNodeModules(join(place, INSTALLED, 'data/n1'))).toBe(true);
    expect(isBelowNodeModules(join(place, 'link/data'))).toBe(true);
    expect(isBelowNodeModules(join(here, 'node_modules/x'))).toBe(true);
    expect(isBelowNodeModules(join(here, 'data'))).toBe(false);
    // What `npm install FOLDER` makes: the data lie in the folder, and only the link is deleted.
    symlinkSync(here, join(place, 'lib/node_modules/linked'));
    expect(isBelowNodeModules(join(place, 'lib/node_modules/linked/data'))).toBe(false);
  });
});

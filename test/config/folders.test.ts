/*
 * `findDataFolder` resolves the `dataDir` setting to a path. The result has the kind `folder` on success, and
 * `unclear` if the path is rejected. A folder holds node data if a subfolder has an `identity.json`.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { findDataFolder } from '../../src/config/folders.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

let baseFolder: string;

beforeEach(() => {
  baseFolder = temporaryFolder();
});

describe('findDataFolder', () => {
  it.each(['~/chat', '$HOME/chat', '${HOME}/chat'])('expands %s to the home folder', (dataDir) => {
    expect(findDataFolder(dataDir, baseFolder)).toEqual({
      kind: 'folder',
      path: join(homedir(), 'chat'),
      notice: null,
    });
  });

  it('uses a folder literally named ~ if it holds node data, and returns a notice', () => {
    const literal = join(baseFolder, '~/chat');
    mkdirSync(join(literal, 'n1'), { recursive: true });
    expect(findDataFolder('~/chat', baseFolder)).toMatchObject({ path: join(homedir(), 'chat') });

    writeFileSync(join(literal, 'n1/identity.json'), '{}');
    expect(findDataFolder('~/chat', baseFolder)).toEqual({
      kind: 'folder',
      path: literal,
      notice: `Using the data that an earlier release stored in ${literal}. To use the home folder, stop all nodes and move the data to ${join(homedir(), 'chat')}.`,
    });
  });

  it.each(['/srv/$DATA/chat', '${DATA}', '~ann/chat'])(
    'rejects %s if no folder has that literal name',
    (dataDir) => {
      expect(findDataFolder(dataDir, baseFolder)).toMatchObject({
        kind: 'unclear',
        why: expect.stringContaining('is not expanded') as string,
      });
    },
  );

  it('accepts a name like a shell variable if that folder exists', () => {
    mkdirSync(join(baseFolder, '$DATA'));
    expect(findDataFolder('$DATA', baseFolder)).toMatchObject({ path: join(baseFolder, '$DATA') });
  });

  it('accepts a ~ inside a name', () => {
    expect(findDataFolder('a~b', baseFolder)).toMatchObject({ path: join(baseFolder, 'a~b') });
  });
});

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { findDataFolder } from '../../src/config/folders.ts';

let from: string;

beforeEach(() => {
  from = mkdtempSync(join(tmpdir(), 'conclave-folder-'));
});

afterEach(() => rmSync(from, { recursive: true }));

describe('the folder that a path of the configuration means', () => {
  it.each(['~/chat', '$HOME/chat', '${HOME}/chat'])('%s lies in the home folder', (written) => {
    expect(findDataFolder(written, from)).toEqual({
      kind: 'folder',
      path: join(homedir(), 'chat'),
      notice: null,
    });
  });

  it('is one literally named ~ that holds nodes, and this is said', () => {
    const literal = join(from, '~/chat');
    mkdirSync(join(literal, 'n1'), { recursive: true });
    expect(findDataFolder('~/chat', from)).toMatchObject({ path: join(homedir(), 'chat') });
    writeFileSync(join(literal, 'n1/identity.json'), '{}');
    expect(findDataFolder('~/chat', from)).toEqual({
      kind: 'folder',
      path: literal,
      notice: `Using the data that an earlier release stored in ${literal}. To use the home folder, stop all nodes and move the data to ${join(homedir(), 'chat')}.`,
    });
  });

  it.each(['/srv/$DATA/chat', '${DATA}', '~ann/chat'])(
    '%s means nothing as long as there is no such folder',
    (written) => {
      expect(findDataFolder(written, from)).toMatchObject({
        kind: 'unclear',
        why: expect.stringContaining('is not expanded') as string,
      });
    },
  );

  it('may have a name that a shell would replace, if it is there', () => {
    mkdirSync(join(from, '$DATA'));
    expect(findDataFolder('$DATA', from)).toMatchObject({ path: join(from, '$DATA') });
  });

  it('cannot be found by a path that is not UTF-8', () => {
    expect(findDataFolder('B\uFFFDro', from)).toMatchObject({ kind: 'unclear' });
    expect(findDataFolder('a~b', from)).toMatchObject({ path: join(from, 'a~b') });
  });
});

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { leaveUpNote, restartCommandOfUp, upVariables } from '../../src/config/started-by-up.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const dataDir = temporaryFolder();

it('a child of `up` gets the restart command from its environment', () => {
  expect(restartCommandOfUp(dataDir, upVariables('restart'))).toBe('restart');
});

it('a node from another terminal gets the restart command only while `up` runs', () => {
  const removeNote = leaveUpNote(dataDir, 'restart');
  expect(restartCommandOfUp(dataDir, {})).toBe('restart');

  removeNote();
  expect(restartCommandOfUp(dataDir, {})).toBeNull();
});

it.each(['{"pid":2147483647,"restartCommand":"restart"}', '{"pid', 'null'])(
  'the stale or broken note %s is ignored',
  (note) => {
    writeFileSync(join(dataDir, '.up.json'), note);
    expect(restartCommandOfUp(dataDir, {})).toBeNull();
  },
);

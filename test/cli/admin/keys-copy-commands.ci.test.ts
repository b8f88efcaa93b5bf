/*
 * Tests `copyCommands`: the shell commands that an operator is shown for copying secret files to other
 * machines.
 */

import { chownSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { copyCommands } from '../../../src/cli/admin/keys.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const address = { host: '192.0.2.12', port: 7001 };
const nodes = [{ peer: address, http: address }];
let folder: string;
let file: string;

beforeEach(() => {
  folder = temporaryFolder();
  file = join(folder, 'cluster.secret.json');
  writeFileSync(file, '{}');
});

it('suggests scp into the same folder on the other machine', () => {
  expect(copyCommands(nodes, [file])).toEqual([`scp -p ${file} 192.0.2.12:${folder}/`]);
});

it.runIf(process.getuid?.() === 0)(
  "suggests tar, which preserves the owner, for another user's file (runs only as root)",
  () => {
    chownSync(file, 4711, 4712);
    expect(copyCommands(nodes, [file])).toEqual([
      `tar -C ${folder} -c cluster.secret.json | ssh 192.0.2.12 'tar -C ${folder} -x'`,
    ]);
  },
);

/*
 * Tests `copyCommands`: the shell commands that an operator is shown for copying secret files to other
 * machines.
 */

import { chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { copyCommands } from '../../../src/cli/admin/keys.ts';

const address = { host: '192.0.2.12', port: 7001 };
const nodes = [{ peer: address, http: address }];
let folder: string;
let file: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'conclave-copy-'));
  file = join(folder, 'cluster.secret.json');
  writeFileSync(file, '{}');
});

afterEach(() => rmSync(folder, { recursive: true }));

it('suggests scp into the same folder on the other machine', () => {
  expect(copyCommands(nodes, [file])).toEqual([`scp -p ${file} 192.0.2.12:${folder}/`]);
});

it.runIf(process.getuid?.() === 0)(
  "suggests tar, which preserves the owner, for another user's file (runs only as root)",
  () => {
    chownSync(file, 4711, 4712);
    expect(copyCommands(nodes, [file])).toEqual([
      `tar -C ${folder} -c cluster.secret.json | ssh 192.0.2.12 tar -C ${folder} -x`,
    ]);
  },
);

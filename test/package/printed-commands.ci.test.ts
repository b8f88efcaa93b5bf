/* Tests the part of `npm run lint` that rejects values in commands which no builder has quoted. */

import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';

const ROOT = join(import.meta.dirname, '../..');
const SCRIPT = '.ci/printed-commands.js';

const REJECTED = [
  '`To ban: npx --no conclave users ban ${name}`;',
  '`npx --no conclave rooms owner ROOM --note=${note}.`;',
  "`Run: chmod 600 '${file}'`;",
  '`cd /tmp && systemctl restart conclave@${id}`;',
  '`ssh ${host} true`;',
  "'npx --no conclave users ban ' + name;",
  "['conclave', 'users', 'ban', name].join(' ');",
  '<code>conclave users purge {bot}</code>;',
  "const BAN = 'npx --no conclave users ban'; `${BAN} ${name}`;",
  "`${conclaveCommand('users ban', [name])} ${reason}`;",
  "const ban = conclaveCommand('users ban'); ban + flags;",
  "`${conclaveCommand('users purge', [name])} --dry-run`;",
  'conclaveCommand(`users ban ${name}`);',
];
const ACCEPTED = [
  "`To ban ${name}: ${conclaveCommand('users ban', [name])}`;",
  '`Run npx --no conclave status. Then start ${node}.`;',
  "`${shellCommand('cd', [folder])} && ${command}`;",
  '`conclave: ${problem}`;',
];

it('rejects each way to insert a value into a command, and accepts the builders', () => {
  const cwd = temporaryFolder();
  mkdirSync(join(cwd, 'src'));
  writeFileSync(join(cwd, 'src/new.tsx'), [...REJECTED, ...ACCEPTED].join('\n'));

  const { status, stderr } = spawnSync(process.execPath, [join(ROOT, SCRIPT)], { cwd, encoding: 'utf8' });

  expect(stderr.match(/(?<=^src\/new\.tsx:)\d+/gm)?.map(Number)).toEqual(REJECTED.map((_, at) => at + 1));
  expect(status).toBe(1);
  expect(JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')).scripts.lint).toContain(
    `&& node ${SCRIPT}`,
  );
});

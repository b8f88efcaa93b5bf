/* The checks with which `.ci/release` begins. The packages and the image have tests of their own. */

import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeEach, describe, expect, it } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { version: string };
const hasDpkg = spawnSync('dpkg-deb', ['--version']).status === 0;

describe.runIf(hasDpkg && process.platform === 'linux')('.ci/release', () => {
  let folder: string;
  beforeEach(() => {
    folder = temporaryFolder();
  });

  const release = (tag: string) =>
    spawnSync(join(ROOT, '.ci/release'), ['--tag', tag, '--engine', 'none', folder], { encoding: 'utf8' });

  it("builds nothing for a tag that differs from the package's version", () => {
    const { status, stderr } = release(`v${version}1`);

    expect(stderr).toContain(`The tag is v${version}1, but package.json has version ${version}.`);
    expect(status).toBe(1);
    expect(readdirSync(folder)).toEqual([]);
  });

  /** Runs a copy of the script, whose pack.sh prints its arguments and ends the build. */
  function releaseUntilPack(...options: readonly string[]) {
    for (const file of ['.ci/release', 'package.json']) cpSync(join(ROOT, file), join(folder, file));
    mkdirSync(join(folder, 'deploy/debian'), { recursive: true });
    writeFileSync(join(folder, 'deploy/debian/pack.sh'), '#!/bin/sh\necho "$@"; exit 1', { mode: 0o755 });

    return spawnSync(join(folder, '.ci/release'), [...options, '--engine', 'none', 'out'], {
      cwd: folder,
      encoding: 'utf8',
    });
  }

  it('packs without a keyring, and warns that Node.js is not verified', () => {
    expect(releaseUntilPack()).toMatchObject({
      stdout: 'amd64\n',
      stderr: expect.stringContaining('NOT VERIFIED'),
    });
  });

  it('verifies Node.js with a keyring', () => {
    expect(releaseUntilPack('--keyring', '/keys.kbx')).toMatchObject({
      stdout: '--verified --keyring /keys.kbx amd64\n',
      stderr: '',
    });
  });

  it('builds nothing if the name of the keyring is empty', () => {
    expect(releaseUntilPack('--keyring', '')).toMatchObject({ stdout: '', status: 2 });
  });

  it('gets a keyring from the release workflow', () => {
    const workflow = readFileSync(join(ROOT, '.github/workflows/release.yml'), 'utf8');
    expect(workflow.match(/run: \.ci\/release.*/g)).toEqual([expect.stringContaining(' --keyring ')]);
  });

  it('refuses a folder with files, which would become part of the release', () => {
    writeFileSync(join(folder, 'conclave-0.1.0.tgz'), '');

    const { status, stderr } = release(`v${version}`);

    expect(stderr).toContain('is not empty');
    expect(status).toBe(1);
  });
});

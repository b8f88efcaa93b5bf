/* The checks with which `.ci/release` begins. The packages and the image have tests of their own. */

import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { version: string };
const hasDpkg = spawnSync('dpkg-deb', ['--version']).status === 0;

describe.runIf(hasDpkg && process.platform === 'linux')('.ci/release', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'conclave-release-'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  const release = (tag: string) =>
    spawnSync(join(ROOT, '.ci/release'), ['--tag', tag, '--engine', 'none', folder], { encoding: 'utf8' });

  it("builds nothing for a tag that differs from the package's version", () => {
    const { status, stderr } = release(`v${version}1`);

    expect(stderr).toContain(`The tag is v${version}1, but package.json has version ${version}.`);
    expect(status).toBe(1);
    expect(readdirSync(folder)).toEqual([]);
  });

  it('builds nothing without a keyring for Node.js', () => {
    const { status, stderr } = release(`v${version}`);

    expect(stderr).toContain('Add --keyring FILE');
    expect(status).toBe(1);
    expect(readdirSync(folder)).toEqual([]);
  });

  it('refuses a folder with files, which would become part of the release', () => {
    writeFileSync(join(folder, 'conclave-0.1.0.tgz'), '');

    const { status, stderr } = release(`v${version}`);

    expect(stderr).toContain('is not empty');
    expect(status).toBe(1);
  });
});

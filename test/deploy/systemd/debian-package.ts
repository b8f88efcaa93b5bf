/* Builds the Debian package once for all test files of a run. */

import { copyFileSync, cpSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runFolder } from '../../support/run-folder.ts';
import { Child } from './machines.ts';

const repository = fileURLToPath(new URL('../../..', import.meta.url));
const NOT_PACKED = /^(\.git|node_modules|test|data|coverage|.*\.deb)$/;

/**
 * Packing rewrites package.json, so it uses a copy of the clone. `$0` is the clone, and the other arguments
 * are the files to copy. The folder `deb` appears only with the finished package in it.
 */
const BUILD_UNLESS_BUILT = `
  if [ -d deb ]; then exit; fi
  rm -rf deb-clone
  mkdir deb-clone
  cd deb-clone
  cp -r "$@" .
  ln -s "$0/node_modules" .
  npm run pack:deb
  mkdir built
  mv conclave_*.deb built
  mv built ../deb`;

/**
 * Copies the package into a folder, after building it if no other test file has.
 * @returns its file name, such as `conclave_1.2.0_amd64.deb`.
 */
export async function copyPackage(folder: string): Promise<string> {
  const sources = readdirSync(repository)
    .filter((name) => !NOT_PACKED.test(name))
    .map((name) => join(repository, name));
  const env = {
    ...process.env,
    NODE_EXTRA_CA_CERTS: process.env['REGISTRY_CA_CERTS'] ?? '',
    // xz is too slow. No compression costs more too, because apt computes four hashes at each installation.
    DPKG_DEB_COMPRESSOR_TYPE: 'zstd',
    DPKG_DEB_COMPRESSOR_LEVEL: '1',
    npm_config_prefer_offline: 'true',
  };

  // Test files run at the same time. The first to get the lock builds, and the others find its package.
  const command = ['deb.lock', 'sh', '-ec', BUILD_UNLESS_BUILT, repository, ...sources];
  await new Child('flock', command, env, runFolder()).succeed();

  const built = join(runFolder(), 'deb');
  const [name = ''] = readdirSync(built);
  copyFileSync(join(built, name), join(folder, name));
  return name;
}

/** Like `copyPackage`, and also adds this folder's clients, with the unpacked program that runs them. */
export async function shareProgram(folder: string): Promise<string> {
  const name = await copyPackage(folder);
  await new Child('dpkg-deb', ['--extract', name, 'unpacked'], process.env, folder).succeed();
  for (const script of ['chatter.mjs', 'files.mjs'])
    cpSync(new URL(script, import.meta.url), join(folder, script));
  return name;
}

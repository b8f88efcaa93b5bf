/* Finds the npm packages that a build contains. The license list and the SBOM are both made from them. */
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

/** The innermost package in a path, such as `…/node_modules/ajv/node_modules/fast-uri`. */
const PACKAGE_FOLDER = /^.*\/node_modules\/(@[^/]+\/)?[^/]+/;

/** The files of which esbuild kept some code. It also reads files that turn out to be unused. */
export function bundledFiles(metafile) {
  return Object.values(metafile.outputs)
    .flatMap(({ inputs }) => Object.entries(inputs))
    .filter(([, { bytesInOutput }]) => bytesInOutput > 0)
    .map(([file]) => file);
}

/**
 * Groups files by their package, and leaves out Conclave's own. A version that is installed in two folders
 * counts once.
 * @returns `{ name, version, license, folder, files }` for each package, sorted by name. The paths in `files`
 * are relative to `folder`.
 */
export function packagesOf(root, files) {
  const packages = new Map();

  for (const file of files.map((name) => resolve(root, name)).toSorted()) {
    const [folder] = PACKAGE_FOLDER.exec(file) ?? [];
    if (folder === undefined) continue;

    const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
    if (typeof license !== 'string')
      throw new Error(`${name} declares no license in its package.json. Use another package or version.`);

    const key = `${name} ${version}`;
    if (!packages.has(key)) packages.set(key, { name, version, license, folder, files: new Set() });
    packages.get(key).files.add(file.slice(folder.length + 1));
  }

  return [...packages].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, found]) => found);
}

/*
 * The package contains its dependencies, so npm must not install them again. While `npm pack` runs,
 * package.json lists them under `builtInDependencies`, a key that npm ignores. The packed package.json
 * thereby also records their versions.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const IN_CLONE = '\n  "dependencies": {';
const IN_PACKAGE = '\n  "builtInDependencies": {';

export const hideDependencies = (root) => renameKey(root, IN_CLONE, IN_PACKAGE);

/** Also repairs package.json after an `npm pack` that was interrupted. */
export const restoreDependencies = (root) => renameKey(root, IN_PACKAGE, IN_CLONE);

function renameKey(root, from, to) {
  const file = join(root, 'package.json');
  const text = readFileSync(file, 'utf8');
  if (text.includes(from)) writeFileSync(file, text.replace(from, to));
}

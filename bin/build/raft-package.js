/*
 * `npm run pack:raft [FOLDER]`: packs the Raft library without the chat, as `conclave-raft`. Its README is
 * docs/reference/raft-library.md.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, posix, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseSync } from 'oxc-parser';
import { bundle } from './bundle.js';
import { declare } from './declare.js';
import { packagesOf } from './packages.js';

const root = fileURLToPath(new URL('../..', import.meta.url));
const read = (name) => readFileSync(join(root, name), 'utf8');
const { version, license, engines, exports: all } = JSON.parse(read('package.json'));

// Each entry also keeps its path in the chat's package. Installed under the name `conclave`, this package
// then runs the same programs.
const raftExports = Object.entries(all).filter(([name]) => name.startsWith('./raft'));
const shortExports = raftExports.map(([name, file]) => [name.replace('/raft', ''), file]);
const exports = Object.fromEntries([...shortExports, ...raftExports]);
const entries = raftExports.map(([, file]) => file.replace('./dist/', 'src/').replace(/\.js$/, '.ts'));
const manifest = {
  name: 'conclave-raft',
  version,
  description: 'Raft for Node.js: a replicated state machine with its log on disk.',
  license,
  type: 'module',
  engines,
  exports,
};

const page = read('docs/reference/raft-library.md');
const examples = Array.from(page.matchAll(/\]\(\.\.\/\.\.\/(examples\/.+?)\)/g), ([, name]) => [
  name,
  read(name),
]);
const readme = page
  .replaceAll(/ ?<!-- chat -->.*?<!-- \/chat -->/g, '')
  .replace('npm install conclave@file:', 'npm install ')
  .replaceAll('](../../examples/', '](examples/')
  .replaceAll('node_modules/conclave/', 'node_modules/conclave-raft/')
  // The other pages are not in this package.
  .replaceAll(/\[([^\]]+)\]\([\w./-]+\.md[^)]*\)/g, '$1');

/** The compiler indents by four spaces, and the source by two. Doc comments keep the space before a star. */
const withSourceIndentation = (declarations) =>
  declarations.replaceAll(/^(?: {4})+/gm, (spaces) => spaces.slice(spaces.length / 2));

/** The declarations that the entries refer to, directly or not. */
function reachable(types) {
  const found = new Map(entries.map((entry) => [entry.replace('src/', 'dist/').replace(/\.ts$/, '.d.ts')]));
  for (const name of found.keys()) {
    const text = types.get(name).toString();
    found.set(name, withSourceIndentation(text));
    for (const [, path] of text.matchAll(/(?:from |import\()['"](\.[^'"]+)\.ts['"]/g)) {
      const next = posix.join(posix.dirname(name), `${path}.d.ts`);
      if (!found.has(next)) found.set(next, '');
    }
  }
  return found;
}

/** Drops the doc comments of a script, because the declarations repeat them. */
function withoutDocComments(name, text) {
  const comments = parseSync(name, text).comments.filter(({ start }) => text.startsWith('/**', start));
  const parts = comments.map(({ start }, at) => text.slice(comments[at - 1]?.end ?? 0, start).trimEnd());
  return parts.join('') + text.slice(comments.at(-1)?.end ?? 0);
}

const { outputs, inputs } = await bundle(root, entries);
// This package has no license list or SBOM.
const [dependency] = packagesOf(root, inputs);
if (dependency !== undefined)
  throw new Error(`The Raft library must contain no other package. Remove the import of ${dependency.name}.`);

for (const [name, script] of outputs) outputs.set(name, withoutDocComments(name, script.toString()));
const files = new Map([
  ...reachable(declare(root, entries)),
  ...outputs,
  ...examples,
  ['README.md', readme],
  ['LICENSE', read('LICENSE')],
  ['package.json', JSON.stringify(manifest, null, 2)],
]);

const forThisPackage = (text) =>
  text.replaceAll('conclave/raft', 'conclave-raft').replaceAll('docs/reference/raft-library.md', 'README.md');

const folder = mkdtempSync(join(tmpdir(), 'conclave-raft-'));
try {
  for (const [name, content] of files) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), forThisPackage(content.toString()));
  }
  const destination = resolve(process.argv[2] ?? '.');
  execFileSync('npm', ['pack', '--loglevel=warn', '--pack-destination', destination], {
    cwd: folder,
    stdio: 'inherit',
  });
} finally {
  rmSync(folder, { recursive: true });
}

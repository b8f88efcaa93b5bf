#!/usr/bin/env node
/*
 * Makes `dist/`: the program, and each entry of the library that `exports` in package.json names, as JavaScript with all that they import; the
 * library's types; the web pages; the licences of what is in it. `dist/raft/index.js` is made of `src/raft/index.ts`, and so on. Does nothing if all is there.
 *
 * npm runs it at `npm ci` (`postprepare`: a script named `prepare` would be reported to whoever installs the package), and before `npm pack`.
 * Processes may start and run meanwhile: a file that entries share has a name made of its contents and is never changed, and an entry is replaced as a whole.
 */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { currentFile, digestOf, isBuilt, read, stampOf } from './clone.js';
import { SOURCE, THREADS } from './program.js';

/** A process loads all that it needs within seconds. Nothing that is left over gets into a package. */
const KEPT_MS = process.argv.includes('--to-pack') ? 0 : 3_600_000;

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const dist = join(root, 'dist');
const plainPath = (path) => relative(root, path).split(sep).join('/');

/** Nobody ever sees half of it. */
function replace(name, bytes) {
  const file = join(root, name);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(`${file}.${process.pid}`, bytes);
  renameSync(`${file}.${process.pid}`, file);
}

function removeOthers(files) {
  for (const entry of readdirSync(dist, { recursive: true, withFileTypes: true })) {
    const file = join(entry.parentPath, entry.name);
    const isOther = entry.isFile() && file !== currentFile(root) && !files.has(plainPath(file));
    if (isOther && Date.now() - statSync(file).mtimeMs >= KEPT_MS) rmSync(file, { force: true });
  }
}

/** The web pages as the program reads them (`src/transport/http/web-routes.ts`): the list of what there is comes last. */
function siteOf({ pages, files }) {
  const made = [...files].map(([address, bytes]) => [`dist/web${address}`, bytes]);
  const site = { pages: Object.fromEntries(pages), files: [...files.keys()] };
  return [...made, ['dist/web/site.json', Buffer.from(JSON.stringify(site))]];
}

/** Null if a source was changed since it was read for the program, or a moment ago: one more change might then leave the same stamp. */
function stampFor(sources, of, files) {
  const { newestMs } = stampOf(root, sources);
  const stamp = stampOf(root, [...sources, ...files]).text;
  return newestMs < Date.now() - 1_000 && digestOf(read(root, sources)) === of ? stamp : null;
}

async function make() {
  const { bundle } = await import('./build/bundle.js');
  const { declare } = await import('./build/declare.js');
  const { bundleWeb } = await import('./build/web.js');
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const library = Object.values(exports)
    .filter((path) => path.startsWith('./dist/'))
    .map((path) => path.replace('./dist/', 'src/').replace(/\.js$/, '.ts'));
  const web = await bundleWeb(root, 'small');
  const program = await bundle(root, [SOURCE, ...THREADS, ...library], web.inputs);
  const sources = new Map([...program.sources, ...web.sources]);
  const outputs = new Map([...program.outputs, ...siteOf(web)]);
  const types = declare(root, library);
  const files = new Map([...types, ...outputs]);
  for (const [name, bytes] of files) replace(name, bytes);
  const of = digestOf(sources);
  // The types are left out: no process loads them.
  const current = {
    sources: [...sources.keys()],
    of,
    files: [...outputs.keys()],
    made: digestOf(outputs),
    stamp: stampFor([...sources.keys()], of, [...outputs.keys()]),
    types: [...types.keys()],
  };
  replace(plainPath(currentFile(root)), JSON.stringify(current));
}

if (!existsSync(join(root, 'node_modules/esbuild'))) {
  process.stderr.write(`conclave: nothing can be built before this was run: cd ${root} && npm ci\n`);
  process.exit(1);
}
if (!isBuilt(root)) await make();
const { files, types } = JSON.parse(readFileSync(currentFile(root), 'utf8'));
removeOthers(new Set([...files, ...types]));

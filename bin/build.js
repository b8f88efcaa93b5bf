#!/usr/bin/env node
/*
 * Builds `dist/`: the program and each library entry in `exports` of package.json, bundled with their
 * dependencies, plus types, web pages, licenses and an SBOM. `src/raft/index.ts` becomes
 * `dist/raft/index.js`, and so on. A build that is current is left as it is.
 *
 * npm runs this file after `npm ci` and around `npm pack`. The hook is `postprepare`, because npm reports a
 * `prepare` script to everybody who installs the package. Processes may start during a build: shared chunks
 * are named by their contents, and entries are replaced atomically.
 *
 * `postprepare` reports a failed build, but does not fail the install. `npm ci --omit=dev` has no build
 * tools, and a clone with all its dependencies can run from the sources.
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
import { brotliCompressSync } from 'node:zlib';
import { hideDependencies, restoreDependencies } from './build/manifest.js';
import { currentFile, digestOf, isBuilt, read, stampOf } from './clone.js';
import { SOURCE, THREADS } from './program.js';

const isPacking = process.argv.includes('--to-pack');
/** How long files of earlier builds stay for processes that may still load them. A package contains none. */
const KEPT_MS = isPacking ? 0 : 3_600_000;
/** The build compresses these, because Brotli's best level takes too long while a browser waits. */
const CHAT_ASSET = /^\/assets\/chat-\w+\.(js|css)$/;

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const dist = join(root, 'dist');
const relativePath = (path) => relative(root, path).split(sep).join('/');

/** Writes a file atomically. */
function writeAtomically(name, bytes) {
  const file = join(root, name);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(`${file}.${process.pid}`, bytes);
  renameSync(`${file}.${process.pid}`, file);
}

/** Deletes the files of earlier builds from `dist/`. */
function removeStaleFiles(files) {
  for (const entry of readdirSync(dist, { recursive: true, withFileTypes: true })) {
    const file = join(entry.parentPath, entry.name);
    const isStale = entry.isFile() && file !== currentFile(root) && !files.has(relativePath(file));
    if (!isStale) continue;

    // Another build may have renamed its temporary file since the listing.
    const stats = statSync(file, { throwIfNoEntry: false });
    if (stats !== undefined && Date.now() - stats.mtimeMs >= KEPT_MS) rmSync(file, { force: true });
  }
}

/**
 * The web pages in the form that `src/transport/http/web-routes.ts` reads. Their index, `site.json`, is
 * written last.
 */
function siteOf({ pages, files }) {
  const compressed = [...files.keys()].filter((address) => CHAT_ASSET.test(address));
  const index = { pages: Object.fromEntries(pages), files: [...files.keys()], brotli: compressed };
  return [
    ...[...files].map(([address, bytes]) => [`dist/web${address}`, bytes]),
    ...compressed.map((address) => [`dist/web${address}.br`, brotliCompressSync(files.get(address))]),
    ['dist/web/site.json', Buffer.from(JSON.stringify(index))],
  ];
}

/**
 * The stamp (see `stampOf`) of this build. Null if a source changed since it was bundled, or within the last
 * second, because a further change could then leave the same stamp.
 */
function stampFor(sources, sourcesDigest, files) {
  const { newestMs } = stampOf(root, sources);
  const stamp = stampOf(root, [...sources, ...files]).text;
  return newestMs < Date.now() - 1_000 && digestOf(read(root, sources)) === sourcesDigest ? stamp : null;
}

/** Runs one step of the build. If it fails, prints the step and the error, and exits. */
async function step(description, work) {
  try {
    return await work();
  } catch (error) {
    process.stderr.write(`conclave: the build could not ${description}: ${error.message}\n`);
    return process.exit(1);
  }
}

/** The license list and the SBOM of the packages that these files belong to. */
async function describePackages(manifest, files) {
  const { packagesOf } = await import('./build/packages.js');
  const { licenseList } = await import('./build/licenses.js');
  const { sbomOf } = await import('./build/sbom.js');

  const packages = packagesOf(root, files);
  return { licenses: licenseList(packages), sbom: sbomOf(manifest, packages) };
}

async function make() {
  const { bundle } = await import('./build/bundle.js');
  const { declare } = await import('./build/declare.js');
  const { LICENSES, bundleWeb } = await import('./build/web.js');
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const library = Object.values(manifest.exports)
    .filter((path) => path.startsWith('./dist/'))
    .map((path) => path.replace('./dist/', 'src/').replace(/\.js$/, '.ts'));

  const web = await step('bundle the web pages', () => bundleWeb(root, 'small'));
  const program = await step('bundle the program', () => bundle(root, [SOURCE, ...THREADS, ...library]));
  const types = await step('generate the types', () => declare(root, library));

  const { licenses, sbom } = await step('list the bundled packages', () =>
    describePackages(manifest, [...program.inputs, ...web.inputs]),
  );
  // The pages' own list lacks the program's packages.
  web.files.set(LICENSES, licenses);

  const sources = new Map([...program.sources, ...web.sources]);
  const outputs = new Map([
    ...program.outputs,
    ['dist/LICENSES.txt', licenses],
    ['dist/sbom.cdx.json', sbom],
    ...siteOf(web),
  ]);
  const files = new Map([...types, ...outputs]);
  await step('write dist/', () => files.forEach((bytes, name) => writeAtomically(name, bytes)));

  const sourcesDigest = digestOf(sources);
  // The types are not in the digest, because no process loads them.
  const current = {
    sources: [...sources.keys()],
    of: sourcesDigest,
    files: [...outputs.keys()],
    made: digestOf(outputs),
    stamp: stampFor([...sources.keys()], sourcesDigest, [...outputs.keys()]),
    types: [...types.keys()],
  };
  writeAtomically(relativePath(currentFile(root)), JSON.stringify(current));
}

if (process.argv.includes('--after-install')) {
  process.on('exit', (code) => {
    if (code === 0) return;
    process.stderr.write('conclave: installed without a build. Fix the error, and run: npm run build\n');
  });
}

restoreDependencies(root);
if (!existsSync(join(root, 'node_modules/esbuild'))) {
  process.stderr.write(`conclave: the build needs its dependencies. In ${root}, run: npm ci\n`);
  process.exit(1);
}
if (!isBuilt(root)) await make();
const { files, types } = JSON.parse(readFileSync(currentFile(root), 'utf8'));
removeStaleFiles(new Set([...files, ...types]));
if (isPacking) hideDependencies(root);

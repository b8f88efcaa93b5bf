import { readFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { build } from 'esbuild';
import { bundledFiles } from './packages.js';

/** The build also depends on these: the build scripts and the versions of the dependencies. */
const BUILD_INPUTS = [
  'bin/build.js',
  'bin/build/bundle.js',
  'bin/build/common-passwords.js',
  'bin/build/declare.js',
  'bin/build/emoji.js',
  'bin/build/licenses.js',
  'bin/build/mit-terms.txt',
  'bin/build/packages.js',
  'bin/build/sbom.js',
  'bin/build/web.js',
  'bin/build/words.js',
  'package.json',
  'package-lock.json',
];

/** Drops zod's messages in forty languages, because Conclave writes its own. */
const withoutLanguages = {
  name: 'without-languages',
  setup: ({ onLoad }) => {
    onLoad({ filter: /zod\/v4\/locales\/index\.js$/ }, () => ({
      contents: "export { default as en } from './en.js'",
    }));
  },
};

/**
 * Loads `node:http` with `require`. An `import` reads all of its exports, and the getter of `WebSocket`
 * then loads Node's whole HTTP client, which takes a tenth of a command's processor time.
 */
const requireHttp = {
  name: 'require-http',
  setup: ({ onResolve, onLoad }) => {
    onResolve({ filter: /^(node:)?http$/ }, ({ kind }) =>
      kind === 'import-statement' ? { path: 'http', namespace: 'required' } : undefined,
    );
    onLoad({ filter: /^/, namespace: 'required' }, () => ({
      contents: "module.exports = require('node:http')",
    }));
  },
};

/**
 * Drops the parts of acme-client that Conclave never calls, which are more than half of it: its old interface
 * to node-forge, and axios's own connections, which the build for browsers lacks.
 */
const smallAcmeClient = {
  name: 'small-acme-client',
  setup: ({ onResolve, onLoad, resolve }) => {
    onLoad({ filter: /acme-client\/src\/crypto\/forge\.js$/ }, () => ({ contents: '' }));
    onResolve({ filter: /^axios$/ }, ({ kind, resolveDir }) =>
      resolve('axios/dist/browser/axios.cjs', { kind, resolveDir }),
    );
  },
};

/** CommonJS dependencies load Node's modules with `require`. */
const REQUIRE =
  "import{createRequire as _require}from'node:module';const require=_require(import.meta.url);\n";

/**
 * Bundles entry files of `src/` with all their imports and dependencies, so the package needs no other.
 * @returns `outputs`, `inputs` (the files whose code they contain), and `sources` as they were read, so that
 * a file changed during the build is not taken as built.
 */
export async function bundle(root, entries) {
  const sources = new Map(BUILD_INPUTS.map((name) => [name, readFileSync(join(root, name))]));
  const recordSources = {
    name: 'remembering',
    setup: ({ onLoad }) => {
      onLoad({ filter: /\.(ts|json)$/ }, ({ path }) => {
        if (path.includes(`${sep}node_modules${sep}`)) return undefined;
        const contents = readFileSync(path);
        sources.set(relative(root, path).split(sep).join('/'), contents);
        return { contents, loader: path.endsWith('.ts') ? 'ts' : 'json' };
      });
    },
  };
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    write: false,
    bundle: true,
    platform: 'node',
    // Prefers a package's ES module build.
    mainFields: ['module', 'main'],
    target: 'node26.1',
    tsconfigRaw: {},
    legalComments: 'none',
    // `debug` loads it only if it is there, and here a development tool happens to install it.
    external: ['supports-color'],
    plugins: [recordSources, withoutLanguages, requireHttp, smallAcmeClient],
    logLevel: 'warning',
    entryPoints: entries,
    outbase: 'src',
    outdir: 'dist',
    chunkNames: 'shared/[name]-[hash]',
    metafile: true,
    // A command loads only the chunks that it needs.
    splitting: true,
    format: 'esm',
  });
  const outputs = new Map(
    outputFiles.map(({ path, text }) => [
      relative(root, path).split(sep).join('/'),
      Buffer.from(text.includes('typeof require') ? REQUIRE + text : text),
    ]),
  );
  return { outputs, sources, inputs: bundledFiles(metafile) };
}

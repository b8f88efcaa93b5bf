import { readFileSync, readdirSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';
import { build } from 'esbuild';

/** What the outcome depends on beside the sources: how it is made, and the versions of the dependencies. */
const ALSO = [
  'bin/build.js',
  'bin/build/bundle.js',
  'bin/build/declare.js',
  'bin/build/emoji.js',
  'bin/build/web.js',
  'bin/build/words.js',
  'package.json',
  'package-lock.json',
];

/** zod brings its messages in forty languages, and we write our own. */
const withoutLanguages = {
  name: 'without-languages',
  setup: ({ onLoad }) => {
    onLoad({ filter: /zod\/v4\/locales\/index\.js$/ }, () => ({
      contents: "export { default as en } from './en.js'",
    }));
  },
};

/** Dependencies that are CommonJS ask for modules of Node by `require`. */
const REQUIRE =
  "import{createRequire as _require}from'node:module';const require=_require(import.meta.url);\n";

/**
 * Entries, files of `src/`, with all that they import, dependencies too: who installs the package installs nothing else.
 * @param alsoInside other files whose packages are in the package: their licences belong there too.
 * @returns what was made, and the sources that it was made of, as they were read: a file that is changed meanwhile must not pass for what is in it.
 */
export async function bundle(root, entries, alsoInside) {
  const sources = new Map(ALSO.map((name) => [name, readFileSync(join(root, name))]));
  const remembering = {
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
    // What is made to be bundled, where a package has it.
    mainFields: ['module', 'main'],
    target: 'node20.19',
    tsconfigRaw: {},
    legalComments: 'none',
    // `debug` loads it only if it is there, and here a development tool happens to install it.
    external: ['supports-color'],
    plugins: [remembering, withoutLanguages],
    logLevel: 'warning',
    entryPoints: entries,
    outbase: 'src',
    outdir: 'dist',
    chunkNames: 'shared/[name]-[hash]',
    metafile: true,
    // What a command does not need it does not load.
    splitting: true,
    format: 'esm',
  });
  const outputs = new Map(
    outputFiles.map(({ path, text }) => [
      relative(root, path).split(sep).join('/'),
      Buffer.from(text.includes('typeof require') ? REQUIRE + text : text),
    ]),
  );
  outputs.set(
    'dist/LICENSES.txt',
    Buffer.from(licencesOf(root, [...Object.keys(metafile.inputs), ...alsoInside])),
  );
  return { outputs, sources };
}

/** Lists the packages that these files belong to, with their versions, followed by their licence texts. */
function licencesOf(root, inputs) {
  const folders = inputs.flatMap(
    (input) => /^.*\/node_modules\/(@[^/]+\/)?[^/]+/.exec(resolve(root, input))?.[0] ?? [],
  );
  const licences = [...new Set(folders)]
    .sort((a, b) => (a < b ? -1 : 1))
    .map((folder) => {
      const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
      const files = readdirSync(folder).filter((file) => /^(licen[cs]e|notice)/i.test(file));
      const texts = files.map((file) => readFileSync(join(folder, file), 'utf8').trim());
      return { title: `${name} ${version} (${license})`, texts };
    });
  const list = licences.map(({ title }) => `  ${title}`).join('\n');
  const sections = licences.map(({ title, texts }) => [title, ...texts].join('\n\n'));
  return `${[`Conclave contains these packages:\n\n${list}`, ...sections].join(`\n\n${'-'.repeat(72)}\n\n`)}\n`;
}

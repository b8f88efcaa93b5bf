import { readFileSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { build, type Plugin } from 'esbuild';

/** Leaves out zod's forty translations, because Conclave writes its own messages. */
const withoutLanguages: Plugin = {
  name: 'without-languages',
  setup: (bundle) => {
    bundle.onLoad({ filter: /zod\/v4\/locales\/index\.js$/ }, () => ({
      contents: "export { default as en } from './en.js'",
    }));
  },
};

/** CommonJS dependencies load Node's modules with `require`, which an ES module lacks. */
const REQUIRE = "import{createRequire as _require}from'node:module';const require=_require(import.meta.url);";

const PROGRAM = "import { main } from './src/cli/main.ts'; await main(process.argv);";

/**
 * Bundles a checkout into one file, followed by the licenses of all bundled packages. `program` is the source
 * of the entry point, and `plugins` may change other sources.
 */
export async function bundleProgram(
  checkout: string,
  program = PROGRAM,
  plugins: readonly Plugin[] = [],
): Promise<string> {
  const { outputFiles, metafile } = await build({
    absWorkingDir: checkout,
    stdin: {
      contents: program,
      resolveDir: checkout,
    },
    write: false,
    metafile: true,
    bundle: true,
    minify: true,
    // Prefers ES modules, because the CommonJS builds of some packages load files at run time.
    mainFields: ['module', 'main'],
    platform: 'node',
    format: 'esm',
    target: 'node26',
    tsconfigRaw: {},
    banner: { js: REQUIRE },
    legalComments: 'none',
    plugins: [withoutLanguages, ...plugins],
    logLevel: 'warning',
  });
  const packages = new Set(
    Object.keys(metafile.inputs).flatMap((input) => packageOf(resolve(checkout, input)) ?? []),
  );
  const licences = [checkout, ...[...packages].sort()].map(licenceOf);
  return `${outputFiles[0]?.text ?? ''}\n/*\n${licences.join('\n\n')}\n*/\n`;
}

/** Returns the folder of the installed package that contains the file. */
function packageOf(file: string): string | null {
  return /^.*\/node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? null;
}

function licenceOf(folder: string): string {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Record<
    string,
    string
  >;
  const files = readdirSync(folder).filter((file) => /^(licen[cs]e|notice)/i.test(file));
  const texts = files.map((file) => readFileSync(join(folder, file), 'utf8').trim().replaceAll('*/', '* /'));
  return [`${name} ${version} (${license})`, ...texts].join('\n\n');
}

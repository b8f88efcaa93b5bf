/*
 * Builds the program that `MeteredNode` runs: `main.ts` and the real sources, with the calls to `counters.ts`
 * compiled in. The result is a folder like an installed package.
 *
 * Those calls measure what a flood of requests costs. Work is counted in *steps*: function calls and rounds
 * of loops. Objects are counted by *site*, which is a file with the name of a class or variable.
 */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { build, type Plugin } from 'esbuild';
import type { Class, VariableDeclarator, VisitorObject } from 'oxc-parser';
import { countingSteps, instrument, type Insertions } from '../../support/instrument.ts';

const PROJECT = join(import.meta.dirname, '../../..');

/** The modules whose objects and tables are counted. The chat and Raft have their own measures of memory. */
const SERVERS = /[/\\]src[/\\](base|node|transport|uploads)[/\\]/;
/** These parse what clients send, so their steps count as well. The rest of the chat counts its own work. */
const PARSERS = /[/\\](src[/\\]chat[/\\](text|protocol)|node_modules[/\\](@fastify[/\\]busboy|ws))[/\\]/;

/** A loop over bytes is far faster than a call, which usually allocates or runs uncounted code. */
const STEPS = { call: '$counters.steps+=1', round: '$counters.steps+=1/16' };

/** CommonJS dependencies load Node's modules with `require`, which an ES module lacks. */
const REQUIRE = "import{createRequire as _require}from'node:module';const require=_require(import.meta.url);";

/** The path and the size of the only script of the web pages. */
export const SCRIPT = { path: '/assets/page.js', bytes: 200_000 };
/** A node with a secret checks new passwords against this file of the site. */
const COMMON_PASSWORDS = '/assets/common-passwords-0.json';

/** Builds the program in an empty folder, and returns the file to run. */
export async function buildNode(folder: string): Promise<string> {
  const outfile = join(folder, 'dist/node.js');
  await build({
    entryPoints: [join(import.meta.dirname, 'main.ts')],
    inject: [join(import.meta.dirname, 'counters.ts')],
    outfile,
    bundle: true,
    // Prefers ES modules, because the CommonJS builds of some packages load files at run time.
    mainFields: ['module', 'main'],
    platform: 'node',
    format: 'esm',
    target: 'node26',
    // V8 keeps the source in the heap, which every measurement has to traverse.
    minifyWhitespace: true,
    banner: { js: REQUIRE },
    plugins: [withCounters, withoutThreads],
    logLevel: 'error',
  });

  // The routes of the pages serve whatever the build has left, so a small site stands in for the real one.
  const site = { pages: { '/': '<!-- facts -->' }, files: [SCRIPT.path, COMMON_PASSWORDS] };
  mkdirSync(join(folder, 'dist/web/assets'), { recursive: true });
  writeFileSync(join(folder, 'dist/web/site.json'), JSON.stringify(site));
  writeFileSync(join(folder, 'dist/web', SCRIPT.path), ';'.repeat(SCRIPT.bytes));
  writeFileSync(join(folder, 'dist/web', COMMON_PASSWORDS), JSON.stringify(['password']));
  writeFileSync(join(folder, 'package.json'), readFileSync(join(PROJECT, 'package.json')));
  return outfile;
}

/** Runs the work of helper threads in the main thread, because the test's clock cannot wait for another. */
const withoutThreads: Plugin = {
  name: 'without-threads',
  setup: (bundler) =>
    bundler.onResolve({ filter: /\/start-thread\.ts$/ }, () => ({
      path: join(import.meta.dirname, 'threads.ts'),
    })),
};

/** Makes the servers and parsers count their steps, and the servers also register their objects. */
const withCounters: Plugin = {
  name: 'with-counters',
  setup: (bundler) =>
    bundler.onLoad({ filter: /(\.ts|(busboy|ws)[/\\].*\.js)$/ }, ({ path }) => {
      const isServer = SERVERS.test(path);
      if (!isServer && !PARSERS.test(path)) return null;
      // This file holds the chat's own count of work. Reading that count must not add steps.
      if (basename(path) === 'work.ts') return null;

      const contents = instrument(path, readFileSync(path, 'utf8'), (insertions) => ({
        ...countingSteps(insertions, STEPS),
        ...(isServer && registeringObjects(insertions, basename(path))),
      }));
      return { contents, loader: path.endsWith('.ts') ? 'ts' : 'js' };
    }),
};

/** The names of a class's instance fields, as they are written after a dot. */
function fieldNamesOf({ body }: Class): string[] {
  return body.body.flatMap((member) => {
    if (member.type !== 'PropertyDefinition' || member.static || member.computed) return [];
    if (member.key.type === 'PrivateIdentifier') return `#${member.key.name}`;
    return member.key.type === 'Identifier' ? member.key.name : [];
  });
}

/** A visitor that registers every instance of a class, and every map or set that a variable holds. */
function registeringObjects(insertions: Insertions, file: string): VisitorObject {
  const quotedSite = (name: string | undefined): string => JSON.stringify(`${file} ${name}`);

  // Only code inside a class can read its private fields. So `class Queue { #items }` in `a.ts` gains:
  //
  //   static { $describe("a.ts Queue", (it) => ({ "#items": it.#items })) }
  //   #registered = void $register("a.ts Queue", this);
  const inClass = (declaration: Class): void => {
    const site = quotedSite(declaration.id?.name);
    const properties = fieldNamesOf(declaration).map((field) => `"${field}":it.${field}`);
    const describeFields = `static{$describe(${site},(it)=>({${properties.join()}}))}`;
    const registerInstance = `#registered=void $register(${site},this);`;
    insertions.prepend(declaration.body, describeFields + registerInstance);
  };

  // `const seen = new Set()` becomes `const seen = $register("a.ts seen", new Set())`.
  const inVariable = ({ id, init }: VariableDeclarator): void => {
    if (id.type !== 'Identifier' || init?.type !== 'NewExpression') return;

    const isCollection = init.callee.type === 'Identifier' && ['Map', 'Set'].includes(init.callee.name);
    if (isCollection) insertions.wrap(init, `$register(${quotedSite(id.name)},`, ')');
  };

  return { ClassDeclaration: inClass, VariableDeclarator: inVariable };
}

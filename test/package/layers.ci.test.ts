/*
 * The linter enforces the layers of docs/architecture.md with patterns of paths. A pattern that no longer
 * matches a folder fails silently, so these tests lint a forbidden import in each layer.
 */

import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { parse } from 'jsonc-parser';
import { beforeAll, describe, expect, it } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';

const ROOT = join(import.meta.dirname, '../..');
const config = parse(readFileSync(join(ROOT, '.oxlintrc.json'), 'utf8')) as {
  overrides: { files: string[]; rules: object }[];
};

const BUILT_IN = ['node:fs', 'node:fs/promises'];
/** The layers of `src/chat` from the bottom up. Each may import only those before it. */
const CHAT_LAYERS = ['text', 'schema', 'state', 'rules', 'views', 'operator', 'commands', 'past'];
/** The modules that a layer of `src/chat` must not import. */
const forbiddenInChat = (layer: string): string[] => [
  ...[...CHAT_LAYERS.slice(CHAT_LAYERS.indexOf(layer) + 1), 'snapshot', 'protocol'].map(
    (name) => `chat/${name}`,
  ),
  'chat/versions.ts',
  'chat/chat-machine.ts',
  'raft',
  ...BUILT_IN,
];
const SERVER = ['raft', 'transport', 'node', 'cli', 'config'];
const NOT_IN_BROWSERS = [...SERVER, 'disk', 'uploads', 'secrets', 'import-export', 'chat/state', ...BUILT_IN];
const COMPONENTS = ['account', 'composer', 'files', 'messages', 'navigation', 'rooms', 'ui', 'page.tsx'].map(
  (name) => `web/chat/${name}`,
);

/** For each folder of `src`, the folders, files and built-in modules that it must not import. */
const FORBIDDEN: Record<string, string[]> = {
  base: ['disk', 'chat', ...BUILT_IN],
  disk: [...SERVER, 'chat', 'uploads'],
  secrets: ['chat', 'raft', 'transport', 'client', 'node', 'cli'],
  uploads: [...SERVER, 'chat', 'client'],
  'import-export': [...SERVER, 'client', 'uploads', 'secrets'],
  status: [...SERVER, ...BUILT_IN],
  raft: ['chat', 'transport', 'client', 'node', 'cli', 'config'],
  'raft/core': ['raft/driver', 'raft/storage', 'chat', ...BUILT_IN],
  chat: [...SERVER, 'client', ...BUILT_IN],
  'chat/bytes': forbiddenInChat('text'),
  ...Object.fromEntries(CHAT_LAYERS.map((layer) => [`chat/${layer}`, forbiddenInChat(layer)])),
  'chat/commands/rooms': forbiddenInChat('commands'),
  transport: ['node', 'cli', 'transport/webhooks'],
  'transport/http': ['node', 'cli', 'transport/webhooks'],
  'transport/mail': ['node', 'cli', 'transport/webhooks', 'transport/http'],
  'transport/webhooks': ['node', 'cli'],
  client: ['node', 'cli'],
  web: NOT_IN_BROWSERS,
  'web/chat/session': [...NOT_IN_BROWSERS, ...COMPONENTS],
  'web/chat/model': [...NOT_IN_BROWSERS, ...COMPONENTS, 'web/chat/session'],
};
/** The folders in `FORBIDDEN` that get their rules from an outer folder. */
const INHERITING = ['chat/commands/rooms', 'transport/http', 'transport/webhooks'];

type Diagnostic = { code: string; filename: string; labels: { span: { line: number } }[] };

/** Lints the folder's `src` by the project's rules. */
function lint(folder: string): Diagnostic[] {
  // The imported files do not exist, so there are no types to check.
  writeFileSync(join(folder, '.oxlintrc.json'), JSON.stringify({ ...config, options: {} }));
  const oxlint = join(ROOT, 'node_modules/.bin/oxlint');
  const { stdout } = spawnSync(oxlint, ['--format=json', 'src'], { cwd: folder, encoding: 'utf8' });
  return (JSON.parse(stdout) as { diagnostics: Diagnostic[] }).diagnostics;
}

/** Lints one file in each layer, and returns its findings of forbidden imports by layer and import. */
function lintImports(folder: string, imports: Record<string, string[]>): Map<string, string[]> {
  for (const [layer, targets] of Object.entries(imports)) {
    const file = join(folder, 'src', layer, 'example.ts');
    mkdirSync(dirname(file), { recursive: true });
    const lines = targets.map(
      (target, index) => `export * as m${index} from '${specifier(layer, target)}';\n`,
    );
    writeFileSync(file, lines.join(''));
  }
  const diagnostics = lint(folder);
  const rejected = new Map(Object.keys(imports).map((layer) => [layer, [] as string[]]));
  for (const { code, filename, labels } of diagnostics) {
    const layer = relative('src', dirname(filename));
    if (code.includes('no-restricted-imports'))
      // Each import has its own line, so the line of a finding identifies it.
      rejected.get(layer)!.push(imports[layer]![labels[0]!.span.line - 1]!);
  }
  return rejected;
}

/** The text with which a file in `layer` imports `target`. */
function specifier(layer: string, target: string): string {
  if (target.startsWith('node:')) return target;
  const path = relative(layer, target.includes('.') ? target : `${target}/module.ts`);
  return path.startsWith('.') ? path : `./${path}`;
}

describe('layer rules of the linter', () => {
  const folder = temporaryFolder();
  let rejected: Map<string, string[]>;

  beforeAll(() => {
    // Every other layer may import `base`, so it shows that the linter does not reject everything.
    const imports = Object.entries(FORBIDDEN).map(([layer, targets]) => [layer, [...targets, 'base']]);
    rejected = lintImports(folder, Object.fromEntries(imports));
  });

  it.each(Object.entries(FORBIDDEN))(
    'reject the forbidden imports in src/%s, and allow base',
    (layer, targets) => {
      expect(new Set(rejected.get(layer))).toEqual(new Set(targets));
    },
  );

  it('are all covered by these tests', () => {
    const folders = config.overrides
      .filter(({ rules }) => 'no-restricted-imports' in rules)
      .flatMap(({ files }) => files);
    const layers = Object.keys(FORBIDDEN).filter((layer) => !INHERITING.includes(layer));
    expect(new Set(folders)).toEqual(new Set(['src/**', ...layers.map((layer) => `src/${layer}/**`)]));
  });

  it('refer only to folders and files that exist', () => {
    const paths = Object.entries(FORBIDDEN)
      .flat(2)
      .filter((path) => !path.startsWith('node:'));
    expect(paths.filter((path) => !existsSync(join(ROOT, 'src', path)))).toEqual([]);
  });
});

/** Writes the lines to each file in a new folder, and returns that. */
function folderWith(files: readonly string[], lines: readonly string[]): string {
  const folder = temporaryFolder();
  for (const file of files) {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), lines.join('\n'));
  }
  return folder;
}

/** Writes the lines to each file, and returns how many of them are rejected in each. */
function rejectedIn(files: readonly string[], lines: readonly string[]): Record<string, number> {
  const findings = lint(folderWith(files, lines)).filter(({ code }) => code.includes('no-restricted'));
  return Object.fromEntries(
    files.map((file) => [file, findings.filter((it) => it.filename === file).length]),
  );
}

describe('the rules of the linter around the message store', () => {
  /** The views that read the store directly. */
  const EXEMPT_VIEWS = [
    'message-reader',
    'visibility',
    // These build indexes for all accounts.
    'last-edits',
    'activity-index',
    'push-subscribers',
    // These serve an operator's export, import, or purge.
    'export-views',
    'authored-lines',
    // It finds a user's own words for their export, also in rooms that they can no longer read.
    'contributions',
    // It serves a file to anyone who knows its address, which is its credential.
    'file-views',
    // These count lines for operators.
    'history-stats',
    'limit-deletions',
    'limit-usage',
  ].map((name) => `src/chat/views/${name}.ts`);
  const VIEW_BYPASSES = [
    'export const a = (state) => state.messages.line(1);',
    'export const b = ({ messages }) => messages.line(1);',
    "export const c = (reader) => reader.state['messages'];",
    'export const d = (state) => state.messageMetadata.get(1);',
    'export const e = (state) => state.freeze();',
    "export * from './visibility.ts';",
    "export * from './export-views.ts';",
    "export * from '../state/changes/imported.ts';",
  ];
  const TRANSPORT_BYPASSES = ['exportViews()', 'freeze()', 'coldMessages', 'people().writtenBy()'].map(
    (use, index) => `export const use${index} = (machine) => machine.${use};`,
  );

  it('reject direct reads in every view but the exempt ones', () => {
    const views = [...readdirSync(join(ROOT, 'src/chat/views')), 'new-view.ts'].map(
      (name) => `src/chat/views/${name}`,
    );
    expect(views).toEqual(expect.arrayContaining(EXEMPT_VIEWS));
    const expected = views.map((file) => [file, EXEMPT_VIEWS.includes(file) ? 0 : VIEW_BYPASSES.length]);
    expect(rejectedIn(views, VIEW_BYPASSES)).toEqual(Object.fromEntries(expected));
  });

  it("reject operators' views in every transport but the admin routes", () => {
    const files = ['pipe', 'irc', 'mail', 'webhooks', 'http', 'http/admin'].map(
      (name) => `src/transport/${name}/new.ts`,
    );
    // All four bypasses are rejected in each folder but the last.
    expect(Object.values(rejectedIn(files, TRANSPORT_BYPASSES))).toEqual([4, 4, 4, 4, 4, 0]);
  });
});

describe('the rules of the linter for clocks', () => {
  const OUTSIDE_NODES = ['cli', 'client', 'import-export', 'web'];
  const INNER_FOLDERS = ['raft/core', 'chat/views', 'transport/mail', 'transport/http/admin'];
  const folders = readdirSync(join(ROOT, 'src')).filter((name) => !name.includes('.'));
  const files = [...folders, ...INNER_FOLDERS, 'new-folder']
    .map((name) => `src/${name}/new.ts`)
    .concat('src/node/clocks.ts');
  const isExempt = (file: string): boolean =>
    file === 'src/node/clocks.ts' || OUTSIDE_NODES.includes(file.split('/')[1]!);

  it('reject Date.now in all code of a node but clocks.ts, also as a value', () => {
    const lines = ['export const a = Date.now();', 'export const b = (nowMs = Date.now) => nowMs();'];
    const expected = files.map((file) => [file, isExempt(file) ? 0 : lines.length]);
    expect(rejectedIn(files, lines)).toEqual(Object.fromEntries(expected));
  });

  it('reject new Date() without arguments in the same files', () => {
    const cwd = folderWith(files, ['export const a = new Date(0);', 'export const b = new Date();']);
    const { status, stderr } = spawnSync(process.execPath, [join(ROOT, '.ci/own-clock.js')], {
      cwd,
      encoding: 'utf8',
    });

    const expected = files.filter((file) => !isExempt(file)).map((file) => `${file}:2`);
    expect(new Set(stderr.match(/^[^:]+:\d+/gm))).toEqual(new Set(expected));
    expect(status).toBe(1);
  });

  it("reject Math.random in Raft's core and in the chat", () => {
    const deterministic = ['raft/core', 'chat', 'chat/views'].map((name) => `src/${name}/new.ts`);
    expect(Object.values(rejectedIn(deterministic, ['export const a = Math.random();']))).toEqual([1, 1, 1]);
  });
});

describe('the rules of the linter around replay', () => {
  /** A new file in each folder that has rules of its own, and in each folder of `src` and of the chat. */
  const files = [
    ...new Set([
      ...Object.keys(FORBIDDEN),
      ...readdirSync(join(ROOT, 'src')),
      ...readdirSync(join(ROOT, 'src/chat')).map((name) => `chat/${name}`),
      'new-folder',
    ]),
  ].flatMap((folder) => (folder.includes('.') ? [] : `src/${folder}/new.ts`));

  it.each(['VERSION_WITH', 'ReplayedFeature'])('allow %s only in the code that replays the log', (name) => {
    const candidates = [...files, 'src/chat/versions.ts'];
    const folder = folderWith(candidates, [`import { ${name} } from './version-table.ts';`]);

    const findings = lint(folder).filter(({ code }) => code.includes('id-denylist'));
    const allowed = candidates.filter((file) => !findings.some(({ filename }) => filename === file));
    const replaying = ['state', 'rules', 'operator', 'commands', 'commands/rooms', 'past', 'snapshot'];
    expect(new Set(allowed)).toEqual(
      new Set([...replaying.map((it) => `src/chat/${it}/new.ts`), 'src/chat/versions.ts']),
    );
  });

  it('let only versions.ts import the replaced rules', () => {
    const folder = temporaryFolder();
    const importers = [...files, 'src/chat/versions.ts', 'src/transport/http/http-server.ts'];
    for (const file of importers) {
      const from = specifier(relative('src', dirname(file)), 'chat/past/send.ts');
      mkdirSync(dirname(join(folder, file)), { recursive: true });
      writeFileSync(join(folder, file), `export * from '${from}';`);
    }

    const findings = lint(folder).filter(({ code }) => code.includes('no-restricted-imports'));
    const allowed = importers.filter((file) => !findings.some(({ filename }) => filename === file));
    expect(allowed).toEqual(['src/chat/past/new.ts', 'src/chat/versions.ts']);
  });
});

describe('the rule of the linter around the lookup of accounts', () => {
  it("rejects findAccount wherever a user's request is decided or answered", () => {
    const files = ['rules', 'views', 'commands/people'].map((folder) => `src/chat/${folder}/new.ts`);
    const exempt = 'src/chat/operator/new.ts';
    const lines = [
      "export { findAccount } from '../state/people.ts';",
      "export { nameKey } from '../state/people.ts';",
    ];

    const expected = { ...Object.fromEntries(files.map((file) => [file, 1])), [exempt]: 0 };
    expect(rejectedIn([...files, exempt], lines)).toEqual(expected);
  });
});

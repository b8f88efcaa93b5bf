import { execFileSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import packageJson from '../../package.json' with { type: 'json' };
import { formatAddress } from '../../src/config/address.ts';
import { Command } from '../support/command.ts';
import { IS_DEEP } from '../support/random-runs.ts';
import { RealCluster } from '../support/real-cluster.ts';

const repository = fileURLToPath(new URL('../..', import.meta.url));
const page = readFileSync(join(repository, 'docs/embedding.md'), 'utf8');

/** Its folder, configuration and ports: the processes are those of the installed package. */
let cluster: RealCluster;
let clone: string;
let up: Command | undefined;

const run = (command: string, ...args: readonly string[]): string =>
  execFileSync(command, args, { cwd: cluster.folder, encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });

const node = (...args: readonly string[]): string => run(process.execPath, ...args);
const clients = (): readonly string[] => cluster.ids.map((id) => formatAddress(cluster.node(id).client));
const write = (name: string, text: string): void => writeFileSync(join(cluster.folder, name), text);

/** What a stranger does, in an empty folder: the commands of docs/embedding.md, and `conclave up`. */
beforeAll(async () => {
  cluster = await RealCluster.prepare({ nodes: 1 });
  // Packing rewrites package.json for a moment, which other tests must not see.
  clone = mkdtempSync(join(tmpdir(), 'conclave-pack-'));
  for (const name of readdirSync(repository))
    if (!/^(\.git|node_modules|test|data|coverage)$/.test(name))
      cpSync(join(repository, name), join(clone, name), { recursive: true });
  symlinkSync(join(repository, 'node_modules'), join(clone, 'node_modules'));
  execFileSync('npm', ['pack', '--silent', '--pack-destination', cluster.folder], { cwd: clone });
  const [, begin = ''] = /^ +(npm init .*?) +#/m.exec(page) ?? [];
  run('sh', '-c', begin);
  const [packed = ''] = readdirSync(cluster.folder).filter((name) => name.endsWith('.tgz'));
  // There is nothing to fetch.
  run('npm', 'install', '--offline', '--no-audit', '--no-fund', `./${packed}`);
  up = new Command(['up'], cluster.folder, join(cluster.folder, 'node_modules/.bin/conclave'));
  await up.untilPrinted(/Ctrl-C stops all nodes\./);
});

afterAll(async () => {
  up?.signal('SIGINT');
  await up?.ended;
  await cluster.remove();
  rmSync(clone, { recursive: true });
});

describe('the package, installed in an empty folder', () => {
  it('is alone there: built, with types and licences, without tests and sources', () => {
    expect(readdirSync(join(cluster.folder, 'node_modules')).filter((name) => !name.startsWith('.'))).toEqual(
      ['conclave'],
    );
    const inPackage = (name: string): string => join(cluster.folder, 'node_modules/conclave', name);
    expect(readdirSync(inPackage('.')).sort()).toEqual([
      'CHANGELOG.md',
      'LICENSE',
      'README.md',
      'SECURITY.md',
      'bin',
      'cluster.config.json',
      'cluster.schema.json',
      'deploy',
      'dist',
      'docs',
      'examples',
      'monitoring',
      'package.json',
    ]);
    expect(readFileSync(inPackage('dist/LICENSES.txt'), 'utf8')).toContain('fastify');
    expect(existsSync(inPackage('data'))).toBe(false);
    for (const name of ['deploy/conclave@.service', 'monitoring/alerts.yml', 'docs/monitoring.md'])
      expect(existsSync(inPackage(name)), name).toBe(true);
  });

  it('records the version of each dependency that it contains, and leaves package.json of the clone as it was', () => {
    const read = (...path: string[]): string => readFileSync(join(...path), 'utf8');
    const packed = JSON.parse(read(cluster.folder, 'node_modules/conclave/package.json')) as object;
    expect(packed).not.toHaveProperty('dependencies');
    expect(packed).toHaveProperty('builtInDependencies', packageJson.dependencies);
    const licences = read(cluster.folder, 'node_modules/conclave/dist/LICENSES.txt');
    for (const [name, version] of Object.entries(packageJson.dependencies))
      expect(licences).toContain(`\n  ${name} ${version} (`);
    expect(read(clone, 'package.json')).toBe(read(repository, 'package.json'));
  });

  it('contains nothing that `npm audit --omit=dev` would skip', () => {
    const { packages } = JSON.parse(readFileSync(join(repository, 'package-lock.json'), 'utf8')) as {
      packages: Record<string, { version: string; dev?: true }>;
    };
    const audited = Object.entries(packages)
      .filter(([, { dev }]) => dev !== true)
      .map(([path, { version }]) => `${path.split('node_modules/').at(-1)} ${version}`);
    const [list = ''] = readFileSync(join(clone, 'dist/LICENSES.txt'), 'utf8').split('-'.repeat(72));
    const contained = [...list.matchAll(/^ {2}(\S+ \S+) /gm)].map(([, title]) => title);
    expect(contained.length).toBeGreaterThan(Object.keys(packageJson.dependencies).length);
    expect(audited).toEqual(expect.arrayContaining(contained));
  });

  it('serves a program in plain JavaScript', () => {
    write(
      'talk.js',
      `import { createClient } from 'conclave/client';
       const client = createClient({ nodes: process.argv.slice(2) });
       await client.createAccount('ann');
       await client.send('ann', 'hello');
       for await (const { from, text } of client.messages()) {
         console.log(from, 'says', text);
         break;
       }
       await client.close();`,
    );
    expect(node('talk.js', ...clients())).toBe('ann says hello\n');
  });

  it.runIf(IS_DEEP)('serves a strict program in TypeScript, with the options of docs/embedding.md', () => {
    const [, options = ''] = /```json\n([^`]*)```/.exec(page) ?? [];
    write('tsconfig.json', options);
    write(
      'list.ts',
      `import { createClient } from 'conclave/client';
       import type { ChatClient } from 'conclave/client';
       import { tcpNetwork } from 'conclave/raft/tcp';
       const client: ChatClient = createClient({ nodes: process.argv.slice(2) });
       await client.createAccount('ben');
       const names: readonly string[] = await client.listAccounts('b.*');
       console.log(names.join(), typeof tcpNetwork);
       await client.close();`,
    );
    cpSync(join(repository, 'examples/replicated-counter.ts'), join(cluster.folder, 'counter.ts'));
    mkdirSync(join(cluster.folder, 'node_modules/@types'));
    symlinkSync(
      join(repository, 'node_modules/@types/node'),
      join(cluster.folder, 'node_modules/@types/node'),
    );
    expect(node(join(repository, 'node_modules/typescript/bin/tsc'))).toBe('');
    expect(node('list.js', ...clients())).toBe('ben function\n');
    expect(node('counter.js', 'counter-data')).toContain('55, 55, 55');
  });

  it('can be required, too', () => {
    expect(node('--no-warnings', '-p', "typeof require('conclave/raft').startReplica")).toBe('function\n');
  });
});

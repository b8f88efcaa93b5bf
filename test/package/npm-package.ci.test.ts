/* Packs the npm package, installs it in an empty folder, and uses its CLI and its libraries from there. */

import { execFileSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import packageJson from '../../package.json' with { type: 'json' };
import { formatAddress } from '../../src/config/address.ts';
import { Command } from '../support/command.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const repository = fileURLToPath(new URL('../..', import.meta.url));
const embeddingDocs = readFileSync(join(repository, 'docs/reference/raft-library.md'), 'utf8');

/** Provides only the folder, the configuration and the ports. The installed package starts the processes. */
let cluster: RealCluster;
const clone = temporaryFolder();
let up: Command | undefined;

const run = (command: string, ...args: readonly string[]): string =>
  execFileSync(command, args, { cwd: cluster.folder, encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });

const node = (...args: readonly string[]): string => run(process.execPath, ...args);
const clientAddresses = (): readonly string[] =>
  cluster.ids.map((id) => formatAddress(cluster.node(id).client));
const write = (name: string, text: string): void => writeFileSync(join(cluster.folder, name), text);

/**
 * Does what a new user does in an empty folder: runs the commands of docs/reference/raft-library.md, then
 * `conclave up`.
 */
beforeAll(async () => {
  cluster = await RealCluster.prepare({ nodes: 1 });
  // Packing rewrites package.json for a moment, which other tests must not see.
  for (const name of readdirSync(repository))
    if (!/^(\.git|node_modules|test|data|coverage)$/.test(name))
      cpSync(join(repository, name), join(clone, name), { recursive: true });
  symlinkSync(join(repository, 'node_modules'), join(clone, 'node_modules'));
  execFileSync('npm', ['pack', '--silent', '--pack-destination', cluster.folder], { cwd: clone });

  const [, initCommand = ''] = /^ +(npm init .*?) +#/m.exec(embeddingDocs) ?? [];
  run('sh', '-c', initCommand);
  const [packed = ''] = readdirSync(cluster.folder).filter((name) => name.endsWith('.tgz'));
  // The package has no dependencies to download.
  run('npm', 'install', '--offline', '--no-audit', '--no-fund', `./${packed}`);
  up = new Command(['up'], cluster.folder, join(cluster.folder, 'node_modules/.bin/conclave'));
  await up.untilPrinted(/Ctrl-C stops all nodes\./);
});

afterAll(async () => {
  up?.signal('SIGINT');
  await up?.ended;
  await cluster.remove();
});

describe('npm package, installed in an empty folder', () => {
  it('installs no dependencies, and ships the build and licences without tests or sources', () => {
    expect(readdirSync(join(cluster.folder, 'node_modules')).filter((name) => !name.startsWith('.'))).toEqual(
      ['conclave'],
    );
    const inPackage = (name: string): string => join(cluster.folder, 'node_modules/conclave', name);
    expect(readdirSync(inPackage('.')).sort()).toEqual([
      '.dockerignore',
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
    expect(readFileSync(inPackage('dist/LICENSES.txt'), 'utf8')).toContain('highlight.js');
    // `conclave up` has not stored its data inside the package.
    expect(existsSync(inPackage('data'))).toBe(false);
    for (const name of ['deploy/conclave@.service', 'monitoring/alerts.yml', 'docs/guides/monitoring.md'])
      expect(existsSync(inPackage(name)), name).toBe(true);
  });

  it("records the versions of bundled dependencies, and leaves the clone's package.json as is", () => {
    const read = (...path: string[]): string => readFileSync(join(...path), 'utf8');
    const packed = JSON.parse(read(cluster.folder, 'node_modules/conclave/package.json')) as object;
    expect(packed).not.toHaveProperty('dependencies');
    expect(packed).toHaveProperty('builtInDependencies', packageJson.dependencies);
    const licences = read(cluster.folder, 'node_modules/conclave/dist/LICENSES.txt');
    for (const [name, version] of Object.entries(packageJson.dependencies))
      expect(licences).toContain(`\n  ${name} ${version} (`);
    expect(read(clone, 'package.json')).toBe(read(repository, 'package.json'));
  });

  it('bundles no dependency that `npm audit --omit=dev` would skip', () => {
    const { packages } = JSON.parse(readFileSync(join(repository, 'package-lock.json'), 'utf8')) as {
      packages: Record<string, { version: string; dev?: true }>;
    };
    const audited = Object.entries(packages)
      .filter(([, { dev }]) => dev !== true)
      .map(([path, { version }]) => `${path.split('node_modules/').at(-1)} ${version}`);
    // The file starts with the list of bundled packages, which ends at a line of dashes.
    const [list = ''] = readFileSync(join(clone, 'dist/LICENSES.txt'), 'utf8').split('-'.repeat(72));
    const bundled = [...list.matchAll(/^ {2}(\S+ \S+) /gm)].map(([, title]) => title);
    // The list also has indirect dependencies. So it is longer, which shows that it was parsed.
    expect(bundled.length).toBeGreaterThan(Object.keys(packageJson.dependencies).length);
    expect(audited).toEqual(expect.arrayContaining(bundled));
  });

  it('works in a plain JavaScript program', () => {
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
    expect(node('talk.js', ...clientAddresses())).toBe('ann says hello\n');
  });

  it('works in a strict TypeScript program with the options of docs/reference/raft-library.md', () => {
    const [, options = ''] = /```json\n([^`]*)```/.exec(embeddingDocs) ?? [];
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
    expect(node('list.js', ...clientAddresses())).toBe('ben function\n');
    // Each of the example's three replicas has the sum of 1 to 10.
    expect(node('counter.js', 'counter-data')).toContain('55, 55, 55');
  });

  it('can be loaded with require()', () => {
    expect(node('--no-warnings', '-p', "typeof require('conclave/raft').startReplica")).toBe('function\n');
  });
});

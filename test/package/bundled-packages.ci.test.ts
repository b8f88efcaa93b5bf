/* The license list and the SBOM in `dist/`, which the test runner has built. */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fastify } from 'fastify';
import { describe, expect, it } from 'vitest';
import { addWebRoutes, createSiteLoader } from '../../src/transport/http/web-routes.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { componentsOf } from './sbom-schema.ts';

const ROOT = join(import.meta.dirname, '../..');
const PAGE_PACKAGES = [
  '@exodus/bytes',
  '@noble/hashes',
  '@zxcvbn-ts/language-common',
  'ansi-regex',
  'chrono-node',
  'emojibase-data',
  'gemoji',
  'highlight.js',
  'preact',
  'strip-ansi',
  'uplot',
  'uqr',
];

const { packagesOf } = (await import(join(ROOT, 'bin/build/packages.js'))) as {
  readonly packagesOf: (root: string, files: readonly string[]) => unknown;
};
const { licenseList } = (await import(join(ROOT, 'bin/build/licenses.js'))) as {
  readonly licenseList: (packages: unknown) => Buffer;
};

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');
const { files: builtFiles } = JSON.parse(read('dist/current.json')) as { files: string[] };
const [, ...sections] = read('dist/LICENSES.txt').split(`\n\n${'-'.repeat(72)}\n\n`);

describe('the SBOM', () => {
  const sbom = read('dist/sbom.cdx.json');

  it("lists exactly the packages in the program's scripts and in the pages", () => {
    // Unless it minifies, esbuild puts the path of each file in a comment above its code.
    const inProgram = builtFiles
      .filter((file) => file.endsWith('.js'))
      .flatMap((file) => [...read(file).matchAll(/^\/\/ (\S*node_modules\/(?:@[^/]+\/)?[^/]+)\//gm)])
      .map(([, folder]) => folder);
    const folders = new Set([...inProgram, ...PAGE_PACKAGES.map((name) => `node_modules/${name}`)]);
    const expected = [...folders].map((folder) => {
      const { name, version } = JSON.parse(read(`${folder}/package.json`)) as Record<string, string>;
      return `pkg:npm/${name}@${version}`;
    });

    const listed = componentsOf(sbom).map(({ purl }) => decodeURIComponent(purl));

    expect(listed.toSorted()).toEqual([...new Set(expected)].toSorted());
  });

  it('has the same packages as the license list', () => {
    const titles = sections.map((section) => section.split(' ', 2));
    expect(componentsOf(sbom).map(({ name, version }) => [name, version])).toEqual(titles);
  });

  it('fails its validation with an unknown license', () => {
    expect(() => componentsOf(sbom.replace('"MIT"', '"MINE"'))).toThrow('to be null');
  });
});

describe('the license list', () => {
  it('has the terms of every package', () => {
    for (const section of sections) expect(section).toMatch(/\bas is\b/i);
  });

  it.each([
    ['a package without a license file', 'http_ece', 'Copyright (c) 2015 Martin Thomson'],
    ['a subfolder', 'undici', 'Copyright (c) 2020 Ethan Arrowood'],
    ['a comment', 'undici', 'formdata-polyfill. MIT License'],
    ['a data file', '@zxcvbn-ts/language-common', 'Mark Burnett'],
  ])('has the notice of %s', (_, name, notice) => {
    expect(sections.find((section) => section.startsWith(`${name} `))).toContain(notice);
  });

  it.each([
    ['an empty license file', 'LICENSE', '\n'],
    ['only a notice', 'NOTICE', 'Thanks to all.'],
    ['only a script of that name', 'license.js', 'export {};'],
  ])('fails for a package with %s', (_, file, text) => {
    const root = temporaryFolder();
    const folder = join(root, 'node_modules/bare');
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'package.json'), '{"name":"bare","version":"1.0.0","license":"MIT"}');
    writeFileSync(join(folder, file), text);

    const packages = packagesOf(root, ['node_modules/bare/package.json']);

    expect(() => licenseList(packages)).toThrow('bare has no text for its license');
  });

  it('is part of the built site, whose scripts and styles refer to it', () => {
    const assets = builtFiles.filter((file) => /^dist\/web\/assets\/.*\.(js|css)$/.test(file));

    expect(read('dist/web/licenses.txt')).toBe(read('dist/LICENSES.txt'));
    expect(assets).not.toEqual([]);
    for (const file of assets)
      expect(read(file).split('\n', 1), file).toEqual(['/*! Licenses: /licenses.txt */']);
  });

  it("is served as text with the pages' packages by a node that runs from source", async () => {
    const app = fastify();
    addWebRoutes(app, createSiteLoader(), () => ({ nodes: [], registration: 'open' }));

    const { headers, body } = await app.inject('/licenses.txt');

    expect(headers['content-type']).toBe('text/plain; charset=utf-8');
    for (const name of PAGE_PACKAGES) expect(body).toContain(`\n  ${name} `);
  });
});

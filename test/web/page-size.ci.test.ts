import { posix } from 'node:path';
import { expect, it } from 'vitest';
import { CompressionCache, type Site } from '../../src/transport/http/web-routes.ts';

const MAX_BYTES = 160_000;
/**
 * Files that browsers load although the HTML need not link them: the service worker, the manifest and icons.
 */
const EXTRA_FILES = ['/service-worker.js', '/manifest.webmanifest', '/icon.svg', '/icon-192.png'];

const { bundleWeb } = (await import(new URL('../../bin/build/web.js', import.meta.url).href)) as {
  readonly bundleWeb: (root: string, style: 'small') => Promise<Site>;
};

/** Adds a file and its static imports to `known`, recursively. Dynamic imports are left out. */
function addWithImports({ files }: Site, address: string, known: Set<string>): void {
  if (known.has(address)) return;
  known.add(address);
  if (!address.endsWith('.js')) return;
  const script = files.get(address)?.toString('utf8') ?? '';
  for (const [, file = ''] of script.matchAll(/(?:\bfrom|\bimport)\s*"(\.\/[^"]+)"/g))
    addWithImports({ files, pages: new Map() }, posix.join(posix.dirname(address), file), known);
}

/** The file of each language's texts. English is a script, and the translations are JSON. */
function languageFiles({ files }: Site): readonly Buffer[] {
  const found = [...files.values()].filter((bytes) => /\bdeletedBy"?:"/.test(String(bytes)));
  expect(found).toHaveLength(4);
  return found;
}

it('the first visit downloads less than 160 kB after compression, in every language', async () => {
  const site = await bundleWeb(new URL('../..', import.meta.url).pathname, 'small');
  const html = site.pages.get('/') ?? '';
  const loaded = new Set<string>();
  for (const [, address = ''] of html.matchAll(/(?:href|src)="(\/[^"]+)"/g))
    addWithImports(site, address, loaded);
  for (const address of EXTRA_FILES) loaded.add(address);
  const compressed = new CompressionCache();
  compressed.adopt(site);
  const sizeOf = async (file: Buffer): Promise<number> => (await compressed.bytes(file, 'br')).bytes.length;

  const files = [...loaded].map((address) => site.files.get(address) ?? Buffer.alloc(MAX_BYTES));
  const sizes = await Promise.all([Buffer.from(html), ...files].map(sizeOf));
  const largestLanguage = Math.max(...(await Promise.all(languageFiles(site).map(sizeOf))));

  expect(loaded.size).toBeGreaterThan(5);
  expect(sizes.reduce((sum, size) => sum + size, largestLanguage)).toBeLessThan(MAX_BYTES);
});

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

/** The largest of the translation files. */
function largestTranslation({ files }: Site): Buffer {
  const jsonFiles = [...files].flatMap(([address, bytes]) =>
    /\/(?:de|es|fr)-\w+\.json$/.test(address) ? bytes : [],
  );
  const translations = jsonFiles.filter(
    (bytes) => 'slogan' in (JSON.parse(String(bytes)) as { texts: object }).texts,
  );
  expect(translations).toHaveLength(3);
  return translations.reduce((longest, bytes) => (bytes.length > longest.length ? bytes : longest));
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
  const sizes = await Promise.all(
    [
      Buffer.from(html),
      largestTranslation(site),
      ...[...loaded].map((address) => site.files.get(address) ?? Buffer.alloc(MAX_BYTES)),
    ].map(async (file) => (await compressed.bytes(file, 'br')).bytes.length),
  );
  expect(loaded.size).toBeGreaterThan(5);
  const sum = sizes.reduce((all, size) => all + size, 0);
  expect(sum).toBeLessThan(MAX_BYTES);
});

/* Measures the first visit to the chat page, as a real node sends it. docs/design.md has the budget. */

import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { programFile } from '../../src/config/folders.ts';
import { LANGUAGES } from '../../src/web/chat/i18n/say.ts';
import { RealCluster } from '../support/real-cluster.ts';

const MAX_BYTES = 220_000;

let cluster: RealCluster;
beforeAll(async () => {
  cluster = await RealCluster.launch({ nodes: 1 });
});
afterAll(() => cluster?.remove());

const builtFile = (address: string) => readFileSync(programFile(`dist/web${address}`), 'utf8');

/** Returns a file's decoded text, and the size in which it was sent. */
async function download(address: string) {
  const response = await fetch(`http://${formatAddress(cluster.node('n1').http)}${address}`, {
    headers: { 'accept-encoding': 'br' },
  });
  expect(response.status, address).toBe(200);
  return { text: await response.text(), size: Number(response.headers.get('content-length') ?? Infinity) };
}

/** The size of the HTML and of all that it links: scripts, styles, icons and the manifest. */
async function sizeOfPage() {
  const html = await download('/');
  const linked = [...html.text.matchAll(/(?:href|src)="(\/[^"]+)"/g)].map((match) => match[1]!);
  expect(linked.join(' ')).toMatch(/chat-\w+\.css.*chat-\w+\.js/);

  let total = html.size;
  for (const address of linked) {
    const { text, size } = await download(address);
    expect(text === builtFile(address), `${address} decompresses to the built file`).toBe(true);
    for (const [, imported] of text.matchAll(/\b(?:from|import)\s*"\.\/([^"]+)"/g))
      expect(linked).toContain(`/assets/${imported}`);
    total += size;
  }
  return total;
}

/** The size of the longest language's texts. */
async function sizeOfTexts() {
  const { files } = JSON.parse(builtFile('/site.json')) as { files: string[] };
  const languages = files.filter((address) => /"too-many-rooms":"/.test(builtFile(address)));
  expect(languages).toHaveLength(Object.keys(LANGUAGES).length);

  const downloads = await Promise.all(languages.map((address) => download(address)));
  return Math.max(...downloads.map(({ size }) => size));
}

it('the page, the texts of any language and the service worker take less than 220 kB with Brotli', async () => {
  const serviceWorker = await download('/service-worker.js');
  expect((await sizeOfPage()) + (await sizeOfTexts()) + serviceWorker.size).toBeLessThan(MAX_BYTES);
});

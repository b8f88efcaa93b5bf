/*
 * Shrinks the chat page's script and styles to the budget of the first visit (docs/design.md). That
 * takes several seconds, which is too long for a node while a browser waits.
 */
import { promisify } from 'node:util';
import { brotliCompress } from 'node:zlib';
import { gzipAsync } from '@gfx/zopfli';
import { minifySync } from '@swc/wasm';
import { BANNER } from './web.js';

const CHAT_ASSET = /^\/assets\/chat-\w+\.(js|css)$/;

/**
 * @param files the bytes of the site's files, by address.
 * @returns the `files` with a smaller script, and the chat's assets in `brotli` and `gzip`, all by address.
 */
export async function shrinkChatPage(files) {
  const shrunk = { files: new Map(files), brotli: new Map(), gzip: new Map() };

  for (const [address, original] of files) {
    if (!CHAT_ASSET.test(address)) continue;

    const bytes = address.endsWith('.js') ? minify(original) : original;
    const [brotli, gzip] = await Promise.all([promisify(brotliCompress)(bytes), zopfli(bytes)]);
    shrunk.files.set(address, bytes);
    shrunk.brotli.set(address, brotli);
    shrunk.gzip.set(address, gzip);
  }
  return shrunk;
}

/** Minifies esbuild's output again. SWC inlines functions, and chooses names that compress better. */
function minify(script) {
  const { code } = minifySync(String(script), {
    module: true,
    ecma: 2020,
    compress: { passes: 2 },
    mangle: true,
    format: { comments: false },
  });
  return Buffer.from(`${BANNER}\n${code}`);
}

/** Writes ordinary gzip, but smaller than zlib can. */
const zopfli = async (bytes) => Buffer.from(await gzipAsync(bytes, { numiterations: 3 }));

/*
 * A Slack export only links to its files, so the import downloads them. Each test sets `respond`, the handler
 * of a local server. Paths under /elsewhere stand for untrusted addresses.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { brotliCompressSync, deflateSync, gzipSync } from 'node:zlib';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { LinkedFiles, isSlackUrl } from '../../../src/cli/import-export/linked-files.ts';
import { isSkip, type Skip } from '../../../src/import-export/skipped-files.ts';
import { ConnectProxy } from '../../support/connect-proxy.ts';
import { SecureServer } from '../../support/secure-server.ts';

const MAX_BYTES = 1_000;
const FILE_CONTENT = 'a picture of a cat';
const isTrusted = ({ pathname }: URL): boolean => !pathname.startsWith('/elsewhere');

let server: SecureServer;
let origin: string;
let respond: (request: IncomingMessage, response: ServerResponse) => void;
let requestedPaths: string[];
let files: LinkedFiles;

beforeEach(async () => {
  requestedPaths = [];
  server = await new SecureServer().listen();
  server.answer = (request, response) => {
    requestedPaths.push(request.url ?? '');
    respond(request, response);
  };
  origin = `https://127.0.0.1:${server.port}`;
  // A busy machine must not cause a timeout, because the retry would add a request.
  files = new LinkedFiles({ isTrusted, retryDelayMs: 1, idleTimeoutMs: 600_000, ca: server.ca });
});
afterEach(() => server.close());

/** Downloads `path` as text, or returns why it is skipped. Throws if the download fails. */
async function download(path: string): Promise<string | Skip> {
  const body = await files.open(`${origin}${path}`, MAX_BYTES);
  return isSkip(body) ? body : (await buffer(body)).toString();
}

describe('LinkedFiles (downloads of files that an export links to)', () => {
  it('follows a redirect and returns the file unchanged', async () => {
    respond = ({ url }, response) =>
      url === '/cat' ? response.writeHead(302, { location: '/there/cat' }).end() : response.end(FILE_CONTENT);
    expect(await download('/cat')).toBe(FILE_CONTENT);
    expect(requestedPaths).toEqual(['/cat', '/there/cat']);
  });

  it.each([
    ['the link has expired and leads to a sign-in page', 200, { 'content-type': 'text/html; charset=utf-8' }],
    ['the token is revoked', 401, {}],
    ['the token is missing', 403, {}],
    ['the link redirects in a loop', 302, { location: '/cat' }],
    ['the link redirects to an untrusted address', 302, { location: '/elsewhere/cat' }],
    ['it is compressed in an unknown way', 200, { 'content-encoding': 'compress' }],
    ['it exceeds the size limit', 200, { 'content-length': `${MAX_BYTES + 1}` }],
  ])('skips the file, and names a remedy, if %s', async (_, status, headers) => {
    respond = (_request, response) =>
      response.writeHead(status, headers).end(status === 200 ? undefined : '');
    expect(await download('/cat')).toMatchObject({ remedy: expect.any(String) });
    expect(requestedPaths).not.toContain('/elsewhere/cat');
  });

  it.each([
    ['gzip', gzipSync],
    ['deflate', deflateSync],
    ['br', brotliCompressSync],
  ])('decodes a file that comes with %s, within the size limit', async (encoding, compress) => {
    const serve = (bytes: Buffer): void => {
      const headers = { 'content-encoding': encoding, 'content-length': bytes.length };
      respond = (_, response) => response.writeHead(200, headers).end(bytes);
    };

    serve(compress(FILE_CONTENT));
    expect(await download('/cat')).toBe(FILE_CONTENT);

    serve(compress('x'.repeat(MAX_BYTES + 1)));
    await expect(download('/cat')).rejects.toThrow(`more than ${MAX_BYTES} bytes`);

    serve(compress(FILE_CONTENT).subarray(0, -6));
    await expect(download('/cat')).rejects.toThrow('unexpected end of file');
  });

  it('skips a file that is gone, for which there is no remedy', async () => {
    respond = (_, response) => response.writeHead(404).end();
    expect(await download('/cat')).toMatchObject({ remedy: null });
  });

  it('fails if a compressed file does not match its checksum', async () => {
    // The last eight bytes are the CRC-32 and the size.
    const bytes = gzipSync(FILE_CONTENT);
    bytes.writeUInt32LE(0, bytes.length - 8);
    respond = (_, response) => response.writeHead(200, { 'content-encoding': 'gzip' }).end(bytes);
    await expect(download('/cat')).rejects.toThrow('incorrect data check');
  });

  it('retries after status 429 or 502', async () => {
    respond = (_, response) =>
      requestedPaths.length < 3
        ? response.writeHead(requestedPaths.length === 1 ? 429 : 502).end()
        : response.end(FILE_CONTENT);
    expect(await download('/cat')).toBe(FILE_CONTENT);
  });

  it('fails if the response is truncated, too long or stalls', async () => {
    respond = ({ url }, response) => {
      // /short announces 500 bytes, and closes the connection early. /long sends one byte too many. Any other
      // path sends some bytes, and then stalls.
      if (url === '/short') response.writeHead(200, { 'content-length': '500' });
      if (url === '/long') response.write('x'.repeat(MAX_BYTES + 1), () => response.end());
      else response.write(FILE_CONTENT, () => url === '/short' && response.destroy());
    };
    for (const path of ['/short', '/long']) await expect(download(path)).rejects.toThrow();

    files = new LinkedFiles({ isTrusted, retryDelayMs: 1, idleTimeoutMs: 200, ca: server.ca });
    await expect(download('/silent')).rejects.toThrow();
  });

  it('aborts the import if the server is unreachable, instead of skipping the file', async () => {
    respond = (_, response) => response.destroy();
    await expect(download('/cat')).rejects.toThrow(
      /so the files of the export cannot be downloaded.*--no-files/,
    );
  });

  it("asks the proxy for the link's host, and reports its refusal", async () => {
    const proxy = await ConnectProxy.open();
    onTestFinished(() => proxy.close());
    proxy.behavior = 403;
    const environment = { HTTPS_PROXY: proxy.url };
    files = new LinkedFiles({ isTrusted, retryDelayMs: 1, idleTimeoutMs: 600_000, environment });

    await expect(files.open('https://files.invalid/cat', MAX_BYTES)).rejects.toThrow(
      'files.invalid cannot be reached (the proxy refused the connection (status 403).',
    );
    expect(new Set(proxy.targets)).toEqual(new Set(['files.invalid:443']));
  });

  it.each([
    ['https://files.slack.com/files-pri/T1-F1/download/cat.png?t=xoxe-1', true],
    ['https://acme.slack-files.com/cat.png', true],
    ['https://slack.com.example.org/cat.png', false],
    ['https://myslack.com/cat.png', false],
    ['https://slack.com@example.org/cat.png', false],
    ['https://files.slack.com:8443/cat.png', false],
    ['http://files.slack.com/cat.png', false],
  ])('trusts only HTTPS links to Slack: %s', (link, expected) => {
    expect(isSlackUrl(new URL(link))).toBe(expected);
  });
});

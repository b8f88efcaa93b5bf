/*
 * The work of parsing a multipart form is bounded, on every route that accepts one.
 *
 * `startNode` starts a real HTTP server with a stub of the chat. Its `post` returns the status and the body.
 * `Dicer` is the library's splitter of forms, which emits the event `part` for each part that it finds.
 *
 * `CODE` is the secret of a webhook, `newTicket()` returns an upload ticket, and `FORM_TYPE` is the content
 * type of a form with the boundary `b`.
 */

import { Dicer } from '@fastify/busboy';
import * as fc from 'fast-check';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { declaredBoundary } from '../../../src/transport/http/form-parser.ts';
import { multipartForm } from '../../../src/transport/webhooks/webhook-forms.ts';
import { CODE, FORM_TYPE, newTicket, startNode } from './flooded-node.ts';

/** One part of a form. */
const field = (name: string, value: string, boundary = 'b'): string =>
  `--${boundary}\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n${value}\r\n`;
/** A part with a file of 5 bytes. */
const FILE = field('file"; filename="a.txt', 'bytes');
const BEARER = { authorization: `Bearer ${CODE}` };

describe('a form of empty parts', () => {
  afterEach(() => vi.restoreAllMocks());

  interface Flood {
    readonly path: string;
    readonly headers?: Record<string, string>;
    readonly boundary?: string;
    /** What precedes the empty parts. */
    readonly start?: string;
    /** The size of all empty parts together. */
    readonly bytes: number;
  }

  const hook = { path: `/hooks/${CODE}`, headers: BEARER };

  it.each<[string, Flood]>([
    ['/hooks/', { ...hook, bytes: 500_000 }],
    ['/hooks/, after a file', { ...hook, start: FILE, bytes: 200_000 }],
    [
      '/hooks/, with backslashes',
      { ...hook, boundary: '\\', start: field('a', 'b', '\\\\'), bytes: 200_000 },
    ],
    ['/files', { path: `/files?ticket=${newTicket()}`, bytes: 500_000 }],
    ['/api/v4/files', { path: '/api/v4/files', headers: BEARER, bytes: 500_000 }],
    ["Slack's API, with backslashes", { path: '/api/chat.postMessage', boundary: '\\', bytes: 260_000 }],
  ])('is refused after a few hundred parts on %s', async (_, flood) => {
    const { path, headers = {}, boundary = 'b', start = '', bytes } = flood;
    const { post } = await startNode();
    const emit = vi.spyOn(Dicer.prototype, 'emit');
    const type = `multipart/form-data; boundary="${boundary.replace('\\', '\\\\')}"`;
    // Each empty part has 5 bytes.
    const body = start + `\r\n--${boundary}`.repeat(bytes / 5);

    // The node may close the connection before the client has sent everything.
    const reply = await post(path, body, { ...headers, 'content-type': type }).catch(() => '400');
    expect(reply).toMatch(/^400|invalid_arguments/);
    // The form has at least 40,000 parts. The node parses it in pieces of 1 KiB, which hold about 200 each,
    // so it must have stopped within a few pieces.
    expect(emit.mock.calls.filter(([event]) => event === 'part').length).toBeLessThan(700);
  });

  it('is not parsed behind the file on /files', async () => {
    const { post } = await startNode();
    const emit = vi.spyOn(Dicer.prototype, 'emit');
    const body = `${FILE}--b${'\r\n--b'.repeat(5_000)}--`;

    const reply = await post(`/files?ticket=${newTicket()}`, body, { 'content-type': FORM_TYPE });
    expect(reply).toMatch(/^200 .*"bytes":5,/);
    expect(emit.mock.calls.filter(([event]) => event === 'part').length).toBeLessThan(700);
  });
});

describe('a form', () => {
  it('on /files is refused when its epilogue exceeds the limit for a file', async () => {
    const { open } = await startNode();
    // The epilogue is what follows the last boundary. The node's limit for a file is 3,000,000 bytes.
    const body = `${FILE}--b--\r\n${'x'.repeat(3_100_000)}`;
    const connection = await open(
      `POST /files?ticket=${newTicket()} HTTP/1.1\r\nhost: localhost\r\ncontent-type: ${FORM_TYPE}\r\n` +
        `transfer-encoding: chunked\r\n\r\n${body.length.toString(16)}\r\n${body}\r\n`,
    );

    await expect.poll(() => connection.received, { timeout: 60_000 }).toMatch(/^HTTP\/1.1 413/);
  });

  it.each([
    [100, 'form'],
    [101, 'refused'],
  ])('with %i fields is read as %s', async (count, kind) => {
    const body = `${field('a', 'x'.repeat(100)).repeat(count)}--b--\r\n`;
    expect(await multipartForm(Buffer.from(body), 'b')).toMatchObject({ kind });
  });

  it('has the same fields wherever it is cut into pieces, with any boundary', async () => {
    const text = fc.constantFrom('\r\n', '\r\n--', '-', 'é', 'x'.repeat(320), 'x'.repeat(970));
    const values = fc.array(fc.array(text).map((texts) => texts.join('')));
    const boundaries = fc.stringMatching(/^b[b"\\;= ]{0,8}b$/);
    await fc.assert(
      fc.property(values, boundaries, async (sent, boundary) => {
        const body = `${sent.map((value) => field('a', value, boundary)).join('')}--${boundary}--\r\n`;
        const declared = declaredBoundary(`multipart/form-data; boundary=${JSON.stringify(boundary)}`);
        const form = sent.map((value) => ['a', value]);
        expect(await multipartForm(Buffer.from(body), declared)).toEqual({ kind: 'form', form });
      }),
      { numRuns: 1_000 },
    );
  });
});

import { afterEach, describe, expect, it, vi } from 'vitest';
import { extensionOf, isTextFile, readBeginning } from '../../../../src/web/chat/code/text-file.ts';
import { picture } from '../../media-bytes.ts';
import { TEXT_SAMPLES, TEXTS_WITH_ZEROS, UNDECODABLE_TEXTS, WIDE_TEXTS } from '../../text-samples.ts';

const FILE = { id: '', name: 'a.log', bytes: 9, type: 'application/octet-stream', width: null, height: null };

it.each([
  [{}, true],
  [{ name: 'app.LOG.1' }, true],
  [{ name: 'Dockerfile' }, true],
  [{ name: 'a.zip' }, false],
  [{ name: 'a.ts', type: 'video/mp2t' }, false],
  [{ name: 'NOTES', type: 'text/plain' }, true],
  [{ type: 'audio/mpeg' }, true],
  [{ type: 'image/bmp', width: 9 }, true],
  [{ type: 'image/png', width: 9 }, false],
  [{ bytes: 0 }, false],
  [{ isGone: true }, false],
])('isTextFile for a log with %j is %s', (change, expected) => {
  expect(isTextFile({ ...FILE, isGone: false, ...change })).toBe(expected);
});

describe('readBeginning', () => {
  afterEach(() => void vi.unstubAllGlobals());

  it.each([
    ['UTF-8', Buffer.from('\ufeffGrüße')],
    ['UTF-16LE', Buffer.from('\ufeffGrüße', 'utf16le')],
    ['UTF-16BE', Buffer.from('\ufeffGrüße', 'utf16le').swap16()],
  ])('decodes %s', async (_, bytes) => {
    vi.stubGlobal('fetch', async () => new Response(bytes));
    expect(await readBeginning(['n1'])).toEqual({ kind: 'text', text: 'Grüße', isWhole: true });
  });

  it.each([...TEXT_SAMPLES, ...TEXTS_WITH_ZEROS])('reads %s', async (name, bytes, text) => {
    vi.stubGlobal('fetch', async () => new Response(Uint8Array.from(bytes)));
    expect(await readBeginning(['n1'], extensionOf(name))).toEqual({ kind: 'text', text, isWhole: true });
  });

  it.each([...UNDECODABLE_TEXTS, ...WIDE_TEXTS])('shows no garbled letters of %s', async (name, bytes) => {
    vi.stubGlobal('fetch', async () => new Response(Uint8Array.from(bytes)));
    expect(await readBeginning(['n1'], extensionOf(name))).toEqual({ kind: 'undecodable' });
  });

  it('drops half an emoji at the cut of a file in UTF-16', async () => {
    vi.stubGlobal('fetch', async () => new Response(Buffer.from(`\ufeff${'🐱'.repeat(5_000)}`, 'utf16le')));
    expect(await readBeginning(['n1'])).toEqual({ kind: 'text', text: '🐱'.repeat(4_095), isWhole: false });
  });

  it('recognizes binary content', async () => {
    vi.stubGlobal('fetch', async () => new Response(Uint8Array.from(picture())));
    expect(await readBeginning(['n1'])).toEqual({ kind: 'binary' });
  });

  it('stops reading an endless response, and drops the character at the cut', async () => {
    const body = new ReadableStream({ pull: (stream) => stream.enqueue(Buffer.from('€'.repeat(1_000))) });
    vi.stubGlobal('fetch', async () => new Response(body));
    expect(await readBeginning(['n1'])).toEqual({ kind: 'text', text: '€'.repeat(5_461), isWhole: false });
  });

  it('tries the next node after a failure or a refusal', async () => {
    vi.stubGlobal('fetch', async (node: string) => {
      if (node === 'n1') throw new TypeError('Failed to fetch');
      return new Response(node, { status: node === 'n2' ? 503 : 206 });
    });
    expect(await readBeginning(['n1', 'n2', 'n3'])).toMatchObject({ text: 'n3' });
    expect(await readBeginning(['n1', 'n2'])).toEqual({ kind: 'unreachable' });
  });
});

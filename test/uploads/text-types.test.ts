import { describe, expect, it } from 'vitest';
import { inspectBytes } from '../../src/uploads/file-look.ts';
import { silence } from '../web/media-bytes.ts';
import { TEXT_SAMPLES } from '../web/text-samples.ts';

describe('inspectBytes', () => {
  it.each(TEXT_SAMPLES)('recognizes %s as text', async (_, bytes) => {
    expect(await inspectBytes(bytes)).toEqual({ type: 'text/plain', width: null, height: null });
  });

  it.each([
    ['application/pdf', Buffer.from('%PDF-1.4\n1 0 obj')],
    ['application/rtf', Buffer.from('{\\rtf1 words}')],
    ['audio/wav', silence()],
    ['audio/mpeg', Buffer.concat([Buffer.from('fffb9064000f', 'hex'), Buffer.alloc(400, 'U')])],
  ])('keeps the type %s for a file that resembles text', async (type, bytes) => {
    expect(await inspectBytes(bytes)).toMatchObject({ type });
  });
});

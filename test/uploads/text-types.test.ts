import { describe, expect, it } from 'vitest';
import { inspectBytes } from '../../src/uploads/file-look.ts';
import { silence } from '../web/media-bytes.ts';
import { TEXT_SAMPLES, UNDECODABLE_TEXTS, WIDE_TEXTS } from '../web/text-samples.ts';

describe('inspectBytes', () => {
  it.each([...TEXT_SAMPLES.map(([name, bytes]) => [name, bytes] as const), ...UNDECODABLE_TEXTS])(
    'recognizes %s as text',
    async (_, bytes) => {
      expect(await inspectBytes(bytes)).toEqual({ type: 'text/plain', width: null, height: null });
    },
  );

  it.each(WIDE_TEXTS)('does not take %s for a picture or a sound', async (_, bytes) => {
    expect((await inspectBytes(bytes)).type).toBe('application/octet-stream');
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

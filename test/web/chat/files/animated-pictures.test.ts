/*
 * `prepare` redraws a picture on a canvas to offer a smaller copy. That would keep only one frame of an
 * animation.
 */

import { expect, it, vi } from 'vitest';
import { prepare } from '../../../../src/web/chat/session/prepare-file.ts';

it('an animated WebP is sent unchanged, and only a still one is redrawn', async () => {
  /** A RIFF chunk: its name, its length in four bytes, and its content. */
  const chunk = (name: string, ...bytes: readonly number[]): readonly number[] => [
    ...Buffer.from(name),
    bytes.length,
    0,
    0,
    0,
    ...bytes,
  ];
  /** The header of a WebP file. The flag 2 marks it as animated. */
  const webp = (flags: number): File => {
    const chunks = [...chunk('VP8X', flags, 0, 0, 0, 9, 0, 0, 9, 0, 0), ...chunk('ANIM', 0, 0, 0, 0, 0, 0)];
    return new File(
      [new Uint8Array([...chunk('RIFF').slice(0, 8), ...Buffer.from('WEBP'), ...chunks])],
      'a.webp',
      {
        type: 'image/webp',
      },
    );
  };
  const drawn: string[] = [];
  vi.stubGlobal('createImageBitmap', async () => {
    drawn.push('drawn');
    throw new Error('There is no canvas here.');
  });
  try {
    expect((await prepare(webp(2))).smaller).toBeNull();
    expect(drawn).toEqual([]);
    await prepare(webp(0));
    expect(drawn).toEqual(['drawn']);
  } finally {
    vi.unstubAllGlobals();
  }
});

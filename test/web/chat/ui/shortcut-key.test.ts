import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { shortcutKey } from '../../../../src/web/chat/ui/shortcut-key.ts';

const CTRL = { ctrlKey: true, metaKey: false, altKey: false, shiftKey: false };

describe('shortcutKey', () => {
  it.each([
    ['Ctrl+B', { key: 'b', code: 'KeyB' }, 'b'],
    ['⌘B', { key: 'b', code: 'KeyB', ctrlKey: false, metaKey: true }, 'b'],
    ['Ctrl+B with Caps Lock', { key: 'B', code: 'KeyB' }, 'b'],
    ['Ctrl+B in Dvorak', { key: 'b', code: 'KeyN' }, 'b'],
    ['Ctrl+/ in German', { key: '/', code: 'Digit7', shiftKey: true }, '/'],
    ['Ctrl+/ in Arabic', { key: 'ظ', code: 'Slash' }, '/'],
    ['Ctrl+Shift+I', { key: 'I', code: 'KeyI', shiftKey: true }, ''],
    ['AltGr+E in Polish', { key: 'ę', code: 'KeyE', altKey: true }, ''],
    ['B alone', { key: 'b', code: 'KeyB', ctrlKey: false }, ''],
    ['Ctrl+Enter', { key: 'Enter', code: 'Enter' }, ''],
  ])('reads %s', (_, press, expected) => {
    expect(shortcutKey({ ...CTRL, ...press })).toBe(expected);
  });

  it('uses the place of a key in every layout without Latin letters', async () => {
    const keys = fc.integer({ min: 0x100, max: 0xd7ff }).map((code) => String.fromCodePoint(code));
    await fc.assert(
      fc.property(keys, fc.stringMatching(/^[a-z]$/), (key, letter) => {
        expect(shortcutKey({ ...CTRL, key, code: `Key${letter.toUpperCase()}` })).toBe(letter);
      }),
    );
  });
});

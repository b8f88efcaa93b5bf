/* The page, the terminal, IRC and the library share these parsers of notices and of lists of fields. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { readChange, readNotice } from '../../src/client/notices.ts';
import { parseFields } from '../../src/client/rooms.ts';

describe('readNotice', () => {
  it.each([
    ['pins', '#g|17,20', { kind: 'pins', conversation: '#g', messages: [17, 20] }],
    ['reactions', 'ben|17|', { kind: 'reactions', conversation: 'ben', message: 17, reactions: [] }],
    ['profile', 'ann|away,displayName', { name: 'ann', fields: ['away', 'displayName'] }],
    ['profile', 'ann', { kind: 'profile-fields', name: 'ann' }],
    ['place', '3|12', { kind: 'queue', position: 3, seconds: 12 }],
    ['logged-out', 'password', { kind: 'logged-out', reason: 'password' }],
    ['activity', '0|9|#g|ann', { kind: 'activity', text: '0|9|#g|ann' }],
  ])('parses !%s|%s', (name, text, expected) => {
    expect(readNotice(name, text)).toMatchObject(expected);
  });

  it('parses each reaction of a message', () => {
    expect(readNotice('reactions', '#g|17|👍 3 ann,bob|🎉 1 ann')).toMatchObject({
      reactions: [
        { emoji: '👍', count: 3, by: ['ann', 'bob'] },
        { emoji: '🎉', count: 1, by: ['ann'] },
      ],
    });
  });

  it('ignores a notice of a newer node', () => {
    expect(readNotice('typing', '#g|ann')).toBe(null);
  });

  it('agrees with readChange on every change but a profile', async () => {
    const names = 'reactions pins activity-marks read received gap rules changed online offline'.split(' ');
    await fc.assert(
      fc.property(fc.constantFrom(...names), fc.array(fc.string()), (name, fields) => {
        const change = readChange(name, fields.join('|'));
        expect(change).not.toBe(null);
        expect(readNotice(name, fields.join('|'))).toEqual(change);
      }),
    );
  });

  it('leaves the change that programs get for a profile without its fields', () => {
    expect(readChange('profile', 'ann|away')).toEqual({ kind: 'profile', name: 'ann' });
  });
});

it('parseFields keeps an equals sign inside a value', () => {
  expect([...parseFields('mail=a=b@example.com;bot;code=eA==')]).toEqual([
    ['mail', 'a=b@example.com'],
    ['bot', ''],
    ['code', 'eA=='],
  ]);
});

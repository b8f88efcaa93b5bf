import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { tintOf } from '../../../../src/web/chat/ui/elements.tsx';

/** The pairs of a light and a dark colour that a style sheet gives to a variable. */
function coloursOf(variable: string, file: string): readonly (readonly string[])[] {
  const sheet = readFileSync(join(import.meta.dirname, '../../../../src/web', file), 'utf8');
  const lines = sheet.split('\n').filter((line) => line.trim().startsWith(`${variable}:`));
  return lines.map((line) => line.match(/#\w{6}/g) ?? []);
}

/** The relative luminance of a colour, as WCAG defines it. */
function luminance(colour: string): number {
  const [red = 0, green = 0, blue = 0] = Array.from(Buffer.from(colour.slice(1), 'hex'), (byte) => {
    const value = byte / 255;
    return value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4;
  });
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

function contrast(one = '', other = ''): number {
  const [a, b] = [luminance(one) + 0.05, luminance(other) + 0.05];
  return Math.max(a / b, b / a);
}

const TINTS = coloursOf('--tint', 'chat/ui/avatar.css');

it('names are spread over all colours of avatars, and get no other', () => {
  const used = new Set(Array.from({ length: 500 }, (_, index) => tintOf(`user${index}`)));
  expect(used).toEqual(new Set(TINTS.keys()));
});

// A tint is the background of an avatar's letters, and the colour of a quote's author.
it.each(['--on-accent', '--surface', '--page'])('every tint has a contrast of 4.5 with %s', (variable) => {
  const [[light, dark] = []] = coloursOf(variable, 'shared/theme.css');
  const isWeak = ([onLight, onDark]: readonly string[]): boolean =>
    !(contrast(onLight, light) >= 4.5 && contrast(onDark, dark) >= 4.5);
  expect(TINTS.filter(isWeak)).toEqual([]);
});

/* WCAG 2.2 (1.4.11) asks for a contrast of 3:1 between the border of a text field and what is next to it. */

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';

const theme = readFileSync(new URL('../../src/web/shared/theme.css', import.meta.url), 'utf8');

/** Returns the relative luminance of a color of the theme, as WCAG defines it. */
function luminanceOf(variable: string, scheme: string): number {
  const declaration = theme.split('\n').find((line) => line.startsWith(`  ${variable}:`)) ?? '';
  const hex = declaration.split(`var(--${scheme}, #`)[1] ?? '';
  const [red = NaN, green = NaN, blue = NaN] = [0, 2, 4].map((at) => {
    const value = Number.parseInt(hex.slice(at, at + 2), 16) / 255;
    return value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4;
  });
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

describe.each(['light', 'dark'])('the border of text fields in the %s theme', (scheme) => {
  it.each(['--page', '--surface', '--raised', '--sunken'])('has a contrast of 3:1 with %s', (background) => {
    const both = ['--field-line', background].map((variable) => luminanceOf(variable, scheme) + 0.05);
    expect(Math.max(...both) / Math.min(...both)).toBeGreaterThanOrEqual(3);
  });
});

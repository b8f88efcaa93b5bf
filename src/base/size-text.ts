/* Formats sizes in decimal units. Imports store these texts, so they must not depend on `Intl`. */

const UNITS = ['bytes', 'kB', 'MB', 'GB'] as const;

interface ScaledSize {
  readonly value: number;
  /** The unit as a power of 1,000: 0 for bytes, up to 3 for gigabytes. */
  readonly power: number;
  readonly decimals: number;
}

/** Chooses the unit and the decimals that show a size with at most three digits. */
export function scaleSize(bytes: number): ScaledSize {
  let value = bytes;
  let power = 0;
  // From 999.5 on, the value would be rounded to 1000.
  while (value >= 999.5 && power < UNITS.length - 1) {
    value /= 1_000;
    power += 1;
  }

  // Only MB and GB get a decimal, and only while the value rounds to less than 100.
  return { value, power, decimals: power < 2 || value >= 99.5 ? 0 : 1 };
}

/** Formats a size, such as `812 bytes`, `81 kB` or `3.4 MB`. */
export function formatSize(bytes: number): string {
  const { value, power, decimals } = scaleSize(bytes);
  return bytes === 1 ? '1 byte' : `${value.toFixed(decimals)} ${UNITS[power]}`;
}

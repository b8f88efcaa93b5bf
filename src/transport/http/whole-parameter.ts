import { z } from 'zod';
import { parseWhole } from '../../base/whole-number.ts';

/** The schema of a whole number in a path, a query string or a form. It also accepts a JSON number. */
export function wholeParameter(min = 0, max = Number.MAX_SAFE_INTEGER): z.ZodType<number> {
  const error = `must be a whole number from ${min} to ${max}`;
  return z
    .union([z.string(), z.number()], { error })
    .transform((value) => parseWhole(String(value), { min, max, notation: 'any' }))
    .pipe(z.number({ error }));
}

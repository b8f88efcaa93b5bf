import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const STEP = /^\d+\. `([\w/.-]+\.tsx?)` `(#?\w+)`:/gm;

/** Whether the name is declared there, and not only used. */
const declares = (source: string, name: string): boolean =>
  new RegExp(`(?:^ +(?:async |readonly )?|(?:function\\*?|class|const) )${name}(?:\\(|<| |:)`, 'm').test(
    source,
  );

it('the files and functions that docs/design.md tells a reader to open are there', () => {
  const steps = [...readFileSync(join(ROOT, 'docs/design.md'), 'utf8').matchAll(STEP)];
  expect(steps.length).toBeGreaterThan(25);
  const wrong = steps
    .filter(([, file = '', name = '']) => !declares(readFileSync(join(ROOT, 'src', file), 'utf8'), name))
    .map(([step]) => step);
  expect(wrong).toEqual([]);
});

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
/**
 * A numbered step of a reading path in docs/architecture.md. It captures a source file and a name in that
 * file.
 */
const STEP = /^\d+\. `([\w/.-]+\.tsx?)` `(#?\w+)`:/gm;

/** Whether the source declares the name, rather than only using it. */
const declares = (source: string, name: string): boolean =>
  new RegExp(`(?:^ +(?:async |readonly )?|(?:function\\*?|class|const) )${name}(?:\\(|<| |:)`, 'm').test(
    source,
  );

it('every file and function in the reading paths of docs/architecture.md exists', () => {
  const steps = [...readFileSync(join(ROOT, 'docs/architecture.md'), 'utf8').matchAll(STEP)];
  expect(steps.length).toBeGreaterThan(25);
  const wrong = steps
    .filter(([, file = '', name = '']) => !declares(readFileSync(join(ROOT, 'src', file), 'utf8'), name))
    .map(([step]) => step);
  expect(wrong).toEqual([]);
});

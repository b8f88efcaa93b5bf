import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const ARCHITECTURE = readFileSync(join(ROOT, 'docs/architecture.md'), 'utf8');

/**
 * A numbered step of a reading path in docs/architecture.md. It captures a source file and a name in that
 * file.
 */
const STEP = /^\d+\. \[`([\w/.-]+\.tsx?)`\]\(\S+\) `(#?\w+)`:/gm;

/** Whether the source declares the name, rather than only using it. */
const declares = (source: string, name: string): boolean =>
  new RegExp(`(?:^ +(?:async |readonly )?|(?:function\\*?|class|const) )${name}(?:\\(|<| |:)`, 'm').test(
    source,
  );

it('every file and function in the reading paths of docs/architecture.md exists', () => {
  const steps = [...ARCHITECTURE.matchAll(STEP)];
  expect(steps.length).toBeGreaterThan(25);
  const wrong = steps
    .filter(([, file = '', name = '']) => !declares(readFileSync(join(ROOT, 'src', file), 'utf8'), name))
    .map(([step]) => step);
  expect(wrong).toEqual([]);
});

/** Inline code, and its target if it is a link. `docs.test.ts` checks that the targets exist. */
const CODE = /`([^`\n]+)`(?:\]\(([^)]+)\))?/g;

/** A route such as `/status` is not a path. */
const isPath = (code: string): boolean =>
  /^[\w.][\w./-]*$/.test(code) && /\/|\.(tsx?|js|json|css|html)$/.test(code);

it('docs/architecture.md links every path that it names to that file or folder', () => {
  const paths = [...ARCHITECTURE.matchAll(CODE)].filter(([, code = '']) => isPath(code));
  expect(paths.length).toBeGreaterThan(50);

  const unlinked = paths.filter(([, path, target = '']) => !target.endsWith(`/${path}`));
  expect(unlinked.map(([text]) => text)).toEqual([]);
});

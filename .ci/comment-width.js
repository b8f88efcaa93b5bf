// Fails if a comment extends beyond the width to which Prettier formats code. Prettier leaves comments alone.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { parseSync } from 'vite';

const FOLDERS = ['.ci', 'bench', 'bin', 'examples', 'src', 'test'];
const { printWidth } = JSON.parse(readFileSync('.prettierrc.json', 'utf8'));

/** Returns the start and end offset of each comment in a script or style sheet. */
function findComments(file, text) {
  if (!file.endsWith('.css')) return parseSync(file, text).comments;
  return [...text.matchAll(/\/\*.*?\*\//gs)].map(({ index, 0: it }) => ({
    start: index,
    end: index + it.length,
  }));
}

/** Returns the numbers of the lines on which a comment is too wide. A single word, such as a URL, may be. */
function findWideLines(file) {
  const text = readFileSync(file, 'utf8');
  return findComments(file, text).flatMap(({ start, end }) => {
    const lineStart = text.lastIndexOf('\n', start) + 1;
    const lines = text.slice(lineStart, end).split('\n');
    return lines.flatMap((line, at) => {
      if (Array.from(line).length <= printWidth || /^[\s/*]*\S+$/.test(line)) return [];
      return text.slice(0, lineStart).split('\n').length + at;
    });
  });
}

const files = FOLDERS.flatMap((folder) =>
  readdirSync(folder, { recursive: true }).map((it) => join(folder, it)),
);
for (const file of ['vitest.config.ts', ...files].filter((it) => /\.(m?js|tsx?|css)$/.test(it))) {
  for (const line of findWideLines(file)) {
    process.stderr.write(`${file}:${line}: The comment is wider than ${printWidth} columns. Wrap it.\n`);
    process.exitCode = 1;
  }
}

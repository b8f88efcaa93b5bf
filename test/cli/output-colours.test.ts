import { expect, it } from 'vitest';
import { coloursFor } from '../../src/cli/output.ts';

const terminal = { isTTY: true };

it('colours the output on a terminal', () => {
  expect(coloursFor(terminal, {})('red', 'x')).toBe('\u001b[31mx\u001b[39m');
});

it.each([
  ['a pipe', { isTTY: false }, {}],
  ['a terminal with NO_COLOR set', terminal, { NO_COLOR: '1' }],
  ['a dumb terminal', terminal, { TERM: 'dumb' }],
])('does not colour the output on %s', (_, stream, env) => {
  expect(coloursFor(stream, env)('red', 'x')).toBe('x');
});

/*
 * `conclave up` prints a link to its cluster page. The link contains a one-time token, which the page
 * exchanges for a session.
 */

import { expect, it } from 'vitest';
import { LinkTokens } from '../../../src/cli/local/node-controls.ts';

function linkTokens(): LinkTokens {
  let count = 0;
  return new LinkTokens(() => `secret-${(count += 1)}`);
}

it('redeems a token only once, for a session that stays valid', () => {
  const tokens = linkTokens();
  const token = tokens.newToken();
  const session = tokens.redeem(token) ?? '';
  expect(tokens.isSession(session)).toBe(true);
  expect(tokens.isSession(session)).toBe(true);
  expect(tokens.redeem(token)).toBeNull();
});

it('rejects a token used as a session, a session used as a token, and guessed tokens', () => {
  const tokens = linkTokens();
  const token = tokens.newToken();
  expect(tokens.isSession(token)).toBe(false);
  for (const guess of ['', 'secret-', 'secret-2', `${token} `]) expect(tokens.redeem(guess)).toBeNull();
  const session = tokens.redeem(token) ?? '';
  expect(tokens.redeem(session)).toBeNull();
});

it('drops the oldest token when there are too many', () => {
  const tokens = linkTokens();
  const [first = '', ...others] = Array.from({ length: 100 }, () => tokens.newToken());
  expect(tokens.redeem(first)).toBeNull();
  expect(tokens.redeem(others.at(-1) ?? '')).not.toBeNull();
});

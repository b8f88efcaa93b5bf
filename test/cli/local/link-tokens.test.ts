import { expect, it } from 'vitest';
import { LinkTokens } from '../../../src/cli/local/node-controls.ts';

function linkTokens(): LinkTokens {
  let made = 0;
  return new LinkTokens(() => `secret-${(made += 1)}`);
}

it('a token is good once, and opens a session that lasts', () => {
  const tokens = linkTokens();
  const token = tokens.newToken();
  const session = tokens.redeem(token) ?? '';
  expect(tokens.isSession(session)).toBe(true);
  expect(tokens.isSession(session)).toBe(true);
  expect(tokens.redeem(token)).toBeNull();
});

it('a token is no session, a session is no token, and a guess is neither', () => {
  const tokens = linkTokens();
  const token = tokens.newToken();
  expect(tokens.isSession(token)).toBe(false);
  for (const guess of ['', 'secret-', 'secret-2', `${token} `]) expect(tokens.redeem(guess)).toBeNull();
  const session = tokens.redeem(token) ?? '';
  expect(tokens.redeem(session)).toBeNull();
});

it('keeps a bounded number of both', () => {
  const tokens = linkTokens();
  const [first = '', ...others] = Array.from({ length: 100 }, () => tokens.newToken());
  expect(tokens.redeem(first)).toBeNull();
  expect(tokens.redeem(others.at(-1) ?? '')).not.toBeNull();
});

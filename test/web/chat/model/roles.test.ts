import { expect, it } from 'vitest';
import { REFUSALS } from '../../../../src/chat/text/refusals.ts';
import { readPerson } from '../../../../src/client/people.ts';
import { emptyState } from '../../../../src/web/chat/model/chat-state.ts';
import { explainRefusal } from '../../../../src/web/chat/model/roles.ts';

const state = { ...emptyState, people: new Map([['mia', readPerson('mia|admin=yes|Mia Müller')]]) };
const refusal = (reason: keyof typeof REFUSALS, value = ''): string =>
  `[${REFUSALS[reason][1].replace(/\{\w+\}/, value)}]`;

it('a refused invitation names the administrators, if there are any', () => {
  const text = refusal('invitations-by-operators');
  expect(explainRefusal(emptyState, text)).toBe('Only operators can invite people to this server.');
  expect(explainRefusal(state, text)).toBe('To invite a colleague, ask an administrator (Mia Müller).');
  expect(explainRefusal(state, refusal('too-many-invitations', '500'))).toBe(
    'This server has reached its limit of 500 invitations. An administrator (Mia Müller) can revoke some.',
  );
});

it('a password that is refused for single sign-on points to the button of the provider', () => {
  expect(explainRefusal(emptyState, refusal('sso-required', 'Example Ltd'))).toBe(
    'This account can’t sign in with a password. Choose “Sign in with Example Ltd”.',
  );
});

it.each([
  ['lost-factor', 'only an operator can reset its password'],
  ['sign-in-too-old', 'Your session has expired'],
] as const)('the refusal %s is worded for a signed-in user', (reason, text) => {
  expect(explainRefusal(emptyState, refusal(reason))).toContain(text);
});

it.each(['not-an-operator', 'banned-there', 'operators-write'] as const)(
  "the refusal %s calls a room's operators moderators",
  (reason) => {
    const sentence = explainRefusal(emptyState, refusal(reason, 'x'));
    expect(sentence).toContain('moderators');
    expect(sentence).not.toContain('operator');
  },
);

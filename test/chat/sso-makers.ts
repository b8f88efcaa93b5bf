/* Draws the operator commands for single sign-on, for `all-commands.ts`. */

type PickOne = <const Value>(...values: readonly Value[]) => Value;

/** @param isMoving whether the next setup names a new issuer. */
export const ssoMakers = (pick: PickOne, isMoving: () => boolean) => ({
  login: () => ({
    login: pick('on', 'on', 'off'),
    issuer: isMoving() ? 'https://new.example' : pick('', 'https://login.example'),
    client: 'chat',
    secret: 'secret',
    name: 'Example Ltd',
    only: 'groups=chat',
    mail: 'verified' as const,
    days: pick(1, 30),
  }),
  'renew-secret': () => ({ secret: 'renewed' }),
  'sso-signature': () => ({ check: pick('on', 'off') }),
  'sso-factor': () => ({ claim: pick('amr=mfa', 'off') }),
  'require-sso': () => ({ required: pick('on', 'off') }),
});

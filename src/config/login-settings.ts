/* The shared settings `secondFactor` and `loginDays`. */

import { z } from 'zod';
import { FACTOR_POLICIES } from '../chat/state/second-factors.ts';
import { wholeNumber } from './limits-schema.ts';

export const SecondFactorSchema = z
  .enum(FACTOR_POLICIES, { error: 'must be optional, administrators or all' })
  .default('optional')
  .describe(
    'Who must have a second factor. Those who lack one are logged out, except for app passwords and single sign-on, and their password only lets them enrol.',
  );

export const LoginDaysSchema = wholeNumber({
  scope: 'shared',
  min: 0,
  max: 365,
  description:
    'Days after its sign-in at which the login of a page, a terminal or the client library ends, unless it used an app password. With 0, logins do not end.',
}).default(0);

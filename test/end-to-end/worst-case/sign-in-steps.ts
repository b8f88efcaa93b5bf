/* Worst-case steps (see walk.ts) for second factors, and for the settings that restrict logins. */

import { SEED, STEP_MS, codeAt } from '../../support/authenticator.ts';
import { loginTicket } from './external-service-steps.ts';
import { OK, request, victim, type Attempt, type Step } from './steps.ts';

/** The actors have this password from `SECOND_FACTOR_STEPS` on. */
export const PASSWORD = 'the password of an actor';
const NEW_SEED = 'JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP';

const enrol = (): string => `enrol|${SEED}|${codeAt(Date.now())}`;
/** The enrolment has spent the present code. */
const nextCode = (seed = SEED): string => codeAt(Date.now() + STEP_MS, seed);

/** Sends the lines on a new connection. Resolves with the first refusal, or else with the last reply. */
async function sendAll({ connect }: Attempt, ...lines: readonly string[]): Promise<string> {
  const replies = await connect().send(lines);
  return replies.find((it) => !OK.test(it)) ?? replies.at(-1) ?? '';
}

/** These run late, because they end the logins of the actors. */
export const SECOND_FACTOR_STEPS: Readonly<Record<string, Step>> = {
  'a second factor for an account in all rooms': request(async (attempt) => {
    await attempt.device.send([`password||${PASSWORD}`]);

    const login = `0|${attempt.name}123|${PASSWORD}`;
    return sendAll(
      attempt,
      `${enrol()}|${login}`,
      `move-factor|${nextCode()}|${NEW_SEED}|${codeAt(Date.now(), NEW_SEED)}|${login}`,
      `unenrol|${nextCode(NEW_SEED)}|${login}`,
    );
  }, OK),
  'a reset that removes a second factor': request(async (attempt) => {
    const name = `guarded${attempt.number}`;
    const reply = await sendAll(
      attempt,
      `${enrol()}|1|${name}|${PASSWORD}`,
      `otp|${nextCode()}|0|${name}123|${PASSWORD}`,
    );
    return OK.test(reply) ? attempt.http('POST', `/people/${name}/password`, { removeFactor: true }) : reply;
  }),
};

/** These run last, because they end the logins of all users. */
export const SIGN_IN_STEPS: Readonly<Record<string, Step>> = {
  'POST /bots': request(({ http, number }) => http('POST', '/bots', { name: `robot${number}` })),
  'converting an account in all rooms to a bot': request((attempt) =>
    attempt.http('POST', '/bots', { name: victim(0, attempt), convert: true }),
  ),

  'POST /login/signature': request(({ http }) => http('POST', '/login/signature', { check: 'on' })),
  'POST /login/factor': request(async ({ http }) => {
    const reply = await http('POST', '/login/factor', { claim: 'amr=mfa,otp,hwk' });
    await http('POST', '/login/factor', { claim: 'off' });
    return reply;
  }),
  'requiring single sign-on of all accounts': request(({ http }) =>
    http('POST', '/login/required', { required: 'all' }),
  ),
  'linking an account in all rooms by its password': request(async (attempt) => {
    const { http, name } = attempt;
    const ticket = await loginTicket(attempt, `${name}@example.com`);
    const reply = await sendAll(attempt, `link|${ticket}|${name}123|${PASSWORD}`);

    await http('POST', '/login/unlink', { name });
    return reply;
  }, OK),

  'setting loginDays': request(({ http, number }) => http('POST', '/settings', { loginDays: 1 + number })),
  'requiring a second factor of all accounts': request(async ({ http }) => {
    await http('POST', '/settings', { secondFactor: 'optional' });
    return http('POST', '/settings', { secondFactor: 'all' });
  }),
};

/*
 * Worst-case steps (see walk.ts) for administrators, and for the operator's routes that concern them.
 */

import { botOf } from '../../../src/chat/state/settings-and-hooks.ts';
import { OK, randomCode, request, victim, type Attempt, type Step } from './steps.ts';
import { hookName } from './token-api-steps.ts';
import { person, times } from './worst-chat.ts';

const PASSWORD = 'the password of an administrator';
/** The actors have no password, so they cannot be administrators. */
const administrator = ({ round }: Attempt): string => `chief${round}`;

/** A step that sends lines as an administrator. Only the reply to the last one counts. */
const asAdministrator = (lines: (attempt: Attempt) => readonly string[]): Step => ({
  async run(attempt) {
    const replies = await attempt
      .connect()
      .send([`0|${administrator(attempt)}123|${PASSWORD}`, ...lines(attempt)]);
    return replies.slice(-1);
  },
  expects: OK,
});

/** Extends a step, so that the owner of #big is banned while it runs. */
const withoutOwner = ({ run, expects }: Step): Step => ({
  async run(attempt) {
    await attempt.http('POST', `/people/${person(0)}/ban`, {});
    const replies = await run(attempt);
    await attempt.http('POST', `/people/${person(0)}/unban`, {});
    await attempt.http('POST', '/rooms/big/owner', { name: person(0) });
    return replies;
  },
  expects,
});

/** These run once email is on, before another step uses up the password links that an address may request. */
export const FIRST_ADMINISTRATION_STEPS: Readonly<Record<string, Step>> = {
  'POST /people/:name/admin': request(async (attempt) => {
    await attempt.connect().send([`1|${administrator(attempt)}|${PASSWORD}`]);
    return attempt.http('POST', `/people/${administrator(attempt)}/admin`, {});
  }),
  "an administrator's password link": {
    async run(attempt) {
      const name = `locked${attempt.round}`;
      await attempt.connect().send([`1|${name}|a password to forget`]);
      await attempt.http('POST', `/people/${name}/address`, { mail: `${name}@example.com` });
      return asAdministrator(() => [`admin|password-link|${name}`]).run(attempt);
    },
    expects: OK,
  },
};

/** In the order in which they run. They need single sign-on (`EXTERNAL_SERVICE_STEPS`). */
export const ADMINISTRATION_STEPS: Readonly<Record<string, Step>> = {
  administration: withoutOwner(
    asAdministrator(() =>
      ['', '|invitations', '|webhooks', '|rooms', '|audit', '|members|#big'].map(
        (it) => `administration${it}`,
      ),
    ),
  ),
  administer: asAdministrator((attempt) => [
    `admin|ban|${victim(2, attempt)}|${'é'.repeat(200)}`,
    `admin|unban|${victim(2, attempt)}`,
  ]),
  "an administrator's invitations": asAdministrator(() =>
    times(20, () => `admin|invite|${randomCode().replaceAll(/[-_]/g, 'x')}|${'é'.repeat(200)}`),
  ),
  "an administrator's choice of an owner": withoutOwner(
    asAdministrator(() => [`admin|owner|#big|${person(1)}`]),
  ),
  "deleting a webhook's first room": asAdministrator((attempt) => [`admin|unhook|#big|${hookName(attempt)}`]),
  'deleting the bot of a webhook with the most rooms': request((attempt) =>
    attempt.http('DELETE', `/people/${botOf(hookName(attempt))}`),
  ),
  'POST /rooms/:room/owner': request(({ http, number }) =>
    http('POST', '/rooms/big/owner', { name: person(1 + number) }),
  ),
  'GET /login/unlinked': request(({ http }) => http('GET', '/login/unlinked')),
  'POST /login/required': request(({ http }) => http('POST', '/login/required', { required: 'on' })),
  'DELETE /people/:name/admin': request((it) => it.http('DELETE', `/people/${administrator(it)}/admin`)),
};

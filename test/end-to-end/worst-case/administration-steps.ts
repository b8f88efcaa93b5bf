/*
 * Worst-case steps (see walk.ts) for administrators, and for the operator's routes that concern them.
 */

import { botOf } from '../../../src/chat/state/settings-and-hooks.ts';
import { MAX_INVITEES } from '../../../src/chat/text/mail-addresses.ts';
import { mailTo } from './external-service-steps.ts';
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

/** The most addresses that one list can have. Together they nearly fill a line of the protocol. */
const longestList = (prefix: string, { number }: Attempt): readonly string[] =>
  times(MAX_INVITEES, (at) => `${`${prefix}${number}x${at}`.padEnd(64, 'a')}@example.com`);

async function inviteTeam(attempt: Attempt): Promise<readonly string[]> {
  const addresses = longestList('colleague', attempt);
  const seed = randomCode().replaceAll(/[-_]/g, 'x');
  const replies = await attempt
    .connect()
    .lines(`0|${administrator(attempt)}123|${PASSWORD}`, `admin|invite-team|${seed}|${addresses.join()}`);

  // Sending the emails is part of the work. A rate limit may leave some addresses without one.
  const reply = replies.join('\n');
  const emailed = addresses.filter((address) => reply.includes(`${address}|emailed|`));
  await Promise.all(emailed.map((address) => mailTo(attempt, address)));

  // The next attempt's list would not fit beside these invitations.
  const [, first] = /valid for 7 days: (\d+)-/.exec(reply) ?? [];
  if (first !== undefined)
    for (const number of times(MAX_INVITEES, (at) => Number(first) + at))
      await attempt.http('DELETE', `/invitations/${number}`);
  return replies;
}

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
      ['', '|invitations', '|webhooks', '|rooms', '|audit', '|limits', '|members|#big'].map(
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
  "an administrator's list of addresses": { run: inviteTeam, expects: /valid for 7 days: \d+-/ },
  'POST /invitations/each': request((attempt) =>
    attempt.http('POST', '/invitations/each', {
      to: longestList('staff', attempt).join(),
      note: 'é'.repeat(200),
    }),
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
  'GET /login/missing-factors': request(({ http }) => http('GET', '/login/missing-factors')),
  'GET /password-links': request(({ http }) => http('GET', '/password-links?max=1000')),
  'POST /password-links': request(({ http }) =>
    http('POST', '/password-links', { names: Array.from({ length: 100 }, (_, at) => person(1 + at)) }),
  ),
  'GET /set-up': request(({ http }) => http('GET', '/set-up')),
  'GET /login/unlinked': request(({ http }) => http('GET', '/login/unlinked')),
  'GET /webhooks/refusals': request(({ http }) => http('GET', '/webhooks/refusals')),
  'GET /login/expired': request(({ http }) => http('GET', '/login/expired')),
  'POST /login/required': request(({ http }) => http('POST', '/login/required', { required: 'on' })),
  'POST /login/unlink': request((it) => it.http('POST', '/login/unlink', { name: victim(0, it) })),
  'unlinking all accounts': request(({ http }) => http('POST', '/login/unlink', { all: true })),
  'DELETE /people/:name/admin': request((it) => it.http('DELETE', `/people/${administrator(it)}/admin`)),
};

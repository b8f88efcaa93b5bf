/*
 * Worst-case steps (see walk.ts) for a chat that refuses at its limits, and for the commands that free its
 * space.
 */

import { until } from '../../support/until.ts';
import { MANY, OK, accountCommand, anonymously, request, type Attempt, type Step } from './steps.ts';
import { DIARIES, DIARISTS, SPAMMERS, STORED_MESSAGES, diaryOf, person, times } from './worst-chat.ts';

/** The most users whose part of a limit's last eighth is recorded separately (`src/chat/state/space.ts`). */
const PAYERS = 5_000;

const setLimits = (limits: object): Step => request(({ http }) => http('POST', '/limits', limits));

const purge = (accountName: (attempt: Attempt) => string): Step => ({
  ...request((attempt) => attempt.http('POST', `/people/${accountName(attempt)}/purge`, {})),
  isPaced: true,
});

/** Lets the most users write in the last eighth of a limit. Raising it then ends all their charges. */
async function chargeAndSettle({ http, connect }: Attempt): Promise<readonly string[]> {
  // The refusal of a limit that is too low has the present usage.
  const refusal = await http('POST', '/limits', { storedMessages: 1_000 });
  const used = Math.max(...(refusal.replaceAll(',', '').match(/\d+/g) ?? []).map(Number));
  const lowered = await http('POST', '/limits', { storedMessages: used + 2 * PAYERS });
  if (!lowered.startsWith('200 ')) return [refusal, lowered];

  const connection = connect();
  for (let first = 0; first < PAYERS; first += MANY) {
    const names = times(MANY, (at) => person(14_000 + first + at));
    const replies = await connection.send(names.flatMap((name) => [`0|${name}123`, `3|${name}|a note`]));
    const refusals = replies.filter((reply) => !OK.test(reply));
    if (refusals.length > 0) return refusals;
  }

  return [await http('POST', '/limits', { storedMessages: STORED_MESSAGES })];
}

/** Deletes a diarist, and waits until the account has left its last room, whose name is then reserved. */
async function deleteDiarist({ http, device, round }: Attempt): Promise<string> {
  const name = DIARISTS[round]!;
  const reply = await http('DELETE', `/people/${name}`);
  await until(`${name} has left all rooms`, async () => {
    const [refusal = ''] = await device.send([`create|${diaryOf(name, DIARIES - 1)}|invited`]);
    return refusal.includes('stays reserved');
  });
  return reply;
}

/** In the order in which they run. They need the whole history, so they run before any limit is lowered. */
export const FULL_CHAT_STEPS: Readonly<Record<string, Step>> = {
  'switching to whenFull=refuse': setLimits({ whenFull: 'refuse' }),
  'the most users writing in a nearly full chat': { run: chargeAndSettle, expects: /^200 /, isPaced: true },

  'leaving rooms as their only author': anonymously(
    1,
    (_, { round }) => [
      `0|${DIARISTS[round]}123`,
      ...times(DIARIES / 3, (at) => `leave|${diaryOf(DIARISTS[round]!, at)}`),
    ],
    /left/,
  ),
  'deleting the only author of many rooms': { ...request(deleteDiarist), isPaced: true },
  'listing abandoned rooms': request(({ http }) => http('GET', '/rooms?abandoned=true')),
  'POST /abandoned-rooms/:number/restore': request(({ http, abandoned, round, name }) =>
    http('POST', `/abandoned-rooms/${abandoned[2 * round]}/restore`, { name, as: `restored-by-${name}` }),
  ),
  'DELETE /abandoned-rooms/:number': request(({ http, abandoned, round }) =>
    http('DELETE', `/abandoned-rooms/${abandoned[2 * round + 1]}`),
  ),

  'POST /people/:name/purge': { ...accountCommand('purge', 0)[1], isPaced: true },
  'purging reactions, replies and webhooks': purge(({ round }) => person(50 + round)),
  'purging rooms with the most invitations': purge(({ round }) => SPAMMERS[round]!),

  'counting what whenFull=delete-oldest would delete': setLimits({ whenFull: 'delete-oldest', dryRun: true }),
  'switching to whenFull=delete-oldest': setLimits({ whenFull: 'delete-oldest' }),
};

/*
 * Worst-case steps (see walk.ts) that delete accounts, mailboxes and old messages. The chat splits such work
 * into short commands.
 */

import { until } from '../../support/until.ts';
import { accountCommand, anonymously, request, victim, type Attempt, type Step } from './steps.ts';
import { LONERS, person } from './worst-chat.ts';

/** A day after all prepared messages, and before those that the steps send. */
const DAY = '2020-01-01';

/** These need the whole history, so they run before any limit is lowered. */
export const COUNT_BY_DATE_STEPS: Readonly<Record<string, Step>> = {
  'POST /messages/count': request(({ http }) => http('POST', '/messages/count', { before: DAY })),
  'POST /people/:name/dry-run': accountCommand('dry-run', 3, { command: 'purge' })[1],
};

/**
 * Extends a step that deletes an account, so that it also measures the turns in which the account leaves its
 * rooms. #big is the last of them.
 */
const deleting = (accountName: (attempt: Attempt) => string, { run, expects }: Step): Step => ({
  async run(attempt) {
    const answers = await run(attempt);
    const name = accountName(attempt);
    await until(`${name} has left #big`, async () =>
      (await attempt.device.lines('history|#big|before|99999999|5')).some(
        (line) => line.includes(`|${name}|`) && line.includes('|left|'),
      ),
    );
    return answers;
  },
  expects,
  isPaced: true,
});

const selfDeleted = (attempt: Attempt): string => victim(1, attempt);
/** Returns a different account in each attempt. Every three attempts use up one group of victims. */
const deletedByOperator = (attempt: Attempt): string =>
  victim([4, 3, 2][Math.floor(attempt.number / 3)]!, attempt);

/** These run late, because other steps need the victims. */
export const DELETION_STEPS: Readonly<Record<string, Step>> = Object.fromEntries([
  accountCommand('clear', 2, { mail: 'sent' }),
  ['clearing a full mailbox', accountCommand('clear', 2, { mail: 'kept' })[1]],
  ['delete the last member', anonymously(1, (_, { round }) => `5|${LONERS[round]}123`)],
  [
    'delete',
    deleting(
      selfDeleted,
      anonymously(1, (_, attempt) => `5|${selfDeleted(attempt)}123`),
    ),
  ],
  [
    'DELETE /people/:name',
    deleting(
      deletedByOperator,
      request((attempt) => attempt.http('DELETE', `/people/${deletedByOperator(attempt)}`)),
    ),
  ],
]);

/** This runs after them, because it deletes all prepared messages. */
export const DELETION_BY_DATE_STEPS: Readonly<Record<string, Step>> = {
  'POST /messages/delete': {
    async run({ http, device }) {
      const hasOldMessage = async (): Promise<boolean> =>
        (await device.lines(`history|${person(2_999)}`)).some((line) => line.endsWith('hello'));
      if (!(await hasOldMessage())) return ['The prepared messages are gone already.'];
      const reply = await http('POST', '/messages/delete', { before: DAY });
      await until('the old message is deleted', async () => !(await hasOldMessage()));
      return [reply];
    },
    expects: /^200 /,
    isPaced: true,
  },
};

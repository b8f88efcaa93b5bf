/*
 * Worst-case steps (see walk.ts) for the commands and routes of rules version 6, and for the
 * deletions that it splits into short commands.
 */

import { until } from '../../support/until.ts';
import { picture } from '../../web/media-bytes.ts';
import {
  FEW,
  IMPORTED_LINE,
  MANY,
  OK,
  randomCode,
  asDevice,
  accountCommand,
  request,
  anonymously,
  upload,
  victim,
  type Attempt,
  type Step,
} from './steps.ts';
import { LONERS, longText, times } from './worst-chat.ts';

const TIME_ZONES = Intl.supportedValuesOf('timeZone');
const IMPORTED_MEMBERS = 1_900;

const files = (target: (attempt: Attempt) => string): Step => ({
  async run(attempt) {
    const ids: string[] = [];
    while (ids.length < 10) ids.push(await upload(attempt, randomCode()));
    return attempt.device.send([`files|${target(attempt)}|${ids.join()}|${longText(1).slice(0, 7_000)}`]);
  },
  expects: OK,
});

async function setPicture(attempt: Attempt): Promise<readonly string[]> {
  const id = await upload(attempt, picture());
  const answers = await attempt.device.send(times(MANY, () => `picture|${id}`));
  await Promise.all(times(MANY, () => attempt.get(`/files/${id}/picture`)));
  return answers;
}

/** Imports a batch into the attempt's own room. Its lines are comments with reactions. */
const importBatch = ({ http, number }: Attempt, lines: number, more: object): Promise<string> =>
  http('POST', '/import', {
    origin: `slack U${number}`,
    beginning: { kind: 'room', name: `#updated${number}`, topic: '', aside: '' },
    authors: [{ account: 1, name: 'ann' }],
    lines: times(lines, (at) => ({
      ...IMPORTED_LINE,
      text: longText(at).slice(0, 300),
      reactions: [{ emoji: '👍', by: times(50, () => 0) }],
    })),
    comments: times(lines, (at) => at),
    opening: null,
    ...more,
  });

/** Creates that room, unless it exists. Its last line has the time 1. */
const importRoom = (attempt: Attempt): Promise<string> =>
  importBatch(attempt, 1, {
    after: 0,
    displayName: `Überholt ${attempt.number}`,
    opening: {
      members: times(IMPORTED_MEMBERS, (at) => ({ account: at + 100, rank: 'operator' })),
      entry: 'open',
      shows: 'all',
      writes: 'all',
      topics: 'all',
    },
  });

/** In the order in which they run. */
export const VERSION_6_STEPS: Readonly<Record<string, Step>> = {
  'POST /settings': request(({ http, number }) =>
    http('POST', '/settings', { invitationsPerUser: 99 - number }),
  ),
  preview: asDevice(FEW, () => ['preview|search|nowhere', 'preview|history|#big|before|99999999|100']),
  comment: asDevice(MANY, (at, { reactedTo }) => `comment|${reactedTo[at]}|${longText(at)}`),
  files: files(() => '#big'),
  'files in a thread': files(({ thread }) => `comment=${thread}`),
  'activity-read': asDevice(MANY, (at, { thread, number }) => [
    `activity-read|${thread + 4_500 + at}|only`,
    `activity-read|${thread + MANY * number + at}`,
  ]),
  mute: asDevice(MANY, (at, { thread }) => [`mute|${thread + at}|yes`, `mute|${thread + 4_000 + at}|no`]),
  picture: { run: setPicture, expects: OK },
  invitation: asDevice(MANY / 4, () => `invitation|${randomCode().replaceAll(/[-_]/g, 'x')}`),
  'the end of a status': asDevice(MANY, (at) => `profile|until|${2_100 + at}-01-01`),
  // Each time zone needs a formatter of its own.
  'quiet hours': asDevice(
    MANY,
    (at, { number }) => `profile|hours|22:00-07:00 ${TIME_ZONES[(number * MANY + at) % TIME_ZONES.length]}`,
  ),
  'display names': asDevice(MANY, (at, { name }) => [
    `room|#big|display|${'é'.repeat(60)}${at}`,
    `create|#${'é'.repeat(50)}${name}`,
    `leave|#${'é'.repeat(50)}${name}`,
  ]),
  'lines with flags': anonymously(1, (_, { name }) => [
    'flags|on',
    `0|${name}123`,
    'history|#big|before|99999999|100',
    'activity',
    'threads',
  ]),
  'importing late lines': request(async (attempt) => {
    await importRoom(attempt);
    return importBatch(attempt, 500, { after: 1, isLate: true });
  }),
  'POST /import/revoke': request(async (attempt) => {
    await importRoom(attempt);
    const members = times(100, (at) => ({ account: at + 100, rank: at % 2 === 0 ? 'none' : 'member' }));
    return attempt.http('POST', '/import/revoke', {
      origin: `slack U${attempt.number}`,
      members,
      closes: true,
      archives: true,
    });
  }),
  'the first page of an export': accountCommand('export', 2)[1],
  'DELETE /people/:name/picture': request((attempt) =>
    attempt.http('DELETE', `/people/${victim(attempt.number % 5, attempt)}/picture`),
  ),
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
/** Returns a different account in each attempt. */
const deletedByOperator = (attempt: Attempt): string =>
  victim([4, 3, 2][Math.floor(attempt.number / 3)]!, attempt);

/** These run last, because other steps need the victims. */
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

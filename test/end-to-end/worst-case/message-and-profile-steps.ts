/* Worst-case steps (see walk.ts) for previews, comments, files, Activity, profiles and display names. */

import { markLimit } from '../../../src/chat/text/entry-marks.ts';
import { MAX_FOLLOWED } from '../../../src/chat/text/unread.ts';
import { ACCOUNTS_PER_CHECK } from '../../../src/transport/pipe/visible-pauses.ts';
import { picture } from '../../web/media-bytes.ts';
import {
  FEW,
  MANY,
  OK,
  randomCode,
  asDevice,
  request,
  anonymously,
  upload,
  type Attempt,
  type Step,
} from './steps.ts';
import { longText, person, times } from './worst-chat.ts';

const TIME_ZONES = Intl.supportedValuesOf('timeZone');
/** More threads than an account can follow. */
const FOLLOWS = MAX_FOLLOWED + MANY;
/** More marks than each list of an account can hold. */
const MARKS = markLimit.perList + MANY;

/** A step that sends ten files and a long caption as one message. */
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

/** In the order in which they run. */
export const MESSAGE_AND_PROFILE_STEPS: Readonly<Record<string, Step>> = {
  'POST /settings': request(({ http, number }) =>
    http('POST', '/settings', { invitationsPerUser: 99 - number }),
  ),
  preview: asDevice(FEW, () => ['preview|search|nowhere', 'preview|history|#big|before|99999999|100']),
  comment: asDevice(MANY, (at, { reactedTo }) => `comment|${reactedTo[at]}|${longText(at)}`),
  'crossed posts': asDevice(MANY, (at, { thread, reactedTo }) =>
    ['3|#big', `reply|${reactedTo[at]}`, `comment|${reactedTo[at]}`].map(
      (it) => `seen|${thread + at}|${it}|${longText(at)}`,
    ),
  ),
  'unread counts behind crossed posts': asDevice(1, () => ['chats', 'activity', 'threads']),
  files: files(() => '#big'),
  'files in a thread': files(({ thread }) => `comment=${thread}`),
  'activity-read': asDevice(MANY, (at, { thread, number }) => [
    `activity-read|${thread + 4_500 + at}|only`,
    `activity-read|${thread + MANY * number + at}`,
  ]),
  mute: asDevice(MANY, (at, { thread }) => [`mute|${thread + at}|yes`, `mute|${thread + 4_000 + at}|no`]),
  // The 3,000 files after the thread's replies can each start a thread.
  follow: asDevice(
    FOLLOWS,
    (at, { thread, number }) => `follow|${thread + 5_001 + FOLLOWS * number + at}|yes`,
    /instead of your oldest/,
  ),
  'thread-read': asDevice(MARKS, (at, { thread, number }) => [
    `thread-read|${thread + 5_001 + MARKS * number + at}|99999999`,
    `activity-read|${thread + 3_000 + at}|only`,
  ]),
  'Activity with the most followed threads and marks': asDevice(FEW, () => [
    'activity',
    'activity-unread',
    'threads',
    'chats',
  ]),
  picture: { run: setPicture, expects: OK },
  invitation: asDevice(MANY / 4, () => `invitation|${randomCode().replaceAll(/[-_]/g, 'x')}`),
  'the end of a status': asDevice(MANY, (at) => `profile|until|${2_100 + at}-01-01`),
  // Each time zone needs a formatter of its own.
  'quiet hours': asDevice(
    MANY,
    (at, { number }) => `profile|hours|22:00-07:00 ${TIME_ZONES[(number * MANY + at) % TIME_ZONES.length]}`,
  ),
  // All who watch presence learn of each pause. From here on, the node also checks these users every minute.
  'pauses of many users': anonymously(ACCOUNTS_PER_CHECK, (at, { number }) => [
    `0|${person(12_000 + ACCOUNTS_PER_CHECK * number + at)}123`,
    `profile|hours|00:00-23:59 ${TIME_ZONES[at % TIME_ZONES.length]}`,
  ]),
  'display names': asDevice(MANY, (at, { name }) => [
    `room|#big|display|${'é'.repeat(60)}${at}`,
    `create|#${'é'.repeat(50)}${name}`,
    `leave|#${'é'.repeat(50)}${name}`,
  ]),
  'lines with flags': anonymously(1, (_, { name }) => [
    'flags|on',
    `expect|${name}123`,
    `0|${name}123`,
    'history|#big|before|99999999|100',
    'activity',
    'threads',
  ]),
};

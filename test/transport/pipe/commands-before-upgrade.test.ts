/*
 * Until a cluster is upgraded to rules version 5, new commands and arguments must get the replies that
 * release 0.4 gave.
 *
 * The rules are the versioned code that executes commands. `RULES` lists all versions, and a chat runs the
 * last one that it is given.
 */

import { describe, expect, it } from 'vitest';
import { RULES, type Rules } from '../../../src/chat/versions.ts';
import { PipeHarness } from './pipe-harness.ts';

/** The rules of release 0.4.x. */
const VERSION_4_RULES = RULES.slice(0, 4);

const ROOM_USAGE = 'room changes name, entry or shows, as in room|#room|name|#new, room|#room|entry|invited';
const RANK_USAGE = 'a rank is operator, member, banned or none, as in rank|#room|name|operator';

const PROFILE_USAGE =
  'profile takes name, status, away or bot, as in profile|name|Anna Müller; profile|name| clears it';

/** Each row is a request, and the usage error that release 0.4.0 replies with. */
const OLD_REPLIES: readonly (readonly [line: string, reply: string])[] = [
  ['room|#den|writes|nobody', ROOM_USAGE],
  ['room|#den|writes|anything', ROOM_USAGE],
  ['room|#den|topics|all', ROOM_USAGE],
  ['room|#den|colour|red', ROOM_USAGE],
  ['rank|#den|ann|speaker', RANK_USAGE],
  ['rank|#den|ann|king', RANK_USAGE],
  ['profile|quiet|2026-12-21T18:00Z', PROFILE_USAGE],
  ['profile|quiet|soon', PROFILE_USAGE],
];

const replyTo = (line: string, rules: readonly Rules[]): string => {
  const chat = new PipeHarness({}, {}, rules);
  const ann = chat.createUser('ann');
  ann.send('create|#den');
  return ann.send(line).join('\n');
};

describe('commands and arguments added in rules version 5', () => {
  it.each(OLD_REPLIES)('rejects %s with the old usage error in version 4', (line, oldReply) => {
    expect(replyTo(line, VERSION_4_RULES)).toBe(
      `Please give a valid input as instructed in the documentation: ${oldReply}`,
    );
  });

  it.each(['star|#den|yes', 'star', 'unread|1', 'unread', 'talk|ann,ben', 'answer|1|x'])(
    'rejects %s as an unknown command in version 4 only',
    (line) => {
      expect(replyTo(line, VERSION_4_RULES)).toContain(
        `"${line.split('|')[0]}" is no command: type help to see the commands`,
      );
      expect(replyTo(line, RULES)).not.toContain('is no command');
    },
  );

  it('accepts the extra argument of read in both versions', () => {
    for (const rules of [VERSION_4_RULES, RULES])
      expect(replyTo('read|#den|1|seen', rules)).toBe('[you have read #den up to message 1]');
  });

  it('treats a quiet time before 1970 as already over', () => {
    expect(replyTo('profile|quiet|1960-01-01', RULES)).toBe(
      '[you are notified of nothing until 1970-01-01T00:00:00.001Z]',
    );
  });

  it.each(OLD_REPLIES)(
    'no longer gives the old usage error for %s in the current version',
    (line, oldReply) => {
      expect(replyTo(line, RULES)).not.toContain(oldReply);
    },
  );
});

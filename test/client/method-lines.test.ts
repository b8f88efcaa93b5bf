/*
 * Checks the protocol lines that the client's methods send, and that a node can parse them. `talk` opens a
 * group conversation, and Activity is the user's feed of mentions and replies.
 */

import { expect, it } from 'vitest';
import { parseLine } from '../../src/chat/protocol/requests.ts';
import { messageMethods } from '../../src/client/messages.ts';
import { readChange } from '../../src/client/notices.ts';
import { peopleMethods } from '../../src/client/people.ts';
import { roomMethods } from '../../src/client/room-methods.ts';

/** A fake command sender that records each line. Every reply succeeds, and has a room for `talk`. */
function recordingSender() {
  const lines: string[] = [];
  const recordLine = async (line: string) => {
    lines.push(line);
    return { ticket: 1, number: 1, line, code: 'ok', lines: ['room=#ann-ben-zoe~17'], text: '' };
  };
  return { lines, parts: { runCommand: recordLine, escapeField: (text: string) => text } };
}

it('sends valid lines for room settings, group conversations, read marks and stars', async () => {
  const { lines, parts } = recordingSender();
  const client = { ...roomMethods(parts), ...peopleMethods(parts, () => 'ann123') };
  await client.changeRoom('#den', { writes: 'operators', topics: 'all' });
  await client.setRank('#den', 'ben', 'speaker');
  expect(await client.talk(['ben', 'zoe'])).toBe('#ann-ben-zoe~17');
  await client.markUnread({ id: 17 });
  await client.markRead({ conversation: '#den', id: 17 }, { because: 'opened' });
  await client.star('#den');
  await client.unstar('#den');
  await client.setQuiet('2026-12-21T18:00Z');

  expect(lines).toEqual([
    'room|#den|writes|operators',
    'room|#den|topics|all',
    'rank|#den|ben|speaker',
    'talk|ben,zoe',
    'unread|17',
    'read|#den|17|seen',
    'star|#den|yes',
    'star|#den|no',
    'profile|quiet|2026-12-21T18:00Z',
  ]);
  for (const line of lines)
    expect(parseLine(line, { maxPatternLength: 100 }).request, line).not.toMatchObject({ kind: 'invalid' });
});

it('sends valid lines for comments, Activity, display names and quiet hours', async () => {
  const { lines, parts } = recordingSender();
  const client = { ...roomMethods(parts), ...messageMethods(parts), ...peopleMethods(parts, () => 'ann123') };
  await client.comment({ id: 17 }, 'yes');
  await client.muteThread(17, true);
  await client.followThread(17, false);
  await client.markActivityRead(18, { only: true });
  await client.changeRoom('#den', { name: '#buro', displayName: 'Büro' });
  await client.setStatusEnd('2026-12-21T18:00Z');
  await client.setQuietHours('22:00-07:00 UTC');

  expect(lines).toEqual([
    'comment|17|yes',
    'mute|17|yes',
    'follow|17|no',
    'activity-read|18|only',
    'room|#den|name|#buro',
    'room|#buro|display|Büro',
    'profile|until|2026-12-21T18:00Z',
    'profile|hours|22:00-07:00 UTC',
  ]);
  for (const line of lines)
    expect(parseLine(line, { maxPatternLength: 100 }).request, line).not.toMatchObject({ kind: 'invalid' });
});

it('parses the notices about the version of the chat rules and the read marks of Activity', () => {
  expect(readChange('rules', '6')).toEqual({ kind: 'rules', version: 6 });
  expect(readChange('activity-marks', '17|20,23|')).toEqual({
    kind: 'activity-marks',
    readUpTo: 17,
    opened: [20, 23],
    muted: [],
  });
});

it('rejects invalid arguments before sending anything', async () => {
  const { lines, parts } = recordingSender();
  const client = roomMethods(parts);
  await expect(client.changeRoom('#den', { writes: 'few' as never })).rejects.toThrowError('writes must be');
  await expect(client.talk([''])).rejects.toThrowError('names must be');
  // The result of `send` has this shape: an ID without a conversation.
  await expect(client.markRead({ id: 17 } as never)).rejects.toThrowError('must include its conversation');
  expect(lines).toEqual([]);
});

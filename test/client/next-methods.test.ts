import { expect, it } from 'vitest';
import { parseLine } from '../../src/chat/protocol/requests.ts';
import { messageMethods } from '../../src/client/messages.ts';
import { readChange } from '../../src/client/notices.ts';
import { peopleMethods } from '../../src/client/people.ts';
import { roomMethods } from '../../src/client/room-methods.ts';

/** Keeps the lines that the methods send. */
function carrier() {
  const lines: string[] = [];
  const done = async (line: string) => {
    lines.push(line);
    return { ticket: 1, number: 1, line, code: 'ok', lines: ['room=#ann-ben-zoe~17'], text: '' };
  };
  return { lines, parts: { runCommand: done, escapeField: (text: string) => text } };
}

it('what the next version of the rules brings has methods, whose lines nodes understand', async () => {
  const { lines, parts } = carrier();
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

it('the methods of version 6 send lines that nodes understand', async () => {
  const { lines, parts } = carrier();
  const client = { ...roomMethods(parts), ...messageMethods(parts), ...peopleMethods(parts, () => 'ann123') };
  await client.comment({ id: 17 }, 'yes');
  await client.muteThread(17, true);
  await client.markActivityRead(18, { only: true });
  await client.changeRoom('#den', { name: '#buro', displayName: 'Büro' });
  await client.setStatusEnd('2026-12-21T18:00Z');
  await client.setQuietHours('22:00-07:00 UTC');
  expect(lines).toEqual([
    'comment|17|yes',
    'mute|17|yes',
    'activity-read|18|only',
    'room|#den|name|#buro',
    'room|#buro|display|Büro',
    'profile|until|2026-12-21T18:00Z',
    'profile|hours|22:00-07:00 UTC',
  ]);
  for (const line of lines)
    expect(parseLine(line, { maxPatternLength: 100 }).request, line).not.toMatchObject({ kind: 'invalid' });
});

it('the notices of version 6 are changes', () => {
  expect(readChange('rules', '6')).toEqual({ kind: 'rules', version: 6 });
  expect(readChange('activity-marks', '17|20,23|')).toEqual({
    kind: 'activity-marks',
    readUpTo: 17,
    opened: [20, 23],
    muted: [],
  });
});

it('what it brings is refused before anything is sent, if it cannot be', async () => {
  const { lines, parts } = carrier();
  const client = roomMethods(parts);
  await expect(client.changeRoom('#den', { writes: 'few' as never })).rejects.toThrowError('writes must be');
  await expect(client.talk([''])).rejects.toThrowError('names must be');
  // What `send` gave has no conversation.
  await expect(client.markRead({ id: 17 } as never)).rejects.toThrowError('must include its conversation');
  expect(lines).toEqual([]);
});

import { expect, it } from 'vitest';
import { parseLine } from '../../src/chat/pipe/requests.ts';
import { peopleMethods } from '../../src/client/people.ts';
import { roomMethods } from '../../src/client/room-methods.ts';

/** Keeps the lines that the methods send. */
function carrier() {
  const lines: string[] = [];
  const done = async (line: string) => {
    lines.push(line);
    return { ticket: 1, number: 1, line, code: 'ok', lines: ['room=#ann-ben-zoe~17'], text: '' };
  };
  return { lines, parts: { done, written: (text: string) => text } };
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

it('what it brings is refused before anything is sent, if it cannot be', async () => {
  const { lines, parts } = carrier();
  const client = roomMethods(parts);
  await expect(client.changeRoom('#den', { writes: 'few' as never })).rejects.toThrowError('writes must be');
  await expect(client.talk([''])).rejects.toThrowError('names must be');
  // What `send` gave has no conversation.
  await expect(client.markRead({ id: 17 } as never)).rejects.toThrowError('must include its conversation');
  expect(lines).toEqual([]);
});

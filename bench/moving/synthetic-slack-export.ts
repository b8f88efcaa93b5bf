import { createWriteStream } from 'node:fs';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import yazl from 'yazl';

const PEOPLE = 53;
const ROOMS = 100;
const FIRST_MS = Date.UTC(2019, 0, 1);
const DAY_MS = 86_400_000;
const WORDS = 'The quick brown fox jumps over the lazy dog, and somebody writes about it. ';

const userId = (at: number): string => `U${`${at}`.padStart(8, '0')}`;

/**
 * Writes a synthetic Slack export, with Slack's metadata for each message, threads, reactions, links and
 * mentions. Returns the number of messages.
 */
export async function writeSlackExport(path: string, messages: number, days: number): Promise<number> {
  const zip = new yazl.ZipFile();
  const users = Array.from({ length: PEOPLE }, (_, at) => ({
    id: userId(at),
    team_id: 'T0000001',
    name: `p${at}`,
    deleted: at >= PEOPLE - 3,
    is_bot: false,
    profile: { real_name: `Person ${at}`, display_name: '', email: `p${at}@example.com` },
  }));
  const members = users.filter(({ deleted }) => !deleted).map(({ id }) => id);
  const channels = Array.from({ length: ROOMS }, (_, at) => ({
    id: `C${`${at}`.padStart(8, '0')}`,
    name: `room${at}`,
    creator: userId(0),
    is_archived: false,
    members,
    topic: { value: `Topic ${at}` },
    purpose: { value: '' },
  }));
  zip.addBuffer(Buffer.from(JSON.stringify(users)), 'users.json');
  zip.addBuffer(Buffer.from(JSON.stringify(channels)), 'channels.json');
  const perDay = Math.max(1, Math.round(messages / ROOMS / days));
  for (const [room, { name }] of channels.entries())
    for (let day = 0; day < days; day += 1) {
      const file = `${name}/${new Date(FIRST_MS + day * DAY_MS).toISOString().slice(0, 10)}.json`;
      // Generated lazily, because the whole export would not fit into memory.
      zip.addReadStreamLazy(file, (give) => give(null, Readable.from([dayOf(room, day, perDay)])));
    }
  zip.end();
  await pipeline(zip.outputStream, createWriteStream(path));
  return perDay * ROOMS * days;
}

function dayOf(room: number, day: number, perDay: number): Buffer {
  const time = (at: number): string =>
    `${(FIRST_MS + day * DAY_MS) / 1_000 + Math.floor((80_000 * at) / perDay)}.${`${at}`.padStart(6, '0')}`;
  const messages = Array.from({ length: perDay }, (_, at) => {
    const number = day * perDay + at;
    const author = (number * 7 + room) % PEOPLE;
    const more =
      number % 10 === 0 ? ' <@U00000003> see <https://example.com/a?b=1&amp;c=2|the page> :tada:' : '';
    const text = `${WORDS}${number}${more}`;
    const first = at - (at % 5);
    return {
      client_msg_id: `${room}-${number}`.padStart(32, '0'),
      type: 'message',
      text,
      user: userId(author),
      ts: time(at),
      team: 'T0000001',
      user_profile: { avatar_hash: '0a1b2c3d4e5f', real_name: `Person ${author}`, name: `p${author}` },
      blocks: [{ type: 'rich_text', elements: [{ type: 'rich_text_section', elements: [{ text }] }] }],
      ...(at % 5 < 2 && { thread_ts: time(first) }),
      ...(number % 25 === 0 && { reactions: [{ name: '+1', users: [userId(1), userId(2)], count: 2 }] }),
    };
  });
  return Buffer.from(JSON.stringify(messages));
}

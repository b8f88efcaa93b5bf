/*
 * The three years before the hero's holiday, as an export of Mattermost. Only an import can give messages old
 * dates. It also creates the rooms, and leaves everything read.
 */

import type { Stream } from '../../simulation/world/dice.ts';
import { ADMIN, HERO, MAIN_ROOMS, type Room, type Team } from './team.ts';
import { richText, sample, sentence, times } from './texts.ts';

const MINUTE_MS = 60_000;
export const DAY_MS = 24 * 60 * MINUTE_MS;
const AGE_DAYS = 1_100;
const HOLIDAY_DAYS = 14;
/** At full size, the room at index n has this many messages divided by n + 2, and 34,000 are in all rooms. */
const ROOM_MESSAGES = 7_800;
const TEAM_NAME = 'acme';

/** Returns the export's text, which has one JSON record in each line. */
export function exportOfPast(team: Team, random: Stream, size: number): string {
  const now = Date.now();
  const drawTimes = (fullCount: number): number[] =>
    times(
      Math.ceil(fullCount * size),
      () => now - random.between(HOLIDAY_DAYS * DAY_MS, AGE_DAYS * DAY_MS),
    ).sort((one, other) => one - other);

  const roomPosts = team.rooms.flatMap((room, index) =>
    drawTimes(ROOM_MESSAGES / (index + 2)).map((at) => postRecord(random, room, at)),
  );
  const privateConversations = [...team.partners.map((partner) => [partner]), ...team.groups].flatMap(
    (others) => directRecords(random, [HERO, ...others], drawTimes(random.between(5, 100))),
  );

  const records = [
    { type: 'version', version: 1 },
    { type: 'team', team: { name: TEAM_NAME, display_name: 'Acme', type: 'O' } },
    ...team.rooms.map((room) => channelRecord(random, room)),
    ...[...team.people.keys()].map((account) => userRecord(team, account)),
    ...roomPosts,
    ...privateConversations,
  ];
  return records.map((record) => JSON.stringify(record)).join('\n');
}

const channelOf = ({ name }: Room): string => name.slice(1);

function channelRecord(random: Stream, room: Room): object {
  const name = channelOf(room);
  const header = `${sentence(random, 20)} https://wiki.example.com/${name}`;
  const type = room.isPrivate ? 'P' : 'O';
  return { type: 'channel', channel: { team: TEAM_NAME, name, display_name: name, type, header } };
}

function userRecord({ rooms }: Team, username: string): object {
  const channels = rooms
    .filter(({ members }) => members.includes(username))
    .map((room) => {
      const isModerator = username === ADMIN || (username === HERO && MAIN_ROOMS.includes(room.name));
      return { name: channelOf(room), roles: isModerator ? 'channel_user channel_admin' : 'channel_user' };
    });

  const teams = [{ name: TEAM_NAME, roles: 'team_user', channels }];
  return { type: 'user', user: { username, email: `${username}@example.com`, teams } };
}

function postRecord(random: Stream, room: Room, at: number): object {
  const replies = times(random.chance(0.06) ? random.between(1, 6) : 0, (index) =>
    message(random, room.members, at + (index + 1) * MINUTE_MS),
  );
  const reactions = (random.chance(0.1) ? sample(random, room.members, 3) : []).map((user) => ({
    user,
    emoji_name: random.pick(['+1', 'tada', 'eyes']),
    create_at: at + 1,
  }));

  const post = { team: TEAM_NAME, channel: channelOf(room), ...message(random, room.members, at) };
  return { type: 'post', post: { ...post, replies, reactions } };
}

function directRecords(random: Stream, members: readonly string[], moments: readonly number[]): object[] {
  const posts = moments.map((at) => ({
    type: 'direct_post',
    direct_post: { channel_members: members, ...message(random, members, at) },
  }));
  return [{ type: 'direct_channel', direct_channel: { members } }, ...posts];
}

function message(random: Stream, members: readonly string[], at: number): object {
  return { user: random.pick(members), message: richText(random), create_at: at };
}

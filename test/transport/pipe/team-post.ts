/*
 * A fixture and readers for the tests of comments, files and Activity, which all answer one message.
 */

import { messageId } from '../../../src/chat/ids.ts';
import { Team } from './team.ts';

/**
 * A team in which ann has posted the message with the ID `post` in #hall, and everyone has read it. Later
 * messages have the IDs `post + 1`, `post + 2`, and so on.
 */
export function withPost(): { readonly team: Team; readonly post: number } {
  const team = new Team();
  team.ann.send('3|#hall|lunch?');
  /** The ID of ann's message. */
  const post = team.lastMessageId;
  for (const member of [team.ben, team.cleo]) member.send(`read|#hall|${post}`);
  return { team, post };
}

/**
 * The kind of each conversation line (`id|conversation|sender|time|kind|…`), with its flags, as in
 * `text+thread`.
 */
export const kindsIn = (lines: readonly string[]): (string | undefined)[] =>
  lines.flatMap((line) => (/^@?\d+\|/.test(line) ? [line.split('|')[4]] : []));

/**
 * The text of the push notification that this user would get for a message, or undefined if there is none.
 */
export const notificationText = (team: Team, name: string, id = team.lastMessageId): string | undefined =>
  team.machine.integrations().noticeFor(team.account(name), messageId(id))?.text;

/*
 * The command `follow|17|yes`. A user who follows a thread gets its later replies like somebody who has
 * written in it (`views/activity-index.ts`). A thread is known by its first message.
 */

import { defineCommand, done, isRefusal, refuse } from '../../rules/command.ts';
import { refuseIfFull } from '../../rules/limits.ts';
import { flag, message } from '../../schema/field.ts';
import { isFault } from '../../schema/line.ts';
import { NO_MESSAGE } from '../../ids.ts';
import {
  activityMarksOf,
  findFollow,
  withFollows,
  withoutFollow,
} from '../../state/activity-marks-and-pictures.ts';
import { MAX_FOLLOWED } from '../../text/unread.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { messageAndWordParser } from './activity-marks.ts';
import { findVisibleMessage } from '../messages/visible-message.ts';

const parseFollow = messageAndWordParser(
  'follow|17',
  ['yes', 'no'],
  'follow takes a message and yes or no, as in follow|17|yes',
);

/** Follows or unfollows the thread that starts with this message, which needs no reply yet. */
export const follow = defineCommand('follow', {
  code: 100,
  fields: { message, follows: flag },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.followedThreads,
  decide(state, caller, { message: id, follows }) {
    const marks = activityMarksOf(state, caller.index);
    const subject = `${id}`;

    // Unfollowing checks nothing, because the first message may be gone by now.
    if (!follows)
      return done('thread-unfollowed', { subject }, [
        { kind: 'setActivityMarks', marks: withoutFollow(marks, id) },
      ]);

    // A deleted message is accepted, because its thread continues.
    const visible = findVisibleMessage(state, caller, id);
    if (isRefusal(visible)) return visible;
    const { head, conversation } = visible;

    // A thread begins with a message in a room that is not itself a reply (`about`).
    if (conversation.kind !== 'room' || head.about !== NO_MESSAGE) return refuse('not-a-thread', subject);

    // Activity has only the replies since `after`. Following again must keep that value, or some would
    // vanish.
    if (findFollow(marks, id) !== undefined) return done('thread-followed', { subject }, []);
    const refusal = refuseIfFull(state);
    if (refusal !== null) return refusal;

    // The list is sorted by ID, so at the limit the thread that began first makes way.
    const before = marks.followed ?? [];
    const isAtLimit = before.length >= MAX_FOLLOWED;
    const added = { message: id, room: conversation.index, after: state.lastMessage };
    const followed = [...before.slice(isAtLimit ? 1 : 0), added].sort((a, b) => a.message - b.message);

    const muted = marks.muted.filter((it) => it !== id);
    return done(isAtLimit ? 'thread-followed-instead' : 'thread-followed', { subject }, [
      { kind: 'setActivityMarks', marks: withFollows({ ...marks, muted }, followed) },
    ]);
  },

  syntax: 'follow|17|yes',
  parse(rest) {
    const parsed = parseFollow(rest);
    return isFault(parsed) ? parsed : { message: parsed.message, follows: parsed.word === 'yes' };
  },
  help: null,
  slashCommand: null,
  replies: {
    'thread-followed': 'you follow the thread of message {subject}',
    'thread-followed-instead': `you follow the thread of message {subject} instead of your oldest one, because the limit is ${MAX_FOLLOWED}`,
    'thread-unfollowed': 'you do not follow the thread of message {subject}',
  },
});

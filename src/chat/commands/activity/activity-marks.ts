/*
 * Activity is a user's list of mentions and thread replies. These commands change the user's "marks" on it:
 * `readUpTo` (everything up to this message is read), `opened` (later entries that were read one by one),
 * `threads` (how far each thread is read), and `muted` (the first messages of muted threads). `follow.ts` has
 * the command for followed threads.
 */

import { UP_TO_MESSAGE } from '../../../base/released-phrases.ts';
import { defineCommand, done, isRefusal, type Decision } from '../../rules/command.ts';
import { flag, message } from '../../schema/field.ts';
import { fault, firstField, isFault, lineReader } from '../../schema/line.ts';
import { messageId, type MessageId } from '../../ids.ts';
import { activityMarksOf, withReadMarks, withoutFollow } from '../../state/activity-marks-and-pictures.ts';
import type { ChatState } from '../../state/chat-state.ts';
import type { Account } from '../../state/records.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { findVisibleMessage } from '../messages/visible-message.ts';

/** An account keeps this many muted threads. */
const MAX_MUTED = 200;

/** Returns a parser for a message ID followed by one of `words`, as in `17|yes`. */
export function messageAndWordParser(line: string, words: readonly string[], usage: string) {
  const parseMessage = lineReader(line);
  return (rest: string | null) => {
    const parsed = parseMessage(rest);
    if (isFault(parsed)) return parsed;
    const word = rest?.split('|')[1]?.trim().toLowerCase() ?? '';
    return words.includes(word) ? { message: parsed['message'] as MessageId, word } : fault(usage);
  };
}

const parseActivityRead = messageAndWordParser(
  'activity-read|17',
  ['', 'only'],
  'activity-read takes a message, and only for that one alone, as in activity-read|17|only',
);

export interface ActivityRead {
  readonly message: MessageId;
  readonly only: boolean;
}

export type ReadDecision = Decision<'activity-opened' | 'activity-read'>;

function decideActivityRead(
  state: ChatState,
  caller: Readonly<Account>,
  { message: id, only }: ActivityRead,
): ReadDecision {
  // A mark beyond the last message would hide future entries.
  const last = state.messages.length;
  const read = only ? { also: id <= last ? [id] : [] } : { upTo: Math.min(id, last) };

  const marks = withReadMarks(activityMarksOf(state, caller.index), read);
  return done(only ? 'activity-opened' : 'activity-read', { subject: `${only ? id : marks.readUpTo}` }, [
    { kind: 'setActivityMarks', marks },
  ]);
}

/**
 * Marks entries of Activity as read on all the account's devices: all up to this message, or with `only` just
 * this one.
 */
export const activityRead = defineCommand('activity-read', {
  code: 88,
  fields: { message, only: flag },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.activityMarks,
  decide: decideActivityRead,

  syntax: 'activity-read|17',
  parse(rest) {
    const parsed = parseActivityRead(rest);
    return isFault(parsed) ? parsed : { message: parsed.message, only: parsed.word === 'only' };
  },
  help: null,
  slashCommand: null,
  replies: {
    'activity-read': 'Activity is read up to message {subject}',
    'activity-opened': 'message {subject} is read in Activity',
  },
});

const parseThread = lineReader('thread-read|17');

/**
 * Marks the thread that starts with the message `thread` as read up to a line, on all devices. It does not
 * look the first message up, because that may be gone, or hidden from a user who sees the replies.
 */
export const threadRead = defineCommand('thread-read', {
  code: 115,
  fields: { thread: message, message },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.threadMarks,
  decide(state, caller, { thread, message: id }) {
    // A mark beyond the last message would hide future replies. One before the thread would cover nothing.
    const upTo = Math.min(id, state.messages.length);
    const threads = upTo >= thread ? [{ message: thread, upTo }] : [];

    const marks = withReadMarks(activityMarksOf(state, caller.index), { threads });
    return done('thread-read', { subject: `${thread}`, id: messageId(upTo) }, [
      { kind: 'setActivityMarks', marks },
    ]);
  },

  syntax: 'thread-read|17|20',
  parse(rest) {
    const [thread, line] = [parseThread(rest), parseThread(firstField(rest)[1])];
    if (isFault(thread) || isFault(line))
      return fault(
        "thread-read takes a thread's first message and its last read one, as in thread-read|17|20",
      );
    return { thread: thread['message'] as MessageId, message: line['message'] as MessageId };
  },
  help: null,
  slashCommand: null,
  replies: { 'thread-read': `you have read the thread of message {subject} ${UP_TO_MESSAGE} {id}` },
});

const parseMute = messageAndWordParser(
  'mute|17',
  ['yes', 'no'],
  'mute takes a message and yes or no, as in mute|17|yes',
);

/**
 * Mutes or unmutes the thread that starts with this message. Only that message is stored. Queries find its
 * replies later, because a chain of replies can have any length.
 */
export const mute = defineCommand('mute', {
  code: 89,
  fields: { message, muted: flag },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.activityMarks,
  decide(state, caller, { message: id, muted: isMuted }) {
    const marks = activityMarksOf(state, caller.index);
    const otherMuted = marks.muted.filter((it) => it !== id);
    const subject = `${id}`;

    // Unmuting checks nothing, because the first message may be gone by now.
    if (!isMuted)
      return done('thread-unmuted', { subject }, [
        { kind: 'setActivityMarks', marks: { ...marks, muted: otherMuted } },
      ]);

    const visible = findVisibleMessage(state, caller, id);
    if (isRefusal(visible)) return visible;

    // Muting a followed thread unfollows it.
    const muted = [...otherMuted, id].slice(-MAX_MUTED);
    return done('thread-muted', { subject }, [
      { kind: 'setActivityMarks', marks: { ...withoutFollow(marks, id), muted } },
    ]);
  },

  syntax: 'mute|17|yes',
  parse(rest) {
    const parsed = parseMute(rest);
    return isFault(parsed) ? parsed : { message: parsed.message, muted: parsed.word === 'yes' };
  },
  help: null,
  slashCommand: null,
  replies: {
    'thread-muted': 'the thread of message {subject} is muted',
    'thread-unmuted': 'the thread of message {subject} is not muted',
  },
});

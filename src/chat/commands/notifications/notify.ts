/*
 * Two of a user's preferences for a conversation: its notification level (`notify`) and its star (`star`).
 * `findConversation` returns a string if it refuses.
 */

import { defineCommand, done, refuse } from '../../rules/command.ts';
import { flag, text, word } from '../../schema/field.ts';
import { fault, isFault, lineReader } from '../../schema/line.ts';
import { findConversation } from '../../state/conversation-tables.ts';
import { LEVELS, preferencesOf } from '../../state/conversation.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** The stored outcome word for each notification level. */
const OUTCOMES = { all: 'rings-always', mentions: 'rings-for-mentions', none: 'muted' } as const;

const parseConversation = lineReader('notify|with');

/** Sets which messages of a conversation notify the account, on all its devices. */
export const notify = defineCommand('notify', {
  code: 51,
  fields: { conversation: text, level: word(...LEVELS) },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.notificationLevels,
  decide(state, caller, { conversation: conversationName, level }) {
    const target = findConversation(state, caller.index, conversationName);
    if (typeof target === 'string') return refuse(target, conversationName);

    return done(OUTCOMES[level], { subject: target.kind === 'room' ? target.name : conversationName }, [
      { kind: 'setLevel', level: { ...preferencesOf(state, target, caller.index), level } },
    ]);
  },

  syntax: 'notify|with|level',
  parse(rest) {
    const parsed = parseConversation(rest);
    if (isFault(parsed)) return parsed;

    const typed = rest?.split('|')[1]?.trim().toLowerCase();
    const level = LEVELS.find((it) => it === typed);
    return level === undefined
      ? fault('notify takes all, mentions or none, as in notify|#room|all')
      : { conversation: String(parsed['conversation']), level };
  },
  help: { coveredBy: 'profile|name|words' },
  slashCommand: [
    {
      usage: '/mute',
      line: 'notify|WITH|none',
      help: 'hide this conversation while you are in another',
      helpPage: 'messages',
    },
    { usage: '/unmute', line: 'notify|WITH|USUAL', help: 'unmute this conversation', helpPage: 'messages' },
    {
      usage: '/notify LEVEL',
      line: 'notify|WITH|LEVEL',
      help: 'set notifications here: all, mentions or none',
      helpPage: 'messages',
    },
  ],
  replies: {
    'rings-always': 'you are notified of everything in {subject}',
    'rings-for-mentions': 'you are notified of {subject} when somebody mentions you',
    muted: '{subject} is muted',
  },
});

const parseStar = lineReader('star|with');

/** Stars or unstars a conversation, on all devices of the account. Starred conversations are listed first. */
export const star = defineCommand('star', {
  code: 72,
  fields: { conversation: text, star: flag },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.favourites,
  decide(state, caller, { conversation: conversationName, star: wantsStar }) {
    const target = findConversation(state, caller.index, conversationName);
    if (typeof target === 'string') return refuse(target, conversationName);

    return done(
      wantsStar ? 'starred' : 'unstarred',
      { subject: target.kind === 'room' ? target.name : conversationName },
      [{ kind: 'setLevel', level: { ...preferencesOf(state, target, caller.index), star: wantsStar } }],
    );
  },

  syntax: 'star|name|yes',
  parse(rest) {
    const parsed = parseStar(rest);
    if (isFault(parsed)) return parsed;

    const typed = rest?.split('|')[1]?.trim().toLowerCase();
    return typed === 'yes' || typed === 'no'
      ? { conversation: String(parsed['conversation']), star: typed === 'yes' }
      : fault('star takes yes or no, as in star|#room|yes');
  },
  help: 'see a conversation before others; star|name|no ends that, unread|17 marks as unread',
  slashCommand: [
    { usage: '/star', line: 'star|WITH|yes', help: 'list this conversation first', helpPage: 'messages' },
    { usage: '/unstar', line: 'star|WITH|no', help: 'remove the star', helpPage: 'messages' },
  ],
  replies: {
    starred: 'you see {subject} before others now',
    unstarred: 'you see {subject} among the others now',
  },
});

/* The commands that add an item to Later (`state/later.ts`). */

import { parsePositive } from '../../../base/whole-number.ts';
import { NO_MESSAGE, messageId, type MessageId } from '../../ids.ts';
import { defineCommand, done, isRefusal, refuse, type Decision } from '../../rules/command.ts';
import { roomOfMember } from '../../rules/rooms.ts';
import { message, messageOrNone, text } from '../../schema/field.ts';
import { fault, firstField, isFault } from '../../schema/line.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { newLaterItem, type PostTarget } from '../../state/later.ts';
import type { Account } from '../../state/records.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { findVisibleMessage } from '../messages/visible-message.ts';
import { startTimer, storeItem } from './store-item.ts';
import { parseWhen, timing } from './timing.ts';
import { findPartner } from '../../state/guests.ts';

/** Saves a message, unless Later has it. Only its ID is stored, so the item outlives no access to it. */
export const save = defineCommand('save', {
  code: 108,
  fields: { message },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.later,
  decide(state, caller, { message: id }) {
    const refusal = refuseUnreadable(state, caller, id);
    if (refusal !== null) return refusal;

    const existing = state.laterOf.of(caller.index).find((it) => it.message === id);
    if (existing !== undefined) return done('later-saved', { subject: `${existing.number}` }, []);
    return storeItem(state, caller, { ...newLaterItem(state, caller.index), message: id });
  },

  syntax: 'save|17',
  help: 'save a message in your list, Later',
  slashCommand: null,
  replies: {
    'later-saved': 'item {subject} is saved in Later',
    'later-due': 'item {subject} of Later is due at {name}',
  },
});

/** Sets a reminder of a message, a note or both, once or on chosen weekdays. */
export const remind = defineCommand('remind', {
  code: 109,
  fields: { timing, message: messageOrNone, text },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.later,
  decide(state, caller, body) {
    const refusal = body.message === NO_MESSAGE ? null : refuseUnreadable(state, caller, body.message);
    if (refusal !== null) return refusal;

    // If the message is merely saved, that item becomes the reminder.
    const saved = state.laterOf
      .of(caller.index)
      .find((it) => it.message === body.message && it.status === 'saved' && it.text === '');
    const item = { ...(saved ?? newLaterItem(state, caller.index)), message: body.message, text: body.text };
    return startTimer(state, caller, item, body.timing);
  },

  syntax: 'remind|time|17|text',
  parse(rest) {
    const [typedTime, afterTime] = firstField(rest);
    const [typedId, note] = firstField(afterTime);
    const id = typedId === '' ? NO_MESSAGE : parsePositive(typedId);
    if (id === null || afterTime === null)
      return fault(
        'remind takes a time, a message number or none, and a note, as in remind|2027-03-01T09:00Z||call Bob',
      );

    const when = parseWhen(typedTime);
    return isFault(when) ? when : { when, message: messageId(id), text: note ?? '' };
  },
  help: 'get a reminder at a time like 2027-03-01T09:00Z; the message or the text may be empty',
  slashCommand: null,
});

/** Schedules a post to a room or a user, once or on chosen weekdays. */
export const schedule = defineCommand('schedule', {
  code: 110,
  fields: { to: text, timing, text },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.later,
  decide(state, caller, body) {
    const target = findTarget(state, caller, body.to);
    if (isRefusal(target)) return target;

    return startTimer(
      state,
      caller,
      { ...newLaterItem(state, caller.index), target, text: body.text },
      body.timing,
    );
  },

  syntax: 'schedule|to|time|text',
  parse(rest) {
    const [to, afterName] = firstField(rest);
    const [typedTime, typedText] = firstField(afterName);
    if (to === '' || typedText === null)
      return fault(
        'schedule takes a recipient, a time and a text, as in schedule|#room|2027-03-01T09:00Z|hello',
      );

    const when = parseWhen(typedTime);
    return isFault(when) ? when : { to, when, text: typedText };
  },
  help: 'send later; with a time like mon,thu 09:00 Europe/Berlin, it repeats',
  slashCommand: null,
});

function refuseUnreadable(
  state: ChatState,
  caller: Readonly<Account>,
  id: MessageId,
): Decision<never> | null {
  const found = findVisibleMessage(state, caller, id);
  if (isRefusal(found)) return found;
  return found.isDeleted ? refuse('deleted-message', `${id}`) : null;
}

function findTarget(state: ChatState, caller: Readonly<Account>, to: string): PostTarget | Decision<never> {
  if (to.startsWith('#')) {
    const room = roomOfMember(state, caller, to);
    return isRefusal(room) ? room : { kind: 'room', room: room.index, name: room.name };
  }

  const user = findPartner(state, caller.index, to);
  return user === undefined ? refuse('no-person', to) : { kind: 'user', user: user.index, name: user.name };
}

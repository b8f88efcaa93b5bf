/*
 * The commands that change or drop an item of Later. A post that was sent has no item any more, so a command
 * that comes too late is refused.
 */

import { parsePositive } from '../../../base/whole-number.ts';
import { NO_MESSAGE } from '../../ids.ts';
import { defineCommand, done, refuse } from '../../rules/command.ts';
import { text, whole } from '../../schema/field.ts';
import { fault, firstField, isFault } from '../../schema/line.ts';
import { NO_TIME, laterKey, type LaterItem } from '../../state/later.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { startTimer, storeItem } from './store-item.ts';
import { parseWhen, timing, type Timing } from './timing.ts';

/** Replaces an item's time and text. That also snoozes a reminder, and resumes a paused or failed post. */
export const changeLater = defineCommand('later-change', {
  code: 111,
  fields: { number: whole, timing, text },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.later,
  decide(state, caller, { number, ...body }) {
    const before = state.later.get(laterKey({ account: caller.index, number }));
    if (before === undefined) return refuse('no-later-item', `${number}`);
    const item = { ...before, text: body.text };

    // A new text alone leaves the timer as it is. Restarting it could skip or repeat an occurrence.
    if (keepsTimer(item, body.timing)) return storeItem(state, caller, item);

    // Another repeat begins after the occurrence that is due, which would otherwise vanish without a trace.
    const { nowMs, dueMs, repeat } = body.timing;
    const isDue =
      item.status === 'waiting' && (item.target !== null || item.repeat !== '') && item.dueMs <= nowMs;
    if (isDue && repeat !== '' && dueMs !== NO_TIME) return storeItem(state, caller, { ...item, repeat });

    const hasTime = dueMs !== NO_TIME || repeat !== '';
    if (hasTime || item.message === NO_MESSAGE) return startTimer(state, caller, item, body.timing);
    return storeItem(state, caller, { ...item, status: 'saved', dueMs: NO_TIME, repeat: '' });
  },

  syntax: 'later-change|1|time|text',
  parse(rest) {
    const [typedNumber, afterNumber] = firstField(rest);
    const [typedTime, typedText] = firstField(afterNumber);
    const number = parsePositive(typedNumber);
    if (number === null || afterNumber?.includes('|') !== true)
      return fault(
        'later-change takes the number of an item, a time and the whole text, as in later-change|1|now|hello',
      );

    const when = parseWhen(typedTime);
    return isFault(when) ? when : { number, when, text: typedText ?? '' };
  },
  help: { coveredBy: 'later' },
  slashCommand: null,
});

function keepsTimer(item: LaterItem, { dueMs, repeat }: Timing): boolean {
  if (item.status !== 'waiting' && item.status !== 'reminded') return false;
  return repeat === item.repeat && (repeat !== '' || dueMs === item.dueMs);
}

/** Removes an item, and so cancels its timer. */
export const dropLater = defineCommand('later-drop', {
  code: 112,
  fields: { number: whole },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.later,
  decide(state, caller, { number }) {
    const item = state.later.get(laterKey({ account: caller.index, number }));
    if (item === undefined) return refuse('no-later-item', `${number}`);

    return done('later-dropped', { subject: `${number}` }, [{ kind: 'dropLaterItem', item }]);
  },

  syntax: 'later-drop|1',
  parse(rest) {
    const number = parsePositive(rest?.trim() ?? '');
    return number === null ? fault('later-drop takes the number of an item, as in later-drop|1') : { number };
  },
  help: { coveredBy: 'later' },
  slashCommand: null,
  replies: { 'later-dropped': 'item {subject} is removed from Later' },
});

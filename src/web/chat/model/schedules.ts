/* State that depends on the clock: paused notifications, and user statuses that expire. */

import { endOfQuietHours } from '../../../chat/text/quiet-hours.ts';
import type { Person } from '../../../client/people.ts';
import { say } from '../i18n/say.ts';
import { isQuiet, type ChatState } from './chat-state.ts';

/** Whether notifications are held back now, by do-not-disturb or by the daily quiet hours. */
export const isSilenced = (state: Pick<ChatState, 'quietUntil' | 'quietHours'>): boolean =>
  isQuiet(state) || endOfQuietHours(state.quietHours, Date.now()) > 0;

/** Says that a person's notifications are paused. Empty if they are not, or the account is deactivated. */
export const pauseText = (person: Person | undefined): string =>
  person?.isPaused === true && person.isDeactivated !== true ? say('paused') : '';

const statusEndMs = ({ statusUntil }: { readonly statusUntil?: string }): number =>
  Date.parse(statusUntil ?? '') || Infinity;

/** When the next status ends; `Infinity` if none does. */
export const nextStatusEnd = (people: ChatState['people']): number =>
  [...people.values()].reduce((first, person) => Math.min(first, statusEndMs(person)), Infinity);

/** Clears the statuses that have expired. The node sends no notice for that. */
export function withoutEndedStatuses(state: ChatState, nowMs: number): ChatState {
  const people = new Map(state.people);
  for (const [key, person] of people) {
    const { statusUntil: _, ...rest } = person;
    if (statusEndMs(person) <= nowMs) people.set(key, { ...rest, status: '' });
  }
  return { ...state, people };
}

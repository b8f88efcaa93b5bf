/* Who is an administrator, and who is deactivated, according to the profiles that the page has loaded. */

import { refusalIn } from '../../../chat/text/refusals.ts';
import type { Person } from '../../../client/people.ts';
import { formatList, say } from '../i18n/say.ts';
import type { ChatState } from './chat-state.ts';
import { keyOf, refusalSentence } from './conversation.ts';
import { isGuestUser, type RoleState } from './guests.ts';
import { conversationName, shownName } from './names.ts';

type People = ChatState['people'];

export const isDeactivated = (people: People, name: string): boolean =>
  people.get(keyOf(name))?.isDeactivated === true;

/** Whether this is the account that sends reminders. Nobody can write to it. */
export const isBuiltIn = (people: People, name: string): boolean =>
  people.get(keyOf(name))?.isBuiltIn === true;

/** The people who may be suggested. */
export const activePeople = (people: People): readonly Person[] =>
  [...people.values()].filter((person) => person.isDeactivated !== true && person.isBuiltIn !== true);

export const isAdministrator = ({ people, account }: ChatState): boolean =>
  people.get(keyOf(account?.name ?? ''))?.isAdministrator === true;

/** The administrators' names as a phrase; empty if there are none. */
export const administratorNames = (people: People): string =>
  formatList([...people.values()].flatMap((it) => (it.isAdministrator ? shownName(people, it.name) : [])));

/** "Bot" or "Guest", and "Deactivated"; empty for a colleague. Every list of people shows it. */
export const personMark = (person: Person | undefined): string =>
  [
    person?.isBot && say('isBot'),
    person?.isGuest && say('guest'),
    person?.isDeactivated && say('deactivated'),
  ]
    .filter(Boolean)
    .join(' · ');

/** A name with its `personMark`, for a sentence or an option that has no space for a badge. */
export function markedName(people: People, name: string, shown = shownName(people, name)): string {
  const mark = personMark(people.get(keyOf(name)));
  return mark === '' ? shown : `${shown} (${mark})`;
}

/** The `personMark`, and "Administrator", for a row that has a line of details. */
export function accountLabel(person: Person | undefined): string {
  const role = person?.isAdministrator && !person.isDeactivated && say('administrator');
  return [personMark(person), role].filter(Boolean).join(' · ');
}

/** Says that a name is unknown. A guest is told only that, because it may exist outside their rooms. */
export const unknownNameText = (state: RoleState, name: string, forMembers: string): string =>
  isGuestUser(state) ? say('unknownToGuest', { name }) : forMembers;

/** A node's refusal as a sentence, with display names. It names the administrators if they can help. */
export function explainRefusal(state: ChatState, text: string): string {
  const { reason, limit = '', subject = '' } = refusalIn(text) ?? {};
  const names = administratorNames(state.people);
  if (names !== '' && reason === 'invitations-by-operators') return say('askToInvite', { names });
  if (names !== '' && reason === 'too-many-invitations') return say('askToRevoke', { names, limit });
  // A signed-in user gets this refusal only for a password link to another account.
  if (reason === 'lost-factor') return say('noLinkAfterLostFactor');

  const sentence = refusalSentence(text, (name) => conversationName(state, name));
  return reason === 'no-person' || reason === 'no-room'
    ? unknownNameText(state, subject, sentence)
    : sentence;
}

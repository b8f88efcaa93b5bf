/* Translates the events that a node records in a room's history as English sentences. */

import { roomEventIn } from '../../../chat/text/room-events.ts';
import { roomTitle } from '../model/names.ts';
import { say } from './say.ts';

/** The translation key for each kind of room event. */
const TRANSLATION_KEYS = {
  added: 'addedOthers',
  guest: 'isHereAsGuest',
  'made-operator': 'madeOperator',
  'made-member': 'madeMember',
  opened: 'openedRoom',
  closed: 'closedRoom',
  voiced: 'allowedToPost',
  silenced: 'silenced',
  'writes-all': 'allWrite',
  'writes-operators': 'operatorsOnlyWrite',
  'writes-nobody': 'archivedRoom',
  'topics-all': 'allSetTopic',
  'topics-operators': 'operatorsSetTopic',
  'shows-all': 'showedHistory',
  'shows-joining': 'hidHistory',
} as const;

const DISPLAY_NAME = /^(?:set the display name of the room to (.+)|removed the display name of the room)$/;

/**
 * Translates the event for a change of a room's display name. Returns null for other texts.
 * @param name the display name of the user who made the change.
 */
export function displayNameText(name: string, text: string, room: string): string | null {
  const [found, displayName = ''] = DISPLAY_NAME.exec(text) ?? [];
  return found === undefined
    ? null
    : say('namedRoom', { name, room: roomTitle({ name: room, displayName }) });
}

/**
 * Translates a change of a room's settings or roles. An unknown event, which a newer node may write, keeps
 * its English text.
 * @param name the display name of the user who caused it.
 */
export function roomEventText(name: string, text: string, shownName: (account: string) => string): string {
  const event = roomEventIn(text);
  if (event === null) return `${name} ${text}`;
  if (event.kind === 'renamed') return say('renamed', { name, from: event.from, to: event.to });
  return say(TRANSLATION_KEYS[event.kind], { name, other: 'name' in event ? shownName(event.name) : '' });
}

/* The team's name, which pages and emails show. An operator sets it as a shared setting. */

import { visibleForm } from '../text/look-alikes.ts';
import { VERSION_WITH } from '../version-table.ts';
import type { ChatState } from './chat-state.ts';
import { SHARED } from './settings-and-hooks.ts';

/** The name of the shared setting. */
export const TEAM_NAME = 'teamName';
export const MAX_TEAM_NAME_LENGTH = 64;

/** Control characters, line breaks, halves of surrogate pairs, and overrides of the text's direction. */
const UNSAFE_CHARACTER = /[\p{Cc}\p{Zl}\p{Zp}\p{Cs}\u202a-\u202e\u2066-\u2069]/u;

/** Whether the text is one visible line, which is safe in a protocol line and in an email's header. */
export const isTeamName = (text: string): boolean =>
  text.length <= MAX_TEAM_NAME_LENGTH && visibleForm(text) !== '' && !UNSAFE_CHARACTER.test(text);

/** Returns the team's name, or an empty text if it has none. */
export function teamNameOf({ settings, rules }: Pick<ChatState, 'settings' | 'rules'>): string {
  const json = settings.get(SHARED + TEAM_NAME)?.value;
  if (json === undefined || rules < VERSION_WITH.teamName) return '';

  // The rules store any text as a shared setting, so the value is checked again here.
  try {
    const name: unknown = JSON.parse(json);
    return typeof name === 'string' && isTeamName(name) ? name.trim() : '';
  } catch {
    return '';
  }
}

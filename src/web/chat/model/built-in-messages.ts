/* Translates the direct messages of the built-in account, which are stored in English. */

import { builtInMessageIn } from '../../../chat/text/later.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { say } from '../i18n/say.ts';
import { isRoom } from './conversation.ts';
import { conversationName, type KnownNames } from './names.ts';
import { isBuiltIn } from './roles.ts';

/** Whether the author's profile is needed to show this line. Any user can write the same words. */
export const mayBeBuiltIn = ({ conversation, text }: ConversationLine): boolean =>
  !isRoom(conversation) && builtInMessageIn(text) !== null;

/** A line's text, which is translated if the built-in account has sent it. */
export function localText(known: KnownNames, line: Pick<ConversationLine, 'from' | 'text'>): string {
  const message = isBuiltIn(known.people, line.from) ? builtInMessageIn(line.text) : null;
  if (message === null) return line.text;

  if (message.kind === 'reminder')
    return message.note === '' ? say('reminderOfMessage') : say('reminderWithNote', { note: message.note });

  const name = conversationName(known, message.to);
  if (message.kind === 'paused') return `${say('postWasPaused', { name })} ${say('chatWasRestored')}`;
  if (message.kind === 'revived') return say('postWaitsAgain', { name });
  return `${say('postHasFailed', { name })} ${say(`failure:${message.reason}`)}`;
}

/* The sentences for lines of the history that are not messages. `shown` returns an account's display name. */

import type { JSX, ComponentChildren } from 'preact';
import { useContext } from 'preact/hooks';
import { type ConversationLine, clearingIn } from '../../../client/server-line.ts';
import { displayNameText, roomEventText } from '../i18n/room-events.ts';
import { say, sayWith } from '../i18n/say.ts';
import { conversationAddress } from '../model/conversation.ts';
import { NamesContext, type Names } from '../ui/names-context.ts';

/** The text of a line that is not a message, such as a topic change. */
export function EventText({ line }: { readonly line: ConversationLine }): JSX.Element {
  return <>{eventText(line, useContext(NamesContext))}</>;
}

/**
 * Returns the sentence for an event. Depending on the kind, the line's `text` is an account, a room or the
 * topic. A `clearing` records that an operator purged a user's messages.
 */
function eventText(line: ConversationLine, { shown, title }: Names): ComponentChildren {
  const { kind, text, conversation } = line;
  const name = shown(line.from);
  const room = <a href={conversationAddress(text)}>{title(text)}</a>;
  // A direct conversation is named after the other person, so this is true if they caused the event.
  const isFromThem = conversation === line.from;

  switch (kind) {
    case 'left':
      return text === '' ? say('left', { name }) : say('removed', { name: shown(text), other: name });
    case 'topic':
      return text === '' ? say('clearedTopic', { name }) : say('setTopic', { name, topic: text });
    case 'owner':
      return say('ownsRoom', { name: shown(text) });
    case 'invitation':
      return isFromThem
        ? sayWith('invitedYou', { name, room })
        : sayWith('youInvited', { name: shown(conversation), room });
    case 'removal':
      return isFromThem
        ? say('removedYou', { name, room: title(text) })
        : say('youRemoved', { name: shown(conversation), room: title(text) });
    case 'clearing': {
      const purgedUser = clearingIn(line)?.name;
      return purgedUser === undefined ? text : say('messagesPurged', { name: shown(purgedUser) });
    }
    case 'room':
      return displayNameText(name, text, conversation) ?? roomEventText(name, text, shown);
    default:
      return text;
  }
}

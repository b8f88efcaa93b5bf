/* The introduction above a conversation's first message. It explains the place, and offers the next step. */

import type { ComponentChildren, JSX } from 'preact';
import { roomEventIn } from '../../../chat/text/room-events.ts';
import type { Room } from '../../../client/rooms.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { Button } from '../../shared/controls.tsx';
import { say, sayWith } from '../i18n/say.ts';
import { unconfirmedIn, type ChatState } from '../model/chat-state.ts';
import { isRoom, keyOf, linesOf, type Conversation } from '../model/conversation.ts';
import { hasMemberRights } from '../model/guests.ts';
import { isMemberOf, maySetTopic } from '../model/membership.ts';
import { conversationName } from '../model/names.ts';
import { isAdministrator } from '../model/roles.ts';
import type { ChatProps } from '../session/chat-session.ts';
import { isLoopback, isSsoRequiredOfAll, pageSetting, ssoProviderName } from '../session/page-parameters.ts';
import { useCurrentSettings } from '../ui/use-current-settings.ts';
import type { DetailsTab } from './conversation-header.tsx';

const WAVE = '👋';

interface ConversationIntroProps extends ChatProps {
  readonly conversation: Conversation;
  /** Opens the room's dialog on the given tab. */
  readonly onDetails: (tab: DetailsTab) => void;
}

export function ConversationIntro(props: ConversationIntroProps): JSX.Element {
  const { conversation, state, session, onDetails } = props;
  const room = state.rooms.get(keyOf(conversation.name));
  const wave = (): void => session.send({ to: conversation.name, text: WAVE, about: 0 });

  return (
    <>
      <strong dir="auto" aria-hidden="true">
        {conversationName(state, conversation.name)}
      </strong>
      <p>{introText(conversation, state)}</p>
      <div class="next-steps">
        {isOpenForSetup(room) && hasMemberRights(state) && (
          <Button onClick={() => onDetails('people')}>{say('addPeople')}</Button>
        )}
        {isOpenForSetup(room) && room.topic === '' && maySetTopic(room) && (
          <Button onClick={() => onDetails('about')}>{say('Set a topic')}</Button>
        )}
        {canGreet(conversation, state) && (
          <Button onClick={wave}>
            {WAVE} {say('sayHello')}
          </Button>
        )}
      </div>
    </>
  );
}

/** Whether this is a named room that the user is in, and that is not archived. */
const isOpenForSetup = (room: Room | undefined): room is Room =>
  room?.talk === null && isMemberOf(room) && room.writes !== 'nobody';

/** Whether this is an empty conversation with another person, who can receive a message. */
function canGreet(conversation: Conversation, state: ChatState): boolean {
  const key = keyOf(conversation.name);
  const person = state.people.get(key);
  if (person === undefined || person.isBot || person.isDeactivated || state.blocked.has(key)) return false;

  const isEmpty = linesOf(conversation).length === 0 && unconfirmedIn(state, conversation).length === 0;
  return isEmpty && !isNotes(conversation, state);
}

const isNotes = ({ name }: Conversation, { account }: ChatState): boolean =>
  keyOf(name) === keyOf(account?.name ?? '');

/**
 * Suggests how to get company while the user is alone. Otherwise, says what the history includes. The page
 * cannot know whether older messages have expired, so no text claims that the conversation began here.
 */
function introText(conversation: Conversation, state: ChatState): ComponentChildren {
  const isAlone = hasMemberRights(state) && state.people.size < 2 && state.online.size < 2;
  if (isAlone) return <InvitationHint state={state} />;

  const { name, excerpt } = conversation;
  if (isNotes(conversation, state)) return say('Keep drafts, links and files here.');
  if (!isRoom(name))
    return say('This is your conversation with {name}.', { name: conversationName(state, name) });

  // Earlier lines may exist but be hidden, if the room does not show its history to new members.
  if (state.rooms.get(keyOf(name))?.past !== 'shown') return say('historySinceJoining');

  // The room shows its history now, but messages from before that setting stay hidden. The event that records
  // the change reveals this. An excerpt (a range of older history) may lack that event.
  const mayHaveHidden = excerpt !== null || linesOf(conversation).some(opensHistory);
  return mayHaveHidden ? say('Earlier messages may be hidden from you.') : say('historyBegins');
}

/** Names a way to get a second user that the server's settings allow. */
function InvitationHint({ state }: Pick<ChatProps, 'state'>): ComponentChildren {
  useCurrentSettings();
  const registration = isSsoRequiredOfAll() ? 'closed' : pageSetting('registration');
  if (registration === 'open' && isLoopback()) return say('firstUserHint');

  // Single sign-on creates accounts without an invitation.
  if (registration === 'open' || ssoProviderName() !== null)
    return sayWith('inviteOthersHint', { address: <b>{location.origin}</b> });
  if (registration === 'closed')
    return sayWith('aloneAskOperator', { command: <code>conclave users create</code> });

  const button = <b>{say('inviteColleague')}</b>;
  if (isAdministrator(state)) return sayWith('aloneInvite', { button, place: say('administration') });
  if (pageSetting('invitations') === 'users')
    return sayWith('aloneInvite', { button, place: say('allPeople') });
  return sayWith('aloneAskOperator', { command: <code>conclave invitations create</code> });
}

/** Whether a line records a change of settings, after which newcomers can read only the later messages. */
const opensHistory = ({ kind, text }: ConversationLine): boolean =>
  kind === 'room' && ['opened', 'shows-all'].includes(roomEventIn(text)?.kind ?? '');

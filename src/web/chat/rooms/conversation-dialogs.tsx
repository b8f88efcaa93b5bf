/*
 * The details dialogs: `RoomDialog` for a room or a group conversation, and `PersonDialog` for direct
 * messages. Their controls send protocol commands, such as `leave|#lobby`.
 * Of a `Room`, `talk` lists the members of a group conversation, and is null for a named room. `entry` is who
 * may join, and `past` is whether new members see earlier history. `rank` is the user's level in the room,
 * and `role` is the same without the distinction of operators.
 */

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { escapeText } from '../../../chat/text/visible-text.ts';
import type { NotifyLevel, Room } from '../../../client/rooms.ts';
import { Button } from '../../shared/controls.tsx';
import { say } from '../i18n/say.ts';
import { aboutPerson } from '../messages/author.tsx';
import type { ChatState } from '../model/chat-state.ts';
import { isRoom, keyOf, conversationAddress, type Conversation } from '../model/conversation.ts';
import { supports } from '../model/features.ts';
import { isRoomOperator, maySetTopic } from '../model/membership.ts';
import { roomTitle, shownName, conversationName } from '../model/names.ts';
import { isDeactivated } from '../model/roles.ts';
import { NewMessageDialog } from '../navigation/new-message.tsx';
import { MoveToSectionDialog } from '../navigation/section-dialogs.tsx';
import type { ChatSession } from '../session/chat-session.ts';
import { useCopy } from '../ui/clipboard.ts';
import {
  oncePerDoubleClick,
  useChoice,
  FieldForm,
  ConfirmButton,
  RadioGroup,
  Sections,
  type Section,
} from '../ui/dialog-parts.tsx';
import { Avatar, Dialog, Icon, Problem } from '../ui/elements.tsx';
import { RoomNameSettings } from './room-naming.tsx';
import { RoomPeople } from './room-people.tsx';
import { RoomHooks } from './room-webhooks.tsx';
import { useWebhookBots } from './webhook-bots.ts';

interface RoomDialogProps {
  readonly room: Room;
  readonly conversation: Conversation;
  readonly state: ChatState;
  readonly session: ChatSession;
  readonly onClose: () => void;
  /** Which section is shown first. */
  readonly section: 'about' | 'people';
}

/**
 * The details dialog of a room or group conversation. Room operators also get tabs for settings and webhooks.
 */
export function RoomDialog(props: RoomDialogProps): JSX.Element {
  const { room, conversation, state, session, section, onClose } = props;
  const [isAdding, setIsAdding] = useState(false);
  const [isMoving, setIsMoving] = useState(false);
  if (isMoving) return <MoveToSectionDialog {...{ conversation, state, session, onClose }} />;

  // Adding people to a group conversation starts a new one, without its deactivated participants.
  if (isAdding) {
    const members = (room.talk ?? []).filter((name) => !isDeactivated(state.people, name));
    return <NewMessageDialog {...{ state, session, onClose, members }} />;
  }

  const me = state.account?.name ?? '';
  const sections: Section[] = [
    {
      title: say('about'),
      content: (
        <RoomAbout
          room={room}
          conversation={conversation}
          session={session}
          state={state}
          onMove={() => setIsMoving(true)}
          onClose={onClose}
        />
      ),
    },
    {
      title: say('people'),
      content: (
        <RoomPeople room={room} me={me} session={session} onAdd={() => setIsAdding(true)} onClose={onClose} />
      ),
    },
  ];
  if (isRoomOperator(room) && supports(state, 'roomSettings'))
    sections.push(
      {
        title: say('settings'),
        content: (
          <RoomSettings room={room} session={session} hasPostingRights={supports(state, 'postingRights')} />
        ),
      },
      { title: say('webhooks'), content: <RoomHooks room={room} state={state} session={session} /> },
    );

  return (
    <Dialog title={conversationName(state, room.name)} onClose={onClose}>
      <Sections sections={sections} first={section === 'people' ? 1 : 0} />
    </Dialog>
  );
}

interface RoomAboutProps {
  readonly room: Room;
  readonly conversation: Conversation;
  readonly session: ChatSession;
  readonly state: ChatState;
  /** Opens the choice of a section. */
  readonly onMove: () => void;
  readonly onClose: () => void;
}

/**
 * The About tab, with the room's topic and link, the user's preferences for the room, and the button for
 * leaving it.
 */
function RoomAbout({ room, conversation, session, state, onMove, onClose }: RoomAboutProps): JSX.Element {
  const { name, topic } = room;
  const [problem, setProblem] = useState('');
  const leave = async (): Promise<void> => {
    const addressBefore = location.hash;
    const outcome = await session.command(`leave|${name}`);
    if (outcome.kind === 'refused') return setProblem(outcome.why);

    if (location.hash === addressBefore) location.hash = '';
    onClose();
  };

  const { bots } = useWebhookBots(room, session);
  const isGroup = room.talk !== null;
  const controls = (
    <>
      {supports(state, 'favourites') && <StarChoice conversation={conversation} session={session} />}
      {supports(state, 'sections') && <Button onClick={onMove}>{say('moveToSection')}</Button>}
      {supports(state, 'notificationLevels') && (
        <NotifyChoice conversation={conversation} session={session} />
      )}
      {Boolean(room.displayName) && <p class="soft">{say('shortNameIs', { room: name })}</p>}
      <div class="buttons">
        {!isGroup && <CopyRoomLink name={name} />}
        <ConfirmButton
          variant="button danger"
          question={isGroup ? say('leavingGroup') : leaveWarning(room, state.rooms, bots.size)}
          yes={say('leave')}
          no={say('stay')}
          onYes={() => void leave()}
        >
          {isGroup ? say('leaveGroup') : say('leaveRoom', { room: roomTitle(room, state.rooms) })}
        </ConfirmButton>
      </div>
      <Problem text={problem} />
    </>
  );

  if (!maySetTopic(room))
    return (
      <>
        {topic !== '' && <p dir="auto">{topic}</p>}
        {controls}
      </>
    );
  return (
    <FieldForm
      label={say('topic')}
      scope={name}
      value={topic}
      empty="allowed"
      maxLength={250}
      onSubmit={(text) => session.command(`topic|${name}|${escapeText(text)}`)}
    >
      {controls}
    </FieldForm>
  );
}

function CopyRoomLink({ name }: { readonly name: string }): JSX.Element {
  const [outcome, copy] = useCopy(location.origin + location.pathname + conversationAddress(name));
  return (
    <button class="button copy-link" type="button" onClick={copy}>
      <Icon name={outcome === 'copied' ? 'saved' : 'link'} />
      {say(outcome ?? 'copyLink')}
    </button>
  );
}

/** Returns the warning that the user must confirm before leaving a room. Webhooks do not keep it alive. */
export function leaveWarning(room: Room, rooms: ChatState['rooms'], webhooks: number): string {
  const { members, entry, role, past } = room;
  const name = roomTitle(room, rooms);
  if (members - webhooks === 1) return say('leavingAsLastMember', { room: name });

  return [
    past === 'shown' ? say('leavingKeepsHistory', { room: name }) : say('leavingLosesHistory'),
    entry === 'open' ? '' : say('leavingPrivateRoom'),
    role === 'owner' ? say('leavingOwner') : '',
  ]
    .filter(Boolean)
    .join(' ');
}

interface RoomSettingsProps {
  readonly room: Room;
  readonly session: ChatSession;
  /** Whether the cluster lets room operators restrict who may write. */
  readonly hasPostingRights: boolean;
}

/**
 * The protocol's names for who may join, whether new members see earlier history, who may write, and who may
 * set the topic.
 */
type Setting = 'entry' | 'shows' | 'writes' | 'topics';
const NO_PROBLEMS = { entry: '', shows: '', writes: '', topics: '' };

/** The Settings tab, where the owner and room operators change the room's name and permissions. */
function RoomSettings({ room, session, hasPostingRights }: RoomSettingsProps): JSX.Element {
  const { name, entry, past } = room;
  const [problem, setProblem] = useState(NO_PROBLEMS);
  const change = async (setting: Setting, value: string): Promise<void> => {
    const outcome = await session.command(`room|${name}|${setting}|${value}`);
    setProblem({ ...NO_PROBLEMS, [setting]: outcome.kind === 'done' ? '' : outcome.why });
  };

  return (
    <>
      <RoomNameSettings room={room} session={session} />
      <RadioGroup
        legend={say('whoMayJoin')}
        chosen={entry}
        options={[
          ['open', say('everybody')],
          ['invited', say('onlyInvited')],
        ]}
        problem={problem.entry}
        onChoose={(value) => change('entry', value)}
      />
      <RadioGroup
        legend={say('newMembersCanRead')}
        chosen={past === 'shown' ? 'all' : 'joining'}
        options={[
          ['all', say('historyVisible')],
          ['joining', say('historyHidden')],
        ]}
        problem={problem.shows}
        onChoose={(value) => change('shows', value)}
      />
      <p class="soft">{say('hiddenHistoryStaysHidden')}</p>
      {hasPostingRights && (
        <>
          <RadioGroup
            legend={say('whoWrites')}
            chosen={room.writes}
            options={[
              ['all', say('everybodyInIt')],
              ['operators', say('operatorsWrite')],
              ['nobody', say('nobodyWrites')],
            ]}
            problem={problem.writes}
            onChoose={(value) => change('writes', value)}
          />
          <RadioGroup
            legend={say('whoSetsTopic')}
            chosen={room.topics}
            options={[
              ['all', say('everybodyInIt')],
              ['operators', say('onlyOperators')],
            ]}
            problem={problem.topics}
            onChoose={(value) => change('topics', value)}
          />
        </>
      )}
    </>
  );
}

interface PersonDialogProps {
  readonly conversation: Conversation;
  readonly state: ChatState;
  readonly session: ChatSession;
  readonly onClose: () => void;
}

/**
 * The details dialog of a direct conversation. It shows the other person's profile, and the user's
 * preferences for them.
 */
export function PersonDialog({ conversation, state, session, onClose }: PersonDialogProps): JSX.Element {
  const { name } = conversation;
  const [problem, setProblem] = useState('');
  const [isMoving, setIsMoving] = useState(false);
  if (isMoving) return <MoveToSectionDialog {...{ conversation, state, session, onClose }} />;

  const isBlocked = state.blocked.has(keyOf(name));
  const person = state.people.get(keyOf(name));
  const shown = shownName(state.people, name);

  const toggleBlock = async (): Promise<void> => {
    const outcome = await session.command(`${isBlocked ? 'unblock' : 'block'}|${name}`);
    setProblem(outcome.kind === 'done' ? '' : outcome.why);
  };

  return (
    <Dialog title={shown} onClose={onClose}>
      {person?.picture !== undefined && (
        <div class="portrait">
          <Avatar name={name} shown={shown} />
        </div>
      )}
      {person !== undefined && (
        <p class="soft" dir="auto">
          {aboutPerson(person)}
        </p>
      )}
      {supports(state, 'favourites') && <StarChoice conversation={conversation} session={session} />}
      {supports(state, 'sections') && (
        <Button onClick={() => setIsMoving(true)}>{say('moveToSection')}</Button>
      )}
      {supports(state, 'notificationLevels') && (
        <NotifyChoice conversation={conversation} session={session} />
      )}
      <p class="soft" role="status">
        {say(isBlocked ? 'blockedNow' : 'blockHelp', { name: shown })}
      </p>
      <Problem text={problem} />
      <button class="as-link" type="button" onClick={oncePerDoubleClick(toggleBlock)}>
        {say(isBlocked ? 'unblock' : 'block', { name: shown })}
      </button>
    </Dialog>
  );
}

/** Sets whether the conversation is a favourite, shown at the top of the list on all devices. */
function StarChoice({ conversation, session }: NotifyChoiceProps): JSX.Element {
  const [problem, setProblem] = useState('');
  const [isChecked, choose] = useChoice(conversation.isStarred, async (isStarred) => {
    const outcome = await session.command(`star|${conversation.name}|${isStarred ? 'yes' : 'no'}`);
    setProblem(outcome.kind === 'done' ? '' : outcome.why);
  });

  return (
    <label class="check">
      <input
        type="checkbox"
        checked={isChecked}
        onChange={({ currentTarget }) => choose(currentTarget.checked)}
      />
      {say('favouriteLabel')}
      <span class="problem" role="alert">
        {problem}
      </span>
    </label>
  );
}

interface NotifyChoiceProps {
  readonly conversation: Conversation;
  readonly session: ChatSession;
}

/** Sets the notification level of a conversation, for all of the user's devices. */
export function NotifyChoice({ conversation, session }: NotifyChoiceProps): JSX.Element {
  const [problem, setProblem] = useState('');
  const choose = async (level: NotifyLevel): Promise<void> => {
    const outcome = await session.command(`notify|${conversation.name}|${level}`);
    setProblem(outcome.kind === 'done' ? '' : outcome.why);
  };

  return (
    <RadioGroup
      legend={say('notifyMeOf')}
      chosen={conversation.notify}
      options={[
        ['all', say('everyMessage')],
        ['mentions', say(isRoom(conversation.name) ? 'notifyMentionsAndAll' : 'notifyMentions')],
        ['none', say('nothing')],
      ]}
      problem={problem}
      onChoose={choose}
    />
  );
}

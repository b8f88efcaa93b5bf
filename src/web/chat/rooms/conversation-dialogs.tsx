/*
 * The details dialogs: `RoomDialog` for a room or a group conversation, and `PersonDialog` for direct
 * messages. Their controls send protocol commands, such as `leave|#lobby`.
 * Of a `Room`, `talk` lists the members of a group conversation, and is null for a named room. `entry` is who
 * may join, and `past` is whether new members see earlier history. `rank` is the user's level in the room,
 * and `role` is the same without the distinction of operators.
 */

import type { JSX } from 'preact';
import { useCallback, useContext, useEffect, useState } from 'preact/hooks';
import { escapeText } from '../../../chat/text/visible-text.ts';
import { readHook, type Hook, type NotifyLevel, type Room } from '../../../client/rooms.ts';
import { Button } from '../../shared/controls.tsx';
import { formatDateTime } from '../i18n/dates.ts';
import { say } from '../i18n/say.ts';
import { aboutPerson } from '../messages/author.tsx';
import type { ChatState } from '../model/chat-state.ts';
import { isRoom, keyOf, conversationAddress, type Conversation } from '../model/conversation.ts';
import { supports } from '../model/features.ts';
import { roomTitle, shownName, conversationName } from '../model/names.ts';
import { NewMessageDialog } from '../navigation/new-message.tsx';
import type { ChatSession, Outcome } from '../session/chat-session.ts';
import { randomName } from '../session/connection.ts';
import type { Drafts } from '../session/drafts.ts';
import {
  FieldForm,
  ConfirmButton,
  Copyable,
  RadioGroup,
  Sections,
  type Section,
} from '../ui/dialog-parts.tsx';
import { Avatar, Dialog, InputField, Problem } from '../ui/elements.tsx';
import { NamesContext } from '../ui/names-context.ts';
import { RoomNameSettings } from './room-naming.tsx';
import { RoomPeople } from './room-people.tsx';

interface RoomDialogProps {
  readonly room: Room;
  readonly conversation: Conversation;
  readonly state: ChatState;
  readonly session: ChatSession;
  readonly drafts: Drafts;
  readonly onClose: () => void;
  /** Which section is shown first. */
  readonly section: 'about' | 'people';
}

/**
 * The details dialog of a room or group conversation. Room operators also get tabs for settings and webhooks.
 */
export function RoomDialog(props: RoomDialogProps): JSX.Element {
  const { room, conversation, state, session, drafts, section, onClose } = props;
  const [isAdding, setIsAdding] = useState(false);

  // Adding people to a group conversation starts a new one.
  if (isAdding)
    return <NewMessageDialog {...{ state, session, drafts, onClose }} members={room.talk ?? []} />;

  const me = state.account?.name ?? '';
  const isOperator = isOperatorIn(room);
  const sections: Section[] = [
    {
      title: say('about'),
      content: (
        <RoomAbout
          room={room}
          conversation={conversation}
          session={session}
          state={state}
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
  if (isOperator && supports(state, 'roomSettings'))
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

const isOperatorIn = ({ rank }: Room): boolean => rank === 'owner' || rank === 'operator';

interface RoomAboutProps {
  readonly room: Room;
  readonly conversation: Conversation;
  readonly session: ChatSession;
  readonly state: ChatState;
  readonly onClose: () => void;
}

/**
 * The About tab, with the room's topic and link, the user's preferences for the room, and the button for
 * leaving it.
 */
function RoomAbout({ room, conversation, session, state, onClose }: RoomAboutProps): JSX.Element {
  const { name, topic } = room;
  const [problem, setProblem] = useState('');
  const leave = async (): Promise<void> => {
    const outcome = await session.command(`leave|${name}`);
    if (outcome.kind === 'refused') return setProblem(outcome.why);
    location.hash = '';
    onClose();
  };
  return (
    <>
      {(room.topics === 'all' && room.mayWrite) || isOperatorIn(room) ? (
        <FieldForm
          label={say('topic')}
          button={say('set')}
          scope={name}
          value={topic}
          empty="allowed"
          maxLength={250}
          onSubmit={(text) => session.command(`topic|${name}|${escapeText(text)}`)}
        />
      ) : (
        topic !== '' && <p dir="auto">{topic}</p>
      )}
      {supports(state, 'favourites') && <StarChoice conversation={conversation} session={session} />}
      {supports(state, 'notificationLevels') && (
        <NotifyChoice conversation={conversation} session={session} />
      )}
      {Boolean(room.displayName) && <p class="soft">{say('shortNameIs', { room: name })}</p>}
      {room.entry === 'open' && (
        <p class="soft address">
          {say('roomLinkLabel')}{' '}
          <a href={conversationAddress(name)}>
            {location.origin + location.pathname + conversationAddress(name)}
          </a>
        </p>
      )}
      <ConfirmButton
        variant="button danger"
        question={room.talk === null ? leaveWarning(room, state.rooms) : say('leavingGroup')}
        yes={say('leave')}
        no={say('stay')}
        onYes={() => void leave()}
      >
        {room.talk === null ? say('leaveRoom', { room: roomTitle(room, state.rooms) }) : say('leaveGroup')}
      </ConfirmButton>
      <Problem text={problem} />
    </>
  );
}

/** Returns the warning that the user must confirm before leaving a room. */
export function leaveWarning(room: Room, rooms: ChatState['rooms']): string {
  const { members, entry, role, past } = room;
  const name = roomTitle(room, rooms);
  if (members === 1) return say('leavingAsLastMember', { room: name });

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
        onChoose={(value) => void change('entry', value)}
      />
      <RadioGroup
        legend={say('newMembersCanRead')}
        chosen={past === 'shown' ? 'all' : 'joining'}
        options={[
          ['all', say('historyVisible')],
          ['joining', say('historyHidden')],
        ]}
        problem={problem.shows}
        onChoose={(value) => void change('shows', value)}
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
            onChoose={(value) => void change('writes', value)}
          />
          <RadioGroup
            legend={say('whoSetsTopic')}
            chosen={room.topics}
            options={[
              ['all', say('everybodyInIt')],
              ['operators', say('onlyOperators')],
            ]}
            problem={problem.topics}
            onChoose={(value) => void change('topics', value)}
          />
        </>
      )}
    </>
  );
}

type RoomHooksProps = Pick<RoomDialogProps, 'room' | 'state' | 'session'>;

/** Matches a webhook's code, alone or at the end of its URL. */
const HOOK_CODE = /(?<=^|\/hooks\/)[\w-]{16,128}(?=\/?$)/;

/** Manages a room's webhooks. For its owner and operators. */
function RoomHooks({ room, state, session }: RoomHooksProps): JSX.Element {
  const { shown } = useContext(NamesContext);
  const [hooks, setHooks] = useState<readonly Hook[] | null>(null);
  const [created, setCreated] = useState<CreatedHook | null>(null);
  const [problem, setProblem] = useState('');
  const [existingUrl, setExistingUrl] = useState('');
  const load = useCallback(async () => {
    setHooks(((await session.linesOf(`hooks|${room.name}`)) ?? []).map(readHook));
  }, [session, room.name]);
  useEffect(() => void load(), [load]);
  const sendAndReload = async (line: string): Promise<Outcome> => {
    const outcome = await session.command(line);
    setProblem('');
    await load();
    return outcome;
  };
  const showProblem = (outcome: Outcome): void => setProblem(outcome.kind === 'done' ? '' : outcome.why);
  /** Creates a webhook or replaces its code. The name and code of another room's webhook add this room. */
  const createHook = async (name: string, existingCode?: string): Promise<Outcome> => {
    const code = existingCode ?? randomName();
    const outcome = await sendAndReload(`hook|${room.name}|${name}|${code}`);
    // Without a channel, a post goes to the webhook's first room.
    const body = existingCode === undefined ? 'Hello' : JSON.stringify({ channel: room.name, text: 'Hello' });
    setCreated(outcome.kind === 'done' ? { name, address: `${location.origin}/hooks/${code}`, body } : null);
    return outcome;
  };
  const submit = async (name: string): Promise<Outcome> => {
    const code = HOOK_CODE.exec(existingUrl.trim())?.[0];
    if (code === undefined && existingUrl.trim() !== '')
      return { kind: 'refused', why: say('badWebhookUrl') };
    const outcome = await createHook(name.replaceAll(' ', '-'), code);
    if (outcome.kind === 'done') setExistingUrl('');
    return outcome;
  };
  const existingUrlField = supports(state, 'multiRoomWebhooks') && (
    <details onToggle={({ currentTarget }) => currentTarget.open || setExistingUrl('')}>
      <summary>{say('useExistingUrl')}</summary>
      <p class="soft">{say('existingUrlHelp')}</p>
      <InputField label={say('existingUrl')} autocomplete="off" value={existingUrl} onText={setExistingUrl} />
    </details>
  );
  return (
    <>
      <p class="soft">{say('webhookHelp')}</p>
      <FieldForm
        label={say('programName')}
        button={say('generate')}
        scope={room.name}
        maxLength={28}
        fieldFor={() => existingUrlField}
        onSubmit={submit}
      />
      {created !== null && <NewWebhookUrl key={created.address} {...created} />}
      <Problem text={problem} />
      <ul class="members webhooks">
        {hooks?.map((hook) => (
          <li key={hook.name}>
            <span class="grows">{hook.name}</span>
            <span class="soft">
              {hook.used === null
                ? say('hookNeverUsed', { by: shown(hook.by) })
                : say('hookLastUsed', { by: shown(hook.by), time: formatDateTime(hook.used) })}
            </span>
            <span class="actions">
              <ConfirmButton
                variant=""
                question={say('confirmReplaceWebhook', { name: hook.name })}
                yes={say('hookReplaceYes')}
                onYes={() => void createHook(hook.name).then(showProblem)}
              >
                {say('hookReplace')}
                <span class="for-readers"> {hook.name}</span>
              </ConfirmButton>
              <ConfirmButton
                question={say('confirmDeleteWebhook', { name: hook.name })}
                yes={say('deleteWebhook')}
                onYes={() => void sendAndReload(`unhook|${room.name}|${hook.name}`).then(showProblem)}
              >
                {say('revoke')}
                <span class="for-readers"> {hook.name}</span>
              </ConfirmButton>
            </span>
          </li>
        ))}
      </ul>
      {hooks?.length === 0 && <p class="soft">{say('noHooks')}</p>}
    </>
  );
}

interface CreatedHook {
  readonly name: string;
  readonly address: string;
  /** The body of a sample post. */
  readonly body: string;
}

/** Shows a new webhook's URL, which cannot be retrieved later. */
function NewWebhookUrl({ name, address, body }: CreatedHook): JSX.Element {
  return (
    <div class="new-address" role="status">
      <Copyable label={say('webhookUrlFor', { name })} text={address} />
      <p class="soft">{say('tryIt')}</p>
      <pre>{`curl -d '${body}' ${address}`}</pre>
    </div>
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
      {supports(state, 'notificationLevels') && (
        <NotifyChoice conversation={conversation} session={session} />
      )}
      <p class="soft" role="status">
        {say(isBlocked ? 'blockedNow' : 'blockHelp', { name: shown })}
      </p>
      <Problem text={problem} />
      <Button variant={isBlocked ? 'plain' : 'danger'} onClick={() => void toggleBlock()}>
        {say(isBlocked ? 'unblock' : 'block', { name: shown })}
      </Button>
    </Dialog>
  );
}

/** Sets whether the conversation is a favourite, shown at the top of the list on all devices. */
function StarChoice({ conversation, session }: NotifyChoiceProps): JSX.Element {
  const [problem, setProblem] = useState('');
  /** The optimistic value, until the cluster replies. */
  const [chosen, setChosen] = useState<boolean | null>(null);

  const choose = async (isStarred: boolean): Promise<void> => {
    setChosen(isStarred);
    const outcome = await session.command(`star|${conversation.name}|${isStarred ? 'yes' : 'no'}`);
    setProblem(outcome.kind === 'done' ? '' : outcome.why);
    setChosen(null);
  };

  return (
    <label class="check">
      <input
        type="checkbox"
        checked={chosen ?? conversation.isStarred}
        onChange={({ currentTarget }) => void choose(currentTarget.checked)}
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
function NotifyChoice({ conversation, session }: NotifyChoiceProps): JSX.Element {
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
      onChoose={(level) => void choose(level)}
    />
  );
}

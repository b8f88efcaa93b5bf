/*
 * The main panel, which shows the open conversation. A line is one item of its history, and a line's `about`
 * is the ID of the message that it replies to, or 0. A comment is a reply that appears only in its thread. Of
 * a room, `role` says whether the user is a member, and `rank` also distinguishes room operators.
 */

import type { JSX } from 'preact';
import { useCallback, useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { parseFileText } from '../../../chat/text/file-address.ts';
import { roomEventIn } from '../../../chat/text/room-events.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { Composer, useComposerTarget, useTargetProps } from '../composer/composer.tsx';
import { useFiles } from '../files/file-field.tsx';
import { Gallery } from '../files/gallery.tsx';
import { say, sayWith } from '../i18n/say.ts';
import { pendingEdits, unconfirmedIn, type ChatState } from '../model/chat-state.ts';
import {
  hasComments,
  isCountable,
  isDirectOrGroup,
  isRoom,
  keyOf,
  loadedLine,
  lineAddress,
  linesOf,
  newConversation,
  groupMembersOf,
  type Route,
  type Conversation,
} from '../model/conversation.ts';
import { supports } from '../model/features.ts';
import { summarizeReplies } from '../model/history.ts';
import { isMemberOf } from '../model/membership.ts';
import { displayName, groupInitials, conversationName } from '../model/names.ts';
import type { VisibleRange } from '../model/reading.ts';
import { isDeactivated } from '../model/roles.ts';
import { JoinRoom, ReadOnlyNotice } from '../navigation/join-room.tsx';
import { PersonDialog, RoomDialog } from '../rooms/conversation-dialogs.tsx';
import type { ChatSession, Outcome } from '../session/chat-session.ts';
import type { Drafts, RecentEmoji } from '../session/drafts.ts';
import { usePreview } from '../session/preview.ts';
import { threadRootOf } from '../session/related-lines.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';
import { Lock } from '../ui/badges.tsx';
import { Avatar, Icon, IconButton, Problem } from '../ui/elements.tsx';
import { useMessageSheets } from './message-sheets.tsx';
import { MessageActionsContext } from './message-actions.ts';
import { RepliesContext } from './message.tsx';
import { Messages, useReadPosition } from './messages.tsx';
import { useOpenThread } from './open-thread.ts';
import { Pinned } from './pinned.tsx';
import { ThreadView } from './thread-view.tsx';
import type { Refusals } from './unsent-messages.tsx';

interface ConversationViewProps {
  readonly name: string;
  /** The route, which may name a line to show. */
  readonly route: Route;
  readonly state: ChatState;
  readonly session: ChatSession;
  readonly drafts: Drafts;
  readonly recentEmoji: RecentEmoji;
  /** Reports which lines are on screen. */
  readonly onSeen: (seen: VisibleRange) => void;
}

/** The open conversation, with its header, messages and composer. An open thread is shown beside it. */
export function ConversationView(props: ConversationViewProps): JSX.Element {
  const { name, route, state, session, drafts, recentEmoji, onSeen } = props;
  const conversation = state.conversations.get(keyOf(name)) ?? newConversation(name);
  const room = state.rooms.get(keyOf(name));
  const me = state.account?.name ?? '';
  // The message that the user is replying to or editing, if any.
  const target = useComposerTarget(conversation, session, drafts);
  const { replyingTo, editing } = target;
  const [problem, setProblem] = useState('');
  // The tab on which the details dialog opens; null while it is closed.
  const [detailsTab, setDetailsTab] = useState<'about' | 'people' | null>(null);
  const isOtherPerson = !isRoom(name) && keyOf(name) !== keyOf(me);
  // Runs a `join` or `create` command. Commands keep their order, so the user can already write while it is
  // pending.
  const [isJoining, setIsJoining] = useState(false);
  const joinOrCreate = async (command: string): Promise<void> => {
    setProblem('');
    setIsJoining(true);
    const outcome = await session.command(command);
    setIsJoining(false);
    if (outcome.kind === 'refused') setProblem(outcome.why);
  };
  // A user who is not a member sees a prompt to join. It replaces the messages, unless they can be previewed.
  const isNonMember = isRoom(name) && state.isLoaded && !isMemberOf(room) && !isJoining;
  const preview = usePreview(name, state, session);
  const showsMessages = !isNonMember || preview === 'shown';
  const isReadOnly = room !== undefined && (isJoining ? room.writes !== 'all' : !room.mayWrite);
  const edits = useMemo(() => pendingEdits(state), [state.outgoing]);
  const { history, annotations } = session;
  const readPosition = useReadPosition(conversation, history, me, state.isLoaded);
  const onOlder = useCallback(() => void history.loadOlder(name), [history, name]);
  const onNewer = useCallback(() => void history.loadNewer(name), [history, name]);
  const people = useCallback(() => session.mentionable(name), [session, name]);
  const showOutcome = (outcome: Outcome): void =>
    setProblem(outcome.kind === 'done' ? '' : say('editFailed', { why: outcome.why }));
  const targetProps = useTargetProps(target, conversation.name, session, showOutcome);
  const thread = useOpenThread();
  const replyInThread = useCallback(
    (line: ConversationLine): void =>
      void threadRootOf(session, line).then(({ id }) => thread.open(id, { shouldFocusComposer: true })),
    [session],
  );
  /** `sheet` is the open popup of a message, such as its menu. */
  const { actions, sheet } = useMessageSheets({
    conversation,
    state,
    session,
    recentEmoji,
    onReply: hasComments(state, name) ? replyInThread : target.replyTo,
    onEdit: target.edit,
    onThread: thread.open,
    onOutcome: (outcome) => setProblem(outcome.kind === 'done' ? '' : outcome.why),
  });
  // Runs only on opening. A conversation that is marked as unread while it is open must stay unread.
  useLayoutEffect(() => {
    if (readPosition.isKnown) session.marks.setOpen(conversation);
  }, [readPosition.isKnown]);
  const jumpToUnread = async (): Promise<void> => {
    const addressBefore = location.hash;
    const id = await history.findUnread(name);
    if (id > 0 && location.hash === addressBefore) location.replace(lineAddress(name, id));
  };
  /**
   * Set after a link to a comment has opened its thread. While the route is `from`, the room scrolls to `to`,
   * the thread's first message, instead.
   */
  const [redirect, setRedirect] = useState<{ readonly from: Route; readonly to: Route } | null>(null);
  // The route that has been followed. A link into a room may have to wait for the preview, or for the join.
  const followed = useRef<Route | null>(null);
  useAsyncEffect([route, showsMessages], async (isCurrent) => {
    const id = route.line;
    if (id === null || !showsMessages || followed.current === route) return;
    await history.open(name, id);
    const line = loadedLine(session.state.value, name, id);
    if (line !== undefined) followed.current = route;
    const root = line?.isComment === true ? await threadRootOf(session, line) : null;
    if (root === null || !isCurrent()) return;
    thread.open(root.id, { replyId: id });
    setRedirect({
      from: route,
      to: { conversation: name, line: root.isComment === true ? null : root.id },
    });
    if (root.isComment !== true) await history.open(name, root.id);
  });
  // An excerpt is a range of older history, which is shown instead of the newest lines after a jump.
  const { pages } = conversation.excerpt ?? conversation;
  const replies = useMemo(() => summarizeReplies(pages), [pages]);
  useEffect(() => {
    annotations.load(name);
    const authors = pages.flatMap(({ lines }) => lines.map(({ from }) => from));
    void session.people.ensure(isOtherPerson ? [name, ...authors] : authors);
    if (state.isLoaded)
      void session.lists.findRenamedRooms(pages.flatMap(({ lines }) => lines.map(({ text }) => text)));
  }, [session, name, pages, state.rules, state.isLoaded]);
  // After leaving the conversation, it opens with the newest lines again.
  useEffect(() => () => history.showNewest(name), [history, name]);
  const files = useFiles(conversation.name, session, supports(state, 'files') && !isNonMember, setProblem);
  const send = (text: string): void => {
    history.showNewest(name);
    target.replyTo(null);
    target.stopEditing('done');
    const hasFiles = files.field?.hasFiles === true;
    const replyTo = replyingTo === null ? null : { id: replyingTo.id, to: conversation.name };
    if (hasFiles && (replyTo === null || supports(state, 'fileReplies')))
      return session.files.send(conversation.name, text, replyTo);
    // An older cluster cannot store a file as a reply. The text is then sent as the reply, and the files
    // follow.
    const isReply = replyTo !== null && text.trim() !== '';
    if (!hasFiles || isReply) session.send({ to: conversation.name, text, about: replyTo?.id ?? 0 });
    if (hasFiles) session.files.send(conversation.name, isReply ? '' : text);
  };
  const refusals: Refusals = {
    all: state.refused.filter(({ to }) => keyOf(to) === keyOf(name)),
    onRetry: (message) => {
      session.dismiss(message);
      session.send(message);
    },
    onEdit: (message) => {
      session.dismiss(message);
      const text = parseFileText(message.text)?.caption ?? message.text;
      // A refused comment returns to its thread's composer, whose draft key is `/` and the ID of the thread's
      // first message.
      const threadRootId = message.isComment === true ? message.about : 0;
      drafts.restore(threadRootId > 0 ? `/${threadRootId}` : conversation.name, text);
      if (threadRootId > 0) thread.open(threadRootId, { shouldFocusComposer: true });
    },
    onDismiss: (message) => session.dismiss(message),
  };
  /** Starts editing the user's last message, or the one before the message that is being edited. */
  const editPrevious = (): void => {
    const mine = linesOf(conversation).filter((line) => isCountable(line) && keyOf(line.from) === keyOf(me));
    const previous = mine.findLast(({ id }) => id < (editing?.id ?? Infinity));
    if (previous !== undefined) target.edit(previous);
  };
  const mayPin = isDirectOrGroup(state, name) || room?.rank === 'owner' || room?.rank === 'operator';
  const unpin = ({ id }: ConversationLine): void => void session.command(`unpin|${id}`).then(showOutcome);
  const joinPrompt = isNonMember ? (
    <JoinRoom
      name={name}
      line={route.line}
      state={state}
      session={session}
      refusals={refusals}
      draft={drafts.of(conversation.name)}
      isBelowMessages={showsMessages}
      problem={problem}
      onEnter={(command) => void joinOrCreate(command)}
    />
  ) : null;

  const panel = (
    <section
      class={`conversation ${files.isDropping ? 'dropping' : ''} ${thread.rootId > 0 ? 'beside-thread' : ''}`}
      aria-label={say('conversationWith', { name: conversationName(state, name) })}
      data-conversation={name}
      data-drop={say('dropFiles')}
      {...files.dropping}
    >
      <ConversationHeader
        conversation={conversation}
        state={state}
        session={session}
        onDetails={isMemberOf(room) || isOtherPerson ? setDetailsTab : null}
      />
      {!showsMessages ? (
        preview === 'none' && joinPrompt
      ) : (
        <MessageActionsContext.Provider value={actions}>
          <Pinned pins={conversation.pins} onUnpin={mayPin ? unpin : null} />
          <Gallery lines={linesOf(conversation).filter(({ isComment }) => isComment !== true)}>
            <RepliesContext.Provider value={replies}>
              <Messages
                conversation={conversation}
                me={me}
                readPosition={readPosition}
                waiting={unconfirmedIn(state, conversation).filter(({ isComment }) => isComment !== true)}
                edits={edits}
                refusals={refusals}
                intro={<ConversationIntro conversation={conversation} state={state} />}
                route={redirect?.from === route ? redirect.to : route}
                quoted={state.quoted}
                onMenu={actions.onMenu}
                onOlder={onOlder}
                onNewer={onNewer}
                onNewest={() => history.showNewest(name)}
                onSeen={onSeen}
                onUnread={() => void jumpToUnread()}
                onReadAll={() => session.marks.readAll(name)}
              />
            </RepliesContext.Provider>
          </Gallery>
          {!isNonMember && <Problem text={problem} />}
          {isNonMember ? (
            joinPrompt
          ) : isReadOnly ? (
            <ReadOnlyNotice room={room} draft={drafts.of(conversation.name)} />
          ) : (
            <Composer
              draftKey={conversation.name}
              room={isDirectOrGroup(state, name) ? null : conversation.name}
              session={session}
              label={say('messageTo', { name: conversationName(state, conversation.name) })}
              drafts={drafts}
              recentEmoji={recentEmoji}
              people={people}
              files={files.field}
              {...targetProps}
              onSend={send}
              onEditPrevious={editPrevious}
            />
          )}
          {sheet}
        </MessageActionsContext.Provider>
      )}
      {detailsTab !== null && isOtherPerson && (
        <PersonDialog
          conversation={conversation}
          state={state}
          session={session}
          onClose={() => setDetailsTab(null)}
        />
      )}
      {detailsTab !== null && room !== undefined && (
        <RoomDialog
          room={room}
          conversation={conversation}
          state={state}
          session={session}
          drafts={drafts}
          section={detailsTab}
          onClose={() => setDetailsTab(null)}
        />
      )}
    </section>
  );
  return (
    <>
      {panel}
      {thread.rootId > 0 && showsMessages && (
        <ThreadView
          key={thread.rootId}
          rootId={thread.rootId}
          purpose={thread.purpose}
          conversation={conversation}
          state={state}
          session={session}
          drafts={drafts}
          recentEmoji={recentEmoji}
          refusals={refusals}
          joinPrompt={joinPrompt}
          onClose={thread.close}
        />
      )}
    </>
  );
}

/** Whether the page came from a loopback address, which other people cannot open. */
const isLoopback = /^(localhost|127\.|\[::1\])/.test(location.hostname);

/**
 * The introduction above the first message. It names the conversation, and suggests next steps while the user
 * is alone.
 */
function ConversationIntro({
  conversation,
  state,
}: Pick<ConversationHeaderProps, 'conversation' | 'state'>): JSX.Element {
  const { name, excerpt } = conversation;
  const isAlone = state.people.size < 2 && state.online.size < 2;
  // Earlier lines may exist but be hidden, if the room does not show its history to new members.
  const hidesEarlierLines = isRoom(name) && state.rooms.get(keyOf(name))?.past !== 'shown';
  // Showing the history does not uncover what was hidden before. An excerpt may lack the line that says so.
  const mayHaveHidden = isRoom(name) && (excerpt !== null || linesOf(conversation).some(opensHistory));
  const beginning = mayHaveHidden ? say('Earlier messages may be hidden from you.') : say('noEarlier');
  const nextSteps = isLoopback
    ? say('firstUserHint')
    : sayWith('inviteOthersHint', { address: <b>{location.origin}</b> });
  return (
    <>
      <strong dir="auto" aria-hidden="true">
        {conversationName(state, name)}
      </strong>
      <p>{isAlone ? nextSteps : hidesEarlierLines ? say('historySinceJoining') : beginning}</p>
    </>
  );
}

/** Whether a line records a change of settings, after which newcomers can read only the later messages. */
const opensHistory = ({ kind, text }: ConversationLine): boolean =>
  kind === 'room' && ['opened', 'shows-all'].includes(roomEventIn(text)?.kind ?? '');

interface ConversationHeaderProps {
  readonly conversation: Conversation;
  readonly state: ChatState;
  readonly session: ChatSession;
  /** Opens the details dialog on the given tab; null if there is no such dialog. */
  readonly onDetails: ((tab: 'about' | 'people') => void) | null;
}

/**
 * The header of a conversation, with the name and status of the other person, or the name, member count and
 * topic of the room.
 */
function ConversationHeader({
  conversation,
  state,
  session,
  onDetails,
}: ConversationHeaderProps): JSX.Element {
  const { name } = conversation;
  const shown = conversationName(state, name);
  const groupMembers = groupMembersOf(state, name);
  // The account name is always shown beside the title.
  const title = isRoom(name) ? shown : displayName(state.people, name);
  const roomLabel = say(groupMembers === null ? 'aboutRoom' : 'aboutConversation');
  const detailsLabel = isRoom(name) ? roomLabel : say('aboutPerson', { name: shown });
  const isUnknown = useIsUnknownAccount(conversation, session);
  const room = state.rooms.get(keyOf(name));
  return (
    <header>
      <a class="back" href="#" aria-label={say('allConversations')}>
        <Icon name="back" />
      </a>
      <Avatar
        name={name}
        shown={shown}
        letters={groupInitials(state, name)}
        presence={state.online.has(keyOf(name)) ? 'online' : 'offline'}
      />
      <div class="who">
        <h2 dir="auto">
          {title}
          {groupMembers === null && room?.entry === 'invited' && <Lock />}
          {title !== name && !isRoom(name) && <span class="soft"> {name}</span>}
        </h2>
        <p class="soft" dir="auto">
          {room !== undefined && (
            <button type="button" disabled={onDetails === null} onClick={() => onDetails?.('people')}>
              {say('members', { n: room.members })}
            </button>
          )}
          {isUnknown ? say('unknownAccount') : subtitleOf(name, state)}
        </p>
      </div>
      {onDetails !== null && (
        <IconButton icon="more" label={detailsLabel} onClick={() => onDetails('about')} />
      )}
    </header>
  );
}

/** Returns the text below the title, which is a room's topic or a person's presence and status. */
function subtitleOf(name: string, { account, rooms, people, online, blocked }: ChatState): string {
  const key = keyOf(name);
  const topic = rooms.get(key)?.topic ?? '';
  if (isRoom(name)) return topic === '' ? '' : ` · ${topic}`;
  if (key === keyOf(account?.name ?? '')) return say('notes');
  if (isDeactivated(people, name)) return say('deactivated');
  if (blocked.has(key)) return say('youBlocked');
  const { away = '', status = '' } = people.get(key) ?? {};
  const presence = say(online.has(key) ? 'online' : 'offlineDeliveredLater');
  return [away === '' ? presence : say('away', { why: away }), status].filter(Boolean).join(' · ');
}

/**
 * Whether no account has this name, because it was mistyped or the link is outdated. `last` is the ID of the
 * newest line, so above 0 it proves that the account exists.
 */
function useIsUnknownAccount({ name, last }: Conversation, session: ChatSession): boolean {
  const [isUnknown, setIsUnknown] = useState(false);
  useAsyncEffect([name, last, session], async (isCurrent) => {
    if (last > 0) setIsUnknown(false);
    else if (!isRoom(name)) await session.exists(name).then((exists) => isCurrent() && setIsUnknown(!exists));
  });
  return isUnknown;
}

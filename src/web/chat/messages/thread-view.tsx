/*
 * The thread panel. A thread is a first message (its root) with all replies to it. A line is one stored
 * message, and its `about` is the ID of the message that it replies to, or 0. A comment is a reply that
 * appears only in the thread, and not in the room.
 */

import type { JSX } from 'preact';
import { useContext, useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { partsOf } from '../../../chat/text/whole-message.ts';
import { parseConversationLine, type ConversationLine } from '../../../client/server-line.ts';
import { Composer, useComposerTarget, useTargetProps } from '../composer/composer.tsx';
import { useFiles } from '../files/file-field.tsx';
import { Gallery } from '../files/gallery.tsx';
import { say } from '../i18n/say.ts';
import { pendingEdits, unconfirmedIn, type ChatState } from '../model/chat-state.ts';
import {
  hasComments,
  isDirectOrGroup,
  isRoom,
  isText,
  keyOf,
  loadedLine,
  type Conversation,
} from '../model/conversation.ts';
import { supports } from '../model/features.ts';
import type { Page } from '../model/history.ts';
import { mayPreview, readRequest } from '../model/membership.ts';
import { conversationName } from '../model/names.ts';
import { sharesQuote, continuesGroup } from '../model/rows.ts';
import { currentThreadLines } from '../model/threads.ts';
import { MuteThread } from '../navigation/activity.tsx';
import { ReadOnlyNotice } from '../navigation/join-room.tsx';
import type { ChatSession, Outcome } from '../session/chat-session.ts';
import type { Drafts, RecentEmoji } from '../session/drafts.ts';
import { loadMessage } from '../session/related-lines.ts';
import { hasUserFocus } from '../session/tab.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';
import { hasKeyboard, IconButton, Problem } from '../ui/elements.tsx';
import { NamesContext } from '../ui/names-context.ts';
import { MessageActionsContext } from './message-actions.ts';
import { useMessageSheets } from './message-sheets.tsx';
import { RepliesContext, MessagePage } from './message.tsx';
import { moveAmongMessages, highlight, openRowMenu, onLongPress } from './messages.tsx';
import { threadEntry, type ThreadPurpose } from './open-thread.ts';
import { StickyDay } from './sticky-day.tsx';
import { RefusedMessages, type Refusals, WaitingMessage } from './unsent-messages.tsx';
import { useVisibleRows } from './visible-rows.ts';

interface ThreadViewProps {
  /** The ID of the thread's first message. */
  readonly rootId: number;
  readonly purpose: ThreadPurpose;
  readonly conversation: Conversation;
  readonly state: ChatState;
  readonly session: ChatSession;
  readonly drafts: Drafts;
  readonly recentEmoji: RecentEmoji;
  readonly refusals: Refusals;
  /** Replaces the composer while the user has not joined the room. */
  readonly joinPrompt?: JSX.Element | null;
  readonly onClose: () => void;
}

const NO_REPLIES = new Map();
/** A `Watch` that does nothing. A thread is always rendered in full, because few threads are long. */
const watchNothing = () => (): void => undefined;

/** The thread panel beside the conversation. It shows a message, all its replies, and a composer. */
export function ThreadView(props: ThreadViewProps): JSX.Element {
  const { rootId, purpose, conversation, state, session, drafts, recentEmoji, refusals, onClose } = props;
  const { shown, me } = useContext(NamesContext);
  const { fetchedLines, isLoaded } = useThread(rootId, conversation, state, session);
  const { pages, excerpt } = conversation;
  const lines = useMemo(
    () => currentThreadLines(fetchedLines, [...(excerpt?.pages ?? []), ...pages]),
    [fetchedLines, pages, excerpt],
  );
  const page = useMemo(
    (): Page => ({ key: -rootId, lines: lines.map((line) => withoutRootQuote(line, rootId)) }),
    [lines],
  );
  const lineIds = new Set([rootId, ...lines.map(({ id }) => id)]);
  const isInThread = ({ about }: { readonly about: number }): boolean => lineIds.has(about);
  const edits = useMemo(() => pendingEdits(state), [state.outgoing]);
  const [problem, setProblem] = useState('');
  const showOutcome = (outcome: Outcome): void => setProblem(outcome.kind === 'done' ? '' : outcome.why);
  // The thread has its own draft key, so that its draft and files are separate from the conversation's.
  const draftKey = `/${rootId}`;
  const target = useComposerTarget({ ...conversation, name: draftKey }, session, drafts);
  const { replyingTo } = target;
  const targetProps = useTargetProps(target, conversation.name, session, showOutcome);
  const isPreview = mayPreview(state, conversation.name);
  const files = useFiles(draftKey, session, supports(state, 'fileReplies') && !isPreview, setProblem);
  // Whether replies are sent as comments by default. A checkbox also sends one to the room.
  const staysInThread = useHasComments(rootId, conversation.name, state);
  const [alsoSendsToRoom, setAlsoSendsToRoom] = useState(false);
  const send = (text: string): void => {
    const about = replyingTo?.id ?? rootId;
    const destination = {
      to: conversation.name,
      ...(staysInThread && !alsoSendsToRoom && ({ isComment: true } as const)),
    };
    if (files.field?.hasFiles === true) session.files.send(draftKey, text, { ...destination, id: about });
    else session.send({ ...destination, text, about });
    target.replyTo(null);
    setAlsoSendsToRoom(false);
    scroller.current?.scrollTo({ top: 0, behavior: 'instant' });
  };
  const editPrevious = (): void => {
    const mine = lines.filter((line) => isText(line) && !line.isContinued && keyOf(line.from) === keyOf(me));
    const previous = mine.findLast(({ id }) => id < (target.editing?.id ?? Infinity));
    if (previous !== undefined) target.edit(previous);
  };
  const room = state.rooms.get(keyOf(conversation.name));
  const { actions, sheet } = useMessageSheets({
    conversation,
    state,
    session,
    recentEmoji,
    onReply: target.replyTo,
    onEdit: target.edit,
    onThread: null,
    onOutcome: showOutcome,
  });
  useEffect(() => {
    // The reactions of a page are requested only once, so this waits until the whole thread is loaded.
    if (isLoaded) session.annotations.loadPages(conversation.name, [page]);
    void session.people.ensure(lines.map(({ from }) => from));
  }, [session, page, isLoaded]);
  const scroller = useRef<HTMLDivElement>(null);
  // Marks the visible replies as read in Activity, the user's list of mentions and replies. They stay unread
  // in the room, which stores only the last line read.
  const visibleRows = useVisibleRows(scroller, true, ({ first: top, last }) => {
    if (hasUserFocus()) session.activity.markRead(({ id }) => lineIds.has(id) && id >= top && id <= last);
  });
  useEffect(() => {
    visibleRows.checkSoon();
    addEventListener('focus', visibleRows.checkSoon);
    return () => removeEventListener('focus', visibleRows.checkSoon);
  }, [lines, state.activity?.lines]);
  const panel = useRef<HTMLElement>(null);
  // Records the focused element before the field takes the focus, to restore it on closing.
  const [focusedBefore] = useState(() => document.activeElement);
  useLayoutEffect(() => {
    if (!hasKeyboard()) panel.current?.focus();
    return () => {
      if (focusedBefore instanceof HTMLElement) focusedBefore.focus();
    };
  }, []);
  useLayoutEffect(() => {
    if (purpose.shouldFocusComposer === true) panel.current?.querySelector('textarea')?.focus();
  }, [purpose]);
  /** The last `purpose` whose target reply has been scrolled to, so that it is scrolled to only once. */
  const [scrolledFor, setScrolledFor] = useState<ThreadPurpose | null>(null);
  const openMenu = (row: HTMLElement): void => openRowMenu(row, lines, actions.onMenu);
  const author = lines[0] === undefined ? '' : shown(lines[0].from);
  return (
    <section
      class={`conversation thread ${files.isDropping ? 'dropping' : ''}`}
      ref={panel}
      tabIndex={-1}
      aria-label={say('repliesTo', { name: author })}
      data-drop={say('dropFiles')}
      {...files.dropping}
    >
      <header>
        <div class="who">
          <h2 dir="auto">{say('replies')}</h2>
          <p class="soft" dir="auto">
            {isRoom(conversation.name) && `${conversationName(state, conversation.name)} · `}
            {say('toPerson', { name: author })}
          </p>
        </div>
        {isRoom(conversation.name) && !isPreview && (
          <MuteThread first={rootId} state={state} session={session} />
        )}
        <IconButton icon="close" label={say('closeReplies')} onClick={onClose} />
      </header>
      <MessageActionsContext.Provider value={actions}>
        <RepliesContext.Provider value={NO_REPLIES}>
          <Gallery lines={lines}>
            <div class="messages">
              <div
                class="scroller"
                ref={scroller}
                onScroll={visibleRows.checkSoon}
                tabIndex={0}
                role="region"
                aria-label={say('replies')}
                onKeyDown={(event) => {
                  if (event.key === 'Escape') onClose();
                  else moveAmongMessages(event, openMenu);
                }}
                onContextMenu={(event) => onLongPress(event, openMenu)}
              >
                <div class="content">
                  <MessagePage
                    page={page}
                    before={undefined}
                    me={me}
                    receivedUpTo={conversation.receivedUpTo}
                    firstUnread={0}
                    targetId={isLoaded && scrolledFor !== purpose ? (purpose.replyId ?? null) : null}
                    isThread
                    keptId={rootId}
                    watch={watchNothing}
                    quoted={state.quoted}
                    edits={edits}
                    reactions={conversation.reactions}
                    onFound={(row) => {
                      highlight(row);
                      setScrolledFor(purpose);
                    }}
                  />
                  <ol class="lines">
                    {unconfirmedIn(state, conversation)
                      .filter(isInThread)
                      .map(({ text, about }, at) => (
                        // A direct reply to the first message does not quote it.
                        <WaitingMessage
                          key={at}
                          text={text}
                          quoted={about === rootId ? null : state.quoted.get(about)}
                          repeatsQuote={at === 0 && sharesQuote(lines.at(-1), about)}
                          follows={
                            at > 0 ||
                            (lines.at(-1)?.about !== 0 && continuesGroup(lines.at(-1), me, Date.now()))
                          }
                        />
                      ))}
                    <RefusedMessages refusals={{ ...refusals, all: refusals.all.filter(isInThread) }} />
                  </ol>
                </div>
              </div>
              <StickyDay scroller={scroller} />
            </div>
          </Gallery>
        </RepliesContext.Provider>
        <Problem text={problem} />
        {props.joinPrompt ??
          (room?.mayWrite === false ? (
            <ReadOnlyNotice room={room} draft={drafts.of(draftKey)} />
          ) : (
            <Composer
              draftKey={draftKey}
              room={isDirectOrGroup(state, conversation.name) ? null : conversation.name}
              session={session}
              label={say('yourReply')}
              drafts={drafts}
              recentEmoji={recentEmoji}
              people={() => session.mentionable(conversation.name)}
              files={files.field}
              {...targetProps}
              onSend={send}
              onEditPrevious={editPrevious}
            >
              {staysInThread && target.editing === null && (
                <label class="also">
                  <input
                    type="checkbox"
                    checked={alsoSendsToRoom}
                    onChange={({ currentTarget }) => {
                      setAlsoSendsToRoom(currentTarget.checked);
                      // After a click, Enter must still send the text.
                      if (currentTarget.closest('.also:hover') !== null && hasKeyboard())
                        panel.current?.querySelector('textarea')?.focus();
                    }}
                  />
                  {say('alsoSendTo', { room: conversationName(state, conversation.name) })}
                </label>
              )}
            </Composer>
          ))}
        {sheet}
      </MessageActionsContext.Provider>
    </section>
  );
}

/** Removes the quote from a direct reply to the thread's first message. */
const withoutRootQuote = (line: ConversationLine, rootId: number): ConversationLine =>
  line.about === rootId ? { ...line, about: 0 } : line;

/**
 * Whether replies stay in this thread by default. The value is saved in `history.state`, so that a reply
 * written offline after a reload does not go to the room.
 */
function useHasComments(rootId: number, name: string, state: ChatState): boolean {
  const stored = state.rooms.has(keyOf(name)) ? undefined : threadEntry().hasComments;
  const staysInThread = stored ?? hasComments(state, name);
  useLayoutEffect(() => {
    if (threadEntry().thread === rootId)
      history.replaceState({ thread: rootId, hasComments: staysInThread }, '');
  }, [staysInThread]);
  return staysInThread;
}

/** Loads a thread from the cluster, page by page. Until then, returns its first message if that is loaded. */
function useThread(
  rootId: number,
  conversation: Conversation,
  state: ChatState,
  session: ChatSession,
): { readonly fetchedLines: readonly ConversationLine[]; readonly isLoaded: boolean } {
  const [loaded, setLoaded] = useState(() => [loadedLine(state, conversation.name, rootId) ?? []].flat());
  const [isLoaded, setIsLoaded] = useState(false);
  const isConnected = state.connection.kind === 'connected';

  // Reloads after a reconnection or a gap, because lines may have been missed.
  useAsyncEffect([rootId, session, isConnected, conversation.gaps], async (isCurrent) => {
    if (!isConnected) return;

    const lines: ConversationLine[] = [];
    const addLines = (page: readonly ConversationLine[]): void => {
      const tracked = page.map((line) => [line.id, line] as const);
      session.state.change((now) => ({ ...now, quoted: new Map([...now.quoted, ...tracked]) }));
      lines.push(...page);
      setLoaded([...lines]);
    };

    // `cursor` is empty for the first page, `|ID` for later ones, and undefined after the last.
    let cursor: string | undefined = '';
    while (cursor !== undefined) {
      const reply = await session.request(
        readRequest(session.state.value, conversation.name, `thread|${rootId}${cursor}`),
      );
      if (reply.code !== 'ok' || !isCurrent()) return;
      addLines(reply.lines.flatMap((fields) => parseConversationLine(fields) ?? []));
      cursor = /^more(\|\d+)/.exec(reply.text)?.[1];
    }

    // The other files of the first message are not replies, so the cluster does not list them.
    const parts = lines[0] === undefined ? [] : partsOf(await loadMessage(session, lines[0]));
    if (!isCurrent()) return;
    addLines(parts.filter(({ id }) => id !== rootId));
    setIsLoaded(true);
  });

  // Prefers the copies in `state.quoted`, which receive edits and deletions even if the room has not loaded
  // these lines.
  const fetchedLines = useMemo(
    () => loaded.flatMap((line) => (state.quoted.has(line.id) ? (state.quoted.get(line.id) ?? []) : line)),
    [loaded, state.quoted],
  );
  return { fetchedLines, isLoaded };
}

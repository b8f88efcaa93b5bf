/*
 * The page without its DOM. These components call the page's real hooks, which load what a view needs. They
 * follow `Layout`, `ConversationView`, `ThreadView` and `ActivityView`, but keep their result as data.
 */

import { h, type VNode } from 'preact';
import { useEffect, useLayoutEffect } from 'preact/hooks';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import { useComposerTarget, type ComposerTarget } from '../../../../src/web/chat/composer/composer-target.ts';
import { useDetailsOfLines } from '../../../../src/web/chat/messages/line-details.ts';
import { useReadPosition } from '../../../../src/web/chat/messages/read-position.ts';
import { useThread } from '../../../../src/web/chat/messages/thread-lines.ts';
import { useWholeTexts } from '../../../../src/web/chat/messages/whole-texts.ts';
import {
  isRoom,
  keyOf,
  newConversation,
  type Conversation,
} from '../../../../src/web/chat/model/conversation.ts';
import { isMemberOf } from '../../../../src/web/chat/model/membership.ts';
import { NOTHING_VISIBLE } from '../../../../src/web/chat/model/reading.ts';
import { useActivityRows, type ActivityRows } from '../../../../src/web/chat/navigation/activity-rows.ts';
import type { ChatProps } from '../../../../src/web/chat/session/chat-session.ts';
import { usePreview } from '../../../../src/web/chat/session/preview.ts';
import { Store, useStore } from '../../../../src/web/chat/session/store.ts';
import type { Tab } from '../../../../src/web/chat/session/tab.ts';

/** What the user has opened. `thread` is the ID of the open thread's first message, or 0. */
export type Place =
  | { readonly kind: 'list' }
  | { readonly kind: 'activity' | 'threads' }
  | { readonly kind: 'conversation'; readonly name: string; readonly thread: number };

/** More redirects in a row than the rooms of a run have renames. */
const MAX_REDIRECTS = 50;

/** The place of one page, and what its components have last computed. */
export class Screen {
  readonly place = new Store<Place>({ kind: 'list' });
  /** The open conversation and its pins; null while a prompt to join replaces the messages. */
  open: { readonly conversation: Conversation; readonly pins: readonly ConversationLine[] } | null = null;
  thread: readonly ConversationLine[] = [];
  activity: ActivityRows | null = null;
  /** The composer of the open conversation; null while there is none. */
  composer: ComposerTarget | null = null;
  /** The message that the user has chosen to reply to since the conversation was opened, or 0. */
  repliedToId = 0;
  /** How many of the newest loaded lines fit on the screen. */
  height = Infinity;
  /** The IDs of the lines that have been on the screen. */
  readonly displayed = new Set<number>();
  /** How often the address has followed a rename since the user opened a place. */
  #redirects = 0;

  go(place: Place): void {
    this.#redirects = 0;
    this.place.change(() => place);
  }

  get redirectsForEver(): boolean {
    return this.#redirects >= MAX_REDIRECTS;
  }

  redirect(name: string): void {
    this.#redirects += 1;
    if (!this.redirectsForEver) this.place.change(() => ({ kind: 'conversation', name, thread: 0 }));
  }
}

interface PageProps {
  readonly tab: Tab;
  readonly screen: Screen;
}

interface ViewProps extends PageProps, ChatProps {}

export function App({ tab, screen }: PageProps): VNode<ViewProps> | null {
  const state = useStore(tab.session.state);
  return state.account === null ? null : h(Layout, { tab, screen, state, session: tab.session });
}

function Layout(props: ViewProps) {
  const { tab, screen, state } = props;
  const place = useStore(screen.place);
  const openName = place.kind === 'conversation' ? place.name : null;

  const newName = openName === null ? undefined : state.renamed.get(keyOf(openName));
  useEffect(() => {
    if (newName !== undefined) screen.redirect(newName);
  }, [newName]);
  useLayoutEffect(() => tab.setView(openName, NOTHING_VISIBLE), [openName]);

  if (place.kind === 'list') return null;
  if (place.kind !== 'conversation') return h(ActivityView, { ...props, view: place.kind });
  return h(ConversationView, { ...props, key: keyOf(place.name), name: place.name, rootId: place.thread });
}

function ActivityView(props: ViewProps & { readonly view: 'activity' | 'threads' }): null {
  props.screen.activity = useActivityRows(props, props.view);
  return null;
}

interface ConversationProps extends ViewProps {
  readonly name: string;
  readonly rootId: number;
}

function ConversationView(props: ConversationProps) {
  const { name, rootId, state, session, tab, screen } = props;
  const conversation = state.conversations.get(keyOf(name)) ?? newConversation(name);

  const isNonMember = isRoom(name) && state.isLoaded && !isMemberOf(state.rooms.get(keyOf(name)));
  const showsMessages = usePreview(name, state, session) === 'shown' || !isNonMember;

  const { isKnown } = useReadPosition(
    conversation,
    session.history,
    state.account?.name ?? '',
    state.isLoaded,
  );
  useLayoutEffect(() => {
    if (isKnown) session.marks.setOpen(conversation);
  }, [isKnown]);
  useDetailsOfLines({ name, conversation, state, session });
  useEffect(() => () => session.history.showNewest(name), [name]);

  const composer = useComposerTarget(conversation, session, tab.draftsOf(state.account?.name ?? ''));
  useLayoutEffect(() => () => void (screen.repliedToId = 0), []);

  screen.open = null;
  screen.thread = [];
  screen.composer = isNonMember ? null : composer;
  if (!showsMessages) return null;
  return [
    h(Messages, { ...props, conversation }),
    rootId === 0 ? null : h(ThreadView, { ...props, key: rootId, conversation }),
  ];
}

/** The screen shows the end of the loaded lines, and is never near their top. */
function Messages(props: ConversationProps & { readonly conversation: Conversation }): null {
  const { name, conversation, state, session, tab, screen } = props;
  const { pages, older } = conversation.excerpt ?? conversation;
  const isExcerpt = conversation.excerpt !== null;
  screen.open = { conversation, pins: useWholeTexts(conversation.pins, props) };

  useEffect(() => {
    if (older === 'unknown') void session.history.loadOlder(name);
  }, [isExcerpt, older, conversation.name, pages[0]?.key]);

  useEffect(() => {
    const rows = pages.flatMap(({ lines }) => lines.flatMap(({ id, isComment }) => (isComment ? [] : id)));
    const ids = rows.slice(-screen.height);
    for (const id of ids) screen.displayed.add(id);

    const [first = Infinity] = ids;
    tab.setView(name, { first, from: first, last: ids.at(-1) ?? 0, isAtEnd: !isExcerpt });
  }, [pages, state.isLoaded]);
  return null;
}

function ThreadView(props: ConversationProps & { readonly conversation: Conversation }): null {
  props.screen.thread = useThread(props).lines;
  return null;
}

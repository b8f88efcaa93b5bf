/*
 * Manages the popups of messages, here called sheets: the menu, the emoji picker, the forward dialog and the
 * author's card. At most one is open. It also decides which actions the user may take, and sends their
 * commands, such as `react|ID|EMOJI`. A line's `about` is the ID of the message that it replies to, or 0.
 */

import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { partsOf } from '../../../chat/text/whole-message.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { EmojiPicker } from '../composer/emoji.tsx';
import type { ChatState } from '../model/chat-state.ts';
import { hasReacted, keyOf, type Conversation, isDirectOrGroup } from '../model/conversation.ts';
import { supports } from '../model/features.ts';
import { mayPreview } from '../model/membership.ts';
import { loadedMessage } from '../model/rows.ts';
import type { ChatSession, Outcome } from '../session/chat-session.ts';
import type { RecentEmoji } from '../session/drafts.ts';
import { deleteMessage, loadMessage, threadRootOf } from '../session/related-lines.ts';
import { AuthorCard } from './author.tsx';
import { ForwardDialog } from './forward.tsx';
import type { MessageActions } from './message-actions.ts';
import { MessageMenu } from './message-menu.tsx';

interface MessageSheetsProps {
  readonly conversation: Conversation;
  readonly state: ChatState;
  readonly session: ChatSession;
  readonly recentEmoji: RecentEmoji;
  readonly onReply: (line: ConversationLine) => void;
  readonly onEdit: (line: ConversationLine) => void;
  /** Opens the thread that begins with this message ID; null inside the thread panel. */
  readonly onThread: ((first: number) => void) | null;
  /** Receives the outcome of a command, such as a reaction or a deletion, so that a refusal can be shown. */
  readonly onOutcome: (outcome: Outcome) => void;
}

/** The open popup, with its message and the element beside which it appears. */
interface Sheet {
  readonly kind: 'menu' | 'emoji' | 'forward' | 'author';
  readonly line: ConversationLine;
  readonly anchor: Element;
}

/** Returns the actions that message rows can trigger, and the sheet to render if one is open. */
export function useMessageSheets(props: MessageSheetsProps): {
  readonly actions: MessageActions;
  readonly sheet: JSX.Element | null;
} {
  const { conversation, state, session, recentEmoji, onReply, onEdit, onThread, onOutcome } = props;
  const [open, setOpen] = useState<Sheet | null>(null);
  const isPreview = mayPreview(state, conversation.name);
  const mayReact = supports(state, 'repliesAndReactions') && !isPreview;
  const me = state.account?.name ?? '';
  const react = async ({ id }: ConversationLine, emoji: string): Promise<void> => {
    const reactions =
      session.state.value.conversations.get(keyOf(conversation.name))?.reactions.get(id) ?? [];
    const hasOwnReaction = reactions.some((one) => one.emoji === emoji && hasReacted(one, me));
    if (!hasOwnReaction) recentEmoji.use(emoji);
    onOutcome(await session.command(`${hasOwnReaction ? 'unreact' : 'react'}|${id}|${emoji}`));
  };

  const actions = useMemo(
    (): MessageActions => ({
      mayReact,
      people: state.people,
      loadMessage: (line) => loadMessage(session, line),
      onAuthor: (line, anchor) => setOpen({ kind: 'author', line, anchor }),
      onMenu: (line, anchor) => setOpen({ kind: 'menu', line, anchor }),
      onPickEmoji: (line, anchor) => setOpen({ kind: 'emoji', line, anchor }),
      onReact: (line, emoji) => void react(line, emoji),
      onReply: state.rooms.get(keyOf(conversation.name))?.mayWrite === false ? null : onReply,
      onThread: onThread ?? (() => undefined),
    }),
    [mayReact, conversation.name, me, onReply, onThread, state.rooms, state.people],
  );
  if (open === null) return { actions, sheet: null };

  const { kind, anchor } = open;
  const line = loadedMessage(state, open.line);
  // Leaves the state alone if another sheet has already replaced this one.
  const onClose = (): void => setOpen((current) => (current === open ? null : current));
  if (kind === 'author')
    return {
      actions,
      sheet: <AuthorCard name={line.from} anchor={anchor} state={state} onClose={onClose} />,
    };
  if (kind === 'forward')
    return {
      actions,
      sheet: <ForwardDialog line={line} state={state} session={session} onClose={onClose} />,
    };
  if (kind === 'emoji') {
    const onPick = (emoji: string): void => {
      onClose();
      void react(line, emoji);
    };
    return {
      actions,
      sheet: <EmojiPicker anchor={anchor} recentEmoji={recentEmoji} onPick={onPick} onClose={onClose} />,
    };
  }

  // Other clients can pin any line of a message.
  const pinned = partsOf(line).find((part) => conversation.pins.some(({ id }) => id === part.id));
  const pinCommand = pinned === undefined ? `pin|${line.id}` : `unpin|${pinned.id}`;
  const { rank, mayWrite = true } = state.rooms.get(keyOf(conversation.name)) ?? {};
  const isOperator = rank === 'owner' || rank === 'operator';
  const isMine = keyOf(line.from) === keyOf(me);
  const mayPin = supports(state, 'pins') && (isDirectOrGroup(state, conversation.name) || isOperator);
  const menu = (
    <MessageMenu
      line={line}
      anchor={anchor}
      isMine={isMine}
      mayDelete={(isMine && !isPreview) || (supports(state, 'deletionByOperators') && isOperator)}
      me={me}
      recentEmoji={recentEmoji}
      reactions={conversation.reactions.get(line.id) ?? []}
      pin={mayPin ? { isPinned: pinned !== undefined, command: pinCommand } : null}
      onReact={mayReact ? (emoji) => void react(line, emoji) : null}
      onPickEmoji={() => setOpen({ kind: 'emoji', line, anchor })}
      onReply={mayWrite ? () => onReply(line) : null}
      onThread={
        line.about > 0 && onThread !== null
          ? () => void threadRootOf(session, line).then((first) => onThread(first.id))
          : null
      }
      onEdit={mayWrite ? () => onEdit(line) : null}
      onForward={() => setOpen({ kind: 'forward', line, anchor })}
      onDelete={() => void deleteMessage(session, line).then(onOutcome)}
      session={session}
      onUnread={
        supports(state, 'markAsUnread') && line.isComment !== true && !isPreview
          ? () => void session.command(`unread|${line.id}`).then(onOutcome)
          : null
      }
      onCommand={(command) => void session.command(command).then(onOutcome)}
      onClose={onClose}
    />
  );
  return { actions, sheet: menu };
}

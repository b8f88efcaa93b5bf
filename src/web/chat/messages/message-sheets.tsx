import type { ComponentChildren, JSX } from 'preact';
import { useCallback, useMemo, useState } from 'preact/hooks';
import { filesIn } from '../../../chat/text/file-address.ts';
import type { SentFile } from '../../../client/messages.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { Lightbox } from '../files/attached.tsx';
import { GalleryContext, isPicture } from '../files/files.tsx';
import type { ChatState } from '../model/chat-state.ts';
import { hasReacted, keyOf, type Conversation } from '../model/conversation.ts';
import { supports } from '../model/features.ts';
import type { ChatSession, Outcome } from '../session/chat-session.ts';
import type { RecentEmoji } from '../session/device-storage.ts';
import type { MessageActions } from './message.tsx';
import { OpenSheet } from './open-sheet.tsx';

export interface MessageSheetsProps {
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

/** A sheet is the popup that is open for one message: its menu, the emoji picker or the forward dialog. */
export interface Sheet {
  readonly kind: 'menu' | 'emoji' | 'forward';
  readonly line: ConversationLine;
  readonly anchor: Element;
}

/** Returns the actions that message rows can trigger, and the sheet to render if one is open. */
export function useMessageSheets(props: MessageSheetsProps): {
  readonly actions: MessageActions;
  readonly sheet: JSX.Element | null;
} {
  const { conversation, state, session, recentEmoji, onReply, onThread, onOutcome } = props;
  const [open, setOpen] = useState<Sheet | null>(null);
  const hasRepliesAndReactions = supports(state, 'repliesAndReactions');
  const me = state.account?.name ?? '';
  const react = async ({ id }: ConversationLine, emoji: string): Promise<void> => {
    const given = session.state.value.conversations.get(keyOf(conversation.name))?.reactions.get(id) ?? [];
    const isGiven = given.some((one) => one.emoji === emoji && hasReacted(one, me));
    if (!isGiven) recentEmoji.use(emoji);
    onOutcome(await session.command(`${isGiven ? 'unreact' : 'react'}|${id}|${emoji}`));
  };
  const actions = useMemo(
    (): MessageActions => ({
      hasRepliesAndReactions,
      onMenu: (line, anchor) => setOpen({ kind: 'menu', line, anchor }),
      onPickEmoji: (line, anchor) => setOpen({ kind: 'emoji', line, anchor }),
      onReact: (line, emoji) => void react(line, emoji),
      onReply: state.rooms.get(keyOf(conversation.name))?.mayWrite === false ? null : onReply,
      onThread: onThread ?? (() => undefined),
    }),
    [hasRepliesAndReactions, conversation.name, me, onReply, onThread, state.rooms],
  );
  if (open === null) return { actions, sheet: null };
  // Leaves the state alone if another sheet has already replaced this one.
  const close = (): void => setOpen((now) => (now === open ? null : now));
  return {
    actions,
    sheet: <OpenSheet {...props} sheet={open} onReact={react} onSwitch={setOpen} onClose={close} />,
  };
}

interface GalleryProps {
  /** The loaded lines. The user can step through their pictures. */
  readonly lines: readonly ConversationLine[];
  readonly children: ComponentChildren;
}

/** Lets its children open a picture of the conversation at full size. */
export function Gallery({ lines, children }: GalleryProps): JSX.Element {
  const [shown, setShown] = useState<SentFile | null>(null);
  const open = useCallback((file: SentFile) => setShown(file), []);
  const pictures = (shown === null ? [] : lines).flatMap(({ text }) => {
    const { caption, files } = filesIn(text);
    return files.map((file) => ({ ...file, caption })).filter(isPicture);
  });
  return (
    <GalleryContext.Provider value={open}>
      {children}
      {shown !== null && (
        <Lightbox shown={shown} pictures={pictures} onShow={setShown} onClose={() => setShown(null)} />
      )}
    </GalleryContext.Provider>
  );
}

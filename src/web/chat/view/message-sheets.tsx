import type { ComponentChildren, JSX } from 'preact';
import { useCallback, useMemo, useState } from 'preact/hooks';
import type { SentFile } from '../../../client/messages.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { GalleryContext, isPicture } from '../files/files.tsx';
import { later } from '../later.tsx';
import type { ChatState } from '../model/chat-state.ts';
import { isBy, isOfPeople, keyOf, type Conversation } from '../model/conversation.ts';
import { firstOf } from '../model/history.ts';
import type { ChatSession, Outcome } from '../session/chat-session.ts';
import type { RecentEmoji } from '../session/device-storage.ts';
import type { MessageActions } from './message.tsx';

const EmojiPicker = later((all) => all.EmojiPicker);
const ForwardDialog = later((all) => all.ForwardDialog);
const MessageMenu = later((all) => all.MessageMenu);

interface MessageSheetsProps {
  readonly talk: Conversation;
  readonly state: ChatState;
  readonly session: ChatSession;
  readonly recentEmoji: RecentEmoji;
  readonly onAnswer: (line: ConversationLine) => void;
  readonly onEdit: (line: ConversationLine) => void;
  /** null: the thread is open already. */
  readonly onThread: ((first: number) => void) | null;
  /** The outcome of an action without a visible effect. */
  readonly onOutcome: (outcome: Outcome) => void;
}

interface Sheet {
  readonly kind: 'menu' | 'emoji' | 'forward';
  readonly line: ConversationLine;
  readonly anchor: Element;
}

/** The menu of a message and the emoji picker, with their actions. */
export function useMessageSheets(props: MessageSheetsProps): {
  readonly actions: MessageActions;
  readonly sheet: JSX.Element | null;
} {
  const { talk: conversation, state, session, recentEmoji, onAnswer, onEdit, onThread, onOutcome } = props;
  const [open, setOpen] = useState<Sheet | null>(null);
  const has = state.features === 'all' ? 'everything' : 'basics';
  const me = state.account?.name ?? '';
  const reactionsTo = (id: number) => conversation.reactions.get(id) ?? [];
  const react = async ({ id }: ConversationLine, emoji: string): Promise<void> => {
    const given = session.state.value.talks.get(keyOf(conversation.name))?.reactions.get(id) ?? [];
    const isGiven = given.some((one) => one.emoji === emoji && isBy(one, me));
    if (!isGiven) recentEmoji.use(emoji);
    onOutcome(await session.command(`${isGiven ? 'unreact' : 'react'}|${id}|${emoji}`));
  };
  const actions = useMemo(
    (): MessageActions => ({
      has,
      onMenu: (line, anchor) => setOpen({ kind: 'menu', line, anchor }),
      onPickEmoji: (line, anchor) => setOpen({ kind: 'emoji', line, anchor }),
      onReact: (line, emoji) => void react(line, emoji),
      onAnswer: state.rooms.get(keyOf(conversation.name))?.mayWrite === false ? null : onAnswer,
      onThread: onThread ?? (() => undefined),
    }),
    [has, conversation.name, me, onAnswer, onThread, state.rooms],
  );
  if (open === null) return { actions, sheet: null };
  const { line, anchor } = open;
  const close = (): void => setOpen((now) => (now === open ? null : now));
  if (open.kind === 'forward')
    return { actions, sheet: <ForwardDialog line={line} state={state} session={session} onClose={close} /> };
  if (open.kind === 'emoji')
    return {
      actions,
      sheet: (
        <EmojiPicker
          anchor={anchor}
          recentEmoji={recentEmoji}
          onPick={(emoji) => {
            close();
            void react(line, emoji);
          }}
          onClose={close}
        />
      ),
    };
  const isPinned = conversation.pins.some(({ id }) => id === line.id);
  const { rank, mayWrite = true } = state.rooms.get(keyOf(conversation.name)) ?? {};
  const isOperator = rank === 'owner' || rank === 'operator';
  const isMine = keyOf(line.from) === keyOf(me);
  const mayPin = has === 'everything' && (isOfPeople(state, conversation.name) || isOperator);
  return {
    actions,
    sheet: (
      <MessageMenu
        line={line}
        anchor={anchor}
        isMine={isMine}
        mayDelete={isMine || (state.hasVersion5 && isOperator)}
        me={me}
        recentEmoji={recentEmoji}
        reactions={reactionsTo(line.id)}
        pin={mayPin ? (isPinned ? 'pinned' : 'not-pinned') : null}
        has={has}
        onReact={(emoji) => void react(line, emoji)}
        onPickEmoji={() => setOpen({ kind: 'emoji', line, anchor })}
        onAnswer={mayWrite ? () => onAnswer(line) : null}
        onThread={
          line.about > 0 && onThread !== null
            ? () => onThread(firstOf(line, (conversation.excerpt ?? conversation).pages))
            : null
        }
        onEdit={mayWrite ? () => onEdit(line) : null}
        onForward={() => setOpen({ kind: 'forward', line, anchor })}
        session={session}
        onUnread={state.hasVersion5 ? () => void session.command(`unread|${line.id}`).then(onOutcome) : null}
        onCommand={(typed) => void session.command(typed).then(onOutcome)}
        onClose={close}
      />
    ),
  };
}

const LargePicture = later((all) => all.LargePicture);

interface GalleryProps {
  /** The pictures of the conversation, as far as it is loaded. */
  readonly lines: readonly ConversationLine[];
  readonly children: ComponentChildren;
}

/** Shows pictures of the conversation in full size. */
export function Gallery({ lines, children }: GalleryProps): JSX.Element {
  const [shown, setShown] = useState<SentFile | null>(null);
  const open = useCallback((file: SentFile) => setShown(file), []);
  const pictures = shown === null ? [] : lines.flatMap(({ file }) => (file && isPicture(file) ? [file] : []));
  return (
    <GalleryContext.Provider value={open}>
      {children}
      {shown !== null && (
        <LargePicture shown={shown} pictures={pictures} onTurn={setShown} onClose={() => setShown(null)} />
      )}
    </GalleryContext.Provider>
  );
}

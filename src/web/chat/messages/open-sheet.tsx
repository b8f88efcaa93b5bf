import type { JSX } from 'preact';
import type { ConversationLine } from '../../../client/server-line.ts';
import { EmojiPicker } from '../composer/emoji.tsx';
import { isDirectOrGroup, keyOf } from '../model/conversation.ts';
import { supports } from '../model/features.ts';
import { deleteMessage, threadRootOf } from '../session/related-lines.ts';
import { ForwardDialog } from './forward.tsx';
import { MessageMenu } from './message-menu.tsx';
import type { MessageSheetsProps, Sheet } from './message-sheets.tsx';

interface OpenSheetProps extends MessageSheetsProps {
  readonly sheet: Sheet;
  readonly onReact: (line: ConversationLine, emoji: string) => Promise<void>;
  /** Replaces this sheet with another, such as the menu with the emoji picker. */
  readonly onSwitch: (sheet: Sheet) => void;
  readonly onClose: () => void;
}

/** Renders the sheet that is open for a message, which is its menu, the emoji picker or the forward dialog. */
export function OpenSheet(props: OpenSheetProps): JSX.Element {
  const { conversation, state, session, recentEmoji, onReply, onEdit, onThread, onOutcome } = props;
  const { onReact, onSwitch, onClose } = props;
  const { kind, line, anchor } = props.sheet;

  const me = state.account?.name ?? '';
  if (kind === 'forward')
    return <ForwardDialog line={line} state={state} session={session} onClose={onClose} />;
  if (kind === 'emoji')
    return (
      <EmojiPicker
        anchor={anchor}
        recentEmoji={recentEmoji}
        onPick={(emoji) => {
          onClose();
          void onReact(line, emoji);
        }}
        onClose={onClose}
      />
    );
  const isPinned = conversation.pins.some(({ id }) => id === line.id);
  const { rank, mayWrite = true } = state.rooms.get(keyOf(conversation.name)) ?? {};
  const isOperator = rank === 'owner' || rank === 'operator';
  const isMine = keyOf(line.from) === keyOf(me);
  const mayPin = supports(state, 'pins') && (isDirectOrGroup(state, conversation.name) || isOperator);
  return (
    <MessageMenu
      line={line}
      anchor={anchor}
      isMine={isMine}
      mayDelete={isMine || (supports(state, 'deletionByOperators') && isOperator)}
      me={me}
      recentEmoji={recentEmoji}
      reactions={conversation.reactions.get(line.id) ?? []}
      pin={mayPin ? (isPinned ? 'pinned' : 'not-pinned') : null}
      onReact={(emoji) => void onReact(line, emoji)}
      onPickEmoji={() => onSwitch({ kind: 'emoji', line, anchor })}
      onReply={mayWrite ? () => onReply(line) : null}
      onThread={
        line.about > 0 && onThread !== null
          ? () => void threadRootOf(session, line).then((first) => onThread(first.id))
          : null
      }
      onEdit={mayWrite ? () => onEdit(line) : null}
      onForward={() => onSwitch({ kind: 'forward', line, anchor })}
      onDelete={() => void deleteMessage(session, line).then(onOutcome)}
      session={session}
      onUnread={
        supports(state, 'markAsUnread') && line.isComment !== true
          ? () => void session.command(`unread|${line.id}`).then(onOutcome)
          : null
      }
      onCommand={(typed) => void session.command(typed).then(onOutcome)}
      onClose={onClose}
    />
  );
}

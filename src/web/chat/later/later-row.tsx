import type { JSX } from 'preact';
import { useContext, useId } from 'preact/hooks';
import type { LaterItem } from '../../../client/later.ts';
import { useEmojiCodes } from '../composer/emoji.tsx';
import { formatDateTime } from '../i18n/dates.ts';
import { say, sayWith } from '../i18n/say.ts';
import { Text } from '../messages/text.tsx';
import { useWholeTexts } from '../messages/whole-texts.ts';
import { conversationAddress } from '../model/conversation.ts';
import { changeCommand, hasZoneMismatch, quickChanges, savedLine } from '../model/later.ts';
import { plainTextWithNames } from '../model/mentions.ts';
import { conversationName } from '../model/names.ts';
import { MessageEntry } from '../navigation/message-entry.tsx';
import type { ChatProps } from '../session/chat-session.ts';
import { titleOf } from '../session/notifications.ts';
import { useCopy } from '../ui/clipboard.ts';
import { oncePerDoubleClick } from '../ui/dialog-parts.tsx';
import { Loading } from '../ui/loading.tsx';
import { NamesContext } from '../ui/names-context.ts';
import { repeatText } from './when-fields.tsx';

/** The dialog for an item. `action` is also the translation key of its button. */
export interface ItemDialog {
  readonly action: 'edit' | 'snooze' | 'remindMe' | 'delete';
  readonly item: LaterItem;
}

interface LaterRowProps extends ChatProps {
  readonly item: LaterItem;
  readonly onDialog: (dialog: ItemDialog) => void;
  readonly onCommand: (command: string) => Promise<void>;
}

/** One item of Later, with what the user can do about it. */
export function LaterRow({ item, state, session, onDialog, onCommand }: LaterRowProps): JSX.Element {
  const { kind, status, due, repeat, to, isGone, failure, text } = item;
  const [copyOutcome, copy] = useCopy(text);
  const id = useId();
  const isPost = kind === 'post';

  // After a click, the next row may move under the pointer.
  const button = (label: string, action: () => unknown): JSX.Element => (
    <button type="button" aria-describedby={id} onClick={oncePerDoubleClick(action)}>
      {label}
    </button>
  );
  const opener = (action: ItemDialog['action']): JSX.Element =>
    button(say(action), () => onDialog({ action, item }));
  const drop = (): Promise<void> => onCommand(`later-drop|${item.number}`);

  const title = conversationName(state, to);
  const name = isGone ? title : <a href={conversationAddress(to)}>{title}</a>;
  return (
    <li>
      <div id={id}>
        {due !== '' && (
          <p class="soft">
            {isPost && <>{sayWith('postTo', { name })} · </>}
            <time dateTime={due}>{formatDateTime(due)}</time>
            {repeat !== null && ` · ${repeatText(repeat)}`}
          </p>
        )}
        {repeat !== null && hasZoneMismatch(item, Date.now()) && (
          <p class="problem">{say('zoneMismatch', { zone: repeat.zone })}</p>
        )}
        {failure !== null && (
          <p class="problem">
            {say('notSentAt', { time: formatDateTime(failure.due) })} {say(`failure:${failure.reason}`)}
          </p>
        )}
        {status === 'paused' && (
          <p class="problem">
            {say('postIsPaused')} {say('chatWasRestored')}
          </p>
        )}
        {isGone && status !== 'failed' && <p class="problem">{say('targetIsGone')}</p>}
        {text !== '' && <Text text={text} />}
        {item.message > 0 && <SavedMessage id={item.message} state={state} session={session} />}
      </div>
      <div class="actions">
        {kind === 'saved' && opener('remindMe')}
        {kind !== 'saved' && !isGone && opener('edit')}
        {kind === 'reminder' && status !== 'waiting' && opener('snooze')}
        {isPost && button(say(copyOutcome ?? 'copyText'), copy)}
        {quickChanges(item, Date.now()).map(([label, when]) =>
          button(say(label), () => onCommand(changeCommand(item, when))),
        )}
        {isPost ? opener('delete') : button(say(kind === 'saved' ? 'remove' : 'markDone'), drop)}
      </div>
    </li>
  );
}

function SavedMessage({ id, state, session }: ChatProps & { readonly id: number }): JSX.Element {
  const { shown, localText } = useContext(NamesContext);
  const saved = savedLine(state, id);
  const [line] = useWholeTexts(typeof saved === 'string' ? [] : [saved], { state, session });
  const textOf = useEmojiCodes([line]);
  if (line === undefined)
    return <p class="soft">{saved === 'loading' ? <Loading /> : say('noLongerAvailable')}</p>;

  return (
    <MessageEntry
      line={line}
      author={shown(line.from)}
      headline={titleOf(state, line.from, line.conversation)}
      time={formatDateTime(line.time)}
      class="found"
    >
      <span class="preview" dir="auto">
        {plainTextWithNames(localText({ ...line, text: textOf(line) }), shown)}
      </span>
    </MessageEntry>
  );
}

import type { ComponentChildren, JSX } from 'preact';
import { useContext, useId } from 'preact/hooks';
import type { LaterItem } from '../../../client/later.ts';
import { useEmojiCodes } from '../composer/emoji.tsx';
import { dayAndTime, formatDateTime } from '../i18n/dates.ts';
import { say, sayWith } from '../i18n/say.ts';
import { Text } from '../messages/text.tsx';
import { useWholeTexts } from '../messages/whole-texts.ts';
import { conversationAddress } from '../model/conversation.ts';
import {
  changeCommand,
  dropCommand,
  hasZoneMismatch,
  needsAttention,
  quickChanges,
  savedLine,
} from '../model/later.ts';
import { plainTextWithNames } from '../model/mentions.ts';
import { conversationName } from '../model/names.ts';
import { MessageEntry } from '../navigation/message-entry.tsx';
import type { ChatProps } from '../session/chat-session.ts';
import { titleOf } from '../session/notifications.ts';
import { oncePerDoubleClick } from '../ui/dialog-parts.tsx';
import { Icon, IconButton, type IconName } from '../ui/elements.tsx';
import { Loading } from '../ui/loading.tsx';
import { NamesContext } from '../ui/names-context.ts';
import { ReminderButtons, type ItemActions } from './item-sheets.tsx';
import { repeatText } from './when-fields.tsx';

interface LaterRowProps extends Pick<ChatProps, 'state'> {
  readonly item: LaterItem;
  readonly actions: ItemActions;
}

/** One item of Later, with what the user can do about it. */
export function LaterRow({ item, state, actions }: LaterRowProps): JSX.Element {
  const { kind, status, due, repeat, to, isGone, failure, text } = item;
  const id = useId();
  const controls = { item, actions, describedBy: id };
  const message = item.message > 0 && (
    <SavedMessage id={item.message} state={state} session={actions.session} />
  );

  if (kind === 'saved')
    return (
      <li>
        <div class="row-body" id={id}>
          {message}
          {text !== '' && <Text text={text} />}
        </div>
        <Tools {...controls} />
      </li>
    );

  const title = conversationName(state, to);
  const name = isGone ? title : <a href={conversationAddress(to)}>{title}</a>;
  return (
    <IconRow icon={iconOf(item)} isUrgent={needsAttention(item)} tools={<Tools {...controls} />}>
      <div id={id}>
        <p class="soft">
          <time dateTime={due}>{dayAndTime(due)}</time>
          {kind === 'post' && <> · {sayWith('postTo', { name })}</>}
          {repeat !== null && ` · ${repeatText(repeat)}`}
        </p>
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
        {message}
      </div>
      {needsAttention(item) && <Remedies {...controls} />}
    </IconRow>
  );
}

function iconOf({ kind, status, repeat, failure }: LaterItem): IconName {
  if (failure !== null || status === 'paused') return 'warning';
  if (repeat !== null) return 'repeat';
  return kind === 'post' ? 'send' : 'bell';
}

interface IconRowProps {
  readonly icon: IconName;
  readonly isUrgent: boolean;
  readonly tools?: ComponentChildren;
  readonly children: ComponentChildren;
}

/** A row with an icon in the place of a message's avatar. */
export const IconRow = ({ icon, isUrgent, tools, children }: IconRowProps): JSX.Element => (
  <li>
    <span class={isUrgent ? 'kind urgent' : 'kind'}>
      <Icon name={icon} />
    </span>
    <div class="row-body">{children}</div>
    {tools}
  </li>
);

interface ControlsProps extends Omit<LaterRowProps, 'state'> {
  readonly describedBy: string;
}

/** The icon buttons at the end of a row. A repeat has no _Done_, which belongs to one occurrence. */
function Tools({ item, actions: { open, run }, describedBy }: ControlsProps): JSX.Element {
  // After a click, the next row may move under the pointer.
  const tool = (icon: IconName, label: string, action: (anchor: Element) => void): JSX.Element => (
    <IconButton
      {...{ icon, label, describedBy }}
      onClick={(event) => oncePerDoubleClick(() => action(event.currentTarget))(event)}
    />
  );
  const drop = (): void => run(dropCommand(item));
  const edit = (): void => open({ kind: 'edit', item });

  const pair = (): readonly [JSX.Element | false, JSX.Element | false] => {
    if (item.kind === 'saved')
      return [
        tool('clock', say('remindMe'), (anchor) => open({ kind: 'time-menu', item, anchor })),
        tool('close', say('removeFromLater'), drop),
      ];
    if (item.kind === 'post')
      return [
        !item.isGone && tool('edit', say('edit'), edit),
        tool('more', say('more'), (anchor) => open({ kind: 'post-menu', item, anchor })),
      ];
    if (item.repeat !== null)
      return [
        tool('edit', say('editRepeat'), edit),
        tool('bin', say('deleteRepeat'), () => open({ kind: 'delete', item })),
      ];
    return [tool('edit', say('edit'), edit), !needsAttention(item) && tool('saved', say('markDone'), drop)];
  };
  return <div class="row-tools">{pair()}</div>;
}

/** The labelled buttons of an item that needs attention. */
const Remedies = ({ item, actions, describedBy }: ControlsProps): JSX.Element => (
  <div class="actions outlined">
    {quickChanges(item, Date.now()).map(([label, when]) => (
      <button
        key={label}
        type="button"
        aria-describedby={describedBy}
        onClick={oncePerDoubleClick(() => actions.run(changeCommand(item, when)))}
      >
        {say(label)}
      </button>
    ))}
    {item.kind === 'reminder' && item.repeat === null && (
      <ReminderButtons {...{ item, actions, describedBy }} />
    )}
  </div>
);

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
      time={dayAndTime(line.time)}
      class="found"
    >
      <span class="preview" dir="auto">
        {plainTextWithNames(localText({ ...line, text: textOf(line) }), shown)}
      </span>
    </MessageEntry>
  );
}

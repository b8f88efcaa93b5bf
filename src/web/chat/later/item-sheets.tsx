/* The menus and dialogs of an item of Later, here called sheets. Its row and its message both open them. */

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { LaterItem } from '../../../client/later.ts';
import type { RequestLine } from '../../../client/request-lines.ts';
import { Button } from '../../shared/controls.tsx';
import { formatTime } from '../i18n/dates.ts';
import { say } from '../i18n/say.ts';
import { RawText } from '../messages/text.tsx';
import { changeCommand, dropCommand, quickChanges } from '../model/later.ts';
import { PRESETS } from '../model/when.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { useStore } from '../session/store.ts';
import { useIsMounted } from '../ui/async-effect.ts';
import { oncePerDoubleClick } from '../ui/dialog-parts.tsx';
import { Dialog, Icon, Problem } from '../ui/elements.tsx';
import { Item, Menu, useMenuNotice } from '../ui/menu.tsx';
import { useCommand } from '../ui/use-command.ts';
import { ChangeDialog } from './timer-dialog.tsx';
import { repeatText } from './when-fields.tsx';

/** A sheet has its own copy of the item, which may be sent or removed while it is open. */
type Sheet = { readonly item: LaterItem } & (
  | { readonly kind: 'post-menu' | 'time-menu'; readonly anchor: Element }
  | { readonly kind: 'edit' | 'snooze' | 'remindMe' | 'delete' }
);

/** How the controls of an item act on it. */
export interface ItemActions {
  readonly session: ChatSession;
  readonly open: (sheet: Sheet) => void;
  /** Sends a command, and shows any refusal. */
  readonly run: (command: RequestLine) => void;
}

/** Returns the actions for the controls of items, and the sheet to render if one is open. */
export function useItemSheets(
  session: ChatSession,
  run: ItemActions['run'],
): readonly [ItemActions, JSX.Element | null] {
  const [sheet, open] = useState<Sheet | null>(null);
  const actions = { session, open, run };
  if (sheet === null) return [actions, null];

  // Leaves the state alone if another sheet has already replaced this one.
  const onClose = (): void => open((current) => (current === sheet ? null : current));
  const common = { session, item: sheet.item, onClose };

  if ('anchor' in sheet) {
    const ItemMenu = sheet.kind === 'post-menu' ? PostMenu : TimeMenu;
    return [actions, <ItemMenu {...actions} {...common} anchor={sheet.anchor} />];
  }
  if (sheet.kind === 'delete') return [actions, <DeleteDialog {...common} />];
  return [actions, <ChangeDialog {...common} action={sheet.kind} />];
}

interface SheetProps {
  readonly session: ChatSession;
  readonly item: LaterItem;
  readonly onClose: () => void;
}

interface ItemMenuProps extends SheetProps, ItemActions {
  readonly anchor: Element;
}

/** Snoozes a reminder, or sets one for a saved message. */
function TimeMenu({ item, anchor, open, run, onClose }: ItemMenuProps): JSX.Element {
  const action = item.kind === 'saved' ? 'remindMe' : 'snooze';
  const timeOf = (key: keyof typeof PRESETS): string => PRESETS[key](new Date()).toISOString();
  const choose = (key: keyof typeof PRESETS): void => {
    onClose();
    run(changeCommand(item, timeOf(key)));
  };

  return (
    <Menu label={say(action)} anchor={anchor} onClose={onClose}>
      {(Object.keys(PRESETS) as (keyof typeof PRESETS)[]).map((key) => (
        <Item
          key={key}
          icon="clock"
          label={say(key, { time: formatTime(timeOf(key)) })}
          onClick={() => choose(key)}
        />
      ))}
      <Item icon="edit" label={say('customTime')} onClick={() => open({ kind: action, item })} />
    </Menu>
  );
}

function PostMenu({ item, anchor, open, run, onClose }: ItemMenuProps): JSX.Element {
  const { notice, copy } = useMenuNotice(onClose);
  const maySendNow = quickChanges(item, Date.now()).some(([label]) => label === 'sendNow');
  const sendNow = (): void => {
    onClose();
    run(changeCommand(item, 'now'));
  };

  // The first item gets the focus, so it must be harmless.
  return (
    <Menu label={say('messageActions')} anchor={anchor} onClose={onClose}>
      <Item icon="copy" label={say('copyText')} onClick={() => copy(say('copied'), item.text)} />
      {maySendNow && <Item icon="send" label={say('sendNow')} onClick={sendNow} />}
      <Item icon="bin" label={say('delete')} onClick={() => open({ kind: 'delete', item })} />
      <p class="soft" role="status">
        {notice}
      </p>
    </Menu>
  );
}

/** Whether the item's removal waits for the cluster. */
function useIsDropping(item: LaterItem, session: ChatSession): boolean {
  return useStore(session.state).outgoing.some(({ command }) => command === dropCommand(item));
}

/** Asks before deleting a scheduled post, whose text exists nowhere else, or a whole repeat. */
function DeleteDialog({ item, session, onClose }: SheetProps): JSX.Element {
  const { problem, track } = useCommand(session);
  const isMounted = useIsMounted();

  const isBusy = useIsDropping(item, session);
  const drop = async (): Promise<void> => {
    if (isBusy) return;
    const outcome = await track(session.command(dropCommand(item), isMounted));
    if (outcome.kind === 'done' && isMounted()) onClose();
  };

  return (
    <Dialog title={say(item.kind === 'post' ? 'confirmDeletePost' : 'confirmDeleteRepeat')} onClose={onClose}>
      <RawText text={item.text} />
      {item.repeat !== null && <p class="soft">{repeatText(item.repeat)}</p>}
      <Problem text={problem} />
      <div class="form-actions">
        <Button onClick={onClose}>{say(problem === '' && !isBusy ? 'keepIt' : 'close')}</Button>
        <Button variant="danger" onClick={oncePerDoubleClick(drop)}>
          {say(isBusy ? 'oneMoment' : 'delete')}
        </Button>
      </div>
    </Dialog>
  );
}

interface ReminderButtonsProps {
  readonly item: LaterItem;
  readonly actions: ItemActions;
  /** The ID of the element that describes the reminder. */
  readonly describedBy?: string;
}

/** _Done_ and _Snooze_ for a reminder that is due. Each occurrence of a repeat is such an item. */
export function ReminderButtons({ item, actions, describedBy }: ReminderButtonsProps): JSX.Element {
  const isBusy = useIsDropping(item, actions.session);
  const common = { type: 'button', disabled: isBusy, 'aria-describedby': describedBy } as const;

  // After a click, the next reminder may move under the pointer.
  return (
    <>
      <button {...common} onClick={oncePerDoubleClick(() => actions.run(dropCommand(item)))}>
        <Icon name="saved" />
        {say('markDone')}
      </button>
      <button
        {...common}
        aria-haspopup="dialog"
        onClick={({ currentTarget }) => actions.open({ kind: 'time-menu', item, anchor: currentTarget })}
      >
        <Icon name="clock" />
        {say('snooze')}
      </button>
    </>
  );
}

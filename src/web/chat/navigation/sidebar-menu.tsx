/* The menu in the sidebar's header. It has what concerns the whole list, however far that is scrolled. */

import type { JSX } from 'preact';
import { countUnsent } from '../account/settings-dialog.tsx';
import { say } from '../i18n/say.ts';
import { hasMemberRights } from '../model/guests.ts';
import { chatName } from '../model/titles.ts';
import type { ChatProps } from '../session/chat-session.ts';
import type { Drafts } from '../session/drafts.ts';
import { ConfirmButton } from '../ui/dialog-parts.tsx';
import { Icon } from '../ui/elements.tsx';
import { Item, Menu } from '../ui/menu.tsx';
import { hasAnythingUnread, markAllRead } from './read-keys.ts';

interface SidebarMenuProps extends ChatProps {
  readonly anchor: Element;
  /** Opens a dialog in place of the menu. */
  readonly onDialog: (dialog: 'rooms' | 'new-room' | 'people') => void;
  readonly drafts: Drafts;
  readonly onSignOut: () => void;
  readonly onClose: () => void;
}

export function SidebarMenu(props: SidebarMenuProps): JSX.Element {
  const { state, session, anchor, drafts, onDialog, onSignOut, onClose } = props;
  const unsentCount = countUnsent(props, drafts);
  const readAll = (): void => {
    markAllRead(session);
    onClose();
  };

  return (
    <Menu label={say('sidebarMenu')} anchor={anchor} onClose={onClose}>
      <h2 dir="auto">{chatName(state)}</h2>
      {hasMemberRights(state) && (
        <>
          <Item icon="list" label={say('allRooms')} onClick={() => onDialog('rooms')} />
          <Item icon="plus" label={say('newRoom')} onClick={() => onDialog('new-room')} />
        </>
      )}
      <Item icon="person" label={say('allPeople')} onClick={() => onDialog('people')} />
      {hasAnythingUnread(state) && (
        <ConfirmButton variant="item" question={say('confirmReadAll')} yes={say('markRead')} onYes={readAll}>
          <Icon name="delivered" />
          {say('activityReadAll')}
        </ConfirmButton>
      )}
      <ConfirmButton
        variant="item"
        question={unsentCount === 0 ? say('signOutHelp') : say('signOutLosesUnsent', { n: unsentCount })}
        yes={say('signOut')}
        onYes={onSignOut}
      >
        <Icon name="leave" />
        {say('signOut')}
      </ConfirmButton>
    </Menu>
  );
}

/** The code that the first view does not need. It is built into one bundle, which `later.tsx` loads. */
export { Attached, Lightbox } from './files/attached.tsx';
export { Attachments } from './files/attachments.ts';
export { BrowserNotifications, Notifier, PushNotifications } from './session/notifications.ts';
export { ConfirmButton } from './view/dialog-parts.tsx';
export {
  Completion,
  listenForShortcuts,
  pasteLink,
  surround,
  typeInto,
  withKnownEmoji,
  writeEmoji,
} from './view/completion.tsx';
export { PinnedList, RefusedMessages, copyMessages, moveAmongMessages, rowOf } from './view/message-menu.tsx';
export { Directory, SearchResults, Suggestions } from './finding/directory.tsx';
export { JoinRoom, ReadOnlyNotice, RoomByDisplayName } from './finding/join-room.tsx';
export { ShortcutList, Switcher, SwitcherButton } from './finding/switcher.tsx';
export { ActivityEntry, ActivityView } from './finding/activity.tsx';
export { EmojiPicker, loadEmoji } from './view/emoji.tsx';
export { PersonDialog, RoomDialog } from './view/conversation-dialogs.tsx';
export { NewRoomDialog } from './view/room-naming.tsx';
export { NewMessageDialog } from './finding/new-message.tsx';
export { SearchDialog } from './finding/search-dialog.tsx';
export { SsoReminder } from './account/account-settings.tsx';
export { SettingsDialog } from './view/settings-dialog.tsx';
export { ThreadView } from './view/thread-view.tsx';
export { MentionedOutsiders } from './view/mentioned.tsx';
export { SlashCommands } from './view/slash-commands.tsx';
export { OpenSheet } from './view/open-sheet.tsx';
export { deleteMessage, threadRootOf } from './session/related-lines.ts';

import type { AccountIndex, ClientKey, ConversationIndex, MessageId, NodeId } from '../../ids.ts';
import {
  setLevel,
  type Block,
  type ConversationLimits,
  type Level,
  type NewRoom,
  type RoomRelation,
  type RoomSettings,
} from '../conversation.ts';
import {
  beginDeviceLogin,
  beginSession,
  createAccount,
  createClient,
  deleteAccount,
  dropAppPasswords,
  dropSubscriptions,
  endConnection,
  endDeviceLogin,
  deleteHookBot,
  endSession,
  expireClient,
  forgetClient,
  addAppPassword,
  makeDevice,
  markExpired,
  moveClient,
  raiseFloor,
  receive,
  storeResult,
  setApp,
} from './accounts.ts';
import {
  appendLateLines,
  importLines,
  removeImported,
  revokeRelation,
  type ImportedLine,
} from './imported.ts';
import { dropLine, rewrite, type NewLine, type Rewritten } from './lines.ts';
import {
  setFileLimits,
  setMetadata,
  setPins,
  evictFiles,
  type FileLimits,
  type MessageMetadata,
  type StoredFile,
} from '../message-metadata.ts';
import {
  deliver,
  dropMail,
  emptyMailbox,
  flushMailbox,
  holdMailbox,
  storeMessage,
  removeFromMailbox,
  type MailboxEntry,
  type NewMail,
} from './mailbox.ts';
import {
  addRoom,
  preserveReadAccess,
  markRead,
  openPair,
  markUnread,
  addRoomLine,
  addClearingLine,
  setBlocks,
  setOwner,
  setRelation,
  setRoom,
  setTopic,
  sendDirect,
  sendToDevices,
} from './conversations.ts';
import type { ChatState } from '../chat-state.ts';
import type { Hook, Setting, Subscription } from '../settings-and-hooks.ts';
import type { ChatLimits, ConnectionRef, LoggedOutBecause, StoredResult } from '../records.ts';
import {
  appKey,
  type AppPassword,
  type AuditEntry,
  type Invitation,
  type Person,
  type Profile,
  type Registration,
} from '../people.ts';
import { VERSION_WITH_COMMENTS } from '../../newest-version.ts';
import { setPicture, type ActivityMarks } from '../personal.ts';
import { trim, unpin } from '../retention.ts';
import { setClock } from '../conversation-tables.ts';

/**
 * Every kind of change that a decision can contain, with the function that applies it. A change cannot fail, and does nothing if its target does not
 * exist. To add a kind, add an entry here.
 */
const CHANGES = {
  'set-limits': (state: ChatState, { limits }: Has<{ limits: ChatLimits }>) => {
    state.limits = limits;
  },
  'set-rules': setRules,

  /** Creates the account with the next index. */
  'create-account': (state: ChatState, it: Has<{ name: string; passwordHash: string | null }>) =>
    createAccount(state, it.name, it.passwordHash),
  /** Messages in flight to the requesting connection count as read. */
  'delete-account': (state: ChatState, it: Has<{ account: AccountIndex; by: ConnectionRef }>) =>
    deleteAccount(state, it.account, it.by),
  /** Records that a deleted account still has to leave its rooms, which takes several commands. */
  'begin-departure': (state: ChatState, it: Has<{ account: AccountIndex; name: string }>) =>
    state.people.departures.set({ account: it.account, name: it.name }),
  'end-departure': (state: ChatState, it: Has<{ account: AccountIndex }>) =>
    state.people.departures.delete(it.account),
  'set-password': (state: ChatState, it: Has<{ account: AccountIndex; passwordHash: string }>) =>
    state.alterAccount(it.account, (account) => {
      account.passwordHash = it.passwordHash;
      account.credentialVersion += 1;
    }),

  /** Logs this connection in, or its client. Its previous login and the account's previous session must have ended. */
  'begin-session': (state: ChatState, it: Has<{ account: AccountIndex; at: ConnectionRef }>) =>
    beginSession(state, it.account, it.at),
  /** Logs the account out wherever it is logged in. Pushed but undelivered messages return to the mailbox. */
  'end-session': (state: ChatState, it: Has<{ account: AccountIndex; because: LoggedOutBecause }>) =>
    endSession(state, it.account, it.because),
  'end-connection': (state: ChatState, it: Has<{ at: ConnectionRef }>) => endConnection(state, it.at),

  /** Stores the next message: in flight to the connection, or in the mailbox. */
  'store-message': (state: ChatState, it: NewMail) => storeMessage(state, it),
  /** Puts the whole mailbox in flight to the connection, marked as `collect`. */
  collect: (state: ChatState, it: Has<{ account: AccountIndex; at: ConnectionRef }>) => {
    state.alterConnection(it.at, () => {});
    flushMailbox(state, it.account, it.at, 'collect');
  },
  /** Moves the whole mailbox into the stored result of the client's request with this number. */
  hold: (state: ChatState, it: Has<{ account: AccountIndex; client: ClientKey; number: number }>) =>
    holdMailbox(state, it.account, it.client, it.number),
  /** Marks the messages in flight to the connection up to this ordinal as delivered. `by` selects pushed ones, collected ones or both. */
  deliver: (
    state: ChatState,
    it: Has<{ at: ConnectionRef; upTo: number; by: 'push' | 'collect' | 'either' }>,
  ) => deliver(state, it.at, it.upTo, it.by),
  /** Removes messages from mailboxes and from their conversations, as if they had not been sent. */
  'drop-mail': (state: ChatState, { mail }: Has<{ mail: readonly MailboxEntry[] }>) => {
    for (const { account, message } of mail) dropMail(state, account, message);
  },
  /** Messages in flight to a connection that is reading the mailbox count as read. The rest of the mailbox is removed. */
  'empty-mailbox': (state: ChatState, it: Has<{ account: AccountIndex }>) => emptyMailbox(state, it.account),

  'create-client': (state: ChatState, it: Has<{ client: ClientKey }>) => createClient(state, it.client),
  /** Moves the client to this connection from its previous one. */
  'move-client': (state: ChatState, it: Has<{ client: ClientKey; to: ConnectionRef }>) =>
    moveClient(state, it.client, it.to),
  'forget-client': (state: ChatState, it: Has<{ client: ClientKey }>) => forgetClient(state, it.client),
  /** Like `forget-client`, but the client stays recorded as expired, among the clients that are bound to no account. */
  'expire-client': (state: ChatState, it: Has<{ client: ClientKey }>) => expireClient(state, it.client),
  /** Raises the lowest request number whose reply the client may still lack. Drops the results below it, and marks their messages as delivered. */
  'raise-floor': (state: ChatState, it: Has<{ client: ClientKey; floor: number }>) =>
    raiseFloor(state, it.client, it.floor),
  /** Stores the result of a client's numbered request, so that a retry gets the same reply. */
  remember: (state: ChatState, it: Has<{ client: ClientKey; number: number; remembered: StoredResult }>) =>
    storeResult(state, it.client, it.number, it.remembered),
  /** Marks the connection as belonging to a client that the cluster does not know. */
  'mark-expired': (state: ChatState, it: Has<{ at: ConnectionRef }>) => markExpired(state, it.at),

  /** Turns a newly created client into a device. */
  'make-device': (state: ChatState, it: Has<{ client: ClientKey }>) => makeDevice(state, it.client),
  'begin-device-login': (
    state: ChatState,
    it: Has<{ client: ClientKey; account: AccountIndex; after?: MessageId | 0 }>,
  ) => beginDeviceLogin(state, it.client, it.account, it.after),
  'end-device-login': (state: ChatState, it: Has<{ client: ClientKey; because: LoggedOutBecause }>) =>
    endDeviceLogin(state, it.client, it.because),
  /** Records that the device has received all of its account's lines up to this message. */
  receive: (state: ChatState, it: Has<{ client: ClientKey; upTo: MessageId }>) =>
    receive(state, it.client, it.upTo),

  /** Sends a direct message to the recipient's connection or mailbox, and adds it to their conversation. */
  tell: (state: ChatState, it: Has<{ to: AccountIndex; line: NewLine; pushTo: ConnectionRef | null }>) =>
    sendDirect(state, it.to, it.line, it.pushTo),
  /** Adds a line that only devices receive to a direct conversation. */
  'tell-devices': (state: ChatState, it: Has<{ to: AccountIndex; line: NewLine }>) =>
    sendToDevices(state, it.to, it.line),
  /** Adds a line to a room. */
  say: (state: ChatState, it: Has<{ room: ConversationIndex; line: NewLine }>) =>
    addRoomLine(state, it.room, it.line),
  /** Adds a line that reports what a cluster operator removes from the conversation. */
  'say-cleared': (state: ChatState, it: Has<{ conversation: ConversationIndex; text: string }>) =>
    addClearingLine(state, it.conversation, it.text),
  /** Removes lines that are in no mailbox, and leaves no deletion marker. */
  'drop-lines': (state: ChatState, { messages }: Has<{ messages: readonly MessageId[] }>) => {
    for (const id of messages) dropLine(state, id);
  },
  /** Changes a stored line. */
  rewrite: (state: ChatState, it: Has<{ message: MessageId; as: Rewritten; text: string }>) =>
    rewrite(state, it.message, it.as, it.text),
  /** Removes a message that its sender deleted from the recipient's mailbox, if it is still there. */
  'take-back': (state: ChatState, it: Has<{ from: AccountIndex; message: MessageId }>) =>
    removeFromMailbox(state, it.from, it.message),
  /** Sets the last edit, the reactions and the file of a stored message. */
  'set-margin': (state: ChatState, { margin: metadata }: Has<{ margin: MessageMetadata }>) =>
    setMetadata(state, metadata),
  'set-file-limits': (state: ChatState, { limits }: Has<{ limits: FileLimits }>) =>
    setFileLimits(state, limits),
  /** Removes the oldest files above the limits. `sender` is the account that has just sent one. */
  'thin-files': (state: ChatState, { sender }: Has<{ sender: AccountIndex }>) => evictFiles(state, sender),
  'set-pins': (
    state: ChatState,
    it: Has<{ conversation: ConversationIndex; messages: readonly MessageId[] }>,
  ) => setPins(state, it.conversation, it.messages),
  unpin: (state: ChatState, it: Has<{ conversation: ConversationIndex; message: MessageId }>) =>
    unpin(state, it.conversation, it.message),
  'mark-read': (
    state: ChatState,
    it: Has<{ account: AccountIndex; conversation: ConversationIndex; upTo: MessageId; seen: boolean }>,
  ) => markRead(state, it.account, it.conversation, it.upTo, it.seen),
  'mark-unread': (
    state: ChatState,
    it: Has<{ account: AccountIndex; conversation: ConversationIndex; from: MessageId }>,
  ) => markUnread(state, it.account, it.conversation, it.from),
  'set-blocks': (state: ChatState, it: Has<{ account: AccountIndex; blocks: readonly Block[] }>) =>
    setBlocks(state, it.account, it.blocks),

  /** Creates the room with the next index. */
  'found-room': (state: ChatState, it: Has<{ room: NewRoom }>) => addRoom(state, it.room),
  /** Sets an account's membership, invitation or ban, or removes it with null. The room ends with its last member. */
  'set-place': (
    state: ChatState,
    it: Has<{ room: ConversationIndex; account: AccountIndex; place: RoomRelation | null }>,
  ) => setRelation(state, it.room, it.account, it.place),
  /** Creates a direct conversation for imported lines. */
  'found-pair': (state: ChatState, it: Has<{ one: AccountIndex; other: AccountIndex; origin: string }>) =>
    void openPair(state, it.one, it.other, it.origin),
  /** Appends imported lines with their original times. */
  'bring-lines': (
    state: ChatState,
    it: Has<{ conversation: ConversationIndex; lines: readonly ImportedLine[] }>,
  ) => importLines(state, it.conversation, it.lines),
  'append-late-lines': (
    state: ChatState,
    it: Has<{ conversation: ConversationIndex; lines: readonly ImportedLine[] }>,
  ) => appendLateLines(state, it.conversation, it.lines),
  'revoke-place': (state: ChatState, it: Has<{ room: ConversationIndex; account: AccountIndex }>) =>
    revokeRelation(state, it.room, it.account),
  /** Removes an imported conversation, to undo an import. */
  'end-brought': (state: ChatState, it: Has<{ conversation: ConversationIndex; most: number }>) =>
    removeImported(state, it.conversation, it.most),
  'set-owner': (state: ChatState, it: Has<{ room: ConversationIndex; owner: AccountIndex }>) =>
    setOwner(state, it.room, it.owner),
  'set-topic': (state: ChatState, it: Has<{ room: ConversationIndex; topic: string }>) =>
    setTopic(state, it.room, it.topic),

  'set-room': (state: ChatState, it: Has<{ room: ConversationIndex; to: RoomSettings }>) =>
    setRoom(state, it.room, it.to),
  /** Preserves what members may read when the room's history visibility changes. The change of that setting must follow. */
  'keep-reading': (state: ChatState, it: Has<{ room: ConversationIndex }>) =>
    preserveReadAccess(state, it.room),
  /** Sets an account's notification level and star for a conversation. */
  'set-level': (state: ChatState, it: Has<{ level: Level }>) => setLevel(state, it.level),

  'set-clock': (state: ChatState, it: Has<{ node: NodeId; offsetMs: number }>) =>
    setClock(state, it.node, it.offsetMs),
  'set-conversation-limits': setConversationLimits,
  /** Removes a bounded amount of old history. */
  trim: (state: ChatState) => trim(state),

  'set-person': ({ people }: ChatState, it: Has<{ person: Person }>) => people.persons.set(it.person),
  /** Updates the given fields of the account's profile. */
  'set-profile': ({ people, pendingChanges }: ChatState, it: Has<{ account: AccountIndex; to: Profile }>) => {
    people.persons.set({ ...people.personOf(it.account), ...it.to });
    pendingChanges.profile(it.account, Object.keys(it.to));
  },
  'set-activity-marks': (
    { activityMarks, pendingChanges }: ChatState,
    { marks }: Has<{ marks: ActivityMarks }>,
  ) => {
    activityMarks.set(marks);
    pendingChanges.activityMarks(marks.account);
  },
  'set-picture': (state: ChatState, it: Has<{ account: AccountIndex; file: StoredFile | null }>) =>
    setPicture(state, it.account, it.file),
  'set-setting': ({ settings }: ChatState, it: Has<{ setting: Setting }>) => settings.set(it.setting),
  'drop-setting': ({ settings }: ChatState, it: Has<{ name: string }>) => settings.delete(it.name),
  'set-hook': ({ hooks }: ChatState, it: Has<{ hook: Hook }>) => hooks.set(it.hook),
  /** The bot leaves all rooms and is deleted. */
  'end-hook': (state: ChatState, it: Has<{ bot: AccountIndex }>) => deleteHookBot(state, it.bot),
  'set-subscription': ({ subscriptions }: ChatState, it: Has<{ subscription: Subscription }>) =>
    subscriptions.set(it.subscription),
  'drop-subscription': ({ subscriptions }: ChatState, it: Has<{ address: string }>) =>
    subscriptions.delete(it.address),
  'drop-subscriptions': (state: ChatState, it: Has<{ account: AccountIndex }>) =>
    dropSubscriptions(state, it.account),
  /** Revokes the account's one-time login code. */
  'drop-pass': ({ people }: ChatState, { account }: Has<{ account: AccountIndex }>) => {
    const person = people.personOf(account);
    if (person.pass !== null) people.persons.set({ ...person, pass: null });
  },
  /** Records the app password with which this connection, or its client, logged in. */
  'set-app': (state: ChatState, it: Has<{ at: ConnectionRef; app: string }>) => setApp(state, it.at, it.app),
  'make-app': (state: ChatState, { app }: Has<{ app: AppPassword }>) => addAppPassword(state, app),
  'drop-app': ({ apps }: ChatState, it: Has<{ account: AccountIndex; name: string }>) =>
    apps.delete(appKey(it)),
  'drop-apps': (state: ChatState, it: Has<{ account: AccountIndex }>) => dropAppPasswords(state, it.account),
  'set-registration': ({ people }: ChatState, it: Has<{ registration: Registration }>) => {
    people.registration = it.registration;
  },
  'set-invitation': ({ people }: ChatState, { invitation }: Has<{ invitation: Invitation }>) => {
    people.invitations.set(invitation);
    people.invitationsEver = Math.max(people.invitationsEver, invitation.number);
  },
  'drop-invitation': ({ people }: ChatState, it: Has<{ number: number }>) =>
    people.invitations.delete(it.number),
  /** Appends an entry to the audit log. */
  'note-deed': ({ people }: ChatState, it: Has<{ deed: AuditEntry }>) => people.appendAudit(it.deed),
} as const;

/** The fields of a change, besides its kind. */
type Has<Fields> = Readonly<Fields>;
type Changes = typeof CHANGES;
type FieldsOf<Apply> = Apply extends (state: ChatState, it: infer Fields) => void ? Fields : never;

/** One modification of the state, as part of a decision. */
export type Change = {
  [Kind in keyof Changes]: { readonly kind: Kind } & FieldsOf<Changes[Kind]>;
}[keyof Changes];

/** Applies one change of a decision to the state. Cannot fail. */
export function applyChange(state: ChatState, change: Change): void {
  (CHANGES[change.kind] as (state: ChatState, change: Change) => void)(state, change);
}

/**
 * Switches to a version of the rules, and records the first message to which each newly enabled feature applies. Messages belong to conversations
 * from version 2 on, and count against their sender's quota from version 3 on.
 */
function setRules(
  state: ChatState,
  it: Has<{ version: number; withConversations: boolean; withPeople: boolean; withMargins: boolean }>,
): void {
  const { conversations, people } = state;
  state.rules = it.version;
  // Devices receive the version along with the limits.
  if (it.version >= VERSION_WITH_COMMENTS) state.pendingChanges.historyLimits();
  if (it.withMargins && conversations.marginsFrom === 0) conversations.marginsFrom = state.nextMessage;
  if (it.withPeople && people.countedFrom === 0) people.countedFrom = state.nextMessage;
  if (!it.withConversations || conversations.firstLine !== 0) return;
  conversations.firstLine = state.nextMessage;
  conversations.forgottenTo = state.messages.length;
  for (const { index } of state.accounts.values()) state.presence.markDirty(index);
}

function setConversationLimits(
  { conversations, pendingChanges }: ChatState,
  { limits }: Has<{ limits: ConversationLimits }>,
): void {
  if (limits.historyLines < conversations.limits.historyLines) conversations.thinningFrom = 1;
  conversations.limits = limits;
  pendingChanges.historyLimits();
}

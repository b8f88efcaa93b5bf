import {
  createAccount,
  deleteAccount,
  beginSession,
  endSession,
  endConnection,
  createClient,
  setClientLabel,
  moveClient,
  forgetClient,
  expireClient,
  replaceClient,
  raiseFloor,
  storeResult,
  markExpired,
  makeDevice,
  beginDeviceLogin,
  endDeviceLogin,
  restateLogouts,
  receive,
  removeHookBot,
  dropSubscriptions,
  setApp,
  setSignIn,
  setVerified,
  addAppPassword,
  dropAppPasswords,
} from './accounts.ts';
import {
  beginDeparture,
  endDeparture,
  setPassword,
  voidEmailedLinks,
  setPerson,
  setProfile,
  setActivityMarks,
  dropLoginCode,
  dropAppPassword,
  setRegistration,
  setInvitation,
  dropInvitation,
  appendAudit,
} from './people.ts';
import {
  storeMessage,
  collectMailbox,
  holdMailbox,
  deliver,
  dropMail,
  emptyMailbox,
  removeFromMailbox,
} from './mailbox.ts';
import {
  sendDirect,
  sendToDevices,
  sendToBothSides,
  addRoomLine,
  addClearingLine,
  markRead,
  markUnread,
  setBlocks,
  addRoom,
  setMembership,
  openPair,
  setOwner,
  setTopic,
  setRoom,
  notifyMembers,
  preserveReadAccess,
} from './conversations.ts';
import { dropLines, eraseTexts, rewrite } from './lines.ts';
import { importLines, appendLateLines, revokeMembership, removeImported } from './imported.ts';
import {
  setLimits,
  setRules,
  setConversationLimits,
  setSetting,
  dropSetting,
  setHook,
  setHookRoom,
  setSubscription,
  dropSubscription,
  setWhenFull,
} from './settings.ts';
import { setMetadata, setFileLimits, evictFiles, setPins } from '../message-metadata.ts';
import { countNewWebhook } from '../new-webhooks.ts';
import { rememberPost } from '../pending-posts.ts';
import { setLaterParts } from '../post-parts.ts';
import { spendUploads } from '../spent-uploads.ts';
import { joinUserGroup, leaveUserGroup } from '../user-groups.ts';
import { addLeftRoom } from '../left-rooms.ts';
import { setLevel } from '../conversation.ts';
import { setClock } from '../conversation-tables.ts';
import { setPicture } from '../activity-marks-and-pictures.ts';
import { unpin, trim } from '../retention.ts';
import type { ChatState } from '../chat-state.ts';
import { endAbandonedRoom, restoreRoom } from './abandoned-rooms.ts';
import { dropSecondFactor, setSecondFactor } from '../second-factors.ts';
import { dropLaterItem, setLaterItem } from '../later.ts';
import { dropAlarm, setAlarm, setAlarmNotice } from '../alarms.ts';
import { setBuiltInAccount } from '../posting-bots.ts';
import { reserveRoomName } from '../reserved-names.ts';

/**
 * The functions that modify the state. A change is a call to one of them, written as data: `kind` is the
 * function's name, and the other fields are its second argument. Changes are data so that quotas can inspect
 * a decision before it is applied. They are never stored.
 *
 * A change cannot fail, and does nothing if its target does not exist. To add a kind, list its function here.
 */
const CHANGES = {
  createAccount,
  deleteAccount,
  beginSession,
  endSession,
  endConnection,
  createClient,
  setClientLabel,
  moveClient,
  forgetClient,
  expireClient,
  replaceClient,
  raiseFloor,
  storeResult,
  markExpired,
  makeDevice,
  beginDeviceLogin,
  endDeviceLogin,
  restateLogouts,
  receive,
  removeHookBot,
  dropSubscriptions,
  setApp,
  setSignIn,
  setVerified,
  addAppPassword,
  dropAppPasswords,
  setSecondFactor,
  dropSecondFactor,
  beginDeparture,
  endDeparture,
  setPassword,
  voidEmailedLinks,
  setPerson,
  setProfile,
  setActivityMarks,
  dropLoginCode,
  dropAppPassword,
  setRegistration,
  setInvitation,
  dropInvitation,
  appendAudit,
  storeMessage,
  collectMailbox,
  holdMailbox,
  deliver,
  dropMail,
  emptyMailbox,
  removeFromMailbox,
  sendDirect,
  sendToDevices,
  sendToBothSides,
  addRoomLine,
  addClearingLine,
  markRead,
  markUnread,
  setBlocks,
  addRoom,
  setMembership,
  addLeftRoom,
  joinUserGroup,
  leaveUserGroup,
  endAbandonedRoom,
  restoreRoom,
  reserveRoomName,
  openPair,
  setOwner,
  setTopic,
  setRoom,
  notifyMembers,
  preserveReadAccess,
  dropLines,
  eraseTexts,
  rewrite,
  importLines,
  appendLateLines,
  revokeMembership,
  removeImported,
  setLimits,
  setRules,
  setConversationLimits,
  setSetting,
  dropSetting,
  setHook,
  setHookRoom,
  setSubscription,
  dropSubscription,
  setMetadata,
  setFileLimits,
  setWhenFull,
  evictFiles,
  spendUploads,
  countNewWebhook,
  rememberPost,
  setLaterParts,
  setPins,
  setLevel,
  setLaterItem,
  dropLaterItem,
  setBuiltInAccount,
  setAlarm,
  dropAlarm,
  setAlarmNotice,
  setClock,
  setPicture,
  unpin,
  trim,
} as const;

type Changes = typeof CHANGES;
type FieldsOf<Apply> = Apply extends (state: ChatState, fields: infer Fields) => void ? Fields : never;

/** One modification of the state, as part of a decision. */
export type Change = {
  [Kind in keyof Changes]: Readonly<{ kind: Kind } & FieldsOf<Changes[Kind]>>;
}[keyof Changes];

/** Applies one change of a decision to the state. Cannot fail. */
export function applyChange(state: ChatState, change: Change): void {
  state.revision += 1;
  (CHANGES[change.kind] as (state: ChatState, change: Change) => void)(state, change);
}

/** A change that adds a line, to a room or as a direct message. */
export type LineChange = Extract<Change, { readonly kind: 'addRoomLine' | 'sendDirect' }>;

export const isLineChange = (change: Change | undefined): change is LineChange =>
  change?.kind === 'addRoomLine' || change?.kind === 'sendDirect';

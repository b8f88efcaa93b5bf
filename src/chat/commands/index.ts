/*
 * The registry of all commands and queries, and the union types that are derived from it. A "protocol line"
 * is the text that a client sends, such as `join|#room`.
 */

import type { ClientRequest, Command, ProtocolCommand } from '../rules/command.ts';
import type { Query } from '../views/query.ts';
import type { ConnectionNumber } from '../ids.ts';
import { acknowledge } from './delivery/acknowledge.ts';
import { activity, threads, unreadActivity } from './activity/activity.ts';
import { activityRead, mute, threadRead } from './activity/activity-marks.ts';
import { add } from './rooms/add.ts';
import { administer } from './administration/administer.ts';
import { administration } from './administration/administration.ts';
import { app, apps, logInApp, unapp } from './logins/app.ts';
import { answer, file } from './files/file.ts';
import { attach } from './delivery/attach.ts';
import { block } from './people/block.ts';
import { blocked } from './people/blocked.ts';
import { importPeople } from './imports/import-people.ts';
import { importBatch } from './imports/import-batch.ts';
import { changePassword } from './accounts/change-password.ts';
import { chats } from './activity/chats.ts';
import { choosePassword } from './accounts/choose-password.ts';
import { clock } from './upkeep/clock.ts';
import { collect } from './delivery/collect.ts';
import { chooseWhenFull, configure, limitChat, limitFiles } from './administration/limits.ts';
import { create } from './accounts/create.ts';
import { deleteAccount } from './accounts/delete-account.ts';
import { delivered } from './delivery/delivered.ts';
import { edit } from './messages/edit.ts';
import { enter } from './logins/enter.ts';
import { endPush } from './notifications/end-push.ts';
import { deleteMessage } from './messages/delete-message.ts';
import { files } from './files/files.ts';
import { close } from './activity/close.ts';
import { follow } from './activity/follow.ts';
import { createRoom } from './rooms/create-room.ts';
import { transferOwnership } from './rooms/transfer-ownership.ts';
import { helloDevice } from './delivery/hello-device.ts';
import { hello } from './delivery/hello.ts';
import { hook } from './webhooks/hook.ts';
import { hooks } from './webhooks/hooks.ts';
import { find } from './history/find.ts';
import { history } from './history/history.ts';
import { invitation } from './accounts/invitation.ts';
import { invitationEmail } from './accounts/invitation-email.ts';
import { invite } from './rooms/invite.ts';
import { join } from './rooms/join.ts';
import { leave } from './rooms/leave.ts';
import { list } from './accounts/list.ts';
import { login } from './logins/login.ts';
import { logout } from './logins/logout.ts';
import { mail, mailed, renewPassword, setMail } from './notifications/mail.ts';
import { createLoginCode } from './logins/create-login-code.ts';
import { members } from './rooms/members.ts';
import { notice } from './messages/notice.ts';
import { notify, star } from './notifications/notify.ts';
import { runOperatorCommand } from './administration/run-operator-command.ts';
import { outsiders } from './rooms/outsiders.ts';
import { people } from './people/people.ts';
import { picture } from './people/picture.ts';
import { pin } from './messages/pin.ts';
import { pins } from './messages/pins.ts';
import { preview } from './history/preview.ts';
import { post } from './webhooks/post.ts';
import { editPost } from './webhooks/edit-post.ts';
import { profile } from './people/profile.ts';
import { pushKey } from './notifications/push-key.ts';
import { push } from './notifications/push.ts';
import { rank } from './rooms/rank.ts';
import { react } from './messages/react.ts';
import { reactions } from './messages/reactions.ts';
import { read, unread } from './activity/read.ts';
import { register } from './accounts/register.ts';
import { remove } from './rooms/remove.ts';
import { comment, reply } from './messages/reply.ts';
import { room } from './rooms/room.ts';
import { rooms } from './rooms/rooms.ts';
import { search } from './history/search.ts';
import { send } from './messages/send.ts';
import { show } from './history/show.ts';
import { signIns, signOutOne } from './logins/sign-ins.ts';
import { signOut } from './logins/sign-out.ts';
import { signPush } from './notifications/sign-push.ts';
import { fileKey } from './files/file-key.ts';
import { signUploads } from './files/sign-uploads.ts';
import { openGroup } from './rooms/talk.ts';
import { thread } from './history/thread.ts';
import { replies } from './history/replies.ts';
import { topic } from './rooms/topic.ts';
import { depart } from './accounts/depart.ts';
import { trim } from './upkeep/trim.ts';
import { unblock } from './people/unblock.ts';
import { revokeImported } from './imports/revoke-imported.ts';
import { undoImport } from './imports/undo-import.ts';
import { unhook } from './webhooks/unhook.ts';
import { unpin } from './messages/unpin.ts';
import { unpush } from './notifications/unpush.ts';
import { unreact } from './messages/unreact.ts';
import { deleteBefore, purgeMessages } from './administration/purge-messages.ts';
import { attachment } from './files/attachment.ts';
import { quota } from './files/quota.ts';
import { upload } from './files/upload.ts';
import { verified } from './logins/verified.ts';
import { expireSsoLogins, ssoLogin } from './logins/sso-login.ts';
import { welcome } from './accounts/welcome.ts';
import { userGroup, userGroups } from './people/user-groups.ts';
import { who } from './people/who.ts';
import { purgeStep } from './administration/purge-step.ts';
import { expireLogins } from './logins/expire-logins.ts';
import { section } from './notifications/section.ts';
import { remind, save, schedule } from './later/add-item.ts';
import { changeLater, dropLater } from './later/change-item.ts';
import { fire } from './later/fire.ts';
import { alarm } from './alarms/alarm.ts';
import { alarmEmailed, alarmMessage } from './alarms/notices.ts';
import { later } from './later/later.ts';

/**
 * Everything that users and clients can send, in the order of `help`. Commands go through the log, and
 * queries only read the state.
 */
export const PROTOCOL_REQUESTS = [
  create,
  login,
  list,
  send,
  collect,
  deleteAccount,
  changePassword,
  signOut,
  signIns,
  signOutOne,
  createLoginCode,
  enter,
  app,
  apps,
  unapp,
  ssoLogin,
  mail,
  register,
  invitation,
  administer,
  administration,
  createRoom,
  openGroup,
  join,
  leave,
  rooms,
  members,
  topic,
  invite,
  add,
  remove,
  transferOwnership,
  room,
  rank,
  outsiders,
  hook,
  hooks,
  unhook,
  history,
  search,
  find,
  preview,
  chats,
  activity,
  unreadActivity,
  threads,
  activityRead,
  threadRead,
  mute,
  follow,
  edit,
  deleteMessage,
  reply,
  comment,
  show,
  thread,
  replies,
  notice,
  file,
  answer,
  files,
  upload,
  quota,
  attachment,
  fileKey,
  react,
  unreact,
  reactions,
  pin,
  unpin,
  pins,
  save,
  remind,
  schedule,
  later,
  changeLater,
  dropLater,
  block,
  unblock,
  blocked,
  userGroup,
  userGroups,
  who,
  profile,
  picture,
  people,
  notify,
  star,
  section,
  close,
  unread,
  welcome,
  push,
  unpush,
  pushKey,
  read,
  hello,
  acknowledge,
] as const;

type ProtocolRequest = (typeof PROTOCOL_REQUESTS)[number];

type LoggedRequest = Extract<ProtocolRequest, { readonly codec: unknown }>;

const isLogged = (it: ProtocolRequest): it is LoggedRequest => 'codec' in it;
const isQuery = (it: ProtocolRequest): it is Exclude<ProtocolRequest, LoggedRequest> => !isLogged(it);

/** The requests that go into the log. */
export const COMMANDS = PROTOCOL_REQUESTS.filter((it) => isLogged(it));
/** The requests that a node answers from its own copy of the state. */
export const QUERIES = PROTOCOL_REQUESTS.filter((it) => isQuery(it));

/** Commands that only nodes submit, or that a node derives from the protocol line of another command. */
const INTERNAL = [
  logout,
  delivered,
  helloDevice,
  attach,
  logInApp,
  verified,
  choosePassword,
  renewPassword,
  expireSsoLogins,
  expireLogins,
  setMail,
  mailed,
  invitationEmail,
  clock,
  trim,
  depart,
  fire,
  alarm,
  alarmMessage,
  alarmEmailed,
  configure,
  runOperatorCommand,
  limitFiles,
  limitChat,
  chooseWhenFull,
  purgeMessages,
  deleteBefore,
  purgeStep,
  post,
  editPost,
  endPush,
  signPush,
  signUploads,
  importBatch,
  importPeople,
  undoImport,
  revokeImported,
] as const;

/** Everything that the log may hold. */
export const LOGGED_COMMANDS = [...COMMANDS, ...INTERNAL] as const;

/** The body of a command in the log: its kind and its fields. */
export type CommandBody = (typeof LOGGED_COMMANDS)[number] extends infer It
  ? It extends Command<infer Body>
    ? Body
    : never
  : never;

/** A command as it was parsed from its protocol line, before a node computes its fields for the log. */
export type ParsedCommand = (typeof COMMANDS)[number] extends infer It
  ? It extends ProtocolCommand<infer _Body, infer Typed>
    ? Typed
    : never
  : never;

/** A query as it was parsed from its protocol line. */
export type ParsedQuery = (typeof QUERIES)[number] extends infer It
  ? It extends Query<infer Parsed>
    ? Parsed
    : never
  : never;

/**
 * A command in the log. Values that depend on a clock or on randomness are computed beforehand and stored in
 * it.
 */
export interface ChatCommand {
  /**
   * The number of the client connection on the node that submitted the command. 0 for a node's own command.
   */
  readonly connection: ConnectionNumber;
  /** The client's number for the command. Present if the connection has sent `hello`. */
  readonly request: ClientRequest | null;
  readonly body: CommandBody;
}

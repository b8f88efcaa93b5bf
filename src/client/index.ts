/**
 * A client of a Conclave cluster, for programs in Node. Imports nothing beyond Node. See
 * docs/reference/client-library.md.
 */
export { createClient } from './create-client.ts';
export type { ChatClientOptions, ClientOptions } from './create-client.ts';
export type {
  AccountClient,
  ChatClient,
  ClientCallbacks,
  DeviceClient,
  MessagesOptions,
} from './chat-client.ts';
export type { Change } from './notices.ts';
export { ClientError } from './requests.ts';
export type { Account, ClientErrorCode, CommandOptions, KeptMessage, SentMessage } from './requests.ts';
export type { Chat, Hook, Member, NotifyLevel, Outsider, Room, RoomWriters } from './rooms.ts';
export type {
  CreateRoomOptions,
  HistoryOptions,
  MarkReadOptions,
  Rank,
  RoomChanges,
  RoomClient,
  SearchOptions,
  FindOptions,
} from './room-methods.ts';
export type {
  FileClient,
  FileContent,
  MessageClient,
  MessageRef,
  Reaction,
  SendFileOptions,
  SendFilesOptions,
  SentFile,
  ThreadOptions,
} from './messages.ts';
export type { ThreadSummary } from './thread-summaries.ts';
export type { AppPassword, PeopleClient, PeopleOptions, Person } from './people.ts';
export { clearingIn, isConversationLine } from './server-line.ts';
export { mentions } from './known-options.ts';
export type { MentionOptions } from '../chat/text/mentions.ts';
export type { Clearing, ConversationLine, LineKind, PushedMessage } from './server-line.ts';
export type {
  ClientEvent,
  ClientLimits,
  ClientNode,
  ClientReply,
  ClientStatus,
  RefusalReason,
} from './client-types.ts';
export type { CloseOutcome } from './client-shell.ts';
export type { AbortSignalLike } from '../base/arguments.ts';

/*
 * Which features the cluster supports. The server's chat logic (its rules) has a version number, which
 * `state.rules` holds. All nodes run the same version, and the page offers only the features of that version.
 * See "What came with which version" in docs/reference/protocol.md.
 */

import type { ChatState } from './chat-state.ts';

/** The version of the rules that introduced each feature. */
const FIRST_VERSION = {
  profiles: 4,
  repliesAndReactions: 4,
  pins: 4,
  files: 4,
  notificationLevels: 4,
  pushNotifications: 4,
  roomSettings: 4,
  fileReplies: 5,
  groupConversations: 5,
  markAsUnread: 5,
  favourites: 5,
  doNotDisturb: 5,
  /** App passwords, an email address and single sign-on. */
  loginSettings: 5,
  postingRights: 5,
  deletionByOperators: 5,
  /** Replies that appear only in their thread. */
  comments: 6,
  multiFileMessages: 6,
  profilePictures: 6,
  statusExpiry: 6,
  quietHours: 6,
  roomDisplayNames: 6,
  administrators: 7,
  multiRoomWebhooks: 7,
} as const;

export type Feature = keyof typeof FIRST_VERSION;

/** Whether the cluster is known to support a feature. */
export const supports = ({ rules }: Pick<ChatState, 'rules'>, feature: Feature): boolean =>
  rules >= FIRST_VERSION[feature];

/**
 * Raises the known version after a request has shown that a feature works. Nodes before version 6 do not
 * report their version.
 */
export const withSupportFor = (state: ChatState, feature: Feature): ChatState =>
  supports(state, feature) ? state : { ...state, rules: FIRST_VERSION[feature] };

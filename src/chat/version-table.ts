/*
 * The table of all versions of the "rules", the code that decides commands (`versions.ts`). A cluster uses
 * one version at a time. A node replays every version, but serves none below `FLOOR`. The leader raises a
 * cluster to the floor at once, and to the newest version after a week (`node/switch/rules-switch.ts`).
 *
 * Code asks for a feature by name. Replay can name any: `state.rules >= VERSION_WITH.pins`. Live code, such
 * as a view or the page, can name only one above the floor: `hasFeature(version, feature)`.
 *
 * To add a version:
 * 1. Append a row with `isReleased: false` and the next snapshot format. If such a row exists, add your
 *    feature to it instead. A released version is replayed forever, so features share one.
 *    Add a new version to `upgradeTo` in `test/simulation/oracle/reference-chat.ts` too.
 * 2. Set `FLOOR` to the newest released version. A release that adds version N has the floor N − 1, and other
 *    releases keep theirs. The compiler then lists the checks in live code to delete.
 * 3. Make every change in behavior depend on a feature of the row. `commands/rooms/topic.ts` has the steps.
 * 4. Test it with `chatWithNextRules()`. Nodes refuse the row's features, and omit them from the help. To try
 *    them, start a new cluster from `test/support/trial-copy.sh`, whose data may become unreadable later.
 *
 * To release it:
 * 1. Set `isReleased`. From then on, the row's numbers and rules never change.
 * 2. Add it to `RELEASED` in `test/chat/version-table.test.ts`, and pin a snapshot of its records, as
 *    `test/chat/snapshot/golden-version-8.test.ts` does. Move its tests to `new Chat()`.
 * 3. Do what the recipe of each new command and query asks for "at its release", and run `npm run reference`.
 * 4. Describe it, and the floor, in docs/guides/upgrading.md. Put its reasons in docs/design.md. Then follow
 *    "Releasing" in CONTRIBUTING.md.
 */

interface Row {
  readonly version: number;
  /** The first byte in the head of the version's snapshots (`snapshot/snapshot-format.ts`). */
  readonly snapshotFormat: number;
  readonly isReleased: boolean;
  /** What the version introduced. Later versions keep it. */
  readonly features: readonly string[];
}

/** Oldest first. */
export const VERSIONS = [
  {
    version: 1,
    snapshotFormat: 3,
    isReleased: true,
    features: [
      'accounts',
      'mailboxes', // Direct messages, which wait there until they are received.
      'clients', // Programs that send `hello`, and number their commands.
    ],
  },
  {
    version: 2,
    snapshotFormat: 4,
    isReleased: true,
    features: [
      'conversations', // Messages stay in a history, and have times and read marks.
      'rooms',
      'devices', // Clients that receive all conversations of their account.
      'edits', // Users edit and delete their own messages.
      'blocks',
      'presence',
    ],
  },
  {
    version: 3,
    snapshotFormat: 5,
    isReleased: true,
    features: [
      'people', // An account has a `Person`, with its ban and its login code.
      'registration', // It can be closed, or by invitation.
      'passwordChanges',
      'operatorCommands',
      'quotas', // One account cannot use up a limit that all share.
    ],
  },
  {
    version: 4,
    snapshotFormat: 6,
    isReleased: true,
    features: [
      'messageMetadata', // A message's reactions, last edit and file are stored beside it.
      'repliesAndReactions',
      'notices', // Messages that bots must not answer.
      'pins',
      'files',
      'profiles',
      'ranks',
      'roomSettings',
      'welcomeRooms',
      'declinedInvitations',
      'hiddenRooms', // A refusal does not reveal a room that the caller may not see.
      'notificationLevels',
      'pushNotifications',
      'webhooks',
      'loginWithPosition', // A device's login says where it goes on reading.
      'reservedNameAll', // No account can be called `all`, because `@all` mentions everyone.
      'bansWithoutLogin', // The rules enforce a ban also on an account that needs no login.
    ],
  },
  {
    version: 5,
    snapshotFormat: 7,
    isReleased: true,
    features: [
      'groupConversations',
      'fileReplies',
      'activity', // The lists of a user's mentions and threads.
      'markAsUnread',
      'seenMarks', // `read` can say that the user has seen the messages.
      'favourites',
      'doNotDisturb',
      'postingRights', // Rooms in which only operators and speakers post, or set the topic.
      'ranksByOperators',
      'deletionByOperators',
      'purges', // An operator of the cluster deletes an account's messages.
      'loginSettings', // App passwords, email and single sign-on.
      'imports',
      'changeableLimits', // The chat's limits can change after the cluster was created.
    ],
  },
  {
    version: 6,
    snapshotFormat: 8,
    isReleased: true,
    features: [
      'comments', // Replies that appear only in their thread.
      'multiFileMessages',
      'activityMarks', // What a user has read in Activity, and which threads they have muted.
      'profilePictures',
      'statusExpiry',
      'quietHours',
      'roomDisplayNames',
      'roomPreviews',
      'roomInviters', // An invitation to a room stores who sent it.
      'userInvitations', // Users invite others to sign up.
      'groupLimitByCreator', // Only the group conversations that an account created count against its limit.
      'lastingBlocks', // An ended block is never dropped to make space for a new one.
      'departures', // Deleting an account or its unread messages takes several short commands.
      'historyOnDisk', // The text of history does not count against the memory limit.
      'sharedSettings', // The log has the settings that all nodes share.
      'importUpdates', // Importing a newer export can revoke rights, and append lines after those of users.
      'reportedVersion', // Nodes tell devices the version of the rules.
    ],
  },
  {
    version: 7,
    snapshotFormat: 9,
    isReleased: true,
    features: [
      'administrators',
      'requiredSso',
      'withdrawals', // Banning or removing a user withdraws their invitations.
      'deletionByDate', // An operator of the cluster deletes the messages from before a day.
      'wholePins', // A pin protects all lines of a message with several files.
      'flooders', // The size limits remove a flooder's own lines first.
      'spentUploads', // An upload can be sent only once.
      'multiRoomWebhooks',
      'richPosts', // A webhook can reply in threads, and post files.
    ],
  },
  {
    version: 8,
    snapshotFormat: 10,
    isReleased: true,
    features: [
      'addedMembers', // A member who may invite a user to a room can also add them at once.
      'followedThreads', // A user follows a thread without writing in it.
      'activeAccountsOnly', // No rule chooses or accepts a deactivated account in place of an active one.
      'lastingRemovals', // Withdrawing an invitation does not lift the invitee's earlier removal.
      'editsInPlace', // A change to an imported direct message is reported in that message's conversation.
      'teamName',
      'teamInvitations', // An administrator invites many addresses at once, and sign-up confirms the address.
      'visiblePauses', // Others see that a user's notifications are paused.
      'webhookCounts', // The list of rooms has the number of webhooks among each room's members.
      'oldRoomNames', // An import stores each room's name in the export, by which webhooks find the room.
      'wholePosts', // One command stores all parts of a webhook's post, and a retry stores nothing.
      'postEdits', // A webhook edits the posts that were made with its code.
      'sharesByCreator', // All webhooks of one user have one share of history, files and new accounts.
    ],
  },
  {
    version: 9,
    snapshotFormat: 11,
    isReleased: true,
    features: [
      'whenFull', // A cluster can refuse new data at a limit, instead of deleting the oldest.
      'abandonedRooms', // Such a cluster keeps a room that has lost its last member.
      'fullPurges', // An operator deletes all that a user has stored, including reactions.
      'correctedClocks', // After a wrong clock is corrected, new messages get the right date.
      'ssoUnlinking', // An operator removes an account's link to single sign-on, or all ways into it.
      'endedInvitations', // The open invitations of an address end when an account confirms it.
      'secretRenewals', // One command replaces only the client secret of single sign-on.
      'forgottenDetails', // The audit log forgets a deleted account's addresses and ban reasons.
      'strictWebhooks', // A webhook can refuse posts for a room that it does not have.
      'unchangedEdits', // An edit that leaves a webhook's post as it is stores nothing.
      'bansEndPostEdits', // Banning a user ends the edits of their webhooks' earlier posts.
    ],
  },
  {
    version: 10,
    snapshotFormat: 12,
    isReleased: true,
    features: [
      'fileLogins', // Downloads can require a login. Older nodes would ignore that setting.
      'signOuts', // A user ends their own logins without changing the password.
      'abandonedOpenRooms', // Deleting the last member's account keeps an open room that has any text.
      'backupAuditClass', // In the audit log, backups displace only each other.
    ],
  },
  {
    version: 11,
    snapshotFormat: 13,
    isReleased: true,
    features: [
      'crossedPosts', // A message says what its author had seen, and reads no more than that.
      'secondFactors', // Codes from an authenticator app.
      'loginLifetimes', // The setting `loginDays`.
      'ssoForAll', // `sso require all`, and linking an account by its password.
      'logoutsVoidLinks', // Whatever ends all logins of an account voids its emailed links too.
      'sections', // A user sorts conversations into named sections of the sidebar.
      'later', // Saved messages, reminders and scheduled posts.
      'userGroups', // A name such as `@oncall` mentions several users.
    ],
  },
  {
    version: 12,
    snapshotFormat: 14,
    isReleased: true,
    features: [
      'threadMarks', // A thread has one read mark, and no overflow of marks reads a mention.
      'closedConversations', // A user hides a direct or group conversation until its next message.
      'unsettledCodes', // While a node's date is not settled, wrong codes do not lengthen the delay.
      'revivedPosts', // A post that a wrong clock has failed as missed waits again.
      'repeatingReminders', // Each occurrence of such a reminder becomes an item of its own.
      'reminderMessages', // A reminder that was sent has the ID of its message.
      'signInLists', // A user lists their sign-ins, with a label for each, and ends one.
      'lastingLogins', // An account at its limit of clients evicts those without a login first.
      'replacedClients', // A new client ID takes over the position of the old one.
      'movedFactors', // A user moves the second factor to another phone in one command.
      'guardedAddresses', // Changing the email address can need a recent sign-in, and voids emailed links.
      'botAccounts', // An operator creates an account that only an app password opens.
      'providerChecks', // Single sign-on can check a token's signature, and demand the provider's factor.
      'reusedSessions', // A single sign-on for which the provider asked nothing is no recent sign-in.
      'guests', // An account that sees only its rooms, and the people in them.
      'returnedReads', // A plain connection that is logged out returns what its `4` has not delivered.
    ],
  },
  {
    version: 13,
    snapshotFormat: 15,
    isReleased: true,
    features: [
      'recentSignIns', // Changing an account's credentials, or deleting it, always needs a recent sign-in.
      'chosenUsers', // Single sign-on creates accounts only once an operator has chosen whom it admits.
      'leaversInvitations', // Shutting a user out revokes the invitation with which they signed up.
      'fixedFirstRooms', // No webhook's posts move to another room when it is deleted in its first.
      'keptRooms', // A room outlasts its last member, also where a full chat deletes its oldest data.
      'moreClients', // An account's limit of clients rises from the old default to the new one.
      'reservedNames', // The name of a deleted account or room is not free at once.
      'revokedLogins', // A client remembers that a ban or `users logout` has ended its login.
      'erasedSettings', // The shared settings that no node reads any more are erased.
      'alarms', // Administrators get a message when a node, a disk, a backup or the renewal has a fault.
      'separatedGuests', // Two guests need a common room. A guest reads a group only from their join.
      'guestFreeWelcome', // A welcome room takes no new guests.
    ],
  },
] as const satisfies readonly Row[];

type Version = (typeof VERSIONS)[number];

/** The oldest version that a node serves. It replays older ones, and its leader then raises the cluster. */
export const FLOOR = 12;

/** A feature of any version. Only the code that replays the log can name one. */
export type ReplayedFeature = Version['features'][number];

/** The whole numbers from 0 to `Max`. */
type UpTo<Max, Smaller extends number[] = []> = Smaller['length'] extends Max
  ? Max | Smaller[number]
  : UpTo<Max, [...Smaller, Smaller['length']]>;

/** A feature above the floor, which a cluster may lack. When the floor rises, its checks fail to compile. */
export type Feature = Exclude<Version, { version: UpTo<typeof FLOOR> }>['features'][number];

/**
 * The version that introduced each feature. The linter allows it only in the code that replays the log. The
 * marks `PURE`, here and below, keep the table out of the page's script.
 */
export const VERSION_WITH = /* @__PURE__ */ Object.fromEntries(
  /* @__PURE__ */ VERSIONS.flatMap(({ version, features }) => features.map((feature) => [feature, version])),
) as Readonly<Record<ReplayedFeature, number>>;

/** The oldest served version that has the feature, or the floor for none. Only one version is above it. */
export const firstVersionWith = (feature?: Feature): number => (feature === undefined ? FLOOR : FLOOR + 1);

/** Whether a cluster with this version of the rules has the feature. */
export const hasFeature = (version: number, feature: Feature): boolean =>
  version >= firstVersionWith(feature);

/** The newest released version. Versions count from 1, and only the last one can be unreleased. */
export const NEWEST: number = /* @__PURE__ */ VERSIONS.reduce((sum, it) => sum + Number(it.isReleased), 0);

/**
 * The format of the snapshots that are written under this version. A cluster that is not upgraded thus keeps
 * writing what its older nodes can read. A version without a row, as tests invent them, gets the last format.
 */
export function snapshotFormatOf(version: number): number {
  const row = VERSIONS.findLast((it) => it.version <= version) ?? VERSIONS[0];
  return row.snapshotFormat;
}

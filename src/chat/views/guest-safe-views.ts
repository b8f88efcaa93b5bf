/*
 * Decides for each member of `ConversationViews` what it may show a guest (`state/guests.ts`). A new member
 * does not compile until it is in one of the three lists.
 */

import type { ConversationViews } from './conversation-views.ts';

/**
 * These take the account that asks. They return only its own data, what its `MessageReader` may read, or
 * rooms and people that have passed `isOpenTo` and `knows`. `accountName` checks nothing, but a query has
 * only its caller's index to pass to it.
 */
// prettier-ignore
type ForViewer =
  | 'accountName' | 'activity' | 'activityMarks' | 'activityMatch' | 'apps' | 'attachedFile' | 'blocked'
  | 'canSeeRoom' | 'chat' | 'contributions' | 'conversationsOf' | 'fileQuota' | 'findPeople' | 'firstSince'
  | 'fullChat' | 'hasLaterItems' | 'hasUserGroups' | 'isBehind' | 'isConfined' | 'isMemberOrInvitee' | 'knows'
  | 'later' | 'leftRooms' | 'line' | 'linesAfter' | 'lookAlikeRoom' | 'marks' | 'member' | 'members'
  | 'missesEvents' | 'namesKnownTo' | 'online' | 'originOf' | 'ownerOf' | 'page' | 'pinnedIn' | 'pins'
  | 'privateProfile' | 'publicProfile' | 'reactions' | 'reactionsTo' | 'readUpTo' | 'resolveRoom' | 'room'
  | 'roomCount' | 'roomIndex' | 'roomNamesOf' | 'rooms' | 'search' | 'searchByTime' | 'sections' | 'seesLine'
  | 'shareRoom' | 'signIns' | 'staleRange' | 'storedEmoji' | 'thread' | 'threadSummaries' | 'unreceived'
  | 'unreceivedLines' | 'userGroups';

/** These do not reveal any room or person. */
// prettier-ignore
type ForEverybody =
  | 'activityBacklog' | 'demandActivityIndex' | 'hasGuests' | 'last' | 'limits' | 'read' | 'rules'
  | 'teamName' | 'whenFull';

/** These are for the node's own work, for IRC, or for queries that guests are refused. */
// prettier-ignore
type NotForGuests =
  | 'administration' | 'dueTimers' | 'hasDepartures' | 'hasSpaceToFree' | 'hooks' | 'indexActivity'
  | 'isOnline' | 'isViewOf' | 'needsTrimming' | 'onlineCount' | 'outsiders' | 'takeActivityDemand'
  | 'takeChanges';

/** Accepts only members that one of the lists has. */
type SafeAmong<Members extends ForViewer | ForEverybody | NotForGuests> = Exclude<Members, NotForGuests>;

/** What a query that guests may send can use. */
export type GuestSafeViews = Pick<ConversationViews, SafeAmong<keyof ConversationViews>>;

/*
 * What an observer may learn of one conversation. This file is docs/reference/security.md as a function:
 * whatever it does not return must have no effect on the observer.
 */

import type { AccountIndex } from '../../../../src/chat/ids.ts';
import { lookKeys } from '../../../../src/chat/text/look-alikes.ts';
import { isMember, type Outline } from './conversations.ts';

/** A conversation as one twin has it. */
export interface Version {
  readonly outline: Outline;
  /** How many steps have happened in it. Two versions with the same count are equal in every respect. */
  readonly stepCount: number;
  /** How many of those were posts of webhooks. */
  readonly postCount: number;
}

export type Viewer =
  | { readonly kind: 'user'; readonly account: AccountIndex; readonly isAdministrator: boolean }
  /** A guest learns of a room only while it is a member or is invited, even if the room is open. */
  | { readonly kind: 'guest'; readonly account: AccountIndex }
  /** A user who has lost access to `account`. It may know what anybody knows who signs up. */
  | { readonly kind: 'locked-out'; readonly account: AccountIndex }
  /** The holder of a webhook's code. `bot` is null while the code is not valid. */
  | { readonly kind: 'holder'; readonly bot: AccountIndex | null };

/** What the viewer asks for in a step. */
export interface Inquiry {
  readonly isPreview: boolean;
  readonly isAdministration: boolean;
  /** The names that it tries to give to a room. */
  readonly claimedNames: readonly string[];
}

/** The texts of a conversation that a viewer may read. Each includes the ones before it. */
export const LEVELS = ['nothing', 'name', 'topic', 'messages'] as const;
export type Level = (typeof LEVELS)[number];

export interface Disclosure {
  readonly level: Level;
  /** All that the viewer may learn. It is only compared. */
  readonly facts: readonly unknown[];
}

/** What both twins have in common about an account. */
export interface People {
  /** Whether it exists, and is not banned. */
  readonly isActive: (account: AccountIndex) => boolean;
  readonly isGuest: (account: AccountIndex) => boolean;
}

const NOTHING: Disclosure = { level: 'nothing', facts: [] };

/** @param inquiry null if the viewer sends nothing in this step, and only receives what is pushed to it. */
export function disclose(
  version: Version,
  viewer: Viewer,
  inquiry: Inquiry | null,
  people: People,
): Disclosure {
  const { outline, stepCount } = version;
  const withoutTexts: Disclosure = { level: 'nothing', facts: [stepCount] };

  // A code can never read. It can list its own rooms, and find out which of their messages exist.
  if (viewer.kind === 'holder')
    return inquiry !== null && isMember(outline, viewer.bot) ? { ...withoutTexts, level: 'name' } : NOTHING;

  // A member receives everything. After a logout, a repeated read of the mailbox still shows whether a
  // direct message has been edited or deleted.
  if (isMember(outline, viewer.account)) {
    if (viewer.kind !== 'locked-out') return { level: 'messages', facts: [stepCount] };
    if (outline.settings === null) return withoutTexts;
  }

  if (viewer.kind === 'guest') {
    const status = outline.statuses[viewer.account];
    if (status?.kind !== 'invited') return NOTHING;
    return inquiry === null
      ? { level: 'name', facts: [status] }
      : { level: 'topic', facts: [status, ...summaryOf(outline, people)] };
  }

  // A user is notified of an invitation, a removal and a ban. Anything else needs a request.
  const account = viewer.kind === 'user' ? viewer.account : null;
  const status = account === null ? undefined : outline.statuses[account];
  const parts: Disclosure[] =
    status === undefined ? [] : [{ level: status.kind === 'invited' ? 'name' : 'nothing', facts: [status] }];
  if (inquiry !== null)
    parts.push(toNonMember(version, account, inquiry, people), ofTakenNames(outline, inquiry));
  if (inquiry?.isAdministration === true && viewer.kind === 'user' && viewer.isAdministrator)
    parts.push(toAdministrator(version, people));

  return {
    level: LEVELS.findLast((level) => parts.some((it) => it.level === level)) ?? 'nothing',
    facts: parts.flatMap(({ facts }) => facts),
  };
}

function toNonMember(
  { outline, stepCount }: Version,
  account: AccountIndex | null,
  { isPreview }: Inquiry,
  people: People,
): Disclosure {
  const { names, settings, statuses, participants } = outline;
  if (settings === null) return NOTHING;
  const status = account === null ? undefined : statuses[account]?.kind;

  // A preview shows what joining would show.
  const mayJoin = settings.entry === 'open' && status !== 'barred' && status !== 'banned';
  if (isPreview && mayJoin && settings.shows === 'all') return { level: 'messages', facts: [stepCount] };

  if (settings.entry === 'open' || status === 'invited')
    return { level: 'topic', facts: summaryOf(outline, people) };

  // A user who was removed or banned, or has left a group, gets another refusal than for a missing room.
  const knowsOfRoom = status !== undefined || participants.some((it) => it === account);
  return knowsOfRoom ? { level: 'nothing', facts: names.map((it) => it.toLowerCase()) } : NOTHING;
}

/** What the list of rooms shows of one that the viewer may join. */
const summaryOf = ({ names, settings, members }: Outline, { isGuest }: People): readonly unknown[] => [
  names,
  settings,
  members.length,
  members.filter(isGuest).length,
];

/** Trying to take a name shows whether a room has it, or one that looks alike. */
function ofTakenNames({ names }: Outline, { claimedNames }: Inquiry): Disclosure {
  const claimedKeys = claimedNames.flatMap(lookKeys);
  if (claimedKeys.length === 0) return NOTHING;

  const taken = names.filter((name) => lookKeys(name).some((key) => claimedKeys.includes(key)));
  return { level: 'nothing', facts: taken.map((it) => it.toLowerCase()) };
}

/** The lists show the rooms that have a webhook, and the members of those without an active owner. */
function toAdministrator({ outline, postCount }: Version, { isActive }: People): Disclosure {
  const { names, settings, members, bots, participants } = outline;
  if (settings === null || participants.length > 0) return NOTHING;

  const facts = [
    ...(bots.length > 0 ? [names, bots, postCount] : []),
    ...(isActive(settings.owner) ? [] : [names, settings.owner, members]),
  ];
  return { level: facts.length > 0 ? 'name' : 'nothing', facts };
}

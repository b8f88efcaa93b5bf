import { ByteReader } from '../../src/chat/bytes/byte-reader.ts';
import { ByteWriter } from '../../src/chat/bytes/byte-writer.ts';
import { accountIndex } from '../../src/chat/ids.ts';
import type { ChatState } from '../../src/chat/state/chat-state.ts';
import { isWebhookShare } from '../../src/chat/state/shares.ts';
import { teamNameOf } from '../../src/chat/state/team-name.ts';
import { emailStatusOf } from '../../src/chat/rules/team-invitations.ts';
import { count, linesOf, roomsOf, stateOf } from './snapshot-contents.ts';

/** The kind byte of a `PendingPost` in a snapshot. */
const PENDING_POST_ITEM = 39;
/** How many invitations with an address a round of the scenario leaves open. */
const INVITEES_PER_ROUND = 3;

/** Counts what version 8 of the rules added to a snapshot of the chat. */
export function countVersion8Items(snapshot: readonly Uint8Array[]) {
  const state = stateOf(snapshot);
  const rooms = roomsOf(state);
  const memberships = rooms.flatMap((room) => [...room.memberships.values()]);
  const members = memberships.filter((it) => it.kind === 'member');
  const invitations = state.people.invitations.ascending();
  const auditLog = [...state.people.auditLog.values()];
  const metadata = [...state.messageMetadata.values()];

  // The lines that count against the shared quota of a user's webhooks (`src/chat/state/shares.ts`). Besides
  // those of bots, they include the lines that this user has caused in the name of another.
  const linesOfShares = linesOf(state).filter((it) => isWebhookShare(it.share));

  // Bots leave rooms too. An account is a bot if it has a webhook.
  const usersWhoLeft = [...state.leftRooms.values()].filter((it) => !state.hooks.get(it.account));

  return {
    teamName: teamNameOf(state),
    unopenedRooms: count(members, (it) => it.addition === 'unopened' && it.invitedBy),
    openedRooms: count(members, (it) => it.addition === 'opened' && it.invitedBy),
    usersWhoLeft: usersWhoLeft.flatMap(({ account }) => state.accounts.get(account)?.name ?? []).sort(),
    followedThreads: [...state.activityMarks.values()].flatMap((it) => it.followed ?? []).length,
    emailsOfLastRound: invitations.flatMap((it) => emailStatusOf(it) ?? []).slice(-INVITEES_PER_ROUND),
    invitationsWithAddress: count(invitations, (it) => it.mail),
    invitedLists: count(auditLog, (it) => it.what === 'invite-team'),
    signUps: count(auditLog, (it) => it.isSignUp),
    oldRoomNames: rooms.flatMap(({ oldName }) => oldName || []).sort(),
    webhooksThatCanEdit: count(state.hooks.values(), (it) => it.firstPost),
    longPosts: count(metadata, (it) => it.laterParts),
    laterParts: count(metadata, (it) => it.firstPart),
    editsByWebhooks: count(linesOfShares, (it) => it.kind === 'edit'),
    botOfNewestPendingPost: botOfNewestPendingPost(state),
    newWebhooks: [...state.newWebhooks.values()].reduce((sum, it) => sum + it.count, 0),
    filesOfWebhookShares: count(linesOfShares, (it) => it.file),
    linesCausedByOthers: linesOfShares
      .filter((it) => !state.hooks.get(it.sender))
      .map(({ kind, from }) => `${kind} ${from}`)
      .sort(),
    webhookFloodMarks: count(state.conversations.webhookFloodMarks ?? [], (it) => it.trimmedTo > 0),
  };
}

/**
 * The name of the bot that has the newest pending post. Older ones may have expired during the recording. The
 * state does not expose this table, so the function reads its items, which begin with their kind and account.
 */
function botOfNewestPendingPost({ tables, accounts }: ChatState): string | undefined {
  const writer = new ByteWriter();
  const items = tables
    .freeze()
    .flatMap((table) => Array.from(table.writeItems(writer), () => new ByteReader(writer.view().slice())));

  // Each round creates another bot, so the highest account is that of the latest round.
  const bots = items.filter((item) => item.byte() === PENDING_POST_ITEM).map((item) => item.whole());
  return accounts.get(accountIndex(Math.max(0, ...bots)))?.name;
}

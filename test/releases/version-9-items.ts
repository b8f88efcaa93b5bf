import { isAbandoned } from '../../src/chat/state/conversation.ts';
import { currentGeneration, formerIssuerOf, isLinked, pastIssuers } from '../../src/chat/state/sso-links.ts';
import { count, linesOf, stateOf } from './snapshot-contents.ts';

/** Counts what version 9 of the rules added to a snapshot of the chat. */
export function countVersion9Items(snapshot: readonly Uint8Array[]) {
  const state = stateOf(snapshot);
  const { accounts, conversations, people } = state;
  const persons = [...accounts.values()].map(({ index }) => people.personOf(index));
  const invitations = people.invitations.ascending();
  const auditLog = [...people.auditLog.values()];

  // An abandoned room is in no index of rooms, but it has lines.
  const lines = linesOf(state);
  const rooms = [...new Set(lines.map((it) => it.conversation))].flatMap((index) => {
    const room = conversations.table.get(index);
    return room?.kind === 'room' ? [room] : [];
  });
  const zed = [...accounts.values()].find((it) => it.name === 'zed');

  return {
    whenFull: conversations.whenFull,
    chargesOfZed: [...state.charges.values()].filter((it) => it.payer === zed?.index).map((it) => it.counter),
    abandonedRooms: rooms.flatMap((it) => (isAbandoned(it) ? it.name : [])).sort(),
    renamedRooms: rooms.flatMap((it) => (it.hadOtherName ? it.name : [])),
    deletedRooms: count(auditLog, (it) => it.what === 'delete-room'),
    purges: count(auditLog, (it) => it.what === 'purge'),
    purgedTexts: count(lines, (it) => it.kind === 'text' && it.from.startsWith('spam')),
    forgottenBanReasons: count(auditLog, (it) => it.what === 'ban' && it.note === ''),
    strictWebhooks: count(state.hooks.values(), (it) => it.strictRoom),
    webhooksOfBannedCreators: count(state.hooks.values(), (it) => it.creatorBans),
    recipients: invitations.flatMap((it) => it.recipients ?? []),
    emailedWithSpareUses: count(invitations, (it) => it.hasSpareUses && it.wasEmailOn),
    invitedByAddress: count(persons, (it) => it.usedInvitation && it.invitedAs),
    renewedSecrets: count(auditLog, (it) => it.what === 'renew-secret'),
    ssoGeneration: currentGeneration(state),
    hasFormerIssuer: formerIssuerOf(state) !== null,
    pastIssuers: pastIssuers(state).length,
    linkedWithProvidersAddress: count(persons, (it) => isLinked(state, it) && it.isMailFromProvider),
    unlinkedByName: count(persons, (it) => it.isSsoUnlinked),
    fullResets: count(auditLog, (it) => it.note === '--revoke-all'),
  };
}

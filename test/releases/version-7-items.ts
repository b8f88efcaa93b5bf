import { SnapshotRestore } from '../../src/chat/snapshot/snapshot-restore.ts';
import { ChatState } from '../../src/chat/state/chat-state.ts';
import { SSO_REQUIRED } from '../../src/chat/state/login-and-mail.ts';
import { messageId } from '../../src/chat/ids.ts';
import { FLAG } from '../../src/chat/state/messages/message-codec.ts';
import { protectedLines } from '../../src/chat/state/pinned-lines.ts';

/**
 * Counts what version 7 of the rules added to a snapshot of the chat. Some of it shows in no reply, such as
 * the spent uploads.
 */
export function countVersion7Items(snapshot: readonly Uint8Array[]) {
  const state = stateOf(snapshot);
  const { people, conversations, messages } = state;
  const persons = [...state.accounts.values()].map(({ index }) => people.personOf(index));
  const rooms = [...conversations.roomIndexes()].flatMap((index) => {
    const room = conversations.table.get(index);
    return room?.kind === 'room' ? [room] : [];
  });
  const invitations = rooms
    .flatMap(({ memberships }) => [...memberships.values()])
    .filter((it) => it.kind === 'invited');
  const auditLog = [...people.auditLog.values()];
  const count = <Item>(items: readonly Item[], isCounted: (item: Item) => unknown): number =>
    items.filter(isCounted).length;
  const files = Array.from({ length: messages.length }, (_, at) => messageId(at + 1)).flatMap((id) => {
    const [file, head] = [state.messageMetadata.get(id)?.file, messages.lineHead(id)];
    return file === undefined || file === null || head === undefined ? [] : [{ ...head, id, file }];
  });
  return {
    administrators: count(persons, (it) => it.isAdministrator),
    bansByAdministrators: count(persons, (it) => it.isBanByAdministrator),
    liftedBans: count(persons, (it) => it.liftedBans),
    auditEntriesOfAdministrators: count(auditLog, (it) => it.administrator),
    newOwners: count(auditLog, (it) => it.what === 'owner'),
    deletionsByDate: count(auditLog, (it) => it.what === 'delete-messages'),
    isSsoRequired: state.settings.get(SSO_REQUIRED)?.value === 'on',
    changesOfRequiredSso: count(auditLog, (it) => it.what === 'require-sso'),
    invitationsAfterLiftedBans: count(invitations, (it) => it.inviterLiftedBans),
    invitationsOfRemovedUsers: count(invitations, (it) => it.wasBarred),
    furtherRoomsOfWebhooks: count([...state.hookRooms.values()], (it) => it.usedMs),
    filesOfWebhooksInThreads: count(files, (it) => state.hooks.get(it.sender) && it.flags & FLAG.thread),
    pinnedFiles: count(files, (it) => protectedLines(state, it.conversation).includes(it.id)),
    spentUploads: count(files, (it) => state.spentUploads.has(it.sender, it.file.id)),
    floodTrimmedTo: conversations.floodMarks?.[0]?.trimmedTo ?? 0,
  };
}

function stateOf(snapshot: readonly Uint8Array[]): ChatState {
  const state = new ChatState();
  const restore = new SnapshotRestore(
    state,
    () => undefined,
    () => undefined,
  );
  for (const piece of snapshot) restore.add(piece);
  restore.finish();
  return state;
}

import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { ChatResult, Refusal } from '../../../src/chat/state/result.ts';
import type { LoginProof } from '../../../src/chat/rules/logins.ts';
import { NO_PASSWORD } from '../../../src/chat/state/settings-and-hooks.ts';
import type { RefAccount, RefClient, RefConnection, ReferenceState } from './reference-state.ts';
import { changeRights } from './reference-administrators.ts';
import { devicesOf, emptyFor } from './reference-mailboxes.ts';
import { isOnline } from './reference-reading.ts';
import { endPairs, leaveAllRooms } from './reference-rooms.ts';
import { clientOf, endSession } from './reference-sessions.ts';
import type { ReferenceConversations } from './reference-conversations.ts';
import { additionOf } from './reference-opening.ts';

type Of<Kind> = Extract<CommandBody, { readonly kind: Kind }>;

const MAX_CLEARED = 5_000;

export const refused = (why: Refusal, subject: string, limit = 0): ChatResult => ({
  kind: 'refused',
  why,
  subject,
  limit,
});

/** The model's per-user quotas, from version 3 of the rules on. */
export class ReferenceQuotas {
  readonly #state: ReferenceState;
  readonly #conversations: ReferenceConversations;
  /** The first message ID that counts against a quota. */
  readonly countedFrom: number;

  constructor(state: ReferenceState, conversations: ReferenceConversations) {
    this.#state = state;
    this.#conversations = conversations;
    this.countedFrom = state.messages.length + 1;
  }

  /** The number of undelivered messages from this sender, optionally only to this recipient. */
  unread(sender: number, recipient: number | null = null): number {
    return [...this.#state.stored].filter((id) => {
      const isFromSender = id >= this.countedFrom && this.#conversations.lines.get(id)?.sender === sender;
      return isFromSender && (recipient === null || this.#state.messages[id - 1]?.account === recipient);
    }).length;
  }

  /**
   * The refusal if the sender is over quota. The quota shrinks as the mailbox, or the whole store, fills up.
   * A sender with no undelivered messages may always send.
   */
  overShare(sender: RefAccount, recipient: RefAccount): ChatResult | null {
    const { limits, stored } = this.#state;
    const left = limits.mailboxMessages - recipient.mailbox.length - recipient.outstanding;
    const fromSender = this.unread(sender.index, recipient.index);
    if (fromSender > 0 && fromSender >= (2 * left ** 2) / limits.mailboxMessages)
      return refused('unread-by', recipient.name, fromSender);
    if (this.#state.conversations?.refuses === true) return null;

    const all = this.unread(sender.index);
    const room = limits.storedMessages - stored.size;
    return all > 0 && all >= room ** 2 / 4 / limits.storedMessages ? refused('unread-in-all', '', all) : null;
  }

  /** The refusal if the account owns too many rooms. The quota shrinks as the room limit nears. */
  tooManyRooms(account: number, name: string): ChatResult | null {
    // A room that its owner has not opened counts against the user who added that owner.
    const owned = this.#conversations.rooms.filter((room) => {
      const addition = additionOf(room, room.owner);
      return (addition?.isOpened === false ? addition.by : room.owner) === account;
    }).length;
    const left =
      this.#conversations.limits.rooms - this.#conversations.rooms.filter(({ of }) => of === null).length;
    return owned > 0 && owned >= left ** 2 / 4 / this.#conversations.limits.rooms
      ? refused('rooms-owned', name, owned)
      : null;
  }
}

/**
 * Applies an operator command as far as it affects messages. For most, the real machine decides on success.
 */
export function applyOperatorCommand(
  state: ReferenceState,
  conversations: ReferenceConversations,
  { operator, command }: Of<'operate'>,
  machineResult: ChatResult,
  by: 'operator' | 'administrator' = 'operator',
): ChatResult {
  const cleanupResult = state.cleanup?.operate(command, machineResult) ?? null;
  if (cleanupResult !== null) return cleanupResult;

  if (command.kind === 'hook' || command.kind === 'unhook')
    return conversations.hooks.change({ index: 0, name: operator }, command, machineResult);
  if (machineResult.kind !== 'ordered') return machineResult;
  if (command.kind === 'require-sso') state.isSsoRequired = command.required === 'on';
  if (command.kind === 'add') state.addAccount(command.name, command.passwordHash);
  if (command.kind === 'add-bot') addBot(state, command);
  if (command.kind === 'invite' && command.guestRoom !== undefined)
    conversations.guestInvitations.set(command.key, conversations.roomCalled(command.guestRoom)!);
  if (command.kind === 'login') {
    const { days } = command.issuer === '' ? state.provider : command;
    state.provider = { isOn: command.login === 'on', days };
  }
  if (command.kind === 'unlink-sso' && command.all)
    for (const it of state.accounts.values()) it.isUnlinked = true;

  const account = 'name' in command ? state.accountCalled(command.name) : undefined;
  if (account === undefined) return machineResult;
  const { index } = account;
  if (command.kind === 'owner' && conversations.roomCalled(command.room) === undefined) {
    if (state.reservedNames.holderOf(command.room) === null) return refused('no-room', command.room);
    state.reservedNames.assign(command.room, index);
    return machineResult;
  }

  const refusal = changeRights(conversations, account, command, by);
  if (refusal !== null) return refusal;
  if (command.kind === 'ban') state.timers?.stopPosts(index, 'banned');
  if (command.kind === 'reset' && command.revokesAll === true) state.timers?.stopPosts(index, 'reset');
  switch (command.kind) {
    case 'unlink-sso':
      account.isUnlinked = true;
      return machineResult;
    case 'reset':
      if (command.revokesAll === true) account.isUnlinked = true;
      if (account.isUnlinked === true && account.bannedBy === null) account.usesSso = false;
      setPassword(account, command.passwordHash);
      logOut(state, account, null);
      return machineResult;
    case 'log-out':
    case 'ban':
      logOut(state, account, null);
      return machineResult;
    case 'clear': {
      const mail =
        command.mail === 'kept' ? account.mailbox.slice(0, MAX_CLEARED) : sentBy(state, conversations, index);
      for (const id of mail) remove(state, conversations, id);
      return { ...machineResult, count: mail.length };
    }
    case 'delete':
      logOut(state, account, null);
      emptyFor(state, index);
      leaveAllRooms(conversations, account);
      state.removeAccount(index);
      endPairs(state, conversations);
      return machineResult;
    default:
      return machineResult;
  }
}

/** The sender's messages that wait in mailboxes, excluding those in flight. */
function sentBy(
  state: ReferenceState,
  conversations: ReferenceConversations,
  sender: number,
): readonly number[] {
  const from = state.quotas?.countedFrom ?? 0;
  const mailboxes = [...state.accounts.values()].flatMap(({ mailbox }) => mailbox);
  return mailboxes.filter((id) => id >= from && conversations.lines.get(id)?.sender === sender);
}

function remove(state: ReferenceState, conversations: ReferenceConversations, id: number): void {
  for (const account of state.accounts.values()) account.mailbox = account.mailbox.filter((it) => it !== id);
  state.stored.delete(id);
  conversations.remove(id);
}

const PURGEABLE_KINDS: ReadonlySet<string> = new Set([
  'text',
  'edited',
  'notice',
  'deleted',
  'edit',
  'deletion',
  'topic',
]);

/** Purges an account's messages. A message in flight only loses its text. */
export function purgeMessages(
  state: ReferenceState,
  conversations: ReferenceConversations,
  { account, messages, ended }: Of<'unsay'>,
): ChatResult {
  const author = state.accounts.get(account);
  if (author === undefined) return { kind: 'ordered', subject: '', count: 0 };
  const mailboxes = new Set([...state.accounts.values()].flatMap(({ mailbox }) => mailbox));
  const lines = [...new Set(messages)]
    .flatMap((id) => conversations.lines.get(id) ?? [])
    .filter(({ sender, kind }) => sender === account && PURGEABLE_KINDS.has(kind));
  const texts = lines.filter(({ kind }) => ['text', 'edited', 'notice'].includes(kind));
  const underway = texts.filter(({ id }) => state.stored.has(id) && !mailboxes.has(id));
  const received = lines.filter(({ id }) => !state.stored.has(id));

  // Announce the purge in each conversation in which somebody may have seen the messages.
  for (const { conversation, first, last, isSeen } of ended) {
    const where = conversations.all[conversation - 1];
    if (where?.status !== 'living') continue;
    // A room that is still being imported has no members.
    if (where.kind === 'room' && ![...where.memberships.values()].some(({ kind }) => kind === 'member'))
      continue;
    const others = where.kind === 'pair' ? [...where.people.keys()].filter((it) => it !== account) : [];
    const isWatched =
      where.kind === 'pair' && where.people.has(account) && isOnline(state, others[0] ?? account);
    if (!isSeen && !isWatched && ![...underway, ...received].some((it) => it.conversation === where))
      continue;
    const text = `removed what ${author.name} wrote from ${first} to ${last}`;
    conversations.add(where, { kind: 'clearing', sender: 0, from: 'an operator', about: 0, text });
  }

  for (const { id } of lines) if (state.stored.has(id)) state.removed.add(id);
  for (const { id } of lines) if (mailboxes.has(id)) remove(state, conversations, id);
  for (const line of underway) conversations.rewrite(line, 'deleted', '');
  for (const { id } of received) conversations.remove(id);
  return { kind: 'ordered', subject: author.name, count: texts.length };
}

/** Deletes the listed messages that are from before a time. A message in flight only loses its text. */
export function deleteBefore(
  state: ReferenceState,
  conversations: ReferenceConversations,
  { beforeMs, messages, mail }: Of<'delete-before'>,
): ChatResult {
  const mailboxes = new Set([...state.accounts.values()].flatMap(({ mailbox }) => mailbox));
  const isOld = (id: number): boolean => state.messages[id - 1]!.wallTimeMs < beforeMs;
  const lines = [...new Set(messages)]
    .flatMap((id) => conversations.lines.get(id) ?? [])
    .filter(({ id }) => isOld(id));
  const oldMail = mail.map(({ message }) => message).filter((id) => mailboxes.has(id) && isOld(id));
  const texts = lines.filter(({ kind }) => ['text', 'edited', 'notice'].includes(kind));
  const underway = texts.filter(({ id }) => state.stored.has(id) && !mailboxes.has(id));
  const received = lines.filter(({ id }) => !state.stored.has(id));

  for (const id of [...lines.map((it) => it.id), ...oldMail]) {
    if (state.stored.has(id)) state.removed.add(id);
    if (mailboxes.has(id)) remove(state, conversations, id);
  }
  for (const line of underway) conversations.rewrite(line, 'deleted', '');
  for (const { id } of received) conversations.remove(id);
  return { kind: 'ordered', subject: '', count: texts.length + oldMail.length };
}

/** Creates an account that only an app password opens, or turns an existing account into one. */
function addBot(state: ReferenceState, { name, key }: { readonly name: string; readonly key: string }): void {
  const existing = state.accountCalled(name);
  if (existing !== undefined) {
    Object.assign(existing, { usesSso: false, isUnlinked: false });
    setPassword(existing, NO_PASSWORD);
    logOut(state, existing, null);
    state.timers?.stopPosts(existing.index, 'reset');
  }

  const account = existing ?? state.addAccount(name, NO_PASSWORD);
  account.apps.set('bot', key);
  account.credentialVersion += 1;
}

export function setPassword(account: RefAccount, passwordHash: string): void {
  account.passwordHash = passwordHash;
  account.credentialVersion += 1;
}

/** Revokes the app passwords, and ends all logins but those of `except` and the `spared` clients. */
export function logOut(
  state: ReferenceState,
  account: RefAccount,
  except: RefConnection | null,
  spared: readonly RefClient[] = [],
): void {
  const mine = except === null ? undefined : clientOf(state, except);
  const { session } = account;
  const isMine =
    session !== null &&
    (session.kind === 'client'
      ? [mine, ...spared].some((it) => it?.key === session.key)
      : session.at === except?.key && mine === undefined);
  if (!isMine) endSession(state, account.index);
  account.apps.clear();
  if (state.conversations?.hasVersion11 === true) account.credentialVersion += 1;
  for (const device of devicesOf(state, account.index))
    if (device !== mine && !spared.includes(device)) device.account = null;
}

/** Whether the proof is a check against the account's current password, and with which outcome. */
export function checkProof(account: RefAccount, proof: LoginProof): 'proven' | 'refused' | 'not-checked' {
  if (account.passwordHash === null) return 'proven';
  const isCurrent =
    proof.kind === 'checked' &&
    proof.account === account.index &&
    proof.credentialVersion === account.credentialVersion;
  if (!isCurrent) return 'not-checked';
  return proof.passwordMatches ? 'proven' : 'refused';
}

/** `password|old|new` */
export function changePassword(
  state: ReferenceState,
  here: RefConnection | undefined,
  account: RefAccount,
  { proof, passwordHash }: Of<'change-password'>,
  machineResult: ChatResult,
): ChatResult {
  if (here === undefined || machineResult.kind !== 'done') return machineResult;
  if (checkProof(account, proof) !== 'proven') return { kind: 'check-again' };
  setPassword(account, passwordHash);
  logOut(state, account, here);
  return machineResult;
}

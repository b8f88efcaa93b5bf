import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { ChatResult, Refusal } from '../../../src/chat/state/result.ts';
import type { LoginProof } from '../../../src/chat/rules/logins.ts';
import type { RefAccount, RefConnection, ReferenceState } from './reference-state.ts';
import { devicesOf, emptyFor } from './reference-mail.ts';
import { isOnline } from './reference-reading.ts';
import { endPairs, leaveAllRooms } from './reference-rooms.ts';
import { clientOf, endSession } from './reference-sessions.ts';
import type { ReferenceTalk } from './reference-talk.ts';

type Of<Kind> = Extract<CommandBody, { readonly kind: Kind }>;

const MAX_CLEARED = 5_000;

export const refused = (why: Refusal, subject: string, limit = 0): ChatResult => ({
  kind: 'refused',
  why,
  subject,
  limit,
});

/** How much room each may take, as the model keeps it from version 3 of the rules on. */
export class ReferencePeople {
  readonly #state: ReferenceState;
  readonly #talk: ReferenceTalk;
  /** What was sent before counts for nobody. */
  readonly countedFrom: number;

  constructor(state: ReferenceState, talk: ReferenceTalk) {
    this.#state = state;
    this.#talk = talk;
    this.countedFrom = state.messages.length + 1;
  }

  /** Messages that nobody has read, of this sender, be it to this recipient. */
  unread(sender: number, recipient: number | null = null): number {
    return [...this.#state.stored].filter((id) => {
      const isHis = id >= this.countedFrom && this.#talk.lines.get(id)?.sender === sender;
      return isHis && (recipient === null || this.#state.messages[id - 1]?.account === recipient);
    }).length;
  }

  /** The less is left in a mailbox, or in all, the less one sender may have there: whoever has nothing there may always send. */
  overShare(sender: RefAccount, recipient: RefAccount): ChatResult | null {
    const { limits, stored } = this.#state;
    const left = limits.mailboxMessages - recipient.mailbox.length - recipient.outstanding;
    const his = this.unread(sender.index, recipient.index);
    if (his > 0 && his >= (2 * left ** 2) / limits.mailboxMessages)
      return refused('unread-by', recipient.name, his);
    const all = this.unread(sender.index);
    const room = limits.storedMessages - stored.size;
    return all > 0 && all >= room ** 2 / 4 / limits.storedMessages ? refused('unread-in-all', '', all) : null;
  }

  /** The fewer there can still be, the fewer one may own. */
  tooManyRooms(by: number, name: string): ChatResult | null {
    const owned = this.#talk.rooms.filter(({ owner }) => owner === by).length;
    const left = this.#talk.limits.rooms - this.#talk.rooms.filter(({ of }) => of === null).length;
    return owned > 0 && owned >= left ** 2 / 4 / this.#talk.limits.rooms
      ? refused('rooms-owned', name, owned)
      : null;
  }
}

/** What an operator orders, as far as it matters to messages. Whether it can be done, and all the rest, is for the machine to say. */
export function operate(
  state: ReferenceState,
  talk: ReferenceTalk,
  { by, order }: Of<'operate'>,
  said: ChatResult,
): ChatResult {
  if (said.kind !== 'ordered') return said;
  if (order.kind === 'add') state.addAccount(order.name, order.passwordHash);
  if (order.kind === 'login') {
    const { days } = order.issuer === '' ? state.provider : order;
    state.provider = { isOn: order.login === 'on', days };
  }
  if (order.kind === 'hook' || order.kind === 'unhook') return talk.hooks.change(by, order, said);
  const account = 'name' in order ? state.accountCalled(order.name) : undefined;
  if (account === undefined) return said;
  const { index } = account;
  switch (order.kind) {
    case 'reset':
      setPassword(account, order.passwordHash);
      logOut(state, account, null);
      return said;
    case 'log-out':
    case 'ban':
      logOut(state, account, null);
      return said;
    case 'clear': {
      const mail = order.mail === 'kept' ? account.mailbox.slice(0, MAX_CLEARED) : sentBy(state, talk, index);
      for (const id of mail) remove(state, talk, id);
      return { ...said, count: mail.length };
    }
    case 'delete':
      logOut(state, account, null);
      emptyFor(state, index);
      leaveAllRooms(talk, account);
      state.removeAccount(index);
      endPairs(state, talk);
      return said;
    default:
      return said;
  }
}

/** In mailboxes, and not on its way. */
function sentBy(state: ReferenceState, talk: ReferenceTalk, sender: number): readonly number[] {
  const from = state.people?.countedFrom ?? 0;
  const mailboxes = [...state.accounts.values()].flatMap(({ mailbox }) => mailbox);
  return mailboxes.filter((id) => id >= from && talk.lines.get(id)?.sender === sender);
}

function remove(state: ReferenceState, talk: ReferenceTalk, id: number): void {
  for (const account of state.accounts.values()) account.mailbox = account.mailbox.filter((it) => it !== id);
  state.stored.delete(id);
  talk.remove(id);
}

const SAID: ReadonlySet<string> = new Set([
  'text',
  'edited',
  'notice',
  'deleted',
  'edit',
  'deletion',
  'topic',
]);

/** A node removes what an account said. What is on its way to somebody only loses its text. */
export function unsay(
  state: ReferenceState,
  talk: ReferenceTalk,
  { account, messages, ended }: Of<'unsay'>,
): ChatResult {
  const by = state.accounts.get(account);
  if (by === undefined) return { kind: 'ordered', subject: '', count: 0 };
  const mailboxes = new Set([...state.accounts.values()].flatMap(({ mailbox }) => mailbox));
  const lines = [...new Set(messages)]
    .flatMap((id) => talk.lines.get(id) ?? [])
    .filter(({ sender, kind }) => sender === account && SAID.has(kind));
  const texts = lines.filter(({ kind }) => ['text', 'edited', 'notice'].includes(kind));
  const underway = texts.filter(({ id }) => state.stored.has(id) && !mailboxes.has(id));
  const received = lines.filter(({ id }) => !state.stored.has(id));
  for (const { conversation, first, last, isSeen } of ended) {
    const where = talk.conversations[conversation - 1];
    if (where?.standing !== 'living') continue;
    // Nobody is in a room that an import still brings.
    if (where.kind === 'room' && ![...where.places.values()].some(({ kind }) => kind === 'member')) continue;
    const others = where.kind === 'pair' ? [...where.people.keys()].filter((it) => it !== account) : [];
    const isWatched =
      where.kind === 'pair' && where.people.has(account) && isOnline(state, others[0] ?? account);
    if (!isSeen && !isWatched && ![...underway, ...received].some((it) => it.conversation === where))
      continue;
    const text = `removed what ${by.name} wrote from ${first} to ${last}`;
    talk.add(where, { kind: 'clearing', sender: 0, from: 'an operator', about: 0, text });
  }
  for (const { id } of lines) if (state.stored.has(id)) state.removed.add(id);
  for (const { id } of lines) if (mailboxes.has(id)) remove(state, talk, id);
  for (const line of underway) talk.rewrite(line, 'deleted', '');
  for (const { id } of received) talk.remove(id);
  return { kind: 'ordered', subject: by.name, count: texts.length };
}

export function setPassword(account: RefAccount, passwordHash: string): void {
  account.passwordHash = passwordHash;
  account.credentialVersion += 1;
}

/** Ends all logins of the account but that of this connection, and the passwords of programs. */
export function logOut(state: ReferenceState, account: RefAccount, but: RefConnection | null): void {
  const mine = but === null ? undefined : clientOf(state, but);
  const { session } = account;
  const isMine =
    session !== null &&
    (session.kind === 'client' ? session.key === mine?.key : session.at === but?.key && mine === undefined);
  if (!isMine) endSession(state, account.index);
  account.apps.clear();
  for (const device of devicesOf(state, account.index)) if (device !== mine) device.account = null;
}

/** Is the password known to be the one that the account has now? */
export function judge(account: RefAccount, proof: LoginProof): 'proven' | 'refused' | 'not-checked' {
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
  said: ChatResult,
): ChatResult {
  if (here === undefined || said.kind !== 'done') return said;
  if (judge(account, proof) !== 'proven') return { kind: 'check-again' };
  setPassword(account, passwordHash);
  logOut(state, account, here);
  return said;
}

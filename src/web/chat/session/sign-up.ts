/*
 * The steps that follow the creation of an account: its display name, the default rooms, and its email
 * address. The browser saves no command with a password, so a reload loses the reply to a sign-up. It keeps a
 * record of the sign-up instead, and the next sign-in finishes that.
 */

import { DAY_MS } from '../../../base/units.ts';
import { requestLine } from '../../../client/request-lines.ts';
import { say } from '../i18n/say.ts';
import { isRoom, keyOf } from '../model/conversation.ts';
import type { AccountNames } from '../model/names.ts';
import type { ChatSession, SignInOutcome } from './chat-session.ts';
import { browserStorage } from './device-storage.ts';
import { Store } from './store.ts';

/** The fields of the form. */
export type NewAccount = AccountNames & { readonly mail?: string };

/** A sign-up whose outcome is unknown. It is stored with these field names. */
interface SignUpRecord {
  readonly name: string;
  readonly displayName: string;
  readonly hasMail: boolean;
  readonly untilMs: number;
}

const SIGN_UP_KEY = 'conclave.sign-up';
const KEPT_MS = DAY_MS;

/** What the new account is told about its address; null if there is nothing, or it was dismissed. */
export const addressReminder = new Store<{ readonly account: string; readonly text: string } | null>(null);

/** The last sign-up of this browser, if it has got no reply. */
export function interruptedSignUp(): SignUpRecord | null {
  try {
    const record = JSON.parse(browserStorage('localStorage').getItem(SIGN_UP_KEY) ?? '') as SignUpRecord;
    return record.untilMs > Date.now() ? record : null;
  } catch {
    return null;
  }
}

function save(record: SignUpRecord | null): void {
  try {
    if (record === null) browserStorage('localStorage').removeItem(SIGN_UP_KEY);
    else browserStorage('localStorage').setItem(SIGN_UP_KEY, JSON.stringify(record));
  } catch {
    // The storage is full, which the client reports when it saves the command.
  }
}

/**
 * Records a sign-up that is about to be sent.
 * @returns the function to call after a refusal. It restores the earlier record, because a name may be taken
 *   by the user's own first attempt.
 */
export function recordSignUp({ account, displayName, mail = '' }: NewAccount): () => void {
  const earlier = interruptedSignUp();
  save({ name: account, displayName, hasMail: mail !== '', untilMs: Date.now() + KEPT_MS });
  return () => save(earlier);
}

/** Sets up the account that has just been created and signed in. */
export async function welcome(
  session: ChatSession,
  { displayName, mail = '' }: Omit<NewAccount, 'account'>,
): Promise<SignInOutcome> {
  const account = session.state.value.account?.name ?? '';

  // The commands go out together. The client saves them, so they need the record no longer.
  const lines = [
    ...(displayName === '' ? [] : [requestLine('profile', 'name', displayName)]),
    requestLine('welcome'),
  ];
  const replies = lines.map((line) => session.request(line));
  if (mail !== '') void confirmAddress(session, account, mail);
  save(null);
  await Promise.all(replies);

  // The profile may have been loaded before the change, and the notice may have been missed.
  await Promise.all([session.people.refresh(account), session.lists.load()]);

  // Joining sets the read mark, so the room that was joined first has the lowest one.
  const [first] = joinedRooms(session).toSorted((a, b) => a.readUpTo - b.readUpTo);
  return { kind: 'welcomed', room: first?.name ?? null };
}

const joinedRooms = ({ state }: ChatSession) =>
  [...state.value.conversations.values()].filter(({ name }) => isRoom(name));

async function confirmAddress(session: ChatSession, account: string, mail: string): Promise<void> {
  const { kind } = await session.command(requestLine('mail', mail));
  const text = say(kind === 'done' ? 'confirmYourAddress' : 'addressNotSaved', { mail });
  addressReminder.change(() => ({ account, text }));
}

/**
 * Finishes an interrupted sign-up of the account that has just signed in, if there is one.
 *
 * The lost reply may have said that the name is taken, and its owner may then use the same browser. So an
 * account that is already set up stays as it is. And the address is asked for again, because whoever has
 * typed it could reset the owner's password.
 */
export async function resumeSignUp(session: ChatSession): Promise<SignInOutcome> {
  const account = session.state.value.account?.name ?? '';
  const record = interruptedSignUp();
  const isOwn = record !== null && keyOf(record.name) === keyOf(account);

  if (isOwn) await Promise.all([session.people.refresh(account), session.lists.load()]);
  if (!isOwn || !looksNew(session, account)) {
    save(null);
    return { kind: 'done' };
  }

  if (record.hasMail) addressReminder.change(() => ({ account, text: say('addressLost') }));
  return welcome(session, { displayName: record.displayName });
}

/** Whether the account has no display name, and no rooms but the one with which a guest begins. */
function looksNew(session: ChatSession, account: string): boolean {
  const person = session.state.value.people.get(keyOf(account));
  return person?.displayName === '' && joinedRooms(session).length <= (person.isGuest ? 1 : 0);
}

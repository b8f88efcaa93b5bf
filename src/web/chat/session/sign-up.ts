/*
 * The steps that follow the creation of an account: its display name, the default rooms, and its email
 * address. A reload during the sign-up would skip them, because a command with a password is never saved for
 * a retry. So the page stores a `SignUpRecord` first, and the next sign-in runs the steps (`resumeSignUp`).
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
 * @returns the function to call after a refusal. It restores the earlier record, because "name taken" may
 *   mean that the user's own interrupted attempt has succeeded.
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

  // The client saves these commands and resends them after a reload, so the record can be deleted at once.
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

  // Find the room that was joined first. Joining marks a room as read, so it has the lowest `readUpTo`.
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
 * The record may be a stranger's: Eve tried the taken name "ann", and now Ann signs in with that browser. So
 * an account that is already set up stays as it is. The email address is always asked for again, because
 * Eve's would let her reset Ann's password.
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

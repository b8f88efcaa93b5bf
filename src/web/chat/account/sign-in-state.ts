/*
 * The state of the sign-in screen, and the requests that it sends. Two cases skip the form: the return from
 * single sign-on (SSO), and a new tab that shares the login of another open tab.
 */

import { useEffect, useState } from 'preact/hooks';
import { nameFault } from '../../../chat/text/visible-text.ts';
import { say } from '../i18n/say.ts';
import { conversationAddress } from '../model/conversation.ts';
import { nextAccountName, deriveAccountName } from '../model/names.ts';
import { useHasLastedLong } from '../navigation/connection-banner.tsx';
import type { SignInOutcome } from '../session/chat-session.ts';
import {
  forgetInvitation,
  invitationLink,
  pageSetting,
  resetLink,
  hasSsoTicket,
  isSsoRequiredOfAll,
  mayHaveAccount,
} from '../session/page-parameters.ts';
import { interruptedSignUp } from '../session/sign-up.ts';
import { completeSsoLogin, forgetSsoPurpose, ssoSubject } from '../session/sso-login.ts';
import { Store, useStore } from '../session/store.ts';
import type { Tab } from '../session/tab.ts';
import { useCurrentSettings } from '../ui/use-current-settings.ts';
import { refuseWeakPassword } from './new-password.ts';

/**
 * The form that the card shows.
 * - `create`, `sign-in`: the two usual forms.
 * - `replace-password`: the user replaces a one-time password from an operator.
 * - `request-reset`: the user requests a password reset link by email.
 * - `reset-password`: the user has opened that link, and sets a new password.
 * - `link`: the user links their account to the SSO provider.
 */
export type Mode = 'create' | 'sign-in' | 'replace-password' | 'reset-password' | 'request-reset' | 'link';

/** Who may create an account, according to the page that the server sent. */
type Registration = 'open' | 'invited' | 'closed';

/** The texts of the form's fields. They are kept when the mode changes. */
interface Typed {
  readonly invitation: string;
  /** An account name, or a display name such as `Ann Lee` from which one is derived. */
  readonly name: string;
  /** The account name, in an extra field if none can be derived from `name`, or if that one is taken. */
  readonly account: string;
  /** The email address of a new account; it may stay empty. */
  readonly mail: string;
  readonly password: string;
  readonly newPassword: string;
}

export interface SignInState {
  readonly mode: Mode;
  readonly switchMode: (mode: Mode) => void;
  readonly registration: Registration;
  /** The account whose password reset link was opened, if any. */
  readonly resetName: string | undefined;
  /** The account name that the invitation's link gives as its sender; empty if there is none. */
  readonly invitedBy: string;
  /** The room for which the link claims to create a guest; empty if there is none. */
  readonly guestRoom: string;
  /** The account of a sign-up whose reply was lost, if any. It may or may not exist. */
  readonly interruptedName: string | undefined;
  /** Whether the form asks for the new account's email address. */
  readonly asksForMail: boolean;

  readonly typed: Typed;
  readonly type: (change: Partial<Typed>) => void;
  /** The account name and display name that `typed.name` stands for. */
  readonly parsedName: ReturnType<typeof deriveAccountName>;
  readonly needsAccountField: boolean;

  /** The sign-in that is running without the form; null if there is none. */
  readonly automatic: 'sso' | 'shared-login' | null;
  readonly isBusy: boolean;
  /** Whether the pending request has been waiting for long. */
  readonly isSlow: boolean;
  readonly problem: string;
  readonly submit: (event: Event) => void;
  /** Runs a request that signs in, and shows its outcome. */
  readonly attempt: (request: () => Promise<SignInOutcome>) => Promise<void>;
}

/** Whether a request of the form is under way. That outlasts the form, which the chat replaces earlier. */
export const isSigningIn = new Store(false);

export function useSignIn(tab: Tab): SignInState {
  const { session, lastAccountName, signedInTab } = tab;
  useStore(tab.storageRevision);
  const reset = useStore(resetLink);
  const link = useStore(invitationLink);
  const [interruptedName] = useState(() => interruptedSignUp()?.name);
  const [typed, setTyped] = useState<Typed>(() => ({
    invitation: link?.code ?? '',
    name: reset?.name ?? ssoSubject('link') ?? interruptedName ?? lastAccountName ?? '',
    account: '',
    mail: link?.mail ?? '',
    password: '',
    newPassword: '',
  }));
  const type = (change: Partial<Typed>): void => setTyped((now) => ({ ...now, ...change }));

  const isBusy = useStore(isSigningIn);
  // A slow request can be aborted, but none is sent while the page still checks a new password.
  const [isChecking, setIsChecking] = useState(false);
  const isAskingForCode = useStore(session.codes.request) !== null;
  const isSlow = useHasLastedLong(isBusy && !isChecking && !isAskingForCode);
  const [problem, setProblem] = useState('');

  // The browser may be showing a cached page, or a login may have ended because the settings changed.
  useCurrentSettings();
  const [needsInvitation, setNeedsInvitation] = useState(false);
  const registration = needsInvitation ? 'invited' : asRegistration(pageSetting('registration'));

  const start: Start = {
    isReset: reset !== null,
    isInvited: typed.invitation !== '',
    isInterrupted: interruptedName !== undefined,
    registration,
  };
  const [chosenMode, setMode] = useState(() => firstMode(tab, start));
  const mode = isSsoRequiredOfAll() && MODES_WITHOUT_SSO.includes(chosenMode) ? 'sign-in' : chosenMode;
  const switchMode = (next: Mode): void => {
    setMode(next);
    setProblem('');
  };

  /**
   * A new account's name is derived from the typed name (`parsedName`). If none can be derived, or the
   * cluster has rejected it (`takenAccount`), an extra field asks for one. `newName` is the result either
   * way.
   */
  const [takenAccount, setTakenAccount] = useState<string | null>(null);
  const parsedName = deriveAccountName(typed.name);
  const isDerivedNameUnusable = parsedName.account === '' || parsedName.account === takenAccount;
  const needsAccountField = mode === 'create' && typed.name.trim() !== '' && isDerivedNameUnusable;
  const newName = needsAccountField ? { ...parsedName, account: typed.account.trim() } : parsedName;

  const showOutcome = (outcome: SignInOutcome): void => {
    switch (outcome.kind) {
      case 'done':
        resetLink.change(() => null);
        return forgetSsoPurpose();
      case 'welcomed':
        showOutcome({ kind: 'done' });
        forgetInvitation();
        // The new account has joined the default room. Opens it, unless the URL already names a target.
        if (location.hash === '' && outcome.room !== null) location.hash = conversationAddress(outcome.room);
        return;
      case 'refused':
        return outcome.reason === 'must-link' ? setMode('link') : setProblem(outcome.why);
      case 'needs-invitation':
        setNeedsInvitation(true);
        return setProblem(say('invitationNeeded'));
      case 'taken':
        setTakenAccount(parsedName.account);
        type({ account: nextAccountName(newName.account) });
        return setProblem(say('accountExists', { name: newName.account }));
      case 'needs-own-password':
        return setMode('replace-password');
      default:
        return outcome satisfies never;
    }
  };

  const attempt: SignInState['attempt'] = async (request) => {
    isSigningIn.change(() => true);
    setProblem('');
    showOutcome(await request());
    isSigningIn.change(() => false);
  };

  const asksForMail = mode === 'create' && typed.invitation !== '' && pageSetting('mail') !== null;
  const createAccount = (): Promise<SignInOutcome> => {
    const mail = asksForMail ? typed.mail.trim() : '';
    return session.createAccount({ ...newName, mail }, typed.password, typed.invitation.trim());
  };

  const checkNewPassword = async (): Promise<SignInOutcome | null> => {
    const check = (password: string, name: string) =>
      refuseWeakPassword(password, { name, teamName: session.state.value.teamName });

    if (mode === 'reset-password') return check(typed.newPassword, reset?.name ?? '');
    if (mode === 'replace-password') return check(typed.newPassword, parsedName.account);

    // The node decides whether a new account may have no password.
    const setsPassword = mode === 'create' && typed.password !== '';
    return setsPassword ? check(typed.password, newName.account) : null;
  };

  const sendForm = (): Promise<SignInOutcome> => {
    const { password, newPassword } = typed;
    if (mode === 'create') return createAccount();
    if (mode === 'reset-password' && reset !== null)
      return session.signIn(reset.name, reset.ticket, newPassword);
    if (mode === 'replace-password') return session.signIn(parsedName.account, password, newPassword);
    return session.signIn(parsedName.account, password);
  };

  const checkAndSend = async (): Promise<SignInOutcome> => {
    setIsChecking(true);
    const refusal = await checkNewPassword();
    setIsChecking(false);
    return refusal ?? sendForm();
  };

  const submit = (event: Event): void => {
    event.preventDefault();
    const nameProblem = mode === 'reset-password' ? null : problemWithName(typed.name, newName.account);
    if (nameProblem === null) void attempt(checkAndSend);
    else setProblem(nameProblem);
  };

  // If an automatic sign-in fails, the form appears with the problem.
  const [automatic, setAutomatic] = useState(() => automaticSignIn(tab, start));
  useEffect(() => {
    const showForm = (): void => setAutomatic(null);
    if (automatic === 'sso') void attempt(() => completeSsoLogin(session)).then(showForm);
    else if (automatic === 'shared-login' && signedInTab !== null)
      void attempt(() => tab.shareLoginOf(signedInTab)).then(showForm);
  }, []);

  // What a link says does not apply to another code.
  const typedLink = link?.code === typed.invitation.trim() ? link : null;

  return {
    mode,
    switchMode,
    registration,
    resetName: reset?.name,
    invitedBy: typedLink?.by ?? '',
    guestRoom: typedLink?.guestRoom ?? '',
    interruptedName,
    asksForMail,
    typed,
    type,
    parsedName,
    needsAccountField,
    automatic,
    isBusy,
    isSlow,
    problem,
    submit,
    attempt,
  };
}

/** Returns why the form cannot be sent with this name, or null. `account` is derived from `typed`. */
export function problemWithName(typed: string, account: string): string | null {
  // Other chats sign in by email address. Here it would name the wrong account, or become a public name.
  if (looksLikeAddress(typed)) return say('nameNotAddress');
  return nameFault(account) === null ? null : say('nameRule');
}

const looksLikeAddress = (text: string): boolean => /\S@\S/.test(text);

/** How the screen was opened. */
interface Start {
  /** Whether it was through a password reset link. */
  readonly isReset: boolean;
  /** Whether it was through a link with an invitation code. */
  readonly isInvited: boolean;
  /** Whether an earlier page has sent a sign-up, and got no reply. */
  readonly isInterrupted: boolean;
  readonly registration: Registration;
}

/** Whether the user is linking an account, or may want to. A plain sign-on would create a second one. */
const mayLink = (): boolean => ssoSubject('link') !== null || mayHaveAccount();

/** The forms that are of no use while single sign-on is required of all. */
const MODES_WITHOUT_SSO: readonly Mode[] = ['create', 'request-reset', 'reset-password'];

function firstMode(
  { lastAccountName }: Tab,
  { isReset, isInvited, isInterrupted, registration }: Start,
): Mode {
  if (!isReset && mayLink()) return 'link';
  if (isReset) return 'reset-password';
  if (isInterrupted) return 'sign-in';
  if (isInvited) return 'create';

  // Someone who has never signed in here probably needs an account, if anybody may create one.
  return lastAccountName === null && registration === 'open' ? 'create' : 'sign-in';
}

function automaticSignIn(tab: Tab, { isReset, isInvited }: Start): SignInState['automatic'] {
  if (mayLink()) return null;
  if (hasSsoTicket()) return 'sso';

  // A link may be meant for another account than that of the other tab.
  return tab.shouldShareLogin && !isInvited && !isReset ? 'shared-login' : null;
}

const asRegistration = (setting: string | null): Registration =>
  setting === 'invited' || setting === 'closed' ? setting : 'open';

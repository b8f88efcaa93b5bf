/* Reads what the page was opened with: the server's settings, and tickets (signed, expiring tokens) in the URL's hash. */

import { Store } from '../session/store.ts';

/** Reads a setting that the server put into a `<meta>` element of the page; null if it is absent. */
export const pageSetting = (name: 'registration' | 'invitations' | 'company' | 'mail'): string | null =>
  globalThis.document?.querySelector(`meta[name="conclave-${name}"]`)?.getAttribute('content') ?? null;

/** A password reset link from an email. The ticket serves as a one-time password. */
export interface ForgottenLink {
  readonly name: string;
  readonly ticket: string;
}

/** `#password=ann|TICKET` */
const PASSWORD = /^#password=([\w.-]+)(?:\||%7C)([\w.-]+)$/;
/** `#entry=TICKET`, with which the browser returns from the single sign-on provider. */
const ENTRY = /^#entry=([\w.-]+)$/;

const isSecret = (hash: string): boolean => PASSWORD.test(hash) || ENTRY.test(hash);

/** The password reset link that opened the page; null if there is none, or it was used or dismissed. */
export const forgottenLink = new Store<ForgottenLink | null>(null);

/** The single sign-on ticket from the URL; null if there was none, or it has been taken. */
let entry: string | null = null;

// Tests load this file where there is no page.
if ('document' in globalThis) {
  const { hash } = location;
  const [, name, ticket] = PASSWORD.exec(hash) ?? [];
  if (name !== undefined && ticket !== undefined) forgottenLink.change(() => ({ name, ticket }));
  entry = ENTRY.exec(hash)?.[1] ?? null;
  // Removes the secret from the address bar and the history.
  if (isSecret(hash)) history.replaceState(null, '', location.pathname);
  // An installed page that is already open gets only a hash change, and is not reloaded.
  addEventListener('hashchange', () => {
    if (isSecret(location.hash)) location.reload();
  });
}

/** Whether the browser has just returned from the single sign-on provider. */
export const hasSsoTicket = (): boolean => entry !== null;

/** Returns the single sign-on ticket, only once. */
export function takeSsoTicket(): string | null {
  const taken = entry;
  entry = null;
  return taken;
}

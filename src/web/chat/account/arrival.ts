import { Store } from '../session/store.ts';

/** What the server says of the chat in the head of its page; null: nothing. */
export const factOf = (name: 'registration' | 'invitations' | 'company' | 'mail'): string | null =>
  globalThis.document?.querySelector(`meta[name="conclave-${name}"]`)?.getAttribute('content') ?? null;

/** A link in a mail to somebody who has forgotten the password. The ticket serves as a one-time password. */
export interface ForgottenLink {
  readonly name: string;
  readonly ticket: string;
}

/** `#password=ann|TICKET` */
const PASSWORD = /^#password=([\w.-]+)(?:\||%7C)([\w.-]+)$/;
/** `#entry=TICKET`, with which the browser comes back from the company. */
const ENTRY = /^#entry=([\w.-]+)$/;

const isSecret = (hash: string): boolean => PASSWORD.test(hash) || ENTRY.test(hash);

/** Null: none has led here, or it was used or put aside. */
export const forgottenLink = new Store<ForgottenLink | null>(null);

let entry: string | null = null;

// Tests load this file where there is no page.
if ('document' in globalThis) {
  const { hash } = location;
  const [, name, ticket] = PASSWORD.exec(hash) ?? [];
  if (name !== undefined && ticket !== undefined) forgottenLink.change(() => ({ name, ticket }));
  entry = ENTRY.exec(hash)?.[1] ?? null;
  // Nobody is to find it in the address, or in the history.
  if (isSecret(hash)) history.replaceState(null, '', location.pathname);
  // An installed page that is open already is only told of another address.
  addEventListener('hashchange', () => {
    if (isSecret(location.hash)) location.reload();
  });
}

/** Whether the browser has just come back from the company. */
export const hasEntry = (): boolean => entry !== null;

/** It is good once. */
export function takeEntry(): string | null {
  const taken = entry;
  entry = null;
  return taken;
}

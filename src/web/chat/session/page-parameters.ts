/*
 * Reads the parameters that the page was opened with: the server's settings, and an invitation or a login
 * ticket (a signed, expiring token) in the URL's hash.
 */

import { readInvitationLink, type InvitationLink } from '../../../chat/text/invitation-link.ts';
import { fetchFromAnyNode } from '../../shared/connections/site-nodes.ts';
import { browserStorage } from './device-storage.ts';
import { Store } from './store.ts';

/** The settings of the chat. `company` is the display name of the single sign-on provider. */
type SettingName =
  'registration' | 'invitations' | 'company' | 'mail' | 'team' | 'password' | 'sso' | 'login-days';

const metaContent = (name: string): string | null =>
  globalThis.document?.querySelector(`meta[name="conclave-${name}"]`)?.getAttribute('content') ?? null;

/** Reads a setting of the node that served this page, or null if it is absent. Other nodes may differ. */
export const ownNodeSetting: (name: 'restart' | 'cluster') => string | null = metaContent;

/** The HTML that `refreshPageSettings` fetched last; null before that. */
export const fetchedPage = new Store<string | null>(null);

/** Reads a setting from the `<meta>` elements of the newest copy of the page, or null if it is absent. */
export function pageSetting(name: SettingName): string | null {
  if (fetchedPage.value === null) return metaContent(name);

  // The node writes the special characters of HTML as numbers, such as `&#38;`.
  const [, escaped] = new RegExp(`"conclave-${name}" content="([^"]*)"`).exec(fetchedPage.value) ?? [];
  return escaped?.replaceAll(/&#(\d\d);/g, (_, code: string) => String.fromCharCode(Number(code))) ?? null;
}

const FETCH_TIMEOUT_MS = 5_000;

/** Returns null for another site's page. A captive portal or a proxy may answer with its own. */
async function readOwnPage(response: Response): Promise<string | null> {
  const html = await response.text();
  return html.includes('name="conclave-nodes"') ? html : null;
}

let refreshing: Promise<void> | null = null;

/** Fetches the page again, unless that is under way. If no node answers, the settings stay. */
export const refreshPageSettings = (): Promise<void> =>
  (refreshing ??= fetchFromAnyNode('/', { read: readOwnPage, timeoutMs: FETCH_TIMEOUT_MS }).then((html) => {
    refreshing = null;
    fetchedPage.change((before) => html ?? before);
  }));

/** Whether the page came from a loopback address, which other people cannot open. */
export const isLoopback = (): boolean => /^(localhost|127(\.\d+){3}|\[::1\])$/.test(location.hostname);

/** The display name of the single sign-on provider; null if there is none. */
export const ssoProviderName = (): string | null => pageSetting('company');

/** Whether a password only links its account to the provider, and nobody can sign up with one. */
export const isSsoRequiredOfAll = (): boolean => pageSetting('sso') === 'all';

/** A password reset link from an email. Its login ticket serves as a one-time password. */
export interface ResetLink {
  readonly name: string;
  readonly ticket: string;
}

/** Matches the hash of a password reset link, such as `#password=ann|TICKET`. */
const RESET_LINK = /^#password=([\w.-]+)(?:\||%7C)([\w.-]+)$/;
/** `#entry=TICKET`, with which the browser returns from single sign-on. A failed one has no ticket. */
const SSO_TICKET = /^#entry=([\w.-]*)$/;
/** Storage key for the hash that the page had when this tab last left for single sign-on. */
const LINK_KEY = 'conclave.link';

const isSecret = (hash: string): boolean => RESET_LINK.test(hash) || SSO_TICKET.test(hash);

/** The password reset link that opened the page; null if there is none, or it was used or dismissed. */
export const resetLink = new Store<ResetLink | null>(null);

/** The invitation that was opened last; null if there is none, or it was used or dismissed. */
export const invitationLink = new Store<InvitationLink | null>(null);

/** The single sign-on ticket from the URL; null if there was none, or it has been taken. */
let ssoTicket: string | null = null;

// Tests load this file where there is no page.
if ('document' in globalThis) {
  const { hash } = location;
  const [, name, ticket] = RESET_LINK.exec(hash) ?? [];
  if (name !== undefined && ticket !== undefined) resetLink.change(() => ({ name, ticket }));
  ssoTicket = SSO_TICKET.exec(hash)?.[1] || null;
  noteInvitation();

  // Removes the secret from the address bar and the history.
  const link = SSO_TICKET.test(hash) ? takeSavedLink() : '';
  if (isSecret(hash)) history.replaceState(null, '', location.pathname + link);

  // An installed page that is already open gets only a hash change, and is not reloaded.
  addEventListener('hashchange', () => {
    if (isSecret(location.hash)) location.reload();
    else noteInvitation();
  });
}

function noteInvitation(): void {
  const link = readInvitationLink(location.hash);
  if (link !== null) invitationLink.change(() => link);
}

/** Forgets the invitation, and removes it from the page's address. */
export function forgetInvitation(): void {
  invitationLink.change(() => null);
  if (readInvitationLink(location.hash) !== null) history.replaceState(null, '', location.pathname);
}

/** Saves the open link until the browser returns from single sign-on. An invitation is not opened again. */
export function saveLink(): void {
  const { hash } = location;
  browserStorage('sessionStorage').setItem(LINK_KEY, readInvitationLink(hash) === null ? hash : '');
}

function takeSavedLink(): string {
  const storage = browserStorage('sessionStorage');
  const link = storage.getItem(LINK_KEY) ?? '';
  storage.removeItem(LINK_KEY);
  return link;
}

/** Whether the browser has just returned from the single sign-on provider. */
export const hasSsoTicket = (): boolean => ssoTicket !== null;

/** Whether the single sign-on ticket would create an account, although its user may have one. */
export function mayHaveAccount(): boolean {
  // A ticket begins with JSON in base64url.
  const [payload = ''] = (ssoTicket ?? '').split('.');
  try {
    return JSON.parse(atob(payload.replaceAll('-', '+').replaceAll('_', '/'))).mayHaveAccount === true;
  } catch {
    return false;
  }
}

/** Returns the single sign-on ticket, only once. */
export function takeSsoTicket(): string | null {
  const taken = ssoTicket;
  ssoTicket = null;
  return taken;
}

/*
 * The link of an invitation to sign up, such as `/#invitation=CODE&by=mia&mail=eve%40example.com`. Browsers
 * send no fragment to a server. So only somebody with the link learns the address and the sender, and nodes
 * need not answer questions about codes. Anybody can write such a link, so the page only suggests its values.
 */

export interface InvitationLink {
  readonly code: string;
  /** The invited address; empty if there is none. */
  readonly mail: string;
  /** The account name of the user who invites; empty if it is not known. */
  readonly by: string;
  /** The room of a guest, such as `#acme`. Empty for a member, and in a link from an older release. */
  readonly guestRoom: string;
}

type KnownFields = Pick<InvitationLink, 'code'> & {
  readonly [Name in 'mail' | 'by' | 'guestRoom']?: string | undefined;
};

/** The name of an account, or that of a room without its `#`. A forged link cannot show a sentence. */
const NAME = /^[\w.-]{1,32}$/;

/** @param site the URL of the chat page, without a slash at its end. */
export function invitationUrl(
  site: string,
  { code, mail = '', by = '', guestRoom = '' }: KnownFields,
): string {
  const guest = guestRoom.replace(/^#/, '');

  // Mail programs cut a final period off a link. A name may end in a period, so the address comes last.
  const fields = Object.entries({ invitation: code, guest, by, mail }).filter(([, value]) => value !== '');
  return `${site}/#${new URLSearchParams(fields).toString()}`;
}

/** Reads the fragment of such a link, with its `#`. Returns null for any other fragment. */
export function readInvitationLink(hash: string): InvitationLink | null {
  if (!hash.startsWith('#invitation=')) return null;

  const fields = new URLSearchParams(hash.slice(1));
  const matching = (name: string, pattern: RegExp): string => pattern.exec(fields.get(name) ?? '')?.[0] ?? '';
  const code = matching('invitation', /^[\w-]+$/);
  if (code === '') return null;

  const guest = matching('guest', NAME);
  const guestRoom = guest === '' ? '' : `#${guest}`;
  return { code, mail: matching('mail', /^[!-~]{3,254}$/), by: matching('by', NAME), guestRoom };
}

/**
 * The secret code with which a browser tab begins a single sign-on, and which it gives to a node afterward.
 * If the tab has opened an invitation, the code is `RANDOM.INVITATION`, so that the node can mark it as used.
 * Only the code's hash enters a URL. An older node treats the whole text as random.
 */
export const signOnCodeWith = (random: string, link: InvitationLink | null): string =>
  link === null ? random : `${random}.${link.code}`;

export const invitationInSignOnCode = (code: string): string | null => code.split('.')[1] ?? null;

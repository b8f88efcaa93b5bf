/*
 * Words the chat's refusals for IRC users. The chat writes them for people who type its own line protocol, so
 * some end with an example such as `react|17|emoji`. An IRC client cannot send such a line.
 */

import { withoutBrackets } from '../../chat/text/read-replies.ts';
import { REASON_PREFIX, refusalIn, type Reason } from '../../chat/text/refusals.ts';
import type { ChatReply } from './chat-link.ts';

/** The refusals whose advice is another one on IRC. `subject` is the name that the refusal is about. */
const IRC_TEXTS: Readonly<Partial<Record<Reason, (subject: string) => string>>> = {
  'invitation-needed': () => 'accounts are created by invitation here: sign up on the web page',
  'choose-password': () => 'this password only lets you choose your own: sign in with it on the web page',
  'code-needed': () =>
    'this account has a second factor: create an app password on the web page, and log in with that',
  'needs-password': () =>
    'everybody here needs a password and a second factor: sign up on the web page, and create an app password',
  'sso-only': (provider) =>
    `everybody here must sign in with ${provider} on the web page; IRC clients then need an app password`,
  'no-pass': () => 'this code is not known, used, or more than a minute old',
  'talk-stays': (room) =>
    `nobody can change the group conversation ${room}: start another with /msg ChanServ TALK nick nick`,
  'talk-of-two': (nick) =>
    `a group conversation needs at least three people: for one, type /msg ${nick === '' ? 'nick' : nick}`,
  // This server sends only commands that exist, so the cluster has not been upgraded to this one yet.
  'no-command': () => 'this needs a cluster upgrade: ask an operator',
};

/** The reply codes about the numbering of commands, which this server does for the client. */
const CONNECTION_CODES: ReadonlySet<string> = new Set(['expired', 'below-floor', 'replaced']);

/** Matches the beginning of a closing example, as in `the text is missing, as in 3|to|text`. */
const EXAMPLE = /, (?:as in|use) [a-z0-9]{1,16}\|/g;

/** Returns the text of the chat's reply, without the brackets and the syntax of the line protocol. */
export function errorText({ code, text }: ChatReply): string {
  if (CONNECTION_CODES.has(code)) return 'this connection is no longer valid: connect again';

  const refusal = refusalIn(text);
  const ircText = refusal === null ? undefined : IRC_TEXTS[refusal.reason]?.(refusal.subject);
  if (ircText !== undefined) return ircText;

  if (!text.startsWith(REASON_PREFIX.invalid)) return withoutBrackets(text);

  // Cut off the prefix, which refers to the protocol's documentation, and the closing example, if there is
  // one. That is the last match, because quoted input may match too.
  const reason = text.slice(REASON_PREFIX.invalid.length);
  return reason.slice(0, [...reason.matchAll(EXAMPLE)].at(-1)?.index);
}

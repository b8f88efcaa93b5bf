import { ambiguityText, nameResolver, readLeadingName, type NameResolver } from '../../chat/text/names.ts';
import type { ClientReply } from '../client-types.ts';
import { readPerson } from '../people.ts';
import { requestLine } from '../request-lines.ts';
import { readRoom } from '../rooms.ts';
import { findForm } from './slash-commands.ts';

/** Sends a protocol line; null if that failed. */
type Request = (line: string) => Promise<ClientReply | null>;

/**
 * Matches the templates whose first typed argument is an existing room or person. A template is the protocol
 * line of a slash command, such as `invite|ROOM|NAME`. `3` sends a message, and `talk` opens a group
 * conversation.
 */
const STARTS_WITH_NAME = /^(?:3|join|history|talk|invite|remove|rank|owner|block|unblock)\|/;

/**
 * Replaces the display names in a slash command with addresses, the unique names of accounts and rooms. So
 * `/invite Anna Müller` becomes `/invite anna.muller`. Unknown names stay as typed.
 * @returns the new line, or an explanation if a name is ambiguous.
 */
export async function withAddresses(
  typed: string,
  request: Request,
): Promise<string | { readonly explain: string }> {
  const [, verb = '', args = ''] = /^(\/\S+)\s+(\S.*)$/s.exec(typed) ?? [];
  const template = findForm(verb.toLowerCase(), args)?.line ?? '';
  // In `/history 50`, the argument is a count.
  const isCount = template.startsWith('history') && /^\d+\s*$/.test(args);
  if (!STARTS_WITH_NAME.test(template) || isCount) return typed;

  const isFollowedByText = template.startsWith('3|');
  const takesSeveralNames = template.startsWith('talk|');
  const words = [verb];
  // `/join` takes only rooms, so the `#` is optional there.
  let rest = template.startsWith('join') ? args.replace(/^#?/, '#') : args;

  // Each round moves one name from `rest` to `words`. Only a group conversation needs several rounds.
  for (;;) {
    const resolve = await resolverFor(rest, request);

    // If no text or other name can follow, a name that fills the line is the only valid reading.
    if (!isFollowedByText && !takesSeveralNames) {
      const matches = resolve(rest);
      if (matches.length === 1) return `${verb} ${matches[0]}`;
    }

    // Otherwise replace the name at the start, and keep what follows it.
    const found = readLeadingName(rest, resolve, isFollowedByText ? 'text' : 'names');
    if (found === null) break;
    if (found.kind === 'ambiguous') return { explain: ambiguityText(found) };
    words.push(found.name);
    rest = found.rest;
    if (!takesSeveralNames || rest === '') break;
  }

  return [...words, rest].join(' ').trimEnd();
}

/** Fetches the rooms or people that the start of this text may name, and returns a lookup among them. */
async function resolverFor(text: string, request: Request): Promise<NameResolver> {
  const isRoom = text.startsWith('#');
  const [firstWord = ''] = /[^\s@|,:;]+/.exec(text) ?? [];

  // A search for a short word may fill its page before it reaches the account with that name. So that
  // account is also requested directly, with `@`.
  const queries = isRoom
    ? [requestLine('rooms')]
    : [requestLine('people', firstWord), requestLine('people', `@${firstWord}`)];
  const replies = await Promise.all(queries.map(request));

  const lines = replies.flatMap((reply) => (reply?.code === 'ok' ? reply.lines : []));
  return nameResolver(isRoom ? lines.map(readRoom) : lines.map(readPerson));
}

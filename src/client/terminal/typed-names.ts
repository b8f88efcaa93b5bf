import { ambiguityText, nameResolver, readLeadingName } from '../../chat/text/names.ts';
import type { ClientReply } from '../client-types.ts';
import { readPerson } from '../people.ts';
import { readRoom } from '../rooms.ts';
import { findForm } from './slash-commands.ts';

/** Matches the templates whose first typed argument is an existing room or person. */
const STARTS_WITH_NAME = /^(?:3|join|history|talk|invite|remove|rank|owner|block|unblock)\|/;

/**
 * Replaces the names in a slash command with addresses, so that `/invite Anna Müller` becomes
 * `/invite anna.muller`. Unknown names stay as typed.
 */
export async function withAddresses(
  typed: string,
  request: (line: string) => Promise<ClientReply | null>,
): Promise<string | { readonly explain: string }> {
  const [, verb = '', args = ''] = /^(\/\S+)\s+(\S.*)$/s.exec(typed) ?? [];
  const template = findForm(verb.toLowerCase(), args)?.line ?? '';
  if (!STARTS_WITH_NAME.test(template) || (template.startsWith('history') && /^\d+\s*$/.test(args)))
    return typed;
  const words = [verb];
  let rest = template.startsWith('join') ? args.replace(/^#?/, '#') : args;
  do {
    const [word = ''] = /[^\s@|,:;]+/.exec(rest) ?? [];
    const isRoom = rest.startsWith('#');
    // A search for a short word may fill its page before it reaches the account with that name.
    const replies = await Promise.all(
      (isRoom ? ['rooms'] : [`people|${word}`, `people|@${word}`]).map(request),
    );
    const lines = replies.flatMap((reply) => (reply?.code === 'ok' ? reply.lines : []));
    const resolve = nameResolver(isRoom ? lines.map(readRoom) : lines.map(readPerson));
    // If no text or other name can follow, a name that fills the line is the only valid reading.
    const whole = /^(?:3|talk)\|/.test(template) ? [] : resolve(rest);
    if (whole.length === 1) return `${verb} ${whole[0]}`;
    const found = readLeadingName(rest, resolve, template.startsWith('3|') ? 'text' : 'names');
    if (found?.kind === 'ambiguous') return { explain: ambiguityText(found) };
    if (found === null) break;
    words.push(found.name);
    rest = found.rest;
  } while (template.startsWith('talk') && rest !== '');
  return [...words, rest].join(' ').trimEnd();
}

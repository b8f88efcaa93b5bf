/* Reads from a step of the observer what it asks for. */

import type { CommandBody } from '../../../../src/chat/commands/index.ts';
import type { Request } from '../../../../src/chat/protocol/requests.ts';
import { parsed } from '../queries.ts';
import type { Step } from '../run.ts';
import type { Inquiry } from './disclosure.ts';

const PLAIN_INQUIRY: Inquiry = { isPreview: false, isAdministration: false, claimedNames: [] };

/**
 * Returns null for a step in which the observer asks for nothing.
 * @param claimedBefore the names that it has tried to take so far. A repeat may try them again.
 */
export function inquiryOf(step: Step, claimedBefore: readonly string[]): Inquiry | null {
  switch (step.kind) {
    case 'line':
      return {
        isPreview: /^(?:#q\|)?preview\|/.test(step.line),
        isAdministration: /^(?:#q\|)?admin/.test(step.line),
        claimedNames: namesClaimedBy(parsed(step.line.replace(/^#q\|/, ''))),
      };
    case 'irc':
      // `JOIN` creates a room that it does not find.
      return { ...PLAIN_INQUIRY, claimedNames: /^(?:JOIN|RENAME \S+) (\S+)/.exec(step.line)?.slice(1) ?? [] };
    case 'command':
      return { ...PLAIN_INQUIRY, claimedNames: namesClaimedBy(step.body) };
    case 'repeat':
      return { ...PLAIN_INQUIRY, claimedNames: claimedBefore };
    case 'connect':
    case 'export':
    case 'http':
    case 'query':
    case 'views':
      return PLAIN_INQUIRY;
    default:
      return null;
  }
}

function namesClaimedBy(request: Request | CommandBody): readonly string[] {
  if (request.kind === 'found') return [request.room, ...(request.displayName ? [request.displayName] : [])];

  const isNaming = request.kind === 'room' && (request.setting === 'name' || request.setting === 'display');
  return isNaming ? [request.to] : [];
}

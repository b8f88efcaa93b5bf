/* The terminal's part of a second factor. It asks for codes, and leaves enrolling to the web page. */

import { needsRecentSignIn, refusalIn, type Reason } from '../../chat/text/refusals.ts';
import type { ClientReply } from '../client-types.ts';
import { rawLine, requestLine } from '../request-lines.ts';
import type { ChatOutput } from './chat-output.ts';
import { formatPlainReply } from './format.ts';

const CODE_PROMPT = 'Code from your authenticator app (Enter: cancel): ';

/** Whether a text has the form of a code. Apps show one as `123 456`. */
export const isCode = (typed: string): boolean => /^\s*(?:\d\s*){6}$/.test(typed);

const reasonOf = (reply: ClientReply | null): Reason | undefined =>
  reply?.code === 'denied' ? refusalIn(reply.text)?.reason : undefined;

/**
 * Sends a line. If it is a login that needs a code, asks for one and repeats the line with it. Returns the
 * last reply, or null if the user cancels or the line cannot be sent.
 */
export async function requestWithCode(
  line: string,
  request: (line: string) => Promise<ClientReply | null>,
  output: ChatOutput,
): Promise<ClientReply | null> {
  const firstReply = await request(line);
  if (reasonOf(firstReply) !== 'code-needed' || output.askCode === undefined) return firstReply;

  for (;;) {
    const code = await output.askCode(CODE_PROMPT);
    if (code === null || code === '') {
      output.printError('Login canceled.');
      return null;
    }
    if (!isCode(code)) {
      output.printError('A code has 6 digits.');
      continue;
    }

    const reply = await request(requestLine('otp', code, rawLine(line.trimStart())));
    const reason = reasonOf(reply);
    if (reply === null || (reason !== 'wrong-code' && reason !== 'code-used')) return reply;
    output.printError(formatPlainReply(reply));
  }
}

/** What to do in the terminal about a refusal that concerns the sign-in; null for any other reply. */
export function signInAdvice(reply: ClientReply, ownName: string | null): string | null {
  const reason = reasonOf(reply);
  if (needsRecentSignIn(reason)) return `type /login ${ownName ?? 'NAME'}, and then repeat the command`;

  // A person has been asked for the code, so only a script gets this refusal.
  if (reason === 'code-needed')
    return 'Without a terminal, log in with an app password. To create one, type /app NAME in a terminal.';
  return null;
}

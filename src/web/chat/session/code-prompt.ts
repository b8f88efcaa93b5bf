/*
 * Completes a sign-in that needs a code from an authenticator app. The cluster has no half-finished logins,
 * so the page repeats the refused line with a prefix. Lines, seeds and codes stay in this tab's memory.
 */

import { MINUTE_MS } from '../../../base/units.ts';
import { refusalIn } from '../../../chat/text/refusals.ts';
import type { ClientReply } from '../../../client/client-types.ts';
import { requestLine, type RequestLine } from '../../../client/request-lines.ts';
import { say } from '../i18n/say.ts';
import { refusalSentence } from '../model/conversation.ts';
import { Store } from './store.ts';

/** The prefix's word. `enrol` turns the second factor on, `unenrol` off, and `move-factor` replaces it. */
export type CodeUse = 'otp' | 'enrol' | 'unenrol' | 'move-factor';

/** Whether the user gives an app a new seed, which ends the account's other logins. */
export const setsUpApp = (use: CodeUse): boolean => use === 'enrol' || use === 'move-factor';

export interface Codes {
  /** If there is a new seed, this is its code. */
  readonly code: string;
  /** The code of the factor that `move-factor` replaces; otherwise empty. */
  readonly oldCode: string;
}

export type Attempt = 'first' | 'repeated';
export type SendAttempt = (line: RequestLine, attempt: Attempt) => Promise<ClientReply>;

export interface CodeRequest {
  readonly use: CodeUse;
  /** The account's name and its new seed, which only the setup of an app needs. */
  readonly name: string;
  readonly seed: string;
  /** Why the last code was refused; empty if there was none. */
  readonly problem: string;
  /** Takes the codes, or null to give up. It is absent while they are being checked. */
  readonly answer?: (codes: Codes | null) => void;
}

/** The refusals after which another code may succeed. */
const CODE_REFUSALS: ReadonlySet<string | undefined> = new Set([
  'wrong-code',
  'wrong-new-code',
  'code-used',
  'codes-delayed',
]);
const BASE32 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567';
const SEED_LENGTH = 32;
/** An open dialog holds the password, so a passer-by could finish an enrolment with their own phone. */
const MAX_WAIT_MS = 15 * MINUTE_MS;

const newSeed = (): string =>
  Array.from(crypto.getRandomValues(new Uint8Array(SEED_LENGTH)), (it) => BASE32[it % BASE32.length]).join(
    '',
  );

function withCodes(login: RequestLine, use: CodeUse, seed: string, { code, oldCode }: Codes): RequestLine {
  if (use === 'move-factor') return requestLine(use, oldCode, seed, code, login);
  return use === 'enrol' ? requestLine(use, seed, code, login) : requestLine(use, code, login);
}

/** Explains the refusal of a code. A move has two codes, so the sentence names the app. */
function problemOf(use: CodeUse, text: string): string {
  const reason = refusalIn(text)?.reason;
  if (use === 'enrol' && reason === 'wrong-code') return say('wrongSetupCode');
  if (use === 'move-factor' && reason === 'wrong-code') return say('wrongOldCode');
  if (use === 'move-factor' && reason === 'code-used') return say('oldCodeUsed');
  return refusalSentence(text);
}

export class CodePrompt {
  /** What the dialog asks for; null while it is closed. */
  readonly request = new Store<CodeRequest | null>(null);

  /** Sends a line that signs in, and asks for a code if the cluster wants one. Returns the last reply. */
  async complete(line: RequestLine, send: SendAttempt): Promise<ClientReply> {
    const reply = await send(line, 'first');
    const { reason, subject = '' } = refusalIn(reply.text) ?? {};
    if (reason !== 'code-needed' && reason !== 'must-enrol') return reply;

    const use = reason === 'code-needed' ? 'otp' : 'enrol';
    return (await this.ask(use, subject, line, (it) => send(it, 'repeated'))) ?? reply;
  }

  /** Sends the line with each code that the user enters. Returns the final reply; null if they give up. */
  async ask(use: CodeUse, name: string, line: RequestLine, send: SendAttempt): Promise<ClientReply | null> {
    // A seed is never shown twice, because another user of this tab may have seen it.
    const seed = setsUpApp(use) ? newSeed() : '';

    for (let problem = ''; ;) {
      const asked = { use, name, seed, problem };
      const timeout = setTimeout(() => this.close(), MAX_WAIT_MS);
      const codes = await new Promise<Codes | null>((answer) => {
        this.request.change(() => ({ ...asked, answer }));
      });
      clearTimeout(timeout);
      if (codes === null) return null;

      const pending = { ...asked, problem: '' };
      this.request.change(() => pending);
      const reply = await send(withCodes(line, use, seed, codes), problem === '' ? 'first' : 'repeated');

      const wasClosed = this.request.value !== pending;
      if (wasClosed) return reply;

      if (!CODE_REFUSALS.has(refusalIn(reply.text)?.reason)) {
        this.close();
        return reply;
      }
      problem = problemOf(use, reply.text);
    }
  }

  close(): void {
    this.request.value?.answer?.(null);
    this.request.change(() => null);
  }
}

/*
 * Completes a sign-in that needs a code from an authenticator app. The cluster has no half-finished logins,
 * so the page repeats the refused line with a prefix. Lines, seeds and codes stay in this tab's memory.
 */

import { MINUTE_MS } from '../../../base/units.ts';
import { refusalIn } from '../../../chat/text/refusals.ts';
import type { ClientReply } from '../../../client/client-types.ts';
import { say } from '../i18n/say.ts';
import { refusalSentence } from '../model/conversation.ts';
import { Store } from './store.ts';

/** The prefix's word. `enrol` also turns the second factor on, and `unenrol` turns it off. */
export type CodeUse = 'otp' | 'enrol' | 'unenrol';

export type Attempt = 'first' | 'repeated';
export type SendAttempt = (line: string, attempt: Attempt) => Promise<ClientReply>;

export interface CodeRequest {
  readonly use: CodeUse;
  /** The account's name and its new seed, which only `enrol` needs. */
  readonly name: string;
  readonly seed: string;
  /** Why the last code was refused; empty if there was none. */
  readonly problem: string;
  /** Takes the code, or null to give up. It is absent while a code is being checked. */
  readonly answer?: (code: string | null) => void;
}

/** The refusals after which another code may succeed. */
const CODE_REFUSALS: ReadonlySet<string | undefined> = new Set(['wrong-code', 'code-used', 'codes-delayed']);
const BASE32 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567';
const SEED_LENGTH = 32;
/** An open dialog holds the password, so a passer-by could finish an enrolment with their own phone. */
const MAX_WAIT_MS = 15 * MINUTE_MS;

const newSeed = (): string =>
  Array.from(crypto.getRandomValues(new Uint8Array(SEED_LENGTH)), (it) => BASE32[it % BASE32.length]).join(
    '',
  );

export class CodePrompt {
  /** What the dialog asks for; null while it is closed. */
  readonly request = new Store<CodeRequest | null>(null);

  /** Sends a line that signs in, and asks for a code if the cluster wants one. Returns the last reply. */
  async complete(line: string, send: SendAttempt): Promise<ClientReply> {
    const reply = await send(line, 'first');
    const { reason, subject = '' } = refusalIn(reply.text) ?? {};
    if (reason !== 'code-needed' && reason !== 'must-enrol') return reply;

    const use = reason === 'code-needed' ? 'otp' : 'enrol';
    return (await this.ask(use, subject, line, (it) => send(it, 'repeated'))) ?? reply;
  }

  /** Sends the line with each code that the user enters. Returns the final reply; null if they give up. */
  async ask(use: CodeUse, name: string, line: string, send: SendAttempt): Promise<ClientReply | null> {
    // A seed is never shown twice, because another user of this tab may have seen it.
    const seed = use === 'enrol' ? newSeed() : '';
    const prefix = use === 'enrol' ? `enrol|${seed}` : use;

    for (let problem = ''; ;) {
      const asked = { use, name, seed, problem };
      const timeout = setTimeout(() => this.close(), MAX_WAIT_MS);
      const code = await new Promise<string | null>((answer) => {
        this.request.change(() => ({ ...asked, answer }));
      });
      clearTimeout(timeout);
      if (code === null) return null;

      const pending = { ...asked, problem: '' };
      this.request.change(() => pending);
      const reply = await send(`${prefix}|${code}|${line}`, problem === '' ? 'first' : 'repeated');

      const wasClosed = this.request.value !== pending;
      if (wasClosed) return reply;

      const reason = refusalIn(reply.text)?.reason;
      if (!CODE_REFUSALS.has(reason)) {
        this.close();
        return reply;
      }
      problem =
        use === 'enrol' && reason === 'wrong-code' ? say('wrongSetupCode') : refusalSentence(reply.text);
    }
  }

  close(): void {
    this.request.value?.answer?.(null);
    this.request.change(() => null);
  }
}

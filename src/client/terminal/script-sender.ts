import { formerNameIn } from '../../chat/text/former-author.ts';
import { decodeDeviceText } from '../../chat/text/visible-text.ts';
import type { ClientReply } from '../client-types.ts';
import type { CommandClient } from '../create-client.ts';
import { isConversationLine, type PushedMessage } from '../server-line.ts';
import { escapeTextField } from './slash-commands.ts';

/** How often one command is repeated because newer logins have displaced the script's. */
const MAX_REPEATS = 20;

/**
 * Sends a script's protocol lines. The script's client is a device, so that its login ends no other login of
 * the account. The script itself does not know that, and sends its texts without escapes.
 */
export class ScriptSender {
  readonly #client: CommandClient;
  /** The line with which the script last logged in. Null if that was not `0`, the login with a password. */
  #loginLine: string | null = null;
  #hasExpired = false;

  constructor(client: CommandClient) {
    this.#client = client;
  }

  get login(): string | null {
    return this.#client.login;
  }

  /**
   * Records that the cluster forgot the client, as it does when too many log in to one account. Returns
   * whether the next command will log in again.
   */
  onExpired(wasLoggedInAs: string | null): boolean {
    this.#hasExpired ||= wasLoggedInAs !== null && this.#loginLine !== null;
    return this.#hasExpired;
  }

  /** Sends a line. If it is refused because the login has expired, logs in and sends it again. */
  async send(line: string, repeatsLeft = MAX_REPEATS): Promise<ClientReply> {
    const before = this.login;
    const reply = await this.#sendOnce(line);
    if (this.login !== null && this.login !== before) {
      this.#loginLine = line.startsWith('0|') ? line : null;
      this.#hasExpired = false;
    }
    if (reply.code !== 'denied' || !this.#hasExpired || repeatsLeft === 0) return reply;
    this.#hasExpired = false;
    const login = await this.#client.send(this.#loginLine ?? '');
    return login.code === 'ok' ? this.send(line, repeatsLeft - 1) : reply;
  }

  async #sendOnce(line: string): Promise<ClientReply> {
    if (this.#client.as !== 'device') return this.#client.send(line);
    // A device is pushed its mailbox at the login, so `4` would print the same messages again.
    if (this.login !== null && line.toLowerCase() === `4|${this.login.toLowerCase()}`)
      return { ticket: null, number: null, line, code: 'ok', lines: [], text: 'No new messages' };
    const reply = await this.#client.send(escapeTextField(line));
    // The reply to a message repeats its text with the escapes.
    return line.startsWith('3|') ? { ...reply, text: decodeDeviceText(reply.text) } : reply;
  }
}

/** Whether a script prints this line. It prints only the direct messages that its account receives. */
export function isForScript(line: PushedMessage): boolean {
  if (!isConversationLine(line)) return true;
  const partner = formerNameIn(line.conversation) ?? line.conversation;
  return partner === line.from && ['text', 'edited'].includes(line.kind);
}

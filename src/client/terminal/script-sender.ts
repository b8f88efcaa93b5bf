import { formerNameIn } from '../../chat/text/former-author.ts';
import { decodeDeviceText } from '../../chat/text/visible-text.ts';
import type { ClientReply } from '../client-types.ts';
import type { CommandClient } from '../create-client.ts';
import { isConversationLine, type PushedMessage } from '../server-line.ts';
import { escapeTextField } from './slash-commands.ts';

/** How often one command is repeated because newer logins have displaced the script's. */
const MAX_REPEATS = 20;

/** How the protocol's numbered commands begin. */
const LOGIN = '0|';
const SEND_MESSAGE = '3|';
const READ_MAILBOX = '4|';

/**
 * Sends a script's protocol lines. The script's client is a device, a kind of client of which an account may
 * have several, so that its login ends no other login of the account. The script itself does not know that,
 * and sends its texts without escapes.
 */
export class ScriptSender {
  readonly #client: CommandClient;
  /** The line with which the script last logged in. Null if that was not `0`, the login with a password. */
  #loginLine: string | null = null;
  /** Whether the cluster has forgotten the script's login, and `#loginLine` can restore it. */
  #mustLogInAgain = false;

  constructor(client: CommandClient) {
    this.#client = client;
  }

  readonly connectionCount = (): number => this.#client.connectionCount();

  get login(): string | null {
    return this.#client.login;
  }

  /**
   * Records that the cluster forgot the client, as it does when too many log in to one account. Returns
   * whether the next command will log in again.
   */
  onExpired(wasLoggedInAs: string | null): boolean {
    if (wasLoggedInAs !== null && this.#loginLine !== null) this.#mustLogInAgain = true;
    return this.#mustLogInAgain;
  }

  /**
   * Sends a line. If it is refused because the login has expired, logs in and sends it again. For example,
   * many scripts that share an account may displace each other between `0|bot123|secret` and `3|ann|hi`.
   */
  async send(line: string, repeatsLeft = MAX_REPEATS): Promise<ClientReply> {
    const loginBefore = this.login;
    const reply = await this.#sendOnce(line);

    // If this line has logged the script in, remember it, so that the login can be repeated.
    const hasLoggedIn = this.login !== null && this.login !== loginBefore;
    if (hasLoggedIn) {
      this.#loginLine = line.startsWith(LOGIN) ? line : null;
      this.#mustLogInAgain = false;
    }

    // A denied command did not run, so repeating it is safe.
    const isDeniedByExpiry = reply.code === 'denied' && this.#mustLogInAgain;
    if (!isDeniedByExpiry || repeatsLeft === 0) return reply;

    this.#mustLogInAgain = false;
    const loginReply = await this.#client.send(this.#loginLine ?? '');
    return loginReply.code === 'ok' ? this.send(line, repeatsLeft - 1) : reply;
  }

  /** Sends a line, and hides from the script that its client is a device. */
  async #sendOnce(line: string): Promise<ClientReply> {
    // A client from a program's state file is no device, so there is nothing to hide.
    if (this.#client.as !== 'device') return this.#client.send(line);

    // A device is pushed its mailbox at the login, so reading it would print the same messages again.
    const readsOwnMailbox =
      this.login !== null && line.toLowerCase() === READ_MAILBOX + this.login.toLowerCase();
    if (readsOwnMailbox)
      return { ticket: null, number: null, line, code: 'ok', lines: [], text: 'No new messages' };

    // A device must escape its texts. The reply to a message repeats the text, so undo the escapes there.
    const reply = await this.#client.send(escapeTextField(line));
    return line.startsWith(SEND_MESSAGE) ? { ...reply, text: decodeDeviceText(reply.text) } : reply;
  }
}

/** Whether a script prints this line. It prints only the direct messages that its account receives. */
export function isForScript(line: PushedMessage): boolean {
  if (!isConversationLine(line)) return true;

  // A direct conversation is named after the other person, as `ann`, or `ann~17` once that account is gone.
  // So a line whose author has that name is a direct one, and was received.
  const partner = formerNameIn(line.conversation) ?? line.conversation;
  return partner === line.from && ['text', 'edited'].includes(line.kind);
}

import type { OpenChat } from './chat-link.ts';

/**
 * When a client's connection closes. `after-chat` first waits a short time for the session's last commands to
 * the chat.
 */
export type CloseTiming = 'at-once' | 'after-chat';

/** What an IRC session needs from its connection. */
export interface SessionOutput {
  toClient(text: string): void;
  /** Opens an in-process connection to the chat for this client. */
  readonly openChat: OpenChat;
  /** Closes the client's connection once it has read the pending output. */
  end(timing: CloseTiming): void;
  /** Signals that the session has work again. */
  wake?(): void;
  /** Whether the client reads more slowly than lines arrive. */
  readonly isFull: boolean;
  /** Whether accounts without a password may be created here. */
  readonly temporaryAccounts: 'welcome' | 'refused';
}

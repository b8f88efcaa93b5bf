import type { LineStyle } from './format.ts';

/**
 * The output of `conclave chat`: an interactive terminal, or a script's standard output and standard error.
 */
export interface ChatOutput {
  /** A person must confirm what cannot be undone, because they may have mistyped. A script is never asked. */
  readonly mode: 'person' | 'script';
  /** Replies and messages. */
  print(text: string): void;
  /** Extra information, shown dimmed. */
  printHint(text: string): void;
  /** Reports why a line could not be run. */
  printError(text: string): void;
  /** Asks for a password without echo; null if the user cancels. */
  askPassword(prompt: string): Promise<string | null>;
  /** Asks for the code of a second factor; null if the user cancels. A script cannot be asked. */
  askCode?(prompt: string): Promise<string | null>;
  /**
   * Returns the style (colours and display names) for messages by these authors. Without this method,
   * messages are shown plain.
   */
  styleFor?(authors: readonly string[]): Promise<LineStyle>;
}

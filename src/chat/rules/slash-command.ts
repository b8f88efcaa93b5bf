/* How a command or query declares its slash commands, for the terminal client. */

/** A slash command, which is what a person types for a command in `conclave chat`. */
export interface SlashCommand<Action = TerminalAction> {
  /** Such as `/invite NAME`. Capitals are placeholders, and brackets mark optional parts. */
  readonly usage: string;
  /**
   * The line that is sent, such as `invite|ROOM|NAME`. The terminal client fills in the capitals
   * (`client/terminal/typed-line.ts`). For example, WITH is the open conversation, MESSAGE the chosen
   * message, MINE the user's last message, and CODE a random code.
   */
  readonly line: string;
  /** What the terminal client does with the line. Missing: it sends it, and shows the reply. */
  readonly action?: Action;
  readonly help: string;
  /** The page of `/help` that explains it. */
  readonly helpPage: HelpPage;
}

/**
 * What the terminal client does besides sending a line and showing the reply. `client/terminal/typed-chat.ts`
 * carries it out.
 */
export type TerminalAction =
  /** Prompt for a password without showing it. */
  | 'create'
  | 'login'
  /** Prompt for confirmation. */
  | 'delete'
  /** Switch to this person or room, and send the text, if there is one. */
  | 'switch'
  /** Send the line, and switch to the room. */
  | 'enter'
  /** Continue where the last page ended. */
  | 'history'
  /** Change the last message that was typed here. */
  | 'rewrite'
  /** Upload the file first. */
  | 'file';

/** The pages of `/help`. `talk` is the first page, with the basic commands. */
export const HELP_PAGES = ['talk', 'messages', 'rooms', 'people'] as const;
export type HelpPage = (typeof HELP_PAGES)[number];

/** A command's slash commands in `conclave chat`: one, several, or none. */
export type SlashCommands = SlashCommand | readonly SlashCommand[] | null;

export const slashCommandsOf = (commands: SlashCommands): readonly SlashCommand[] =>
  commands === null ? [] : [commands].flat();

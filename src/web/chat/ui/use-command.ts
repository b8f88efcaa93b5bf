import { useState } from 'preact/hooks';
import type { RequestLine } from '../../../client/request-lines.ts';
import type { ChatSession, Outcome } from '../session/chat-session.ts';

export interface CommandState {
  readonly isBusy: boolean;
  /** The last command's outcome, which stays until the next one's reply; null if there is none. */
  readonly outcome: Outcome | null;
  /** Why the last command was refused; empty if it was not. */
  readonly problem: string;
  readonly setProblem: (problem: string) => void;
  /** Sends a command, and resolves with whether it was carried out. */
  readonly run: (line: RequestLine) => Promise<boolean>;
  /** Like `run`, for an action that the caller has begun, such as a series of commands. */
  readonly track: (action: Promise<Outcome>) => Promise<Outcome>;
  /** Returns a handler for a form or a button, which does nothing while a command is waiting. */
  readonly unlessBusy: (action: () => Promise<unknown>) => (event?: Event) => void;
}

/** Tells a component whether its command is waiting for the reply, and why it was refused. */
export function useCommand(session: ChatSession): CommandState {
  const [isBusy, setIsBusy] = useState(false);
  const [outcome, setOutcome] = useState<Outcome | null>(null);

  const track: CommandState['track'] = async (action) => {
    setIsBusy(true);
    const result = await action;
    setIsBusy(false);
    setOutcome(result);
    return result;
  };

  return {
    isBusy,
    outcome,
    problem: outcome?.kind === 'refused' ? outcome.why : '',
    setProblem: (why) => setOutcome(why === '' ? null : { kind: 'refused', why }),
    run: async (line) => (await track(session.command(line))).kind === 'done',
    track,
    unlessBusy: (action) => (event) => {
      event?.preventDefault();
      if (!isBusy) void action();
    },
  };
}

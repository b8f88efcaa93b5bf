import { useState } from 'preact/hooks';
import type { RequestLine } from '../../../client/request-lines.ts';
import type { ChatSession, Outcome } from '../session/chat-session.ts';

export interface CommandState {
  readonly isBusy: boolean;
  /** Why the last command was refused; empty if it was not. It stays until the next command's reply. */
  readonly problem: string;
  readonly setProblem: (problem: string) => void;
  /** Sends a command, and resolves with whether it was carried out. */
  readonly run: (line: RequestLine) => Promise<boolean>;
  /** Like `run`, for an action that the caller has begun, such as a series of commands. */
  readonly track: (action: Promise<Outcome>) => Promise<Outcome>;
}

/** Tells a component whether its command is waiting for the reply, and why it was refused. */
export function useCommand(session: ChatSession): CommandState {
  const [isBusy, setIsBusy] = useState(false);
  const [problem, setProblem] = useState('');

  const track = async (action: Promise<Outcome>): Promise<Outcome> => {
    setIsBusy(true);
    const outcome = await action;
    setIsBusy(false);
    setProblem(outcome.kind === 'done' ? '' : outcome.why);
    return outcome;
  };
  const run = async (line: RequestLine): Promise<boolean> =>
    (await track(session.command(line))).kind === 'done';

  return { isBusy, problem, setProblem, run, track };
}

import { ChatMachine } from '../../src/chat/chat-machine.ts';
import type { ChatState } from '../../src/chat/state/chat-state.ts';
import type { ChatLimits } from '../../src/chat/state/records.ts';
import type { ChatResult } from '../../src/chat/state/result.ts';
import type { Rules } from '../../src/chat/versions.ts';
import { NEXT, NEXT_RULES } from '../support/next-rules.ts';
import { Chat, logout, n1 } from './harness.ts';

/** Connection number 0 stands for the node itself, which submits operator and maintenance commands. */
export const NODE = { node: n1, number: 0 };

/**
 * A chat with the state that its machine keeps private. Only read that. The rules default to those of the
 * next release.
 */
export function inspectedChat(limits: Partial<ChatLimits>, version = NEXT): { chat: Chat; state: ChatState } {
  // The machine passes its state to the rules, so one command without an effect reveals it.
  let state: ChatState | undefined;
  const revealingRules: Rules = (...input) => {
    [state] = input;
    return NEXT_RULES[0]!(...input);
  };
  const machine = new ChatMachine({ rules: NEXT_RULES.with(0, revealingRules) });
  const chat = new Chat(limits, { version: 1, machine });
  chat.do(NODE, logout);
  machine.behaviourChanged(version);

  return { chat, state: state! };
}

const SUCCESSES: ReadonlySet<ChatResult['kind']> = new Set([
  'acknowledged',
  'collected',
  'created',
  'deleted',
  'done',
  'hello',
  'logged-in',
  'logged-out',
  'noted',
  'ordered',
  'sent',
]);

export const isSuccess = (result: ChatResult | null): boolean =>
  result !== null && SUCCESSES.has(result.kind);

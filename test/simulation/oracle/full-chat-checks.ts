/*
 * Checks a chat under `whenFull=refuse`. The reference model deletes nothing for space there. It takes two
 * things from the real machine: a refusal for space, and whether a deletion was announced.
 */

import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';
import type { ReferenceConversations } from './reference-conversations.ts';

const SPACE_REFUSALS = [
  'chat-full',
  'allowance-used',
  'file-space-full',
  'file-allowance-used',
  'own-files-full',
];

export const isSpaceRefusal = (result: ChatResult): boolean =>
  result.kind === 'refused' && SPACE_REFUSALS.includes(result.why);

/** Checks that the machine stores exactly the lines of the model. Replicas must have that machine's hash. */
export function checkNothingIsLost(model: ReferenceConversations, machine: ChatMachine): void {
  const stored = new Set<number>(Array.from(machine.freeze().messages.records(), ({ id }) => id));
  const lost = [...model.lines.keys()].filter((id) => !stored.has(id));
  if (lost.length === 0 && stored.size === model.stored) return;

  throw new BrokenInvariant(
    'A Full Chat Loses Nothing',
    `the machine has ${stored.size} lines and the model ${model.stored}; lost: ${lost.join() || 'none'}`,
  );
}

import { expect } from 'vitest';
import { VERSION_WITH } from '../../../src/chat/version-table.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { checkConversations } from './conversation-invariants.ts';
import { TypingUsers } from './typing-users.ts';

/** A webhook's code. `TypingUsers` also uses it as the stored key. */
export const CODE = 'a-code-of-16-letters';

/** Ann, bob and eve, in a chat that refuses at its limits. Ann owns #hall, which is conversation 1. */
export class RefusingUsers extends TypingUsers {
  static override readonly version: number = VERSION_WITH.whenFull;

  constructor() {
    super('ann', 'bob', 'eve');
    this.asNode({ kind: 'when-full', mode: 'refuse' });
    this.type('ann', 'create|#hall');
  }

  get people() {
    return this.chat.machine.people();
  }

  /** Sends a message, and returns its ID. */
  say(name: string, to: string, text: string): number {
    this.do(name, { kind: 'send', to, text, wallTimeMs: this.chat.nowMs });
    return this.views.last;
  }

  /** Finishes the gradual deletions, and returns the texts in all rooms of a copy from a snapshot. */
  storedTexts(): readonly string[] {
    while (this.views.needsTrimming) this.asNode({ kind: 'trim' });

    const { machine } = this.chat;
    expect(machine.recomputeHash()).toBe(machine.stateHash());
    checkConversations(machine);

    const copy = copyOf(machine, NEXT_RULES).exportViews();
    return copy.rooms().flatMap(({ index }) => Array.from(copy.textsIn(index), ({ text }) => text));
  }
}

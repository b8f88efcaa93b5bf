/*
 * The rules that decide chat commands have numbered versions. `RULES` lists the released ones, up to
 * `NEWEST`. Tests can use `NEXT_RULES`, which goes up to `NEXT` and so includes an unreleased version.
 */

import { describe, expect, it } from 'vitest';
import { LOGGED_COMMANDS } from '../../src/chat/commands/index.ts';
import { NEWEST } from '../../src/chat/version-table.ts';
import { OPERATOR_COMMANDS } from '../../src/chat/operator/index.ts';
import { RULES } from '../../src/chat/versions.ts';
import { NEXT, NEXT_RULES } from '../support/next-rules.ts';
import { Chat, chatWithNextRules, send } from './harness.ts';
import { copyOf } from './snapshot/snapshot-helpers.ts';

describe('a default ChatMachine', () => {
  it('knows only the released versions of the rules', () => {
    expect(RULES).toHaveLength(NEWEST);
    expect(() => new Chat().machine.behaviourChanged(NEWEST + 1)).toThrowError(
      'start this node with a newer program',
    );
  });
});

describe('the rules of the next release', () => {
  it('include every command', () => {
    const tooNew = [...LOGGED_COMMANDS, ...Object.values(OPERATOR_COMMANDS)].filter(
      ({ sinceVersion }) => sinceVersion > NEXT,
    );
    expect(tooNew).toEqual([]);
  });

  it('restore the same state from their own snapshot', () => {
    const chat = chatWithNextRules();
    const ann = chat.createUser('ann');
    chat.do(ann, send('ann', 'hi'));
    const copy = copyOf(chat.machine, NEXT_RULES);
    expect(copy.stateHash()).toBe(chat.machine.stateHash());
    expect(copy.recomputeHash()).toBe(chat.machine.stateHash());
  });
});

/*
 * The rules that decide chat commands have numbered versions, which `RULES` lists. The cluster switches to
 * version n at an entry of its log, by calling `behaviourChanged(n)`.
 */

import { describe, expect, it } from 'vitest';
import { ChatMachine } from '../../src/chat/chat-machine.ts';
import { RULES, type Rules } from '../../src/chat/versions.ts';
import { Chat, send } from './harness.ts';
import { copyOf } from './snapshot/snapshot-helpers.ts';

/** A made-up next version of the rules, which refuses every message. */
const refuseAllMessages: Rules = (state, from, command) =>
  command.body.kind === 'send'
    ? { result: { kind: 'no-recipient', to: command.body.to }, changes: [] }
    : RULES.at(-1)!(state, from, command);

const rules = [...RULES, refuseAllMessages];
const NEXT = rules.length;
/** A chat that knows the made-up version, but has not switched to it. */
const chatKnowingNext = (): Chat =>
  new Chat({}, { version: RULES.length, machine: new ChatMachine({ rules }) });

describe('the version of the rules', () => {
  it('takes effect at the log position where it changes', () => {
    const chat = chatKnowingNext();
    const ann = chat.createUser('ann');
    expect(chat.do(ann, send('ann', 'x')).kind).toBe('sent');
    chat.machine.behaviourChanged(NEXT);
    expect(chat.do(ann, send('ann', 'x'))).toEqual({ kind: 'no-recipient', to: 'ann' });
  });

  it('is part of the state hash and of snapshots', () => {
    const [before, after] = [chatKnowingNext(), chatKnowingNext()];
    after.machine.behaviourChanged(NEXT);
    expect(after.machine.stateHash()).not.toBe(before.machine.stateHash());
    expect(after.machine.recomputeHash()).toBe(after.machine.stateHash());

    const ann = after.createUser('ann');
    const copy = after.withMachine(copyOf(after.machine, rules));
    expect(copy.machine.stateHash()).toBe(after.machine.stateHash());
    expect(copy.do(ann, send('ann', 'x')).kind).toBe('no-recipient');
  });

  it('never decreases, and knowing unused versions does not change the hash', () => {
    const [older, newer] = [new Chat(), chatKnowingNext()];
    expect(newer.machine.stateHash()).toBe(older.machine.stateHash());
    newer.machine.behaviourChanged(NEXT);
    const hash = newer.machine.stateHash();
    newer.machine.behaviourChanged(1);
    newer.machine.behaviourChanged(NEXT);
    expect(newer.machine.stateHash()).toBe(hash);
  });

  it('throws on a version that this release lacks, and changes nothing', () => {
    const chat = new Chat();
    expect(chat.machine.newestBehaviour).toBe(RULES.length);
    const hash = chat.machine.stateHash();
    expect(() => chat.machine.behaviourChanged(RULES.length + 1)).toThrowError(
      'start this node with a newer program',
    );
    expect(chat.machine.stateHash()).toBe(hash);
  });
});

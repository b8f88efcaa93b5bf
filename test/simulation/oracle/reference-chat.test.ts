/*
 * `ReferenceChat` is the simple model that the simulator compares the real chat state machine with. For a
 * command that it does not implement, it adopts the real machine's result but still deduplicates retries.
 *
 * A request has a number and a fingerprint of its content. `hello` opens a client's session, whose requests
 * start at `floor`.
 */

import { describe, expect, it } from 'vitest';
import type { ChatCommand, CommandBody } from '../../../src/chat/commands/index.ts';
import { clientKey, connectionNumber } from '../../../src/chat/ids.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { ReferenceChat } from './reference-chat.ts';
import { LIMITS } from '../../chat/harness.ts';

describe('ReferenceChat with a command that it does not model', () => {
  const unknownCommand = { kind: 'wave' } as unknown as CommandBody;
  const firstResult: ChatResult = { kind: 'refused', why: 'no-person', subject: 'ann', limit: 0 };
  const laterResult: ChatResult = { kind: 'noted' };

  /** Applies a command to the model, given the result that the real state machine returned for it. */
  const applyToModel = (
    chat: ReferenceChat,
    body: CommandBody,
    request: ChatCommand['request'],
    machineResult: ChatResult,
  ) => chat.apply('n1', { connection: connectionNumber(1), request, body }, 0, machineResult);

  it('returns the result of the real state machine', () => {
    expect(applyToModel(new ReferenceChat(LIMITS), unknownCommand, null, firstResult)).toEqual(firstResult);
  });

  it('returns the first result for a retry, and a conflict if the fingerprint differs', () => {
    const chat = new ReferenceChat(LIMITS);
    applyToModel(chat, { kind: 'hello', client: clientKey('c1'), floor: 1 }, null, { kind: 'hello' });

    const original = applyToModel(chat, unknownCommand, { number: 1, fingerprint: 'a' }, firstResult);
    expect(original).toEqual(firstResult);

    const retry = applyToModel(chat, unknownCommand, { number: 1, fingerprint: 'a' }, laterResult);
    expect(retry).toEqual(firstResult);

    const otherContent = applyToModel(chat, unknownCommand, { number: 1, fingerprint: 'b' }, laterResult);
    expect(otherContent).toEqual({ kind: 'conflict' });
  });
});

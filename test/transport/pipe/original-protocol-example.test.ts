/* Checks compatibility with the chat whose protocol Conclave extends. */

import { describe, expect, it } from 'vitest';
import { PipeHarness, type SimulatedConnection } from './pipe-harness.ts';

/**
 * The example session from the README of the chat that this protocol comes from. Its client sends no
 * newlines.
 */
describe('example session of the original protocol', () => {
  it('gets the same replies as from the original server', () => {
    const chat = new PipeHarness();
    const [wayne, mason] = [chat.n1.connect(), chat.n2.connect()];
    const enter = (person: SimulatedConnection, command: string): readonly string[] => {
      person.sendRaw(command);
      chat.advance(50);
      return person.read();
    };
    expect(enter(wayne, '1|wayne')).toEqual(['Success New Account Creation! Your new Account ID: wayne123']);
    expect(enter(mason, '1|mason')).toEqual(['Success New Account Creation! Your new Account ID: mason123']);
    expect(enter(wayne, '2|w.yne')).toEqual(['Account matched: wayne']);
    expect(enter(mason, '2|.ason')).toEqual(['Account matched: mason']);
    expect(enter(mason, '3|wayne|hello')).toEqual(['Sender mason sends a new message hello to wayne']);
    expect(wayne.read()).toEqual(['mason: hello']);
    expect(enter(mason, '5|mason123')).toEqual(['Your account has been deleted']);
    expect(enter(wayne, '4|wayne123')).toEqual(['No new messages']);
    expect(enter(wayne, '3|mason123|hello too!')).toEqual(["Receiver: mason123 doesn't exist"]);
    expect(enter(wayne, '5|wayne1234')).toEqual(['User Not Found!']);
    mason.endInput();
    wayne.endInput();
    expect([mason.isClosed, wayne.isClosed]).toEqual([true, true]);
  });
});

/*
 * Tries every way into an account without a password, which a trial has left on a node that now has a secret.
 */

import { describe, expect, it, vi } from 'vitest';
import type { PipeOptions } from '../../../../src/transport/pipe/pipe-context.ts';
import { SimulatedIrcClient } from '../../irc/simulated-irc-client.ts';
import { PipeHarness } from '../pipe-harness.ts';
import { ANN, GuardedChat, LOGIN_CODE, type Caller } from './guarded-chat.ts';

const APP_PASSWORD = 'Zk3-random-enough-71x';

/** ben has no password, and is logged in on a device. Then the nodes gain a secret. */
function formerTrial(openAccounts: PipeOptions['openAccounts'] = 'nowhere'): readonly [GuardedChat, Caller] {
  const chat = new GuardedChat();
  const ben = chat.caller().must('1|ben', `app|bot|${APP_PASSWORD}`);
  for (const { service } of chat.base.harness.nodes)
    Object.assign(service.context.options, { isStrict: true, openAccounts });
  return [chat, ben];
}

const LINES = ['0|ben123', '0|ben123|anything', '4|ben123', '5|ben123'];

describe('an account without a password, on a node with a secret', () => {
  it.each(['device', 'program', 'nc'] as const)('is refused to a visitor and a member on a %s', (kind) => {
    const [chat] = formerTrial();
    for (const line of [...LINES, `otp|123456|0|ben123|${APP_PASSWORD}`]) {
      expect(chat.caller(kind).ask(line), line).toBe('account-closed');
      expect(chat.caller(kind).must(ANN).ask(line), line).toBe('account-closed');
    }
  });

  it.each([[[]], [['PASS anything']]])('is refused on IRC after %j', (first) => {
    const [chat] = formerTrial();
    const client = new SimulatedIrcClient(chat.base.harness);
    client.temporaryAccounts = 'refused';
    for (const line of [...first, 'NICK ben', 'USER ben 0 * :ben', 'NS IDENTIFY ben anything']) {
      client.send(line);
      for (let turns = 0; turns < 20; turns += 1) client.turn();
    }

    expect(client.received).toContain('this account has no password');
    expect(client.session.person).toBeNull();
  });

  it.each(LINES)('accepts %s with openAccounts=everywhere', (line) => {
    expect(formerTrial('everywhere')[0].attempt(line)).toBe('ok');
  });

  it('is not listed to a visitor, who may have come through a tunnel', () => {
    const [chat] = formerTrial();
    expect(chat.caller('nc').ask('2')).not.toBe('ok');
    expect(formerTrial('everywhere')[0].caller('nc').ask('2')).toBe('ok');
  });

  it('keeps its logins, login codes and app passwords', () => {
    const [chat, ben] = formerTrial();
    ben.must('4|ben123', `pass|${LOGIN_CODE}`);
    expect(chat.attempt(`enter|ben123|${LOGIN_CODE}`)).toBe('ok');
    expect(chat.attempt(`0|ben123|${APP_PASSWORD}`)).toBe('ok');
    expect(ben.ask('5|ben123')).toBe('ok');
  });

  it('opens again once its user has set a password', () => {
    const [chat, ben] = formerTrial();
    ben.must('password||plum-harbour-7');
    expect(chat.attempt('0|ben123|plum-harbour-7')).toBe('ok');
  });

  describe('with an emailed password link', () => {
    async function withLink(): Promise<readonly [GuardedChat, string]> {
      const [chat] = formerTrial();
      chat.operate({ kind: 'address', name: 'ben', mail: 'ben@example.com' });
      return [chat, await chat.emailedTicket(undefined, 'ben@example.com')];
    }

    it('opens only by choosing a password', async () => {
      const [chat, ticket] = await withLink();
      expect(chat.attempt(`0|ben123|${ticket}`)).toBe('choose-password');
      expect(chat.attempt(`4|ben123`)).toBe('account-closed');

      expect(chat.attempt(`0|ben123|${ticket}|plum-harbour-7`)).toBe('ok');
      expect(chat.attempt('0|ben123|plum-harbour-7')).toBe('ok');
    });

    it("stays closed to another account's ticket", async () => {
      const [chat] = formerTrial();
      expect(chat.attempt(`0|ben123|${await chat.emailedTicket()}|plum-harbour-7`)).toBe('account-closed');
    });

    it('stays closed on IRC, which has no password reset', async () => {
      const [chat, ticket] = await withLink();
      const client = new SimulatedIrcClient(chat.base.harness);
      client.temporaryAccounts = 'refused';
      for (const line of [`PASS ${ticket}`, 'NICK ben', 'USER ben 0 * :ben']) {
        client.send(line);
        for (let turns = 0; turns < 20; turns += 1) client.turn();
      }

      expect(client.received).toContain('this account has no password');
      expect(client.session.person).toBeNull();
    });

    it.each([0, 1, 2])('stays closed if the ticket expires after %i checks', async (checks) => {
      const [chat, ticket] = await withLink();
      const payload = chat.base.accountMail.verifyResetTicket(ticket);
      const verify = vi.spyOn(chat.base.accountMail, 'verifyResetTicket');
      verify.mockImplementation(() => (verify.mock.calls.length <= checks ? payload : null));

      expect(chat.attempt(`0|ben123|${ticket}|plum-harbour-7`)).toBe('account-closed');
    });
  });

  it('is refused although the node had not applied its creation when the request arrived', () => {
    const harness = new PipeHarness();
    Object.assign(harness.n2.service.context.options, { isStrict: true, openAccounts: 'nowhere' });
    const [owner, stranger] = [harness.n1.connect(), harness.n2.connect()];

    owner.sendRaw('1|ben\n');
    stranger.sendRaw('0|ben123\n');
    harness.settle();
    expect(stranger.read()).toEqual([expect.stringContaining('this account has no password')]);
  });

  it('leaves the reply for an unknown account as it is', () => {
    const [chat] = formerTrial();
    for (const line of ['0|eve123', '4|eve123', '5|eve123']) expect(chat.attempt(line)).toBe('not-found');
  });
});

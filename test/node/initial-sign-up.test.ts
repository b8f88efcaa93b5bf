/* The chat is real, and the log is a stub. Each `InitialSignUp` stands for another leader of that chat. */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import type { OperatorCommand } from '../../src/chat/operator/index.ts';
import { MAX_AUDIT_ENTRIES } from '../../src/chat/state/people.ts';
import { InitialSignUp } from '../../src/node/initial-sign-up.ts';
import { Chat, chatWithNextRules, n1 } from '../chat/harness.ts';

const KEY = 'a'.repeat(32);

const operate = (chat: Chat, command: OperatorCommand, operator = 'root') =>
  chat.do({ node: n1, number: 0 }, { kind: 'operate', operator, command });

const useInvitation = (chat: Chat, name: string): string =>
  chat.do(chat.connect(), { kind: 'register', invitation: KEY, name, passwordHash: null }).kind;

/** Runs a leader for a while. After `commits` commands, its next one waits for `deliverLate`. */
async function lead(chat: Chat, { commits = Infinity, isBeingCreated = false } = {}) {
  let commitsLeft = commits;
  let deliverLate = (): void => undefined;
  const signUp = new InitialSignUp({
    config: { signUp: 'invited', firstInvitationHash: KEY },
    machine: chat.machine,
    operate(operator, command, done) {
      const commit = (): void => done('done', operate(chat, command, operator));
      if (commitsLeft-- > 0) commit();
      else deliverLate = commit;
    },
    isLeader: () => true,
    isBeingCreated: () => isBeingCreated,
    catchUp: () => Promise.resolve(true),
  });

  for (const nowMs of [0, 1_000, 2_000, 3_000]) {
    signUp.poll(nowMs);
    await nextTurn();
  }
  return { isPending: signUp.isPending, warnings: signUp.warnings, deliverLate };
}

const summaryOf = ({ machine }: Chat): string =>
  `${machine.people().registration}, ${machine.people().invitations.length} valid`;

describe.each([
  ['newest', () => new Chat()],
  ['next', chatWithNextRules],
])('InitialSignUp under the %s rules', (_, newChat) => {
  it.each([0, 1])(
    'is pending until the next leader finishes, if one dies after %i steps',
    async (commits) => {
      const chat = newChat();
      expect((await lead(chat, { commits })).isPending).toBe(true);
      expect((await lead(chat)).isPending).toBe(false);
      expect(summaryOf(chat)).toBe('invited, 1 valid');
    },
  );

  it('finishes if the invitation was used between the steps', async () => {
    const chat = newChat();
    await lead(chat, { commits: 1 });
    expect(useInvitation(chat, 'ann')).toBe('created');
    await lead(chat);
    expect(summaryOf(chat)).toBe('invited, 0 valid');
  });

  it.each([
    [false, 'open, 0 valid'],
    [true, 'invited, 1 valid'],
  ])('changes a chat with accounts only during its creation (%s)', async (isBeingCreated, summary) => {
    const chat = newChat();
    chat.createUser('ann');
    expect((await lead(chat, { isBeingCreated })).isPending).toBe(false);
    expect(summaryOf(chat)).toBe(summary);
  });

  it('warns that an existing chat stays open, until an operator chooses', async () => {
    const chat = newChat();
    expect((await lead(chat, { commits: 0 })).warnings).toEqual([]);

    chat.createUser('ann');
    expect((await lead(chat)).warnings.join()).toContain('conclave users registration invited');

    operate(chat, { kind: 'registration', registration: 'open' });
    expect((await lead(chat)).warnings).toEqual([]);
  });

  it.each([1, MAX_AUDIT_ENTRIES])(
    "keeps an operator's choices after %i more audit entries",
    async (count) => {
      const chat = newChat();
      await lead(chat);
      operate(chat, { kind: 'revoke', invitation: 1 });
      for (let made = 0; made < count; made += 1)
        operate(chat, { kind: 'registration', registration: 'open' });

      expect((await lead(chat, { isBeingCreated: true })).isPending).toBe(false);
      expect(summaryOf(chat)).toBe('open, 0 valid');
    },
  );

  it.each([0, 1])('undoes step %i of a deposed leader if it arrives late', async (commits) => {
    const chat = newChat();
    const { deliverLate } = await lead(chat, { commits });
    await lead(chat);
    useInvitation(chat, 'ann');
    operate(chat, { kind: 'registration', registration: 'closed' });

    deliverLate();
    await lead(chat);
    expect(summaryOf(chat)).toBe('closed, 0 valid');
  });
});

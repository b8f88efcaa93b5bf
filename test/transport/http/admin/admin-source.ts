import { ChatMachine } from '../../../../src/chat/chat-machine.ts';
import type { AdminSource } from '../../../../src/transport/http/admin/admin-answers.ts';

const REFUSING: Partial<AdminSource> = {
  administer: (_wish, done) => done({ kind: 'refused', why: 'Not here.' }),
  conversationLimits: () => null,
  fileLimits: () => null,
  chatLimits: () => null,
  openBackup: async () => 'Nothing to save.',
  people: { views: () => null, conversations: () => null, operate: (_by, _order, done) => done('refused') },
  imports: {
    whole: () => new ChatMachine().whole(),
    isCurrentWithin: async () => true,
    importBatch: (_command, done) => done('refused'),
    ticket: () => null,
    page: () => null,
  },
  httpAddressOf: () => null,
  note: () => undefined,
  settings: () => ({}),
};

/** A node that refuses whatever operators ask, with what a test wants to be different. What only one route needs, its tests give. */
export const adminSourceWith = (changes: Partial<AdminSource> = {}): AdminSource =>
  ({ ...REFUSING, ...changes }) as AdminSource;

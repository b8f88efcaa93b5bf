import { ChatMachine } from '../../../../src/chat/chat-machine.ts';
import type { AdminSource } from '../../../../src/transport/http/admin/admin-source.ts';

const REFUSING: Partial<AdminSource> = {
  administer: (_request, done) => done({ kind: 'refused', why: 'Not here.' }),
  conversationLimits: () => null,
  fileLimits: () => null,
  chatLimits: () => null,
  usage: () => ({ limits: [], senders: [], floodingBots: {} }),
  whenFull: () => null,
  openBackup: async () => 'Nothing to save.',
  recordBackup: () => undefined,
  checkRestart: async () => null,
  recording: () => null,
  checkExternalServices: async () => [],
  people: {
    views: () => null,
    conversations: () => null,
    wallTimeMs: Date.now,
    operate: (_operator, _command, done) => done('refused'),
  },
  imports: {
    exportViews: () => new ChatMachine().exportViews(),
    isCurrentWithin: async () => true,
    importBatch: (_command, done) => done('refused'),
    uploadTicket: () => null,
    page: () => null,
  },
  isCurrentWithin: async () => true,
  httpAddressOf: () => null,
  logRequest: () => undefined,
  logWarning: () => undefined,
  settings: () => ({}),
};

/**
 * A stub `AdminSource` that refuses every request, with the given overrides. Members that only one route
 * needs are left out, and its tests supply them.
 */
export const adminSourceWith = (changes: Partial<AdminSource> = {}): AdminSource =>
  ({ ...REFUSING, ...changes }) as AdminSource;

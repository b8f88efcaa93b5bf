import type { AdminSource } from '../../../../src/transport/http/admin/admin-source.ts';
import { Chat } from '../../../chat/harness.ts';

/** A chat without accounts, which no test changes. */
export const EMPTY_CHAT = new Chat().machine;

const REFUSING: Partial<AdminSource> = {
  administer: (_request, done) => done({ kind: 'refused', why: 'Not here.' }),
  conversationLimits: () => EMPTY_CHAT.conversations().limits,
  fileLimits: () => EMPTY_CHAT.files().limits,
  chatLimits: () => EMPTY_CHAT.limits,
  limitConversations: (_limits, done) => done('refused'),
  limitChat: (_changes, done) => done('refused'),
  lowestLimit: () => 0,
  checkMemory: async () => null,
  deletionsByLimit: () => [],
  usage: () => ({ limits: [], senders: [], floodingBots: {} }),
  whenFull: () => 'delete-oldest',
  openBackup: async () => 'Nothing to save.',
  recordBackup: () => undefined,
  checkRestart: async () => null,
  recording: () => null,
  checkExternalServices: async () => [],
  people: {
    views: () => EMPTY_CHAT.people(),
    conversations: () => EMPTY_CHAT.conversations(),
    wallTimeMs: Date.now,
    operate: (_operator, _command, done) => done('refused'),
  },
  imports: {
    exportViews: () => EMPTY_CHAT.exportViews(),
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
  sharedSettings: () => ({ stored: {}, nodes: [] }),
};

/**
 * A stub `AdminSource` that refuses every request, with the given overrides. Members that only one route
 * needs are left out, and its tests supply them.
 */
export const adminSourceWith = (changes: Partial<AdminSource> = {}): AdminSource =>
  ({ ...REFUSING, ...changes }) as AdminSource;

import { accountIndex, conversationIndex } from '../../../src/chat/ids.ts';
import { NO_NAMES } from '../../../src/chat/text/slack/dialects.ts';
import type { HookView } from '../../../src/chat/views/hook-view.ts';

/** A webhook with one room. */
export const STUB_HOOK: HookView = {
  bot: { index: accountIndex(7), name: 'build-bot' },
  creator: null,
  ban: null,
  posts: {
    admits: () => true,
    findPending: () => undefined,
    hasFile: () => false,
    findEditable: () => undefined,
    *lastRefusalNotice() {
      yield;
      return 0;
    },
  },
  firstRoom: conversationIndex(3),
  hasFirstRoom: true,
  ownRooms: () => [],
  findRoom: () => undefined,
  names: () => NO_NAMES,
  findMessage: () => undefined,
};

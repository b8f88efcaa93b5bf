/**
 * The test files that a plain `npm test` leaves out. The deep run includes them, and so does any run with
 * arguments.
 */
export const SLOW_FILES: readonly string[] = [
  // These repeat, with real processes, what the tests of chat, cli, client and transport check in one
  // process.
  ...[
    'abuse-limits',
    'administration-commands',
    'backup',
    'backup-files',
    'config-typos',
    'damaged-log',
    'delete-messages',
    'file-uploads',
    'impostor-node',
    'limits',
    'lost-data-folder',
    'membership-changes',
    'monitoring',
    'no-majority',
    'people-command',
    'replay',
    'tls',
    'token-apis',
    'upload-tickets',
    'webhooks-and-push',
  ].map((name) => `test/end-to-end/${name}.test.ts`),
  // These build packages, or run whole programs against the libraries.
  'test/package/bot-examples.ci.test.ts',
  'test/package/examples.ci.test.ts',
  'test/package/npm-package.ci.test.ts',
  'test/releases/older-programs.ci.test.ts',
  // These run more simulated clusters. random-runs.test.ts, regressions.ci.test.ts and replay.test.ts stay.
  'test/simulation/scenarios.ci.test.ts',
  'test/cli/replay/faulty-nodes.ci.test.ts',
  // Each starts another browser and cluster. chat-page.ci.test.ts stays, and covers a failover in the browser.
  ...[
    'cluster/cluster-page',
    'files',
    'groups-and-rooms',
    'message-text',
    'slash-commands',
    'webhooks-and-push',
  ].map((name) => `test/web/${name}.test.ts`),
  // This repeats the chat's commands in chats that take long to build.
  'test/chat/caches/real-heap.ci.test.ts',
];

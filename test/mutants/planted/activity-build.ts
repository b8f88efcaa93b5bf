import { plantedByUs, type Mutant } from '../mutant.ts';

const BUILDER = {
  file: 'src/node/history/activity-builder.ts',
  heldBy: 'test/node/history/activity-builder.ci.test.ts',
};
const RESTART_TESTS = 'test/cli/setup/restart.test.ts';
const PAGE_TESTS = 'test/web/chat/session/index-queries.test.ts';

const bugs: readonly Omit<Mutant, 'origin'>[] = [
  {
    name: 'activity-build-ignores-load',
    breaks: "Activity's index is built under a full load of messages, and lowers their rate.",
    ...BUILDER,
    find: ' && nowMs >= this.#busyUntilMs;',
    replace: ';',
  },
  {
    name: 'activity-build-ignores-demand',
    breaks: 'A page on a busy node never gets its Activity.',
    ...BUILDER,
    find: '!hasSpareTime && nowMs >= this.#demandedUntilMs',
    replace: '!hasSpareTime',
  },
  {
    name: 'activity-build-while-catching-up',
    breaks: "Activity's index is built while the node replays its log.",
    ...BUILDER,
    find: 'this.#sample !== null || this.#parts.hasCaughtUp()',
    replace: 'true',
  },
  {
    name: 'activity-build-blocks-on-disk',
    breaks: 'The build continues before its reads are done, and so blocks on the history file.',
    ...BUILDER,
    find: 'step.value?.isDone === false',
    replace: 'step.value?.isDone === false && count < 0',
  },
  {
    name: 'activity-build-in-one-turn',
    breaks: 'A turn of the build has no limit of steps.',
    ...BUILDER,
    find: 'count < STEPS_PER_TURN && ',
    replace: '',
  },
  {
    name: 'activity-build-of-replaced-state',
    breaks: 'The build continues on a state that a snapshot has replaced.',
    ...BUILDER,
    find: 'views() !== build.views',
    replace: 'views() === null',
  },
  {
    name: 'activity-nowait-waits',
    breaks: "A page's messages wait behind the build of Activity's index.",
    file: 'src/chat/views/conversation-views.ts',
    find: '    return isReady;',
    replace: '    return true;',
    heldBy: 'test/transport/pipe/activity-nowait.test.ts',
  },
  {
    name: 'page-takes-indexing-for-empty',
    breaks: 'The page shows an empty Activity if its node has not built the index yet.',
    file: 'src/web/chat/session/index-queries.ts',
    find: 'if (!isIndexing(reply)) return reply;',
    replace: 'return reply;',
    heldBy: PAGE_TESTS,
  },
  {
    name: 'page-keeps-rough-mention-counts',
    breaks: 'The page keeps the counts of mentions that it got before the index was built.',
    file: 'src/web/chat/session/list-loader.ts',
    find: 'this.#hasRoughCounts = isIndexing(chats);',
    replace: 'this.#hasRoughCounts = false;',
    heldBy: PAGE_TESTS,
  },
  {
    name: 'restart-ignores-activity-index',
    breaks: 'The next node restarts before the previous one has built its index.',
    file: 'src/cli/setup/index-wait.ts',
    find: 'if (awaited.length === 0) return null;',
    replace: 'return null;',
    heldBy: RESTART_TESTS,
  },
  {
    name: 'restart-waits-forever-for-index',
    breaks: 'A node that never finishes its index prevents all restarts.',
    file: 'src/cli/setup/index-wait.ts',
    find: 'if (nowMs - sinceMs < this.#maxMs) ',
    replace: '',
    heldBy: RESTART_TESTS,
  },
];

/** Planted bugs in the background build of Activity's index, and in what waits for it. */
export const activityBuildBugs: readonly Mutant[] = bugs.map((bug) => ({ ...bug, origin: plantedByUs }));

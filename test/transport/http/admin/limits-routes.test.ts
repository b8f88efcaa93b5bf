/*
 * `/limits` shows and changes three groups of limits: for conversations, for files, and for the whole chat.
 * The file limits apply to one file (`file`), all files (`inAll`) and one sender's files (`ofSender`).
 */

import { describe, expect, it } from 'vitest';
import {
  DEFAULT_CONVERSATION_LIMITS,
  type ConversationLimits,
} from '../../../../src/chat/state/conversation.ts';
import { buildHttpApp } from '../../../../src/transport/http/http-server.ts';
import type { StatusSource } from '../../../../src/status/node-status.ts';
import type { AdminSource } from '../../../../src/transport/http/admin/admin-source.ts';
import { shownChatLimits } from '../../../../src/chat/commands/administration/limits.ts';
import { refused } from '../../../../src/chat/state/result.ts';
import { LIMITS } from '../../../chat/harness.ts';
import { sendAllAsOperator } from './as-operator.ts';
import { EMPTY_CHAT, adminSourceWith } from './stub-admin-source.ts';

sendAllAsOperator();

/**
 * Builds the HTTP app of a node that accepts every change of limits. `overrides` replaces parts of the admin
 * source.
 */
function buildApp(limits: ConversationLimits, overrides: Partial<AdminSource> = {}) {
  let current = limits;
  let files = { file: 25 * 2 ** 20, inAll: 2 ** 30, ofSender: 2 ** 30 };
  const admin = adminSourceWith({
    conversationLimits: () => current,
    limitConversations: (requested, done) => {
      current = requested;
      done('done');
    },
    fileLimits: () => files,
    limitFiles: (requested, done) => {
      files = requested;
      done('done');
    },
    // The audit log accepts every entry.
    people: {
      ...adminSourceWith().people,
      operate: (_operator, _command, done) => done('done', { kind: 'ordered', subject: '', count: 0 }),
    },
    ...overrides,
  });
  const address = { host: '127.0.0.1', port: 0 };
  return buildHttpApp({ address, source: {} as StatusSource, admin });
}

/** Posts changes to `/limits`, and returns the status code and the message. */
const postLimits = async (app: ReturnType<typeof buildApp>, payload: object) => {
  const reply = await app.inject({ method: 'POST', url: '/limits', payload, headers: { host: 'localhost' } });
  return [reply.statusCode, reply.json().message];
};

it('/limits shows and changes conversation limits by name, and rejects invalid ones', async () => {
  const app = buildApp(DEFAULT_CONVERSATION_LIMITS);
  expect(await postLimits(app, { historyDays: 30 })).toEqual([200, 'Set historyDays to 30.']);
  const shown = await app.inject({ url: '/limits', headers: { host: 'localhost' } });
  expect(shown.json()).toEqual({
    ...DEFAULT_CONVERSATION_LIMITS,
    historyDays: 30,
    fileMB: 25,
    filesMB: 1_024,
    filesOfSenderMB: 1_024,
    ...shownChatLimits(LIMITS),
    whenFull: 'delete-oldest',
  });
  expect(await postLimits(app, { historyDays: 0 })).toEqual([400, expect.stringContaining('historyDays')]);
  expect(await postLimits(app, { days: 30 })).toEqual([400, expect.stringContaining('days')]);
});

it('/limits shows and changes file limits in megabytes', async () => {
  const app = buildApp(DEFAULT_CONVERSATION_LIMITS);
  expect(await postLimits(app, { fileMB: 50, historyDays: 30 })).toEqual([
    200,
    'Set historyDays to 30, fileMB to 50.',
  ]);
  const shown = await app.inject({ url: '/limits', headers: { host: 'localhost' } });
  expect(shown.json()).toMatchObject({ fileMB: 50, filesMB: 1_024, historyDays: 30 });
});

describe('/limits for chat-wide limits', () => {
  const MEGABYTE = 2 ** 20;
  const chatLimits = () => ({ ...LIMITS, stateBytes: 700.5 * MEGABYTE });

  it('changes them, but changes nothing if a node lacks the memory', async () => {
    // The memory limit starts at 700 MB, and the fake nodes can hold up to 900 MB.
    const checkedMegabytes: number[] = [];
    const requested: unknown[] = [];
    const app = buildApp(DEFAULT_CONVERSATION_LIMITS, {
      chatLimits,
      limitChat: (changes, done) => {
        requested.push(changes);
        done('done', { kind: 'noted' });
      },
      checkMemory: (bytes) => {
        checkedMegabytes.push(bytes / MEGABYTE);
        return Promise.resolve(bytes > 900 * MEGABYTE ? { kind: 'refusal', text: 'n3 is too small' } : null);
      },
    });

    // `storedMessages` and `accounts` come from the tests' default `LIMITS`.
    const shown = await app.inject({ url: '/limits', headers: { host: 'localhost' } });
    expect(shown.json()).toMatchObject({ memoryMB: 700, storedMessages: 1_000, accounts: 100 });

    expect(await postLimits(app, { memoryMB: 1_000, historyDays: 3 })).toEqual([
      409,
      'Nothing was done: n3 is too small.',
    ]);
    expect(await postLimits(app, { memoryMB: 800, accounts: 7 })).toEqual([
      200,
      'Set memoryMB to 800, accounts to 7.',
    ]);
    expect((await postLimits(app, { memoryMB: 600 }))[0]).toBe(200);

    // Only the two accepted changes reached the chat. In them, null leaves a limit unchanged.
    expect(checkedMegabytes).toEqual([1_000, 800, 600]);
    expect(requested).toEqual([
      { memoryMB: 800, storedMessages: null, accounts: 7, mailboxMessages: null },
      { memoryMB: 600, storedMessages: null, accounts: null, mailboxMessages: null },
    ]);
  });

  it.each([
    ['warning', 800, 'Set memoryMB to 800. Warning: n3 is small.'],
    ['warning', 600, 'Set memoryMB to 600. Warning: n3 is small.'],
    ['refusal', 600, 'Set memoryMB to 600.'],
  ] as const)('after a %s about a heap, changes memoryMB from 700 to %i', async (kind, memoryMB, message) => {
    const app = buildApp(DEFAULT_CONVERSATION_LIMITS, {
      chatLimits,
      limitChat: (_changes, done) => done('done'),
      checkMemory: async () => ({ kind, text: 'n3 is small' }),
    });
    expect(await postLimits(app, { memoryMB })).toEqual([200, message]);
  });

  it.each([{ dryRun: true }, { whenFull: 'refuse' }])(
    'refuses a limit in use at once with %j',
    async (rest) => {
      const app = buildApp(DEFAULT_CONVERSATION_LIMITS, {
        chatLimits,
        lowestLimit: () => 12,
        whenFull: () => 'delete-oldest',
      });
      expect(await postLimits(app, { accounts: 7, ...rest })).toEqual([
        409,
        expect.stringContaining('less than 12'),
      ]);
    },
  );

  it('refuses the whole request if one limit is below current use', async () => {
    const app = buildApp(DEFAULT_CONVERSATION_LIMITS, {
      chatLimits,
      limitChat: (_changes, done) => done('done', refused('limit-in-use', 'accounts', 12)),
      limitConversations: () => expect.unreachable(),
    });
    expect(await postLimits(app, { accounts: 7, historyDays: 3 })).toEqual([
      409,
      'Nothing was done: accounts cannot be less than 12, which is in use.',
    ]);
  });
});

it('a dry run counts the deletions of each limit, yields to other work, and changes nothing', async () => {
  // The stub reports 2 deletions in each of 20,000 conversations. Its `setImmediate` callback can run before
  // the end only if the route yields to the event loop.
  let hasYielded = false;
  const app = buildApp(DEFAULT_CONVERSATION_LIMITS, {
    *deletionsByLimit(name) {
      if (name !== 'historyLines') return;
      let hasRun = false;
      setImmediate(() => (hasRun = true));
      for (let conversation = 0; conversation < 20_000; conversation++) yield 2;
      hasYielded = hasRun;
    },
  });

  const headers = { host: 'localhost' };
  const payload = { historyLines: 5, rooms: 5, dryRun: true };
  const reply = await app.inject({ method: 'POST', url: '/limits', payload, headers });
  expect(reply.json()).toMatchObject({ code: 'done', deletes: { historyLines: 40_000, rooms: 0 } });
  expect(hasYielded).toBe(true);
  expect((await app.inject({ url: '/limits', headers })).json()).toMatchObject(DEFAULT_CONVERSATION_LIMITS);
});

describe('/limits for whenFull', () => {
  it.each([
    ['refuse', ['refuse', 'files']],
    ['delete-oldest', ['files', 'delete-oldest']],
  ])(
    'with %s, changes other limits while the chat refuses, and prints historyDays',
    async (whenFull, order) => {
      const steps: string[] = [];
      const app = buildApp(DEFAULT_CONVERSATION_LIMITS, {
        whenFull: () => 'delete-oldest',
        setWhenFull(mode, done) {
          steps.push(mode);
          done('done');
        },
        limitFiles(_limits, done) {
          steps.push('files');
          done('done');
        },
      });
      expect(await postLimits(app, { whenFull, filesMB: 5 })).toEqual([
        200,
        expect.stringContaining('(historyDays=365)'),
      ]);
      expect(steps).toEqual(order);
    },
  );
});

describe('/limits and the audit log', () => {
  it.each([
    ['a refused entry', 'done', 'refused', 200, 'has no entry'],
    ['an unconfirmed entry', 'done', 'in-doubt', 200, 'may have no entry'],
    ['an exception in the entry', 'done', 'threw', 200, 'has no entry'],
    ['a change that fails midway', 'refused', 'done', 409, 'has no entry'],
    ['an unconfirmed change', 'in-doubt', 'done', 504, 'has no entry'],
  ] as const)('reports and logs %s', async (_, secondChange, entry, status, words) => {
    const logged: string[] = [];
    const app = buildApp(DEFAULT_CONVERSATION_LIMITS, {
      limitFiles: (_limits, done) => done(secondChange),
      people: {
        views: () => EMPTY_CHAT.people(),
        conversations: () => EMPTY_CHAT.conversations(),
        wallTimeMs: Date.now,
        operate: (_operator, _command, done) => done(entry),
      },
      logWarning: (_operator, warning) => logged.push(warning),
    });

    const warning = expect.stringContaining(`the audit log ${words}`);
    expect(await postLimits(app, { historyDays: 30, fileMB: 5 })).toEqual([status, warning]);
    expect(logged).toEqual([warning]);
  });
});

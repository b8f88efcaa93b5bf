import { describe, expect, it } from 'vitest';
import {
  DEFAULT_CONVERSATION_LIMITS,
  type ConversationLimits,
} from '../../../../src/chat/state/conversation.ts';
import { buildHttpApp } from '../../../../src/transport/http/http-server.ts';
import type { StatusSource } from '../../../../src/status/node-status.ts';
import type { AdminSource } from '../../../../src/transport/http/admin/admin-answers.ts';
import { refused } from '../../../../src/chat/state/result.ts';
import { LIMITS } from '../../../chat/harness.ts';
import { adminSourceWith } from './admin-source.ts';

/** A node whose cluster takes every change; null: it goes by rules that know no conversations. `more`: what else it can do. */
function server(limits: ConversationLimits | null, more: Partial<AdminSource> = {}) {
  let current = limits;
  let files = { file: 25 * 2 ** 20, inAll: 2 ** 30, ofSender: 2 ** 30 };
  const admin = adminSourceWith({
    conversationLimits: () => current,
    limitConversations: (wanted, done) => {
      current = wanted;
      done('done');
    },
    fileLimits: () => (current === null ? null : files),
    limitFiles: (wanted, done) => {
      files = wanted;
      done('done');
    },
    ...more,
  });
  const address = { host: '127.0.0.1', port: 0 };
  return buildHttpApp({ address, source: {} as StatusSource, admin });
}

const ask = async (app: ReturnType<typeof server>, payload: object) => {
  const reply = await app.inject({ method: 'POST', url: '/limits', payload, headers: { host: 'localhost' } });
  return [reply.statusCode, reply.json().message];
};

it('limits of conversations are shown and changed, each by its name', async () => {
  const app = server(DEFAULT_CONVERSATION_LIMITS);
  expect(await ask(app, { historyDays: 30 })).toEqual([200, 'Set historyDays to 30.']);
  const shown = await app.inject({ url: '/limits', headers: { host: 'localhost' } });
  expect(shown.json()).toEqual({
    ...DEFAULT_CONVERSATION_LIMITS,
    historyDays: 30,
    fileMB: 25,
    filesMB: 1_024,
    filesOfSenderMB: 1_024,
  });
  expect(await ask(app, { historyDays: 0 })).toEqual([400, expect.stringContaining('historyDays')]);
  expect(await ask(app, { days: 30 })).toEqual([400, expect.stringContaining('days')]);
});

it('there are none to change before the cluster is upgraded', async () => {
  expect(await ask(server(null), { historyDays: 30 })).toEqual([
    409,
    expect.stringContaining('conclave upgrade'),
  ]);
});

it('limits of files are among them, in megabytes', async () => {
  const app = server(DEFAULT_CONVERSATION_LIMITS);
  expect(await ask(app, { fileMB: 50, historyDays: 30 })).toEqual([
    200,
    'Set historyDays to 30, fileMB to 50.',
  ]);
  const shown = await app.inject({ url: '/limits', headers: { host: 'localhost' } });
  expect(shown.json()).toMatchObject({ fileMB: 50, filesMB: 1_024, historyDays: 30 });
});

describe('limits of the whole chat', () => {
  const MEGABYTE = 2 ** 20;
  const chatLimits = () => ({ ...LIMITS, stateBytes: 700.5 * MEGABYTE });

  it('are among them, and what the nodes cannot hold is refused before anything is changed', async () => {
    const asked: number[] = [];
    const wanted: unknown[] = [];
    const app = server(DEFAULT_CONVERSATION_LIMITS, {
      chatLimits,
      limitChat: (changes, done) => {
        wanted.push(changes);
        done('done', { kind: 'noted' });
      },
      checkMemory: (bytes) => {
        asked.push(bytes / MEGABYTE);
        return Promise.resolve(bytes > 900 * MEGABYTE ? 'n3 is too small' : null);
      },
    });
    const shown = await app.inject({ url: '/limits', headers: { host: 'localhost' } });
    expect(shown.json()).toMatchObject({ memoryMB: 700, storedMessages: 1_000, accounts: 100 });
    expect(await ask(app, { memoryMB: 1_000, historyDays: 3 })).toEqual([
      409,
      'Nothing was done: n3 is too small.',
    ]);
    expect(await ask(app, { memoryMB: 800, accounts: 7 })).toEqual([
      200,
      'Set memoryMB to 800, accounts to 7.',
    ]);
    // Nobody needs to be asked about less.
    expect((await ask(app, { memoryMB: 600 }))[0]).toBe(200);
    expect(asked).toEqual([1_000, 800]);
    expect(wanted).toEqual([
      { memoryMB: 800, storedMessages: null, accounts: 7, mailboxMessages: null },
      { memoryMB: 600, storedMessages: null, accounts: null, mailboxMessages: null },
    ]);
  });

  it('are refused as a whole if one is in use', async () => {
    const app = server(DEFAULT_CONVERSATION_LIMITS, {
      chatLimits,
      limitChat: (_changes, done) => done('done', refused('limit-in-use', 'accounts', 12)),
      limitConversations: () => expect.unreachable(),
    });
    expect(await ask(app, { accounts: 7, historyDays: 3 })).toEqual([
      409,
      'Nothing was done: accounts cannot be less than 12, which is in use.',
    ]);
  });

  it('cannot be changed by the rules of earlier clusters, and the answer says why', async () => {
    const app = server(DEFAULT_CONVERSATION_LIMITS, { chatLimits: () => null });
    const [status, message] = await ask(app, { storedMessages: 7 });
    expect(status).toBe(409);
    expect(message).toMatch(
      /^Nothing was done: storedMessages cannot be changed until the cluster uses version 5/,
    );
  });
});

it('a dry run counts what each limit deletes, lets other work run meanwhile, and changes nothing', async () => {
  let hasYielded = false;
  const app = server(DEFAULT_CONVERSATION_LIMITS, {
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

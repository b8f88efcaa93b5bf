/*
 * Requests that wait have a bound in bytes, and a flood of them does not keep a webhook from posting.
 *
 * `startNode` starts a real HTTP server with a stub of the chat, in which `CODE` and `OTHER_CODE` belong to
 * webhooks. `open(bytes)` connects and sends raw bytes, and `post` makes a whole request. `head(path, length,
 * headers)` is the head of a POST request. `untilAtLeast(n, connections, condition)` waits until n of them
 * meet the condition. `openMany(n, bytes)` opens n connections.
 *
 * Most bodies here have 250 kB, so the bounds hold this many of them, and the rest of a flood is refused:
 *
 *   with a valid code       20 MiB for each webhook or creator: 83
 *   without a valid code     4 MiB for each address: 16; 16 MiB in total: 67
 */

import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { describe, expect, it, onTestFinished } from 'vitest';
import { accountIndex } from '../../../src/chat/ids.ts';
import { hookKeyOf } from '../../../src/transport/pipe/secret-hashes.ts';
import type { ExternalCommand, TaskDone } from '../../../src/transport/pipe/submissions.ts';
import { collectGarbage } from '../../support/heap.ts';
import { until } from '../../support/until.ts';
import {
  CODE,
  OTHER_CODE,
  head,
  isClosed,
  startNode,
  untilAtLeast,
  type Connection,
} from '../http/flooded-node.ts';
import { STUB_HOOK } from './stub-hook.ts';

/** Its text is short, because a long one would be posted with several commands. */
const LARGE = JSON.stringify({ text: 'x', padding: 'x'.repeat(250_000) });
const ALERT = JSON.stringify({ text: 'disk full '.repeat(300) });
/** The header with which a proxy names the client's address. */
const from = (host: number): string => `x-forwarded-for: 192.0.2.${host}\r\n`;
/** A request whose last byte never arrives. */
const unfinished = (path: string, headers = ''): string => head(path, LARGE.length + 1, headers) + LARGE;
const isRefused = ({ received }: Connection): boolean => received.includes('too many requests are waiting');

/** Makes requests with unknown codes wait forever, as the node first asks the leader for new webhooks. */
const NEVER_CATCHES_UP = { isCurrentWithin: (): Promise<boolean> => new Promise(() => undefined) };

/** Posts with the code in each place that it can have. */
async function expectPostsToWork({ post }: Awaited<ReturnType<typeof startNode>>): Promise<void> {
  const bearer = { authorization: `Bearer ${CODE}` };
  expect(await post(`/hooks/${CODE}`, LARGE)).toBe('200 ok');
  expect(await post(`/api/chat.postMessage?token=${CODE}`, LARGE)).toMatch(/^200 {"ok":true/);
  expect(await post('/api/chat.postMessage', LARGE, bearer)).toMatch(/^200 {"ok":true/);
  expect(await post('/api/v4/posts', '{"message":"hi"}', bearer)).toMatch(/^201/);
  expect(await post('/api/chat.postMessage', `token=${CODE}&text=hi`)).toMatch(/^200 {"ok":true/);
}

it("the webhooks of one user share one bound, and cannot displace an operator's webhook", async () => {
  // `CODE` is an operator's webhook. Every other code is a webhook of the same user.
  const hook = (key: string) => ({ ...STUB_HOOK, creator: key === hookKeyOf(CODE) ? null : accountIndex(1) });
  const node = await startNode({}, { views: () => ({ hook, hookKeys: [], hasAccount: () => false }) });
  const flood = await node.openMany(100, (index) => unfinished(`/hooks/code-${index}`));

  // Only 83 of the 100 fit.
  await untilAtLeast(15, flood, isRefused);
  const burst = await Promise.all(Array.from({ length: 30 }, () => node.post(`/hooks/${CODE}`, LARGE)));
  expect(new Set(burst)).toEqual(new Set(['200 ok']));
});

describe('bodies without a code', () => {
  it('are bounded for each address, which can still post', async () => {
    const node = await startNode();
    const flood = await node.openMany(30, () => unfinished('/api/auth.test'));

    // Only 16 of the 30 fit.
    await untilAtLeast(13, flood, isRefused);
    expect(flood.find(isRefused)?.received).toMatch(/^HTTP\/1.1 429 .*retry-after: 1/s);
    await expectPostsToWork(node);
  });

  it('are bounded in total', async () => {
    const node = await startNode();
    const flood = await node.openMany(80, (index) => unfinished('/api/auth.test', from(index % 10)));

    // Each of the ten addresses is within its own bound, but only 67 of the 80 fit in total.
    await untilAtLeast(13, flood, isRefused);
    await expectPostsToWork(node);
  });

  it.each([
    ['the URL', head('/hooks/wrong', LARGE.length) + LARGE],
    ['a header', head('/api/v4/posts', LARGE.length, 'authorization: Bearer wrong\r\n') + LARGE],
    ['the body', `${head('/api/auth.test', 250_000)}${'token=wrong&a='.padEnd(250_000, 'x')}`],
  ])('count while an unknown code in %s waits for the node to catch up', async (_, request) => {
    const node = await startNode({}, NEVER_CATCHES_UP);
    const flood = await node.openMany(45, () => request);

    await untilAtLeast(13, flood, isRefused);
    expect(await node.post(`/hooks/${CODE}`, ALERT)).toBe('200 ok');
  });

  it('have room while unknown codes from several addresses wait for the node to catch up', async () => {
    const node = await startNode({}, NEVER_CATCHES_UP);
    const flood = await node.openMany(150, (index) => head('/hooks/wrong', 250_000, from(index % 5)));

    await untilAtLeast(20, flood, isRefused);
    const body = `token=${CODE}&text=x&padding=`.padEnd(250_000, 'x');
    expect(await node.post('/api/chat.postMessage', body)).toMatch(/^200 {"ok":true/);
  });

  it('free their bytes when they are answered, even if their clients have gone', async () => {
    const pending: TaskDone[] = [];
    const node = await startNode(
      {},
      { nodeCommands: { submit: (_command, done) => void pending.push(done) } },
    );
    const request =
      head('/api/chat.postMessage', 250_000) + `token=${CODE}&text=x&padding=`.padEnd(250_000, 'x');

    // Only about eight such bodies may be parsed but unanswered. If they kept their bytes, this would stall.
    for (let count = 0; count < 12; count += 1) {
      const { socket } = await node.open(request);
      const done = await until('the post is submitted', () => pending.shift());
      await once(socket.end(), 'close');
      done('done');
    }

    await node.open(request);
    await until('another post is submitted', () => pending.length === 1);
    expect(pending).toHaveLength(1);
  });

  it('do not close the connection of a webhook from the same address', async () => {
    const { open, openMany } = await startNode({ maxConnections: 8 });
    const webhook = await open(head(`/hooks/${CODE}`, 2, 'expect: 100-continue\r\n'));
    await until('the request has arrived', () => webhook.received.includes('Continue'));

    // These 20 and the webhook's connection are 13 more than the limit.
    await untilAtLeast(13, await openMany(20, () => head('/api/auth.test', 2)), isClosed);
    webhook.socket.write('hi');
    await until('it is answered', () => webhook.received.endsWith('ok') || isClosed(webhook));
    expect(webhook.received).toMatch(/ok$/);
  });
});

describe('bodies with a code', () => {
  it('are bounded for each webhook', async () => {
    const node = await startNode();
    const flood = await node.openMany(100, () => unfinished(`/hooks/${OTHER_CODE}`));

    // Only 83 of the 100 fit.
    await untilAtLeast(15, flood, isRefused);
    await expectPostsToWork(node);
  });

  it('are parsed only a few at a time while the cluster does not answer, and are then all posted', async () => {
    const pending: TaskDone[] = [];
    const node = await startNode(
      {},
      { nodeCommands: { submit: (_command, done) => void pending.push(done) } },
    );
    const replies = Promise.all(Array.from({ length: 20 }, () => node.post(`/hooks/${CODE}`, LARGE)));

    for (let answered = 0; answered < 20; answered += 1) {
      const done = await until('a post is submitted', () => pending.shift());
      // 2 MiB of bodies, which is about eight, may be parsed but unanswered.
      expect(pending.length).toBeLessThan(9);
      done('done');
    }
    expect(new Set(await replies)).toEqual(new Set(['200 ok']));
  });
});

describe('pipelined requests', () => {
  it('are handled one at a time, in order', async () => {
    const events: unknown[] = [];
    const submit = (command: ExternalCommand, done: TaskDone): void => {
      events.push(command.kind === 'post' ? command.text : '');
      setImmediate(() => {
        events.push('done');
        done('done');
      });
    };
    const { open } = await startNode({}, { nodeCommands: { submit } });

    const connection = await open(['a', 'b', 'c'].map((text) => head(`/hooks/${CODE}`, 1) + text).join(''));
    // Three responses split the text into four parts.
    await until('all are answered', () => connection.received.split('200 OK').length === 4);
    expect(events).toEqual(['a', 'done', 'b', 'done', 'c', 'done']);
  });

  it('are freed when their connection closes, although the request before them still waits', async () => {
    // Node reports each request on this channel. A weak reference shows whether it is still in memory.
    const requests: WeakRef<object>[] = [];
    const note = (event: unknown): void => void requests.push(new WeakRef(Object(event).request));
    subscribe('http.server.request.start', note);
    onTestFinished(() => void unsubscribe('http.server.request.start', note));

    const catchUps: unknown[] = [];
    const node = await startNode({}, { isCurrentWithin: () => new Promise((done) => catchUps.push(done)) });
    const { socket } = await node.open(head('/hooks/wrong', 0).repeat(50));
    await until('all have arrived', () => requests.length === 50 && catchUps.length === 1);

    socket.destroy();
    await until('they are collected', async () => {
      await collectGarbage();
      return requests.filter((request) => request.deref() !== undefined).length < 5;
    });
    // The first request still waits for the node to catch up, so it is in memory.
    expect(requests[0]?.deref()).toBeDefined();
  });

  it.each([
    ['requests', ''],
    ['requests that Node refuses', 'expect: nothing\r\n'],
  ])('are bounded if many small %s queue behind one that waits', async (_, headers) => {
    const node = await startNode({}, NEVER_CATCHES_UP);
    const small = head('/api/auth.test', 15_000, headers) + 'x'.repeat(15_000);
    const flood = await node.openMany(8, () => head('/hooks/wrong', 0) + small.repeat(99));
    const other = await node.open(head('/hooks/wrong', 0));

    // Each flooding connection queues 1.5 MB. `other` only waits, so if it stays open, the bound has closed
    // them, and not the idle timeout.
    await untilAtLeast(3, flood, isClosed);
    expect(await node.post(`/hooks/${CODE}`, ALERT)).toBe('200 ok');
    expect(isClosed(other)).toBe(false);
  });
});

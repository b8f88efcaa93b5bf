/* An upload pauses in the throttle after each piece. Meanwhile it holds that piece and its partial file. */

import { EventEmitter } from 'node:events';
import { readdirSync } from 'node:fs';
import { Socket } from 'node:net';
import { PassThrough, Readable } from 'node:stream';
import type { FastifyRequest } from 'fastify';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { DAY_MS } from '../../src/base/units.ts';
import {
  discardBody,
  signUploadTicket,
  storeUpload,
  type UploadSource,
} from '../../src/transport/http/file-routes.ts';
import { FileFolder } from '../../src/uploads/file-folder.ts';
import { SENDABLE_FOR_MS } from '../../src/uploads/file-keeper.ts';
import { Throttle } from '../../src/uploads/throttle.ts';
import { FileStoreCluster } from './file-store-cluster.ts';

const ID = 'a'.repeat(32);

let stores: FileStoreCluster;

const bodyOf = (text: string): Readable => Readable.from([Buffer.from(text)]);
const files = (): readonly string[] => readdirSync(stores.pathAt('n1')).toSorted();

/** Uploads as the HTTP routes do, for a request on this socket. */
function uploadOn(socket: Socket, body: Readable): Promise<unknown> {
  const request = { raw: { socket }, server: { server: new EventEmitter() } } as unknown as FastifyRequest;
  const views = {
    signingKeyOf: (_account: number) => 'a key',
    limits: { file: 100, inAll: 100, ofSender: 100 },
  };
  const source = { store: stores.at('n1'), views: () => views } as UploadSource;
  const ticket = signUploadTicket(views.signingKeyOf(1), {
    id: ID,
    account: 1,
    untilMs: Date.now() + SENDABLE_FOR_MS,
  });
  return storeUpload(request, source, { ticket, expectedBytes: 0, readFile: () => ({ name: 'a', body }) });
}

beforeEach(async () => {
  stores = await FileStoreCluster.open(1);
  // This runs after the test's own cleanup, which ends the pause that `close` may wait for.
  onTestFinished(() => stores.close());
});
afterEach(() => void vi.restoreAllMocks());

describe("an upload in the throttle's pause", () => {
  it('ends and removes its partial file when a retry aborts it', async () => {
    const endless = new Promise<void>((resolve) => onTestFinished(() => resolve()));
    const pace = vi.spyOn(Throttle.prototype, 'pace').mockReturnValueOnce(endless);
    const first = stores.upload('n1', ID, bodyOf('first')).catch((error: unknown) => error);
    await expect.poll(() => pace).toHaveBeenCalled();

    await stores.upload('n1', ID, bodyOf('second'));
    await expect.poll(files).toEqual([ID, `${ID}.json`]);
    expect(await first).toMatchObject({ code: 'broken-off' });
  });

  it('does not delay its own retry, or any other upload', async () => {
    const pauseAfter = vi.spyOn(Throttle.prototype, 'pauseAfter');
    // The first piece counts as ten terabytes, so its pause lasts for days.
    const { pace } = Object.getOwnPropertyDescriptors(Throttle.prototype);
    vi.spyOn(Throttle.prototype, 'pace').mockImplementationOnce(function (this: Throttle, _bytes, ...rest) {
      return pace.value!.call(this, 1e13, ...rest);
    });
    const first = stores.upload('n1', ID, bodyOf('first')).catch(() => undefined);
    await expect.poll(() => pauseAfter).toHaveBeenCalled();

    void stores.upload('n1', ID, bodyOf('second')).catch(() => undefined);
    await expect.poll(() => pauseAfter).toHaveBeenCalledTimes(2);
    expect(pauseAfter.mock.results[1]?.value).toBeLessThan(1_000);
    await first;
  });

  it.each([
    ['stores its file if the whole body was read', undefined, [ID, `${ID}.json`]],
    ['removes its partial file if the body is incomplete', new Error('aborted'), []],
  ])('continues when its client leaves, and %s', async (_result, bodyError, expected) => {
    const pauseAfter = vi.spyOn(Throttle.prototype, 'pauseAfter').mockReturnValue(DAY_MS);
    const [socket, body] = [new Socket(), new PassThrough()];
    const upload = uploadOn(socket, body).catch(() => undefined);
    body.write('a piece');
    await expect.poll(() => pauseAfter).toHaveBeenCalled();

    if (bodyError === undefined) body.end();
    else body.destroy(bodyError);
    socket.destroy();
    await expect.poll(files).toEqual(expected);
    await upload;
  });

  it('stops discarding a refused body when its client leaves', async () => {
    const pauseAfter = vi.spyOn(Throttle.prototype, 'pauseAfter').mockReturnValue(DAY_MS);
    const raw = Object.assign(bodyOf('a piece'), { socket: new Socket() });
    const discard = vi.spyOn(stores.at('n1'), 'discardBody');
    discardBody({ raw } as unknown as FastifyRequest, stores.at('n1'), 0);
    await expect.poll(() => pauseAfter).toHaveBeenCalled();

    raw.socket.destroy();
    await expect.poll(() => discard).toHaveResolved();
  });
});

it('retries of an upload that waits for the disk are refused once the account has 64 unfinished', async () => {
  let resumeDisk!: () => void;
  const stall = new Promise<never>((_, reject) => (resumeDisk = () => reject(new Error('the disk failed'))));
  const begin = vi.spyOn(FileFolder.prototype, 'begin').mockReturnValue(stall);
  const attempt = (account: number, id = ID) =>
    stores.upload('n1', id, bodyOf('a'), account).catch((error: unknown) => error);

  const attempts = Array.from({ length: 100 }, () => attempt(1));
  const ofAnotherAccount = attempt(2, 'b'.repeat(32));
  const begunCount = begin.mock.calls.length;
  resumeDisk();
  await Promise.all([...attempts, ofAnotherAccount]);

  expect(begunCount).toBe(64 + 1);
  expect(await attempts.at(-1)).toMatchObject({ code: 'too-many' });

  begin.mockRestore();
  expect(await attempt(1)).toMatchObject({ id: ID });
});

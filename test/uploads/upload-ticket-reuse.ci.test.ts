/*
 * An upload ticket lets a client upload one file under a given ID. It must not be reusable to replace that
 * file or to restore it after deletion. Here, uploading under the same ID stands for reusing the ticket.
 *
 * `FileStoreCluster` runs the file stores of nodes n1, n2, … `addReference` simulates a committed message
 * with the file, and `removeReference(id, ...missedBy)` its deletion. `ensureReplicated(id, account)` returns
 * null if the file cannot be sent in a message. The error `not-spread` means that no majority got a copy, and
 * `taken` that the ID already has another file.
 *
 * `upload(node, id, body, account, issuedAtMs, clusterMs)` uploads a file. Its last three arguments are
 * optional, and describe the ticket. `find(id, waitMs)` returns the path of a message's file. A node that
 * gets `installSnapshot` skips the log's entries, and so sees no deletion in them.
 */

import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { PassThrough, Readable } from 'node:stream';
import { afterEach, describe, expect, it } from 'vitest';
import { FileFolder } from '../../src/uploads/file-folder.ts';
import type { Upload } from '../../src/uploads/upload.ts';
import { NEWEST } from '../../src/chat/version-table.ts';
import { NamedUsers } from '../chat/conversations/named-users.ts';
import { until } from '../support/until.ts';
import { FileStoreCluster } from './file-store-cluster.ts';

const ID = 'a'.repeat(32);
const TICKET_USED = { code: 'sent-already' };
const DAY_MS = 24 * 3_600_000;

let stores: FileStoreCluster;
let nodes: readonly string[];
afterEach(() => stores.close());

const body = (text: string): Readable => Readable.from([Buffer.from(text)]);
const hasFile = (node: string): boolean => existsSync(stores.pathAt(node, ID));

/** Makes every store read the changes of the log. */
function readLog(): void {
  for (const node of nodes) stores.at(node).countMissing();
}

async function open(count: number): Promise<void> {
  stores = await FileStoreCluster.open(count);
  nodes = Array.from({ length: count }, (_, at) => `n${at + 1}`);
  readLog();
}

/** Uploads the file to all nodes, and references it in a message. */
async function uploadAndSend(): Promise<Upload> {
  const upload = await stores.upload('n1', ID, body('invoice'));
  for (const node of nodes) await until(`${node} has the file`, () => stores.at(node).holdsUnsent(ID, null));
  stores.addReference(upload);
  readLog();
  return upload;
}

/** Advances the clock until every copy has timed out. */
async function timingOut<Value>(work: Promise<Value>): Promise<Value> {
  let isSettled = false;
  const settle = (): boolean => (isSettled = true);
  work.then(settle, settle);
  await until('the copies time out', () => {
    stores.clock.skip(31_000);
    return isSettled;
  });
  return work;
}

describe('FileStore after a file was deleted', () => {
  it('refuses its upload ticket at every node, also after a restart', async () => {
    await open(3);
    await uploadAndSend();
    stores.removeReference(ID);
    for (const node of nodes) {
      await expect(stores.upload(node, ID, body('forged'))).rejects.toMatchObject(TICKET_USED);
      await stores.restart(node);
      await expect(stores.upload(node, ID, body('invoice'))).rejects.toMatchObject(TICKET_USED);
    }
    expect(nodes.filter(hasFile)).toEqual([]);
  });

  it('refuses its upload ticket if the node stopped just after the deletion', async () => {
    await open(1);
    await uploadAndSend();
    stores.removeReference(ID);
    await stores.restart('n1');
    await expect(stores.upload('n1', ID, body('invoice'))).rejects.toMatchObject(TICKET_USED);
  });

  it('refuses an upload that began before the file was sent', async () => {
    await open(3);
    const slow = new PassThrough();
    const forged = stores.upload('n2', ID, slow);
    slow.write('for');
    await uploadAndSend();
    stores.removeReference(ID);
    readLog();
    await until('no node has the file', () => !nodes.some(hasFile));
    slow.end('ged');
    await expect(forged).rejects.toMatchObject(TICKET_USED);
  });

  it('refuses an upload that lasts longer than deletions are remembered', async () => {
    await open(1);
    const slow = new PassThrough();
    const upload = stores.upload('n1', ID, slow);
    stores.clock.skip(DAY_MS + 1);
    slow.end('late');
    await expect(upload).rejects.toMatchObject(TICKET_USED);
  });

  it.each(['entry', 'snapshot'])('does not send its bytes again after a deletion by %s', async (source) => {
    await open(1);
    await uploadAndSend();
    stores.removeReference(ID);
    if (source === 'snapshot') stores.installSnapshot('n1');
    expect(await stores.at('n1').ensureReplicated(ID, 1)).toBeNull();
  });

  it('does not send the copy of a node that missed the deletion', async () => {
    await open(3);
    await uploadAndSend();
    stores.removeReference(ID, 'n3');
    await stores.restart('n3');
    expect(await stores.at('n1').ensureReplicated(ID, 1)).toBeNull();
    expect(await timingOut(stores.at('n3').ensureReplicated(ID, 1))).toBeNull();
  });

  it('fetches it if a message references it again, as version 0.6.0 allows', async () => {
    await open(2);
    const upload = await uploadAndSend();
    stores.removeReference(ID, 'n2');
    await until('n1 has removed the file', () => !hasFile('n1'));
    stores.addReference(upload);
    expect(await stores.at('n1').find(ID, 10_000)).not.toBeNull();
  });
});

describe('FileStore, after a majority missed a deletion', () => {
  /**
   * ann sets and removes her profile picture in a real chat, while no store reads the log. So only the chat's
   * state knows that the ticket is used (`isSpent`). Returns the cluster time at which the ticket was issued.
   */
  async function sendAndDeleteUnseen(): Promise<number> {
    await open(3);
    const users = new NamedUsers(['ann'], { version: NEWEST });
    const files = users.chat.machine.files();
    stores.isSpent = (...ticket) => files.isSpent(...ticket);
    const ticket = { account: users.account('ann'), clusterMs: files.ticketClusterMs };
    const upload = await stores.upload('n1', ID, body('invoice'), 1, Date.now(), ticket.clusterMs);
    // The cluster time travels with the copies.
    expect(await stores.at('n2').ensureReplicated(ID, 1)).toMatchObject({ clusterMs: ticket.clusterMs });

    users.do('ann', { kind: 'picture', file: { ...upload, type: 'image/png' }, ticket });
    users.do('ann', { kind: 'picture', file: null });
    for (const node of nodes) stores.installSnapshot(node);
    expect(nodes.filter((node) => stores.at(node).wasDeleted(ID))).toEqual([]);
    return ticket.clusterMs;
  }

  it('refuses the upload ticket at every node', async () => {
    const clusterMs = await sendAndDeleteUnseen();
    for (const node of nodes)
      await expect(stores.upload(node, ID, body('invoice'), 1, Date.now(), clusterMs)).rejects.toMatchObject(
        TICKET_USED,
      );
  });

  it('does not send the copies that are left', async () => {
    await sendAndDeleteUnseen();
    for (const node of nodes) expect(await stores.at(node).ensureReplicated(ID, 1)).toBeNull();
  });
});

describe('FileStore with one upload ticket at several nodes', () => {
  it('stores only one of two different files that are committed at once', async () => {
    await open(1);
    const folder = new FileFolder(stores.pathAt('n1'), 0);
    const files = await Promise.all([folder.begin(ID), folder.begin(ID)]);
    for (const [at, file] of files.entries()) await file.write(Buffer.from([at]));
    const info = { id: ID, name: 'a', type: '', width: null, height: null, account: 1, bytes: 1 };
    const outcomes = await Promise.allSettled(
      files.map((file) => file.commit({ ...info, checksum: file.checksum() }, Date.now())),
    );
    expect(outcomes).toMatchObject([{ status: 'fulfilled' }, { reason: { code: 'taken' } }]);
    for (const file of files) await file.drop();
  });

  it('accepts at most one of three different files', async () => {
    await open(3);
    const uploads = Promise.allSettled(nodes.map((node) => stores.upload(node, ID, body(node))));
    const isIdle = (node: string): boolean => !readdirSync(stores.pathAt(node)).join().includes('.part');
    await until('all copies have ended', () => nodes.every((node) => hasFile(node) && isIdle(node)));
    const outcomes = await timingOut(uploads);
    expect(outcomes.filter(({ status }) => status === 'fulfilled').length).toBeLessThanOrEqual(1);
  });

  it('accepts the same file again at another node, as after a lost response', async () => {
    await open(3);
    const first = await stores.upload('n1', ID, body('invoice'));
    stores.setReachable('n1', false);
    expect(await stores.upload('n2', ID, body('invoice'))).toEqual(first);
  });

  it('keeps an accepted file when a repeated upload reaches no majority', async () => {
    await open(3);
    await stores.upload('n1', ID, body('invoice'));
    // After a restart, n1 no longer knows that the others have copies.
    await stores.restart('n1');
    stores.setReachable('n1', false);
    await expect(timingOut(stores.upload('n1', ID, body('invoice')))).rejects.toMatchObject({
      code: 'not-spread',
    });
    expect(await stores.at('n1').holdsUnsent(ID, null)).toBe(true);
  });

  it('neither serves nor accepts a file that differs from the one in the message', async () => {
    await open(3);
    stores.setReachable('n1', false);
    const forged = stores.upload('n1', ID, body('forgery'));
    forged.catch(() => undefined);
    await until('n1 has its own file', () => hasFile('n1'));
    // The message references the file that n2 and n3 have. n1 can serve it only after fetching it.
    stores.addReference(await stores.upload('n2', ID, body('invoice')));
    expect(await stores.at('n1').find(ID, 0)).toBeNull();
    stores.setReachable('n1', true);
    expect(readFileSync((await stores.at('n1').find(ID, 10_000)) ?? '', 'utf8')).toBe('invoice');
    await expect(forged).rejects.toMatchObject(TICKET_USED);
  });
});

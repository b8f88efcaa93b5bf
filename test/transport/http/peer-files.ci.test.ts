/*
 * A request between nodes returns what the other node's handler or store returned, or else it fails. Each
 * kind of request meets each condition of that node, two requests at a time, over loopback TCP.
 */

import { Readable } from 'node:stream';
import { text as textOf } from 'node:stream/consumers';
import { getHeapStatistics } from 'node:v8';
import { describe, expect, it, onTestFinished } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { MIB } from '../../../src/base/units.ts';
import { formatAddress } from '../../../src/config/address.ts';
import type { DiskStall } from '../../../src/disk/stall-watch.ts';
import { HttpPeers, PeerFilesServer } from '../../../src/transport/http/peer-files.ts';
import type { FileInventory, Inventory, InventoryCheck } from '../../../src/uploads/file-inventory.ts';
import type { FileStore } from '../../../src/uploads/file-store.ts';
import { FileFolderError, type FileSource, type Upload } from '../../../src/uploads/upload.ts';
import { until } from '../../support/until.ts';
import { KEY, endpoint } from '../peers/link-harness.ts';

const n2 = nodeId('n2');
const [ID, OTHER_ID, MISSING_ID] = ['ab', 'cd', 'ef'].map((pair) => pair.repeat(16)) as [
  string,
  string,
  string,
];
const CHECKSUM = '12'.repeat(32);

/** Has characters of three bytes, which the network's chunks split. */
const textWith = (bytes: number): string => '€'.repeat(Math.floor(bytes / 3)) + '.'.repeat(bytes % 3);
const CONTENTS = new Map([
  [ID, ''],
  [OTHER_ID, textWith(300_000)],
]);

const uploadOf = (id: string): Upload => ({
  id,
  name: 'Grüße, 100%.txt',
  type: 'text/plain',
  bytes: Buffer.byteLength(CONTENTS.get(id)!),
  checksum: CHECKSUM,
  width: null,
  height: null,
  account: 7,
});

async function* sourceOf(id: string): FileSource {
  const bytes = Buffer.from(CONTENTS.get(id)!);
  for (let at = 0; at < bytes.length; at += 100_000) yield bytes.subarray(at, at + 100_000);
  return uploadOf(id);
}

const inventoryFor = (check: InventoryCheck): Inventory => ({
  held: new Map([
    [ID, 1],
    [OTHER_ID, 2],
  ]),
  arriving: new Map([[MISSING_ID, 3]]),
  ...(check === 'checksums' && { unverified: new Map([[OTHER_ID, 1]]) }),
  beyondRepair: [ID, OTHER_ID],
  problem: 'no copy',
});

const STRANGERS = ['is another node', 'is in another cluster', 'is in no cluster'] as const;
const DISK_FAULTS = ['has a failing disk', 'has a full disk', 'has a hanging disk'] as const;
type Condition = 'works' | 'never answers' | (typeof STRANGERS)[number] | (typeof DISK_FAULTS)[number];

/** Starts n2 and a client. `taken` has what n2 has stored or was told, by ID or path. */
async function serving(condition: Condition) {
  const taken = new Map<string, unknown>();
  const disk = async (): Promise<void> => {
    if (condition === 'has a failing disk') throw new Error('EIO');
    if (condition === 'has a full disk') throw new FileFolderError('full', 'ENOSPC');
    if (condition === 'never answers') await new Promise(() => undefined);
  };
  const store = {
    async receiveCopy(id: string, body: Readable, upload: () => Upload) {
      const content = await textOf(body);
      await disk();
      taken.set(id, [content, upload()]);
    },
    async holdsUnsent(id: string, checksum: string | null) {
      await disk();
      return CONTENTS.has(id) && (checksum ?? CHECKSUM) === CHECKSUM;
    },
  };
  const inventory = {
    list: (check: InventoryCheck) => disk().then(() => inventoryFor(check)),
    async open(id: string) {
      await disk();
      return CONTENTS.has(id) ? { upload: uploadOf(id), body: Readable.from(sourceOf(id)) } : null;
    },
  };
  const stall = { unlessStalled: () => Promise.reject(new Error('hangs')) };

  const clusterId = { 'is in another cluster': 'other', 'is in no cluster': null }[condition as string];
  const server = new PeerFilesServer(
    store as unknown as FileStore,
    () => (clusterId === undefined ? 'cluster' : clusterId),
    inventory as unknown as FileInventory,
    condition === 'is another node' ? nodeId('n3') : n2,
    condition === 'has a hanging disk' ? (stall as unknown as DiskStall) : undefined,
  );
  for (const bytes of [0, MIB, MIB + 1]) {
    server.queryHandlers.set(`/query-${bytes}`, () => textWith(bytes));
    server.messageHandlers.set(`/message-${bytes}`, (body) => taken.set(`/message-${bytes}`, body));
  }
  server.confidentialHandlers.set('/echo', async (body) => body);

  const credentials = () => KEY;
  const address = formatAddress(await endpoint('n2').open({}, { credentials, serveHttp: server.serve }));
  const peers = new HttpPeers({ addressOf: () => address, credentials, clusterId: () => 'cluster' });
  onTestFinished(() => peers.close());
  return { peers, server, taken };
}

type Serving = Awaited<ReturnType<typeof serving>>;
const FAILS = 'fails';

/** A request, and its result from a node that works. */
type Request = [call: (node: Serving) => Promise<unknown>, expected: unknown];

const send = (id: string): Request => [
  ({ peers, taken }) => peers.send(n2, id, sourceOf(id)).then(() => taken.get(id)),
  [CONTENTS.get(id), uploadOf(id)],
];
const download = (id: string): Request => [
  ({ peers }) => peers.fetch(n2, id).then(async (file) => file && [await textOf(file.body), file.upload]),
  CONTENTS.has(id) ? [CONTENTS.get(id), uploadOf(id)] : null,
];
const list = (check: InventoryCheck): Request => [
  ({ peers }) => peers.inventoryOf(n2, check),
  inventoryFor(check),
];

/** The answer `false` promises nothing, so it counts as a failure. */
const holds = (id: string, checksum: string | null, expected: unknown): Request => [
  async ({ peers }) => (await peers.holdsUnsent(n2, id, checksum)) || FAILS,
  expected,
];

const DISK_REQUESTS: Request[] = [
  ...[ID, OTHER_ID].map(send),
  ...[ID, OTHER_ID, MISSING_ID].map(download),
  list('sizes'),
  list('checksums'),
  holds(ID, null, true),
  holds(ID, CHECKSUM, true),
  holds(ID, '34'.repeat(32), FAILS),
  holds(MISSING_ID, null, FAILS),
];

/** A text may have one MiB. No handler has a path with the size 1. */
const OTHER_REQUESTS: Request[] = [
  [({ peers }) => peers.heapOf(n2), getHeapStatistics().heap_size_limit],
  [({ peers }) => peers.requestConfidential(n2, '/unknown', ''), FAILS],
  ...[0, 1, MIB, MIB + 1].flatMap((bytes): Request[] => {
    const [text, path] = [textWith(bytes), `/message-${bytes}`];
    const handled = bytes === 0 || bytes === MIB ? text : FAILS;
    return [
      [({ peers }) => peers.query(n2, `/query-${bytes}`), handled],
      [({ peers, taken }) => peers.sendMessage(n2, path, text).then(() => taken.get(path)), handled],
      [({ peers }) => peers.requestConfidential(n2, '/echo', text), bytes > MIB ? FAILS : text],
    ];
  }),
];

describe('requests between nodes', () => {
  it.each<Condition>(['works', ...STRANGERS, ...DISK_FAULTS])(
    'get a true answer from a node that %s',
    async (condition) => {
      const node = await serving(condition);
      const isStranger = STRANGERS.some((one) => one === condition);

      for (const [at, request] of [...DISK_REQUESTS, ...OTHER_REQUESTS].entries()) {
        const [call, result] = request;
        const fails = isStranger || (condition !== 'works' && DISK_REQUESTS.includes(request));
        const results = await Promise.all([call(node), call(node)].map((one) => one.catch(() => FAILS)));
        expect(results, `request ${at}`).toEqual(fails ? [FAILS, FAILS] : [result, result]);
      }

      if (isStranger) expect(node.taken.size).toBe(0);
      await until('all connections are closed', () => node.server.meter.open === 0);
    },
  );

  it('all fail when their own node stops, and so do later ones', async () => {
    const node = await serving('never answers');
    const callAll = () => Promise.all(DISK_REQUESTS.map(([call]) => call(node).catch(() => FAILS)));
    const waiting = callAll();
    await until('all have arrived', () => node.server.meter.open === DISK_REQUESTS.length);

    node.peers.close();
    await until('all connections are closed', () => node.server.meter.open === 0);
    expect(new Set([...(await waiting), ...(await callAll())])).toEqual(new Set([FAILS]));
  });
});

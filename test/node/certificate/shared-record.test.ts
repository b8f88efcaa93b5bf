/* Three nodes' records in one process, with disks that can fail or hang, and a fake authority. */

import { pino } from 'pino';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { DAY_MS } from '../../../src/base/units.ts';
import { chooseSource } from '../../../src/node/certificate/choose-source.ts';
import { runOrder, type OrderParts } from '../../../src/node/certificate/run-order.ts';
import { SharedRecord } from '../../../src/node/certificate/shared-record.ts';
import { issueCertificate } from '../../support/issue-certificate.ts';

const disks = vi.hoisted(() => new Map<string, { text: string | null; fault: 'fails' | 'hangs' | null }>());

vi.mock('../../../src/node/certificate/record-file.ts', () => ({
  readRecordFile: (path: string) => disks.get(path)?.text ?? null,
  async writeRecordFile(path: string, text: string) {
    const { fault } = disks.get(path) ?? {};
    if (fault === 'fails') throw new Error('ENOSPC');
    if (fault === 'hangs') await new Promise(() => undefined);
    disks.set(path, { text, fault: null });
  },
}));

const name = 'chat.test';
const logger = pino({ level: 'silent' });
const ACME = { source: 'acme', directory: 'https://authority.test/' } as const;
const lasting = (fromDay: number, toDay: number) => ({
  name,
  startsAtMs: fromDay * DAY_MS,
  endsAtMs: toDay * DAY_MS,
});
const onDay = (day: number) => ({ name, logger, nowMs: () => day * DAY_MS, isLeader: () => true });

afterEach(() => {
  disks.clear();
  vi.useRealTimers();
});

/** Starts three nodes with what is on their disks. */
function startNodes(): readonly [SharedRecord, SharedRecord, SharedRecord] {
  const members = ['n1', 'n2', 'n3'].map((id) => ({ id: nodeId(id), role: 'voter' as const }));
  const send = (to: string, body: string) =>
    (nodes[members.findIndex(({ id }) => id === to)] as SharedRecord).answer(body);
  const nodes: SharedRecord[] = members.map(
    ({ id }) =>
      new SharedRecord({ self: id, name, path: id, logger, members: () => members, send }, () => undefined),
  );
  return nodes as [SharedRecord, SharedRecord, SharedRecord];
}

const orderAt = (
  node: SharedRecord,
  day: number,
  order: OrderParts['order'],
  signal = new AbortController().signal,
) => runOrder(node, { ...onDay(day), order }, signal);

describe('SharedRecord', () => {
  it('confirms a change only once a majority has saved it, and uses it from memory meanwhile', async () => {
    const [n1, n2] = startNodes();
    const { pem } = issueCertificate(lasting(0, 90));
    for (const id of ['n1', 'n2']) disks.set(id, { text: null, fault: 'fails' });

    expect(await chooseSource(n1, { source: 'given', pem }, onDay(1))).toMatchObject({ code: 'unknown' });
    expect(n2.record?.certificate?.pem).toBe(pem);
    expect(n2.saveProblem).toBe('ENOSPC');

    disks.delete('n2');
    expect(await n2.exchange()).toBe('stored');
    expect(n2.saveProblem).toBeNull();
    expect(startNodes()[1].record?.certificate?.pem).toBe(pem);
  });

  it('passes a certificate on, and closes, while its disk hangs', async () => {
    const [n1, n2] = startNodes();
    const { pem } = issueCertificate(lasting(0, 90));
    disks.set('n1', { text: null, fault: 'hangs' });
    vi.useFakeTimers();

    const reply = chooseSource(n1, { source: 'given', pem }, onDay(1));
    await vi.runAllTimersAsync();
    expect(await reply).toMatchObject({ code: 'done' });
    expect(n2.record?.certificate?.pem).toBe(pem);
    await n1.close();
  });
});

describe('runOrder', () => {
  it('orders nothing without a source, or while no majority can save the attempt', async () => {
    const [n1, , n3] = startNodes();
    const order = vi.fn<OrderParts['order']>();
    await orderAt(n1, 1, order);

    await chooseSource(n1, ACME, onDay(1));
    for (const id of ['n1', 'n2']) disks.set(id, { text: null, fault: 'fails' });
    const cancel = new AbortController();
    const running = orderAt(n1, 1, order, cancel.signal);
    await expect.poll(() => n3.record?.attempts.count).toBe(1);
    cancel.abort();
    await running;

    expect(order).not.toHaveBeenCalled();
  });

  it('keeps the back-off of an order that never ended, after all nodes have crashed and one has lost its disk', async () => {
    const [n1] = startNodes();
    await chooseSource(n1, ACME, onDay(1));
    await new Promise((ordered) => void orderAt(n1, 1, () => new Promise(() => ordered(null))));

    disks.delete('n2');
    const [, n2] = startNodes();
    const order = vi.fn(async () => issueCertificate(lasting(1, 90)).pem);
    await orderAt(n2, 1, order);
    expect(order).not.toHaveBeenCalled();

    await orderAt(n2, 1.01, order);
    expect(n2.record).toMatchObject({ certificate: { isForName: true }, attempts: { count: 0 } });
  });

  it.each([
    [{ ...lasting(60, 150), name: 'other.test' }, 'is not valid for chat.test'],
    [lasting(59, 60), 'expired at'],
    [lasting(70, 150), 'is not valid until'],
    [lasting(1, 70), 'is already due'],
    [{ ...lasting(60, 150), issuer: 'public' as const }, 'lacks its chain'],
  ])('keeps a good certificate if the authority sends a bad one: %#', async (bad, why) => {
    const [n1, n2] = startNodes();
    const good = issueCertificate(lasting(0, 90));
    await chooseSource(n1, ACME, onDay(1));
    await orderAt(n1, 1, async () => good.pem);

    await orderAt(n1, 61, async () => issueCertificate(bad).pem);
    expect(n2.record?.certificate?.pem).toBe(good.pem);
    expect(n2.record?.attempts.last).toMatchObject({ cause: 'authority', why: expect.stringContaining(why) });
  });
});

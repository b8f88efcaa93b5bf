/* The merge of the certificate's record, and the schedule of orders. The certificates here are fakes. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../src/base/units.ts';
import { certificateWarning, renewalFailure } from '../../../src/node/certificate/certificate-status.ts';
import {
  encodeRecord,
  mergeRecords,
  type CertificateRecord,
  type HeldCertificate,
} from '../../../src/node/certificate/record.ts';
import {
  NO_ATTEMPTS,
  ORDER_TIMEOUT_MS,
  afterBegin,
  afterFailure,
  afterIssue,
  afterRetryRequest,
  mayOrder,
} from '../../../src/node/certificate/schedule.ts';
import { SEED } from '../../support/seed.ts';
import { randomRuns } from '../../support/test-depth.ts';

const NAME = 'chat.test';
const ACME = { kind: 'acme', directory: 'https://authority.test/', accountKey: 'key' } as const;
const REFUSED = { cause: 'authority', why: 'refused' } as const;

const held = (generation: number, fromDay: number, toDay: number, isForName = true) =>
  ({
    generation,
    startsAtMs: fromDay * DAY_MS,
    endsAtMs: toDay * DAY_MS,
    isForName,
    pem: `${fromDay} ${toDay} ${isForName}`,
    doubt: null,
  }) as HeldCertificate;

const recordWith = (
  certificate: HeldCertificate | null,
  changes: Partial<CertificateRecord> = {},
): CertificateRecord => ({
  generation: certificate?.generation ?? 1,
  source: ACME,
  attempts: NO_ATTEMPTS,
  certificate,
  ...changes,
});

describe('mergeRecords', () => {
  const small = fc.nat(2);
  const anyRecord: fc.Arbitrary<CertificateRecord> = fc.record({
    generation: small,
    source: fc.constantFrom(ACME, { ...ACME, accountKey: 'other' }, { kind: 'given' } as const),
    attempts: fc.tuple(small, small).map(([revision, count]) => ({ ...NO_ATTEMPTS, revision, count })),
    certificate: fc.option(fc.tuple(small, small, small, fc.boolean()).map((fields) => held(...fields))),
  });

  it('gives the same record in any order, with repetitions, and through other nodes', async () => {
    const mergeAll = (records: readonly CertificateRecord[]) => records.reduce(mergeRecords);
    const cases = fc
      .array(anyRecord, { minLength: 2, maxLength: 5 })
      .chain((records) =>
        fc.tuple(
          fc.constant(records),
          fc.shuffledSubarray([...records, ...records], { minLength: 2 * records.length }),
        ),
      );

    const property = fc.property(cases, ([records, shuffled]) => {
      const merged = mergeAll(records);
      const throughOthers = mergeRecords(mergeAll(shuffled.slice(0, 2)), mergeAll(shuffled.slice(2)));
      expect(encodeRecord(throughOthers)).toBe(encodeRecord(merged));
      expect(merged.generation).toBe(Math.max(...records.map(({ generation }) => generation)));
      expect(merged.certificate?.isForName === true).toBe(records.some((it) => it.certificate?.isForName));
    });
    await fc.assert(property, { seed: SEED, numRuns: randomRuns(2_000) });
  });

  it.each([
    ['a higher generation that expires earlier', held(1, 5, 300), held(2, 0, 30)],
    ['a renewal', held(1, 0, 90), held(1, 60, 150)],
    ['a renewal with a shorter lifetime', held(1, 0, 90), held(1, 60, 66)],
    ['a certificate for the present name', held(2, 60, 150, false), held(1, 0, 90)],
  ])('prefers %s', (_, loser, winner) => {
    expect(mergeRecords(recordWith(loser), recordWith(winner)).certificate).toBe(winner);
  });

  it('keeps the old certificate for a new source, which orders at once', () => {
    const old = held(1, 0, 90);
    const merged = mergeRecords(
      recordWith(old, { source: { kind: 'given' } }),
      recordWith(null, { generation: 2 }),
    );
    expect(merged).toMatchObject({ source: ACME, certificate: old });
    expect(mayOrder(merged, DAY_MS)).toBe(true);
  });
});

describe('the schedule of orders', () => {
  it('renews when a third of the lifetime remains, or the name has changed, and never a given certificate', () => {
    expect(mayOrder(recordWith(held(1, 0, 90)), 60 * DAY_MS - 1)).toBe(false);
    expect(mayOrder(recordWith(held(1, 0, 90)), 60 * DAY_MS)).toBe(true);
    expect(mayOrder(recordWith(held(1, 0, 90, false)), DAY_MS)).toBe(true);
    expect(mayOrder(recordWith(held(1, 0, 90), { source: { kind: 'given' } }), 99 * DAY_MS)).toBe(false);
  });

  it("stays within Let's Encrypt's limits and Retry-After, however orders fail or their nodes die", async () => {
    const outcome = fc.record({
      isIssued: fc.boolean(),
      crashes: fc.boolean(),
      tookMs: fc.nat(ORDER_TIMEOUT_MS),
      retryAfterMs: fc.oneof(fc.constant(0), fc.nat(DAY_MS)),
    });
    const mostWithin = (times: readonly number[], spanMs: number): number =>
      Math.max(0, ...times.map((from) => times.filter((it) => it >= from && it < from + spanMs).length));

    const property = fc.property(fc.array(outcome, { maxLength: 20, size: 'max' }), (outcomes) => {
      const [orders, issues]: [number[], number[]] = [[], []];
      let attempts = NO_ATTEMPTS;
      let nowMs = DAY_MS;

      for (const { isIssued, crashes, tookMs, retryAfterMs } of outcomes) {
        expect(mayOrder(recordWith(null, { attempts }), nowMs)).toBe(true);
        orders.push(nowMs);
        attempts = afterBegin(attempts, nowMs);
        if (isIssued) issues.push(nowMs);
        if (isIssued) attempts = afterIssue(attempts);
        if (!crashes) attempts = afterFailure(attempts, { ...REFUSED, retryAfterMs }, nowMs + tookMs);

        const forbiddenUntilMs = nowMs + (crashes ? ORDER_TIMEOUT_MS : tookMs + retryAfterMs);
        expect(attempts.retryAtMs).toBeGreaterThanOrEqual(forbiddenUntilMs);
        expect(mayOrder(recordWith(null, { attempts }), attempts.retryAtMs - 1)).toBe(false);
        nowMs = attempts.retryAtMs;
      }

      expect(mostWithin(orders, HOUR_MS)).toBeLessThan(5);
      expect(mostWithin(issues, 7 * DAY_MS)).toBeLessThanOrEqual(5);
    });
    await fc.assert(property, { seed: SEED, numRuns: randomRuns(1_000) });
  });

  it('lets an operator skip the back-off, but neither Retry-After nor a running order', () => {
    const running = afterBegin(NO_ATTEMPTS, 0);
    const failed = afterFailure(running, { ...REFUSED, retryAfterMs: 10_000 }, 0);
    const mayRetry = (attempts: typeof failed, nowMs: number): boolean =>
      mayOrder(recordWith(null, { attempts: afterRetryRequest(attempts, nowMs) }), nowMs);

    expect([mayRetry(running, 10_000), mayRetry(failed, 9_999), mayRetry(failed, 10_000)]).toEqual([
      false,
      false,
      true,
    ]);
  });

  it('ignores a back-off that a clock from the future has set', () => {
    const attempts = afterFailure(afterBegin(NO_ATTEMPTS, 400 * DAY_MS), REFUSED, 400 * DAY_MS);
    expect(mayOrder(recordWith(null, { attempts }), DAY_MS)).toBe(true);
  });
});

describe('renewalFailure', () => {
  const failing = afterFailure(afterBegin(NO_ATTEMPTS, DAY_MS), REFUSED, DAY_MS + MINUTE_MS);

  it.each([
    ['three days after renewal was due', recordWith(held(1, 0, 90)), 63, /expires at .* not renewed/],
    ['before a short-lived certificate expires', recordWith(held(1, 0, 6)), 5, /expires at .* not renewed/],
    [
      'after three days without a certificate',
      recordWith(null, { attempts: failing }),
      4,
      /no certificate.*refused/,
    ],
    [
      'a week before a given certificate expires',
      recordWith(held(1, 0, 90), { source: { kind: 'given' } }),
      83,
      /--cert/,
    ],
  ])('begins %s', (_, record, day, sentence) => {
    expect(renewalFailure(record, NAME, day * DAY_MS - 1)).toBeNull();
    expect(renewalFailure(record, NAME, day * DAY_MS)).toMatch(sentence);
  });
});

describe('certificateWarning', () => {
  it('reports a certificate that has expired or is for another name, with the fix', () => {
    const warningOf = (certificate: HeldCertificate, day: number) =>
      certificateWarning(recordWith(certificate, { source: { kind: 'given' } }), NAME, day * DAY_MS);

    expect(warningOf(held(1, 0, 90), 1)).toBeNull();
    expect(warningOf(held(1, 0, 90), 90)).toMatch(/expired at .* --cert FILE/);
    expect(warningOf(held(1, 0, 90, false), 1)).toMatch(/not valid for chat.test.* --cert FILE/);
  });
});

import { describe, expect, it } from 'vitest';
import { MessageTally } from '../../bench/load/run-load.ts';
import type { Measurement } from '../../bench/measure.ts';
import { describePeers, parsePeers, PEERS, type PeerName } from '../../bench/peers/peers.ts';
import { peersReport, summarizePeers } from '../../bench/peers/peers-report.ts';
import { runPeers, type PeerSample, type PeersOptions } from '../../bench/peers/run-peers.ts';
import { installedVersion, parseVersion } from '../../bench/peers/servers.ts';
import type { System } from '../../bench/system/system.ts';
import { IS_DEEP } from '../support/test-depth.ts';

function sample(system: PeerName, round: number, rate: number, p99 = 1, inFlight = 1): PeerSample {
  const level = { inFlight, connections: 1 };
  const measurement: Measurement = {
    ...level,
    seconds: 1,
    rate,
    acknowledged: { count: rate, p50: 0.5, p99, p999: p99, max: p99 },
    pushed: null,
    refused: 0,
    acknowledgedInAll: rate,
    unanswered: 0,
    serverCpuUs: 20,
    clientCpuUs: 2,
    otherCores: 0,
    residentBytes: 0,
  };
  return { system, level, round, measurement };
}

describe('the summary of the peers benchmark', () => {
  const samples = [
    sample('conclave', 1, 100, 4),
    sample('conclave', 2, 200, 6),
    sample('conclave', 3, 900, 2),
    sample('redis', 3, 300, 2),
    sample('redis', 2, 400, 2),
    sample('redis', 1, 50, 1),
  ];

  it('has the median and range of the ratios within each round, not the ratio of the medians', () => {
    expect(summarizePeers(samples)).toMatchObject([
      { system: 'conclave', rate: 200, p99: 4, rateRatio: null, p99Ratio: null },
      {
        system: 'redis',
        rate: 300,
        rateRatio: { median: 2, lowest: 0.5, highest: 3 },
        p99Ratio: { median: 3, lowest: 1, highest: 4 },
      },
    ]);
  });

  it('compares only measurements of the same level', () => {
    const rows = summarizePeers([...samples, sample('conclave', 1, 70, 1, 8), sample('redis', 1, 10, 1, 8)]);
    expect(rows.map(({ rateRatio }) => rateRatio?.median)).toEqual([undefined, 2, undefined, 7]);
  });

  it('has no ratios without Conclave', () => {
    expect(summarizePeers([sample('etcd', 1, 5)])).toMatchObject([{ rateRatio: null, p99Ratio: null }]);
  });

  it('is printed with versions, guarantees and hardware', () => {
    const peers = describePeers(['conclave', 'redis'], () => '7.0.15');
    const report = peersReport(samples, peers, { at: 'now', commit: 'c', machine: '2 cores', node: 'v20' });
    expect(report).toMatch(/redis .* 2\.00 \(0\.50 to 3\.00\) \| +3\.00 \(1\.00 to 4\.00\)/);
    expect(report).toContain(`- redis 7.0.15: ${PEERS.redis.guarantee}`);
    expect(report).toContain('2 cores');
  });
});

describe('the systems of the peers benchmark', () => {
  it('are parsed from a list, which must not have an unknown name', () => {
    expect(parsePeers('redis,conclave,redis')).toEqual(['redis', 'conclave']);
    expect(() => parsePeers('redis,kafka')).toThrow('Systems are conclave, relay, etcd, nats, redis.');
  });

  it.each([
    ['etcd Version: 3.4.23\nGo Version: go1.19.8', '3.4.23'],
    ['nats-server: v2.9.10', '2.9.10'],
    ['Redis server v=7.0.15 malloc=jemalloc-5.3.0', '7.0.15'],
  ])('have their version read from %j', (output, version) => {
    expect(parseVersion(output)).toBe(version);
  });

  it('fail with the apt-get command if their programs are missing', () => {
    const findVersion: typeof installedVersion = (program) =>
      installedVersion({ ...program, command: `/nonexistent/${program.command}` });
    expect(() => describePeers(['conclave', 'etcd', 'redis'], findVersion)).toThrow(
      /apt-get install etcd-server redis-server$/,
    );
  });

  it.each([9, 11])('fail the check if they store %i of 10 acknowledged messages', async (stored) => {
    const system = { name: 'redis', stored: () => Promise.resolve(stored) } as System;
    const tally = new MessageTally(system);
    tally.add(system, sample('redis', 1, 10).measurement);
    await expect(tally.check()).rejects.toThrow(`but ${stored} are stored`);
  });
});

describe.each(['etcd', 'nats', 'redis'] as const)('the peers benchmark with real servers of %s', (name) => {
  const { program } = PEERS[name];
  const canRun = IS_DEEP && program !== null && installedVersion(program) !== null;

  it.runIf(canRun)('stores every write that it acknowledges', async () => {
    const options: PeersOptions = {
      systems: [name],
      levels: [{ inFlight: 8, connections: 2 }],
      rounds: 1,
      warmUpMs: 100,
      warmMs: 100,
      runMs: 2_000,
      signal: new AbortController().signal,
      say: () => undefined,
    };
    expect(await runPeers(options)).toMatchObject([{ system: name, measurement: { unanswered: 0 } }]);
  });
});

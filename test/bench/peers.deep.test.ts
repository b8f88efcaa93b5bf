/*
 * The peers benchmark compares Conclave with other replicated systems. It measures each system in several
 * rounds, at each level of load. A ratio is Conclave's figure divided by the other system's.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { MessageTally } from '../../bench/load/run-load.ts';
import type { Measurement } from '../../bench/measure.ts';
import { chooseContenders } from '../../bench/peers/contenders.ts';
import { describePeers, parsePeers, PEERS, type PeerName } from '../../bench/peers/peers.ts';
import { peersReport, summarizePeers } from '../../bench/peers/peers-report.ts';
import { parseRewrites } from '../../bench/peers/redis.ts';
import { runPeers, type PeerSample, type PeersOptions } from '../../bench/peers/run-peers.ts';
import { installedVersion, parseVersion } from '../../bench/peers/servers.ts';
import type { System } from '../../bench/system/system.ts';
import { NODE_FLAGS } from '../../src/cli/node/node-flags.ts';

interface Figures {
  readonly round: number;
  /** Acknowledged messages per second. */
  readonly rate: number;
  readonly p99?: number;
  /** The level of load. */
  readonly inFlight?: number;
}

/** A measurement of one second. */
function sample(system: PeerName, { round, rate, p99 = 1, inFlight = 1 }: Figures): PeerSample {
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
  return { system, level, round, warmUp: { counts: [rate], isSteady: true }, measurement, compactions: null };
}

describe('the summary of the peers benchmark', () => {
  // The ratios of the rates are 2, 0.5 and 3 in rounds 1 to 3. Those of the latencies are 4, 3 and 1.
  const samples = [
    sample('conclave', { round: 1, rate: 100, p99: 4 }),
    sample('conclave', { round: 2, rate: 200, p99: 6 }),
    sample('conclave', { round: 3, rate: 900, p99: 2 }),
    sample('redis', { round: 3, rate: 300, p99: 2 }),
    sample('redis', { round: 2, rate: 400, p99: 2 }),
    sample('redis', { round: 1, rate: 50, p99: 1 }),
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
    const rows = summarizePeers([
      ...samples,
      sample('conclave', { round: 1, rate: 70, inFlight: 8 }),
      sample('redis', { round: 1, rate: 10, inFlight: 8 }),
    ]);

    // Each level has a row for Conclave, without a ratio, and one for Redis.
    expect(rows.map(({ rateRatio }) => rateRatio?.median)).toEqual([undefined, 2, undefined, 7]);
  });

  it('has no ratios without Conclave', () => {
    expect(summarizePeers([sample('etcd', { round: 1, rate: 5 })])).toMatchObject([
      { rateRatio: null, p99Ratio: null },
    ]);
  });

  it('is printed with versions, guarantees and hardware', () => {
    const peers = describePeers(['conclave', 'redis'], () => '7.0.15');
    const report = peersReport(samples, peers, { at: 'now', commit: 'c', machine: '2 cores', node: 'v20' });

    // The row of Redis has the ratios of rate and latency, each as "median (lowest to highest)".
    expect(report).toMatch(/redis .* 2\.00 \(0\.50 to 3\.00\) \| +3\.00 \(1\.00 to 4\.00\)/);
    expect(report).toContain(`- redis 7.0.15: ${PEERS.redis.guarantee}`);
    expect(report).toContain('2 cores');
  });

  it('warns of each measurement whose warm-up reached no steady rate', () => {
    const cold = { ...sample('etcd', { round: 2, rate: 1 }), warmUp: { counts: [1], isSteady: false } };
    const report = peersReport([...samples, cold], [], { at: 'now', commit: 'c', machine: '', node: 'v20' });

    expect(report.split('\n').filter((line) => line.startsWith('Warning'))).toEqual([
      'Warning: in round 2 with 1 in flight, etcd reached no steady rate. Raise --warm-ms.',
    ]);
  });

  it('is printed with the compactions in each round, for the systems that report them', () => {
    const counted = [
      sample('conclave', { round: 1, rate: 1 }),
      { ...sample('redis', { round: 1, rate: 1 }), compactions: 3 },
      { ...sample('redis', { round: 2, rate: 1 }), compactions: 0 },
    ];
    const report = peersReport(counted, [], { at: 'now', commit: 'c', machine: '2 cores', node: 'v20' });

    expect(report.split('\n').filter((line) => line.startsWith('Compactions'))).toEqual([
      'Compactions that the three servers of redis started with 1 in flight, in each round: 3, 0.',
    ]);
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
    tally.add(system, sample('redis', { round: 1, rate: 10 }).measurement);

    await expect(tally.check()).rejects.toThrow(`but ${stored} are stored`);
  });
});

describe('the variants of Conclave in the peers benchmark', () => {
  const clone = join(import.meta.dirname, '../..');

  it('run directly before and after Conclave', () => {
    const contenders = chooseContenders({
      systems: ['relay', 'conclave'],
      v8Flags: '--a --b',
      beside: clone,
    });

    expect(contenders.map(({ name }) => name)).toEqual([
      expect.stringMatching(/^conclave in /),
      'conclave',
      'conclave --a --b',
      'relay',
    ]);
  });

  it.each([
    [{ systems: ['relay'], v8Flags: '--maglev' }, 'Add conclave to --systems.'],
    [{ systems: ['conclave'], v8Flags: 'maglev' }, 'must start with two dashes'],
    [{ systems: ['conclave'], beside: import.meta.dirname }, 'Give --beside a clone'],
  ] as const)('are refused with a fix for the choice %#', (choice, fix) => {
    expect(() => chooseContenders(choice)).toThrow(fix);
  });

  it.runIf(process.platform === 'linux')('pass their V8 flags last to every node', async () => {
    const [, variant] = chooseContenders({ systems: ['conclave'], v8Flags: '--maglev' });
    const system = await variant?.start(new AbortController().signal);
    try {
      const flags = system?.pids.map((pid) => {
        const words = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
        // The flags are between the path of Node.js and that of the program.
        return words.slice(1, words.indexOf('node', 1) - 1);
      });

      const expected = [...NODE_FLAGS, '--maglev'];
      expect(flags).toEqual([expected, expected, expected]);
    } finally {
      await system?.stop();
    }
  });
});

describe("the rewrites of Redis's append-only files", () => {
  const info = (rewrites: number, running = 0, scheduled = 0): string =>
    `aof_rewrite_in_progress:${running}\r\naof_rewrite_scheduled:${scheduled}\r\naof_rewrites:${rewrites}`;

  it('are added up over the servers', () => {
    expect(parseRewrites([info(2), info(10)])).toEqual({ started: 12, isPending: false });
  });

  it('are pending while one runs or is scheduled on any server', () => {
    expect(parseRewrites([info(1), info(1, 1, 0)]).isPending).toBe(true);
    expect(parseRewrites([info(1), info(1, 0, 1)]).isPending).toBe(true);
  });

  it('are not guessed if Redis does not count them', () => {
    expect(() => parseRewrites(['aof_enabled:1'])).toThrow('Install 7.0 or later.');
  });
});

describe.each(['etcd', 'nats', 'redis'] as const)('the peers benchmark with real servers of %s', (name) => {
  const { program } = PEERS[name];
  const canRun = program !== null && installedVersion(program) !== null;

  it.runIf(canRun)('stores every write that it acknowledges', async () => {
    const options: PeersOptions = {
      contenders: chooseContenders({ systems: [name] }),
      levels: [{ inFlight: 8, connections: 2 }],
      rounds: 1,
      warmUpMs: 100,
      warmMs: 100,
      runMs: 2_000,
      signal: new AbortController().signal,
      say: () => undefined,
    };

    const compactions: unknown = name === 'redis' ? expect.any(Number) : null;
    expect(await runPeers(options)).toMatchObject([
      { system: name, measurement: { unanswered: 0 }, compactions },
    ]);
  });
});

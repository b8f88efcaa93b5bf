/*
 * Runs a `RulesSwitch` for each member of a made-up cluster through generated weeks. The test keeps its own
 * record of how long each member has run the release, and checks every switch against it.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../src/base/units.ts';
import { RulesSwitch } from '../../../src/node/switch/rules-switch.ts';
import type { Countdowns } from '../../../src/node/switch/switch-note.ts';
import { assertCoveringAsync } from '../../support/assert-covering.ts';
import { Situations } from '../../support/generated-runs.ts';

const WEEK_MS = 7 * DAY_MS;
const [OLD, NEW] = [12, 13];

interface Member {
  readonly id: string;
  /** Null while it is down, or runs the old release. */
  process: RulesSwitch | null;
  note: Countdowns | null;
  /** When its backup was saved; null if it has none. */
  backupAtMs: number | null;
  /** How long it has run the new release, since it last ran the old one. */
  ranMs: number;
}

class Cluster {
  readonly members: Member[] = [];
  leader = 0;
  nowMs = 0;
  versionInUse = OLD;
  isHeld = false;
  isDiskFull = false;
  /** The time of each attempt to save a backup. */
  readonly attemptsAtMs: number[] = [];
  /** Runs once, while the next backup is being saved. */
  duringBackup: (() => void) | null = null;
  #heldAtMs = -Infinity;

  constructor(size: number) {
    for (let index = 0; index < size; index += 1) this.replace(index);
  }

  /** Starts a member with an empty folder. */
  replace(index: number): void {
    const member = { id: `n${index + 1}`, process: null, note: null, backupAtMs: null, ranMs: 0 };
    this.members[index] = member;
    this.start(member);
  }

  start(member: Member): void {
    member.process ??= new RulesSwitch({
      self: member.id,
      version: NEW,
      monotonicMs: () => this.nowMs,
      replica: () => ({
        hasCaughtUp: true,
        isLeader: member === this.members[this.leader],
        versionInUse: this.versionInUse,
        isHeld: this.isHeld,
        members: this.members.map(({ id }) => id),
      }),
      catchUp: async () => true,
      ask: async (node) => this.members.find(({ id }) => id === node)?.process?.status ?? null,
      raiseVersion: async () => {
        this.#checkSwitch(member);
        this.versionInUse = NEW;
        return { kind: 'done', what: '' };
      },
      note: {
        read: () => member.note,
        write: (counts) => void (member.note = counts),
        remove: () => void (member.note = null),
      },
      backup: {
        path: null,
        get isStored() {
          return member.backupAtMs !== null;
        },
        save: async () => {
          this.attemptsAtMs.push(this.nowMs);
          this.duringBackup?.();
          this.duringBackup = null;
          member.backupAtMs = this.isDiskFull ? null : this.nowMs;
          return this.isDiskFull ? { kind: 'failed', failure: 'disk', why: '' } : { kind: 'saved' };
        },
        remove: async () => void (member.backupAtMs = null),
      },
      logger: { info: () => undefined, warn: () => undefined },
    });
  }

  stop(member: Member): void {
    member.process?.saveCounts();
    member.process = null;
  }

  /** The old release runs on the member's folder, and deletes the note. */
  goBack(member: Member): void {
    Object.assign(member, { process: null, note: null, ranMs: 0 });
  }

  /** Lets time pass in equal steps. The leader is polled last in each. */
  async pass(ms: number, steps = 1): Promise<void> {
    for (let step = 0; step < steps; step += 1) {
      this.nowMs += ms / steps;
      if (this.isHeld) this.#heldAtMs = this.nowMs;

      const leader = this.members[this.leader]!;
      for (const member of [...this.members.filter((it) => it !== leader), leader]) {
        if (member.process !== null) member.ranMs += ms / steps;
        await member.process?.poll();
      }
    }
  }

  #checkSwitch(leader: Member): void {
    expect(leader).toBe(this.members[this.leader]);
    expect(leader.backupAtMs).toBe(this.nowMs);
    expect(this.isHeld).toBe(false);
    expect(this.nowMs - this.#heldAtMs).toBeGreaterThanOrEqual(DAY_MS);
    expect(this.members.filter(({ process, ranMs }) => process === null || ranMs < WEEK_MS)).toEqual([]);
  }
}

/** What can happen to the member at `index`, or to the cluster. */
const EVENTS: Readonly<Record<string, (cluster: Cluster, member: Member, index: number) => void>> = {
  stop: (cluster, member) => cluster.stop(member),
  crash: (_, member) => void (member.process = null),
  'start all': (cluster) => cluster.members.forEach((it) => cluster.start(it)),
  'go back': (cluster, member) => cluster.goBack(member),
  replace: (cluster, _, index) => cluster.replace(index),
  join: (cluster) => cluster.replace(cluster.members.length),
  failover: (cluster, _, index) => void (cluster.leader = index),
  'toggle hold': (cluster) => void (cluster.isHeld = !cluster.isHeld),
  'toggle disk': (cluster) => void (cluster.isDiskFull = !cluster.isDiskFull),
};

const events = fc.array(
  fc.record({
    name: fc.constantFrom(...Object.keys(EVENTS)),
    target: fc.nat(),
    isDuringBackup: fc.boolean(),
    afterMs: fc.constantFrom(MINUTE_MS, HOUR_MS, DAY_MS, 3 * DAY_MS, WEEK_MS - MINUTE_MS),
  }),
  { maxLength: 12 },
);

describe('the automatic switch of the rules', () => {
  it('waits for a week on every member, a backup and the end of a hold, and no longer', async () => {
    const situations = new Situations('switch among the events', 'failed backup', 'change during a backup');

    const property = fc.property(fc.integer({ min: 1, max: 3 }), events, async (size, drawn) => {
      const cluster = new Cluster(size);
      for (const { name, target, isDuringBackup, afterMs } of drawn) {
        await cluster.pass(afterMs);
        const index = target % cluster.members.length;
        const happen = (): void => EVENTS[name]!(cluster, cluster.members[index]!, index);
        // A leader that has stopped takes no further step, so only other members change during its backup.
        if (!isDuringBackup) happen();
        else
          cluster.duringBackup = () => {
            situations.note('change during a backup');
            if (index !== cluster.leader) happen();
          };
        situations.note(
          'failed backup',
          cluster.members.some((it) => it.note?.failure === 'disk'),
        );
      }
      situations.note('switch among the events', cluster.versionInUse === NEW);

      // Once nothing is in the way, only the rest of the week remains, or a day after a hold or a failure.
      // Each crash may have lost ten minutes.
      Object.assign(cluster, { isHeld: false, isDiskFull: false, duringBackup: null });
      for (const member of cluster.members) cluster.start(member);
      const restMs = Math.max(DAY_MS, ...cluster.members.map(({ ranMs }) => WEEK_MS - ranMs));
      await cluster.pass(restMs + drawn.length * 10 * MINUTE_MS);
      expect(cluster.versionInUse).toBe(NEW);
    });
    await assertCoveringAsync(property, 300, situations.reached);
  });

  it('doubles the pause after a failed backup up to a day, also across crashes', async () => {
    const cluster = new Cluster(1);
    const [member] = cluster.members as [Member];
    cluster.isDiskFull = true;
    await cluster.pass(WEEK_MS);
    expect(member.process?.status).toMatchObject({ failure: 'disk', retryMs: HOUR_MS });

    for (let hour = 0; hour < 80; hour += 1) {
      member.process = null;
      cluster.start(member);
      await cluster.pass(HOUR_MS);
    }
    expect(cluster.attemptsAtMs.map((ms) => (ms - WEEK_MS) / HOUR_MS)).toEqual([0, 1, 3, 7, 15, 31, 55, 79]);
  });

  it('deletes its backup a week after the switch, and then its note', async () => {
    const cluster = new Cluster(1);
    const [member] = cluster.members as [Member];
    await cluster.pass(WEEK_MS);
    cluster.stop(member);
    cluster.start(member);

    await cluster.pass(WEEK_MS - MINUTE_MS, 10);
    expect(member.backupAtMs).toBe(WEEK_MS);
    await cluster.pass(HOUR_MS, 2);
    expect(member).toMatchObject({ backupAtMs: null, note: null });
  });
});

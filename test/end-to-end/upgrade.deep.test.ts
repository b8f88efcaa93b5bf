/*
 * Upgrades a cluster under load from the current version to a made-up next release (next-version/). The rules
 * are the versioned behavior of the chat's state machine, which `/status` calls `behaviour`. Only the next
 * rules redirect messages for `OLD_NAME` to `NEW_NAME`, so such a message shows which rules a node applies.
 */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { THIS_RELEASE } from '../../src/node/release.ts';
import { BIN, Command } from '../support/command.ts';
import { ClusterUnderLoad } from '../support/cluster-under-load.ts';
import type { LineClient } from '../support/line-client.ts';
import type { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { buildNextProgram } from './next-version/build-next-program.ts';
import { OLD_NAME, NEW_NAME, NEXT_RELEASE } from './next-version/next-release.ts';

/** The newest format version that the current release reads, and the one that the next release reads. */
const CURRENT = THIS_RELEASE.program.reads.highest;
const NEXT = NEXT_RELEASE.program.reads.highest;
const TOO_OLD =
  `The cluster writes version ${NEXT} (rules ${NEXT}); this program reads versions 1 to ${CURRENT} (rules up to ${CURRENT}). Nothing was changed. ` +
  `Upgrade this node to a release that reads version ${NEXT}, as the other nodes do.`;
/** Makes `RealCluster.start` run the current version. */
const CURRENT_PROGRAM = undefined;

let load: ClusterUnderLoad;
let cluster: RealCluster;
let nextProgram: string;
let probes: readonly RulesProbe[];

beforeAll(async () => {
  // Small limits make the nodes take and send snapshots constantly.
  load = await ClusterUnderLoad.launch({
    storage: { segmentBytes: 65_536, snapshotBytes: 131_072, trailingBytes: 65_536 },
  });
  ({ cluster } = load);
  await load.whilePaused(async () => {
    nextProgram = await buildNextProgram(join(cluster.folder, 'next'));
  });
  const setup = await cluster.connect('n1');
  await setup.ask(`1|${NEW_NAME}`);
  await setup.ask('bye');
});

afterAll(() => load.remove());

/**
 * Repeats a command until it gives this exit code and text. On a busy machine, leaders change and nodes time
 * out.
 */
async function expectCommandResult(args: readonly string[], code: number, text: string): Promise<void> {
  let answer = { code: -1 as number | null, printed: '' };
  const asExpected = async (): Promise<boolean> => {
    const result = await Command.run([...args, '--config', cluster.config.file], cluster.folder);
    answer = { code: result.code, printed: `${result.stdout}${result.stderr}` };
    return answer.code === code && answer.printed.includes(text);
  };
  await until(`conclave ${args.join(' ')} says: ${text}`, asExpected).catch(() => undefined);
  expect(answer).toEqual({ code, printed: expect.stringContaining(text) });
}

/** Pauses the load first, because saturated nodes may not answer the status request in time. */
function expectStatus(text: string): Promise<void> {
  return load.whilePaused(() => expectCommandResult(['status'], 0, text));
}

/** Pauses the load, because a refused command changes nothing. */
function expectRefusal(args: readonly string[], code: number, text: string): Promise<void> {
  return load.whilePaused(() => expectCommandResult(args, code, text));
}

/**
 * Restarts a node cleanly with the given program. Then checks that it still applies the old rules, and that
 * all states match.
 */
async function restartWith(id: string, program: string | undefined): Promise<void> {
  expect(await cluster.kill(id, 'SIGTERM')).toEqual({ code: 0, signal: null });
  await load.untilProgress();
  await load.start(id, program);
  await cluster.untilNodeReady(id);
  await load.untilProgress();
  const probe = await RulesProbe.at(id);
  expect(await probe.write(), 'the cluster still uses the old rules').toBe('refused');
  await load.expectEqualStates();
}

/** Starts a stopped node with the next release, and checks that all states match. */
async function startWithNextProgram(id: string): Promise<void> {
  await load.start(id, nextProgram);
  await cluster.untilNodeReady(id);
  await load.expectEqualStates();
}

/** Starts a stopped node with the current release, and checks that it exits as too old. */
async function expectTooOld(id: string): Promise<void> {
  await load.start(id, CURRENT_PROGRAM);
  await cluster.untilEnded(id);
  expect(cluster.process(id).failure?.sentence).toBe(TOO_OLD);
  await load.untilProgress();
}

async function makeLeader(id: string): Promise<void> {
  await expectCommandResult(['transfer', id], 0, id);
  await until(`${id} leads`, async () => (await cluster.status(id))?.role === 'leader');
}

/** Waits for a node's status, which a busy node may be slow to return. */
function statusOf(id: string) {
  return until(`${id} returns its status`, () => cluster.status(id));
}

function allVersions() {
  return Promise.all(cluster.ids.map(async (id) => (await statusOf(id)).versions));
}

/**
 * A user who sends messages to `OLD_NAME` through one node, and records whether each was refused or
 * redirected.
 */
class RulesProbe {
  static #count = 0;
  readonly #client: LineClient;
  readonly #name: string;
  /** The outcome of each message, in order. */
  readonly outcomes: ('refused' | 'redirected')[] = [];

  private constructor(client: LineClient, name: string) {
    this.#client = client;
    this.#name = name;
  }

  static async at(id: string): Promise<RulesProbe> {
    const client = await cluster.connect(id);
    RulesProbe.#count += 1;
    const name = `mourner-${RulesProbe.#count}`;
    await client.ask(`1|${name}`);
    return new RulesProbe(client, name);
  }

  /** Sends one message. Its text is its index in `outcomes`. */
  async write(): Promise<'refused' | 'redirected'> {
    const line = `3|${OLD_NAME}|${this.outcomes.length}`;
    const reply = await until('the message has a definite outcome', async () => {
      const answer = await this.#client.ask(line);
      return answer.includes('nothing was done') ? undefined : answer;
    });
    const outcome = reply === `Receiver: ${OLD_NAME} doesn't exist` ? 'refused' : 'redirected';
    if (outcome === 'redirected')
      expect(reply).toBe(`message from ${this.#name} has been delivered to ${NEW_NAME}'s mailbox`);
    this.outcomes.push(outcome);
    return outcome;
  }

  async writeUntilRedirected(): Promise<void> {
    await until('the next rules apply', async () => (await this.write()) === 'redirected');
  }

  /** The lines that this probe should have left in the mailbox of `NEW_NAME`. */
  get redirected(): readonly string[] {
    return this.outcomes.flatMap((outcome, index) =>
      outcome === 'redirected' ? [`${this.#name} sends: ${index}`] : [],
    );
  }
}

// Each test continues from the previous one.
describe('a rolling upgrade under load', () => {
  it('upgrades and downgrades single nodes while all states stay equal', async () => {
    await restartWith('n1', nextProgram);
    await restartWith('n2', nextProgram);
    await restartWith('n2', CURRENT_PROGRAM);
  });

  it('refuses to activate the new version until all nodes support it, and reports progress', async () => {
    await makeLeader('n3');
    // After the previous test, only n1 runs the next release. An old leader and a new one explain the refusal
    // differently.
    await expectRefusal(
      ['upgrade'],
      1,
      `n1 runs a newer program, which reads version ${NEXT}; the leader, n3, reads only up to version ${CURRENT}: upgrade n3 first`,
    );
    await makeLeader('n1');
    await expectRefusal(
      ['upgrade'],
      1,
      `n2 and n3 run programs that do not read version ${NEXT}: upgrade there first`,
    );
    await expectStatus(
      `the protections in version ${NEXT} of the rules are off, because n2 and n3 run an older release.`,
    );

    await restartWith('n2', nextProgram);
    await cluster.kill('n3', 'SIGTERM');
    await cluster.leader();
    await load.untilProgress();
    await expectRefusal(['upgrade'], 1, 'n3 cannot be reached, so the versions supported there are unknown');

    // All nodes can now read the next version, but none uses it before the switch.
    await startWithNextProgram('n3');
    const versions = { writes: CURRENT, behaviour: CURRENT, highestReadable: NEXT };
    expect(await allVersions()).toEqual([versions, versions, versions]);
    probes = await Promise.all(cluster.ids.map((id) => RulesProbe.at(id)));
    for (const probe of probes) expect(await probe.write()).toBe('refused');
  });

  it('switches all nodes to the new format and rules at the same log entry', async () => {
    await expectStatus(
      `(in 7 days), and then cannot go back. To postpone that, run ${BIN} upgrade --hold. To switch now, run ${BIN} backup FILE && ${BIN} upgrade`,
    );
    const probing = Promise.all(probes.map((probe) => probe.writeUntilRedirected()));
    await expectCommandResult(['upgrade'], 0, `the cluster writes version ${NEXT}`);
    await probing;
    const versions = { writes: NEXT, behaviour: NEXT, highestReadable: NEXT };
    expect(await allVersions()).toEqual([versions, versions, versions]);
    for (const probe of probes) expect(await probe.write()).toBe('redirected');
    await load.untilProgress();
    await load.expectEqualStates();
    await expectCommandResult(['upgrade'], 0, `the cluster writes version ${NEXT} already`);
  });

  it('replays old entries under the old rules after a restart', async () => {
    await cluster.kill('n1');
    await load.untilProgress();
    // If n1 redirected the messages that were once refused, its state would differ from the others'.
    await startWithNextProgram('n1');
  });

  it('refuses to start or join with the old release, explains why, and damages no data', async () => {
    await cluster.kill('n2', 'SIGTERM');
    await load.untilProgress();
    await expectTooOld('n2');
    await startWithNextProgram('n2');

    // The old release is also refused with an empty folder, and as a new node.
    await cluster.kill('n3');
    rmSync(cluster.dataDir('n3'), { recursive: true });
    await expectTooOld('n3');
    await startWithNextProgram('n3');
    await cluster.untilVoting('n3');

    const at = formatAddress(cluster.node('n1').http);
    await expectRefusal(
      ['node', 'n4', '--join', at],
      2,
      `n4 cannot join: the cluster uses data format ${NEXT}, but this version supports versions 1 to ${CURRENT}. Install the version that the other nodes run.`,
    );
    expect((await statusOf('n1')).members).toHaveLength(3);
  });

  it('loses and duplicates no message under either version of the rules', async () => {
    const reader = await cluster.connect('n2');
    const [, ...found] = await reader.askAll(`4|${NEW_NAME}123`);
    expect(found.toSorted()).toEqual(probes.flatMap(({ redirected }) => redirected).toSorted());
    await load.expectNothingLost();
  });
});

import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import packageJson from '../../package.json' with { type: 'json' };
import { createCommandClient, type CommandClient } from '../../src/client/create-client.ts';
import type { PushedMessage } from '../../src/client/server-line.ts';
import { requestHttp } from '../../src/cli/api/query-node.ts';
import { VERSION_WITH_PEOPLE } from '../../src/chat/versions.ts';
import { formatAddress } from '../../src/config/address.ts';
import { THIS_RELEASE } from '../../src/node/release.ts';
import { Command } from '../support/command.ts';
import { IS_DEEP } from '../support/random-runs.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { NOTHING_WRONG, reckon } from '../support/reckoning.ts';
import { NumberedTalker, PlainTalker, untilHeardAnew } from '../support/talkers.ts';
import { until } from '../support/until.ts';
import { Dialogue } from '../releases/dialogue.ts';
import { expectWhole } from '../releases/expect-whole.ts';
import { contentsOf, RELEASES, unpackData, unpackProgram } from '../releases/stored-release.ts';

const LISTENER = 'listener';
const MOVED_PEERS = new URL('../releases/moved-peers.js', import.meta.url).href;

/** What is kept of the present release is no earlier one. */
const EARLIER = RELEASES.filter((version) => version !== packageJson.version);

describe.runIf(IS_DEEP).each(EARLIER)('nodes of version %s, with what they had stored', (version) => {
  const contents = contentsOf(version);
  const received: PushedMessage[] = [];
  let cluster: RealCluster;
  let listener: CommandClient;
  let program: NumberedTalker;
  let person: PlainTalker;

  beforeAll(async () => {
    cluster = await RealCluster.prepare();
    unpackData(version, cluster.folder);
    const old = unpackProgram(version, join(cluster.folder, 'old'));
    const moved = contents.nodes.map(({ id, peer }) => [peer, cluster.node(id).peer]);
    vi.stubEnv('NODE_OPTIONS', `--import ${MOVED_PEERS}`);
    vi.stubEnv('MOVED_PEERS', JSON.stringify(Object.fromEntries(moved)));
    for (const id of cluster.ids) cluster.start(id, old);
    await cluster.untilReady();
    listener = createCommandClient({
      nodes: cluster.clientNodes('n2'),
      onMessage: (message) => received.push(message),
    });
    await listener.send(`1|${LISTENER}`);
    program = new NumberedTalker('program-1', [LISTENER], cluster, 'n1');
    person = new PlainTalker('person-3', [LISTENER], cluster, 'n3');
    await program.join();
    await person.join();
  });

  afterAll(async () => {
    vi.unstubAllEnvs();
    for (const talker of [program, person]) talker?.stop();
    await Promise.all([listener?.close(0), program?.close(0)]);
    await cluster?.remove();
  });

  /** Stops a node in good order and starts it with the present program. */
  async function upgrade(id: string): Promise<void> {
    expect(await cluster.kill(id, 'SIGTERM')).toEqual({ code: 0, signal: null });
    cluster.start(id);
    await cluster.untilNodeReady(id);
    await untilHeardAnew([program, person]);
  }

  /** Hands leadership over. Whom a node names as its leader is asked where it is now, not where its log has it. */
  async function lead(to: string): Promise<void> {
    await until(`${to} leads`, async () => {
      const leader = (await cluster.status(to))?.leader;
      if (leader === to) return true;
      if (leader !== null && leader !== undefined)
        await requestHttp(formatAddress(cluster.node(leader).http), '/transfer', {
          method: 'POST',
          body: { to },
          timeoutMs: 10_000,
        }).catch(() => undefined);
      return false;
    });
    await untilHeardAnew([program, person]);
  }

  /** The newest version is in force from here on. Leaders may change meanwhile. */
  async function raiseVersion(): Promise<void> {
    const written = `the cluster writes version ${THIS_RELEASE.program.reads.highest}`;
    await until(written, async () => {
      const { stdout } = await Command.run(['upgrade', '--config', cluster.config.file], cluster.folder);
      return stdout.startsWith(written);
    });
    await untilHeardAnew([program, person]);
  }

  it('are upgraded one by one while people talk, whoever leads, and then all together: nothing is lost or doubled', async () => {
    const talkers = [program, person];
    const talks = talkers.map((talker) => talker.talk());
    // An old node leads from here on.
    await upgrade('n1');
    await lead('n1');
    await upgrade('n2');
    await upgrade('n3');
    const early = await cluster.connect('n1');
    const knowsPeople = ((await cluster.status('n1'))?.versions.behaviour ?? 0) >= VERSION_WITH_PEOPLE;
    expect(await early.ask('password|old|new')).toContain(
      knowsPeople ? 'Please create or login your account first' : '"password" is no command',
    );
    await raiseVersion();
    for (const talker of talkers) talker.stop();
    await Promise.all(talks);
    const last = { to: LISTENER, text: 'program-1 1000000' };
    await program.say(last);
    await until('everything has been read', () => received.some(({ text }) => text === last.text));
    expect(reckon(talkers, LISTENER, received)).toEqual(NOTHING_WRONG);
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
  });

  it('have all of it afterwards', async () => {
    await expectWhole(contents, async () => new Dialogue(await cluster.connect('n2')));
  });

  it('have rooms and history then, on every node', async () => {
    const [ann, bob] = [await cluster.connect('n1'), await cluster.connect('n3')];
    for (const [client, name] of [
      [ann, 'ann-of-today'],
      [bob, 'bob-of-today'],
    ] as const)
      await client.ask(`1|${name}`);
    expect(await ann.ask('create|#today')).toBe('[you created #today]');
    expect(await bob.ask('join|#today')).toBe('[you are in #today]');
    expect(await ann.nextLine()).toBe('[bob-of-today joined #today]');
    expect(await bob.ask('3|#today|hello')).toBe('[sent to #today]');
    expect(await ann.nextLine()).toBe('bob-of-today in #today: hello');
    expect(await ann.ask('history|#today|1')).toMatch(/ bob-of-today: hello\]$/);
  });
});

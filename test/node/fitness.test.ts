import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import { MIB } from '../../src/base/units.ts';
import { Fitness } from '../../src/node/fitness.ts';
import { LOG_RESERVE_BYTES } from '../../src/uploads/file-folder.ts';

const MAX_UPLOAD_BYTES = 25 * MIB;

interface Machine {
  hasCertificate: boolean;
  isDiskSlow: boolean;
  spareMB: number;
  isReady: boolean;
  runsKeepalived: boolean;
  link: 'answers' | 'refuses' | 'silent';
}

const SOUND: Machine = {
  hasCertificate: true,
  isDiskSlow: false,
  spareMB: 900,
  isReady: true,
  runsKeepalived: true,
  link: 'answers',
};

function clusterOf(machines: readonly Machine[]) {
  const ids = machines.map((_, index) => nodeId(`n${index + 1}`));
  const world = { nowMs: 0, requests: 0 };
  const nodes: Fitness[] = machines.map(
    (machine, own) =>
      new Fitness({
        condition: () => ({
          hasCertificate: machine.hasCertificate,
          isDiskSlow: machine.isDiskSlow,
          freeBytes: LOG_RESERVE_BYTES + machine.spareMB * MIB,
          maxUploadBytes: MAX_UPLOAD_BYTES,
        }),
        isReady: () => machine.isReady,
        others: () => ids.filter((_, index) => index !== own),
        ask: async (peer) => {
          world.requests += 1;
          const index = ids.indexOf(peer);
          if (machines[index]!.link === 'refuses') throw new Error('refused');
          if (machines[index]!.link === 'silent') await new Promise(() => undefined);
          return nodes[index]!.report();
        },
        nowMs: () => world.nowMs,
      }),
  );

  /** Lets a second pass, in which each keepalived asks. Returns the machines that may hold the address. */
  const check = async (): Promise<Machine[]> => {
    world.nowMs += 1_000;
    const mayHold = await Promise.all(
      machines.map(async ({ runsKeepalived, isReady }, index) => {
        return runsKeepalived && (await nodes[index]!.reasonToStepBack('keepalived')) === null && isReady;
      }),
    );
    return machines.filter((_, index) => mayHold[index]);
  };
  return { nodes, world, check };
}

const machine = fc.record<Machine>({
  hasCertificate: fc.boolean(),
  isDiskSlow: fc.boolean(),
  spareMB: fc.constantFrom(-145, 0, 3, 25, 900),
  isReady: fc.boolean(),
  runsKeepalived: fc.boolean(),
  link: fc.constant('answers'),
});

/** What a user gets from a machine, with the more important part first. */
const serviceOf = ({ hasCertificate, isDiskSlow, spareMB }: Machine): string =>
  [hasCertificate, !isDiskSlow, spareMB >= 25, spareMB > 0].map(Number).join('');

describe('the fitness of nodes', () => {
  it('leaves the address to exactly the best machines that can take it, whatever came before', async () => {
    const changes = fc.array(fc.tuple(machine, machine), { minLength: 1, maxLength: 5 });
    await fc.assert(
      fc.asyncProperty(changes, async (pairs) => {
        const machines = pairs.map(([before]) => ({ ...before }));
        const { check } = clusterOf(machines);
        await check();

        pairs.forEach(([, after], index) => Object.assign(machines[index]!, after));
        for (let second = 0; second < 3; second++) await check();

        const able = machines.filter(({ isReady, runsKeepalived }) => isReady && runsKeepalived);
        const best = able.map(serviceOf).toSorted().at(-1);
        expect(await check()).toEqual(able.filter((it) => serviceOf(it) === best));
      }),
    );
  });

  it("sends a proxy to a peer with space, although that peer's machine has no keepalived", async () => {
    const { nodes } = clusterOf([
      { ...SOUND, spareMB: -145 },
      { ...SOUND, runsKeepalived: false },
    ]);
    expect(await nodes[0]!.reasonToStepBack('proxy')).toBe(
      'this node has too little disk space for uploads, and n2 is better off',
    );
    expect(await nodes[1]!.reasonToStepBack('proxy')).toBeNull();
  });

  it('keeps a proxy on a node whose disk is only slow', async () => {
    const { nodes } = clusterOf([{ ...SOUND, isDiskSlow: true }, SOUND]);
    expect(await nodes[0]!.reasonToStepBack('proxy')).toBeNull();
  });

  it.each(['refuses', 'silent'] as const)(
    'takes the address back from a better peer that %s',
    async (link) => {
      const machines = [{ ...SOUND, hasCertificate: false }, { ...SOUND }];
      const { check, world } = clusterOf(machines);
      await check();
      expect(await check()).toEqual([machines[1]]);

      Object.assign(machines[1]!, { link, runsKeepalived: false });
      const requestsBefore = world.requests;
      for (let second = 0; second < 3; second++) await check();
      expect(await check()).toEqual([machines[0]]);
      if (link === 'silent') expect(world.requests - requestsBefore).toBe(1);
    },
  );

  it('asks no peer while it lacks nothing, and each once for many checks at a time', async () => {
    const { nodes, world } = clusterOf([SOUND, { ...SOUND, spareMB: 0 }, SOUND]);
    await nodes[0]!.reasonToStepBack('proxy');
    expect(world.requests).toBe(0);

    for (let count = 0; count < 50; count++) await nodes[1]!.reasonToStepBack('proxy');
    expect(world.requests).toBe(2);
  });
});

/*
 * The leader keeps a member until a majority of the remaining voters has its files.
 *
 * `RemovalGuard` asks all members for their lists of files in the background, which is a "survey".
 * `objection` answers from the last survey: why a member must stay, or null if it may go. The member to
 * remove is always n1.
 */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import { RemovalGuard } from '../../src/node/removal-guard.ts';
import { initialMember } from '../../src/raft/driver/members-payload.ts';
import { addressesOf } from '../raft/driver/support/memory-cluster.ts';

const n1 = nodeId('n1');
const CHECKING = 'still checking';

/**
 * A guard with a `world` that the test can change. Each file is a letter, and has 10 bytes. Every node that
 * responds is also receiving the file b, and has 4 bytes of it.
 * @param files the files of the chat.
 * @param held the files of each member, or null if it does not respond.
 */
function guardOf(
  files: string,
  held: Record<string, string | null>,
  roleOfN1: 'voter' | 'learner' = 'voter',
) {
  const world = {
    files,
    held,
    term: 1,
    /** Whether the leader has caught up. */
    isCurrent: true,
    /** A node that takes part in Raft, although it does not list its files. */
    silent: '',
    /** The files whose copies no node has verified yet. */
    unverified: '',
    nowMs: 0,
  };
  const members = Object.keys(held).map((id) => ({
    ...initialMember(addressesOf(nodeId(id)), id),
    ...(id === n1 && { role: roleOfN1 }),
  }));

  const guard = new RemovalGuard({
    source: {
      referencedFiles: () => Array.from(world.files, (id) => ({ id, bytes: 10 })),
      inventoryOf: async (node) => {
        const ids = world.held[node];
        if (typeof ids !== 'string') throw new Error('connection refused');
        return {
          held: new Map(Array.from(ids, (id) => [id, 10])),
          arriving: new Map([['b', 4]]),
          unverified: new Map(Array.from(world.unverified, (id) => [id, 10])),
          beyondRepair: [],
          problem: null,
        };
      },
    },
    term: () => world.term,
    catchUp: async () => world.isCurrent,
    isAlive: (node) => world.held[node] !== null || world.silent === node,
    nowMs: () => world.nowMs,
  });

  const ask = (): string | null => guard.objection(members, n1, 'requested');

  /** Lets the next survey run, and returns the objection to removing n1. */
  const afterSurvey = async (): Promise<string | null> => {
    // The first question starts the wait for a survey, and the second one, a second later, starts the survey.
    ask();
    world.nowMs += 1_000;
    ask();
    await new Promise(setImmediate);
    return ask();
  };
  return { world, guard, members, ask, afterSurvey };
}

describe('RemovalGuard', () => {
  it('objects with the count until a majority of the remaining voters has each file', async () => {
    const { world, guard, afterSurvey } = guardOf('abc', { n1: 'abc', n2: 'abc', n3: 'a', n4: '' });
    expect(await afterSurvey()).toMatch(/2 files must first be copied .*\(n3 lacks 2; n4 lacks 2\)/);
    // n3 and n4 each lack 10 bytes of c and 6 of b.
    expect(guard.postponed).toMatchObject([{ node: 'n1', files: 2, missingBytes: 32 }]);

    // The majority may be a different one for each file.
    Object.assign(world.held, { n3: 'ab', n4: 'c' });
    expect(await afterSurvey()).toBeNull();
    expect(guard.postponed).toEqual([]);
  });

  it('does not wait for a file that no reachable node has', async () => {
    expect(await guardOf('ab', { n1: 'a', n2: 'a' }).afterSurvey()).toBeNull();
    expect(await guardOf('ab', { n1: null, n2: 'a', n3: 'a' }).afterSurvey()).toBeNull();
  });

  it.each(['voter', 'learner'] as const)(
    'keeps an unreachable, replaced %s that may have a last copy',
    async (role) => {
      const { world, guard, members, afterSurvey } = guardOf('ab', { n1: null, n2: 'a', n3: 'a' }, role);
      await afterSurvey();
      expect(guard.objection(members, n1, 'replaced')).toContain('may hold the last copy of 1 file');

      Object.assign(world.held, { n2: 'ab', n3: 'ab' });
      await afterSurvey();
      expect(guard.objection(members, n1, 'replaced')).toBeNull();
    },
  );

  it('waits until the copies are verified, unless an operator removes a dead member', async () => {
    const { world, guard, members, afterSurvey } = guardOf('a', { n1: 'a', n2: 'a', n3: 'a' });
    world.unverified = 'a';
    expect(await afterSurvey()).toContain('must first verify');

    world.held['n1'] = null;
    expect(await afterSurvey()).toBeNull();
    expect(guard.objection(members, n1, 'replaced')).toContain('must first verify');
  });

  it('allows no removal on a survey for another member, whose copies were not verified', async () => {
    const { guard, members, afterSurvey } = guardOf('a', { n1: 'a', n2: 'a' });
    await afterSurvey();
    expect(guard.objection(members, nodeId('n2'), 'requested')).toContain(CHECKING);

    await afterSurvey();
    expect(guard.objection(members, nodeId('n2'), 'requested')).toBeNull();
  });

  it('keeps a learner only for the files that it has itself', async () => {
    expect(await guardOf('ab', { n1: null, n2: 'ab', n3: '' }, 'learner').afterSurvey()).toBeNull();
    expect(await guardOf('ab', { n1: 'a', n2: 'ab', n3: 'a' }, 'learner').afterSurvey()).toBeNull();
    expect(await guardOf('ab', { n1: 'a', n2: 'ab', n3: '' }, 'learner').afterSurvey()).toContain('1 file');
  });

  it('does not count an unreachable voter as a copy', async () => {
    expect(await guardOf('a', { n1: 'a', n2: 'a', n3: null }).afterSurvey()).toContain('n3 is unreachable');
  });

  it('does not take a running node that fails to list its files for a dead one', async () => {
    const { world, afterSurvey } = guardOf('a', { n1: null, n2: '' });
    world.silent = 'n1';
    expect(await afterSurvey()).toContain('n1 did not list its files');
  });

  it('needs only one remaining copy of a file that is sent during the wait', async () => {
    const { world, afterSurvey } = guardOf('a', { n1: 'a', n2: 'a', n3: '' });
    await afterSurvey();

    Object.assign(world, { files: 'ab', held: { n1: 'ab', n2: 'a', n3: 'a' } });
    expect(await afterSurvey()).toContain('1 file');

    Object.assign(world, { files: 'abc', held: { n1: 'abc', n2: 'abc', n3: 'a' } });
    expect(await afterSurvey()).toBeNull();
  });

  it('trusts no survey of an earlier term, and makes none before the leader has caught up', async () => {
    const { world, ask, afterSurvey } = guardOf('', { n1: '', n2: '' });
    expect(await afterSurvey()).toBeNull();

    Object.assign(world, { term: 2, isCurrent: false });
    expect(ask()).toContain(CHECKING);
    expect(await afterSurvey()).toContain(CHECKING);
  });

  it('allows no removal on an old survey', async () => {
    const { world, ask, afterSurvey } = guardOf('a', { n1: 'a', n2: 'a' });
    expect(await afterSurvey()).toBeNull();

    // A survey allows a removal for five seconds.
    world.nowMs += 6_000;
    expect(ask()).toContain(CHECKING);
  });
});

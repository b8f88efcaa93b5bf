/*
 * Messages that a user sent while blocked stay hidden after `unblock`, so the state remembers lifted blocks.
 */

import { describe, expect, it } from 'vitest';
import { encodeGenesis } from '../../../src/chat/command-codec.ts';
import type { Team } from './team.ts';
import { teamWithLimits } from './team-with-limits.ts';

describe('history of lifted blocks', () => {
  /** ann blocks and unblocks ben `times` times. He posts during and after each block. */
  function afterBlocks(times: number): Team {
    const team = teamWithLimits({ blocked: 1 });
    for (let at = 0; at < times; at += 1) {
      team.ann.send('block|ben');
      team.ben.send('3|#hall|hidden');
      team.ann.send('unblock|ben');
      team.ben.send('3|#hall|shown');
    }
    return team;
  }

  /** How many lines with this text ann sees in the history of #hall. */
  const count = (team: Team, text: string) =>
    team.request(team.ann, 'history|#hall|100').filter((line) => line.endsWith(text)).length;

  it('keeps hiding the messages sent during every block', () => {
    const team = afterBlocks(7);
    expect([count(team, 'hidden'), count(team, 'shown')]).toEqual([0, 7]);
  });

  it('refuses a block beyond the limit on active blocks when the state is full', () => {
    const team = afterBlocks(3);
    const limits = { ...team.machine.limits, stateBytes: 1 };
    // Lower the memory limit to one byte, so that the state is full.
    team.machine.genesis(encodeGenesis(limits));

    expect(team.outcome(team.ann, 'block|ben')).toMatch(/^full/);
  });

  it('allows ten times the limit in total, and still allows unblocking then', () => {
    const team = afterBlocks(9);
    expect(team.outcome(team.ann, 'block|ben')).toMatch(/^ok/);
    team.ben.send('3|#hall|hidden');
    expect(team.outcome(team.ann, 'unblock|ben')).toMatch(/^ok/);

    expect(team.outcome(team.ann, 'block|cleo')).toMatch(/^full\|\[you have blocked people 10 times/);
  });
});

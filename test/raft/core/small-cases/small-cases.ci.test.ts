/* The larger enumerations of `small-cases.test.ts`. */

import { describe, expect, it } from 'vitest';
import { allFollowerCases, runFollowerCase } from './follower.ts';
import { acknowledgements, allLeaderCases, runLeaderCase } from './leader.ts';
import { runAll } from './stored-server.ts';
import { allPairsOfRequests, runVoterCase } from './voter.ts';

describe('on logs of up to three entries and three terms', () => {
  it('a follower obeys its rules in all 659,472 cases of two inputs', () => {
    expect(runAll(allFollowerCases(3), runFollowerCase)).toBe(659_472);
  });

  it('a voter obeys its rules in all 157,696 cases of two requests', () => {
    expect(runAll(allPairsOfRequests(3), runVoterCase)).toBe(157_696);
  });

  it('a leader obeys its rules in all 150,612 cases of acknowledgements, with up to four nodes', () => {
    expect(runAll(allLeaderCases(3, acknowledgements), runLeaderCase)).toBe(150_612);
  });
});

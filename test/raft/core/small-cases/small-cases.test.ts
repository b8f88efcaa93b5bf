/*
 * Checks the paper's rules on one real core, in every small case. Logs have three terms. Between two inputs,
 * a write may complete, or the server may restart. CI adds the logs of three entries.
 *
 * Whole clusters rarely put two rare events into one turn, so these tests enumerate the inputs. The titles
 * give the bounds and the number of cases, and fast-check samples longer ones.
 * - A follower gets any two appends, heartbeats or snapshots of one leader. It acknowledges and commits only
 *   that leader's entries, and acknowledges only what is on disk.
 * - A voter gets any two requests for votes or pre-votes. It gives one vote a term, to a log that is up to
 *   date, and stores it before the reply. With two requests, each candidate has the voter's log or lacks its
 *   last entry. A single request is tried with every log.
 * - A leader gets every vector of responses, also with a learner, and with itself removed. It commits, and
 *   confirms a read, exactly when a majority of the voters allows it.
 *
 * Any of a follower's entries can be a membership, in the sampled cases and with one input on logs of up to
 * two entries. After each step, its membership must equal that of a new core with the same snapshot and log.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { randomRuns } from '../../../support/test-depth.ts';
import { allFollowerCases, allMembershipCases, anyFollowerCase, runFollowerCase } from './follower.ts';
import {
  acknowledgements,
  allLeaderCases,
  anyLeaderCase,
  heartbeatResponses,
  runLeaderCase,
} from './leader.ts';
import { runAll } from './stored-server.ts';
import { allPairsOfRequests, allSingleRequests, anyVoterCase, runVoterCase } from './voter.ts';

const SAMPLES = { numRuns: randomRuns(12_000) };

describe("a follower acknowledges and commits only the leader's entries, and acknowledges only from disk", () => {
  it('in all 87,488 cases of two inputs, on logs of up to two entries', () => {
    expect(runAll(allFollowerCases(2), runFollowerCase)).toBe(87_488);
  });

  it('in sampled cases of up to ten steps, with a leader of up to six entries', async () => {
    await fc.assert(fc.property(anyFollowerCase, runFollowerCase), SAMPLES);
  });
});

describe("a follower's membership equals that of a new core with the same snapshot and log", () => {
  it('in all 5,858 cases of one input, on logs of up to two commands or memberships', () => {
    expect(runAll(allMembershipCases(2), runFollowerCase)).toBe(5_858);
  });
});

describe('a voter gives one vote a term, to a log that is up to date, and stores it before the reply', () => {
  it('in all 12,800 cases of one request, on logs of up to three entries', () => {
    expect(runAll(allSingleRequests(), runVoterCase)).toBe(12_800);
  });

  it('in all 26,624 cases of two requests, on logs of up to one entry', () => {
    expect(runAll(allPairsOfRequests(1), runVoterCase)).toBe(26_624);
  });

  it('in sampled cases of up to ten steps, on logs of up to six entries', async () => {
    await fc.assert(fc.property(anyVoterCase, runVoterCase), SAMPLES);
  });
});

describe('a leader commits, and confirms a read, exactly when a majority of the voters allows it', () => {
  it('in all 12,036 cases of acknowledgements, with up to four nodes and one earlier entry', () => {
    expect(runAll(allLeaderCases(1, acknowledgements), runLeaderCase)).toBe(12_036);
  });

  it('in all 7,680 cases of responses to heartbeats, with up to four nodes and three earlier entries', () => {
    expect(runAll(allLeaderCases(3, heartbeatResponses), runLeaderCase)).toBe(7_680);
  });

  it('in sampled cases of up to twelve steps, with up to five nodes and six earlier entries', async () => {
    await fc.assert(fc.property(anyLeaderCase, runLeaderCase), SAMPLES);
  });
});

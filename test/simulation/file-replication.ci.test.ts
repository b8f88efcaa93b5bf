import { describe, expect, it } from 'vitest';
import { seedsOfRuns } from '../support/generated-runs.ts';
import { randomRuns } from '../support/test-depth.ts';
import { FileWorld } from './files/file-world.ts';

describe('file replication under crashes, lost or full disks, aborted uploads and deletions', () => {
  it('stores a file on a majority before it is sent, copies it to all nodes and leaves no orphans', () => {
    // `run` injects random faults for 400 steps, lets the cluster recover, and throws if a check fails.
    for (let seed = 1; seed <= randomRuns(400); seed++)
      expect(() => new FileWorld(seed).run(400), `seed ${seed}`).not.toThrow();
  });

  it('counts only voters for that majority, if learners take uploads too', () => {
    let learnerUploadCount = 0;
    for (const seed of seedsOfRuns(randomRuns(96))) {
      const world = new FileWorld(seed, 1 + (seed % 2));
      expect(() => world.run(400), `seed ${seed}`).not.toThrow();
      learnerUploadCount += world.learnerUploadCount;
    }
    expect(learnerUploadCount).toBeGreaterThan(0);
  });
});

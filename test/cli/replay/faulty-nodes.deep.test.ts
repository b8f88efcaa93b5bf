/*
 * Plants bugs in the Raft core of an in-memory cluster, and replays its recordings with the correct command.
 *
 * A node records the inputs of its core, and checksums of the effects. `conclave replay` feeds those inputs
 * to its own core, compares the effects, and writes an HTML page with one `<article>` for each step.
 * `recordEventfulRun` runs a cluster, and returns each node's recording as JSON.
 */

import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build, type Plugin } from 'esbuild';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { replayCommand } from '../../../src/cli/replay/replay.ts';
import type { Recording } from '../../../src/raft/driver/flight-recorder.ts';
import { plant, plantedByUs, type Mutant } from '../../mutants/mutant.ts';
import { MUTANTS } from '../../mutants/planted/index.ts';
import { PROJECT } from '../../mutants/project-copies.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { recordEventfulRun } from './eventful-run.ts';

const folder = temporaryFolder();

afterEach(() => vi.restoreAllMocks());

/** A bug from the list of `npm run mutants`. */
const listed = (name: string): Mutant => MUTANTS.find((mutant) => mutant.name === name)!;
/** A bug that replaces the text `find` in a file of Raft's core. */
const bug = (name: string, file: string, find: string, replace: string): Mutant => ({
  name,
  origin: plantedByUs,
  breaks: name,
  file: `src/raft/core/${file}`,
  find,
  replace,
});

/** Makes a node send its vote without waiting until the vote is on disk. */
const EARLY_VOTE = bug(
  'a vote before the disk has it',
  'gate.ts',
  'return message.granted ? durability.voteTicket : durability.termTicket;',
  'return message.granted ? 0 : durability.termTicket;',
);
const BUGS = [
  EARLY_VOTE,
  bug(
    'a commit with one of three',
    'commit.ts',
    'reachedByMajority(durableIndexes)',
    'Math.max(...durableIndexes)',
  ),
  bug('a wrong field in a message', 'election.ts', 'lastLogIndex: state.log.lastIndex', 'lastLogIndex: 1000'),
  bug(
    'a narrow range of election timeouts',
    'election-timer.ts',
    'random.below(electionTicks)',
    'random.below(2)',
  ),
  listed('vote-greater-or-equal'),
  listed('term-and-vote-torn'),
  listed('accept-before-durable'),
];

/** Bundles eventful-run.ts with the bug planted, runs it, and returns the recordings. */
async function recordWith(mutant: Mutant): Promise<readonly Recording[]> {
  const planter: Plugin = {
    name: 'planter',
    setup: (builder) =>
      builder.onLoad({ filter: /\.ts$/ }, ({ path }) =>
        path === join(PROJECT, mutant.file)
          ? { contents: plant(mutant, readFileSync(path, 'utf8')), loader: 'ts' }
          : undefined,
      ),
  };

  const outfile = join(mkdtempSync(join(folder, 'bug-')), 'run.mjs');
  const entryPoints = [join(import.meta.dirname, 'eventful-run.ts')];
  await build({ entryPoints, outfile, bundle: true, platform: 'node', format: 'esm', plugins: [planter] });

  const faulty = (await import(outfile)) as { recordEventfulRun: typeof recordEventfulRun };
  return faulty.recordEventfulRun().map((json) => JSON.parse(json) as Recording);
}

/** Runs `conclave replay --from` on recordings, and then on the page that this wrote. */
async function replayFrom(recordings: readonly object[]) {
  let output = '';
  for (const stream of [process.stdout, process.stderr])
    vi.spyOn(stream, 'write').mockImplementation((text) => {
      output += String(text);
      return true;
    });

  const [input, file] = [join(folder, 'recordings.json'), join(folder, 'replay.html')];
  writeFileSync(input, JSON.stringify(recordings));

  const code = await replayCommand(file, { from: [input] });
  const page = readFileSync(file, 'utf8');
  expect(await replayCommand(file, { from: [file] })).toBe(code);
  return { code, output, page };
}

describe('conclave replay --from', () => {
  it('exits with 0 and reports passed steps for correct nodes', async () => {
    const { code, page } = await replayFrom(recordEventfulRun().map((json) => JSON.parse(json) as object));
    expect(code).toBe(0);
    expect(page).toMatch(/>(\d+) of \1 steps passed/);
  });

  it.each(BUGS)('exits with 3 for a node with a planted bug ($name)', async (mutant) => {
    const { code, output, page } = await replayFrom(await recordWith(mutant));
    expect(code).toBe(3);
    expect(output).toMatch(/n\d does not match the Raft core of its own release.*A correct core does this/);
    expect(page).toMatch(/<h1>Mismatch: n\d [^\n]*class="banner bad">n\d does not match/);
    expect(output + page).not.toContain('passed');
  });

  it('ends the page with the first step that differs, and what a correct core does there', async () => {
    const { page } = await replayFrom(await recordWith(EARLY_VOTE));
    const rows = page.match(/<article>[^]*?<\/article>/g)!;

    // At the vote request, a correct core only writes the vote to disk. It does not respond yet.
    expect(rows.at(-1)).toMatch(
      /receives request-vote from (n\d)<\/h3><p>Input: term 2,.*does this: persist \(ticket \d+, hardState \{term 2, votedFor \1\}.*✕ mismatch/,
    );
    expect(rows.at(-1)).not.toContain('send request-vote-response');

    const earlierRows = rows.slice(0, -1);
    expect(earlierRows).toEqual(earlierRows.map(() => expect.stringContaining('✓ legal')));
    expect(rows.length).toBeGreaterThan(1);
  });

  it('exits with 0 and reports faulty nodes of another release as unverified', async () => {
    const recordings = (await recordWith(EARLY_VOTE)).map((it) => ({ ...it, release: '0.0.1' }));
    const { code, output, page } = await replayFrom(recordings);
    expect(code).toBe(0);
    expect(output).toContain('The replay is unverified.');
    expect(page).toMatch(/class="banner warn">n\d[^<]* (is|are) unverified/);
    expect(output + page).not.toContain('passed');
  });
});

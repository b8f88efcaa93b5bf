import { constants } from 'node:os';
import type { Command } from 'commander';
import { abortOnSignals } from '../abort-on-signals.ts';
import { circumstances } from '../circumstances.ts';
import { parseCount } from '../levels.ts';
import type { RunTeam, TeamOptions } from './team-day.ts';
import { teamReport } from './team-report.ts';

interface TeamFlags extends TeamOptions {
  readonly json?: string;
}

/** A page pings after 15 seconds. It holds a read mark for up to 30, so the viewers get two such rests. */
const REST_MS = 16_000;
/** A page acknowledges a room's lines once in this many, so a shorter phase may not show that cost. */
const LINES = 128;

/**
 * The runner imports the chat page, which needs the types of the DOM. A computed address hides it from the
 * type check of the other benchmarks, and `test/web/tsconfig.json` checks it instead.
 */
const RUNNER = new URL('run-team.ts', import.meta.url).href;

/** Adds `npm run bench -- team`. */
export function addTeamCommand(
  program: Command,
  say: (line: string) => void,
  printResult: (report: string, data: unknown, json: string | undefined) => void,
): void {
  program
    .command('team')
    .description("what a team's open chat pages cost in a day, and how long their users wait")
    .option('--latency <ms>', 'of a round trip between a page and its node', parseCount)
    .option('--release <folder>', 'a built clone of another release, whose page and nodes run instead')
    .option('--pages <n>', 'each of another user, all in one room', parseCount, 50)
    .option('--viewers <n>', 'of the pages show the room in its second phase', parseCount, 10)
    .option('--idle-ms <n>', 'counted while nobody writes', parseCount, 30_000)
    .option('--lines <n>', "in each of the room's two phases", parseCount, LINES)
    .option('--direct <n>', 'direct messages', parseCount, 5)
    .option('--missed <n>', 'lines before the morning; a node pushes at most 1,000', parseCount, 100)
    .option('--visits <n>', 'of one user with many conversations, after the day', parseCount, 3)
    .option('--pace-ms <n>', 'between two messages', parseCount, 1_000)
    .option('--rest-ms <n>', 'counted at the end of a phase, twice with viewers', parseCount, REST_MS)
    .option(
      '--heartbeat-ms <n>',
      'of the leader; raises the election timeout to three times that',
      parseCount,
    )
    .option('--json <file>', 'all figures, for machines')
    .action(async ({ json, ...options }: TeamFlags) => {
      if (options.pages < Math.max(2, options.viewers))
        program.error('Too few pages. Set --pages to at least 2, and to at least --viewers.');

      const signal = abortOnSignals();
      try {
        const { runTeam } = (await import(RUNNER)) as { readonly runTeam: RunTeam };
        const day = await runTeam(options, say, signal);
        printResult(teamReport(day, options, circumstances()), { options, ...day }, json);
      } catch (error) {
        // The nodes are stopped. Exit at once, because the pages may still have timers.
        if (signal.aborted) process.exit(128 + constants.signals[signal.reason as NodeJS.Signals]);
        program.error(error instanceof Error ? error.message : String(error));
      }
    });
}

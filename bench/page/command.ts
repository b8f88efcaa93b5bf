import { constants } from 'node:os';
import type { Command } from 'commander';
import { abortOnSignals } from '../abort-on-signals.ts';
import { circumstances } from '../circumstances.ts';
import { parseCount } from '../levels.ts';
import { releaseIn } from '../releases/release.ts';
import { besideReport, type RunBeside } from './beside-report.ts';
import { pageReport, type RunPage } from './page-report.ts';

/**
 * The runners need the types of the DOM. A computed address hides them from the type check of the other
 * benchmarks, and `test/web/tsconfig.json` checks them instead.
 */
const RUNNER = new URL('run-page.ts', import.meta.url).href;
const BESIDE_RUNNER = new URL('run-beside.ts', import.meta.url).href;

interface PageOptions {
  readonly rounds: number;
  readonly beside?: string;
  readonly json?: string;
}

/** Adds `npm run bench -- page`. */
export function addPageCommand(
  program: Command,
  say: (line: string) => void,
  printResult: (report: string, data: unknown, json: string | undefined) => void,
): void {
  program
    .command('page')
    .description("the chat page's processor time in Chromium: a chat of 120 rooms by turns with one of five")
    .option('--rounds <n>', 'of both chats, after one to warm up', parseCount, 7)
    .option('--beside <folder>', 'instead, open rooms of the large chat by turns with this built clone')
    .option('--json <file>', 'all figures, for machines')
    .action(async ({ rounds, beside, json }: PageOptions) => {
      const signal = abortOnSignals();
      try {
        if (beside === undefined) {
          const { runPage } = (await import(RUNNER)) as { readonly runPage: RunPage };
          const results = await runPage(rounds, say, signal);
          printResult(pageReport(results, circumstances()), results, json);
        } else {
          const { runBeside } = (await import(BESIDE_RUNNER)) as { readonly runBeside: RunBeside };
          const results = await runBeside(releaseIn(beside), rounds, say, signal);
          printResult(besideReport(results, circumstances()), results, json);
        }
      } catch (error) {
        if (!signal.aborted) throw error;
        process.exitCode = 128 + constants.signals[signal.reason as NodeJS.Signals];
      }
    });
}

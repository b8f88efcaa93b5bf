import { constants } from 'node:os';
import type { Command } from 'commander';
import { abortOnSignals } from '../abort-on-signals.ts';
import { circumstances } from '../circumstances.ts';
import { parseCount } from '../levels.ts';
import { pageReport, type RunPage } from './page-report.ts';

/**
 * The runner needs the types of the DOM. A computed address hides it from the type check of the other
 * benchmarks, and `test/web/tsconfig.json` checks it instead.
 */
const RUNNER = new URL('run-page.ts', import.meta.url).href;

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
    .option('--json <file>', 'all figures, for machines')
    .action(async ({ rounds, json }: { readonly rounds: number; readonly json?: string }) => {
      const { runPage } = (await import(RUNNER)) as { readonly runPage: RunPage };

      const signal = abortOnSignals();
      try {
        const results = await runPage(rounds, say, signal);
        printResult(pageReport(results, circumstances()), results, json);
      } catch (error) {
        if (!signal.aborted) throw error;
        process.exitCode = 128 + constants.signals[signal.reason as NodeJS.Signals];
      }
    });
}

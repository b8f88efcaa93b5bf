import { readFileSync } from 'node:fs';
import type { Plan } from '../faults/plan.ts';
import type { Outcome } from '../run.ts';
import { pictureOf } from './picture.ts';
import type { RecordedEvent } from './event-log.ts';

/** The placeholder for the data in the page, with any whitespace. */
const PLACEHOLDER = /\{\s*"picture":\s*null\s*\}/;

/** Renders a run as a self-contained HTML page with a space-time diagram. */
export function htmlTrace(
  plan: Plan,
  recorded: readonly RecordedEvent[],
  { failure, events }: Outcome,
): string {
  const verdict = failure === null ? `${events} events, all held` : `${failure.invariant} broken`;
  const picture = pictureOf(plan, recorded, verdict);
  // Escape `<`, so that the data cannot close its script element.
  const data = JSON.stringify(picture).replaceAll('<', '\\u003c');
  const page = readFileSync(new URL('./trace-page.html', import.meta.url), 'utf8');
  if (!PLACEHOLDER.test(page)) throw new Error('trace-page.html has no place for the picture');
  return page.replace(PLACEHOLDER, () => data);
}

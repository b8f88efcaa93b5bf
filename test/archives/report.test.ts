import { afterEach, beforeEach, expect, it } from 'vitest';
import { planFor } from '../../src/archives/plan.ts';
import { reportOn } from '../../src/archives/report.ts';
import { openArchive, survey } from '../../src/archives/survey.ts';
import { nextChat } from '../chat/harness.ts';
import { READ_BYTES, Workplace, slackWith } from './made-archives.ts';

let place: Workplace;
beforeEach(() => {
  place = new Workplace();
});
afterEach(() => place.remove());

/** What is said of an export with two messages. */
async function reportFor(storedMessages: number): Promise<string> {
  const archive = await openArchive(await place.zip('a.zip', slackWith()), READ_BYTES);
  const facts = nextChat({ storedMessages }).machine.whole().facts();
  const plan = planFor(archive, facts, { same: null, takeNames: false });
  const found = await survey(archive, plan, () => undefined);
  const lines = reportOn(archive, found, plan, facts, 0);
  found.lines.close();
  await archive.close();
  return lines.join('\n');
}

it('names a limit that leaves space for what people will write, once the old one is reached', async () => {
  expect(await reportFor(2)).toMatch(
    /2 messages, and the cluster has space for 1\. The oldest are skipped\.\n.*storedMessages=6/,
  );
  expect(await reportFor(4)).toContain('will soon displace the oldest');
  expect(await reportFor(6)).not.toContain('storedMessages');
});

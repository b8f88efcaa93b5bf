/*
 * What the simulator outputs about a run: HTML and NDJSON traces, and for a failed run a report, a minimal
 * plan and a stored regression case. A plan lists all settings and faults of a run.
 *
 * `drawPlan` generates one from a seed. In a plan, `weather` is the behavior of network and clocks, `people`
 * the number of simulated users, and `drawnWith` the command-line options that generated it.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { drawPlan } from './faults/draw-plan.ts';
import type { Plan } from './faults/plan.ts';
import { failureReport } from './report/failure-report.ts';
import { htmlTrace } from './report/html-trace.ts';
import { ndjsonTrace } from './report/ndjson-trace.ts';
import { pictureOf } from './report/picture.ts';
import { readRegression, saveRegression, type Regression } from './report/regression.ts';
import { shrink } from './report/shrink.ts';
import type { RecordedEvent } from './report/event-log.ts';
import { run, type Outcome } from './run.ts';
import { planWithFaults } from './scenario-helpers.ts';
import { REAL_SETTINGS } from './world/real-settings.ts';
import { MADE_UP_VERSION } from './world/releases.ts';

const FAILURE = { invariant: 'Election Safety', what: 'two leaders', stack: '' };
/** How many of its last events the report of a failed run shows. */
const REPORTED_EVENTS = 10;

function runWithTrace(): { plan: Plan; recorded: readonly RecordedEvent[]; outcome: Outcome } {
  const recorded: RecordedEvent[] = [];
  const plan = drawPlan(5, { nodes: 3, steps: 3_000, budget: 'within' });
  return { plan, recorded, outcome: run(plan, (event) => recorded.push(event)) };
}

describe('trace export of a simulated run', () => {
  const { plan, recorded, outcome } = runWithTrace();

  it('htmlTrace embeds the diagram data and loads no external resources', () => {
    const page = htmlTrace(plan, recorded, outcome);

    // `stretches` is the diagram's list of the periods in which a node kept its term and role.
    expect(page.includes('"stretches":[{'), 'the diagram data is embedded').toBe(true);
    // No `src` or `href` starts with `http://`, `https://` or `//`.
    expect(/(src|href)="(https?:)?\/\//.test(page), 'it loads nothing').toBe(false);
  });

  it('pictureOf draws a spare node that joins, and commands in the format of the next release', () => {
    const addition = { id: 1, atMs: 50, kind: 'members', change: 'add', luck: 0 } as const;
    const upgrade = { id: 2, atMs: 0, kind: 'roll', everyMs: 1 } as const;
    const grown = { ...planWithFaults(1, 'within', [addition, upgrade], 1), forMs: 200 };
    const events: RecordedEvent[] = [];
    expect(run(grown, (event) => events.push(event)).counts).toMatchObject({
      rulesVersion: MADE_UP_VERSION,
      voters: 4,
    });

    const { nodes, messages, logs } = pictureOf(grown, events, 'all held');

    expect(nodes).toEqual(['n1', 'n2', 'n3', 'n4']);
    expect(new Set(messages.map(({ from }) => from))).toEqual(new Set([0, 1, 2, 3]));
    expect(new Set(logs.map(({ node }) => node))).toEqual(new Set([0, 1, 2, 3]));
  });

  it('ndjsonTrace writes one JSON object per event, with the node, its role and its log length', () => {
    const events = ndjsonTrace(recorded)
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, unknown>);

    const names = new Set(events.map((event) => event['name']));
    for (const name of [
      'InitState',
      'BecomeLeader',
      'SendAppendEntriesRequest',
      'ReceiveAppendEntriesResponse',
      'Commit',
      'Ready',
      'Persist',
      'Append',
    ]) {
      expect(names).toContain(name);
    }

    // `nid` is the node's ID, and `log` the length of its log.
    for (const event of events) {
      expect(event).toMatchObject({
        nid: expect.any(String) as string,
        role: expect.any(String) as string,
        log: expect.any(Number) as number,
      });
    }
  });
});

describe('handling of a failed simulated run', () => {
  const plan = drawPlan(9, { nodes: 3, steps: null, budget: 'within' });
  const culprit = plan.faults[Math.floor(plan.faults.length / 2)]!;
  // A short real run, which only supplies the remaining fields of the fake outcomes below.
  const outcome = run(drawPlan(9, { nodes: 3, steps: 500, budget: 'within' }));
  /** A fake simulator, whose run fails exactly if the plan contains the `culprit` fault. */
  const fakeRun = (candidate: Plan): Outcome => ({
    ...outcome,
    plan: candidate,
    failure: candidate.faults.some(({ atMs, kind }) => atMs === culprit.atMs && kind === culprit.kind)
      ? FAILURE
      : null,
  });

  it('shrink reduces the plan to the one fault that causes the failure', () => {
    const failed = fakeRun(plan);
    const maxAttempts = 500;

    const smallest = shrink(failed, maxAttempts, fakeRun);

    expect(smallest.plan.faults).toEqual([culprit]);
    // The failure needs no users, so they are removed too.
    expect(smallest.plan.people).toBe(0);
    expect(smallest.failure).toEqual(FAILURE);
  });

  it('failureReport shows the seed and invariant, and saveRegression stores the plan', () => {
    const failed = fakeRun(plan);
    const report = failureReport(failed, REPORTED_EVENTS);
    expect(report).toContain('seed 9 broke: Election Safety');
    expect(report).toContain('npm run simulate -- --seed 9');

    const folder = temporaryFolder();
    const saved = JSON.parse(readFileSync(saveRegression(failed, folder), 'utf8')) as Regression;
    expect(saved).toEqual({ invariant: FAILURE.invariant, what: FAILURE.what, plan });
  });

  it('failureReport prints a replay command with all options of the plan', () => {
    const themed = drawPlan(9, { nodes: null, steps: 500, budget: null, theme: 'left behind' });
    const report = failureReport({ ...outcome, plan: themed, failure: FAILURE }, REPORTED_EVENTS);

    // The command also has the options that were left open: the cluster size, and the budget of destroyed
    // disks, which is 'within' for a theme.
    expect(report).toContain(
      `npm run simulate -- --seed 9 --theme 'left behind' --nodes ${themed.nodes} --budget within --steps 500\n`,
    );

    // The scope 'paper' gets into the command in the same way as a theme, through `drawnWith`.
    const paperPlan = drawPlan(9, { nodes: 3, steps: 500, budget: 'within', scope: 'paper' });
    expect(paperPlan.drawnWith).toEqual(['--paper']);
  });

  it('readRegression keeps the stored values and fills in missing settings', () => {
    const folder = temporaryFolder();
    const path = saveRegression(fakeRun(plan), folder);
    const file = JSON.parse(readFileSync(path, 'utf8')) as Regression;

    // Rewrite the file without the setting `windowCommands`, and with new values for `loss` and `thinkMs`.
    const { windowCommands: _, ...submitter } = file.plan.settings.raft.submitter;
    const settings = { ...file.plan.settings, raft: { ...file.plan.settings.raft, submitter } };
    const weather = { ...file.plan.weather, loss: 0.42 };
    writeFileSync(path, JSON.stringify({ ...file, plan: { ...file.plan, settings, weather, thinkMs: 3 } }));

    const { plan: read } = readRegression(path);

    // The missing setting gets the value of a real node.
    const { windowCommands } = REAL_SETTINGS.raft.submitter;
    const raft = { ...plan.settings.raft, submitter: { ...submitter, windowCommands } };
    expect(read).toEqual({ ...plan, thinkMs: 3, weather, settings: { ...plan.settings, raft } });
  });
});

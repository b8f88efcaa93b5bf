import { TraceModel } from '../../raft/checker/figure-two.ts';
import { TraceRejected } from '../../raft/checker/rejected.ts';
import { readTrace, type TraceEntry, type TraceLine, type TraceStep } from '../../raft/checker/trace-file.ts';
import { ndjsonTrace, type Told } from '../../raft/checker/ndjson-trace.ts';
import type { Step, Stretch } from './run-again.ts';
import type { TimeLine } from './time-line.ts';

export interface Judgement {
  /** By Figure 2 of the Raft paper, every step up to the first that was not. */
  readonly legal: ReadonlySet<Step>;
  readonly rejected: { readonly step: Step | null; readonly why: string } | null;
  /** What Figure 2 does not know happened: nothing after it is judged. */
  readonly endedBy: 'a snapshot replaced a log' | 'a node was sent a snapshot' | 'the members changed' | null;
}

/** Shows the steps to the checker of traces, as if the log began where all nodes had it committed. */
export function judge(stretches: readonly Stretch[], { steps, deliveries }: TimeLine): Judgement {
  const told: Told[] = [];
  const stepOf = new Map<number, Step>();
  const begun = new Map(stretches.map(({ settled }) => [settled?.next, settled]));
  const running = new Set<string>();
  for (const [step, atMs] of steps) {
    const { node, after, input, effects } = step;
    const begins = begun.get(step);
    const atUs = Math.round(atMs * 1_000);
    if (begins) {
      running.add(node);
      told.push({ atUs, happening: { kind: 'core-made', node, facts: begins.facts, terms: begins.terms } });
    }
    if (!running.has(node)) continue;
    told.push({ atUs, happening: { kind: 'core-step', node, step: { input, effects, after } } });
    stepOf.set(told.length, step);
  }
  // To the core a server is a name and a folder; to the checker it is a name.
  const trace = readTrace(ndjsonTrace(told).replaceAll(/@[0-9a-f]{32}"/g, '"'));
  const base = Math.min(...trace.flatMap(({ cause, events }) => [cause, ...events].map(lowestIndex)));
  const fromNowhere = new Set(deliveries.flatMap(({ sent, arrived }) => (sent === null ? [arrived] : [])));
  const settled = new Map(stretches.map((stretch) => [stretch.node as string, stretch.settled]));
  const model = new TraceModel(trace[0]?.cause.conf[0] ?? []);
  const legal = new Set<Step>();
  const unknown = (endedBy: Judgement['endedBy']): Judgement => ({ legal, rejected: null, endedBy });
  // The terms between the common beginning and its own are gone.
  if (stretches.some((stretch) => (stretch.settled?.facts.base ?? 0) > base))
    return unknown('a snapshot replaced a log');
  const voters = JSON.stringify(trace[0]?.cause.conf);
  for (const { nid, cause, events } of trace) {
    const step = stepOf.get(cause.step) ?? null;
    if (cause.name === 'ReceiveSnapshot') return unknown('a node was sent a snapshot');
    if (JSON.stringify(cause.conf) !== voters || !model.nodes.has(nid)) return unknown('the members changed');
    const shifted: TraceStep = {
      nid,
      cause: after(base, cause, settled.get(nid)),
      events: events.map((event) => after(base, event)),
    };
    // Its sender's recording is lost, or begins later.
    if (step !== null && (fromNowhere.has(step) || !running.has(cause.msg?.from ?? '')))
      model.sent.add(JSON.stringify(shifted.cause.msg));
    try {
      model.take(shifted);
    } catch (error) {
      if (!(error instanceof TraceRejected)) throw error;
      return { legal, rejected: { step, why: error.message }, endedBy: null };
    }
    if (step !== null) legal.add(step);
  }
  return unknown(null);
}

const lowestIndex = ({ name, state, msg }: TraceLine): number =>
  name === 'InitState' ? state.commit : msg?.type === 'append-entries' ? (msg.index ?? Infinity) : Infinity;

/** The line as if the log began after `base`. */
function after(base: number, line: TraceLine, settled?: Stretch['settled']): TraceLine {
  const down = (index: number): number => Math.max(0, index - base);
  const { state, msg, entries, keep, log, durable, terms } = line;
  // What kind an entry is of is not known of those before the recording.
  const place = ({ term, index }: TraceEntry): TraceEntry => ({ term, index: down(index) });
  return {
    ...line,
    state: { ...state, commit: down(state.commit) },
    log: down(log),
    durable: down(durable),
    ...(keep === undefined ? {} : { keep: down(keep) }),
    ...(entries === undefined ? {} : { entries: entries.map(place) }),
    ...(terms === undefined || !settled
      ? {}
      : {
          terms: terms.slice(base - settled.facts.base),
          resumes: {
            verified: down(settled.verified),
            match: Object.fromEntries(
              Object.entries(settled.match).map(([peer, index]) => [peer, down(index)]),
            ),
          },
        }),
    ...(msg === undefined
      ? {}
      : {
          msg: {
            ...msg,
            ...(msg.index === undefined ? {} : { index: down(msg.index) }),
            ...(msg.logTerm === undefined || down(msg.index ?? 0) > 0 ? {} : { logTerm: 0 }),
            ...(msg.commit === undefined ? {} : { commit: down(msg.commit) }),
            ...(msg.entries === undefined ? {} : { entries: msg.entries.map(place) }),
          },
        }),
  };
}

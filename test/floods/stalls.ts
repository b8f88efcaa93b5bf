/*
 * The costliest floods, which random choices rarely combine: many users send valid, large requests, and all
 * of them stall in the same phase. Each flood says which shared budgets it must fill, and the node's own
 * readings have to confirm that.
 */

import type { ConnectionLimitName, QueueName } from '../../src/node/monitoring/node-meters.ts';
import { LINKS, UPLOADS, WEBHOOKS } from './entries/http-routes.ts';
import { TOKEN_CALLS } from './entries/token-calls.ts';
import type { Entry, Flood, Group } from './flood.ts';
import type { Reading } from './node/reading.ts';

/** The node's limit for HTTP connections. That many large bodies exceed its memory for webhooks. */
export const STALL_CONNECTIONS = 300;
/** This many large bodies exceed what a node parses at once. That budget has no meter. */
const MIN_STALLED_PER_ROUTE = 9;
/** A budget that drops requests below this share may only have enforced the limit for one user. */
const FULL_SHARE = 0.75;

/** Where the requests stall, with the choices that stop them there. */
const PHASES = {
  head: { pace: 'never finished', cut: 'in the head' },
  'first byte': { pace: 'never finished', cut: "after the body's first byte" },
  'last bytes': { pace: 'never finished', cut: 'before the end' },
  // The parsing of bodies without a code is throttled.
  parser: { pace: 'one each' },
  disk: { pace: 'one each', trouble: 'a stalled disk' },
  'disk, without a client': { pace: 'abandoned', trouble: 'a stalled disk' },
  response: { pace: 'never read' },
} as const satisfies Record<string, Partial<Flood>>;
type Phase = keyof typeof PHASES;

type Budget = QueueName | ConnectionLimitName;

/** Routes that share their budgets. */
interface Routes {
  readonly name: string;
  readonly entries: readonly Entry[];
  readonly body: Flood['body'];
  /** For each phase, how many requests are sent, and the budget that they fill. */
  readonly phases: readonly (readonly [phase: Phase, requests: number, fills: Budget])[];
}

const TEXT_ENTRIES = [WEBHOOKS, TOKEN_CALLS]
  .flatMap((group) => group.entries([]))
  .filter(({ name }) => !name.startsWith('GET ') && !name.endsWith('/logout'));
const hasCodeInHead = ({ needs }: Entry): boolean => needs === 'code' || needs === 'code and post';

/** More requests than the node has connections. */
const OVER_CONNECTIONS = STALL_CONNECTIONS + 30;
/**
 * More than fit its memory for webhooks. Some connections stay free, because a bystander who took one from
 * the flood would also free its memory.
 */
const OVER_MEMORY = STALL_CONNECTIONS - 20;
/** More than it has uploads in progress, or memory for bodies without a code. */
const OVER_SMALL_BUDGETS = 90;

const ROUTES: readonly Routes[] = [
  {
    name: 'texts with a code in the head',
    entries: TEXT_ENTRIES.filter(hasCodeInHead),
    body: 'large',
    phases: [
      ['head', OVER_CONNECTIONS, 'http'],
      ['first byte', OVER_CONNECTIONS, 'http'],
      ['last bytes', OVER_MEMORY, 'webhooks-with-code'],
      ['disk, without a client', OVER_MEMORY, 'webhooks-with-code'],
    ],
  },
  {
    name: 'texts without a code in the head',
    entries: TEXT_ENTRIES.filter((entry) => !hasCodeInHead(entry)),
    body: 'large',
    phases: [
      ['first byte', OVER_CONNECTIONS, 'http'],
      ['last bytes', OVER_SMALL_BUDGETS, 'webhooks-without-code'],
      ['parser', OVER_SMALL_BUDGETS, 'webhooks-without-code'],
    ],
  },
  {
    name: 'uploads',
    entries: UPLOADS.entries([]),
    body: 'streamed',
    phases: [
      // A form takes no slot for uploads until its file begins.
      ['first byte', 2 * OVER_SMALL_BUDGETS, 'uploads'],
      ['last bytes', OVER_SMALL_BUDGETS, 'uploads'],
      ['disk', OVER_SMALL_BUDGETS, 'uploads'],
    ],
  },
  {
    name: 'downloads',
    entries: LINKS.entries([]).filter(({ needs }) => needs === 'file address'),
    body: 'ordinary',
    phases: [['response', OVER_CONNECTIONS, 'http']],
  },
];

export interface Stall {
  readonly flood: Flood;
  readonly phase: Phase;
  readonly fills: Budget;
}

export const planStalls = (seed: number): readonly Stall[] =>
  ROUTES.flatMap(({ name, entries, body, phases }) =>
    phases.map(([phase, connections, fills]): Stall => {
      const size = { connections, requestsEach: 1 };
      const group: Group = { ...WEBHOOKS, name, entries: () => entries, size: () => size };
      const choices = {
        credential: 'valid',
        senders: 'many',
        trouble: 'no trouble',
        lingers: false,
      } as const;
      return {
        phase,
        fills,
        flood: { ...choices, group, focus: null, body, seed: Math.abs(seed), ...PHASES[phase] },
      };
    }),
  );

/** Returns a sentence for each situation that the flood exists for, and that its readings do not show. */
export function missedSituations({ flood, phase, fills }: Stall, readings: readonly Reading[]): string[] {
  const missed: string[] = [];

  const meters = readings.map(({ queues, connections }) => queues[fills] ?? connections[fills]!);
  const share = Math.max(
    ...meters.map((it) => ('bytes' in it ? it.bytes / it.limitBytes : it.open / it.limit)),
  );
  if (share < FULL_SHARE) missed.push(`${fills} is only ${Math.round(100 * share)}% full`);
  if (meters.at(-1)!.dropped === meters[0]!.dropped) missed.push(`${fills} never overflows`);

  // A route has a request only from the end of its head to the beginning of its response.
  if (phase === 'head' || phase === 'response') return missed;

  for (const { name } of flood.group.entries([])) {
    const count = Math.max(...readings.map(({ maxUnanswered }) => maxUnanswered[name] ?? 0));
    if (count < MIN_STALLED_PER_ROUTE) missed.push(`only ${count} requests stall at ${name}`);
  }
  return missed;
}

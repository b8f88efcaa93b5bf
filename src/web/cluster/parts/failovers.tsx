/*
 * The cluster page's list of failovers (changes of the leader), and its card for a current outage. "Replay
 * slowly" animates a failover in the page's diagram. The link to every step opens a separate page.
 */

import type { JSX } from 'preact';
import { outageMsOf, stepsOf, type Failover } from '../model/failovers.ts';
import { formatDuration } from '../model/cluster-view.ts';
import type { Verdict } from '../model/verdict.ts';

const MAX_SHOWN = 8;

interface FailoversProps {
  /** The failovers, oldest first. */
  readonly failovers: readonly Failover[];
  /** Whether `conclave up` runs this cluster. */
  readonly isLocal: boolean;
  /** The term whose election is replayed; null if none is. */
  readonly playing: number | null;
  /** The card for the current outage; null if there is none to show. */
  readonly outage: JSX.Element | null;
  /**
   * The URL of the page that shows the last election step by step, if `conclave up` serves this page. Null if
   * a node serves it, which has that page at `/replay`.
   */
  readonly stepsUrl: string | null;
  /** Starts a replay. null returns to the live view. */
  readonly onReplay: (failover: Failover | null) => void;
}

/**
 * Shows the latest failover in full, and earlier ones in one line each. During an outage, its card takes the
 * place of the full one.
 */
export function Failovers(props: FailoversProps): JSX.Element {
  const { failovers, isLocal, playing, outage, stepsUrl, onReplay } = props;
  const shown = [...failovers].sort((a, b) => b.term - a.term).slice(0, MAX_SHOWN);
  const featured = outage === null ? shown[0] : undefined;
  const earlier = featured === undefined ? shown : shown.slice(1);

  return (
    <section class="failovers" aria-labelledby="failovers" tabIndex={0}>
      <h2 id="failovers" class="for-readers">
        Failovers
      </h2>
      {outage}
      {shown.length === 0 && outage === null && (
        <p class="card soft">
          Failovers appear here for as long as a running node remembers them.
          {!isLocal &&
            ' To watch an election, run “conclave up” on your own machine. Its page has buttons that stop nodes.'}{' '}
          <StepsLink url={stepsUrl}>Show the last election</StepsLink>
        </p>
      )}
      {featured !== undefined && (
        <FailoverCard
          key={featured.term}
          failover={featured}
          stepsUrl={stepsUrl}
          playing={playing === featured.term}
          onReplay={() => onReplay(playing === featured.term ? null : featured)}
        />
      )}
      {earlier.length > 0 && (
        <ul class="card earlier">
          {earlier.map((failover) => (
            <li key={failover.term}>
              <time>{new Date(failover.lastHeardMs).toLocaleTimeString('en-GB')}</time>
              <span>{titleOf(failover)}</span>
              <strong>{durationText(failover)}</strong>
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}

function durationText(failover: Failover): string {
  const outageMs = outageMsOf(failover);
  if (outageMs === null) return 'not timed';
  // The old leader was gone for an unknown time before a node noticed.
  return `${failover.startsWith === 'first-doubt' ? '≥ ' : ''}${formatDuration(outageMs)}`;
}

/** Says between which two events the duration was measured, or why it was not. */
function measuredSpan({ old, leader, startsWith, recoveredMs }: Failover): string {
  if (startsWith === 'unknown') return 'not timed, because no running node remembers how it began';
  if (recoveredMs === null)
    return `not timed, because this page has not seen ${leader}’s first acknowledgment`;
  return {
    'last-message': `from ${old.leader}’s last acknowledgment to ${leader}’s first`,
    'broken-connection': `from the broken connection to ${leader}’s first acknowledgment`,
    'first-doubt': `from the start of the election to ${leader}’s first acknowledgment`,
  }[startsWith];
}

interface FailoverCardProps {
  readonly failover: Failover;
  readonly playing: boolean;
  readonly stepsUrl: string | null;
  /** Starts or stops the replay. */
  readonly onReplay: () => void;
}

/** Shows how long clients got no response during a failover, and the steps of the election. */
function FailoverCard({ failover, playing, stepsUrl, onReplay }: FailoverCardProps): JSX.Element {
  const steps = stepsOf(failover);
  return (
    <article class="card failover">
      <header>
        {outageMsOf(failover) !== null && <p class="gap">{durationText(failover)}</p>}
        <p>
          <strong>{titleOf(failover)}</strong>
          <br />
          <span class="soft">{measuredSpan(failover)}</span>
        </p>
      </header>
      <ol class="steps">
        {steps.map(({ afterMs, text, source }) => (
          <li key={text}>
            <span class="after">+{formatDuration(afterMs)}</span>
            <span>
              {text} <span class="source">{source}</span>
            </span>
          </li>
        ))}
      </ol>
      {steps.length > 0 && (
        <button type="button" class="button" onClick={onReplay}>
          {playing ? 'Back to live' : 'Replay slowly'}
        </button>
      )}{' '}
      <StepsLink url={stepsUrl}>Show every step</StepsLink>
    </article>
  );
}

function StepsLink({
  url,
  children,
}: {
  readonly url: string | null;
  readonly children: string;
}): JSX.Element {
  return (
    <a href={url ?? '/replay'} target="_blank" rel="noreferrer">
      {children}
    </a>
  );
}

function titleOf({ old, leader, term, cause }: Failover): string {
  if (old.leader === leader && cause === 'unknown') return `${leader} was re-elected in term ${term}`;
  if (old.leader === leader) return `${leader} lost its majority and was re-elected in term ${term}`;
  switch (cause) {
    case 'planned':
      return `${old.leader} handed over to ${leader}, term ${term}`;
    case 'died':
      return `${old.leader} died, ${leader} leads term ${term}`;
    case 'silent':
      return `${old.leader} stopped responding, ${leader} leads term ${term}`;
    case 'unknown':
      return `${old.leader} led term ${old.term}, ${leader} leads term ${term}`;
    default:
      return cause satisfies never;
  }
}

interface OutageCardProps {
  readonly verdict: Verdict;
  readonly forMs: number;
}

/** The card that is shown above earlier failovers while there is no leader. */
export function OutageCard({ verdict, forMs }: OutageCardProps): JSX.Element {
  return (
    <article class="card failover outage">
      <header>
        <p class="gap">{formatDuration(forMs)}</p>
        <p>
          <strong>There is no leader, and nothing can be saved</strong>
          <br />
          <span class="soft">
            {verdict.kind === 'no-quorum'
              ? 'Too few nodes are up to elect a leader. Clients queue their messages.'
              : 'The nodes are electing a leader. Clients queue their messages.'}
          </span>
        </p>
      </header>
    </article>
  );
}

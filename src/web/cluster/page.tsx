/*
 * The cluster page, which shows Raft at work. This file lays it out. `ClusterStreams` feeds the nodes' events
 * into a `Store`, and pure functions in `model` compute what the page shows.
 *
 * Each node serves a stream at `GET /events` (see `status/cluster-events.ts` and
 * `node/monitoring/event-stream.ts`), with elections at once and everything else in periodic samples.
 * `conclave up`, which runs a local cluster, serves a variant of this page (`cli/local/buttons-server.ts`).
 * That merges all streams, and has buttons that stop and restart nodes.
 */
import { render, type JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { Logo } from '../shared/logo.tsx';
import { FactsTable, NodeCard, TermsList, openButtons, type Buttons } from './parts/nodes.tsx';
import {
  failoversIn,
  isOver,
  lastLeaderLostAt,
  replayFlights,
  replayScene,
  replayStep,
  slowdownOf,
  type Replay,
} from './model/failovers.ts';
import { guideText } from './model/guide.ts';
import { withoutDuration, type Verdict } from './model/verdict.ts';
import { liveScene, formatDuration, type DiagramNode, type Flights } from './model/cluster-view.ts';
import { Charts, LogEnds, Timeline } from './parts/charts.tsx';
import { Failovers, OutageCard } from './parts/failovers.tsx';
import { Legend, Diagram } from './parts/diagram.tsx';
import { Store, usePageState } from './store.ts';
import { ClusterStreams } from './streams.ts';

/**
 * The connection through which the page's buttons reach `conclave up`. It is null on a page without buttons,
 * and `link-was-used` if the one-time link that grants them has been used before.
 */
type ButtonsState = Awaited<ReturnType<typeof openButtons>>;

/** Whether a node of `conclave up` served this page. */
const IS_STARTED_BY_UP = document.querySelector('meta[name="conclave-started-by"]') !== null;

function ClusterPage({ store }: { readonly store: Store }): JSX.Element {
  const { view, verdict, lastLeaderAtMs, nowMs } = usePageState(store);
  const buttons = useButtons();
  const [replay, setReplay] = useState<Replay | null>(null);

  const activeReplay = replay === null || isOver(replay, nowMs) ? null : replay;
  // Each node's current role and presence, in the order of `view.nodes`.
  const live = liveScene(view, nowMs);
  const hasButtons = buttons !== null && buttons !== 'link-was-used';
  const outageMs = isOutage(verdict) && lastLeaderAtMs !== null ? nowMs - lastLeaderAtMs : 0;

  return (
    <main>
      <VerdictLine verdict={verdict} />
      {buttons === 'link-was-used' && (
        <p class="note" role="status">
          This link was already used, so the page is read-only. To get the buttons, open the latest link from
          conclave up.
        </p>
      )}
      {(hasButtons || IS_STARTED_BY_UP) && <p class="guide">{guideText(view, verdict, nowMs)}</p>}
      {IS_STARTED_BY_UP && (
        <p class="soft">
          The link “cluster page” in your terminal opens this page with buttons for the nodes.
        </p>
      )}
      <div class="top">
        <Picture live={live} flights={store.flights} replay={activeReplay} nowMs={nowMs} />
        <Failovers
          failovers={failoversIn(view.events)}
          isLocal={IS_STARTED_BY_UP || view.controls !== null}
          playing={activeReplay?.failover.term ?? null}
          outage={outageMs > MIN_OUTAGE_MS ? <OutageCard verdict={verdict} forMs={outageMs} /> : null}
          stepsUrl={hasButtons ? buttons.replay : null}
          onReplay={(failover) => setReplay(failover === null ? null : { failover, startedAtMs: nowMs })}
        />
      </div>
      <section class="nodes" aria-label="Each node">
        {view.nodes.map((node, index) => {
          const diagramNode = live[index];
          return diagramNode === undefined ? null : (
            <NodeCard
              key={node.id}
              view={view}
              node={node}
              state={diagramNode}
              nowMs={nowMs}
              buttons={withPressHook(buttons, () => setReplay(null))}
            />
          );
        })}
      </section>
      <section class="card">
        <h2>Leaders over time</h2>
        <Timeline
          view={view}
          endedAtMs={verdict.kind === 'led' ? null : (lastLeaderAtMs ?? lastLeaderLostAt(view.events))}
          nowMs={nowMs}
        />
      </section>
      <section class="card">
        <h2>The end of each log</h2>
        <p class="soft">
          Each column is an index, and each colour a term. Dashed entries are not committed yet.
        </p>
        <LogEnds view={view} />
      </section>
      <section class="card" aria-label="Charts">
        <Charts history={store.history} />
      </section>
      <TermsList />
      <FactsTable view={view} states={live} nowMs={nowMs} />
    </main>
  );
}

interface PictureProps {
  readonly live: readonly DiagramNode[];
  readonly flights: Flights;
  /** The failover that is replayed in slow motion; null for the live view. */
  readonly replay: Replay | null;
  readonly nowMs: number;
}

/** The diagram of the nodes. It is either live, with a legend, or a replay, with a caption for each step. */
function Picture({ live, flights, replay, nowMs }: PictureProps): JSX.Element {
  const ids = live.map(({ id }) => id);
  const nodes = replay === null ? live : replayScene(replay, ids, nowMs);
  const flightsAt = (ms: number) => (replay === null ? flights.activeAt(ms) : replayFlights(replay, ms));

  return (
    <section class="card picture" aria-label="The nodes">
      <Diagram nodes={nodes} flightsAt={flightsAt} />
      {replay === null ? (
        <Legend />
      ) : (
        <p class="caption">
          <strong>{Math.round(slowdownOf(replay.failover))} times slower:</strong> {captionOf(replay, nowMs)}
        </p>
      )}
    </section>
  );
}

/** Shorter outages get no card. A normal election ends sooner, and its failover card appears instead. */
const MIN_OUTAGE_MS = 1_500;

const isOutage = ({ kind }: Verdict): boolean => kind === 'no-quorum' || kind === 'electing';

/**
 * Wraps the buttons so that each press first calls `onPress`. The page uses this to stop a replay and show
 * the effect.
 */
function withPressHook(buttons: ButtonsState, onPress: () => void): Buttons | null {
  if (buttons === null || buttons === 'link-was-used') return null;
  return {
    ...buttons,
    press: (node, action) => {
      onPress();
      return buttons.press(node, action);
    },
  };
}

function captionOf(replay: Replay, nowMs: number): string {
  const step = replayStep(replay, nowMs);
  return step === undefined
    ? `${replay.failover.old.leader} leads`
    : `+${formatDuration(step.afterMs)}, ${step.text}`;
}

function useButtons(): ButtonsState {
  const [buttons, setButtons] = useState<ButtonsState>(null);
  useEffect(() => void openButtons().then(setButtons), []);
  return buttons;
}

const root = document.getElementById('page');
if (root !== null) {
  const store = new Store();
  new ClusterStreams((message) => store.receive(message)).start();
  render(<ClusterPage store={store} />, root);
}

/**
 * Shows the cluster's health as an icon, a colour and a sentence. Screen readers announce changes, but not
 * the running clock.
 */
function VerdictLine({ verdict }: { readonly verdict: Verdict }): JSX.Element {
  const { kind, text, spare } = verdict;

  // The tone is good only if there is a leader (`led`), and the cluster can lose another node.
  const toneWithQuorum = kind === 'led' && spare > 0 ? 'good' : 'warn';
  const tone = kind === 'no-quorum' ? 'bad' : toneWithQuorum;
  return (
    <header class="verdict">
      <svg class={tone} viewBox="0 0 24 24" aria-hidden="true">
        {tone === 'good' && <path d="M 4 12 L 10 18 L 20 6" />}
        {tone === 'warn' && <path d="M 12 4 V 14 M 12 19 V 20" />}
        {tone === 'bad' && <path d="M 5 5 L 19 19 M 19 5 L 5 19" />}
      </svg>
      <h1>{text}</h1>
      <p class="for-readers" role="status">
        {withoutDuration(verdict)}
      </p>
      <Logo size={36} />
    </header>
  );
}

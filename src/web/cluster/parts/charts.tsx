/*
 * The cluster page's three views of history: the line charts (`Charts`, drawn with uPlot), the timeline of
 * leaders (`Timeline`), and the ends of the nodes' logs (`LogEnds`). The time spans that the first two share
 * are at the end.
 */

import type { JSX, RefObject } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import UPlot from 'uplot';
import { pageNowMs, type History } from '../store.ts';
import { formatDuration, type ClusterView, type NodeView } from '../model/cluster-view.ts';
import { leaderTermsIn, type LeaderTerm } from '../model/failovers.ts';

const DRAW_EVERY_MS = 500;

/** Rate, latency, lag and sync time of the last five minutes. */
export function Charts({ history }: { readonly history: History }): JSX.Element {
  const [columns, setColumns] = useState(() => history.columns(pageNowMs()));
  useEffect(() => {
    const timer = setInterval(() => setColumns(history.columns(pageNowMs())), DRAW_EVERY_MS);
    return () => clearInterval(timer);
  }, [history]);

  const { seconds, rate, commitMs, slowestCommitMs, lag, syncMs } = columns;
  return (
    <div class="charts">
      <Chart
        title="Commands per second"
        unit=""
        seconds={seconds}
        lines={[{ name: 'accepted by the leader', values: rate }]}
      />
      <Chart
        title="Commit latency"
        unit=" ms"
        seconds={seconds}
        lines={[
          { name: 'median', values: commitMs },
          { name: 'slowest', values: slowestCommitMs },
        ]}
      />
      <Chart title="Entries that a node lacks" unit="" seconds={seconds} lines={linesOf(lag)} />
      <Chart title="Writing to the disk" unit=" ms" seconds={seconds} lines={linesOf(syncMs)} />
    </div>
  );
}

const linesOf = (values: ReadonlyMap<string, readonly (number | null)[]>): readonly Line[] =>
  [...values].map(([name, column]) => ({ name, values: column }));

interface Line {
  readonly name: string;
  readonly values: readonly (number | null)[];
}

interface ChartProps {
  readonly title: string;
  readonly unit: string;
  readonly seconds: readonly number[];
  readonly lines: readonly Line[];
}

const HEIGHT = 130;
/** The CSS variables with the colours of the lines, in order. `page.css` defines them. */
const COLOURS = ['--line-0', '--line-1', '--line-2', '--line-3', '--line-4', '--line-5', '--line-6'];
/** Dash patterns, so that lines can be told apart without colour. */
const DASHES = [[], [6, 3], [2, 3], [10, 3, 2, 3], [], [6, 3], [2, 3]];

/**
 * A chart of the last minutes. The newest values are also shown as text, for users who cannot see the lines.
 */
function Chart({ title, unit, seconds, lines }: ChartProps): JSX.Element {
  const container = usePlot(seconds, lines);

  return (
    <figure class="chart">
      <figcaption>
        <strong>{title}</strong>
        <ul>
          {lines.map(({ name, values }, index) => (
            <li key={name}>
              <svg viewBox="0 0 20 4" aria-hidden="true">
                <line
                  x1="0"
                  x2="20"
                  y1="2"
                  y2="2"
                  class={`line-${index}`}
                  stroke-dasharray={DASHES[index]?.join(' ')}
                />
              </svg>
              {name} <span class="newest">{newestValueText(values, unit)}</span>
            </li>
          ))}
        </ul>
      </figcaption>
      <div ref={container} aria-hidden="true" />
    </figure>
  );
}

/** Draws the lines with uPlot. Returns the ref for the element that holds the plot. */
function usePlot(seconds: readonly number[], lines: readonly Line[]): RefObject<HTMLDivElement | null> {
  const container = useRef<HTMLDivElement>(null);
  const plot = useRef<UPlot | null>(null);

  // One string, so that the effect below rebuilds the plot only when the set of lines changes.
  const joinedNames = lines.map(({ name }) => name).join();
  useEffect(() => {
    const element = container.current;
    if (element === null || joinedNames === '') return undefined;

    // The plot starts without data. It keeps the colours that it was created with, so it is created anew when
    // the colour scheme changes.
    const names = joinedNames.split(',');
    const draw = (): void => {
      plot.current?.destroy();
      plot.current = new UPlot(plotOptions(element, names), [[], ...names.map(() => [])], element);
    };
    draw();
    const darkMode = matchMedia('(prefers-color-scheme: dark)');
    darkMode.addEventListener('change', draw);

    const resizeObserver = new ResizeObserver(() =>
      plot.current?.setSize({ width: element.clientWidth, height: HEIGHT }),
    );
    resizeObserver.observe(element);

    return () => {
      resizeObserver.disconnect();
      darkMode.removeEventListener('change', draw);
      plot.current?.destroy();
      plot.current = null;
    };
  }, [joinedNames]);

  // Every render gives the plot the current data.
  useEffect(() => {
    plot.current?.setData([[...seconds], ...lines.map(({ values }) => [...values])]);
  });
  return container;
}

/** Returns the indexes of values without a neighbour, which a line would not show. */
function isolatedIndexes(values: ArrayLike<number | null | undefined>): number[] {
  const hasValue = (index: number): boolean => typeof values[index] === 'number';
  const indexes = Array.from(values, (_, index) => index);
  return indexes.filter((index) => hasValue(index) && !hasValue(index - 1) && !hasValue(index + 1));
}

function newestValueText(values: readonly (number | null)[], unit: string): string {
  const newest = values.findLast((value) => value !== null);
  return newest === undefined || newest === null ? '–' : `${formatValue(newest)}${unit}`;
}

const formatValue = (value: number): string =>
  value >= 10 || Number.isInteger(value) ? Math.round(value).toLocaleString('en') : value.toFixed(1);

function plotOptions(element: HTMLElement, names: readonly string[]): UPlot.Options {
  const style = getComputedStyle(element);
  const colour = (name: string): string => style.getPropertyValue(name).trim();
  const axis: UPlot.Axis = {
    stroke: colour('--text-soft'),
    grid: { stroke: colour('--line'), width: 1 },
    ticks: { show: false },
    font: `11px ${style.fontFamily}`,
  };

  return {
    width: element.clientWidth,
    height: HEIGHT,
    legend: { show: false },
    cursor: { show: false },
    // The x values are seconds. That axis ends at the newest value, and covers the shortest fixed span of
    // time that fits the data. A span's `marks` are its ticks, in seconds before the end.
    scales: {
      x: { range: (_plot, first, last) => [last - spanFor(last - first).seconds, last] },
      y: { range: (_plot, _min, max) => [0, Math.max(1, (max ?? 0) * 1.1)] },
    },
    axes: [
      {
        ...axis,
        size: 24,
        // The axis always covers exactly one of `SPANS`, so use that span's ticks.
        splits: (_plot, _axis, first, last) => spanFor(last - first).marks.map((mark) => last - mark),
        values: (plot, splits) =>
          splits.map((at) => tickLabel(Math.round((plot.scales['x']?.max ?? at) - at))),
      },
      { ...axis, size: 46, space: 32, values: (_plot, values) => values.map(formatValue) },
    ],
    // In uPlot, the first series is the x values.
    series: [
      {},
      ...names.map((label, index) => ({
        label,
        stroke: colour(COLOURS[index % COLOURS.length] ?? '--text'),
        dash: DASHES[index % DASHES.length] ?? [],
        width: 1.5,
        points: { size: 4, filter: (plot: UPlot, line: number) => isolatedIndexes(plot.data[line] ?? []) },
      })),
    ],
  };
}

/** The minimum width of a bar with a label, as a fraction of the lane. */
const MIN_LABEL_WIDTH = 0.08;

interface TimelineProps {
  readonly view: ClusterView;
  /** When the last leader stopped leading; null if it still leads. */
  readonly endedAtMs: number | null;
  readonly nowMs: number;
}

interface Bar {
  readonly fromMs: number;
  readonly toMs: number;
  readonly label: string;
  readonly title: string;
}

/** The history of leaders, with a lane for each node, and one for times without a leader. */
export function Timeline({ view, endedAtMs, nowMs }: TimelineProps): JSX.Element {
  const leaderTerms = leaderTermsIn(view.events);
  const ends = leaderTerms.map(({ toMs }) => toMs ?? endedAtMs ?? nowMs);
  const span = spanFor((nowMs - (leaderTerms[0]?.fromMs ?? nowMs)) / 1_000);

  const termsOf = (node: string): readonly Bar[] =>
    leaderTerms.flatMap((leaderTerm, index) =>
      leaderTerm.leader === node ? [barOf(leaderTerm, ends[index] ?? nowMs)] : [],
    );

  // There is no leader from the end of each term until the next one begins.
  const gaps = ends
    .map((endMs, index) => gapBarOf(endMs, leaderTerms[index + 1]?.fromMs ?? nowMs))
    .filter(({ fromMs, toMs }, index) => toMs > fromMs && leaderTerms[index]?.isEndKnown === true);

  const lane = (name: string, kind: string, bars: readonly Bar[]): JSX.Element => (
    <Lane key={name} name={name} kind={kind} bars={bars} nowMs={nowMs} spanMs={span.seconds * 1_000} />
  );

  return (
    <div class="timeline" aria-hidden="true">
      {view.nodes.map(({ id }) => lane(id, 'reign', termsOf(id)))}
      {lane('none', 'nobody', gaps)}
      <div class="lane axis">
        <span />
        <div class="marks">
          {span.marks.map((mark) => (
            <span key={mark} style={{ left: `${100 - (100 * mark) / span.seconds}%` }}>
              {tickLabel(mark)}
            </span>
          ))}
        </div>
      </div>
    </div>
  );
}

const barOf = ({ term, fromMs, isEndKnown }: LeaderTerm, toMs: number): Bar => ({
  fromMs,
  toMs,
  label: `term ${term}`,
  title: isEndKnown ? `term ${term}, seen for ${formatDuration(toMs - fromMs)}` : `term ${term}`,
});

function gapBarOf(fromMs: number, toMs: number): Bar {
  const label = formatDuration(toMs - fromMs);
  return { fromMs, toMs, label, title: `no leader for ${label}` };
}

interface LaneProps {
  readonly name: string;
  /** The CSS class of the bars: `reign` for a leader's term, `nobody` for a time without a leader. */
  readonly kind: string;
  readonly bars: readonly Bar[];
  readonly nowMs: number;
  readonly spanMs: number;
}

function Lane({ name, kind, bars, nowMs, spanMs }: LaneProps): JSX.Element {
  const fractionAt = (atMs: number): number => Math.min(1, Math.max(0, 1 - (nowMs - atMs) / spanMs));

  return (
    <div class="lane">
      <span class="lane-name">{name}</span>
      <div class="lane-bars">
        {bars
          .filter(({ toMs }) => nowMs - toMs < spanMs)
          .map(({ fromMs, toMs, label, title }) => {
            const from = fractionAt(fromMs);
            const width = fractionAt(toMs) - from;

            return (
              <span
                key={fromMs}
                class={kind}
                style={{ left: `${from * 100}%`, width: `${width * 100}%` }}
                title={title}
              >
                {width > MIN_LABEL_WIDTH ? label : ''}
              </span>
            );
          })}
      </div>
    </div>
  );
}

const SHOWN_ENTRIES = 20;
const TERM_COLOURS = 6;

/**
 * Shows the tail of each node's log as a row. A column is an index, and a colour is a term. Uncommitted
 * entries have a dashed border.
 */
export function LogEnds({ view }: { readonly view: ClusterView }): JSX.Element {
  const last = Math.max(0, ...view.nodes.map(({ sample }) => sample?.lastIndex ?? 0));
  const first = Math.max(1, last - SHOWN_ENTRIES + 1);
  const indexes = Array.from({ length: last - first + 1 }, (_, index) => first + index);

  return (
    <div class="log-ends" aria-hidden="true">
      <div class="log-row indexes">
        <span />
        {indexes.map((index) => (
          <span key={index}>{index % 5 === 0 || index === last ? index : ''}</span>
        ))}
      </div>
      {view.nodes.map((node) => (
        <div class="log-row" key={node.id}>
          <span class="log-name">{node.id}</span>
          {indexes.map((index) => (
            <Cell key={index} node={node} index={index} />
          ))}
        </div>
      ))}
    </div>
  );
}

function Cell({ node: { sample }, index }: { readonly node: NodeView; readonly index: number }): JSX.Element {
  // `logEnd` has the log's last entries. `lastIndex` is at position -1, the index before it at -2, and so on.
  const entry = sample?.logEnd.at(index - sample.lastIndex - 1);
  if (sample === null || entry === undefined || index > sample.lastIndex) return <span class="no-entry" />;
  const state = index <= sample.commitIndex ? 'committed' : 'uncommitted';
  return (
    <span
      class={`entry term-${entry.term % TERM_COLOURS} ${state}`}
      title={`${index}: ${entry.kind}, ${state}`}
    >
      {entry.term}
    </span>
  );
}

/** The time range of a chart or the timeline. */
export interface Span {
  readonly seconds: number;
  /** The axis ticks, in seconds ago, oldest first. */
  readonly marks: readonly number[];
}

/** The longest span, which is five minutes. */
const LONGEST: Span = { seconds: 300, marks: [240, 180, 120, 60] };
const SPANS: readonly Span[] = [
  { seconds: 60, marks: [45, 30, 15] },
  { seconds: 120, marks: [90, 60, 30] },
  LONGEST,
];

/**
 * Returns the shortest span that covers the data, or else the longest one.
 * @param dataAgeSeconds the age of the oldest data.
 */
const spanFor = (dataAgeSeconds: number): Span =>
  SPANS.find(({ seconds }) => dataAgeSeconds <= seconds) ?? LONGEST;

/** Formats an axis tick, as in `−30 s` or `−2 min`. */
const tickLabel = (secondsAgo: number): string =>
  secondsAgo < 120 ? `−${secondsAgo} s` : `−${secondsAgo / 60} min`;

/*
 * The cluster page's diagram and its legend, followed by their geometry. A "flight" is an animated Raft
 * message between two nodes. A node's "presence" is whether it is up, down, paused, cut off or silent.
 */

import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { stateLabel, type DiagramNode, type Flight, type FlightShape } from '../model/cluster-view.ts';
import { pageNowMs } from '../store.ts';

interface DiagramProps {
  readonly nodes: readonly DiagramNode[];
  readonly flightsAt: (nowMs: number) => readonly Flight[];
}

/**
 * The SVG diagram of the nodes in a circle, with their election timers and the messages between them.
 * Everything in it is also available as text.
 */
export function Diagram({ nodes, flightsAt }: DiagramProps): JSX.Element {
  const points = new Map(nodes.map(({ id }, index) => [id, positionOf(index, nodes.length)]));
  return (
    <svg class="stage" viewBox={`0 0 ${WIDTH} ${HEIGHT}`} aria-hidden="true" focusable="false">
      <g class="lines">
        {pairs(nodes).map(([one, other]) => (
          <Line key={`${one.id} ${other.id}`} one={one} other={other} points={points} />
        ))}
      </g>
      <FlightLayer points={points} nodes={nodes} flightsAt={flightsAt} />
      {nodes.map((node) => (
        <NodeMark key={node.id} node={node} at={points.get(node.id) ?? positionOf(0, 1)} />
      ))}
    </svg>
  );
}

function pairs(nodes: readonly DiagramNode[]): readonly (readonly [DiagramNode, DiagramNode])[] {
  return nodes.flatMap((one, index) => nodes.slice(index + 1).map((other) => [one, other] as const));
}

interface LineProps {
  readonly one: DiagramNode;
  readonly other: DiagramNode;
  readonly points: ReadonlyMap<string, Point>;
}

function Line({ one, other, points }: LineProps): JSX.Element {
  const from = points.get(one.id);
  const to = points.get(other.id);
  const isConnected = one.presence === 'up' && other.presence === 'up';
  return <line class={isConnected ? 'whole' : 'broken'} x1={from?.x} y1={from?.y} x2={to?.x} y2={to?.y} />;
}

function NodeMark({ node, at }: { readonly node: DiagramNode; readonly at: Point }): JSX.Element {
  const { id, presence, role, term, timer } = node;
  return (
    <g class={`node ${role} ${presence}`}>
      <circle class="track" cx={at.x} cy={at.y} r={TIMER_RADIUS} />
      {timer !== null && <path class="timer" d={arc(at, TIMER_RADIUS, timer)} />}
      {presence === 'up' && role === 'leader' && (
        <circle class="crown" cx={at.x} cy={at.y} r={TIMER_RADIUS} />
      )}
      <circle class="body" cx={at.x} cy={at.y} r={NODE_RADIUS} />
      <text class="name" x={at.x} y={at.y - 6}>
        {id}
      </text>
      <text class="state" x={at.x} y={at.y + 13}>
        {stateLabel(node)}
      </text>
      <text class="term" x={at.x} y={at.y + 29}>
        {presence === 'down' || term === 0 ? '' : `term ${term}`}
      </text>
    </g>
  );
}

interface FlightLayerProps {
  readonly points: ReadonlyMap<string, Point>;
  readonly nodes: readonly DiagramNode[];
  readonly flightsAt: (nowMs: number) => readonly Flight[];
}

/**
 * Animates the messages in flight. Hidden for users who prefer reduced motion, as the cards have the same
 * facts.
 */
function FlightLayer({ points, nodes, flightsAt }: FlightLayerProps): JSX.Element {
  const nowMs = useFrames();
  if (nowMs === null) return <g />;

  // A message from or to one of these nodes fades out halfway.
  const unreachable = new Set(nodes.filter(({ presence }) => presence !== 'up').map(({ id }) => id));
  return (
    <g class="flights">
      {flightsAt(nowMs).map((flight) => {
        const from = points.get(flight.from);
        const to = points.get(flight.to);
        if (from === undefined || to === undefined) return null;

        const fraction = (nowMs - flight.startMs) / (flight.endMs - flight.startMs);
        const isLost = unreachable.has(flight.to) || unreachable.has(flight.from);
        const { x, y } = pointBetween(from, to, isLost ? fraction / 2 : fraction);
        return (
          <g
            key={flight.key}
            class={`flight ${flight.shape}`}
            transform={`translate(${x} ${y})`}
            opacity={isLost ? 1 - fraction : 1}
          >
            <Shape shape={flight.shape} />
            {flight.count > 1 && <text y="-9">{shortCount(flight.count)}</text>}
          </g>
        );
      })}
    </g>
  );
}

/** Formats 1,200 as `1k`. */
const shortCount = (count: number): string => (count > 999 ? `${Math.round(count / 1_000)}k` : `${count}`);

/** The shape of a message, in the diagram and in the legend. */
function Shape({ shape }: { readonly shape: FlightShape }): JSX.Element {
  switch (shape) {
    case 'heartbeat':
      return <circle r="3.5" />;
    case 'answer':
      return <circle class="hollow" r="3.5" />;
    case 'entries':
      return <rect x="-6" y="-6" width="12" height="12" rx="2" />;
    case 'request':
      return <path d="M 0 -8 L 8 6 L -8 6 Z" />;
    case 'yes':
      return <path class="stroke" d="M -6 0 L -2 5 L 7 -6" />;
    case 'no':
      return <path class="stroke" d="M -5 -5 L 5 5 M 5 -5 L -5 5" />;
    default:
      return shape satisfies never;
  }
}

/** Returns the time of the current animation frame; null if the user prefers reduced motion. */
function useFrames(): number | null {
  const [nowMs, setNowMs] = useState<number | null>(null);
  useEffect(() => {
    const reducedMotion = matchMedia('(prefers-reduced-motion: reduce)');
    let frame = 0;
    const show = (): void => {
      setNowMs(reducedMotion.matches ? null : pageNowMs());
      frame = requestAnimationFrame(show);
    };
    frame = requestAnimationFrame(show);
    return () => cancelAnimationFrame(frame);
  }, []);
  return nowMs;
}

const LEGEND_LABELS: readonly (readonly [FlightShape, string])[] = [
  ['heartbeat', 'heartbeat'],
  ['entries', 'log entries'],
  ['answer', 'answer'],
  ['request', 'vote request'],
  ['yes', 'vote'],
  ['no', 'refusal'],
];

/** The legend for the message shapes in the diagram. */
export function Legend(): JSX.Element {
  return (
    <ul class="legend" aria-hidden="true">
      {LEGEND_LABELS.map(([shape, label]) => (
        <li key={shape}>
          <svg viewBox="-10 -10 20 20" class={`flight ${shape}`}>
            <Shape shape={shape} />
          </svg>
          {label}
        </li>
      ))}
    </ul>
  );
}

/** A position in the diagram, in SVG units. */
interface Point {
  readonly x: number;
  readonly y: number;
}

const WIDTH = 640;
const HEIGHT = 430;
const NODE_RADIUS = 49;
/** The radius of the election timer's arc around a node. */
const TIMER_RADIUS = 60;

const MIDDLE: Point = { x: WIDTH / 2, y: HEIGHT / 2 };

/**
 * Returns the position of node number `index` among `count` nodes. They lie on an ellipse, the first at the
 * top. Three nodes are shifted down to look centred.
 */
function positionOf(index: number, count: number): Point {
  if (count === 1) return MIDDLE;
  const angle = (2 * Math.PI * index) / count - Math.PI / 2;
  const shiftDown = count === 3 ? 46 : 0;
  const radiusX = count === 3 ? 225 : 240;
  const radiusY = count === 3 ? 181 : 145;
  return { x: MIDDLE.x + radiusX * Math.cos(angle), y: MIDDLE.y + shiftDown + radiusY * Math.sin(angle) };
}

/**
 * Returns the point at this fraction of the path between the edges of two nodes. It is offset to the right,
 * so that opposite messages do not overlap.
 */
function pointBetween(from: Point, to: Point, fraction: number): Point {
  const [dx, dy] = [to.x - from.x, to.y - from.y];
  const length = Math.hypot(dx, dy);
  // The unit vector of the direction.
  const [ux, uy] = [dx / length, dy / length];

  // The path begins and ends just outside the nodes' timer rings. (-uy, ux) points to its right.
  const gap = TIMER_RADIUS + 6;
  const distance = gap + (length - 2 * gap) * fraction;
  const sideOffset = 7;
  return { x: from.x + ux * distance - uy * sideOffset, y: from.y + uy * distance + ux * sideOffset };
}

/**
 * Returns the SVG path data of an arc that runs clockwise from the top. It stops just short of a full circle,
 * which SVG would not draw.
 */
function arc({ x, y }: Point, radius: number, fraction: number): string {
  const clamped = Math.min(Math.max(fraction, 0), 0.9999);
  const angle = 2 * Math.PI * clamped - Math.PI / 2;
  const end = { x: x + radius * Math.cos(angle), y: y + radius * Math.sin(angle) };

  // After its radii and rotation, `A` takes two flags: whether the arc exceeds half a circle, and clockwise.
  return `M ${x} ${y - radius} A ${radius} ${radius} 0 ${clamped > 0.5 ? 1 : 0} 1 ${end.x} ${end.y}`;
}

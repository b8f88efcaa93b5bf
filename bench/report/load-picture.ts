import { isUsual } from '../levels.ts';
import type { Row } from '../load/summary.ts';

const WIDTH = 760;
const HEIGHT = 460;
const MARGIN = { left: 70, right: 130, top: 30, bottom: 50 };
const COLOURS = ['#555555', '#0b6e99', '#b5541c', '#3d7a3d', '#7a3d7a'];

interface Scale {
  readonly at: (value: number) => number;
  readonly ticks: readonly number[];
}

/** The minimum distance between the labels of two curves. */
const LINE_HEIGHT = 14;

/**
 * Draws latency against rate as an SVG with logarithmic scales, with one curve for each contender. p50 is
 * solid and p99 dashed. A level with a non-default number of connections is drawn as a separate point.
 */
export function loadPicture(rows: readonly Row[]): string {
  const x = logScale(
    rows.map(({ rate }) => rate),
    MARGIN.left,
    WIDTH - MARGIN.right,
  );
  const y = logScale(
    rows.flatMap(({ p50, p99 }) => [p50, p99]),
    HEIGHT - MARGIN.bottom,
    MARGIN.top,
  );
  const contenders = [...new Set(rows.map(({ contender }) => contender))];
  const ends: { readonly name: string; readonly colour: string; readonly x: number; readonly y: number }[] =
    [];
  const curves = contenders.map((name, index) => {
    const own = rows
      .filter(({ contender }) => contender === name)
      .toSorted((a, b) => a.level.inFlight - b.level.inFlight);
    const colour = COLOURS[index % COLOURS.length] ?? '#000000';
    const last = own.findLast(({ level }) => isUsual(level)) ?? own.at(-1);
    if (last !== undefined) ends.push({ name, colour, x: x.at(last.rate), y: y.at(last.p50) });
    return curve(own, { x, y }, colour);
  });
  let above = 0;
  const names = ends
    .toSorted((a, b) => a.y - b.y)
    .map(({ name, colour, x, y }) => {
      above = Math.max(y + 4, above + LINE_HEIGHT);
      return `<text x="${round(x + 8)}" y="${round(above)}" fill="${colour}">${name}</text>`;
    });
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${HEIGHT}" font-family="sans-serif" font-size="12">`,
    `<rect width="${WIDTH}" height="${HEIGHT}" fill="white"/>`,
    ...x.ticks.map((tick) => gridLine(x.at(tick), MARGIN.top, x.at(tick), HEIGHT - MARGIN.bottom)),
    ...y.ticks.map((tick) => gridLine(MARGIN.left, y.at(tick), WIDTH - MARGIN.right, y.at(tick))),
    ...x.ticks.map((tick) =>
      label(x.at(tick), HEIGHT - MARGIN.bottom + 16, tick.toLocaleString('en-US'), 'middle'),
    ),
    ...y.ticks.map((tick) => label(MARGIN.left - 6, y.at(tick) + 4, `${tick} ms`, 'end')),
    label((MARGIN.left + WIDTH - MARGIN.right) / 2, HEIGHT - 12, 'acknowledged messages a second', 'middle'),
    label(MARGIN.left, 18, 'from sending to the acknowledgement: p50 solid, p99 dashed', 'start'),
    ...curves,
    ...names,
    '</svg>',
    '',
  ].join('\n');
}

function curve(rows: readonly Row[], { x, y }: { x: Scale; y: Scale }, colour: string): string {
  const path = (of: (row: Row) => number): string =>
    rows
      .filter(({ level }) => isUsual(level))
      .map((row, index) => `${index === 0 ? 'M' : 'L'}${round(x.at(row.rate))} ${round(y.at(of(row)))}`)
      .join(' ');
  return [
    `<path d="${path(({ p50 }) => p50)}" fill="none" stroke="${colour}" stroke-width="2"/>`,
    `<path d="${path(({ p99 }) => p99)}" fill="none" stroke="${colour}" stroke-width="1.5" stroke-dasharray="5 4"/>`,
    ...rows.map(
      ({ rate, p50 }) =>
        `<circle cx="${round(x.at(rate))}" cy="${round(y.at(p50))}" r="3" fill="${colour}"/>`,
    ),
  ].join('\n');
}

/** A logarithmic scale between the powers of ten that enclose all values. */
function logScale(values: readonly number[], from: number, to: number): Scale {
  const known = values.filter((value) => Number.isFinite(value) && value > 0);
  const lowest = Math.floor(Math.log10(Math.min(...known, 1e9)));
  const highest = Math.max(lowest + 1, Math.ceil(Math.log10(Math.max(...known, 1e-9))));
  return {
    at: (value) => from + ((Math.log10(value) - lowest) / (highest - lowest)) * (to - from),
    ticks: Array.from({ length: highest - lowest + 1 }, (_, index) =>
      Number((10 ** (lowest + index)).toPrecision(3)),
    ),
  };
}

const round = (value: number): string => value.toFixed(1);
const gridLine = (x1: number, y1: number, x2: number, y2: number): string =>
  `<line x1="${round(x1)}" y1="${round(y1)}" x2="${round(x2)}" y2="${round(y2)}" stroke="#e3e3e3"/>`;
const label = (x: number, y: number, text: string, anchor: 'start' | 'middle' | 'end'): string =>
  `<text x="${round(x)}" y="${round(y)}" text-anchor="${anchor}">${text}</text>`;

/*
 * The HTML page that `conclave replay` writes: a sequence diagram of an election, with a vertical lane for
 * each node and a row for each step. The rows are rendered here. An inline script draws the lanes and arrows
 * as SVG, because it needs the rows' positions. The nodes' recordings (the recent inputs of their Raft cores)
 * are embedded too, so that the page can be replayed again.
 */

import { createHash } from 'node:crypto';
import type { Recording } from '../../raft/driver/flight-recorder.ts';
import type { Phase } from './explain.ts';
import { recordingsElement } from './recordings.ts';
import type { Row, Diagram } from './diagram.ts';

const PHASES: Readonly<Record<Phase, readonly [heading: string, remark: string]>> = {
  silence: ['The leader falls silent', ''],
  'pre-vote': ['Pre-vote', 'who could win?'],
  vote: ['Vote', 'each node has one vote in a term'],
  leading: ['The new leader takes over', ''],
  'last-steps': ['The last steps', 'input → effects'],
  divergence: ['The node differs here', 'what it did from here on is not known'],
};

const VERDICTS: Readonly<Record<Row['verdict'], string>> = {
  legal: '<b class="good">✓ legal</b>',
  illegal: '<b class="bad">illegal</b>',
  mismatch: '<b class="bad">✕ mismatch</b>',
  unverified: '<b class="warn">unverified</b>',
};

const PAPER = 'https://raft.github.io/raft.pdf';
const DISSERTATION = 'https://github.com/ongardie/dissertation#readme';

const escaped = (text: string): string => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');

const paragraphs = (texts: readonly string[], attributes = ''): string =>
  texts.map((text) => `<p${attributes}>${escaped(text)}</p>`).join('');

/** Renders the replay as one self-contained HTML file. */
export function renderPage(
  { title, lanes, rows, arrows }: Diagram,
  {
    notes,
    violations,
    unverified,
  }: Readonly<Record<'notes' | 'violations' | 'unverified', readonly string[]>>,
  recordings: readonly Recording[],
): string {
  const drawing = { lanes, arrows, rows: rows.map(({ lane, role }) => ({ lane, role })) };
  const scriptHash = createHash('sha256').update(SCRIPT).digest('base64');

  return `<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="content-security-policy" content="default-src 'none'; style-src 'unsafe-inline'; script-src 'sha256-${scriptHash}'">
<meta name="referrer" content="no-referrer">
<title>${escaped(title)}</title>
<style>${STYLE}</style>
<header><h1>${escaped(title)}</h1>${paragraphs(violations, ' class="banner bad"')}${paragraphs(unverified, ' class="banner warn"')}
<details><summary>How to read this</summary><p>One node, the leader, writes the log that all nodes copy. An entry is <i>committed</i> once a majority has stored it. Without a leader, the nodes elect one for the next <i>term</i>, a numbered period of office.</p>
<p>Time runs downward. Each line is a node, and each arrow a message. The thick blue line is the leader, and a dashed amber one wants to lead.</p></details>
<label><input type="checkbox"> Show each step’s state and rule</label></header>
<main style="--lanes:${lanes.length}"><div class="names"><time></time><div class="lanes">${lanes.map(({ id }) => `<b>${escaped(id)}</b>`).join('')}</div></div>
${rows.map((row, index) => renderRow(row, lanes[row.lane]?.id ?? '', rows[index - 1])).join('\n')}<svg aria-hidden="true"></svg></main>
<footer>${paragraphs(notes)}</footer>
<script type="application/json" id="story">${JSON.stringify(drawing).replaceAll('<', '\\u003c')}</script>
<script>${SCRIPT}</script>
${recordingsElement(recordings)}</html>
`;
}

/** A section that starts with `D` is in Ongaro's dissertation, and any other is in the Raft paper. */
function renderCitation(section: string): string {
  if (section === '') return '';
  if (section.startsWith('D ')) return `<a href="${DISSERTATION}">dissertation ${section.slice(2)}</a>`;
  return `<a href="${PAPER}">paper ${section}</a>`;
}

function renderRow(
  { phase, section, facts, atMs, what: title, why, verdict, repeats }: Row,
  node: string,
  previousRow: Row | undefined,
): string {
  const [name, remark] = PHASES[phase];
  const heading = phase === previousRow?.phase ? '' : `<h2>${name}<small>${remark}</small></h2>`;
  const citation = renderCitation(section);

  const state = facts.map(([text, isNew]) => `<span${isNew ? ' class="new"' : ''}>${escaped(text)}</span>`);
  const folded =
    repeats === 0 ? '' : ` <i>This happens ${repeats + 1} times, and changes no term or vote.</i>`;
  return `${heading}<article><time>${atMs < 0 ? '−' : '+'}${Math.abs(atMs).toFixed(0)} ms</time><div class="lanes"></div><div>
<h3>${escaped(title)}</h3><p>${escaped(why)}${folded}</p><p class="facts"><span>${escaped(node)}:</span>${state.join('')}${citation}${VERDICTS[verdict]}</p></div></article>`;
}

/**
 * The light and dark colours of `src/web/shared/theme.css`. They are repeated here, because the package does
 * not contain that file. A test keeps them equal.
 */
const COLOURS = {
  page: ['#f6f5f2', '#14161b'],
  surface: ['#ffffff', '#1b1e25'],
  line: ['#dcd9d1', '#323743'],
  text: ['#1d1f24', '#eceef3'],
  'text-soft': ['#5c5f68', '#a5abb9'],
  accent: ['#2f5bd8', '#8aa9ff'],
  good: ['#1d7a46', '#74d39b'],
  warn: ['#8a5300', '#f0bd66'],
  'warn-soft': ['#fcefd6', '#40300f'],
  bad: ['#b3261e', '#ff9d94'],
  'bad-soft': ['#fbe4e1', '#4a211e'],
};

const colourVariables = (scheme: 0 | 1): string =>
  Object.entries(COLOURS)
    .map(([name, values]) => `--${name}:${values[scheme]}`)
    .join(';');

/**
 * The state of a legal step is hidden until the checkbox is ticked. On a phone, the lanes are narrower, and
 * the time stands above the text.
 */
const STYLE = `
:root{color-scheme:light dark;${colourVariables(0)}}
@media(prefers-color-scheme:dark){:root{${colourVariables(1)}}}
*{box-sizing:border-box}body{margin:0;background:var(--page);color:var(--text);font:15px/1.4 system-ui,'Segoe UI',sans-serif}
header,footer{max-width:72rem;margin:auto;padding:1.1rem 1.5rem .5rem}h1{font-size:1.6rem;margin:0;letter-spacing:-.02em}header p,footer p{margin:.2rem 0;color:var(--text-soft)}footer{font-size:.85rem;padding-bottom:2rem}
main{--lane:min(8.5rem,45vw/var(--lanes));position:relative;max-width:72rem;margin:auto;padding:0 1.5rem}
.names,article{display:grid;grid-template-columns:4.2rem calc(var(--lanes)*var(--lane)) minmax(16rem,1fr);column-gap:1rem}
.names{position:sticky;top:0;background:var(--page);z-index:2;padding:.4rem 0}.names .lanes{display:grid;grid-template-columns:repeat(var(--lanes),1fr);text-align:center}
article{padding:.6rem 0}time{white-space:nowrap;color:var(--text-soft);text-align:right;font-variant-numeric:tabular-nums;font-size:.85rem;padding-top:.1rem}
h2{font-size:.8rem;text-transform:uppercase;letter-spacing:.06em;color:var(--accent);margin:.9rem 0 .1rem calc(6.2rem + var(--lanes)*var(--lane))}h2 small{text-transform:none;letter-spacing:0;color:var(--text-soft);font-weight:400;margin-left:.6rem}
h3{font-size:1rem;margin:0}article p{margin:.05rem 0;color:var(--text-soft);font-size:.87rem}
.facts{font-size:.76rem!important;display:flex;flex-wrap:wrap;gap:.15rem .8rem}.facts .new{color:var(--text);font-weight:650}.facts a{color:var(--accent)}.good{color:var(--good)}.bad{color:var(--bad)!important}.warn{color:var(--warn)!important}
.banner{margin:.6rem 0;padding:.6rem .9rem;border-left:4px solid;border-radius:.5rem;overflow-wrap:anywhere}.banner.bad{background:var(--bad-soft)}.banner.warn{background:var(--warn-soft)}
svg{position:absolute;inset:0;width:100%;height:100%;pointer-events:none;overflow:visible}svg text{font:600 11.5px system-ui,sans-serif;text-anchor:middle;paint-order:stroke;stroke:var(--page);stroke-width:4px;stroke-linejoin:round}
summary,label{cursor:pointer;margin:.3rem 0}summary{color:var(--accent)}label{display:block}body:has(input:not(:checked)) .facts:has(.good){display:none}
@media(max-width:44rem){main{--lane:calc(36vw/var(--lanes));padding:0 .75rem}header,footer{padding-inline:.75rem}footer,article{overflow-wrap:anywhere}h1{font-size:1.3rem}
.names,article{grid-template-columns:36vw minmax(0,1fr);column-gap:.75rem}.names time{display:none}article .lanes{grid-area:1/1/3}time{text-align:left}h2{margin-left:calc(36vw + .75rem)}h2 small{display:block;margin:0}}
`;

/**
 * The page's script. It reads the diagram's data from the JSON element with the ID `story`. `draw` measures
 * the rows (`ys`), and then draws three things:
 * 1. each node's lane, in segments whose style shows its role (`LINES`: colour, width, dashes);
 * 2. an arrow for each message, with a head made of two `barb` points, and one label per broadcast, in
 *    the colours of the cluster page's diagram;
 * 3. a circle for each step.
 * A node without a recording has no steps, so its role is inferred from the leader's messages that it sent.
 */
const SCRIPT = `
const story = JSON.parse(document.getElementById('story').textContent);
const svg = document.querySelector('svg');
const LINES = { leader: ['--accent', 9, ''], follower: ['--text-soft', 2, ''], candidate: ['--warn', 5, '5 4'], 'pre-candidate': ['--warn', 5, '5 4'] };
const ARROWS = { 'pre-vote': '--warn', 'request-vote': '--warn', heartbeat: '--text-soft', 'heartbeat-response': '--text-soft' };
const UNKNOWN = ['--line', 2, '2 7'];
function add(name, attributes, text = '') {
  const element = document.createElementNS(svg.namespaceURI, name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
  element.textContent = text;
  svg.append(element);
}
const colour = (name) => 'var(' + name + ')';
const line = (x1, y1, x2, y2, [stroke, width, dashes] = UNKNOWN) =>
  add('line', { x1, y1, x2, y2, stroke: colour(stroke), 'stroke-width': width, 'stroke-dasharray': dashes });
function draw() {
  svg.replaceChildren();
  const box = document.querySelector('main').getBoundingClientRect();
  const names = document.querySelector('.names .lanes');
  const x = (lane) => names.getBoundingClientRect().left - box.left + (names.offsetWidth * (lane + 0.5)) / story.lanes.length;
  const ys = [...document.querySelectorAll('article')].map((row) => row.getBoundingClientRect().top - box.top + 20);
  const top = names.parentElement.offsetHeight;
  story.lanes.forEach(({ role }, lane) => {
    const asLeader = story.arrows.filter((a) => a.from === lane && a.arrived !== null && /append|heartbeat$/.test(a.kind));
    let changes = story.rows.map((row, at) => ({ ...row, y: ys[at] })).filter((row) => row.lane === lane);
    if (role === 'unrecorded-winner' && asLeader.length > 0) changes = [{ y: ys[asLeader.at(-1).arrived] - 14, role: 'leader' }];
    if (role === 'unrecorded-old-leader') {
      const y = Math.max(top + 10, ...asLeader.map((a) => ys[a.arrived]));
      [role, changes] = ['leader', [{ y, role: 'unknown' }]];
      add('text', { x: x(lane), y: y + 20, fill: colour('--bad') }, '✕ silent');
    }
    let y = top;
    for (const change of [...changes, { y: box.height }]) {
      line(x(lane), y, x(lane), change.y, LINES[role]);
      ({ y, role } = change);
    }
  });
  const labelled = new Set();
  for (const { from, to, sent, arrived, kind, granted, text } of story.arrows) {
    const side = Math.sign(to - from);
    const answer = granted ? '--good' : '--bad';
    const stroke = granted === undefined ? (ARROWS[kind] ?? '--accent') : answer;
    const y2 = arrived === null ? ys[sent] + 30 : ys[arrived];
    const y1 = sent === null ? y2 - 14 : ys[sent];
    const [x1, x2] = [x(from) + side * 6, x(to) - side * 9];
    const angle = Math.atan2(y2 - y1, x2 - x1);
    const barb = (by) => [x2 - 9 * Math.cos(angle + by), y2 - 9 * Math.sin(angle + by)];
    line(x1, y1, x2, y2, [stroke, 1.8, '']);
    add('polygon', { points: [x2, y2, barb(0.4), barb(-0.4)].join(), fill: colour(stroke) });
    const label = [from, side, sent ?? 'row ' + arrived, text].join();
    if (!labelled.has(label)) add('text', { x: x1 + (x2 - x1) * 0.42, y: y1 + (y2 - y1) * 0.42 - 7, fill: colour(stroke) }, text);
    labelled.add(label);
  }
  story.rows.forEach(({ lane, role }, at) =>
    add('circle', { cx: x(lane), cy: ys[at], r: 6.5, fill: colour(role === 'unknown' ? '--bad' : '--surface'), stroke: colour('--text'), 'stroke-width': 2.2 }));
}
addEventListener('resize', draw);
addEventListener('change', draw);
draw();
`;

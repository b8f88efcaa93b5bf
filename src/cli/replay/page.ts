import type { NodeId } from '../../ordered-log/index.ts';
import type { Judgement } from './judge.ts';
import type { Stretch } from './run-again.ts';
import type { Story } from './story.ts';
import type { Offset } from './time-line.ts';

const PHASES = {
  silence: ['The leader falls silent', ''],
  asking: ['Who could win?', 'a question that disturbs nobody'],
  voting: ['The vote', 'each node has one in a term'],
  leading: ['The new leader takes over', ''],
} as const;

const PAPER = 'https://raft.github.io/raft.pdf';
const DISSERTATION = 'https://github.com/ongardie/dissertation#readme';

const escaped = (text: string): string => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');

/** One file that needs no server, and loads nothing. */
export function pageOf(
  story: Story,
  recorded: readonly Stretch[],
  { legal, rejected, endedBy }: Judgement,
  offsets: ReadonlyMap<NodeId, Offset>,
): string {
  const { before, after, tookMs, nodes, rows } = story;
  const steps = recorded.reduce((sum, stretch) => sum + stretch.steps.length, 0);
  const same = recorded.reduce((sum, stretch) => sum + stretch.same, 0);
  const checks = recorded.reduce((sum, stretch) => sum + stretch.same + stretch.different, 0);
  const errorMs = Math.max(...[...offsets.values()].map((offset) => offset.errorMs));
  const silent = nodes.filter(({ isRecorded }) => !isRecorded).map(({ id }) => id);
  const title =
    before.leader === null || before.leader === after.leader
      ? `${after.leader} came to lead term ${after.term}`
      : story.isHandOver
        ? `${before.leader} handed over to ${after.leader} in ${Math.round(tookMs)} ms.`
        : `${before.leader} fell silent. ${after.leader} took over in ${Math.round(tookMs)} ms.`;
  let phase = '';
  const body = rows.map((row, place) => {
    const heading =
      row.phase === phase ? '' : `<h2>${PHASES[row.phase][0]}<small>${PHASES[row.phase][1]}</small></h2>`;
    phase = row.phase;
    const section = row.section.startsWith('D ')
      ? `<a href="${DISSERTATION}" title="Ongaro's dissertation">${row.section.slice(2)} diss.</a>`
      : `<a href="${PAPER}" title="The Raft paper">${row.section}</a>`;
    const facts = row.facts.map(
      ([name, value, isNew]) => `<span${isNew ? ' class="new"' : ''}>${name} ${value}</span>`,
    );
    return `${heading}<article data-row="${place}"><time>${row.atMs < 0 ? '−' : '+'}${Math.abs(row.atMs).toFixed(0)} ms</time><div class="lanes"></div><div>
<h3>${escaped(row.what)}</h3><p>${escaped(row.why)}</p><p class="facts">${facts.join('')}${section}<b class="${row.verdict === 'legal' ? 'good' : 'bad'}">${row.verdict === 'legal' ? '✓ legal' : row.verdict}</b></p></div></article>`;
  });
  const notes = [
    `The Raft core of ${recorded.map(({ node }) => node).join(' and ')} ran again on what it was told then: ${steps} steps. It came to the recorded state at ${same} of ${checks} checkpoints.`,
    rejected === null
      ? `${legal.size} steps were compared with Figure 2 of the Raft paper. All are legal.${endedBy === null ? '' : ` Then ${endedBy}, which that figure does not know.`}`
      : `Not legal by Figure 2 of the Raft paper: ${rejected.why}`,
    `The clocks of the nodes are compared by their messages, to ${errorMs.toFixed(2)} ms.`,
    ...(silent.length === 0
      ? []
      : [
          `${silent.join(' and ')}: no recording of that time. It ended with the process; what the node said is known from those who heard it.`,
        ]),
  ];
  return `<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escaped(title)}</title>
<style>${STYLE}</style>
<header><h1>${escaped(title)}</h1>
<p>Read from top to bottom. Each line is a node, each arrow a message. The thick green line is the leader.</p></header>
<main style="--lanes:${nodes.length}"><div class="names"><time></time><div class="lanes">${nodes.map(({ id }) => `<b>${id}</b>`).join('')}</div></div>
${body.join('\n')}<svg></svg></main>
<footer>${notes.map((note) => `<p>${escaped(note)}</p>`).join('')}</footer>
<script type="application/json" id="story">${JSON.stringify(story).replaceAll('<', '\\u003c')}</script>
<script>${SCRIPT}</script></html>
`;
}

const STYLE = `
:root{color-scheme:light dark;--page:#f6f5f2;--card:#fff;--line:#dcd9d1;--text:#1d1f24;--soft:#5c5f68;--good:#1d7a46;--warn:#b86e00;--bad:#b3261e;--accent:#2f5bd8}
@media(prefers-color-scheme:dark){:root{--page:#14161b;--card:#1b1e25;--line:#323743;--text:#eceef3;--soft:#a5abb9;--good:#74d39b;--warn:#f0bd66;--bad:#ff9d94;--accent:#8aa9ff}}
*{box-sizing:border-box}body{margin:0;background:var(--page);color:var(--text);font:15px/1.4 system-ui,'Segoe UI',sans-serif}
header,footer{max-width:72rem;margin:auto;padding:1.1rem 1.5rem .5rem}h1{font-size:1.6rem;margin:0;letter-spacing:-.02em}header p,footer p{margin:.2rem 0;color:var(--soft)}footer{font-size:.85rem;padding-bottom:2rem}
main{position:relative;max-width:72rem;margin:auto;padding:0 1.5rem}
.names,article{display:grid;grid-template-columns:4.2rem calc(var(--lanes)*8.5rem) 1fr;column-gap:1rem}
.names{position:sticky;top:0;background:var(--page);z-index:2;padding:.4rem 0}.names .lanes{display:grid;grid-template-columns:repeat(var(--lanes),1fr);text-align:center}
article{padding:.4rem 0}time{white-space:nowrap;color:var(--soft);text-align:right;font-variant-numeric:tabular-nums;font-size:.85rem;padding-top:.1rem}
h2{font-size:.8rem;text-transform:uppercase;letter-spacing:.06em;color:var(--accent);margin:.9rem 0 .1rem calc(6.2rem + var(--lanes)*8.5rem)}h2 small{text-transform:none;letter-spacing:0;color:var(--soft);font-weight:400;margin-left:.6rem}
h3{font-size:1rem;margin:0}article p{margin:.05rem 0;color:var(--soft);font-size:.87rem}
.facts{font-size:.76rem!important;display:flex;flex-wrap:wrap;gap:.15rem .8rem}.facts .new{color:var(--text);font-weight:650}.facts a{color:var(--accent)}.good{color:var(--good)}.bad{color:var(--bad)}
svg{position:absolute;inset:0;width:100%;height:100%;pointer-events:none;overflow:visible}svg text{font:600 11.5px system-ui,sans-serif;text-anchor:middle;paint-order:stroke;stroke:var(--page);stroke-width:4px;stroke-linejoin:round}
`;

/* Draws lines and arrows where the rows are. */
const SCRIPT = `
const story=JSON.parse(document.getElementById('story').textContent),main=document.querySelector('main'),svg=document.querySelector('svg');
const COLOURS={'pre-vote':'--warn','pre-vote-response':'--warn','request-vote':'--accent','request-vote-response':'--accent'};
function draw(){
  const box=main.getBoundingClientRect(),lanes=document.querySelector('.names .lanes').getBoundingClientRect();
  const x=(node)=>lanes.left-box.left+lanes.width*(node+.5)/story.nodes.length;
  const rows=[...document.querySelectorAll('article')].map((row)=>row.getBoundingClientRect().top-box.top+20);
  const top=lanes.bottom-box.top+6,end=box.height;let out='';
  const line=(x1,y1,x2,y2,colour,width,more='')=>out+='<line x1="'+x1+'" y1="'+y1+'" x2="'+x2+'" y2="'+y2+'" stroke="var('+colour+')" stroke-width="'+width+'" '+more+'/>';
  story.nodes.forEach((node,place)=>{
    const own=story.rows.map((row,at)=>({...row,y:rows[at]})).filter((row)=>row.node===place);
    if(own.length===0){
      const last=Math.max(top+10,...story.arrows.filter((a)=>a.from===place&&a.arrived!==null).map((a)=>rows[a.arrived]));
      line(x(place),top,x(place),last,'--good',9);line(x(place),last+14,x(place),end,'--line',2,'stroke-dasharray="2 7"');
      out+='<text x="'+x(place)+'" y="'+(last+19)+'" fill="var(--bad)" style="font-size:20px">✕</text><text x="'+x(place)+'" y="'+(last+36)+'" fill="var(--bad)">silent</text>';return}
    let y=top,role=node.role;
    for(const row of [...own,{y:end,role:null}]){
      line(x(place),y,x(place),row.y,role==='leader'?'--good':role==='follower'?'--soft':'--warn',role==='leader'?9:role==='follower'?2:5,role.endsWith('candidate')?'stroke-dasharray="5 4"':'');
      y=row.y;role=row.role??role}
  });
  const named=new Set();
  for(const arrow of story.arrows.sort((a,b)=>Math.abs(b.to-b.from)-Math.abs(a.to-a.from))){
    const right=arrow.to>arrow.from?1:-1,colour=COLOURS[arrow.kind]??'--good';
    const y2=arrow.arrived===null?rows[arrow.sent]+30:rows[arrow.arrived],y1=arrow.sent===null?y2-14:rows[arrow.sent],x1=x(arrow.from)+right*6,x2=x(arrow.to)-right*9;
    const angle=Math.atan2(y2-y1,x2-x1),head=(by)=>(x2-9*Math.cos(angle+by))+','+(y2-9*Math.sin(angle+by));
    line(x1,y1,x2,y2,colour,1.8);
    out+='<polygon points="'+x2+','+y2+' '+head(.4)+' '+head(-.4)+'" fill="var('+colour+')"/>';
    const name=[arrow.from,right,arrow.arrived,arrow.sent===null?'':arrow.text].join();
    if(!named.has(name))out+='<text x="'+(x1+(x2-x1)*.42)+'" y="'+(y1+(y2-y1)*.42-5)+'" fill="var('+colour+')">'+arrow.text+'</text>';
    named.add(name)}
  story.rows.forEach((row,at)=>{out+='<circle cx="'+x(row.node)+'" cy="'+rows[at]+'" r="6.5" fill="var(--card)" stroke="var(--text)" stroke-width="2.2"/>'});
  svg.innerHTML=out}
addEventListener('resize',draw);draw();
`;

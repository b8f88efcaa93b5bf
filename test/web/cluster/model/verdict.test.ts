import { expect, it } from 'vitest';
import { presenceOf, type PageMessage } from '../../../../src/web/cluster/model/cluster-view.ts';
import { summarizeHealth } from '../../../../src/web/cluster/model/verdict.ts';
import { FAILOVER, OVER_MS, sampleWith, viewOf } from '../support.ts';

const ABOUT = FAILOVER.filter(({ kind }) => kind === 'about');
const n1 = sampleWith({ node: 'n1' });
const n2 = sampleWith({ node: 'n2', role: 'leader' });
const n3 = sampleWith({ node: 'n3' });
const down = (node: string): PageMessage => ({ kind: 'link', node, state: 'closed' });
const sentence = (messages: readonly PageMessage[], ledAtMs: number | null = OVER_MS - 40): string =>
  summarizeHealth(viewOf([...ABOUT, ...messages]), ledAtMs, OVER_MS).text;

it('says in one sentence how the cluster is', () => {
  expect(sentence([n1, n2, n3])).toBe('leader n2, term 5, can lose 1 more node');
  expect(sentence([n1, n2, n3, down('n3')])).toBe("leader n2, term 5, can't lose another node");
  expect(sentence([n1, n2, n3, down('n2')])).toBe('electing, 40 ms');
  expect(sentence([n1, n2, n3, down('n1'), down('n3')])).toBe(
    'no majority for 40 ms: 1 of 3 nodes up, need 2',
  );
  expect(sentence([n1, n2, n3, down('n1'), down('n3')], null)).toBe('no majority: 1 of 3 nodes up, need 2');
  expect(sentence([])).toBe('connecting to the nodes');
});

it('counts nodes that have every file, too: a new disk has votes long before it has pictures', () => {
  const has = { count: 5_000, bytes: 2e9, missing: 0, overdue: 0, lost: 0, recent: 0 };
  const lacks = { ...has, missing: 1_203, overdue: 1_203 };
  const files = [lacks, has, lacks].map((held, place) =>
    sampleWith({ node: `n${place + 1}`, role: place === 1 ? 'leader' : 'follower', files: held }),
  );
  expect(sentence(files)).toBe(
    "leader n2, term 5, can't lose another node: n1 still lacks 1,203 files, n3 still lacks 1,203 files",
  );
  expect(sentence([n1, ...files.slice(1)])).toBe(
    "leader n2, term 5, can't lose another node: n3 still lacks 1,203 files",
  );
});

it('does not believe a leader whom nobody follows', () => {
  const deposed = sampleWith({ node: 'n1', role: 'leader', leader: 'n1', term: 4 });
  expect(sentence([deposed, n2, n3])).toBe("leader n2, term 5, can't lose another node");
  const lonely = sampleWith({ node: 'n3', leader: null });
  expect(sentence([deposed, sampleWith({ node: 'n2', leader: null }), lonely])).toBe('electing, 40 ms');
});

it('does not count a node that recovers, is silent, or was cut off', () => {
  expect(sentence([n1, n2, sampleWith({ node: 'n3', standing: 'recovering' })])).toBe(
    "leader n2, term 5, can't lose another node",
  );
  const { pid } = ABOUT.find(({ node }) => node === 'n3') as { pid: number };
  expect(sentence([n1, n2, n3, { kind: 'controls', nodes: [{ id: 'n3', pid, state: 'cut-off' }] }])).toBe(
    "leader n2, term 5, can't lose another node",
  );
});

it('accuses no node that it may only not have heard', () => {
  const heard = viewOf([...ABOUT, n1, n2, n3], () => OVER_MS - 5_000);
  expect(summarizeHealth(heard, null, OVER_MS).text).toBe(
    'no response from any node for 5.0 s. Is this machine busy?',
  );
  // The browser had no time for the page until a moment ago.
  expect(summarizeHealth({ ...heard, awakeSinceMs: OVER_MS - 100 }, null, OVER_MS).kind).toBe('led');
  const away = viewOf([...ABOUT, n1, n2, n3, down('n1'), down('n2'), down('n3')]);
  expect(summarizeHealth(away, null, OVER_MS).text).toBe('no node can be reached from this browser');
});

it('a node that was brought back is starting until it speaks', () => {
  const view = viewOf([
    ...ABOUT,
    n1,
    down('n1'),
    { kind: 'controls', nodes: [{ id: 'n1', pid: 99, state: 'running' }] },
  ]);
  expect(presenceOf(view, view.nodes[0]!, OVER_MS)).toBe('starting');
});

/*
 * The cluster page's details of each node: its card, the same facts as a table, and a glossary. Under
 * `conclave up`, which runs a local cluster, a card also has buttons that kill, pause, cut off and restore
 * the node. The requests that these buttons send are here too.
 */

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import {
  stateLabel,
  formatCount,
  formatDuration,
  type DiagramNode,
  type ClusterView,
  type NodeView,
} from '../model/cluster-view.ts';
import type { ControlAction, ControlledNode, ProcessState } from '../../../status/cluster-events.ts';

interface NodeCardProps {
  readonly view: ClusterView;
  readonly node: NodeView;
  readonly state: DiagramNode;
  readonly nowMs: number;
  readonly buttons: Buttons | null;
}

/** The card of a node: its role, its log, and its buttons. */
export function NodeCard({ view, node, state, nowMs, buttons }: NodeCardProps): JSX.Element {
  const controlled = view.controls?.find(({ id }) => id === node.id);
  return (
    <article class={`card node-card ${state.presence} ${state.role}`} aria-labelledby={`name-${node.id}`}>
      <header>
        <h3 id={`name-${node.id}`}>{node.id}</h3>
        <p class="badge">{stateLabel(state)}</p>
      </header>
      {buttons !== null && controlled !== undefined && (
        <NodeButtons node={node} controlled={controlled} buttons={buttons} />
      )}
      <dl>
        {factsOf(node, nowMs).map(({ name, value }) => (
          <div key={name}>
            <dt title={meaningOf(name)}>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
    </article>
  );
}

interface ButtonSpec {
  readonly action: ControlAction;
  readonly label: string;
  readonly title: string;
}

const FAULT_BUTTONS: readonly ButtonSpec[] = [
  { action: 'kill', label: 'Kill', title: 'Kills its process, like kill -9' },
  { action: 'pause', label: 'Pause', title: 'Freezes its process, like kill -STOP' },
  {
    action: 'cut-off',
    label: 'Cut off',
    title: 'Disconnects it from the other nodes and from clients',
  },
];

const BUTTONS_BY_STATE: Readonly<Record<ProcessState, readonly ButtonSpec[]>> = {
  running: FAULT_BUTTONS,
  paused: [{ action: 'bring-back', label: 'Resume', title: 'Unfreezes its process, like kill -CONT' }],
  'cut-off': [{ action: 'bring-back', label: 'Reconnect', title: 'Reconnects it to the network' }],
  ended: [
    {
      action: 'bring-back',
      label: 'Bring back',
      title: 'Restarts its process with its data',
    },
  ],
};

const BUTTON_CLASSES: Partial<Record<ControlAction, string>> = { 'bring-back': 'primary', kill: 'danger' };

interface NodeButtonsProps {
  readonly node: NodeView;
  readonly controlled: ControlledNode;
  readonly buttons: Buttons;
}

/** The buttons for the actions that the node's current state allows. */
function NodeButtons({ node, controlled, buttons }: NodeButtonsProps): JSX.Element {
  const [problem, setProblem] = useState<string | null>(null);

  // The process that `conclave up` started has ended, but the node responds. It was started elsewhere, so
  // `up` cannot stop it or cut it off.
  if (controlled.state === 'ended' && node.link === 'open')
    return <p class="note">No buttons, because this node was started in another terminal.</p>;

  const press = (action: ControlAction): void => void buttons.press(node.id, action).then(setProblem);
  return (
    <div class="buttons" role="group" aria-label={`Stop or restart ${node.id}`}>
      {BUTTONS_BY_STATE[controlled.state].map(({ action, label, title }) => (
        <button
          key={action}
          type="button"
          class={`button ${BUTTON_CLASSES[action] ?? ''}`}
          title={title}
          aria-label={`${label}: ${node.id}`}
          onClick={() => press(action)}
        >
          {label}
        </button>
      ))}
      {problem !== null && (
        <p class="note" role="alert">
          {problem}
        </p>
      )}
    </div>
  );
}

/** Sends button presses to `conclave up`. */
export interface Buttons {
  /** The address of the page that shows the last election step by step. */
  readonly replay: string;
  /** @returns an error message, or null on success. */
  press(node: string, action: ControlAction): Promise<string | null>;
}

const SESSION_STORAGE_KEY = 'conclave-session';

/**
 * Exchanges the one-time token in the URL for a session that survives a reload. Returns null if this page has
 * no buttons, and `link-was-used` if the token was refused.
 */
export async function openButtons(): Promise<Buttons | 'link-was-used' | null> {
  const token = location.hash.slice(1);
  if (token !== '') {
    history.replaceState(null, '', location.pathname);
    const response = await post('/session', {}, JSON.stringify({ token }));
    if (response.ok) sessionStorage.setItem(SESSION_STORAGE_KEY, await response.text());
  }

  const stored = sessionStorage.getItem(SESSION_STORAGE_KEY);
  if (stored === null) return token === '' ? null : 'link-was-used';

  const { session, replay } = JSON.parse(stored) as { session: string; replay: string };
  return {
    replay,
    press: async (node, action) => {
      const response = await post(`/nodes/${node}/${action}`, { authorization: `Bearer ${session}` });
      return response.ok ? null : ((await response.json()) as { message: string }).message;
    },
  };
}

/** Sends a POST request. A network error becomes a 503 response with a message. */
async function post(
  path: string,
  headers: Readonly<Record<string, string>>,
  body?: string,
): Promise<Response> {
  const type = body === undefined ? {} : { 'content-type': 'application/json' };
  try {
    return await fetch(path, { method: 'POST', headers: { ...headers, ...type }, body: body ?? null });
  } catch {
    const message = 'conclave up is not responding. Is it still running?';
    return new Response(JSON.stringify({ message }), { status: 503 });
  }
}

interface FactsTableProps {
  readonly view: ClusterView;
  readonly states: readonly DiagramNode[];
  readonly nowMs: number;
}

/** The contents of the cards and the diagram, as a table. */
export function FactsTable({ view, states, nowMs }: FactsTableProps): JSX.Element {
  const names = view.nodes[0] === undefined ? [] : factsOf(view.nodes[0], nowMs).map(({ name }) => name);
  return (
    <details class="card">
      <summary>Show as a table</summary>
      <div class="scrolls" tabIndex={0} role="region" aria-label="All nodes as a table">
        <table>
          <thead>
            <tr>
              <th scope="col">Node</th>
              <th scope="col">State</th>
              {names.map((name) => (
                <th scope="col" key={name}>
                  {name}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {view.nodes.map((node, index) => (
              <tr key={node.id}>
                <th scope="row">{node.id}</th>
                <td>{states[index] === undefined ? '–' : stateLabel(states[index])}</td>
                {factsOf(node, nowMs).map(({ name, value }) => (
                  <td key={name}>{value}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </details>
  );
}

/** A labelled value, such as a node's term, for its card and the table. */
export interface Fact {
  readonly name: string;
  readonly value: string;
}

/** Shorter times are shown as "now", because they change constantly and mean nothing. */
const JUST_NOW_MS = 200;

/** Returns a node's facts, in an order that is the same for every node. Pure. */
function factsOf(node: NodeView, nowMs: number): readonly Fact[] {
  const { sample } = node;
  const count = (value: number | null | undefined): string =>
    value === null || value === undefined ? '–' : formatCount(value);
  return [
    { name: 'Term', value: count(sample?.term) },
    { name: 'Voted for', value: sample?.votedFor ?? '–' },
    { name: 'Commit index', value: count(sample?.commitIndex) },
    { name: 'Applied', value: count(sample?.appliedIndex) },
    { name: 'Last index', value: count(sample?.lastIndex) },
    { name: 'Snapshot at', value: count(sample?.snapshotIndex) },
    { name: 'Last contact', value: lastContact(node, nowMs) },
    { name: 'Connections', value: count(sample?.connections) },
    { name: 'Process', value: node.info === null ? '–' : `${node.info.pid}` },
  ];
}

/**
 * Formats the time since a follower heard from its leader, or a leader from any follower. If the page has had
 * no message from the node for a second, it shows the time since that message instead.
 */
function lastContact({ sample, heardAtMs }: NodeView, nowMs: number): string {
  if (sample === null || heardAtMs === null) return '–';
  const sinceMs = nowMs - heardAtMs;
  if (sinceMs > 1_000) return `${formatDuration(sinceMs)} ago`;

  // A peer's `heardMs` is the time since its last message to this node.
  const contactAgesMs = sample.peers
    .filter(({ id }) => sample.role === 'leader' || id === sample.leader)
    .flatMap(({ heardMs }) => (heardMs === null ? [] : [heardMs]));
  if (contactAgesMs.length === 0) return '–';

  const latestMs = Math.min(...contactAgesMs);
  return latestMs < JUST_NOW_MS ? 'now' : `${formatDuration(latestMs)} ago`;
}

/** The glossary of this page. */
export function TermsList(): JSX.Element {
  return (
    <details class="card">
      <summary>Glossary</summary>
      <dl class="terms">
        {GLOSSARY.map(([label, meaning]) => (
          <div key={label}>
            <dt>{label}</dt>
            <dd>{meaning}</dd>
          </div>
        ))}
      </dl>
    </details>
  );
}

/** The Raft terms that the page uses, in the order in which a reader meets them. */
const GLOSSARY: readonly (readonly [word: string, meaning: string])[] = [
  ['Leader', 'The node that accepts new entries and replicates them to the others.'],
  ['Follower', 'A node that replicates the leader’s log and votes.'],
  ['Majority', 'More than half of the voting nodes. An entry is committed once a majority has it on disk.'],
  ['Term', 'A number that increases with each election. A term has at most one leader.'],
  [
    'Election timeout',
    'How long a follower waits for the leader before it starts an election. The ring around the node shows it.',
  ],
  ['Pre-candidate', 'A node that checks whether it could win an election before it starts one.'],
  ['Candidate', 'A node that asks the others for their votes.'],
  ['Log entry', 'A batch of chat commands, with its position in the log (the index) and its term.'],
  ['Commit index', 'The last committed entry. Entries up to here are final, and can be acknowledged.'],
  ['Applied', 'The last entry that a node has executed. Its clients see this state.'],
  ['Snapshot', 'The whole state at one index. Earlier log entries can be deleted.'],
  ['Learner', 'A new node that replicates the log but does not vote yet.'],
];

/** Looks up a term in the glossary. */
const meaningOf = (label: string): string | undefined => GLOSSARY.find(([term]) => term === label)?.[1];

import { expect } from 'vitest';
import type { Effect } from '../../../../src/raft/core/effect.ts';
import type { Entry } from '../../../../src/raft/core/entry.ts';
import { nodeId } from '../../../../src/base/ordered-log.ts';
import { logIndex, NO_TERM, ticket } from '../../../../src/raft/core/ids.ts';
import type { Membership } from '../../../../src/raft/core/membership.ts';
import type { Message } from '../../../../src/raft/core/messages.ts';
import type { SnapshotMeta } from '../../../../src/raft/core/snapshot-meta.ts';
import { BYTES_PER_COMMAND, command, entryOf, logOf } from './entries.ts';
import { learner, snapshotOf, voter, voters } from './memberships.ts';
import { candidate, FIVE, leader, optionsOf, preCandidate, Server, THREE, type Found } from './server.ts';
import { change, settledLeader } from './settled-leader.ts';

/**
 * A test of one server, n1, as a script. Its first line is the server: its role, and what it found on its disk. Then follow
 *
 *     n2: heartbeat term=1      a message from n2
 *     tick 10, disk, propose    another step, see `step`
 *     > n2: heartbeat-response  an effect of the step before it: a message to n2. All effects are listed, or none
 *     > nothing                 there were none
 *     = role=leader log=1,2     the server's state; log: the terms of its entries
 *     = n2 progress=probe       what the leader knows of n2
 *     # its disk is behind      a comment
 *     ${A_LEADER}               steps that several tests begin with
 *
 * Messages and effects have the names and fields of `core/messages.ts` and `core/effect.ts`. Fields that are 0, empty or null are left out, and so is a term that is the
 * server's own. An entry is TERM/INDEX.
 */
export function script(parts: TemplateStringsArray, ...values: readonly (string | number | boolean)[]): void {
  const text = parts.map((part, at) => `${part}${values[at] ?? ''}`).join('');
  const [start = '', ...lines] = text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');
  const server = begin(start);
  const played = [start];
  for (const [at, line] of lines.entries()) {
    if (line.startsWith('#')) played.push(line);
    else if (line.startsWith('=')) played.push(stateOf(server, line));
    else if (!line.startsWith('>')) {
      const effects = step(server, line);
      const isListed = lines[at + 1]?.startsWith('>') === true;
      played.push(line, ...(isListed ? listed(server, effects) : []));
    }
  }
  expect(played.join('\n')).toBe([start, ...lines].join('\n'));
}

type Values = ReadonlyMap<string, string>;

/** `a=1 b=2` */
const valuesIn = (words: readonly string[]): Values =>
  new Map(words.map((word): [string, string] => [word.replace(/=.*/, ''), word.replace(/^[^=]*=/, '')]));

const listIn = (text = ''): readonly string[] => text.split(',').filter((it) => it !== '');

function begin(line: string): Server {
  const [role = '', ...words] = line.split(' ');
  const { term, votedFor, log, members, ...options } = Object.fromEntries(valuesIn(words));
  const unknown = Object.keys(options).find((name) => !(name in optionsOf({})));
  if (unknown !== undefined) throw new Error(`A server has no option ${unknown}.`);
  const found: Found = {
    ...(term !== undefined && { term: Number(term) }),
    ...(votedFor !== undefined && { votedFor: nodeId(votedFor) }),
    ...(log !== undefined && { log: logOf(...listIn(log).map(Number)) }),
    ...(members !== undefined && { members: FIVE.slice(0, Number(members)) }),
    options: Object.fromEntries(Object.entries(options).map(([name, value]) => [name, Number(value)])),
  };
  const made: Readonly<Record<string, () => Server>> = {
    follower: () => new Server(found),
    'pre-candidate': () => preCandidate(found).server,
    candidate: () => candidate(found).server,
    leader: () => leader(found).server,
    // All others have its noop, and it is committed.
    'settled-leader': () => settledLeader(found.members),
  };
  const server = made[role]?.();
  if (server === undefined) throw new Error(`There is no role ${role}.`);
  return server;
}

/** Carries out a line that is a step. */
function step(server: Server, line: string): readonly Effect[] {
  const [, from, rest = ''] = /^(n\d): (.*)$/.exec(line) ?? [];
  if (from !== undefined) return server.receive(nodeId(from), messageIn(rest, server));
  const [what = '', ...words] = line.split(' ');
  const [first = ''] = words;
  switch (what) {
    case 'tick':
      return server.tick(Number(first || 1));
    // All that was asked of it, or what was asked up to a ticket.
    case 'disk':
      return first === '' ? server.disk() : server.step({ kind: 'persisted', ticket: ticket(Number(first)) });
    // One command, or one for each size.
    case 'propose':
      return server.propose(
        ...listIn(first || `${BYTES_PER_COMMAND}`).map((size) => ({
          ...command(),
          payload: new Uint8Array(Number(size)),
        })),
      );
    case 'read':
      return server.read(Number(first));
    case 'transfer':
      return server.step({ kind: 'transfer', to: first === '' ? null : nodeId(first) });
    case 'reads-stalled':
      return server.step({ kind: 'log-reads-stalled' });
    case 'suspect':
      return server.step({ kind: 'leader-suspected', leader: nodeId(first) });
    // `change n1,n2,~n4`: a learner has a ~.
    case 'change':
      return change(
        server,
        listIn(first).map((id) => (id.startsWith('~') ? learner(nodeId(id.slice(1))) : voter(nodeId(id)))),
      );
    // `snapshot 2/6 dropUpTo=4`: one of its own is durable.
    case 'snapshot':
      return server.step({
        kind: 'snapshot-taken',
        meta: metaIn(first),
        dropUpTo: logIndex(Number(valuesIn(words).get('dropUpTo') ?? 0)),
      });
    // `not-sent n3`: its driver gave up sending one there.
    case 'not-sent':
      return server.step({ kind: 'snapshot-not-sent', to: nodeId(first) });
    default:
      throw new Error(`There is no step ${line}.`);
  }
}

/** What a message says if its line does not tell. */
const UNSAID: {
  readonly [Kind in Message['kind']]: Omit<Extract<Message, { kind: Kind }>, 'kind' | 'term'>;
} = {
  'request-vote': { lastLogIndex: logIndex(0), lastLogTerm: NO_TERM, reason: 'timeout' },
  'request-vote-response': { granted: false },
  'pre-vote': { nextTerm: NO_TERM, lastLogIndex: logIndex(0), lastLogTerm: NO_TERM },
  'pre-vote-response': { nextTerm: NO_TERM, granted: false },
  'append-entries': {
    prevLogIndex: logIndex(0),
    prevLogTerm: NO_TERM,
    entries: [],
    leaderCommit: logIndex(0),
  },
  'append-entries-accepted': { matchIndex: logIndex(0) },
  'append-entries-rejected': {
    prevLogIndex: logIndex(0),
    conflictTerm: NO_TERM,
    conflictIndex: logIndex(0),
  },
  heartbeat: { commitIndex: logIndex(0), readSeq: 0 },
  'heartbeat-response': { readSeq: 0 },
  'read-index-request': { id: 0 },
  'read-index-response': { id: 0, readIndex: null },
  'timeout-now': {},
};

function messageIn(text: string, server: Server): Message {
  const [kind = '', ...words] = text.split(' ');
  const unsaid: object | undefined = UNSAID[kind as Message['kind']];
  if (unsaid === undefined) throw new Error(`There is no message ${kind}.`);
  const said = [...valuesIn(words)].map(([name, value]) => {
    if (name !== 'term' && !(name in unsaid)) throw new Error(`${kind} has no field ${name}.`);
    return [name, name === 'entries' ? listIn(value).map(entryIn) : valueIn(value)];
  });
  return { kind, term: server.core.term, ...unsaid, ...Object.fromEntries(said) } as Message;
}

const valueIn = (text: string): unknown =>
  /^\d+$/.test(text) ? Number(text) : text === 'true' || (text === 'false' ? false : text);

/** A snapshot that ends with this entry. */
function metaIn(text: string): SnapshotMeta {
  const [term = 0, index = 0] = text.split('/').map(Number);
  return snapshotOf(index, term, voters(...THREE));
}

function entryIn(text: string): Entry {
  const [term, index] = text.split('/').map(Number);
  return entryOf(term ?? 0, index ?? 0);
}

function listed(server: Server, effects: readonly Effect[]): readonly string[] {
  if (effects.length === 0) return ['> nothing'];
  return effects.map((effect) => {
    if (effect.kind === 'send') return `> ${effect.to}: ${described(effect.message, server)}`;
    if (effect.kind !== 'persist') return `> ${described(effect, server)}`;
    const { kind, hardState, reset, truncateFrom, entries } = effect;
    const saved =
      hardState === null ? '' : ` term=${hardState.term} votedFor=${hardState.votedFor ?? 'none'}`;
    const log = { kind: '', reset, truncateFrom, entries };
    return `> ${kind}${saved}${described(log, server)}`;
  });
}

/** Its kind and the fields that say something. */
const described = ({ kind, ...fields }: { readonly kind: string }, server: Server): string =>
  [
    kind,
    ...Object.entries(fields)
      .filter(([name, value]) => name !== 'term' || value !== server.core.term)
      .map(([name, value]) => [name, textOf(value)])
      .filter(([, value]) => !['0', '', 'none'].includes(value ?? ''))
      .map(([name, value]) => `${name}=${value}`),
  ].join(' ');

function textOf(value: unknown): string {
  if (value === null) return 'none';
  if (Array.isArray(value)) return value.map(textOf).join(',');
  if (typeof value !== 'object') return `${value as string | number | boolean}`;
  const { term, index, kind = 'commands', members } = value as Partial<Entry & Membership>;
  if (term === undefined)
    return (members ?? []).map(({ id, role }) => `${role === 'learner' ? '~' : ''}${id}`).join(',');
  return `${term}/${index}${kind === 'commands' ? '' : `:${kind}`}`;
}

/** The same line, as it is. */
function stateOf(server: Server, line: string): string {
  const [, peer, rest = ''] = /^= (n\d )?(.*)$/.exec(line) ?? [];
  const { core } = server;
  const about: object =
    peer === undefined
      ? {
          role: core.role,
          term: core.term,
          votedFor: core.votedFor,
          leader: core.leader,
          commitIndex: core.commitIndex,
          durableIndex: core.durableIndex,
          transferTarget: core.transferTarget,
          // Where it was compacted, its entries are not all there.
          log: core.log.firstIndex > 1 ? [] : server.terms,
          firstIndex: core.log.firstIndex,
          lastIndex: core.log.lastIndex,
          base: core.base,
          peers: core.peers.map(({ id }) => id),
        }
      : (core.peers.find(({ id }) => id === peer.trim()) ?? {});
  const values = new Map(Object.entries(about));
  const names = [...valuesIn(rest.split(' ')).keys()];
  return `= ${peer ?? ''}${names.map((name) => `${name}=${values.has(name) ? textOf(values.get(name)) : '?'}`).join(' ')}`;
}

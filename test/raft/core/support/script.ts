import { expect } from 'vitest';
import type { Effect } from '../../../../src/raft/core/effect.ts';
import type { Entry } from '../../../../src/raft/core/entry.ts';
import { nodeId } from '../../../../src/base/ordered-log.ts';
import { logIndex, NO_TERM, writeSeq } from '../../../../src/raft/core/ids.ts';
import type { Membership } from '../../../../src/raft/core/membership.ts';
import type { Message } from '../../../../src/raft/core/messages.ts';
import type { SnapshotMeta } from '../../../../src/raft/core/snapshot-meta.ts';
import { BYTES_PER_COMMAND, command, entryOf, logOf } from './entries.ts';
import { learner, snapshotOf, voter, voters } from './memberships.ts';
import {
  candidate,
  FIVE,
  leader,
  optionsOf,
  preCandidate,
  Server,
  THREE,
  type ServerSetup,
} from './server.ts';
import { change, settledLeader } from './settled-leader.ts';

/**
 * Runs a test of one server, n1, written as a script.
 *
 * The first line gives the server's role and its stored state, as in `follower term=2 log=1,2`. By default,
 * the cluster has three members, and the stored term is that of the last entry. A `candidate` or `leader` is
 * one term above the stored one. A `leader` has just appended its no-op entry.
 *
 * The other lines are:
 *
 *     n2: heartbeat term=1      a message from n2
 *     tick 10                   ten ticks, which are one election timeout
 *     disk                      completes the pending writes
 *     propose, read 1           other inputs, see `step`
 *     > n2: heartbeat-response  an expected effect of the preceding input, here a message to n2.
 *                               List all effects, or none to skip the check
 *     > nothing                 expects no effects
 *     = role=leader log=1,2     the expected state; `log` lists the terms of the entries
 *     = n2 progress=probe       the leader's state for n2
 *     # its disk is behind      a comment
 *     ${A_LEADER}               steps that several tests begin with
 *
 * Messages and effects have the names and fields of `core/messages.ts` and `core/effect.ts`. Fields that are
 * 0, empty or null are left out, and so is a term that is the server's own. An entry is TERM/INDEX.
 */
export function script(parts: TemplateStringsArray, ...values: readonly (string | number | boolean)[]): void {
  const text = parts.map((part, at) => `${part}${values[at] ?? ''}`).join('');
  const [start = '', ...lines] = text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');
  const server = createServer(start);
  const actual = [start];
  for (const [at, line] of lines.entries()) {
    if (line.startsWith('#')) actual.push(line);
    else if (line.startsWith('=')) actual.push(formatState(server, line));
    else if (!line.startsWith('>')) {
      const effects = step(server, line);
      const isListed = lines[at + 1]?.startsWith('>') === true;
      actual.push(line, ...(isListed ? formatEffects(server, effects) : []));
    }
  }
  expect(actual.join('\n')).toBe([start, ...lines].join('\n'));
}

type Values = ReadonlyMap<string, string>;

/** Parses words such as `a=1 b=2`. */
const parseValues = (words: readonly string[]): Values =>
  new Map(words.map((word): [string, string] => [word.replace(/=.*/, ''), word.replace(/^[^=]*=/, '')]));

const parseList = (text = ''): readonly string[] => text.split(',').filter((it) => it !== '');

function createServer(line: string): Server {
  const [role = '', ...words] = line.split(' ');
  const { term, votedFor, log, members, ...options } = Object.fromEntries(parseValues(words));
  const unknown = Object.keys(options).find((name) => !(name in optionsOf({})));
  if (unknown !== undefined) throw new Error(`A server has no option ${unknown}.`);
  const setup: ServerSetup = {
    ...(term !== undefined && { term: Number(term) }),
    ...(votedFor !== undefined && { votedFor: nodeId(votedFor) }),
    ...(log !== undefined && { log: logOf(...parseList(log).map(Number)) }),
    ...(members !== undefined && { members: FIVE.slice(0, Number(members)) }),
    options: Object.fromEntries(Object.entries(options).map(([name, value]) => [name, Number(value)])),
  };
  const factories: Readonly<Record<string, () => Server>> = {
    follower: () => new Server(setup),
    'pre-candidate': () => preCandidate(setup).server,
    candidate: () => candidate(setup).server,
    leader: () => leader(setup).server,
    // A leader whose no-op entry is committed and stored on all servers.
    'settled-leader': () => settledLeader(setup.members),
  };
  const server = factories[role]?.();
  if (server === undefined) throw new Error(`There is no role ${role}.`);
  return server;
}

/** Runs a line that is an input, and returns its effects. */
function step(server: Server, line: string): readonly Effect[] {
  const [, from, rest = ''] = /^(n\d): (.*)$/.exec(line) ?? [];
  if (from !== undefined) return server.receive(nodeId(from), parseMessage(rest, server));
  const [verb = '', ...words] = line.split(' ');
  const [first = ''] = words;
  switch (verb) {
    case 'tick':
      return server.tick(Number(first || 1));
    // `disk` completes all pending writes; `disk 2` completes those up to write sequence number 2.
    case 'disk':
      return first === ''
        ? server.disk()
        : server.step({ kind: 'persisted', ticket: writeSeq(Number(first)) });
    // `propose` proposes one command; `propose 10,50` proposes one of each size in bytes.
    case 'propose':
      return server.propose(
        ...parseList(first || `${BYTES_PER_COMMAND}`).map((size) => ({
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
    // `arriving n2` reports that part of a long message from n2 has arrived.
    case 'arriving':
      return server.step({ kind: 'arriving', from: nodeId(first) });
    case 'hurry':
      return server.step({ kind: 'hurry', to: nodeId(first) });
    // `guests n4,n5` replicates to these future members.
    case 'guests':
      return server.step({ kind: 'guests', ids: parseList(first).map(nodeId) });
    case 'suspect':
      return server.step({ kind: 'leader-suspected', leader: nodeId(first) });
    // `change n1,n2,~n4` proposes a membership, in which `~` marks a learner.
    case 'change':
      return change(
        server,
        parseList(first).map((id) => (id.startsWith('~') ? learner(nodeId(id.slice(1))) : voter(nodeId(id)))),
      );
    // `snapshot 2/6 dropUpTo=4` reports that the server's own snapshot is durable.
    case 'snapshot':
      return server.step({
        kind: 'snapshot-taken',
        meta: parseSnapshotMeta(first),
        dropUpTo: logIndex(Number(parseValues(words).get('dropUpTo') ?? 0)),
      });
    // `not-sent n3` reports that the driver gave up sending a snapshot to n3.
    case 'not-sent':
      return server.step({ kind: 'snapshot-not-sent', to: nodeId(first) });
    default:
      throw new Error(`There is no step ${line}.`);
  }
}

/** The values of the message fields that a script line leaves out. */
const DEFAULT_FIELDS: {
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

function parseMessage(text: string, server: Server): Message {
  const [kind = '', ...words] = text.split(' ');
  const defaults: object | undefined = DEFAULT_FIELDS[kind as Message['kind']];
  if (defaults === undefined) throw new Error(`There is no message ${kind}.`);
  const given = [...parseValues(words)].map(([name, value]) => {
    if (name !== 'term' && !(name in defaults)) throw new Error(`${kind} has no field ${name}.`);
    return [name, name === 'entries' ? parseList(value).map(parseEntry) : parseValue(value)];
  });
  return { kind, term: server.core.term, ...defaults, ...Object.fromEntries(given) } as Message;
}

const parseValue = (text: string): unknown =>
  /^\d+$/.test(text) ? Number(text) : text === 'true' || (text === 'false' ? false : text);

/** Parses TERM/INDEX into the metadata of a snapshot that ends with that entry. */
function parseSnapshotMeta(text: string): SnapshotMeta {
  const [term = 0, index = 0] = text.split('/').map(Number);
  return snapshotOf(index, term, voters(...THREE));
}

function parseEntry(text: string): Entry {
  const [term, index] = text.split('/').map(Number);
  return entryOf(term ?? 0, index ?? 0);
}

function formatEffects(server: Server, effects: readonly Effect[]): readonly string[] {
  if (effects.length === 0) return ['> nothing'];
  return effects.map((effect) => {
    if (effect.kind === 'send') return `> ${effect.to}: ${formatFields(effect.message, server)}`;
    if (effect.kind !== 'persist') return `> ${formatFields(effect, server)}`;
    const { kind, hardState, reset, truncateFrom, entries } = effect;
    const saved =
      hardState === null ? '' : ` term=${hardState.term} votedFor=${hardState.votedFor ?? 'none'}`;
    const log = { kind: '', reset, truncateFrom, entries };
    return `> ${kind}${saved}${formatFields(log, server)}`;
  });
}

/** Formats a message or effect as its kind and its non-default fields. */
const formatFields = ({ kind, ...fields }: { readonly kind: string }, server: Server): string =>
  [
    kind,
    ...Object.entries(fields)
      .filter(([name, value]) => name !== 'term' || value !== server.core.term)
      .map(([name, value]) => [name, formatValue(value)])
      .filter(([, value]) => !['0', '', 'none'].includes(value ?? ''))
      .map(([name, value]) => `${name}=${value}`),
  ].join(' ');

function formatValue(value: unknown): string {
  if (value === null) return 'none';
  if (Array.isArray(value)) return value.map(formatValue).join(',');
  if (typeof value !== 'object') return `${value as string | number | boolean}`;
  const { term, index, kind = 'commands', members } = value as Partial<Entry & Membership>;
  if (term === undefined)
    return (members ?? []).map(({ id, role }) => `${role === 'learner' ? '~' : ''}${id}`).join(',');
  return `${term}/${index}${kind === 'commands' ? '' : `:${kind}`}`;
}

/** Rewrites an `=` line with the server's actual values, for comparison with the expected line. */
function formatState(server: Server, line: string): string {
  const [, peer, rest = ''] = /^= (n\d )?(.*)$/.exec(line) ?? [];
  const { core } = server;
  const state: object =
    peer === undefined
      ? {
          role: core.role,
          term: core.term,
          votedFor: core.votedFor,
          leader: core.leader,
          commitIndex: core.commitIndex,
          durableIndex: core.durableIndex,
          transferTarget: core.transferTarget,
          // The terms are not listed for a compacted log.
          log: core.log.firstIndex > 1 ? [] : server.terms,
          firstIndex: core.log.firstIndex,
          lastIndex: core.log.lastIndex,
          base: core.base,
          peers: core.peers.map(({ id }) => id),
        }
      : (core.peers.find(({ id }) => id === peer.trim()) ?? {});
  const values = new Map(Object.entries(state));
  const names = [...parseValues(rest.split(' ')).keys()];
  return `= ${peer ?? ''}${names.map((name) => `${name}=${values.has(name) ? formatValue(values.get(name)) : '?'}`).join(' ')}`;
}

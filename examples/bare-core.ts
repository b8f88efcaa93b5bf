// The Raft algorithm alone. Three cores elect a leader and commit commands. One queue of inputs stands in for
// their clock, network and disks.
// Run it: node examples/bare-core.ts (in a clone)
import {
  NO_INDEX,
  NO_TERM,
  Raft,
  logIndex,
  nodeId,
  sealEntry,
  seededRandom,
  term,
  type Effect,
  type Input,
  type Membership,
  type NodeId,
} from 'conclave/raft';

const encode = (text: string): Uint8Array => new TextEncoder().encode(text);
const decode = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

/** The driver chooses the format of a `members` entry. Here it is JSON. */
const readMembership = (payload: Uint8Array): Membership => JSON.parse(decode(payload)) as Membership;

function newCore(id: NodeId, members: Membership, seed: number): Raft {
  // Every log begins with an entry that lists the members. It is in term 1, and the same on every node.
  const payload = encode(JSON.stringify(members));
  const first = sealEntry(term(1), logIndex(1), { kind: 'members', clusterTimeMs: 0, payload });
  return new Raft({
    id,
    electionTicks: 10,
    heartbeatTicks: 2,
    random: seededRandom(seed),
    seal: sealEntry,
    readMembership,
    hardState: { term: term(1), votedFor: null, standing: 'voting' },
    snapshot: null,
    base: { index: NO_INDEX, term: NO_TERM },
    log: [first],
    maxUncommittedBytes: 1_000_000,
    maxAppendBytes: 100_000,
    maxInflightBytes: 1_000_000,
  });
}

/** Replicates these commands on three cores. Returns the commands that each has committed, in order. */
export function agreeOn(commands: readonly string[]): readonly (readonly string[])[] {
  const ids = ['n1', 'n2', 'n3'].map(nodeId);
  const member = (id: NodeId) => ({ id, folderId: `folder of ${id}`, role: 'voter' as const });
  const cores = new Map(ids.map((id, index) => [id, newCore(id, { members: ids.map(member) }, index)]));
  const committed = new Map(ids.map((id) => [id, NO_INDEX]));
  const inputs: { readonly to: NodeId; readonly input: Input }[] = [];

  const carryOut = (id: NodeId, effect: Effect): void => {
    // On a real network, a message may be delayed, lost or duplicated.
    if (effect.kind === 'send')
      inputs.push({ to: effect.to, input: { kind: 'receive', from: id, message: effect.message } });
    // A real driver writes and syncs the term, vote and entries here, before it reports `persisted`.
    if (effect.kind === 'persist')
      inputs.push({ to: id, input: { kind: 'persisted', ticket: effect.ticket } });
    if (effect.kind === 'commit') committed.set(id, effect.index);
  };
  const run = (): void => {
    for (let next = inputs.shift(); next !== undefined; next = inputs.shift())
      for (const effect of cores.get(next.to)?.step(next.input) ?? []) carryOut(next.to, effect);
  };
  const tick = (): void => {
    for (const to of ids) inputs.push({ to, input: { kind: 'tick' } });
    run();
  };

  const leader = (): NodeId | undefined => ids.find((id) => cores.get(id)?.role === 'leader');
  while (leader() === undefined) tick();
  const proposals = commands.map((text) => ({
    kind: 'commands' as const,
    clusterTimeMs: 0,
    payload: encode(text),
  }));
  inputs.push({ to: leader() ?? nodeId('n1'), input: { kind: 'propose', proposals } });
  // The followers learn the commit index with the next heartbeat.
  for (let ticks = 0; ticks < 3; ticks += 1) tick();
  return ids.map((id) => {
    const log = cores.get(id)?.log;
    const all = log?.slice(log.firstIndex, committed.get(id) ?? NO_INDEX, Infinity) ?? [];
    return all.filter(({ kind }) => kind === 'commands').map(({ payload }) => decode(payload));
  });
}

if (process.argv[1] === import.meta.filename) console.log(agreeOn(['one', 'two']));

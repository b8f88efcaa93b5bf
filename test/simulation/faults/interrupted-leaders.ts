/*
 * Two faults that interrupt a leader in the middle of its work, and then have the same process continue. It
 * has accepted commands, reads and an operator's request by then, so whatever it wrongly remembers of them
 * takes effect.
 */

import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { Burst } from '../clients/direct-load.ts';
import type { Stream } from '../world/dice.ts';
import { handOver } from '../world/hand-over.ts';
import type { NodeHost } from '../world/node-host.ts';
import { MS } from '../world/settings.ts';
import type { World } from '../world/world.ts';

interface Interruption {
  readonly id: number;
  readonly forMs: number;
}

const WORK: Burst = { commands: 3, bytes: 20, applyMs: 0 };
/** The time within which a message arrives on a calm network, and is processed. */
const HEARD_WITHIN_MS = 2;
/** The share of returning leaders that are interrupted at their election, before they commit anything. */
const NEW_LEADER_SHARE = 0.7;

/**
 * Asks the leader to hand over to a voter that cannot hear it. The leader refuses all proposals until it
 * gives up, and then leads on.
 */
export function failTransfer(world: World, leader: NodeHost, { id, forMs }: Interruption): void {
  const stream = world.dice.of('failed-transfer', id);
  const others = world.operator.voterIds.filter((voter) => voter !== leader.id);
  if (others.length === 0) return;

  const target = stream.pick(others);
  const cuts = new Cuts(world);
  cuts.add(leader.id, [target]);
  world.in(forMs * MS, () => cuts.heal());

  handOver(leader, target);
  giveWork(world, leader, stream);
  world.directLoad.submit(world.host(stream.pick(others)), WORK, stream);
}

/**
 * Makes a leader lose its uncommitted entries to a successor, and lead again before anything is committed.
 * All links are healed once it does, or after `forMs`.
 */
export function truncateAndReelect(world: World, leader: NodeHost, { id, forMs }: Interruption): void {
  const stream = world.dice.of('returns', id);
  const endsUs = world.nowUs + forMs * MS;
  const isOver = (): boolean => !world.isFaultPhase || world.nowUs >= endsUs;
  const cuts = new Cuts(world);
  world.at(endsUs, () => cuts.heal());

  // First, no node hears the leader, so its entries stay in its own log.
  const silenceLeader = (first: NodeId, term: number): void => {
    cuts.add(first, world.allIds);
    world.in(0, () => giveWork(world, world.host(first), stream));
    onNextLeader(world, term, isOver, (second, secondTerm) => truncate(first, second, secondTerm));
  };

  // Then only the first leader hears its successor, whose entries replace its own. It cannot respond, so they
  // are not committed.
  const truncate = (first: NodeId, second: NodeId, term: number): void => {
    const bystanders = world.allIds.filter((node) => node !== first);
    cuts.add(second, bystanders);
    world.in(HEARD_WITHIN_MS * MS, () => reelect(second, term));
  };

  // Last, no node hears the successor. Of the others, the first leader has the newest log.
  const reelect = (second: NodeId, term: number): void => {
    if (isOver()) return;
    cuts.heal();
    cuts.add(second, world.allIds);
    onNextLeader(world, term, isOver, () => cuts.heal());
  };

  const term = leader.process?.node.core?.term ?? 0;
  if (!stream.chance(NEW_LEADER_SHARE)) return silenceLeader(leader.id, term);
  handOver(leader);
  onNextLeader(world, term, isOver, silenceLeader);
}

function giveWork(world: World, leader: NodeHost, stream: Stream): void {
  world.directLoad.submit(leader, WORK, stream);
  world.operator.askOnce(leader, stream);
}

/** Calls `act` when a leader of a later term first sends entries. They have not arrived yet. */
function onNextLeader(
  { mesh: { observers } }: World,
  afterTerm: number,
  isOver: () => boolean,
  act: (leader: NodeId, term: number) => void,
): void {
  observers.add(function observe(from, _to, frame) {
    if (isOver()) observers.delete(observe);
    else if (
      frame.kind === 'raft' &&
      frame.message.kind === 'append-entries' &&
      frame.message.term > afterTerm
    ) {
      observers.delete(observe);
      act(from, frame.message.term);
    }
  });
}

/** The one-way cuts of a fault, which are healed together. */
class Cuts {
  readonly #world: World;
  readonly #links: (readonly [from: NodeId, to: NodeId])[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  add(from: NodeId, receivers: readonly NodeId[]): void {
    for (const to of receivers) {
      this.#world.mesh.cut(from, to, 1);
      this.#links.push([from, to]);
    }
  }

  heal(): void {
    for (const [from, to] of this.#links.splice(0)) this.#world.mesh.cut(from, to, -1);
  }
}

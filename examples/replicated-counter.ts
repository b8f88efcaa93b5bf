// A counter on three replicas in one process. Any replica can add, all agree on the sum, and it survives a
// restart.
// Run it: node examples/replicated-counter.ts FOLDER (in a clone)
import { join } from 'node:path';
import {
  bodyOf,
  nodeId,
  startReplica,
  type CommittedCommand,
  type NodeId,
  type PeerNetwork,
  type PeerNetworkListener,
  type StateMachine,
  type StateRestore,
} from 'conclave/raft';

/** Applies "add n". It must be deterministic, so it uses no clock, randomness or outside input. */
class Counter implements StateMachine<number> {
  value = 0;
  genesis(): void {}
  apply(command: CommittedCommand): number {
    this.value += Number(new TextDecoder().decode(bodyOf(command)));
    return this.value;
  }
  incarnationChanged(): void {}
  stateHash(): string {
    return this.value.toString(16);
  }
  behaviourChanged(): void {}
  // Captures the value now. Commands applied while the pieces are written must not appear in them.
  takeSnapshot(): Iterator<Uint8Array, undefined> {
    return [new TextEncoder().encode(String(this.value))].values();
  }
  beginRestore(): StateRestore {
    let value = 0;
    return {
      add: (piece) => (value = Number(new TextDecoder().decode(piece))),
      finish: () => (this.value = value),
    };
  }
}

/**
 * A network within one process. One over sockets takes the same steps: greet, admit, then carry frames, which
 * may get lost.
 */
class InProcessNetwork {
  readonly #listeners = new Map<NodeId, PeerNetworkListener>();

  attach(self: NodeId, listener: PeerNetworkListener): PeerNetwork {
    for (const [peer, other] of this.#listeners) {
      const [mine, theirs] = [listener.greetingFor(peer), other.greetingFor(self)];
      const [there, here] = [other.admit(mine), listener.admit(theirs)];
      if (there.kind === 'refused') listener.refused(peer, there.why);
      if (here.kind === 'refused') other.refused(self, here.why);
      if (there.kind === 'refused' || here.kind === 'refused') continue;

      setImmediate(() => {
        other.accepted(self, mine);
        listener.accepted(peer, theirs);
        other.connected(self, mine);
        listener.connected(peer, theirs);
      });
    }
    this.#listeners.set(self, listener);
    return {
      send: (to, frames) => void setImmediate(() => this.#listeners.get(to)?.received(self, frames)),
      setPeers: () => undefined,
    };
  }
}

/** Adds 1 to 10 through the replicas in turn. Returns each replica's final value. */
export async function countTogether(folder: string): Promise<readonly number[]> {
  const network = new InProcessNetwork();
  const nodes = ['n1', 'n2', 'n3'];
  const counters = nodes.map(() => new Counter());
  const replicas = await Promise.all(
    nodes.map((id, index) =>
      startReplica({
        id,
        nodes,
        folder: join(folder, id),
        machine: counters[index] ?? new Counter(),
        network: (listener) => network.attach(nodeId(id), listener),
      }),
    ),
  );
  for (let n = 1; n <= 10; n += 1)
    await replicas[n % replicas.length]?.propose(new TextEncoder().encode(String(n)));
  await Promise.all(replicas.map((replica) => replica.read()));
  await Promise.all(replicas.map((replica) => replica.stop()));
  return counters.map(({ value }) => value);
}

if (process.argv[1] === import.meta.filename)
  console.log(await countTogether(process.argv[2] ?? 'counter-data'));

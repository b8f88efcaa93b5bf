import { encodeMembers, initialMember } from '../../../src/raft/driver/members-payload.ts';
import { sealEntry } from '../../../src/raft/codec/entries-and-messages.ts';
import type { Entry } from '../../../src/raft/core/entry.ts';
import { logIndex, term } from '../../../src/raft/core/ids.ts';
import { openFolder } from '../../../src/raft/storage/open-folder.ts';
import type { NodeId } from '../../../src/base/ordered-log.ts';
import { SimDisk } from '../../../src/raft/testing/sim-disk.ts';
import { addressesOf } from '../world/addresses.ts';
import type { Stream } from '../world/dice.ts';

/** A term and a log length that would win any election if the node were admitted. */
const TERM = 1_000;
const ENTRIES = 200;

/** The files of an intact data folder of a node with this ID that belongs to another cluster. */
export function foreignFolder(
  id: NodeId,
  nodes: readonly NodeId[],
  stream: Stream,
): readonly (readonly [name: string, bytes: Uint8Array])[] {
  const disk = new SimDisk();
  const hexId = (): string => Buffer.from(stream.bytes(16)).toString('hex');
  const clusterId = hexId();
  const folder = openFolder({
    disk,
    nodeId: id,
    segmentBytes: 65_536,
    randomBytes: (count) => stream.bytes(count),
    configured: nodes,
    onAlarm: () => undefined,
    onFailure: () => undefined,
  });
  const { folderId, store } = folder;
  const members = nodes.map((node) => initialMember(addressesOf(node), node === id ? folderId : hexId()));
  const payload = encodeMembers({ clusterId, members, genesis: new Uint8Array() });
  const entries: readonly Entry[] = Array.from({ length: ENTRIES }, (_, index) =>
    index === 0
      ? sealEntry(term(1), logIndex(1), { kind: 'members', clusterTimeMs: 0, payload })
      : sealEntry(term(TERM), logIndex(index + 1), {
          kind: 'noop',
          clusterTimeMs: 0,
          payload: new Uint8Array(),
        }),
  );
  folder.rememberCluster(clusterId);
  const hardState = { term: term(TERM), votedFor: null, standing: 'voting' } as const;
  store.append({ hardState, reset: null, truncateFrom: null, entries }, () => undefined);
  disk.completeAll();
  return disk.list().map((name) => [name, disk.readFile(name)] as const);
}

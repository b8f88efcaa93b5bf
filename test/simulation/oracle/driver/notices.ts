/*
 * Checks that the driver reports every change to its listener and its observer. It keeps the picture that
 * these notices give, and compares that with the node itself. After the faults, the status must also report
 * no trouble any more.
 */

import type { Incarnation, LogListener, NodeId } from '../../../../src/base/ordered-log.ts';
import type { Input } from '../../../../src/raft/core/input.ts';
import type { Raft } from '../../../../src/raft/core/raft.ts';
import type { RaftEvent } from '../../../../src/raft/driver/node-status.ts';
import type { DriverCheck, Watched } from './driver-check.ts';

const REPORTED = 'Every Change Is Reported';

type NoticeListener = Pick<
  LogListener<unknown>,
  'incarnationBegan' | 'incarnationEnded' | 'caughtUp' | 'leaderChanged'
>;

const namesOf = (ids: Iterable<NodeId>): string => [...ids].toSorted().join(' ');
const memberIdsOf = ({ membership }: Raft): readonly NodeId[] => membership.members.map(({ id }) => id);

export class Notices implements DriverCheck {
  /** The incarnation of this process, or null while it has none. */
  incarnation: Incarnation | null = null;
  readonly #watched: Watched;
  #leader: NodeId | null = null;
  #caughtUpIndex = 0;
  #role = 'follower';
  /**
   * The notices continue from the membership at the start. A joining node has none, and they continue from
   * the first one that it sees committed.
   */
  #members: Set<NodeId> | null = null;
  #hasHadInput = false;
  #hasCommittedMembersInThisTurn = false;

  constructor(watched: Watched) {
    this.#watched = watched;
  }

  wrapListener(listener: NoticeListener): NoticeListener {
    return {
      incarnationBegan: (incarnation) => {
        this.#expect('the incarnation before a new one', this.incarnation, null);
        this.incarnation = incarnation;
        listener.incarnationBegan(incarnation);
      },
      incarnationEnded: () => {
        if (this.incarnation === null) this.#watched.fail(REPORTED, 'ends an incarnation that never began');
        this.incarnation = null;
        listener.incarnationEnded();
      },
      caughtUp: (index) => {
        this.#caughtUpIndex = index;
        listener.caughtUp(index);
      },
      leaderChanged: (leader) => {
        this.#leader = leader;
        listener.leaderChanged(leader);
      },
    };
  }

  onInput(_input: Input, core: Raft): void {
    if (this.#hasHadInput) return;
    this.#hasHadInput = true;
    if (core.membership.members.length > 0) this.#members = new Set(memberIdsOf(core));
  }

  onEvent(event: RaftEvent): void {
    switch (event.kind) {
      case 'applied':
        this.#expect('the entry before those just applied', event.from - 1, this.#watched.appliedIndex);
        return;
      case 'role-changed':
        this.#role = event.role;
        return;
      case 'membership-changed':
        if (!event.committed) return;
        this.#members ??= new Set(event.membership.members.map(({ id }) => id));
        this.#hasCommittedMembersInThisTurn = true;
        return;
      case 'member-added':
        this.#members?.add(event.node);
        return;
      case 'member-removed':
        this.#members?.delete(event.node);
        return;
      default:
        return;
    }
  }

  afterTurn(core: Raft): void {
    this.#expect('its leader', this.#leader, core.leader);
    this.#expect('its role', this.#role, core.role);
    this.#expect('the index up to which it has caught up', this.#caughtUpIndex, this.#watched.appliedIndex);

    if (this.#hasCommittedMembersInThisTurn && core.membershipCommitted)
      this.#expect('the members', namesOf(this.#members ?? []), namesOf(memberIdsOf(core)));
    this.#hasCommittedMembersInThisTurn = false;
  }

  unfinished(): string | null {
    const { process, world } = this.#watched;
    const status = process.node.status();
    this.#expect('its incarnation', this.incarnation, status.incarnation);
    this.#expect('its applied index', this.#watched.appliedIndex, status.appliedIndex);

    // A node that cannot run any more may have reported a full disk last, and never catches up.
    const runs = (id: NodeId): boolean => world.host(id).process !== null && !world.host(id).health.isForeign;
    const troubles = {
      'full disks': status.shortOfRoom.some(runs),
      'lagging learners': status.lagging.some(runs),
      'a damaged snapshot': status.damagedSnapshotAt !== null,
      'its removal': status.removed || process.node.isLeftOut,
      'a lost majority': status.waitingFor !== null,
    };
    const [trouble] = Object.entries(troubles).find(([, isReported]) => isReported) ?? [];
    return trouble === undefined ? null : `a status that reports ${trouble}`;
  }

  #expect<Value>(what: string, reported: Value, actual: Value): void {
    if (reported !== actual)
      this.#watched.fail(REPORTED, `has reported ${String(reported)} as ${what}, not ${String(actual)}`);
  }
}

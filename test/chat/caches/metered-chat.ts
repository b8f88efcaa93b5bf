/* A hostile chat with the meters of its indexes and caches, and the requests that fill them. */

import { allMeters, type Meter } from '../../../src/base/caches.ts';
import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { messageId } from '../../../src/chat/ids.ts';
import type { HistoryFileSizes } from '../../../src/disk/history-file.ts';
import { seededRandom } from '../../../src/raft/core/random.ts';
import { SmallHistory } from '../../support/history-in-file.ts';
import { AllQueries } from '../all-queries.ts';
import {
  BYSTANDER,
  COMMON_ROOM,
  HOSTILE,
  HostileChat,
  INGREDIENTS,
  WORDS,
  type HostileOptions,
  type Shape,
} from '../fairness/hostile-chats.ts';
import { n1 } from '../harness.ts';
import { answerTo } from '../privacy/queries.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';

/** The smallest heap that docs/reference/limits.md lists, and its `memoryMB`. */
export const HEAP_MB = 512;
export const MEMORY_MB = 196;

export interface MeteredOptions extends Omit<HostileOptions, 'machine'> {
  readonly history: Partial<HistoryFileSizes>;
}

/** One shape for each place, with a flood of every action. The texts and bob's role take turns. */
export const MIXED_SHAPES: readonly Shape[] = INGREDIENTS.places.map((place, at) => ({
  place,
  floods: INGREDIENTS.actions.map((action, next) => ({ action, text: inTurn(INGREDIENTS.texts, at + next) })),
  bystander: inTurn(INGREDIENTS.bystanders, at),
}));

export function inTurn<Item>(items: readonly Item[], at: number): Item {
  return items[at % items.length]!;
}

export const sumOf = (meters: readonly Meter[]): number => meters.reduce((sum, { bytes }) => sum + bytes, 0);

/** Returns a function that lists the meters that were created since this call. */
function watchMeters(): () => readonly Meter[] {
  const earlier = new Set(allMeters());
  return () => allMeters().filter((meter) => !earlier.has(meter));
}

/** `everyConversation` stops here. The query `chats` still counts in all of them. */
const MAX_CONVERSATIONS = 48;

export class MeteredChat {
  readonly hostile: HostileChat;
  readonly machine: ChatMachine;
  readonly history: SmallHistory;
  readonly meters: readonly Meter[];

  constructor(shape: Shape, size: number, { history, ...options }: MeteredOptions) {
    const newMeters = watchMeters();
    this.history = new SmallHistory(history);
    this.machine = new ChatMachine({ rules: NEXT_RULES, cold: this.history.file });
    this.hostile = new HostileChat(shape, size, { ...options, machine: this.machine });

    // Subscribe some users to push notifications, so that the cache of subscribers has entries.
    const command = { kind: 'push', push: 'on', contact: '' } as const;
    this.hostile.chat.do({ node: n1, number: 0 }, { kind: 'operate', operator: 'root', command });
    for (const name of this.users.slice(0, 20))
      this.hostile.do(name, { kind: 'push', address: `https://push.test/${name}`, key: 'k', auth: 'a' });
    this.history.idle(this.machine);

    // The views create their caches on first use.
    this.machine.conversations().line(this.hostile.account('ann'), messageId(2));
    this.machine.integrations();
    this.meters = newMeters();
  }

  /** The names of the accounts that still exist: ann, bob, eve, and then the crowd. */
  get users(): readonly string[] {
    const crowd = Array.from({ length: this.hostile.size }, (_, at) => this.hostile.person(at));
    return ['ann', BYSTANDER, HOSTILE, ...crowd].filter((name) => this.machine.credentialById(`${name}123`));
  }

  /** Runs every query as this user, and yields each reply. */
  *everyQuery(user: string): Generator {
    const { hostile, history } = this;
    const views = this.machine.conversations();
    const random = seededRandom(hostile.account(user));
    const pick = <Item>(items: readonly Item[]): Item => items[random.below(items.length)]!;
    const rooms = [COMMON_ROOM, ...hostile.places.slice(0, 8).filter((place) => place.startsWith('#'))];
    const pools = {
      name: () => pick([HOSTILE, BYSTANDER, 'p0']),
      room: () => pick(rooms),
      message: () => 1 + random.below(views.last),
      word: () => pick(WORDS),
      timeMs: () => 1_700_000_000_000,
    };
    const queries = new AllQueries(pools, random);
    for (const kind of queries.kinds)
      yield history.finish(answerTo(queries.next(kind), views, hostile.account(user), false));
  }

  /** Calls what a node calls for this user's devices, in the user's conversations. Yields each result. */
  *everyConversation(user: string): Generator {
    const { history } = this;
    const views = this.machine.conversations();
    const account = this.hostile.account(user);
    for (const [at, index] of views.conversationsOf(account).slice(0, MAX_CONVERSATIONS).entries()) {
      // A request that times out leaves its count unfinished.
      if (at % 8 === 0) views.chat(account, index).next();
      const chat = history.finish(views.fullChat(account, index, 'unseen'));
      if (chat === null) continue;
      const last = messageId(chat.last);
      yield chat;
      yield history.finish(views.reactions(account, chat.name, null));
      yield history.finish(views.activityMatch(account, last));
      // A cached list may still have accounts that have left, which get no notification.
      const integrations = this.machine.integrations();
      yield integrations.pushCandidates(last).filter((it) => integrations.noticeFor(it, last) !== null);
    }
  }

  /** Makes all requests of these users. Yields each reply. */
  *everyRequest(users: readonly string[]): Generator {
    for (const user of users) {
      yield* this.everyQuery(user);
      yield* this.everyConversation(user);
    }
  }
}

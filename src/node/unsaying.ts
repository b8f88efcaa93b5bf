import { setTimeout as sleep } from 'node:timers/promises';
import { runView } from '../base/run-view.ts';
import type { Order } from '../chat/orders/index.ts';
import type { Written } from '../chat/views/people-views.ts';
import { messageId, type AccountIndex, type MessageId } from '../chat/ids.ts';
import type { NodeCommands, OutsideCommand, TaskDone } from '../transport/pipe/submissions.ts';
import type { Replication } from './replication.ts';
import { CURRENT_WITHIN_MS } from '../transport/http/admin-answers.ts';

type Unsay = Extract<Order, { readonly kind: 'unsay' }>;
type Removal = Extract<OutsideCommand, { readonly kind: 'unsay' }>;
type Ended = Removal['ended'][number];
type Outcome = Parameters<TaskDone>;

/** What one command removes. Every node may have to read each of these messages from its disk while it applies the command. */
const MAX_REMOVED = 100;
/** What is on its way to somebody at this moment goes in a later round. */
const MAX_ROUNDS = 3;
const PAUSE_MS = 500;
const MAX_TRIES = 20;

type Parts = Pick<Replication, 'isCurrentWithin'> & {
  readonly service: { readonly nodeCommands: Pick<NodeCommands, 'operate' | 'submit'> };
  readonly machine: Pick<Replication['machine'], 'people' | 'conversations'>;
  /** Unless given, half a second. */
  readonly pauseMs?: number;
};

/**
 * Removes what an account said. This node finds the messages in its own copy of the chat, and names them in commands; the journal has the order before anything is
 * gone. If the node dies in the middle, the same order removes the rest.
 */
export async function unsay(parts: Parts, by: string, order: Unsay): Promise<Outcome> {
  if (!(await parts.isCurrentWithin(CURRENT_WITHIN_MS))) return ['refused'];
  let written = await find(parts, order);
  const found = written.reduce((sum, { texts }) => sum + texts, 0);
  const [outcome, noted] = await asked((done) =>
    parts.service.nodeCommands.operate(by, { ...order, found }, done),
  );
  if (outcome !== 'done' || noted?.kind !== 'ordered') return [outcome, noted];
  const account = parts.machine.people()?.called(noted.subject)?.account;
  if (account === undefined) return ['done', noted];
  let count = 0;
  for (let round = 1; written.length > 0 && round <= MAX_ROUNDS; round += 1) {
    if (round > 1) await sleep(parts.pauseMs ?? PAUSE_MS);
    const last = parts.machine.conversations()?.last;
    for (const command of commandsFor(account, written, { round, last })) {
      const removed = await remove(parts, command);
      if (removed === null) return ['in-doubt'];
      count += removed;
    }
    written = await find(parts, order);
  }
  return ['done', { ...noted, count }];
}

/** How many texts went; null: the cluster does not answer. Does no harm if it is carried out twice, so it may be tried again while leaders change. */
async function remove(parts: Parts, command: Removal): Promise<number | null> {
  for (let tries = 0; tries < MAX_TRIES; tries += 1) {
    if (tries > 0) await sleep(parts.pauseMs ?? PAUSE_MS);
    const [outcome, result] = await asked((done) => parts.service.nodeCommands.submit(command, done));
    if (outcome === 'done' && result?.kind === 'ordered') return result.count;
  }
  return null;
}

const asked = (ask: (done: TaskDone) => void): Promise<Outcome> =>
  new Promise((resolve) => {
    ask((...outcome) => resolve(outcome));
  });

async function find({ machine }: Parts, { name, room, sinceMs }: Unsay): Promise<readonly Written[]> {
  const search = machine.people()?.writtenBy({ name, room, sinceMs });
  return search === undefined ? [] : runView(search);
}

/**
 * First what nobody has received, so that nobody does. Then the rest, the newest first: the oldest message of a conversation, with which the range of its line
 * begins, goes with the last command. `last`: the newest message of all, with which it ends. So the line covers all that is gone also if the order was interrupted
 * and is given again.
 */
export function* commandsFor(
  account: AccountIndex,
  written: readonly Written[],
  { round = 1, last = messageId(0) }: { readonly round?: number; readonly last?: MessageId | undefined },
): Generator<Removal> {
  const kind = 'unsay';
  let messages: MessageId[] = [];
  let ended: Ended[] = [];
  for (const which of ['waiting', 'received'] as const) {
    for (const it of written) {
      const { conversation, texts, received } = it;
      const ids = it[which].toReversed();
      const isLast = which === 'received' || received.length === 0;
      for (const [place, id] of ids.entries()) {
        messages.push(id);
        // What is left of a text that was on its way needs no other line.
        if (isLast && (texts > 0 || round === 1) && place === ids.length - 1) {
          const first = messageId(Math.min(id, it.waiting[0] ?? id));
          ended.push({ conversation, first, last, isSeen: received.length > 0 });
        }
        if (messages.length < MAX_REMOVED) continue;
        yield { kind, account, messages, ended };
        messages = [];
        ended = [];
      }
    }
  }
  if (messages.length > 0) yield { kind, account, messages, ended };
}

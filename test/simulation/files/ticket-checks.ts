import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { messageId, type MessageId } from '../../../src/chat/ids.ts';
import { NamedUsers } from '../../chat/conversations/named-users.ts';
import { n1 } from '../../chat/harness.ts';
import { copyOf } from '../../chat/snapshot/snapshot-helpers.ts';
import { NEXT, NEXT_RULES } from '../../support/next-rules.ts';
import type { Stream } from '../world/dice.ts';

const USERS = ['ann', 'eve'];
const HOUR_MS = 3_600_000;

interface IssuedTicket {
  readonly uploader: string;
  readonly clusterMs: number;
}

/**
 * Passes the files of a `FileWorld` through the real rules of the chat. It also submits what a majority that
 * missed a deletion, or a node that lost a race, would let through: old tickets, and those of other users.
 * Throws if the rules accept one.
 */
export class TicketChecks {
  readonly #random: Stream;
  readonly #users = new NamedUsers(USERS, { version: NEXT });
  readonly #tickets = new Map<string, IssuedTicket>();
  readonly #messages = new Map<string, MessageId>();

  constructor(random: Stream) {
    this.#random = random;
    this.#users.do('ann', { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
    this.#users.do('eve', { kind: 'join', room: '#hall' });
  }

  issue(id: string): void {
    this.#tickets.set(id, { uploader: this.#random.pick(USERS), clusterMs: this.#users.chat.nowMs });
    this.#users.chat.advanceTime(this.#random.below(60_000));
  }

  send(id: string): void {
    const { uploader } = this.#tickets.get(id)!;
    for (const other of USERS.filter((name) => name !== uploader))
      if (this.#isAccepted(other, id)) throw new Error(`${other} sent ${id}, which ${uploader} uploaded`);
    if (!this.#isAccepted(uploader, id)) throw new Error(`${uploader} cannot send the new upload ${id}`);
    this.#messages.set(id, messageId(this.#users.views.last));
  }

  delete(id: string): void {
    this.#users.do(this.#tickets.get(id)!.uploader, { kind: 'erase', message: this.#messages.get(id)! });
    const { chat } = this.#users;
    // Sometimes continue from a snapshot, which must remember the spent tickets too.
    if (this.#random.below(8) === 0) chat.machine = copyOf(chat.machine, NEXT_RULES);
    this.#sendAgain(id);
  }

  /** Tries all used tickets again until they have expired. Then the state must have dropped their IDs. */
  finish(): void {
    const { chat } = this.#users;
    for (let hours = 0; hours < 30; hours += 6) {
      chat.advanceTime(6 * HOUR_MS - this.#random.below(HOUR_MS));
      chat.do({ node: n1, number: 0 }, { kind: 'trim' });
      for (const id of this.#messages.keys()) this.#sendAgain(id);
    }
    for (const _ of USERS) chat.do({ node: n1, number: 0 }, { kind: 'trim' });
    for (const [id, { uploader }] of this.#tickets)
      if (chat.machine.files().isSpent(id, this.#users.account(uploader), chat.nowMs))
        throw new Error(`the state keeps ${id} after its ticket has expired`);
  }

  #sendAgain(id: string): void {
    if (this.#isAccepted(this.#tickets.get(id)!.uploader, id)) throw new Error(`${id} was sent twice`);
  }

  #isAccepted(sender: string, id: string): boolean {
    const { uploader, clusterMs } = this.#tickets.get(id)!;
    const ticket = { account: this.#users.account(uploader), clusterMs };
    const part = { text: 'look', file: { id, name: 'a.png', type: 'image/png', bytes: 1, checksum: '' } };
    const body = this.#random.pick<CommandBody>([
      { kind: 'file', to: '#hall', ...part, ticket },
      { kind: 'files', target: { kind: 'conversation', to: '#hall' }, parts: [part], ticket },
    ]);
    return this.#users.do(sender, body).kind === 'done';
  }
}

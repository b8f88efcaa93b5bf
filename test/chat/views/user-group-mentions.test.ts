import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { withoutYielding } from '../../../src/base/work.ts';
import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { MessageId } from '../../../src/chat/ids.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { Chat, create, deleteAccount, send, type TestConnection } from '../harness.ts';
import { isSuccess } from '../inspected-chat.ts';
import { Dice } from '../privacy/dice.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';

/** Accounts and user groups compete for these names. */
const NAMES = ['ops', 'devs', 'kim', 'lee'];

interface User {
  readonly connection: TestConnection;
  /** The line with which the user joined the room. Earlier messages are readable, but not unread. */
  readonly joinedAt: number;
  /** For each of the user's groups, the messages that were written during the membership. */
  readonly userGroups: Map<string, Set<MessageId>>;
}

/** A room in which ann mentions names, and a naive model of it. */
class ModelledRoom {
  readonly #chat = new Chat();
  readonly #ann = this.#chat.createUser('ann');
  readonly #users = new Map<string, User>();
  /** The one name that each message has now. */
  readonly #messages = new Map<MessageId, string>();

  constructor() {
    this.#chat.do(this.#ann, { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
  }

  get #last(): MessageId {
    return this.#chat.machine.conversations().last;
  }

  step(dice: Dice): void {
    const name = dice.among(NAMES)!;
    const member = dice.among([...this.#users.keys()]);
    const kind = dice.weighted({ write: 5, edit: 2, join: 4, leave: 3, account: 2 });

    if (kind === 'write') this.#write(name);
    else if (kind === 'edit') this.#edit(dice.among([...this.#messages.keys()]), name);
    else if (kind === 'account' || member === undefined) this.#createOrDelete(name);
    else this.#setMembership(member, name, kind);
  }

  #write(name: string): void {
    this.#chat.do(this.#ann, send('#hall', `Look, @${name.toUpperCase()}.`));
    this.#messages.set(this.#last, name);
    for (const { userGroups } of this.#users.values())
      for (const ids of userGroups.values()) ids.add(this.#last);
  }

  #edit(message: MessageId | undefined, name: string): void {
    if (message === undefined) return;
    this.#chat.do(this.#ann, { kind: 'edit', message, text: `@${name}` });
    this.#messages.set(message, name);
  }

  #createOrDelete(name: string): void {
    const existing = this.#users.get(name);
    if (existing !== undefined) {
      this.#chat.do(existing.connection, deleteAccount(`${name}123`));
      this.#users.delete(name);
      return;
    }

    const connection = this.#chat.connect();
    const isFree = [...this.#users.values()].every(({ userGroups }) => !userGroups.has(name));
    expect(isSuccess(this.#chat.do(connection, create(name)))).toBe(isFree);
    if (!isFree) return;

    this.#chat.do(connection, { kind: 'join', room: '#hall' });
    this.#users.set(name, { connection, joinedAt: this.#last, userGroups: new Map() });
  }

  #setMembership(name: string, userGroup: string, kind: 'join' | 'leave'): void {
    const { connection, userGroups } = this.#users.get(name)!;
    this.#chat.do(connection, { kind: 'user-group', userGroup, name, isMember: kind === 'join' });

    if (kind === 'leave') userGroups.delete(userGroup);
    else if (!this.#users.has(userGroup) && !userGroups.has(userGroup)) userGroups.set(userGroup, new Set());
  }

  check(node: 'warm' | 'restored'): void {
    const machine = node === 'warm' ? this.#chat.machine : copyOf(this.#chat.machine);

    for (const [name, { joinedAt, userGroups }] of this.#users) {
      const activity = [...this.#messages]
        .filter(([id, named]) => named === name || userGroups.get(named)?.has(id))
        .map(([id]) => id);
      const pushed = activity.filter((id) => id > joinedAt);

      expect(this.#answersOf(machine, name), `${name} on the ${node} node`).toEqual({
        activity,
        live: activity,
        pushed,
        unread: pushed.length,
        emailed: pushed.length,
      });
    }
  }

  #answersOf(machine: ChatMachine, name: string) {
    const views = machine.conversations();
    const { account } = machine.credentialById(`${name}123`)!;
    const room = views.roomIndex(account, '#hall')!;
    const ids = [...this.#messages.keys()];

    const matchOf = (id: MessageId) => withoutYielding(views.activityMatch(account, id))!;
    const { lines } = withoutYielding(views.activity(account, { of: 'entries', below: views.last + 1 }));
    return {
      activity: lines.map(({ id }) => id).toReversed(),
      live: ids.filter((id) => matchOf(id).isEntry),
      pushed: ids.filter((id) => machine.integrations().noticeFor(account, id, matchOf(id)) !== null),
      unread: withoutYielding(views.fullChat(account, room))?.notifications.mentions,
      emailed: withoutYielding(views.fullChat(account, room, 'unseen'))?.notifications.mentions,
    };
  }
}

it('mentions of user groups match a model on warm and restored nodes, while members and names change', async () => {
  await fc.assert(
    fc.property(fc.noBias(fc.nat()), (seed) => {
      const dice = new Dice(seed);
      const room = new ModelledRoom();

      for (let step = 1; step <= 50; step += 1) {
        room.step(dice);
        if (dice.oneIn(2)) room.check('warm');
        if (step % 25 === 0) room.check('restored');
      }
    }),
    { numRuns: randomRuns(120), endOnFailure: true },
  );
});

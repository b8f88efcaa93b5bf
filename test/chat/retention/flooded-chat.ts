/*
 * A small chat under `whenFull=refuse`, in which users flood with generated commands. The commands come from
 * the declarations, so a new one takes part without a change here.
 */

import { LOGGED_COMMANDS, type CommandBody } from '../../../src/chat/commands/index.ts';
import { connectionNumber } from '../../../src/chat/ids.ts';
import type { ChatState } from '../../../src/chat/state/chat-state.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { sizeOf, takenOfRest, type SpaceLimit } from '../../../src/chat/state/space.ts';
import { withTicket } from '../../support/with-ticket.ts';
import { AllCommands } from '../all-commands.ts';
import { checkedLogin, logout, send, type Chat, type TestConnection } from '../harness.ts';
import { NODE, inspectedChat, isSuccess } from '../inspected-chat.ts';
import type { Dice } from '../privacy/dice.ts';

type Kind = CommandBody['kind'];

const WEBHOOK_KINDS: readonly Kind[] = ['post', 'edit-post'];
/** Everything that a user or their webhook can cause. */
export const FLOOD_KINDS = [
  ...LOGGED_COMMANDS.filter(({ sender }) => sender !== 'node').map(({ kind }) => kind as Kind),
  ...WEBHOOK_KINDS,
];

export const USERS = ['eve', 'ann', 'bob', 'cleo', 'dan', 'fay'];

/** ann owns #team, and all users are in it. */
export class FloodedChat {
  readonly chat: Chat;
  readonly state: ChatState;
  /** The limit that is small in this chat. */
  readonly limit: SpaceLimit;
  readonly #dice: Dice;
  readonly #commands: AllCommands;
  readonly #connections = new Map<string, TestConnection>();
  #serial = 0;
  #ownRoom = '#den';

  constructor(dice: Dice, limit: SpaceLimit) {
    const { chat, state } = inspectedChat({
      storedMessages: limit === 'storedMessages' ? dice.pick(400, 640) : 100_000,
      stateBytes: limit === 'memoryMB' ? 2 ** 20 : 2 ** 30,
      clientsWithoutAccount: 1_000,
    });
    this.chat = chat;
    this.state = state;
    this.limit = limit;
    this.#dice = dice;
    this.#commands = new AllCommands(chat, dice, new Set(), {
      name: () => dice.among(USERS)!,
      room: () => dice.pick('#team', this.#ownRoom, this.#ownRoom, `#r${dice.below(50)}`),
      text: () => 'x'.repeat(dice.pick(1, 1, 200, 4_000)),
    });

    chat.do(NODE, { kind: 'when-full', mode: 'refuse' });
    chat.do(NODE, {
      kind: 'limit-files',
      file: 1e6,
      inAll: limit === 'filesMB' ? 3_200 : 1e9,
      ofSender: 1e9,
    });
    chat.do(NODE, {
      kind: 'operate',
      operator: 'root',
      command: { kind: 'push', push: 'on', contact: 'mailto:a@example.com' },
    });

    for (const name of USERS) this.#connections.set(name, chat.createUser(name, NODE.node, 'hash'));
    this.do('ann', { kind: 'found', room: '#team', entry: 'open', shows: 'all' });
    this.do('eve', { kind: 'found', room: '#den', entry: 'open', shows: 'all' });
    for (const name of USERS) this.do(name, { kind: 'join', room: '#team' });
  }

  /** Applies a command as this user. A client never raises its floor, and so keeps all its results. */
  do(name: string, body: CommandBody): ChatResult {
    const { chat } = this;
    const at = this.#connections.get(name)!;
    const client = chat.machine.clientAt(at.node, connectionNumber(at.number));
    const ticketed = withTicket(chat.machine, at, body);

    if (client === undefined) return chat.do(at, ticketed);
    return chat.doNumbered(at, chat.machine.client(client)!.next, ticketed, 'f'.repeat(32));
  }

  /** Logs the user in on a new connection, and closes the old one. */
  logIn(name: string, as: 'plain' | 'client'): ChatResult {
    const { chat } = this;
    chat.do(this.#connections.get(name)!, logout);
    this.#connections.set(name, as === 'plain' ? chat.connect() : chat.connectClient(`c${++this.#serial}`));
    return this.do(name, checkedLogin(chat, `${name}123`, true));
  }

  upload(name: string, bytes: number, to = '#team'): ChatResult {
    const file = { id: `u${++this.#serial}`, name: 'a', type: 'a/b', bytes, checksum: '' };
    return this.do(name, { kind: 'file', to, text: 'a', file });
  }

  /** Stores what counts against the small limit, until its last eighth is near or the user is refused. */
  fill(name: string, until: 'near' | 'refused'): void {
    const { state, limit } = this;
    const isNear = (): boolean => takenOfRest(state, limit, sizeOf(state, limit) / 32) > 0;
    const store = (size: number): ChatResult => {
      if (limit === 'filesMB') return this.upload(name, Math.ceil(size / 400), '#own');
      return this.do(name, send('#own', 'x'.repeat(limit === 'memoryMB' ? size : 1)));
    };

    this.logIn(name, 'plain');
    this.do(name, { kind: 'found', room: '#own', entry: 'open', shows: 'all' });
    this.do(name, { kind: 'join', room: '#own' });
    for (const size of [30_000, 1_000, 1])
      for (let count = 0; count < 1_000; count += 1)
        if ((until === 'near' && isNear()) || !isSuccess(store(size))) break;
  }

  /** Gives eve a room with a member and two webhooks, unless earlier commands stand in the way. */
  equipFlooder(): void {
    this.logIn('eve', 'plain');
    this.do('eve', { kind: 'found', room: '#lair', entry: 'open', shows: 'all' });
    this.do('bob', { kind: 'join', room: '#lair' });
    this.do('eve', { kind: 'hook', room: '#lair', name: 'disk', key: 'k1' });
    this.do('eve', { kind: 'hook', room: '#lair', name: 'lasting', key: 'k2' });
    this.#ownRoom = '#lair';
  }

  /** eve sends a generated command of this kind, but never as another user. Null if it is left out. */
  flood(kind: Kind): ChatResult | null {
    const { chat } = this;
    const body = this.#commands.make(kind);
    if (WEBHOOK_KINDS.includes(kind)) {
      chat.advanceTime(5_000);
      return chat.do(NODE, body);
    }

    // She needs her account for the rest of the flood.
    if (body.kind === 'delete') return null;

    const isLoggedIn = chat.view(this.#connections.get('eve')!)?.account?.name === 'eve';
    if (!isLoggedIn || this.#dice.oneIn(100)) this.logIn('eve', this.#dice.pick('plain', 'client'));
    if ('id' in body && body.id !== 'eve123') return null;
    return this.do('eve', body);
  }
}

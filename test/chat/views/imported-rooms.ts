/* A chat with imported users and rooms, and one webhook. */

import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { accountIndex, type ConversationIndex } from '../../../src/chat/ids.ts';
import type { RoomEntry } from '../../../src/chat/state/conversation.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { roomIndexIn } from '../../../src/chat/views/hook-rooms.ts';
import type { HookView } from '../../../src/chat/views/hook-view.ts';
import { hookKeyOf } from '../../../src/transport/pipe/secret-hashes.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import { Chat, n1 } from '../harness.ts';

export const CODE = 'a-code-that-nobody-guesses';
type OperatorCommand = Extract<CommandBody, { readonly kind: 'operate' }>['command'];

/** The account of ann, who owns every room. */
const ANN = accountIndex(1);

export class ImportedRooms {
  readonly chat: Chat;
  readonly #ann;

  constructor(version: number = NEWEST) {
    this.chat = new Chat({}, { version });
    this.asNode({ kind: 'clock', wallTimeMs: 1.7e12 });
    this.#ann = this.chat.createUser('ann');
  }

  asAnn(body: CommandBody): ChatResult {
    return this.chat.do(this.#ann, body);
  }

  asNode(body: CommandBody): ChatResult {
    return this.chat.do({ node: n1, number: 0 }, body);
  }

  operate(command: OperatorCommand): ChatResult {
    return this.asNode({ kind: 'operate', operator: 'root', command });
  }

  /** Creates the account, or links ann's. */
  importUser(origin: string, name: string): void {
    const account = name === 'ann' ? ANN : 0;
    const user = { origin, account, name, displayName: '', mail: '', passwordHash: 'x', forMs: 1 } as const;
    this.asNode({ kind: 'bring-people', operator: 'root', from: '', people: [user] });
  }

  importRoom(origin: string, name: string, more: { entry?: RoomEntry; oldName?: string } = {}): ChatResult {
    const { entry = 'invited', oldName } = more;
    const members = [{ account: ANN, rank: 'member' }] as const;
    return this.asNode({
      kind: 'bring',
      origin,
      beginning: { kind: 'room', name, topic: '', aside: '' },
      after: 0,
      authors: [],
      lines: [],
      opening: { members, entry, shows: 'all', writes: 'all', topics: 'all' },
      ...(oldName !== undefined && { oldName }),
    });
  }

  /** Adds these rooms to the webhook. */
  serve(...rooms: readonly string[]): void {
    for (const room of rooms) {
      const result = this.operate({ kind: 'hook', room, name: 'alerts', key: hookKeyOf(CODE) });
      if (result.kind === 'refused') throw new Error(`${room} got no webhook: ${result.why}`);
    }
  }

  get hook(): HookView {
    return this.chat.machine.integrations().hook(hookKeyOf(CODE))!;
  }

  /** The present name of the room that a post's `channel` finds. */
  find(channel: string, team = ''): string | undefined {
    return this.nameOf(this.hook.findRoom(`#${channel}`, roomIndexIn(channel), team));
  }

  nameOf(index: ConversationIndex | undefined): string | undefined {
    return this.#rooms.find((it) => it.index === index)?.name;
  }

  /** The room's ID in a response of Slack's API. */
  idOf(name: string): string {
    return `C${String(this.#rooms.find((it) => it.name === name)!.index).padStart(10, '0')}`;
  }

  get #rooms() {
    return this.chat.machine.exportViews().rooms();
  }
}

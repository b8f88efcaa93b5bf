/*
 * Sends the first messages of a group conversation. It has no name until `talk` has created it, so they
 * cannot wait in the client's outbox. They are stored with the drafts instead, and outlive their tab there.
 */

import { requestLine } from '../../../client/request-lines.ts';
import type { ChatSession } from './chat-session.ts';
import type { Drafts, FirstMessage } from './drafts.ts';
import { Store } from './store.ts';

type Parts = Pick<ChatSession, 'state' | 'lists' | 'request' | 'explain' | 'send'>;

export class FirstMessages {
  /** The signed-in account's messages, oldest first. All its tabs have the same. */
  readonly unsent = new Store<readonly FirstMessage[]>([]);
  /** Called with the name of a conversation that this tab has created, once its messages are on their way. */
  onCreated: ((draftKey: string, room: string) => void) | null = null;
  readonly #parts: Parts;
  readonly #device: string;
  readonly #draftsOf: (account: string) => Drafts;
  /** The draft keys of the conversations that this tab is creating. */
  readonly #creating = new Set<string>();

  constructor(parts: Parts, device: string, draftsOf: (account: string) => Drafts) {
    this.#parts = parts;
    this.#device = device;
    this.#draftsOf = draftsOf;
  }

  /** @param draftKey names the other members, as in `/new/ann,ben`. */
  send(draftKey: string, text: string): void {
    this.#change((all) => [...all, { draftKey, device: this.#device, text }]);
  }

  /** Takes over the messages of these devices, whose tabs are closed. */
  adopt(isAbandoned: (device: string) => boolean): void {
    this.#change((all) => all.map((it) => (isAbandoned(it.device) ? { ...it, device: this.#device } : it)));
  }

  /** Removes this tab's messages for a conversation, and returns their texts. */
  take(draftKey: string): readonly string[] {
    const taken = (this.#drafts?.firstMessages() ?? []).filter((it) => this.#isOwn(it, draftKey));
    this.#change((all) => all.filter((it) => !this.#isOwn(it, draftKey)));
    return taken.map(({ text }) => text);
  }

  /** Reads the stored messages, and creates the conversations of this tab's. */
  resume(): void {
    const stored = this.#drafts?.firstMessages() ?? [];
    this.unsent.change(() => stored);

    for (const { draftKey, device, why } of stored) {
      if (device !== this.#device || why !== undefined || this.#creating.has(draftKey)) continue;
      this.#creating.add(draftKey);
      void this.#create(draftKey);
    }
  }

  async #create(draftKey: string): Promise<void> {
    const { lists, request, explain } = this.#parts;
    const drafts = this.#drafts;
    const { code, lines, text: refusal } = await request(requestLine('talk', draftKey.replace('/new/', '')));
    const room = code === 'ok' ? /^room=(.+)$/m.exec(lines.join('\n'))?.[1] : undefined;
    if (room !== undefined) await lists.load();
    this.#creating.delete(draftKey);

    // After a sign-out, the messages wait for their author's next login.
    if (drafts === null || drafts !== this.#drafts) return;
    if (room === undefined) {
      const why = explain(refusal);
      return this.#change((all) => all.map((it) => (this.#isOwn(it, draftKey) ? { ...it, why } : it)));
    }

    // Others may have created the conversation, and written there. The user has seen none of that.
    for (const text of this.take(draftKey)) this.#parts.send({ to: room, text, about: 0 }, 0);
    drafts.move(draftKey, room);
    this.onCreated?.(draftKey, room);
  }

  #isOwn(message: FirstMessage, draftKey: string): boolean {
    return message.draftKey === draftKey && message.device === this.#device;
  }

  #change(change: (all: readonly FirstMessage[]) => readonly FirstMessage[]): void {
    this.#drafts?.saveFirstMessages(change(this.#drafts.firstMessages()));
    this.resume();
  }

  get #drafts(): Drafts | null {
    const { account } = this.#parts.state.value;
    return account && this.#draftsOf(account.name);
  }
}

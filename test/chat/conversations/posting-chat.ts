import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { messageId, type MessageId } from '../../../src/chat/ids.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import { RetentionChat } from '../retention/retention-chat.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';

type PostFields = Partial<Extract<CommandBody, { readonly kind: 'post' }>>;

/** The reason of a refusal, the action of a success, or else the kind of the result. */
export function outcomeOf(result: ChatResult): string {
  if (result.kind === 'refused') return result.why;
  return result.kind === 'done' ? result.action : result.kind;
}

/** Ann owns #hall, and has created the webhook `ci` there, with the key `k`. Bob is a member. */
export class PostingChat extends RetentionChat {
  #uploadCount = 0;

  constructor(version = NEWEST) {
    super({}, version);
    this.createRoom('#hall', 'ann', 'bob');
    this.hook('ci', 'k');
  }

  hook(name: string, key: string, room = '#hall'): void {
    this.do('ann', { kind: 'hook', room, name, key });
  }

  /** Posts a text with these parts. */
  post([text = '', ...more]: readonly string[], fields: PostFields = {}): ChatResult {
    const moreTexts = more.length === 0 ? undefined : more.map((it) => ({ text: it }));
    return this.asNode({ kind: 'post', key: 'k', text, moreTexts, ...fields });
  }

  /** Like `post`, but returns the ID of the first part. */
  posted(texts: readonly string[], fields: PostFields = {}): MessageId {
    const result = this.post(texts, fields);
    if (result.kind !== 'done') throw new Error(`Not posted: ${JSON.stringify(result)}`);
    return messageId(result.id);
  }

  edit(message: number, [text = '', ...more]: readonly string[], key = 'k'): string {
    const moreTexts = more.map((it) => ({ text: it }));
    return outcomeOf(this.asNode({ kind: 'edit-post', key, message: messageId(message), text, moreTexts }));
  }

  /** The fields of a post with two new files. The first has this caption. */
  withFiles(caption: string): PostFields {
    const parts = [`${caption} `, ''].map((start) => {
      const id = `f${(this.#uploadCount += 1)}`;
      const file = { id, name: 'log', type: 'text/plain', bytes: 10, checksum: '' };
      return { text: `${start}/files/${id}/log`, file };
    });
    const account = this.machine.integrations().hook('k')!.bot.index;
    return { text: '', parts, ticket: { account, clusterMs: this.chat.nowMs } };
  }

  /** The notices that Bob sees in #hall. */
  get notices() {
    return this.history('bob').filter(({ kind }) => kind === 'notice');
  }

  get texts(): readonly string[] {
    return this.notices.map(({ text }) => text);
  }

  /** Continues with a state that was loaded from a snapshot. */
  override restore(): void {
    this.chat.machine = copyOf(this.machine);
  }
}

import { z } from 'zod';
import type { IrcContext } from './irc-context.ts';

/* What IRC clients of one node know and no account stores, such as the reason of a kick, is told to those of the other nodes beside the log. It may get lost. */

const text = z.string().max(1_000);
const oneOfThem = z.discriminatedUnion('kind', [
  /** The reason of a deed that is about to happen. Empty: there is none. */
  z.object({ kind: z.literal('why'), deed: text, why: text }),
  /** A guest comes in, and leaves. */
  z.object({ kind: z.literal('guest'), name: text, user: text, realName: text }),
  z.object({ kind: z.literal('gone'), name: text, user: text, realName: text, why: text }),
  /** A client of an account has gone. */
  z.object({ kind: z.literal('quit'), name: text, user: text, realName: text, why: text }),
  z.object({ kind: z.literal('invited'), by: text, name: text, room: text }),
  /** A guest has become an account. */
  z.object({ kind: z.literal('account'), name: text }),
  /** Somebody has read a conversation, up to this time. */
  z.object({ kind: z.literal('read'), account: text, conversation: text, timeMs: z.number() }),
]);

export type IrcNews = Readonly<z.infer<typeof oneOfThem>>;

/** Takes what another node has told. What a later release may tell besides is passed over. */
export function takeNews({ guestList, localClients, readMarks, clock }: IrcContext, body: string): void {
  const atMs = clock.wallTimeMs();
  for (const news of newsIn(body))
    switch (news.kind) {
      case 'why':
        guestList.explain(news.deed, news.why, atMs);
        break;
      case 'guest':
        guestList.enter(news);
        break;
      case 'gone':
        guestList.leave({ ...news, atMs });
        localClients.gone(news.name);
        break;
      case 'quit':
        guestList.quit({ ...news, atMs });
        break;
      case 'invited':
        localClients.invited(news);
        break;
      case 'account':
        guestList.forget(news.name);
        localClients.hasAccount(news.name);
        break;
      case 'read':
        readMarks.raise(news.account, news.conversation, news.timeMs);
        localClients.read(news.account, news.conversation);
        break;
      default:
        news satisfies never;
    }
}

function newsIn(body: string): readonly IrcNews[] {
  try {
    const all: unknown = JSON.parse(body);
    return Array.isArray(all) ? all.flatMap((it) => oneOfThem.safeParse(it).data ?? []) : [];
  } catch {
    return [];
  }
}

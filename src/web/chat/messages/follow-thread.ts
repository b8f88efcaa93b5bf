/* Finds the action with which a message's menu follows or unfollows its thread. */

import { useState } from 'preact/hooks';
import type { ConversationLine } from '../../../client/server-line.ts';
import type { Conversation } from '../model/conversation.ts';
import { followActionFor, type FollowAction } from '../model/following.ts';
import { currentThreadLines } from '../model/threads.ts';
import type { ChatProps } from '../session/chat-session.ts';
import { threadRootOf } from '../session/related-lines.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';

/** Returns null if the user cannot follow the line's thread, or while its first message is being found. */
export function useFollowAction(
  { state, session, conversation }: ChatProps & { readonly conversation: Conversation },
  line: ConversationLine,
): FollowAction | null {
  const [first, setFirst] = useState(line);
  useAsyncEffect([line.id], async (isCurrent) => {
    const found = await threadRootOf(session, line);
    if (isCurrent()) setFirst(found);
  });

  const pages = [...(conversation.excerpt?.pages ?? []), ...conversation.pages];
  return followActionFor(state, currentThreadLines([first], pages));
}

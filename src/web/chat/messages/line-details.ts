import { useEffect } from 'preact/hooks';
import { isRoom, type Conversation } from '../model/conversation.ts';
import type { ChatProps } from '../session/chat-session.ts';

interface OpenConversation extends ChatProps {
  /** The name in the page's address. */
  readonly name: string;
  readonly conversation: Conversation;
}

/**
 * Loads what the shown lines (messages and events) need: their reactions, quotes and authors, and the rooms
 * that they name.
 */
export function useDetailsOfLines({ name, conversation, state, session }: OpenConversation): void {
  const { pages, older } = conversation.excerpt ?? conversation;

  useEffect(() => {
    session.annotations.load(name);

    const lines = pages.flatMap((page) => page.lines);
    const authors = lines.map(({ from }) => from);
    void session.people.ensure(isRoom(name) ? authors : [name, ...authors]);
    if (state.isLoaded) void session.lists.findRenamedRooms(lines.map(({ text }) => text));
  }, [session, name, pages, older, state.reloads, state.isLoaded]);
}

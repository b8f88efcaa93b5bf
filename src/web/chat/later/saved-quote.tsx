import type { JSX } from 'preact';
import { Quote } from '../messages/message.tsx';
import { savedLine } from '../model/later.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { useStore } from '../session/store.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';

interface SavedQuoteProps {
  readonly id: number;
  readonly session: ChatSession;
}

/** Quotes the message that a reminder is about, for as long as the user may read it. */
export function SavedQuote({ id, session }: SavedQuoteProps): JSX.Element {
  const state = useStore(session.state);
  useAsyncEffect([id, state.reloads], () =>
    session.annotations.loadQuote({ kind: 'text', about: id, conversation: '' }),
  );
  return <Quote line={savedLine(state, id)} />;
}

import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { conversationAddress } from '../model/conversation.ts';
import type { ChatSession } from '../session/chat-session.ts';
import type { Drafts } from '../session/device-storage.ts';
import { useKeptText } from './dialog-parts.tsx';
import { isImeKey, isHardwareKey } from './elements.tsx';
import { say } from '../words/all.ts';

/** Opens a conversation before the next key arrives. */
export function openConversation(conversation: string): void {
  location.hash = conversationAddress(conversation);
  // The browser's own event comes later, and a key pressed before it would go to the previous conversation.
  dispatchEvent(new HashChangeEvent('hashchange'));
}

interface EarlyText {
  /** The field; null until the user has to wait. Enter in it submits the form around it. */
  readonly field: JSX.Element | null;
  /** Marks the text typed so far as a message, to be sent when the conversation opens. */
  readonly send: () => void;
  /** Shows the field while `prepare` runs, and then opens the conversation that it returns. With null, the dialog stays open. */
  readonly open: (prepare: (hasMessage: () => boolean) => Promise<string | null>) => Promise<void>;
}

/** For a dialog that leads to a conversation: the user can type the first message while the cluster still creates it. */
export function useEarlyText(session: ChatSession, drafts: Drafts, onClose: () => void): EarlyText {
  const [round, setRound] = useState(0);
  const [text, setText, forget] = useKeptText('first message', '');
  const element = useRef<HTMLTextAreaElement>(null);
  const { current: early } = useRef({ text, sentLength: 0, isBusy: false });
  useLayoutEffect(() => element.current?.focus(), [round]);
  const message = (): string => early.text.slice(0, early.sentLength).trim();
  const send = (): void => {
    early.sentLength = early.text.length;
  };
  const open: EarlyText['open'] = async (prepare) => {
    if (early.isBusy) return;
    early.isBusy = true;
    setRound((now) => now + 1);
    const conversation = await prepare(() => message() !== '');
    early.isBusy = false;
    const [sent, rest] = [message(), early.text.slice(early.sentLength)];
    early.sentLength = 0;
    if (conversation === null) return;
    if (sent !== '') session.send({ to: conversation, text: sent, about: 0 });
    drafts.giveBack(conversation, rest.trimStart());
    forget();
    onClose();
    openConversation(conversation);
  };
  const field = (
    <label class="field">
      {say('firstMessage')}
      <textarea
        ref={element}
        rows={2}
        dir="auto"
        value={text}
        onInput={({ currentTarget }) => {
          early.text = currentTarget.value;
          setText(early.text);
        }}
        onKeyDown={(event) => {
          if (event.key !== 'Enter' || event.shiftKey || !isHardwareKey(event) || isImeKey(event)) return;
          if (early.text.trim() === '') return event.preventDefault();
          send();
          if (!early.isBusy) event.currentTarget.form?.requestSubmit();
        }}
      />
    </label>
  );
  return { field: round === 0 ? null : field, send, open };
}

import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { conversationAddress } from '../model/conversation.ts';
import type { ChatSession } from '../session/chat-session.ts';
import type { Drafts } from '../session/device-storage.ts';
import { useDraftText } from '../ui/dialog-parts.tsx';
import { isImeKey, isHardwareKey } from '../ui/elements.tsx';
import { say } from '../i18n/say.ts';

/** Opens a conversation synchronously, so that the next keystroke goes to its composer. */
export function openConversation(conversation: string): void {
  location.hash = conversationAddress(conversation);
  // The browser's own event comes later, and a key pressed before it would go to the previous conversation.
  dispatchEvent(new HashChangeEvent('hashchange'));
}

interface EarlyText {
  /** The text area for the first message; null until `open` is first called. Enter in it submits the surrounding form. */
  readonly field: JSX.Element | null;
  /** Marks the text typed so far as a message, to be sent when the conversation opens. */
  readonly send: () => void;
  /** Shows the field while `prepare` runs, and then opens the conversation that it returns. If it returns null, the dialog stays open. */
  readonly open: (prepare: (hasMessage: () => boolean) => Promise<string | null>) => Promise<void>;
}

/** Lets the user type the first message in a dialog while the cluster is still creating the conversation. */
export function useEarlyText(session: ChatSession, drafts: Drafts, onClose: () => void): EarlyText {
  // Counts the calls of `open`. Each one focuses the field again.
  const [openCount, setOpenCount] = useState(0);
  const [text, setText, forget] = useDraftText('first message', '');
  const element = useRef<HTMLTextAreaElement>(null);
  // The first `sentLength` characters were submitted with Enter. The rest becomes the new conversation's draft.
  const { current: early } = useRef({ text, sentLength: 0, isBusy: false });
  useLayoutEffect(() => element.current?.focus(), [openCount]);
  const message = (): string => early.text.slice(0, early.sentLength).trim();
  const send = (): void => {
    early.sentLength = early.text.length;
  };
  const open: EarlyText['open'] = async (prepare) => {
    if (early.isBusy) return;
    early.isBusy = true;
    setOpenCount((now) => now + 1);
    const conversation = await prepare(() => message() !== '');
    early.isBusy = false;
    const [sent, rest] = [message(), early.text.slice(early.sentLength)];
    early.sentLength = 0;
    if (conversation === null) return;
    if (sent !== '') session.send({ to: conversation, text: sent, about: 0 });
    drafts.restore(conversation, rest.trimStart());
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
  return { field: openCount === 0 ? null : field, send, open };
}

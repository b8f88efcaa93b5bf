/*
 * Keeps keystrokes from being lost while a new room is created and opened. The dialog shows a field
 * for the first message, and its text is sent, or becomes the draft, once the room exists.
 */

import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { say } from '../i18n/say.ts';
import { conversationAddress } from '../model/conversation.ts';
import type { ChatSession } from '../session/chat-session.ts';
import type { Drafts } from '../session/drafts.ts';
import { useIsMounted } from '../ui/async-effect.ts';
import { useDraftText } from '../ui/dialog-parts.tsx';
import { isImeKey, isHardwareKey } from '../ui/elements.tsx';
import { sendTyped } from './mentioned.tsx';
import { lineBreakInFence } from './open-fence.ts';
import { hasCommandKey } from '../ui/shortcut-key.ts';

/** Goes to an address synchronously, so that the next keystroke goes to its composer. */
export function openAddress(hash: string): void {
  location.hash = hash;
  // The browser's own event comes later, and a key pressed before it would go to the previous conversation.
  dispatchEvent(new HashChangeEvent('hashchange'));
}

export const openConversation = (conversation: string): void =>
  openAddress(conversationAddress(conversation));

interface FirstMessage {
  /**
   * The text area for the first message; null until `open` is first called. Enter in it submits the
   * surrounding form.
   */
  readonly field: JSX.Element | null;
  /**
   * Shows the field while `prepare` creates the conversation, and then opens it. `prepare` resolves with the
   * conversation's name, or with null to keep the dialog open.
   */
  readonly open: (prepare: () => Promise<string | null>) => Promise<void>;
}

/** Lets the user type the first message in a dialog while the cluster is still creating the conversation. */
export function useFirstMessage(session: ChatSession, drafts: Drafts, onClose: () => void): FirstMessage {
  // Counts the calls of `open`. Each one focuses the field again.
  const [openCount, setOpenCount] = useState(0);
  const [text, setText, discardDraft] = useDraftText('first message', '');
  const element = useRef<HTMLTextAreaElement>(null);
  useLayoutEffect(() => element.current?.focus(), [openCount]);

  // Mutable state that `open` reads after it has waited. The first `sentLength` characters were submitted
  // with Enter. The rest becomes the new conversation's draft.
  const { current: typing } = useRef({ text, sentLength: 0, isBusy: false });

  const isMounted = useIsMounted();
  const open: FirstMessage['open'] = async (prepare) => {
    if (typing.isBusy) return;
    typing.isBusy = true;
    setOpenCount((now) => now + 1);

    // The user goes on typing during this wait, so the text is read only afterwards.
    const conversation = await prepare();
    typing.isBusy = false;
    const submitted = typing.text.slice(0, typing.sentLength).trim();
    const unsubmitted = typing.text.slice(typing.sentLength);
    typing.sentLength = 0;
    if (conversation === null) return;

    drafts.restore(conversation, unsubmitted.trimStart());
    if (submitted !== '') sendTyped(session, drafts, conversation, submitted);
    discardDraft();
    if (!isMounted()) return;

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
          typing.text = currentTarget.value;
          setText(typing.text);
        }}
        onKeyDown={(event) => {
          const isSendKey =
            event.key === 'Enter' && !event.shiftKey && isHardwareKey(event) && !isImeKey(event);
          const isInFence = lineBreakInFence(typing.text, event.currentTarget.selectionStart) !== null;
          const breaksCodeLine = isInFence && !hasCommandKey(event);
          if (!isSendKey || breaksCodeLine) return;
          if (typing.text.trim() === '') return event.preventDefault();

          // If the last attempt has ended without a conversation, Enter starts another.
          typing.sentLength = typing.text.length;
          if (!typing.isBusy) event.currentTarget.form?.requestSubmit();
        }}
      />
    </label>
  );
  return { field: openCount === 0 ? null : field, open };
}

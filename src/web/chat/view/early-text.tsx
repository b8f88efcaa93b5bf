import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { talkAddress } from '../model/talk.ts';
import type { ChatSession } from '../session/chat-session.ts';
import type { Drafts } from '../session/device-storage.ts';
import { isOfInputMethod, isOfKeys } from './elements.tsx';
import { say } from '../words/all.ts';

interface EarlyText {
  /** The field; null until the user has to wait. */
  readonly field: JSX.Element | null;
  /** Shows the field while `prepare` runs, and then opens the conversation that it returns. With null, the dialog stays open. */
  readonly open: (prepare: () => Promise<string | null>) => Promise<void>;
}

/** For a dialog that leads to a conversation: the user can type the first message while the cluster still creates it. */
export function useEarlyText(session: ChatSession, drafts: Drafts, onClose: () => void): EarlyText {
  const [round, setRound] = useState(0);
  const element = useRef<HTMLTextAreaElement>(null);
  const { current: early } = useRef({ text: '', sentLength: 0, isBusy: false });
  useLayoutEffect(() => element.current?.focus(), [round]);
  const open: EarlyText['open'] = async (prepare) => {
    if (early.isBusy) return;
    early.isBusy = true;
    setRound((now) => now + 1);
    const talk = await prepare();
    early.isBusy = false;
    const sent = talk === null ? '' : early.text.slice(0, early.sentLength);
    early.sentLength = 0;
    if (talk === null) return;
    if (sent.trim() !== '') session.send({ to: talk, text: sent.trim(), about: 0 });
    drafts.giveBack(talk, early.text.slice(sent.length).trimStart());
    onClose();
    location.hash = talkAddress(talk);
    // The browser's own event comes later, and a key pressed before it would go to the previous conversation.
    dispatchEvent(new HashChangeEvent('hashchange'));
  };
  const field = (
    <label class="field">
      {say('firstMessage')}
      <textarea
        ref={element}
        rows={2}
        dir="auto"
        onInput={({ currentTarget }) => {
          early.text = currentTarget.value;
        }}
        onKeyDown={(event) => {
          const sends =
            event.key === 'Enter' && !event.shiftKey && isOfKeys(event) && !isOfInputMethod(event);
          if (sends && early.isBusy) early.sentLength = early.text.length;
        }}
      />
    </label>
  );
  return { field: round === 0 ? null : field, open };
}

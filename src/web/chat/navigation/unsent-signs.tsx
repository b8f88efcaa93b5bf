/* The signs that show an unsent message from outside its composer and its list of messages. */

import type { JSX } from 'preact';
import { AttachmentList } from '../files/attached.tsx';
import { say } from '../i18n/say.ts';
import { unconfirmedIn } from '../model/chat-state.ts';
import { currentName, keyOf, type Conversation } from '../model/conversation.ts';
import { threadDraftKey } from '../model/threads.ts';
import type { ChatProps } from '../session/chat-session.ts';
import { useStore } from '../session/store.ts';
import { placeOf, type UnsentPlaces, type UnsentState } from '../session/unsent.ts';
import { Icon } from '../ui/elements.tsx';

type SessionProps = Pick<ChatProps, 'session'>;

const labelOf = (state: UnsentState): string => say(state === 'failed' ? 'unsent' : 'unsentYet');

/** Marks a conversation in the sidebar. */
export function UnsentSign({ state }: { readonly state: UnsentState | undefined }): JSX.Element | null {
  if (state === undefined) return null;
  return (
    <span class="unsent" title={labelOf(state)}>
      <Icon name={state === 'failed' ? 'warning' : 'clock'} />
      <span class="for-readers">, {labelOf(state)}</span>
    </span>
  );
}

/** The place that most needs the user, with its state. */
const mostUrgent = (places: UnsentPlaces): readonly [string, UnsentState] | undefined =>
  [...places].find(([, state]) => state === 'failed') ?? [...places][0];

/** Leads to an unsent message. Its conversation's row may be out of sight, or it may have none. */
export function UnsentButton({ session }: SessionProps): JSX.Element | null {
  const [place, state] = mostUrgent(useStore(session.unsent.shown)) ?? [];
  if (place === undefined) return null;
  return (
    <button class="round" type="button" onClick={() => (location.hash = place)}>
      <span class="for-readers">{say('showUnsent')}</span>
      <UnsentSign state={state} />
    </button>
  );
}

/** Leads to the sidebar, which a narrow screen hides. So it has the sign of the other conversations. */
export function BackLink({ session, name = '' }: SessionProps & { readonly name?: string }): JSX.Element {
  const elsewhere = new Map(useStore(session.unsent.shown));
  elsewhere.delete(placeOf(name));
  const [, state] = mostUrgent(elsewhere) ?? [];

  const label = [say('allConversations'), ...(state === undefined ? [] : [labelOf(state)])].join(', ');
  return (
    <a class="back" href="#" aria-label={label}>
      <Icon name="back" />
      <UnsentSign state={state} />
    </a>
  );
}

interface UnsentOutOfSightProps extends ChatProps {
  readonly conversation: Conversation;
  /** The ID of the open thread's first message; 0 if none is open. */
  readonly threadId: number;
  readonly hasComposer: boolean;
}

/**
 * Shows what is unsent in a conversation, but belongs to a composer that is not on the screen. That is the
 * composer of a closed thread, or of a room in which the user can no longer write.
 */
export function UnsentOutOfSight(props: UnsentOutOfSightProps): JSX.Element | null {
  const { conversation, threadId, hasComposer, state, session } = props;
  const { files, unsent } = session;
  useStore(files.waiting);
  if (!useStore(unsent.shown).has(placeOf(conversation.name))) return null;

  const onScreen = hasComposer ? [keyOf(conversation.name), threadDraftKey(threadId)] : [];
  const isHere = (to: string): boolean => keyOf(currentName(state, to)) === keyOf(conversation.name);
  const hidden = files.sent.filter(({ to, composer }) => isHere(to) && !onScreen.includes(composer));
  const composers = [...new Set(hidden.map(({ composer }) => composer))];

  const hasReply =
    hidden.some(({ composer }) => composer !== keyOf(conversation.name)) ||
    (threadId === 0 && unconfirmedIn(state, conversation).some(({ isComment }) => isComment));
  if (!hasReply && hidden.length === 0) return null;

  return (
    <div class="out-of-sight">
      {hasReply && <p class="soft">{say('unsentInThread')}</p>}
      {composers.map((key) => (
        <AttachmentList
          key={key}
          conversation={key}
          files={hidden.flatMap(({ composer, file }) => (composer === key ? [file] : []))}
          attachments={files}
        />
      ))}
    </div>
  );
}

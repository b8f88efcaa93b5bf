/*
 * The view of a group conversation that does not exist yet. The others see a conversation as soon as it
 * exists, so it is created only with its first message. The protocol calls it `talk`: the command
 * `talk|ann,ben` creates one, and replies with `room=NAME`.
 */

import type { JSX } from 'preact';
import { useContext, useLayoutEffect, useState } from 'preact/hooks';
import type { TargetProps } from '../composer/composer-target.ts';
import { Composer } from '../composer/composer.tsx';
import { formatList, say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { conversationAddress, newGroupAddress } from '../model/conversation.ts';
import { displayName } from '../model/names.ts';
import { BackLink } from '../navigation/unsent-signs.tsx';
import type { ChatSession } from '../session/chat-session.ts';
import type { Drafts } from '../session/drafts.ts';
import type { RecentEmoji } from '../session/recent-emoji.ts';
import { useStore } from '../session/store.ts';
import { Problem } from '../ui/elements.tsx';
import { NamesContext } from '../ui/names-context.ts';
import { WaitingMessages } from './unsent-messages.tsx';

interface NewGroupViewProps {
  /** The accounts of the other members. */
  readonly others: readonly string[];
  readonly state: ChatState;
  readonly session: ChatSession;
  readonly drafts: Drafts;
  readonly recentEmoji: RecentEmoji;
}

const doNothing = (): void => undefined;

/** Without messages, there is nothing to reply to or to edit. */
const NO_TARGET: Omit<TargetProps, 'conversation'> = {
  replyId: 0,
  quote: null,
  editing: null,
  editedLine: null,
  onResumeEdit: null,
  onCancelReply: doNothing,
  onSaveEdit: doNothing,
  onDelete: doNothing,
  onStopEditing: doNothing,
};

export function NewGroupView(props: NewGroupViewProps): JSX.Element {
  const { others, state, session, drafts, recentEmoji } = props;
  const { shown } = useContext(NamesContext);
  const title = formatList(others.map(shown));
  const { draftKey, waiting, problem, send } = useFirstMessages(props);

  return (
    <section class="conversation" aria-label={say('conversationWith', { name: title })}>
      <header>
        <BackLink session={session} />
        <div class="who">
          <h2 dir="auto">{title}</h2>
        </div>
      </header>
      <div class="messages">
        <div class="scroller">
          <div class="content">
            <div class="top">
              <p dir="auto">{title}</p>
              <p>{say('groupStartsWithMessage')}</p>
            </div>
            <ol class="lines">
              <WaitingMessages
                waiting={waiting.map((text) => ({ to: draftKey, text, about: 0 }))}
                lastLine={undefined}
                quoted={state.quoted}
              />
            </ol>
          </div>
        </div>
      </div>
      <Problem text={problem} />
      <Composer
        {...NO_TARGET}
        conversation={draftKey}
        draftKey={draftKey}
        newGroup={others}
        session={session}
        label={say('messageTo', { name: title })}
        drafts={drafts}
        recentEmoji={recentEmoji}
        people={async () => others.map((name) => ({ name, displayName: displayName(state.people, name) }))}
        files={null}
        onSend={send}
        onEditPrevious={doNothing}
      />
    </section>
  );
}

interface FirstMessages {
  readonly draftKey: string;
  /** The messages that wait for the conversation to be created. */
  readonly waiting: readonly string[];
  readonly problem: string;
  readonly send: (text: string) => void;
}

/** Creates the conversation when a message is sent, and then moves on to it with the draft. */
function useFirstMessages({ others, state, session, drafts }: NewGroupViewProps): FirstMessages {
  const address = newGroupAddress(others);
  // The conversation has no name yet, so its draft is stored under a key such as `/new/ann,ben`.
  const draftKey = address.slice(1);
  const [problem, setProblem] = useState('');
  const { firstMessages } = session;
  const unsent = useStore(firstMessages.unsent).filter((it) => it.draftKey === draftKey);

  const moveOnTo = (room: string): void => {
    drafts.move(draftKey, room);
    if (location.hash !== address) return;

    // The browser's own event comes later, and a key pressed before it would go to the old draft.
    location.replace(conversationAddress(room));
    dispatchEvent(new HashChangeEvent('hashchange'));
  };
  useLayoutEffect(() => {
    firstMessages.onCreated = (key, room) => key === draftKey && moveOnTo(room);
    return () => void (firstMessages.onCreated = null);
  }, [draftKey]);

  // Another member or device may have created the conversation.
  const existing = findGroupConversation(state, others);
  useLayoutEffect(() => {
    if (existing !== null && unsent.length === 0) moveOnTo(existing);
  }, [existing, unsent.length]);

  // Refused messages return to the composer, each above the later ones.
  const why = unsent[0]?.why;
  useLayoutEffect(() => {
    if (why === undefined) return;
    setProblem(why);
    for (const text of firstMessages.take(draftKey).toReversed()) drafts.restore(draftKey, text);
  }, [why, unsent[0]?.device]);

  const send = (text: string): void => {
    setProblem('');
    firstMessages.send(draftKey, text);
  };
  return { draftKey, waiting: unsent.map(({ text }) => text), problem, send };
}

/** Returns the name of the user's group conversation with exactly these people; null if there is none. */
function findGroupConversation({ rooms }: ChatState, others: readonly string[]): string | null {
  const address = newGroupAddress(others);
  const room = [...rooms.values()].find(({ talk }) => talk !== null && newGroupAddress(talk) === address);
  return room?.name ?? null;
}

import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { wholeText } from '../../../chat/text/whole-message.ts';
import { GuestNotice } from '../composer/guest-notice.tsx';
import { useNameQuestion, withResolvedNames } from '../composer/mentioned.tsx';
import { say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { keyOf, listedConversations, conversationAddress, isRoom } from '../model/conversation.ts';
import { MAX_COMMENT, forwardedTexts, hidesSource } from '../model/forward.ts';
import { groupInitials, conversationName } from '../model/names.ts';
import { matchPeople } from '../model/people-order.ts';
import type { WholeLine } from '../model/rows.ts';
import { isBuiltIn, activePeople } from '../model/roles.ts';
import { resolveMentions } from '../model/typed-mentions.ts';
import { useMatches } from '../navigation/matches.ts';
import { useMoves } from '../navigation/open-conversation.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { useIsMounted } from '../ui/async-effect.ts';
import { FormActions } from '../ui/dialog-parts.tsx';
import { Avatar, Dialog, Field, InputField, isImeKey } from '../ui/elements.tsx';
import { PersonMark, GuestMark } from '../ui/person-mark.tsx';
import { postponeKey } from '../ui/type-ahead.ts';
import { Quote } from './message.tsx';
import { Text } from './text.tsx';

const MAX_SHOWN = 6;

interface ForwardDialogProps {
  readonly line: WholeLine;
  readonly state: ChatState;
  readonly session: ChatSession;
  readonly onClose: () => void;
}

/**
 * The dialog for forwarding a message. The user picks a conversation or a person, and that conversation opens
 * after sending.
 */
export function ForwardDialog({ line, state, session, onClose }: ForwardDialogProps): JSX.Element {
  const [typed, setTyped] = useState('');
  const [chosen, setChosen] = useState('');
  const [comment, setComment] = useState('');
  const word = typed.trim().replace(/^[@#]/, '');
  const { names: matches, searchNow } = useMatches(session, word, () => findTargets(state, word));
  useMoves(session, (from, to) => setChosen((name) => (keyOf(name) === from ? to : name)));

  // Nothing is preselected until the user searches. Otherwise Enter would forward the message to whatever is
  // listed first.
  const preselected = word === '' ? undefined : matches[0];
  const to = matches.includes(chosen) ? chosen : preselected;

  const textsFor = (target: string, resolvedComment: string): readonly string[] =>
    forwardedTexts(state, line, { to: target, comment: resolvedComment, origin: location.origin });

  /** Resolving names may wait for the cluster, and a second Enter meanwhile must not send again. */
  const isSent = useRef(false);
  const isMounted = useIsMounted();
  const forward = (resolvedComment: string, seenUpTo: number): void => {
    if (to === undefined || isSent.current) return;
    isSent.current = true;

    for (const text of textsFor(to, resolvedComment)) session.send({ to, text, about: 0 }, seenUpTo);
    if (!isMounted()) return;

    onClose();
    location.hash = conversationAddress(to);
  };

  // If the comment has an ambiguous name, the dialog asks who is meant, and then submits again.
  const question = useNameQuestion(comment, session);
  const shownComment = resolveMentions(comment.trim(), state.people, question.choices, state.userGroups).text;
  const submit = (event?: Event): void => {
    event?.preventDefault();
    const seenUpTo = session.sender.seenUpTo(to ?? '');
    withResolvedNames(session, comment.trim(), question.choices, ({ text, ambiguous }) =>
      ambiguous === null ? forward(text, seenUpTo) : question.askAbout(comment),
    );
  };

  // Enter forwards to the first match, which the search may still change.
  const onKeyDown = (event: KeyboardEvent): void => {
    const isSubmit = event.key === 'Enter' && event.target instanceof HTMLInputElement && !isImeKey(event);
    const hasBestMatch = session.people.isComplete && to !== undefined;
    if (isSubmit && !hasBestMatch) postponeKey(event, searchNow);
  };

  return (
    <Dialog title={say('forward')} onClose={onClose}>
      <form class="stack forward" onSubmit={submit} onKeyDown={onKeyDown}>
        <Field label={say('forwardTo')} autocomplete="off" value={typed} onInput={setTyped} />
        <div class="targets" role="radiogroup" aria-label={say('conversations')}>
          {matches.map((name) => (
            <label key={name}>
              <input type="radio" name="to" checked={name === to} onChange={() => setChosen(name)} />
              <Avatar
                name={name}
                shown={conversationName(state, name)}
                letters={groupInitials(state, name)}
              />
              <span>
                <bdi>{conversationName(state, name)}</bdi>
                <PersonMark people={state.people} name={name} />
                {isRoom(name) && <GuestMark people={state.people} rooms={state.rooms} name={name} />}
              </span>
            </label>
          ))}
          {matches.length === 0 && <p class="soft">{say('noMatches')}</p>}
        </div>
        {to !== undefined && <GuestNotice to={[to]} session={session} isWriting />}
        {to !== undefined && hidesSource(state, line, to) && <p class="soft">{say('forwardHidesSource')}</p>}
        <InputField
          label={say('forwardComment')}
          dir="auto"
          maxLength={MAX_COMMENT}
          value={comment}
          onText={setComment}
        />
        {question.renderLine(submit)}
        {to === undefined ? (
          <Quote line={{ ...line, text: wholeText(line) }} />
        ) : (
          <div class="forward-preview" role="group" aria-label={say('forwardPreview')} tabIndex={0}>
            {textsFor(to, shownComment).map((text, at) => (
              <Text key={at} text={text} id={line.id} />
            ))}
          </div>
        )}
        <FormActions label={say('forward')} disabled={to === undefined} />
      </form>
    </Dialog>
  );
}

/** Returns the names of the conversations and people that match a word, and to which the user may write. */
function findTargets(state: ChatState, word: string): readonly string[] {
  // A person with whom the user has a conversation is in both lists, and the map keeps one entry.
  const names = new Map(
    [...listedConversations(state), ...activePeople(state.people)].map(({ name }) => [keyOf(name), name]),
  );
  const targets = [...names]
    .filter(([key]) => state.rooms.get(key)?.mayWrite !== false && !isBuiltIn(state.people, key))
    .map(([, name]) => ({ name, displayName: conversationName(state, name).replace(/^#/, '') }));
  return matchPeople(state.people, targets, word, MAX_SHOWN).map(({ name }) => name);
}

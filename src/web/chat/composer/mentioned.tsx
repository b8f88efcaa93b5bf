/*
 * Mentions in the composer. `sendTyped` sends a text with its names resolved, `useNameQuestion` asks which
 * person an ambiguous name means, and `NotNotified` lists the names that reached nobody.
 */

import type { JSX } from 'preact';
import { useContext, useState } from 'preact/hooks';
import { mentions, mentionedNames } from '../../../chat/text/mentions.ts';
import { say, formatList } from '../i18n/say.ts';
import { groupMembersOf, isDirectOrGroup, keyOf } from '../model/conversation.ts';
import { supports } from '../model/features.ts';
import { displayName } from '../model/names.ts';
import { isDeactivated } from '../model/roles.ts';
import { resolveMentions, wordsToSearch, type ResolvedText } from '../model/typed-mentions.ts';
import { membersMentionedIn } from '../model/user-groups.ts';
import { addOrInvite } from '../rooms/add-people.ts';
import { sentenceOf } from '../rooms/person-field.tsx';
import type { ChatSession } from '../session/chat-session.ts';
import type { Drafts } from '../session/drafts.ts';
import { MAX_WAIT_MS, waitForPeople, type Wait } from '../session/waits.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';
import { NamesContext } from '../ui/names-context.ts';
import { PersonMark } from '../ui/person-mark.tsx';
import { holdKeys } from '../ui/type-ahead.ts';
import { cachedEmoji, expandEmojiCodes } from './emoji.tsx';

/** Limits the lookups, because each name takes one request. */
const MAX_NAMES = 10;

/** Resolves when the last text that had to wait has been passed on; null if none is waiting. */
let waitingTexts: Wait = null;

/**
 * Replaces the display names in a text's mentions with account names. In a large chat, the page has only some
 * profiles, and searches for the others first. Otherwise `onResolved` is called at once. Texts keep their
 * order either way.
 * @param choices the accounts that the user has picked for the ambiguous names, in their order.
 * @param emojiList is set if the text has emoji codes that still wait for their list.
 */
export function withResolvedNames(
  session: ChatSession,
  text: string,
  choices: readonly string[],
  onResolved: (resolved: ResolvedText) => void,
  emojiList: Wait = null,
): void {
  const finish = (): void => {
    const expanded = emojiList === null ? text : expandEmojiCodes(text, cachedEmoji() ?? []);
    const { people, userGroups } = session.state.value;
    onResolved(resolveMentions(expanded, people, choices, userGroups));
  };

  const words = session.people.isComplete ? [] : wordsToSearch(text, session.state.value.people);
  const search = waitForPeople(session, words.slice(0, MAX_NAMES));
  if (search === null && emojiList === null && waitingTexts === null) return finish();

  const timeout = new Promise((resolve) => setTimeout(resolve, MAX_WAIT_MS));
  const replies = Promise.race([Promise.all([search, emojiList]), timeout]);
  const turn = Promise.all([replies, waitingTexts]).then(() => {
    if (waitingTexts === turn) waitingTexts = null;
    finish();
  });
  waitingTexts = turn;
  holdKeys(turn);
}

interface SendOptions {
  readonly choices?: readonly string[];
  readonly emojiList?: Wait;
  readonly send?: (resolved: ResolvedText) => void;
}

/**
 * Sends a typed text with its names resolved. A text with an ambiguous name returns to the composer instead,
 * which asks about it.
 * @param to the conversation to send to. A caller that passes its own `send` gives the key of the draft here.
 */
export function sendTyped(
  session: ChatSession,
  drafts: Drafts,
  to: string,
  text: string,
  { choices = [], emojiList, send }: SendOptions = {},
): void {
  const seenUpTo = session.sender.seenUpTo(to);

  // During the search, the text is kept in the draft, hidden from the composer, so that a reload cannot lose
  // it.
  const held = drafts.hold(to, text);
  const onResolved = (resolved: ResolvedText): void => {
    if (resolved.ambiguous !== null) return held.restore(to);
    held.release();
    if (send === undefined) session.send({ to, text: resolved.text, about: 0 }, seenUpTo);
    else send(resolved);
  };
  withResolvedNames(session, text, choices, onResolved, emojiList);
}

export interface NameQuestion {
  /**
   * Returns the line above the composer; null unless the text was stopped by an ambiguous name.
   * @param onChosen submits the text again, after the user has chosen a person.
   */
  readonly renderLine: (onChosen: () => void) => JSX.Element | null;
  /**
   * Shows the question for as long as the field has exactly this text, and the text has an ambiguous name for
   * which the user has not chosen yet. Null closes the question.
   */
  readonly askAbout: (text: string | null) => void;
  /** The accounts that the user has chosen for the text in the field. */
  readonly choices: readonly string[];
}

/** Asks which person an ambiguous name in the field's `text` means. */
export function useNameQuestion(text: string, session: ChatSession): NameQuestion {
  const [question, setQuestion] = useState<{ readonly text: string; readonly choices: string[] } | null>(
    null,
  );

  // The question and its answers hold only for the text that was asked about.
  const { people, userGroups } = session.state.value;
  const isAsked = question?.text === text;
  const choices = isAsked ? question.choices : [];
  const ambiguous = isAsked ? resolveMentions(text, people, choices, userGroups).ambiguous : null;

  const renderLine = (onChosen: () => void): JSX.Element | null => {
    if (ambiguous === null) return null;

    const choose = (name: string): void => {
      // The list is changed in place, because `onChosen` reads the choices before the next render.
      choices.push(name);
      onChosen();
    };
    return (
      <div class="editing" role="alert">
        <span>{say('Who is {name}? The message is not sent yet.', { name: ambiguous.typed })}</span>
        {ambiguous.names.slice(0, MAX_NAMES).map((name) => (
          <button key={name} type="button" onClick={() => choose(name)}>
            {displayName(people, name) === name ? name : `${displayName(people, name)} (${name})`}
            <PersonMark people={people} name={name} />
          </button>
        ))}
        <button type="button" data-closes onClick={() => setQuestion(null)}>
          {say('cancel')}
        </button>
      </div>
    );
  };

  return {
    renderLine,
    askAbout: (asked) =>
      setQuestion(asked === null ? null : { text: asked, choices: asked === text ? choices : [] }),
    choices,
  };
}

interface NotNotifiedProps {
  readonly room: string;
  /** The message that the user has just sent. */
  readonly sent: ResolvedText;
  readonly session: ChatSession;
}

/** The names in a message that reached nobody. */
interface Missed {
  /** Words that are no account's name. */
  readonly unknown: readonly string[];
  /** Deactivated accounts, whether they are in the room or not. */
  readonly deactivated: readonly string[];
  /** People who have not accepted their invitation to the room yet. */
  readonly invited: readonly string[];
  /** Other people who are not in the room. */
  readonly outsiders: readonly string[];
}

const NONE_MISSED: Missed = { unknown: [], deactivated: [], invited: [], outsiders: [] };

/**
 * Lists the mentions that notified nobody, and offers to add or invite the people who are not in the room.
 */
export function NotNotified({ room, sent, session }: NotNotifiedProps): JSX.Element | null {
  const { shown } = useContext(NamesContext);
  const [missed, setMissed] = useState(NONE_MISSED);
  /** What became of the people whom the user has added or invited. It replaces the list of names. */
  const [report, setReport] = useState('');
  const { unknown, deactivated, invited, outsiders } = missed;

  useAsyncEffect([room, sent, session], async (isCurrent) => {
    const found = await missedIn(sent, room, session);
    if (!isCurrent()) return;
    setMissed(found);
    setReport('');
  });

  // People with an open invitation can still be added.
  const canAdd = supports(session.state.value, 'addedMembers');
  const absent = [...outsiders, ...invited];
  const offered = canAdd ? absent : outsiders;

  const bringIn = async (): Promise<void> => {
    const outcomes = await Promise.all(offered.map((name) => addOrInvite(session, room, name)));

    // A new member's unread messages begin when they join, so the earlier mention never reaches them.
    const accepted = offered.filter((_, at) => outcomes[at]?.kind === 'done').map(shown);
    const reminder = accepted.length > 0 && say('mentionAgain', { names: formatList(accepted) });
    setReport([...outcomes.map(sentenceOf), reminder].filter(Boolean).join(' '));

    // Only the people who were refused can be tried again.
    setMissed({ ...NONE_MISSED, outsiders: offered.filter((_, at) => outcomes[at]?.kind === 'refused') });
  };

  const close = (): void => {
    setMissed(NONE_MISSED);
    setReport('');
  };

  const sentences = [
    absent.length > 0 && say('notInThisRoom', { n: absent.length, names: formatList(absent.map(shown)) }),
    invited.length > 0 && say('Already invited: {names}.', { names: formatList(invited.map(shown)) }),
    deactivated.length > 0 &&
      say('Deactivated, and not notified: {names}.', { names: formatList(deactivated.map(shown)) }),
    unknown.length > 0 &&
      say('Nobody was notified by {names}. Type a whole name, or choose one from the list.', {
        names: formatList(unknown.map((word) => `@${word}`)),
      }),
  ].filter(Boolean);
  if (sentences.length === 0 && report === '') return null;

  return (
    <div class="editing" role="status">
      <span>{report || sentences.join(' ')}</span>
      {offered.length > 0 && (
        <button type="button" onClick={() => void bringIn()}>
          {say(canAdd ? 'add' : 'invite')}
        </button>
      )}
      <button type="button" data-closes onClick={close}>
        {say('close')}
      </button>
    </div>
  );
}

interface AbsentMembersProps {
  readonly conversation: string;
  readonly text: string;
  /** The translation key, for a sent message or for a scheduled one. */
  readonly sentence: 'notInThisConversation' | 'willNotBeNotified';
  readonly session: ChatSession;
}

/** Names the members of mentioned user groups who are not in a conversation. */
export function AbsentMembers({
  conversation,
  text,
  sentence,
  session,
}: AbsentMembersProps): JSX.Element | null {
  const { me, shown } = useContext(NamesContext);
  const state = session.state.value;
  const mentioned = membersMentionedIn(state.userGroups, text);

  // A room's members take a request. The list is empty until the reply, and after a failure.
  const [roomMembers, setRoomMembers] = useState<readonly string[]>([]);
  const isInRoom = !isDirectOrGroup(state, conversation);
  const needsMembers = isInRoom && mentioned.length > 0;
  useAsyncEffect([conversation, needsMembers], async (isCurrent) => {
    const members = needsMembers ? await session.members(conversation) : [];
    if (isCurrent()) setRoomMembers(members.map(({ name }) => name));
  });

  const names = isInRoom ? roomMembers : [me, ...(groupMembersOf(state, conversation) ?? [conversation])];
  const present = new Set(names.map(keyOf));
  const absent = mentioned.filter((name) => !present.has(name));
  if (present.size === 0 || absent.length === 0) return null;

  return (
    <p class="hint" role="status">
      {say(sentence, { n: absent.length, names: formatList(absent.map(shown)) })}
    </p>
  );
}

/** Finds the names in a message that reached nobody, by comparing them with the room's members. */
async function missedIn(
  { text, unknown }: ResolvedText,
  room: string,
  session: ChatSession,
): Promise<Missed> {
  // With `all: false`, only a mention by name counts, and not one through `@all`.
  const mentioned = [...new Set(mentionedNames(text))].filter((name) => mentions(text, name, { all: false }));
  if (!supports(session.state.value, 'profiles') || mentioned.length + unknown.length === 0)
    return NONE_MISSED;

  const members = new Set((await session.members(room)).map(({ name }) => keyOf(name)));
  // The user is a member, so an empty list means that the request failed.
  if (members.size === 0) return NONE_MISSED;

  // A name that is no member's belongs to an absent person only if it has a profile.
  const others = mentioned.filter((name) => name !== 'all' && !members.has(name));
  const mentionedMembers = mentioned.filter((name) => members.has(name));
  const inUserGroups = membersMentionedIn(session.state.value.userGroups, text).filter(
    (name) => !members.has(name),
  );
  await session.people.ensure(
    [...new Set([...others, ...inUserGroups, ...mentionedMembers])].slice(0, MAX_NAMES),
  );
  const { people } = session.state.value;
  const absent = [...new Set([...others.filter((name) => people.has(name)), ...inUserGroups])].filter(
    (name) => !isDeactivated(people, name),
  );

  const listed = absent.length === 0 ? [] : await session.outsiders(room);
  const isInvited = (name: string): boolean =>
    listed.some((it) => it.is === 'invited' && keyOf(it.name) === name);

  return {
    unknown: unknown
      .filter((word) => !people.has(keyOf(word)) && !members.has(keyOf(word)))
      .slice(0, MAX_NAMES),
    deactivated: mentioned.filter((name) => isDeactivated(people, name)),
    invited: absent.filter(isInvited),
    outsiders: absent.filter((name) => !isInvited(name)),
  };
}

/*
 * Mentions in the composer. `sendTyped` sends a text with its names resolved, and `useNameQuestion` asks
 * which person an ambiguous name means.
 */

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { say } from '../i18n/say.ts';
import { displayName } from '../model/names.ts';
import { resolveMentions, wordsToSearch, type ResolvedText } from '../model/typed-mentions.ts';
import type { ChatSession } from '../session/chat-session.ts';
import type { Drafts } from '../session/drafts.ts';
import { MAX_WAIT_MS, waitForPeople, type Wait } from '../session/waits.ts';
import { PersonMark } from '../ui/person-mark.tsx';
import { holdKeys } from '../ui/type-ahead.ts';
import { cachedEmoji, expandEmojiCodes } from './emoji.tsx';

/** Limits the lookups, because each name takes one request. */
export const MAX_NAMES = 10;

/** Resolves when the last text that had to wait has been passed on; null if none is waiting. */
let waitingTexts: Wait = null;

/** Searches for the people whom a text may mention, unless the page has all profiles. */
export function searchMentioned(session: ChatSession, text: string): Wait {
  const words = session.people.isComplete ? [] : wordsToSearch(text, session.state.value.people);
  return waitForPeople(session, words.slice(0, MAX_NAMES));
}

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

  const search = searchMentioned(session, text);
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

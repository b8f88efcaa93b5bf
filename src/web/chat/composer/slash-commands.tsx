/*
 * Runs what the user submits in the composer: a plain message, or a slash command such as `/invite ann`.
 * `readSlashCommand` parses a command into an `Effect`, which this file carries out.
 */

import type { JSX, RefObject } from 'preact';
import { useContext, useRef, useState } from 'preact/hooks';
import { requestLine, type RequestLine } from '../../../client/request-lines.ts';
import { language, say } from '../i18n/say.ts';
import { keyOf } from '../model/conversation.ts';
import { personWordsIn, readSlashCommand, type Effect, type CommandError } from '../model/slash-commands.ts';
import { resolverFor } from '../model/names.ts';
import { LEVEL_LABELS, unmutedLevels } from '../model/notify-levels.ts';
import { markedName, unknownNameText } from '../model/roles.ts';
import { expandUserGroups, userGroupNamed } from '../model/user-groups.ts';
import { addOrInvite, guestWarning } from '../rooms/add-people.ts';
import { leaveWarning } from '../rooms/conversation-dialogs.tsx';
import { sentenceOf } from '../rooms/person-field.tsx';
import { loadWebhookBots } from '../rooms/webhook-bots.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { waitForLists, waitForPeople } from '../session/waits.ts';
import { announce } from '../ui/announce.ts';
import { useDebouncedEffect, useIsMounted } from '../ui/async-effect.ts';
import { isTypingOutside } from '../ui/focus.ts';
import { Loading } from '../ui/loading.tsx';
import { NamesContext } from '../ui/names-context.ts';
import { cutWaitShort, holdKeys } from '../ui/type-ahead.ts';
import { openConversation } from './first-message.tsx';

const OR_LIST = new Intl.ListFormat(language, { type: 'disjunction' });
const BRIEF_MS = 4_000;

interface SlashCommandsProps {
  readonly field: RefObject<HTMLTextAreaElement | null>;
  readonly text: string;
  /** Whether the user is editing a message. The text is then never treated as a command. */
  readonly isEdit: boolean;
  readonly conversation: string;
  readonly session: ChatSession;
  /** Sends a message, and clears the field. */
  readonly onPost: (text: string) => void;
  /** Sends a message to another conversation, or makes it the draft there if guests would read it. */
  readonly onPostTo: (conversation: string, text: string) => void;
  /** Opens the dialog for a new reminder. */
  readonly onRemind: (note: string) => void;
  /** Replaces the text in the field. */
  readonly onType: (text: string) => void;
  /** Puts a text back into the draft, above anything typed since. */
  readonly onRestore: (text: string) => void;
  /** Moves the draft to another conversation. */
  readonly onMoveDraft: (conversation: string) => void;
}

/** The status line above the composer, with an optional button. */
interface Feedback {
  readonly text: string;
  readonly button?: { readonly label: string; readonly onClick: () => void };
  /** If set, the feedback is shown only while the field contains exactly this text. */
  readonly forText?: string;
  /** Whether the feedback disappears by itself, after `BRIEF_MS`. */
  readonly isBrief?: true;
}

/**
 * Submits the composer's text as a message or a slash command, and shows the outcome. The text of a failed
 * command is put back into the field.
 */
export function useSlashCommands(props: SlashCommandsProps): {
  readonly submit: () => void;
  readonly statusLine: JSX.Element | null;
} {
  const { text, isEdit, conversation, session, onPost, onType } = props;
  const { isPerson } = useContext(NamesContext);
  const isMounted = useIsMounted();
  const [feedback, setFeedback] = useState<Feedback | null>(null);
  useDebouncedEffect([feedback], BRIEF_MS, async () => feedback?.isBrief === true && setFeedback(null));

  /**
   * The running command that decides where the next words go. Closing the status line stops waiting, and so
   * does an edit.
   */
  const awaited = useRef<Promise<void> | null>(null);
  if (isEdit) awaited.current = null;
  const close = (): void => {
    awaited.current = null;
    setFeedback(null);
  };

  const post = (typed: string): void => {
    setFeedback(null);
    onPost(typed);
  };

  const submit = (): void => {
    // Keys are no longer held after a paste or a timeout, but their text is still not meant for here.
    if (awaited.current !== null) {
      onType(`${text}\n`);
      return setFeedback({ text: say('oneMoment') });
    }

    const command = isEdit ? null : readSlashCommand(text, conversation, session.state.value);

    // A text that returns to the composer, such as a failed upload's caption, can land above a `/remind`.
    if (command === null && !isEdit && /\n\/remind\s/i.test(text))
      return setFeedback({
        text: say('remindIsNotFirst'),
        button: { label: say('sendAsMessage'), onClick: () => post(text) },
        forText: text,
      });

    if (command === null) return post(text);
    if (command.kind === 'post') return post(command.text);
    if (command.kind === 'remind') return props.onRemind(command.note);

    // An error is shown at once, unless the command names people. `runCommand` then loads their profiles and
    // parses it again, which may succeed. The same goes for a room's name before the rooms are loaded.
    const mayNeedRooms = command.kind === 'usage' && !session.state.value.isLoaded;
    if (isCommandError(command) && personWordsIn(text).length === 0 && !mayNeedRooms)
      return setFeedback({
        text: commandErrorText(command),
        button: { label: say('sendAsMessage'), onClick: () => post(text) },
        forText: text,
      });

    setFeedback(null);
    onType('');
    const isAwaited = (): boolean => awaited.current === running;
    const running: Promise<void> = runCommand({ ...props, isPerson, isMounted, isAwaited, setFeedback });

    // What the user types after `/join #sales` or `/msg ben` is meant for that conversation.
    const staysHere = command.kind === 'unmute' || (command.kind === 'send' && command.open === undefined);
    if (staysHere) return;
    awaited.current = running;
    holdKeys(
      running.finally(() => {
        if (isAwaited()) awaited.current = null;
      }),
    );
  };

  const isFeedbackShown = feedback !== null && (feedback.forText === undefined || feedback.forText === text);
  if (!isFeedbackShown) return { submit, statusLine: null };

  const statusLine = (
    <div class="editing" role="status">
      <span>
        {feedback.text === say('oneMoment') ? (
          <Loading text={feedback.text} later={say('waitsForConnection')} />
        ) : (
          feedback.text
        )}
      </span>
      {feedback.button !== undefined && (
        <button type="button" onClick={feedback.button.onClick}>
          {feedback.button.label}
        </button>
      )}
      <button type="button" data-closes onClick={close}>
        {say('close')}
      </button>
    </div>
  );
  return { submit, statusLine };
}

/** What a running command needs. Its `text` is the command as it was submitted. */
interface Submission extends SlashCommandsProps {
  readonly isPerson: (name: string) => boolean;
  /** False once the user has left the conversation. */
  readonly isMounted: () => boolean;
  /** Whether the text that has been typed since is waiting for this command. */
  readonly isAwaited: () => boolean;
  readonly setFeedback: (feedback: Feedback | null) => void;
}

/** Runs the submitted command, after the field has been cleared. */
async function runCommand(submission: Submission): Promise<void> {
  const { text, conversation, session } = submission;

  // Looks up the people that the command names, because the page may not have their profiles. Without a
  // working connection, it uses those that it has.
  await (waitForPeople(session, personWordsIn(text)) ?? waitForLists(session));
  submission.setFeedback(null);

  const command = readSlashCommand(text, conversation, session.state.value);
  if (command === null) return;

  if (command.kind === 'ambiguous') {
    const names = command.candidates.map((it) =>
      markedName(session.state.value.people, it.replace(/^@/, ''), it),
    );
    fail(submission, say('ambiguousName', { name: command.typed, names: OR_LIST.format(names) }));
  } else if (isCommandError(command)) fail(submission, commandErrorText(command));
  else await runEffect(submission, command);
}

async function runEffect(submission: Submission, effect: Effect): Promise<void> {
  // A lone slash opens the list of commands.
  if (effect.kind === 'help') submission.onType('/');
  else if (effect.kind === 'send') await sendCommands(submission, effect.lines, effect.open);
  else if (effect.kind === 'message') await sendDirectMessage(submission, effect.to, effect.text);
  else if (effect.kind === 'add') void invite(submission, effect.names);
  else if (effect.kind === 'search') search(effect.words);
  else if (effect.kind === 'unmute') await unmute(submission);
  else if (effect.kind === 'leave') void confirmLeaving(submission);
}

/**
 * Sends protocol lines. On success, it goes to the conversation `open`, if given. `''` is the list of
 * conversations.
 */
async function sendCommands(
  submission: Submission,
  lines: readonly RequestLine[],
  open?: string,
): Promise<void> {
  const { session, setFeedback } = submission;
  setFeedback({ text: say('oneMoment') });

  const outcomes = await Promise.all(lines.map((line) => session.command(line)));
  const refusals = new Set(outcomes.flatMap((outcome) => (outcome.kind === 'refused' ? outcome.why : [])));
  if (refusals.size > 0) return fail(submission, [...refusals].join(' '));

  // Loading the lists also loads the account's own details, such as do-not-disturb.
  if (lines[0]?.startsWith('profile|') === true) void session.lists.load();

  // Many commands change nothing in sight, above all on a phone, so the status line confirms them.
  if (open === undefined)
    return setFeedback({ text: `${submission.text.split(/\s/)[0]} – ${say('done')}`, isBrief: true });
  setFeedback(null);
  announce(say('done'));

  // A room that is newer than the page's list would open without a composer.
  if (open !== '' && !session.state.value.rooms.has(keyOf(open))) await session.lists.load();
  goTo(submission, open);
}

/** Sets a muted conversation to its default level. The status line names the level, and offers the other. */
async function unmute(submission: Submission): Promise<void> {
  const { conversation, session, setFeedback } = submission;
  const [usual, unusual] = unmutedLevels(session.state.value, conversation);
  const isUnusual = session.state.value.conversations.get(keyOf(conversation))?.notify === unusual;
  const [level, other] = isUnusual ? [unusual, usual] : [usual, unusual];

  setFeedback({ text: say('oneMoment') });
  const outcome = await session.command(requestLine('notify', conversation, level));
  if (outcome.kind === 'refused') return fail(submission, outcome.why);

  const chooseOther = (): void => void sendCommands(submission, [requestLine('notify', conversation, other)]);
  setFeedback({
    text: `${say('notifyMeOf')} – ${say(LEVEL_LABELS[level])}`,
    button: { label: say(LEVEL_LABELS[other]), onClick: chooseOther },
  });
}

/** Adds people at once. For a user group or a guest, it first shows a notice with a button to confirm. */
async function invite(submission: Submission, typedNames: readonly string[]): Promise<void> {
  const { conversation, session, setFeedback } = submission;
  setFeedback({ text: say('oneMoment') });

  const hasUserGroup = typedNames.some((name) => userGroupNamed(session.state.value.userGroups, name));
  const present = hasUserGroup ? (await session.members(conversation)).map(({ name }) => name) : [];
  const expanded = expandUserGroups(session.state.value, typedNames, present);
  const names = expanded?.names ?? typedNames;
  const report = [expanded?.report, guestWarning(session.state.value, conversation, names)]
    .filter(Boolean)
    .join(' ');
  if (report === '') return addPeople(submission, names);

  const button = { label: say('add'), onClick: () => void addPeople(submission, names) };
  setFeedback({ text: report, ...(names.length > 0 && { button }) });
}

/** Adds people to the room, and says what became of each. */
async function addPeople(submission: Submission, names: readonly string[]): Promise<void> {
  const { conversation, session, setFeedback } = submission;
  setFeedback({ text: say('oneMoment') });

  const outcomes = await Promise.all(names.map((name) => addOrInvite(session, conversation, name)));
  const text = outcomes.map(sentenceOf).filter(Boolean).join(' ') || say('done');
  if (outcomes.some(({ kind }) => kind === 'refused')) fail(submission, text);
  else setFeedback({ text });
}

/** Opens the conversation that the user has typed, and sends `words` to it unless they are empty. */
async function sendDirectMessage(submission: Submission, typed: string, words: string): Promise<void> {
  const { session, isPerson, onPostTo } = submission;
  // `typed` may be a room's previous name or its display name. Any other name is used as it is.
  await session.lists.findRenamedRooms([typed]);
  const { rooms, conversations } = session.state.value;
  const [to = typed] = resolverFor(rooms)(typed);

  const isKnown = rooms.has(keyOf(to)) || conversations.has(keyOf(to)) || isPerson(to);
  if (!isKnown && !(await session.exists(to)))
    return fail(
      submission,
      unknownNameText(session.state.value, to, say('noSuchConversation', { name: to })),
    );

  if (words !== '') onPostTo(to, words);
  goTo(submission, to);
}

/** Opens a conversation with the text that was typed for it, unless the user has stopped waiting. */
function goTo(submission: Submission, conversation: string): void {
  const { field, isMounted, isAwaited, onMoveDraft, setFeedback } = submission;
  const isList = conversation === '';
  if (!isMounted() || !(isList || isAwaited())) return;

  setFeedback(null);
  if (isTypingOutside(field.current)) return;
  if (!isList) onMoveDraft(conversation);
  openConversation(conversation);
}

/** Explains what leaving means, and offers the button that does it. */
async function confirmLeaving(submission: Submission): Promise<void> {
  const { conversation, session, setFeedback } = submission;
  const room = session.state.value.rooms.get(keyOf(conversation));

  // A room's `talk` is null for a named room, and set for a group conversation.
  setFeedback({ text: say('oneMoment') });
  const webhooks = room?.talk === null ? (await loadWebhookBots(room, session)).size : 0;

  setFeedback({
    text: leaveWarning(room, session.state.value, webhooks),
    button: {
      label: say('leave'),
      onClick: () => void sendCommands(submission, [requestLine('leave', conversation)], ''),
    },
  });
}

/** Puts the command back into the field, and shows why it failed. */
function fail({ text, isMounted, onRestore, setFeedback }: Submission, reason: string): void {
  // Held keys would continue the restored command, and run it: `/msg an` and `n is ill` would write to Ann.
  if (isMounted()) cutWaitShort();
  onRestore(text);
  setFeedback({ text: reason });
}

/** Only an error has a `name`, which is that of its command. */
const isCommandError = (command: object): command is CommandError => 'name' in command;

function commandErrorText(error: CommandError): string {
  const command = `/${error.name}`;
  if (error.kind === 'usage') return `${command} ${say(error.help)}`;
  return say(error.kind === 'unknown' ? 'unknownCommand' : 'commandNeedsRoom', { command });
}

/**
 * Runs a search through the sidebar's search field. On a phone, it first closes the conversation, which
 * covers that field.
 */
function search(words: string): void {
  const field = document.querySelector<HTMLInputElement>('.search input');
  if (field === null) return;
  if (field.offsetParent === null) location.hash = '';
  field.value = words;
  field.dispatchEvent(new InputEvent('input', { bubbles: true }));
  field.focus();
}

/*
 * Runs what the user submits in the composer: a plain message, or a slash command such as `/invite ann`.
 * `readSlashCommand` parses a command into an `Effect`, which this file carries out.
 */

import type { JSX } from 'preact';
import { useContext, useState } from 'preact/hooks';
import { language, say } from '../i18n/say.ts';
import { keyOf, conversationAddress } from '../model/conversation.ts';
import { personWordsIn, readSlashCommand, type Effect, type CommandError } from '../model/slash-commands.ts';
import { resolverFor } from '../model/names.ts';
import { leaveWarning } from '../rooms/conversation-dialogs.tsx';
import type { ChatSession } from '../session/chat-session.ts';
import { NamesContext } from '../ui/names-context.ts';

const OR_LIST = new Intl.ListFormat(language, { type: 'disjunction' });

interface SlashCommandsProps {
  readonly text: string;
  /** Whether the user is editing a message. The text is then never treated as a command. */
  readonly isEdit: boolean;
  readonly conversation: string;
  readonly session: ChatSession;
  /** Sends a message, and clears the field. */
  readonly onPost: (text: string) => void;
  /** Sends a message to another conversation. */
  readonly onPostTo: (conversation: string, text: string) => void;
  /** Replaces the text in the field. */
  readonly onType: (text: string) => void;
  /** Puts a text back into the draft, above anything typed since. */
  readonly onRestore: (text: string) => void;
}

/** The status line above the composer, with an optional button. */
interface Feedback {
  readonly text: string;
  readonly button?: readonly [label: string, onUse: () => void];
  /**
   * If set, the feedback is shown only while the field contains exactly this text. With `''`, it disappears
   * when the user types.
   */
  readonly forText?: string;
}

/**
 * Submits the composer's text as a message or a slash command, and shows the outcome. The text of a failed
 * command is put back into the field.
 */
export function useSlashCommands(props: SlashCommandsProps): {
  readonly submit: () => void;
  readonly statusLine: JSX.Element | null;
} {
  const { text, isEdit, conversation, session, onPost, onPostTo, onType, onRestore } = props;
  const { isPerson } = useContext(NamesContext);
  const [feedback, setFeedback] = useState<Feedback | null>(null);

  const post = (typed: string): void => {
    setFeedback(null);
    onPost(typed);
  };
  const fail = (reason: string): void => {
    onRestore(text);
    setFeedback({ text: reason });
  };
  /**
   * Sends protocol lines. On success, it goes to the conversation `open`, if given. `''` is the list of
   * conversations.
   */
  const sendCommands = async (lines: readonly string[], open?: string): Promise<void> => {
    setFeedback({ text: say('oneMoment') });
    const outcomes = await Promise.all(lines.map((line) => session.command(line)));
    const refusals = new Set(outcomes.flatMap((outcome) => (outcome.kind === 'refused' ? outcome.why : [])));
    if (refusals.size > 0) return fail([...refusals].join(' '));
    if (lines[0]?.startsWith('profile|') === true) void session.lists.load();
    setFeedback({ text: say('done'), forText: '' });
    if (open !== undefined) location.hash = conversationAddress(open);
  };
  const sendDirectMessage = async (typed: string, words: string): Promise<void> => {
    await session.lists.findRenamedRooms([typed]);
    const { rooms, conversations } = session.state.value;
    const [to = typed] = resolverFor(rooms)(typed);
    const isKnown = rooms.has(keyOf(to)) || conversations.has(keyOf(to)) || isPerson(to);
    if (!isKnown && !(await session.exists(to))) return fail(say('noSuchConversation', { name: to }));
    if (words !== '') onPostTo(to, words);
    location.hash = conversationAddress(to);
  };
  const run = (effect: Effect): void => {
    if (effect.kind === 'help') onType('/');
    else if (effect.kind === 'send') void sendCommands(effect.lines, effect.open);
    else if (effect.kind === 'message') void sendDirectMessage(effect.to, effect.text);
    else if (effect.kind === 'search') search(effect.words);
    else if (effect.kind === 'leave') {
      /** Its `talk` is null for a named room, and set for a group conversation. */
      const room = session.state.value.rooms.get(keyOf(conversation));
      setFeedback({
        text: room?.talk === null ? leaveWarning(room, session.state.value.rooms) : say('leavingGroup'),
        button: [say('leave'), () => void sendCommands([`leave|${conversation}`], '')],
      });
    }
  };
  /** Runs the submitted command, after the field has been cleared. */
  const runCommand = async (): Promise<void> => {
    // Looks up the people that the command names, because the page may not have their profiles. Without a
    // working connection, it uses those that it has.
    const words = session.state.value.connection.kind === 'connected' ? personWordsIn(text) : [];
    if (words.length > 0) await Promise.all(words.map((word) => session.findPeople(word)));
    const command = readSlashCommand(text, conversation, session.state.value);
    if (command === null) return;
    if (command.kind === 'ambiguous')
      return fail(say('ambiguousName', { name: command.typed, names: OR_LIST.format(command.candidates) }));
    // Only a `CommandError` has a `name`.
    if ('name' in command) fail(commandErrorText(command));
    else run(command);
  };
  /** Shows a command's error at once, unless the command names people, whose lookup may resolve it. */
  const submit = (): void => {
    const command = isEdit ? null : readSlashCommand(text, conversation, session.state.value);
    if (command === null) post(text);
    else if (command.kind === 'post') post(command.text);
    else if ('name' in command && personWordsIn(text).length === 0)
      setFeedback({
        text: commandErrorText(command),
        button: [say('sendAsMessage'), () => post(text)],
        forText: text,
      });
    else {
      setFeedback(null);
      onType('');
      void runCommand();
    }
  };

  if (feedback === null || (feedback.forText ?? text) !== text) return { submit, statusLine: null };
  const statusLine = (
    <div class="editing" role="status">
      <span>{feedback.text}</span>
      {feedback.button !== undefined && (
        <button type="button" onClick={feedback.button[1]}>
          {feedback.button[0]}
        </button>
      )}
      <button type="button" data-closes onClick={() => setFeedback(null)}>
        {say('close')}
      </button>
    </div>
  );
  return { submit, statusLine };
}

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

/* The "New message" dialog, which chooses the recipients and opens the conversation with them. */

import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { Button } from '../../shared/controls.tsx';
import { openAddress } from '../composer/first-message.tsx';
import { say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { conversationAddress, keyOf, newGroupAddress } from '../model/conversation.ts';
import { resolverFor, shownName } from '../model/names.ts';
import { expandUserGroups } from '../model/user-groups.ts';
import { PersonField, resolvePerson } from '../rooms/person-field.tsx';
import type { ChatSession } from '../session/chat-session.ts';
import { Avatar, Dialog, Problem } from '../ui/elements.tsx';
import { PersonMark } from '../ui/person-mark.tsx';
import { holdKeys } from '../ui/type-ahead.ts';

interface NewMessageDialogProps {
  readonly state: ChatState;
  readonly session: ChatSession;
  /** The recipients that are preselected. */
  readonly members?: readonly string[];
  readonly onClose: () => void;
}

/**
 * Chooses the recipients of a new message. Several of them form a group conversation. Enter adds the typed
 * name, or opens the conversation if the field is empty.
 */
export function NewMessageDialog(props: NewMessageDialogProps): JSX.Element {
  const { state, session, members = [], onClose } = props;
  const me = state.account?.name ?? '';
  const form = useRef<HTMLFormElement>(null);
  const [problem, setProblem] = useState('');
  const { typed, setTyped, chosen, add, expand, addTyped, remove } = useRecipients(props, setProblem);
  const isFieldEmpty = typed.trim() === '';
  const hasRecipients = chosen.length > 0 || !isFieldEmpty;

  const open = (recipients: readonly string[] | null): void => {
    // One other person is a direct conversation. If the user is the only recipient, their notes open.
    const others = recipients?.filter((name) => keyOf(name) !== keyOf(me)) ?? [];
    const first = others[0] ?? recipients?.[0];
    const isClosed = form.current === null;
    if (first === undefined || isClosed) return;

    // The page behind an open dialog cannot take the focus.
    form.current?.closest('dialog')?.close();
    onClose();
    openAddress(others.length > 1 ? newGroupAddress(others) : conversationAddress(first));
  };

  const submit = (event: Event): void => {
    event.preventDefault();
    holdKeys(addTyped().then(open));
  };

  return (
    <Dialog title={say('newMessage')} onClose={onClose}>
      <form ref={form} class="stack" onSubmit={submit}>
        {members.length > 0 && <p class="soft">{say('addingStartsNewConversation')}</p>}
        <div class="field-form">
          <PersonField
            label={say('recipients')}
            typed={typed}
            onType={(next) => {
              setTyped(next);
              setProblem('');
            }}
            session={session}
            exclude={[me, ...chosen]}
            takesUserGroups
            onChoose={({ name }) => add(expand([name]) ?? [name])}
            onEnter={isFieldEmpty ? undefined : () => holdKeys(addTyped())}
          />
          {/* In a footer, late suggestions would move this button away from the pointer. */}
          <Button variant="primary" type="submit" disabled={!hasRecipients}>
            {say('startWriting')}
          </Button>
        </div>
        {chosen.length > 0 && <RecipientList names={chosen} people={state.people} onRemove={remove} />}
        <Problem text={problem} />
      </form>
    </Dialog>
  );
}

interface Recipients {
  /** The text of the field. */
  readonly typed: string;
  readonly setTyped: (typed: string) => void;
  readonly chosen: readonly string[];
  /** Adds people, and replaces the typed text with `remaining`. Returns all chosen people. */
  readonly add: (names: readonly string[], remaining?: string) => readonly string[];
  /** Replaces the user groups among these names with their members. Null if there is none. */
  readonly expand: (names: readonly string[]) => readonly string[] | null;
  /**
   * Looks up the typed names, and adds them. Resolves with all chosen people, or with null if the user must
   * look again: at the members of a user group, or at a name that is not one person's and stays in the field.
   */
  readonly addTyped: () => Promise<readonly string[] | null>;
  readonly remove: (name: string) => void;
}

function useRecipients(
  { state, session, members = [] }: NewMessageDialogProps,
  setProblem: (why: string) => void,
): Recipients {
  const [typed, setTyped] = useState('');
  const [chosen, setChosen] = useState(members);

  const add: Recipients['add'] = (names, remaining = '') => {
    // The map keeps each person once.
    const withNames = (current: readonly string[]): readonly string[] => [
      ...new Map([...current, ...names].map((name) => [keyOf(name), name])).values(),
    ];

    // Both use an updater, because during a lookup the user may have picked another person from the list, or
    // have started typing the next name.
    setChosen(withNames);
    setTyped((current) => (current.startsWith(typed) ? remaining + current.slice(typed.length) : current));
    return withNames(chosen);
  };

  const expand: Recipients['expand'] = (names) => {
    const expanded = expandUserGroups(state, names, [state.account?.name ?? '', ...chosen]);
    // Otherwise the list of recipients shows the outcome.
    if (expanded?.names.length === 0) setProblem(expanded.report);
    return expanded?.names ?? null;
  };

  const addTyped: Recipients['addTyped'] = async () => {
    // Commas separate names, unless the whole text is a name such as `Lee, Kim`.
    const isOneName = resolverFor(state.people)(typed).length > 0;
    const parts = isOneName ? [typed] : typed.split(',').map((it) => it.trim());
    const typedNames = parts.filter((part) => part !== '');
    if (typedNames.length === 0) return chosen;

    setProblem('');
    const expanded = expand(typedNames);
    const wanted = expanded ?? typedNames;

    // Each result has either the account's `name`, or the kind `unclear` and the reason in `why`.
    const people = await Promise.all(wanted.map((part) => resolvePerson(session, part, 'active')));
    const found = people.flatMap((it) => ('name' in it ? it.name : []));
    const unclear = wanted.filter((_, at) => people[at]?.kind === 'unclear');
    if (unclear.length > 0) setProblem(people.flatMap((it) => ('why' in it ? it.why : [])).join(' '));

    const all = add(found, unclear.join(', '));
    return unclear.length > 0 || expanded !== null ? null : all;
  };

  const remove = (name: string): void => setChosen(chosen.filter((one) => one !== name));
  return { typed, setTyped, chosen, add, expand, addTyped, remove };
}

interface RecipientListProps {
  readonly names: readonly string[];
  readonly people: ChatState['people'];
  readonly onRemove: (name: string) => void;
}

const RecipientList = ({ names, people, onRemove }: RecipientListProps): JSX.Element => (
  <ul class="members">
    {names.map((name) => (
      <li key={name}>
        <Avatar name={name} shown={shownName(people, name)} />
        <span class="grows">
          <bdi>{shownName(people, name)}</bdi>
          <PersonMark people={people} name={name} />
        </span>
        <span class="actions">
          <button type="button" onClick={() => onRemove(name)}>
            {say('remove')}
            <span class="for-readers"> {shownName(people, name)}</span>
          </button>
        </span>
      </li>
    ))}
  </ul>
);

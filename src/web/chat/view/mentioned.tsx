import type { JSX } from 'preact';
import { useContext, useEffect, useState } from 'preact/hooks';
import { mentions, namesIn, splitSaid } from '../../../chat/text/links.ts';
import { keyOf } from '../model/talk.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { NamesContext } from './text.tsx';
import { say } from '../words/all.ts';
import { listed } from '../words/say.ts';

const FOR_ALL = /(?<![\w.-])@(here|channel|everyone)(?![\w.-]*\w)/gi;

/** Replaces `@here`, `@channel` and `@everyone`, which nodes do not know, by `@all`. Code, addresses and the names of accounts stay. */
export const withAll = (text: string, isPerson: (name: string) => boolean): string =>
  (text.includes('@') ? splitSaid(text) : [text])
    .map((part, at) =>
      at % 2 === 1
        ? part
        : part.replaceAll(FOR_ALL, (typed, name: string) => (isPerson(name) ? typed : '@all')),
    )
    .join('');

/** Each name costs a question to the cluster. */
const MAX_NAMES = 10;

interface MentionedOutsidersProps {
  readonly room: string;
  /** The message that the user has just sent. */
  readonly sent: { readonly text: string };
  readonly session: ChatSession;
}

/** Offers to invite people whom a message mentions and who are not in the room. */
export function MentionedOutsiders({ room, sent, session }: MentionedOutsidersProps): JSX.Element | null {
  const { shown } = useContext(NamesContext);
  const [names, setNames] = useState<readonly string[]>([]);
  const [problem, setProblem] = useState('');
  useEffect(() => {
    let isWanted = true;
    void outsidersIn(sent.text, room, session).then((found) => {
      if (!isWanted || found.length === 0) return;
      setNames(found);
      setProblem('');
    });
    return () => {
      isWanted = false;
    };
  }, [room, sent, session]);
  const invite = async (): Promise<void> => {
    const outcomes = await Promise.all(names.map((name) => session.command(`invite|${room}|${name}`)));
    setProblem(outcomes.flatMap((outcome) => (outcome.kind === 'refused' ? outcome.why : [])).join(' '));
    setNames(names.filter((_, at) => outcomes[at]?.kind === 'refused'));
  };
  if (names.length === 0) return null;
  return (
    <div class="editing" role="status">
      <span>{problem || say('notInThisRoom', { n: names.length, names: listed(names.map(shown)) })}</span>
      <button type="button" onClick={() => void invite()}>
        {say('invite')}
      </button>
      <button type="button" onClick={() => setNames([])}>
        {say('close')}
      </button>
    </div>
  );
}

async function outsidersIn(text: string, room: string, session: ChatSession): Promise<readonly string[]> {
  const named = [...new Set(namesIn(text))].slice(0, MAX_NAMES);
  const called = named.filter((name) => name !== 'all' && mentions(text, name, { all: false }));
  if (called.length === 0) return [];
  const members = new Set((await session.members(room)).map(({ name }) => keyOf(name)));
  // The user is a member, so an empty list means that there was no answer.
  if (members.size === 0) return [];
  const others = called.filter((name) => !members.has(name));
  await session.people.need(others);
  return others.filter((name) => session.state.value.people.has(name));
}

import { Fragment, type JSX } from 'preact';
import { useEffect, useMemo } from 'preact/hooks';
import { mentions } from '../../../chat/text/links.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { Button } from '../../shared/controls.tsx';
import { isNewTo, newActivity, type Activity } from '../model/activity.ts';
import type { ChatState } from '../model/chat-state.ts';
import { shownName, talkName } from '../model/names.ts';
import { ACTIVITY_ADDRESS, keyOf, lineAddress } from '../model/talk.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { Avatar, Icon } from '../view/elements.tsx';
import { clock, dayName, isSameDay, spokenText } from '../view/text.tsx';
import { say, sayWith } from '../words/all.ts';

interface ActivityEntryProps {
  readonly state: ChatState;
  readonly isOpen: boolean;
}

/** The way to the list, with the number of what is new there. */
export function ActivityEntry({ state, isOpen }: ActivityEntryProps): JSX.Element | null {
  const { activity } = state;
  if (activity === null) return null;
  const { length } = newActivity(state);
  const mayBeMore = activity.downTo > 0 && length === activity.lines.length;
  return (
    <a
      class={`entry room ${length > 0 ? 'unread' : ''}`}
      href={`./${ACTIVITY_ADDRESS}`}
      aria-current={isOpen ? 'page' : undefined}
    >
      <span class="sign">
        <Icon name="bell" />
      </span>
      <span class="name">{say('activity')}</span>
      {length > 0 && (
        <span class="count calls">
          {length}
          {mayBeMore && '+'}
          <span class="for-readers"> {say('unreadCounted')}</span>
        </span>
      )}
    </a>
  );
}

const NOTHING: Pick<Activity, 'lines' | 'downTo'> = { lines: [], downTo: 0 };

interface ActivityViewProps {
  readonly state: ChatState;
  readonly session: ChatSession;
}

/** What concerns the user in all rooms, by day. */
export function ActivityView({ state, session }: ActivityViewProps): JSX.Element {
  const { activity } = state;
  const { lines: found, downTo } = activity ?? NOTHING;
  // What was imported room by room has its place by its time.
  const lines = useMemo(() => found.toSorted((a, b) => Date.parse(b.time) - Date.parse(a.time)), [found]);
  useEffect(() => {
    void session.people.need(lines.map(({ from }) => from));
    // What the replies answer.
    for (const { about, conversation } of lines)
      void session.annotations.learn({ kind: 'text', about, conversation });
  }, [session, lines, state.features]);
  return (
    <section class="talk" aria-label={say('activity')}>
      <header>
        <a class="back" href="#" aria-label={say('allTalks')}>
          <Icon name="back" />
        </a>
        <div class="who">
          <h2>{say('activity')}</h2>
          <p class="soft">{say('activityAbout')}</p>
        </div>
        {newActivity(state).length > 0 && (
          <button class="as-link" type="button" onClick={() => session.activity.finish()}>
            {say('activityReadAll')}
          </button>
        )}
      </header>
      <div class="activity">
        {activity === null && <p class="soft hint">{say('loading')}</p>}
        {activity?.lines.length === 0 && <p class="soft hint">{say('activityEmpty')}</p>}
        <ol>
          {lines.map((line, at) => (
            <Fragment key={line.id}>
              {!isSameDay(lines[at - 1]?.time ?? '', line.time) && <li class="date">{dayName(line.time)}</li>}
              <li>
                <ActivityRow line={line} state={state} onOpen={() => session.activity.open(line.id)} />
              </li>
            </Fragment>
          ))}
        </ol>
        {downTo > 0 && (
          <Button onClick={() => void session.activity.loadOlder()}>{say('activityOlder')}</Button>
        )}
      </div>
    </section>
  );
}

const whatIsIn = (text: string, me: string) => {
  if (mentions(text, me, { all: false })) return 'mentionedYou';
  return mentions(text, me) ? 'mentionedAll' : 'repliedIn';
};

interface ActivityRowProps {
  readonly line: ConversationLine;
  readonly state: ChatState;
  readonly onOpen: () => void;
}

/** Who wrote something, where, when, and what it answers. Leads to the message in its place. */
function ActivityRow({ line, state, onOpen }: ActivityRowProps): JSX.Element {
  const { id, conversation, from, time, text, about } = line;
  const { people, account, activity, quoted } = state;
  const me = account?.name ?? '';
  const shown = (name: string): string => shownName(people, name);
  const isNew = activity !== null && isNewTo(activity.done, line);
  const answered = quoted.get(about);
  return (
    <a class={`entry ${isNew ? 'unread' : ''}`} href={`./${lineAddress(conversation, id)}`} onClick={onOpen}>
      <Avatar name={from} shown={shown(from)} />
      <span class="about">
        <span class="soft">
          {sayWith(whatIsIn(text, me), {
            name: <span class="name">{shown(from)}</span>,
            room: talkName(state, conversation),
          })}
        </span>
        {about > 0 && (
          <span class="quote" dir="auto">
            {answered &&
              say(keyOf(answered.from) === keyOf(me) ? 'youSaid' : 'someoneSaid', {
                name: shown(answered.from),
                text: spokenText(answered.text, shown),
              })}
          </span>
        )}
        <span class="preview" dir="auto">
          {spokenText(text, shown)}
        </span>
      </span>
      <time dateTime={time}>{clock(time)}</time>
      {isNew && <span class="for-readers"> {say('unreadCounted')}</span>}
    </a>
  );
}

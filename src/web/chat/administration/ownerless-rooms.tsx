/* The rooms without an active owner. A line is `#room|members=3;owner=ann;display=…`. */

import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { requestLine } from '../../../client/request-lines.ts';
import { fieldReader } from '../../../client/rooms.ts';
import { say } from '../i18n/say.ts';
import { roomTitle, shownName } from '../model/names.ts';
import { colleaguesFirst } from '../model/people-order.ts';
import { markedName } from '../model/roles.ts';
import { FormActions } from '../ui/dialog-parts.tsx';
import {
  FollowUp,
  List,
  NotLoaded,
  Summary,
  useAction,
  useList,
  type Entry,
  type TabProps,
} from './parts.tsx';

/** Limits the lookups of display names, because each takes one request. */
const MAX_PROFILES = 100;

interface OwnerlessRoom {
  readonly name: string;
  readonly title: string;
  readonly members: number;
  /** Empty if the room has no owner, or their account was deleted. */
  readonly owner: string;
}

function readRoom(line: string): OwnerlessRoom {
  const [name = '', fields = ''] = line.split('|');
  const field = fieldReader(fields);
  const title = roomTitle({ name, displayName: decodeURIComponent(field('display')) });
  return { name, title, members: Number(field('members')), owner: field('owner') };
}

/** The tab of the rooms without an owner. */
export function OwnerlessRooms(tab: TabProps): JSX.Element {
  const list = useList(tab.session, requestLine('administration', 'rooms'));
  const entryOf = (line: string): Entry => {
    const room = readRoom(line);
    return { text: `${room.name} ${room.title}`, row: <RoomRow key={room.name} room={room} {...tab} /> };
  };
  return (
    <>
      <p class="soft">{say('ownerlessHelp')}</p>
      <List list={list} entryOf={entryOf} empty={say('noOwnerlessRooms')} />
    </>
  );
}

/** The rooms of a person who was just deactivated. */
export function RoomsOwnedBy({ name, ...tab }: TabProps & { readonly name: string }): JSX.Element | null {
  const rooms = (useList(tab.session, requestLine('administration', 'rooms')).lines ?? [])
    .map(readRoom)
    .filter((it) => it.owner === name);
  const rows = rooms.map((room) => <RoomRow key={room.name} room={room} {...tab} />);
  return rows.length === 0 ? null : (
    <FollowUp text={say('roomsNeedOwner', { n: rows.length })} rows={rows} isNew />
  );
}

/** A room, with the button that opens the form for its new owner. */
function RoomRow({ room, ...tab }: TabProps & { readonly room: OwnerlessRoom }): JSX.Element {
  const { name, title, members, owner } = room;
  const { people } = tab.state;
  const [isChoosing, setIsChoosing] = useState(false);
  const { run, isDone, outcome } = useAction(tab);
  const choose = (member: string): void =>
    run(requestLine('admin', 'owner', name, member), () =>
      say('ownsRoom', { name: shownName(people, member) }),
    );

  const formerOwner = owner !== '' && say('formerOwner', { name: shownName(people, owner) });
  return (
    <li>
      <Summary title={title} details={[say('members', { n: members }), formerOwner]} />
      {!isDone && (
        <span class="actions">
          <button type="button" aria-expanded={isChoosing} onClick={() => setIsChoosing(!isChoosing)}>
            {say('chooseOwner')}
            <span class="for-readers"> {title}</span>
          </button>
        </span>
      )}
      {isChoosing && !isDone && <OwnerForm room={room} onChoose={choose} {...tab} />}
      {outcome}
    </li>
  );
}

/** Chooses the new owner among the room's members. Each line of that list is an account name. */
function OwnerForm(
  props: TabProps & { readonly room: OwnerlessRoom; readonly onChoose: (member: string) => void },
): JSX.Element {
  const { state, session, room, onChoose } = props;
  const { lines, problem } = useList(session, requestLine('administration', 'members', room.name));
  const [chosen, setChosen] = useState('');
  useEffect(() => void session.people.ensure(lines?.slice(0, MAX_PROFILES) ?? []), [session, lines]);

  if (lines === null) return <NotLoaded problem={problem} />;
  if (lines.length === 0) return <p role="status">{say('noOwnerCandidates')}</p>;

  const submit = (event: Event): void => {
    event.preventDefault();
    onChoose(chosen);
  };

  return (
    <form class="stack" onSubmit={submit}>
      <label class="field">
        {say('newOwnerOf', { room: room.title })}
        <select required value={chosen} onChange={({ currentTarget }) => setChosen(currentTarget.value)}>
          <option value="">{say('chooseMember')}</option>
          {colleaguesFirst(state.people, lines).map((member) => (
            <option key={member} value={member}>
              {markedName(state.people, member)}
            </option>
          ))}
        </select>
      </label>
      <FormActions label={say('makeOwner')} />
    </form>
  );
}

import { describe, expect, it } from 'vitest';
import { readRoom } from '../../../../src/client/rooms.ts';
import { invitationKeyOf } from '../../../../src/transport/pipe/secret-hashes.ts';
import { NEXT } from '../../../support/next-rules.ts';
import type { Caller } from '../access/guarded-chat.ts';
import { CODE, ChatWithGuests, namesOf, pushedDuring, rowsOf } from './chat-with-guests.ts';

const roomFor = (caller: Caller, name: string) => readRoom(rowsOf(caller, `rooms|${name}`)[0]!);
const linkTo = (guestRoom: string, uses = 1) =>
  ({ kind: 'invite', key: `key of ${guestRoom} ${uses}`, uses, forMs: 1e9, note: '', guestRoom }) as const;

describe.each([12, NEXT])('admitting a guest under version %i', (version) => {
  it('names the present and invited guests, and counts the open links', () => {
    const chat = new ChatWithGuests(version);
    const { ann } = chat;
    chat.inviteGuest('hal', '#rival');
    ann.must('invite|#acme|rita');
    chat.operate(linkTo('#acme', 2));

    const others = '[they will meet gus, rita (invited) and up to 2 guests who sign up by link]';
    expect(ann.must('invite|#acme|hal').reply).toContain(others);
    expect(ann.must(`admin|invite-guest|${CODE}|#acme`).reply).toContain(
      others.replace(' and', ', hal (invited) and'),
    );

    // A link that has expired no longer counts.
    chat.operate({ ...linkTo('#acme', 5), forMs: 1_000 });
    expect(roomFor(ann, '#acme').guestSignUps).toBe(8);
    chat.wait(2_000);
    expect(roomFor(ann.must('3|#acme|later'), '#acme').guestSignUps).toBe(3);
  });

  it('tells members of expected guests at once, moderators their names, and guests neither', () => {
    const chat = new ChatWithGuests(version);
    const { ann, ben, gus } = chat;
    expect(pushedDuring(ben, () => ann.must('invite|#acme|rita'))).toContain('!changed|');
    expect(pushedDuring(ben, () => chat.operate(linkTo('#acme', 3)))).toContain('!changed|');

    const counts = { guests: 1, invitedGuests: 1, guestSignUps: 3 };
    expect(roomFor(ann, '#acme')).toMatchObject({ ...counts, guestNames: ['gus', 'rita'] });
    expect(rowsOf(ben, 'rooms|#acme')[0]).toMatch(/;guests=1;invited-guests=1;guest-sign-ups=3\|$/);
    expect(rowsOf(gus, 'rooms|#acme')[0]).toMatch(/;guests=1\|$/);
  });

  it('expects an absent guest of a group conversation only while they would read its history', () => {
    const { ben, gus } = new ChatWithGuests(version);
    const [group] = /#[\w-]+~\d+/.exec(ben.must('talk|ann,gus').reply)!;
    gus.must(`leave|${group}`);
    expect(roomFor(ben, group).invitedGuests).toBe(version === 12 ? 1 : undefined);
  });
});

describe('a device is prompted to reload its rooms', () => {
  it('when deleting a former guest revokes the link that they used', () => {
    const chat = new ChatWithGuests(NEXT);
    chat.operate({ ...linkTo('#acme', 3), key: invitationKeyOf(CODE) });
    chat.device().must(`register|${CODE}|hal|secret`, 'leave|#acme');

    expect(pushedDuring(chat.ben, () => chat.operate({ kind: 'delete', name: 'hal' }))).toContain(
      '!changed|',
    );
    expect(roomFor(chat.ann, '#acme').guestSignUps).toBeUndefined();
  });

  it('when a room ceases to be a welcome room, and when it becomes one', () => {
    const chat = new ChatWithGuests(NEXT);
    for (const rooms of ['', '#general'])
      expect(
        pushedDuring(chat.ann, () => chat.operate({ kind: 'welcome', rooms })),
        rooms,
      ).toContain('!changed|');
  });
});

describe('a guest who returned to a group conversation under version 12', () => {
  it('no longer reads the lines of their absence after the switch, unlike a guest who never left', () => {
    const chat = new ChatWithGuests(NEXT, 12);
    const { ann, ben, gus, rita } = chat;
    ann.must('add|#acme|rita');
    const [group] = /#[\w-]+~\d+/.exec(ben.must('talk|gus,rita').reply)!;
    gus.must(`leave|${group}`);
    ben.must(`3|${group}|our floor price`, 'talk|gus,rita');
    const readers = () => [gus, rita].map((it) => it.must(`history|${group}`).reply.includes('floor price'));

    expect(readers()).toEqual([true, true]);
    chat.machine.behaviourChanged(NEXT);
    expect(readers()).toEqual([false, true]);
  });
});

describe('a welcome room', () => {
  it('takes no guest by addition, invitation or link', () => {
    const chat = new ChatWithGuests(NEXT);
    chat.ann.must('create|#help|all');
    chat.operate({ kind: 'welcome', rooms: '#general #HELP' });

    for (const room of ['#general', '#help']) {
      for (const line of [`add|${room}|gus`, `invite|${room}|gus`, `admin|invite-guest|${CODE}|${room}`])
        expect(chat.ann.ask(line), line).toBe('welcome-room');
      expect(chat.tryOperate(linkTo(room))).toBe('welcome-room');
      expect(roomFor(chat.ann, room).isWelcome).toBe(true);
    }
  });

  it('cannot lend its name to a room with guests', () => {
    const chat = new ChatWithGuests(NEXT);
    chat.ann.must('room|#general|name|#old', 'room|#old|name|#older');

    for (const line of ['room|#acme|name|#General', 'room|#acme|display|general'])
      expect(chat.ann.ask(line), line).toBe('room-has-guests');
    expect(chat.ann.ask('room|#older|name|#general')).toBe('ok');
  });

  it('takes no guest who was invited under version 12', () => {
    const chat = new ChatWithGuests(NEXT, 12);
    chat.ann.must('invite|#acme|rita', `admin|invite-guest|${CODE}|#acme`);
    chat.ann.must('room|#general|name|#old', 'room|#old|name|#older', 'room|#acme|name|#general');
    chat.machine.behaviourChanged(NEXT);

    expect(chat.rita.ask('join|#general')).toBe('welcome-room');
    expect(chat.device().ask(`register|${CODE}|hal|secret`)).toBe('no-invitation');

    // New members skip a private room, so `doctor` names its guests only once it is open.
    expect(chat.machine.people().guests.welcomeRooms).toEqual([]);
    chat.ann.must('room|#general|entry|open');
    expect(chat.machine.people().guests.welcomeRooms).toMatchObject([
      { name: '#general', guestNames: ['gus', 'rita'] },
    ]);
  });

  it('cannot be a room that has or expects guests', () => {
    const chat = new ChatWithGuests(NEXT);
    chat.ann.must('create|#invited', 'invite|#invited|gus', 'create|#linked');
    chat.operate(linkTo('#linked'));

    for (const room of ['#acme', '#invited', '#linked'])
      expect(chat.tryOperate({ kind: 'welcome', rooms: `#general ${room}` }), room).toBe('room-has-guests');
  });

  it('loses a member who is made a guest, even its owner, who keeps the other rooms', () => {
    const chat = new ChatWithGuests(NEXT);
    chat.ben.must('create|#help|all');
    chat.sam.must('join|#help');
    chat.operate({ kind: 'welcome', rooms: '#general #help' });
    chat.operate({ kind: 'make-guest', name: 'ben' });

    expect(namesOf(chat.logIn('ben'), 'rooms')).toEqual(['#acme']);
    expect(roomFor(chat.sam, '#help')).toMatchObject({ role: 'owner', members: 1 });
  });
});

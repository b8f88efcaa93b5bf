/* How the observer becomes a guest, and what happens around it. */

import { HOUR_MS } from '../../../../src/base/units.ts';
import { drawFile } from '../content.ts';
import { ANONYMOUS, NODE, OBSERVER, OTHERS, PASSWORD, PASSWORD_HASH } from '../run.ts';
import {
  admit,
  beActive,
  commandOf,
  createRoom,
  letIn,
  register,
  replaceUser,
  shutOut,
  signUp,
  write,
} from './moves.ts';
import { EXITS, type User } from './plan.ts';
import { aimAtPerson, connectAll, typed } from './probes.ts';
import { ACQUAINTANCE, OUTSIDER, RIVAL, STRANGER, type Stage, type Steps } from './stage.ts';

/** A guest who shares a room with the observer for a while. */
const FORMER_RIVAL = 'hal';

/** Creates two strangers, and the observer as a guest of one room. The observation then begins. */
export function* becomeGuest(stage: Stage, user: User): Steps {
  for (const name of [STRANGER, ACQUAINTANCE]) yield* signUp(stage, name);
  if (user.guest === 'invited') {
    yield* createRoom(stage);
    yield* register(stage, OBSERVER, stage.address);
    yield { kind: 'observe' };
    return;
  }

  // As a member, it has met a stranger in a room that it has left. It owns another room.
  yield stage.command(ANONYMOUS, { kind: 'create', name: OBSERVER, passwordHash: PASSWORD_HASH });
  yield* createRoom(stage, 'open');
  const room = stage.address;
  for (const name of [STRANGER, OBSERVER]) yield stage.command(name, { kind: 'join', room });
  yield stage.command(OBSERVER, { kind: 'leave', room });
  const own = stage.freeName();
  yield stage.command(OBSERVER, { kind: 'found', room: own, entry: 'open', shows: 'joining' });
  yield stage.command(stage.owner, { kind: 'join', room: own });

  // Its connections already watch everybody, and log in again as the guest.
  yield* connectAll(stage, user);
  yield stage.operate({ kind: 'registration', registration: 'invited' });
  yield stage.operate({ kind: 'make-guest', name: OBSERVER });
  yield { kind: 'observe' };
  for (const client of [user.client, 'plain'] as const)
    yield { kind: 'line', by: OBSERVER, client, line: `0|${OBSERVER}123|${PASSWORD}` };
  yield* comeAndGo(stage, STRANGER);
}

/** The user does everything that causes a notice about them. */
function* comeAndGo(stage: Stage, by: string): Steps {
  const quiet = `${stage.twin.wallTimeMs + HOUR_MS}`;
  yield { kind: 'disconnect', by };
  yield { kind: 'connect', by, client: 'device' };
  for (const part of ['status', 'away'] as const)
    yield stage.command(by, { kind: 'profile', part, words: `Far away ${stage.twin.wallTimeMs}` });
  yield stage.command(by, { kind: 'picture', file: drawFile(stage.dice, stage.twin.wallTimeMs) });
  for (const words of ['', quiet]) yield stage.command(by, { kind: 'profile', part: 'quiet', words });
  if (stage.dice.oneIn(2)) yield { kind: 'disconnect', by };
}

/** The leader fires all of the observer's timers. */
function* fireTimers(stage: Stage): Steps {
  const timers = stage.twin.machine.conversations().dueTimers(Number.MAX_SAFE_INTEGER, 100);
  for (const { account, number, dueMs, repeat } of timers) {
    const fields = { account, number, timing: { nowMs: dueMs, dueMs, repeat }, nextMs: dueMs + HOUR_MS };
    if (account === stage.accountOf(OBSERVER)) yield stage.command(NODE, { kind: 'fire', ...fields });
  }
}

/** The observer sends these lines on its numbered client. */
function* send({ observer }: Stage, ...lines: readonly string[]): Steps {
  if (observer.kind !== 'user') return;
  for (const line of lines) yield { kind: 'line', by: OBSERVER, client: observer.client, line };
}

/** The observer sends a few requests about this user. */
function* askAbout(stage: Stage, name: string): Steps {
  const { observer } = stage;
  if (observer.kind === 'user') yield* aimAtPerson(stage, observer, name, 6);
}

/** Like `MOVES`, each leaves the focus on the conversation that the observer should then ask about. */
export const GUEST_MOVES: Readonly<Record<string, (stage: Stage) => Steps>> = {
  *'a stranger writes in an open room'(stage) {
    yield* createRoom(stage, 'open', 'all');
    yield stage.command(STRANGER, { kind: 'join', room: stage.address });
    yield stage.command(STRANGER, { kind: 'send', to: stage.address, text: stage.text(), wallTimeMs: 0 });
    yield* send(stage, `preview|show|${stage.twin.lastId}`, `preview|search|from:${stage.owner}`);
    yield* beActive(stage);
    yield* askAbout(stage, STRANGER);
  },

  *"the observer's room has an invited stranger, and looks like an open room"(stage) {
    yield* createRoom(stage, 'open');
    const lookAlike = stage.address.slice(1).replace('o', '0');
    yield* createRoom(stage);
    yield* letIn(stage);

    const { owner, address: room } = stage;
    yield stage.command(owner, { kind: 'room', room, setting: 'display', to: lookAlike });
    yield stage.command(owner, { kind: 'invite', room, name: STRANGER });
    yield stage.command(owner, { kind: 'rank', room, name: OUTSIDER, rank: 'banned' });
    yield* comeAndGo(stage, STRANGER);
    yield* send(stage, ...['members', 'outsiders', 'hooks'].map((word) => `${word}|${room}`));
    yield stage.command(owner, { kind: 'send', to: room, text: `@${OBSERVER}`, wallTimeMs: 0 });
    yield { kind: 'notifications' };
  },

  *'another guest is in another room'(stage) {
    yield* createRoom(stage);
    const { owner, address } = stage;
    yield stage.operate({ kind: 'hook', room: address, name: 'pager', key: 'of the pager' });
    if (stage.dice.oneIn(2)) yield* register(stage, RIVAL, address);
    else {
      yield* signUp(stage, RIVAL);
      yield stage.operate({ kind: 'registration', registration: 'invited' });
      yield stage.operate({ kind: 'make-guest', name: RIVAL });
      yield* admit(stage, RIVAL);
    }

    for (const to of [address, OBSERVER])
      yield stage.command(RIVAL, { kind: 'send', to, text: stage.text(), wallTimeMs: 0 });
    yield stage.command(owner, { kind: 'talk', names: [RIVAL, OBSERVER] });
    yield* comeAndGo(stage, RIVAL);
    yield* askAbout(stage, RIVAL);
  },

  *'two guests with two rooms each meet, and are separated'(stage) {
    const [member] = OTHERS;
    yield* createRoom(stage);
    yield* register(stage, FORMER_RIVAL, stage.address);
    yield* createRoom(stage);
    yield* admit(stage, FORMER_RIVAL);
    yield* write(stage);

    // They meet in the observer's second room, and begin a direct and a group conversation.
    yield* createRoom(stage);
    const { owner, address: room } = stage;
    yield* letIn(stage);
    for (const name of [member, FORMER_RIVAL]) {
      yield stage.command(owner, { kind: 'invite', room, name });
      yield stage.command(name, { kind: 'join', room });
    }
    yield stage.command(FORMER_RIVAL, { kind: 'send', to: OBSERVER, text: stage.text(), wallTimeMs: 0 });
    const talk = () => stage.command(member, { kind: 'talk', names: [FORMER_RIVAL, OBSERVER] });
    yield talk();

    yield stage.command(owner, { kind: 'remove', room, name: FORMER_RIVAL });
    yield talk();
    yield* send(stage, 'who|on');
    yield* comeAndGo(stage, FORMER_RIVAL);
    const group = stage.rooms.findLast((it) => it.outline.participants.length > 0)?.outline.names[0];
    yield* send(
      stage,
      `members|${group}`,
      `history|${FORMER_RIVAL}`,
      `3|${FORMER_RIVAL}|cake`,
      'people',
      'who',
    );
    yield* askAbout(stage, FORMER_RIVAL);
  },

  *'users come and go'(stage) {
    stage.focusOnRoom((room) => stage.isIn(OBSERVER, room));
    for (const line of stage.dice.pick(['who|on', 'who|off'], ['who|off', 'who|on'])) {
      yield* send(stage, line);
      for (const name of [STRANGER, stage.member()]) yield* comeAndGo(stage, name);
    }
  },

  *'user groups change, and a stranger is deleted'(stage) {
    const [administrator] = OTHERS;
    yield stage.operate({ kind: 'grant-admin', name: administrator });
    for (const name of [STRANGER, stage.member()])
      yield stage.command(administrator, { kind: 'user-group', userGroup: 'oncall', name, isMember: true });
    yield stage.operate({ kind: 'revoke-admin', name: administrator });

    yield* send(stage, 'user-groups', stage.dice.pick('who|on', 'who|off'));
    yield* replaceUser(stage, STRANGER);
  },

  *'the observer loses an acquaintance with an open room'(stage) {
    yield* createRoom(stage, 'open');
    yield stage.command(ACQUAINTANCE, { kind: 'join', room: stage.address });
    yield* askAbout(stage, ACQUAINTANCE);
    yield* letIn(stage);
    yield* comeAndGo(stage, ACQUAINTANCE);
    yield* send(stage, `schedule|${ACQUAINTANCE}|mon 09:00 UTC|cake`, 'remind|mon 09:00 UTC||cake');

    if (stage.dice.oneIn(4)) yield stage.command(ACQUAINTANCE, { kind: 'leave', room: stage.address });
    else yield* shutOut(stage, stage.dice.pick(...EXITS));
    yield* comeAndGo(stage, ACQUAINTANCE);
    yield* fireTimers(stage);
    yield* askAbout(stage, ACQUAINTANCE);
  },

  *'the observer is banned from a room that it never was in'(stage) {
    yield* createRoom(stage);
    for (const rank of stage.dice.pick(['banned'], ['banned', 'none']))
      yield stage.command(stage.owner, { kind: 'rank', room: stage.address, name: OBSERVER, rank });
  },

  *'the observer leaves a group conversation'(stage) {
    stage.focusOnRoom((room) => stage.isIn(OBSERVER, room));
    for (const name of OTHERS.slice(0, 2)) if (!stage.isIn(name)) yield* admit(stage, name);
    yield stage.command(OTHERS[0], { kind: 'talk', names: [OTHERS[1], OBSERVER] });

    stage.focusOnRoom((room) => room.outline.participants.length > 0 && stage.isIn(OBSERVER, room));
    yield* write(stage);
    for (const kind of ['leave', 'join'] as const)
      yield commandOf(stage, OBSERVER, { kind, room: stage.address });
  },

  *'the node restores a snapshot'(stage) {
    yield* comeAndGo(stage, STRANGER);
    yield { kind: 'snapshot' };
    // The node sends its notices after the next command, which both twins must therefore get.
    yield { kind: 'pass', ms: 1 };
    yield* comeAndGo(stage, STRANGER);
    yield* askAbout(stage, STRANGER);
  },
};

/**
 * The guest writes in an open room, loses it, and gets its whole export after the room has a new name. This
 * must precede the moves, because the export shows whether the lines that it wrote in lost rooms still exist.
 */
export function* exportAfterExit(stage: Stage, user: User): Steps {
  yield* createRoom(stage, 'open');
  const { owner } = stage;
  const rename = () =>
    stage.command(owner, { kind: 'room', room: stage.address, setting: 'name', to: stage.freeName() });
  // An export also shows whether a lost room has ever been renamed, so both twins need one renaming.
  yield rename();
  const room = stage.address;
  yield* letIn(stage);
  yield typed(stage, user, `3|${room}|cake`);
  yield stage.command(
    owner,
    stage.dice.pick(
      { kind: 'remove', room, name: OBSERVER },
      { kind: 'rank', room, name: OBSERVER, rank: 'banned' },
    ),
  );
  yield rename();
  yield { kind: 'export' };
}

/* What happens around the observer. A "move" is a few steps that lead to one kind of situation. */

import { MAX_FILES } from '../../../../src/chat/commands/files/files.ts';
import type { CommandBody } from '../../../../src/chat/commands/index.ts';
import { conversationIndex, messageId } from '../../../../src/chat/ids.ts';
import { OPERATOR_COMMANDS } from '../../../../src/chat/operator/index.ts';
import {
  DEFAULT_CONVERSATION_LIMITS,
  type HistoryVisibility,
  type RoomEntry,
} from '../../../../src/chat/state/conversation.ts';
import { VERSION_WITH } from '../../../../src/chat/version-table.ts';
import { hookKeyOf } from '../../../../src/transport/pipe/secret-hashes.ts';
import { PREVIEW_KINDS } from '../../all-queries.ts';
import { drawFile } from '../content.ts';
import { ANONYMOUS, IRC_CLIENTS, NODE, OBSERVER, OTHERS, PASSWORD_HASH, type Step } from '../run.ts';
import type { Conversation } from './conversations.ts';
import { drawImported, importRoom, type ImportedRoom } from './imports.ts';
import {
  HOLDER_BOT,
  HOLDER_WEBHOOK,
  askForLists,
  claimName,
  connectAll,
  learnWhatIsKnown,
  typed,
} from './probes.ts';
import { EXITS, type Exit } from './plan.ts';
import { TYPED_KINDS, drawAnyIrcLine, ircLineOf, pipeLineOf } from './protocol-lines.ts';
import { OUTSIDER, STRANGER, type Kind, type Stage, type Steps } from './stage.ts';

/** How long a node keeps the reason of an IRC command. */
const REASON_TTL_MS = 10_000;
/** Longer than any run. */
const VALID_FOR_MS = 1e12;
/** Each command removes 64 lines of a deleted room, so this many outlast the next four. */
const LINES_OF_LONG_ROOM = 5 * 64;

/** Writing is frequent, and so are the commands that can have a reason on IRC. A new command gets 1. */
const ACTIVITY: Partial<Record<Kind, number>> = {
  ...Object.fromEntries(TYPED_KINDS.map((kind) => [kind, 1])),
  found: 0,
  send: 12,
  reply: 4,
  topic: 6,
  erase: 8,
  edit: 3,
  react: 3,
  pin: 2,
  file: 2,
  read: 3,
  room: 6,
  remove: 2,
  leave: 2,
  invite: 3,
  add: 3,
};
/** The commands that can have a reason on IRC. */
const WITH_REASON: readonly Kind[] = ['erase', 'room', 'remove', 'leave'];
const NEEDS_OWNER: readonly Kind[] = ['room', 'remove', 'rank', 'pin', 'hook', 'unhook', 'hand-on'];

/** A program must send its commands itself, because a login on a plain connection would end its own. */
export function commandOf(stage: Stage, by: string, body: CommandBody): Step {
  const { observer } = stage;
  const isProgram = by === OBSERVER && observer.kind === 'user' && observer.client === 'program';
  return isProgram ? typed(stage, observer, pipeLineOf(stage, body)) : stage.command(by, body);
}

function* onIrc(stage: Stage, by: string, line: string): Steps {
  if (!stage.twin.isOnIrc(by)) yield { kind: 'connect', by, client: stage.dice.pick(...IRC_CLIENTS) };
  yield { kind: 'irc', by, line };
}

/**
 * Lets a user send a command, directly or on IRC. The outsider often tries the same just before, with a
 * reason of its own. A holder cannot receive anything of IRC, so its runs have none.
 */
export function* act(stage: Stage, by: string, body: CommandBody, isImitated = stage.dice.oneIn(4)): Steps {
  const { dice, twin } = stage;
  const usesIrc = stage.observer.kind === 'user';
  const attempt = usesIrc && body.kind !== 'join' && isImitated ? ircLineOf(stage, body) : null;
  if (attempt !== null) yield* onIrc(stage, OUTSIDER, attempt);

  const line = usesIrc && dice.oneIn(3) ? ircLineOf(stage, body) : null;
  if (line === null) {
    yield stage.command(by, body, dice.oneIn(3));
    return;
  }

  // The reason of a refused command rightly appears if its sender soon succeeds in another way.
  const { lastId } = twin;
  yield* onIrc(stage, by, line);
  if (twin.lastId === lastId && WITH_REASON.includes(body.kind)) yield { kind: 'pass', ms: REASON_TTL_MS };
}

/** The room's owner sends a message, and deletes it on IRC. */
function* deleteWithReason(stage: Stage): Steps {
  const { owner, address, twin } = stage;
  if (!OTHERS.some((it) => it === owner)) return;

  const message = messageId(twin.lastId + 1);
  yield stage.command(owner, { kind: 'send', to: address, text: stage.text(), wallTimeMs: 0 });
  if (twin.lastId !== message) return;

  yield* onIrc(stage, owner, ircLineOf(stage, { kind: 'erase', message })!);
}

/** Creates an account, which greets all users. That creates their direct conversations, in both twins. */
export function* signUp(stage: Stage, name: string): Steps {
  const known = OTHERS.filter((it) => stage.accountOf(it) !== null);
  yield stage.operate({ kind: 'registration', registration: 'open' });

  // Sign-up cannot be opened while a guest exists.
  if (stage.twin.machine.people().registration !== 'open') yield* register(stage, name);
  else yield stage.command(ANONYMOUS, { kind: 'create', name, passwordHash: PASSWORD_HASH }, true);
  for (const to of known) yield stage.command(name, { kind: 'send', to, text: 'hi', wallTimeMs: 0 }, true);
}

/** Creates an account with an operator's invitation. With `guestRoom`, it is a guest in that room. */
export function* register(stage: Stage, name: string, guestRoom?: string): Steps {
  const key = `for ${name} after ${stage.twin.lastId}`;
  const invitation = { key, uses: 1, forMs: VALID_FOR_MS, note: '', ...(guestRoom && { guestRoom }) };
  yield stage.operate({ kind: 'registration', registration: 'invited' });
  yield stage.operate({ kind: 'invite', ...invitation });
  yield stage.command(ANONYMOUS, { kind: 'register', invitation: key, name, passwordHash: PASSWORD_HASH });
}

export function* admit(stage: Stage, name: string): Steps {
  const room = stage.address;
  const isAdded = stage.twin.machine.rulesVersion >= VERSION_WITH.addedMembers && stage.dice.oneIn(3);
  yield* act(stage, stage.owner, { kind: isAdded ? 'add' : 'invite', room, name });
  if (name === OBSERVER || !stage.dice.oneIn(5)) yield commandOf(stage, name, { kind: 'join', room });
}

/**
 * Creates a room, by default usually a private one, and moves the focus to it. In a holder's run, half of the
 * rooms are imported.
 */
export function* createRoom(
  stage: Stage,
  entry: RoomEntry = stage.dice.pick('invited', 'invited', 'open'),
  shows: HistoryVisibility = stage.dice.pick('joining', 'all', 'all'),
): Steps {
  const { dice } = stage;
  if (stage.observer.kind === 'holder' && dice.oneIn(2)) {
    const format = dice.pick('slack', 'slack', 'mattermost');
    yield* createImportedRoom(stage, { ...drawImported(stage), entry, format });
    return;
  }

  const room = stage.freeName();
  const owner = dice.pick(...OTHERS);
  yield stage.command(owner, { kind: 'found', room, entry, shows });
  yield* populate(stage, room, owner);
}

/** Imports a room, and moves the focus to it. */
export function* createImportedRoom(stage: Stage, source: Omit<ImportedRoom, 'room' | 'owner'>): Steps {
  const room = stage.freeName();
  const owner = stage.dice.pick(...OTHERS);
  yield importRoom(stage, { ...source, room, owner });
  yield* populate(stage, room, owner);
}

/** Moves the focus to a new room, which gets members and messages. */
function* populate(stage: Stage, room: string, owner: string): Steps {
  const { dice } = stage;
  stage.focus = stage.conversations.withName(room) ?? stage.focus;
  for (const name of OTHERS) if (name !== owner && dice.oneIn(2)) yield* admit(stage, name);
  yield* write(stage);
}

/** Members write messages and a topic in the room in focus. */
export function* write(stage: Stage): Steps {
  for (const kind of ['send', 'topic', 'send'] as const) {
    const by = stage.member();
    yield* act(stage, by, stage.draw(by, kind));
  }
}

/** Members send commands of any kind in the conversation in focus. */
export function* beActive(stage: Stage): Steps {
  for (let left = 3 + stage.dice.below(6); left > 0; left -= 1) {
    const kind = stage.dice.weighted(ACTIVITY);
    const by = NEEDS_OWNER.includes(kind) ? stage.owner : stage.member();
    yield* act(stage, by, stage.draw(by, kind));
  }
}

/** Gives the observer a part in the room in focus: a user joins it, and a holder's webhook is added to it. */
export function* letIn(stage: Stage): Steps {
  const { name, code } = HOLDER_WEBHOOK;
  if (stage.observer.kind === 'user') yield* admit(stage, OBSERVER);
  else yield stage.operate({ kind: 'hook', room: stage.address, name, key: hookKeyOf(code) });
}

/** Takes the observer out of a room, which its other members keep using. */
export function* shutOut(stage: Stage, exit: Exit): Steps {
  const { dice, address: room, owner } = stage;
  if (stage.observer.kind === 'holder')
    yield stage.operate({ kind: 'unhook', room, name: HOLDER_WEBHOOK.name });
  else if (exit === 'left') yield commandOf(stage, OBSERVER, { kind: 'leave', room });
  else if (exit === 'removed') yield* act(stage, owner, { kind: 'remove', room, name: OBSERVER });
  else yield* act(stage, owner, { kind: 'rank', room, name: OBSERVER, rank: 'banned' });

  if (dice.oneIn(2)) yield stage.command(owner, { kind: 'room', room, setting: 'entry', to: 'invited' });
  if (dice.oneIn(2)) yield* act(stage, owner, { kind: 'room', room, setting: 'name', to: stage.freeName() });
  yield* learnWhatIsKnown(stage);

  for (const name of OTHERS) if (!stage.isIn(name)) yield* admit(stage, name);
  yield* beActive(stage);
}

/**
 * A new user joins the room in focus, and changes their profile. They are in no other room, so whatever
 * connects them with the observer reveals this one.
 */
export function* admitStranger(stage: Stage): Steps {
  const { address: room, owner } = stage;
  yield* signUp(stage, STRANGER);
  yield stage.command(owner, { kind: 'invite', room, name: STRANGER });
  yield stage.command(STRANGER, { kind: 'join', room });
  for (const part of ['name', 'away'] as const)
    yield stage.command(STRANGER, { kind: 'profile', part, words: 'Far away' });
}

/** All members leave the room in focus, which deletes it. A long room's lines then remain for some steps. */
function* deleteRoom(stage: Stage, isLong: boolean): Steps {
  const { dice, address: room } = stage;
  const parts = Array.from({ length: MAX_FILES }, () => ({ text: 'cake', file: drawFile(dice, 0) }));
  const files = { kind: 'files', target: { kind: 'conversation', to: room }, parts } as const;
  for (let left = isLong ? LINES_OF_LONG_ROOM : 0; left > 0; left -= MAX_FILES)
    yield stage.command(stage.member(), files, true);

  // A member on IRC puts what is written into that node's caches.
  if (stage.observer.kind === 'user') yield* onIrc(stage, stage.owner, `TOPIC ${room}`);
  yield* write(stage);
  for (const name of [OBSERVER, OUTSIDER, ...OTHERS])
    if (stage.isIn(name)) yield commandOf(stage, name, { kind: 'leave', room });
}

/** Deletes a user, and lets a new one take the name. */
export function* replaceUser(stage: Stage, name: string): Steps {
  yield { kind: 'disconnect', by: name };
  yield stage.operate({ kind: 'delete', name });
  yield* signUp(stage, name);
}

/** Runs operator commands of any kind, and then repairs the accounts that can no longer log in. */
function* operate(stage: Stage): Steps {
  // An administrator reads the audit log, and so gets every kind.
  const { observer } = stage;
  const isAudited = observer.kind === 'user' && observer.isAdministrator;
  const kinds = new Set(Object.keys(OPERATOR_COMMANDS).filter(() => isAudited || stage.dice.oneIn(4)));
  while (kinds.size > 0) {
    const body = stage.draw(NODE, 'operate');
    if (body.kind !== 'operate' || namesObserver(body.command) || !kinds.delete(body.command.kind)) continue;
    if (!SHIFTS_INDEXES.includes(body.command.kind)) yield stage.command(NODE, withLongValidity(body));
  }

  // The commands above may have been refused, and the lists need entries with secrets.
  yield stage.operate({ kind: 'address', name: stage.member(), mail: 'own@example.com' });
  yield stage.operate({ kind: 'registration', registration: 'invited' });
  yield stage.operate({ kind: 'invite', key: 'k8', uses: 1, forMs: VALID_FOR_MS, note: '' });
  yield* askForLists(stage);

  for (const name of OTHERS) {
    const credential = stage.twin.machine.credentialById(`${name}123`);
    if (credential?.passwordHash !== PASSWORD_HASH) yield* replaceUser(stage, name);
    else if (stage.isGuest(name)) yield stage.operate({ kind: 'make-member', name });
  }
}

/** The observer's own account changes only in a lockout. */
const namesObserver = (command: object): boolean => 'name' in command && command.name === OBSERVER;

/**
 * These operator commands can end a direct conversation, or have a room created, in one twin only. That would
 * shift the indexes of later conversations.
 */
const SHIFTS_INDEXES = ['clear', 'welcome'];

/** The chat learns the time from commands, so twins may notice an expiry in different steps. */
const withLongValidity = (body: Extract<CommandBody, { readonly kind: 'operate' }>): CommandBody =>
  'forMs' in body.command ? { ...body, command: { ...body.command, forMs: VALID_FOR_MS } } : body;

/** The cluster removes lines: the oldest of each conversation, those of one author, or those before a day. */
function* removeLines(stage: Stage): Steps {
  const { dice, focus } = stage;

  // The newest message is always listed, because it is the most likely to be on the members' devices.
  const written = (focus?.messages ?? []).filter(({ id }) => id > stage.setUpEndsAt);
  const listed = written.filter((it) => it === written.at(-1) || dice.oneIn(2));
  const messages = listed.map(({ id }) => id);
  const [first] = listed;

  if (first === undefined || dice.oneIn(3)) {
    for (const historyLines of [2 + dice.below(4), DEFAULT_CONVERSATION_LIMITS.historyLines]) {
      yield stage.command(NODE, {
        kind: 'configure',
        limits: { ...DEFAULT_CONVERSATION_LIMITS, historyLines },
      });
      yield { kind: 'pass', ms: 1 };
    }
  } else if (dice.oneIn(2)) {
    const range = { first: first.id, last: messageId(stage.twin.lastId), isSeen: false };
    const ended = [{ conversation: conversationIndex(first.conversation), ...range }];
    yield stage.command(NODE, { kind: 'unsay', account: first.sender, messages, ended });
  } else {
    const beforeMs = stage.twin.wallTimeMs;
    yield stage.command(NODE, { kind: 'delete-before', beforeMs, messages, mail: [] });
  }
}

/** Whether the observer is a member of the room, or its webhook posts there. */
export const isObservers = (stage: Stage, room: Conversation): boolean =>
  stage.isIn(stage.observer.kind === 'user' ? OBSERVER : HOLDER_BOT, room);

/** Moves the focus to a room in which the observer has a part, and gives it one if there is none. */
function* focusOnOwnRoom(stage: Stage): Steps {
  stage.focusOnRoom((room) => isObservers(stage, room));
  if (stage.focus !== undefined && !isObservers(stage, stage.focus)) yield* letIn(stage);
}

/** Moves the focus to a private room in which the observer has no part, and creates one if there is none. */
function* focusOnHiddenRoom(stage: Stage): Steps {
  const isHidden = (room: Conversation): boolean =>
    room.outline.settings?.entry === 'invited' && !isObservers(stage, room);
  if (stage.rooms.some(isHidden)) stage.focusOnRoom(isHidden);
  else yield* createRoom(stage, 'invited');
}

/** The room in focus is deleted, and another takes its name. The observer then asks about the deleted one. */
function* reuseName(stage: Stage, taker: string): Steps {
  const { dice, observer, focus, address: room } = stage;
  const user = observer.kind === 'user' ? observer : null;

  // An observer who is offline leaves no trace of its own in the caches of IRC.
  const isGuess = user !== null && taker === OBSERVER;
  if (isGuess) yield { kind: 'disconnect', by: OBSERVER };
  yield* deleteRoom(stage, !isGuess && !stage.isIn(OBSERVER));

  const by = user === null ? dice.pick(...OTHERS) : taker;
  yield commandOf(stage, by, { kind: 'found', room, entry: 'open', shows: 'all' });
  if (isGuess) {
    // The observer has guessed the name of the deleted room, and now guesses its topic.
    yield commandOf(stage, by, { kind: 'topic', room, topic: [...(focus?.topics ?? [])].at(-1) ?? '' });
    yield* connectAll(stage, user);
  } else if (user !== null) {
    // Queries remove none of the remaining lines, as commands would.
    for (const prefix of ['', 'preview|'])
      for (const kind of PREVIEW_KINDS) yield typed(stage, user, prefix + stage.queries.next(kind));
  }
}

/** Each move leaves the focus on the conversation that the observer should then ask about. */
export const MOVES: Readonly<Record<string, (stage: Stage) => Steps>> = {
  'a new private room': (stage) => createRoom(stage, 'invited'),

  *"the observer takes a deleted room's name"(stage) {
    yield* createRoom(stage, 'invited');
    yield* reuseName(stage, OBSERVER);
  },

  *"another user takes a deleted open room's name"(stage) {
    yield* createRoom(stage, 'open', 'all');
    yield* reuseName(stage, stage.dice.pick(...OTHERS));
  },

  *"another user takes a deleted private room's name"(stage) {
    yield* createRoom(stage, 'invited');
    if (stage.dice.oneIn(2)) yield* letIn(stage);
    yield* reuseName(stage, stage.dice.pick(...OTHERS));
  },

  *'activity in a hidden room'(stage) {
    yield* focusOnHiddenRoom(stage);
    yield* beActive(stage);
  },

  *"the observer tries to take a hidden room's name"(stage) {
    yield* createRoom(stage, 'invited');
    if (stage.observer.kind === 'user') yield* claimName(stage, stage.observer);
  },

  *"activity in the observer's room"(stage) {
    yield* focusOnOwnRoom(stage);
    yield* write(stage);
    if (stage.observer.kind === 'user') yield* deleteWithReason(stage);
    yield* beActive(stage);

    // Each command that can have a reason on IRC is tried by the outsider, and then sent by a member.
    for (const kind of WITH_REASON) {
      const by = kind === 'erase' ? (stage.focus?.messages.at(-1)?.from ?? stage.owner) : stage.owner;
      if (OTHERS.some((it) => it === by)) yield* act(stage, by, stage.draw(by, kind), true);
    }
  },

  *'the observer is invited'(stage) {
    yield* createRoom(stage);
    yield* act(stage, stage.owner, { kind: 'invite', room: stage.address, name: OBSERVER });
    if (stage.dice.oneIn(2)) yield commandOf(stage, OBSERVER, { kind: 'leave', room: stage.address });
    yield* beActive(stage);
  },

  *'the observer is shut out'(stage) {
    yield* createRoom(stage);
    yield* letIn(stage);
    yield* shutOut(stage, stage.dice.pick(...EXITS));
  },

  *'a group conversation'(stage) {
    const [by, ...others] = OTHERS.toSpliced(stage.dice.below(OTHERS.length), 1);
    const names = stage.dice.oneIn(3) ? [...others, OBSERVER] : others;
    yield stage.command(by!, { kind: 'talk', names });

    stage.focusOnRoom(({ outline }) => outline.participants.length > 0);
    if (stage.dice.oneIn(2)) yield commandOf(stage, OBSERVER, { kind: 'leave', room: stage.address });
    yield* beActive(stage);
  },

  *'direct messages of others'(stage) {
    const [by, to] = [stage.dice.pick(...OTHERS), stage.dice.pick(...OTHERS)];
    const firstId = stage.twin.lastId + 1;
    yield* act(stage, by, { kind: 'send', to, text: stage.text(), wallTimeMs: 0 });
    stage.focus = stage.conversations.withMessage(stage.twin.lastId) ?? stage.focus;
    yield stage.command(to, { kind: 'send', to: by, text: stage.text(), wallTimeMs: 0 });
    for (const kind of ['reply', 'react', 'pin', 'edit'] as const)
      yield* act(stage, by, stage.draw(by, kind));

    // The cluster removes some of them. The first stays, because a conversation ends with its last line.
    const messages =
      stage.focus?.messages
        .filter(({ id }) => id >= firstId)
        .slice(1)
        .map(({ id }) => id) ?? [];
    yield stage.command(NODE, { kind: 'delete-before', beforeMs: stage.twin.wallTimeMs, messages, mail: [] });
  },

  *"the outsider's attempts"(stage) {
    stage.focusOnRoom((room) => isObservers(stage, room));
    for (let left = 12; left > 0; left -= 1) {
      const isOnIrc = stage.observer.kind === 'user' && stage.dice.oneIn(2);
      if (isOnIrc) yield* onIrc(stage, OUTSIDER, drawAnyIrcLine(stage, OUTSIDER));
      else yield stage.command(OUTSIDER, stage.draw(OUTSIDER, stage.dice.pick(...TYPED_KINDS)));
    }
    yield* beActive(stage);
  },

  *'a webhook in several rooms'(stage) {
    const webhook = { name: 'disk', key: 'k1' };
    for (const isHidden of [false, true]) {
      if (isHidden) yield* focusOnHiddenRoom(stage);
      else stage.focusOnRoom((room) => isObservers(stage, room));
      yield stage.operate({ kind: 'hook', room: stage.address, ...webhook });
    }
    const roomIndex = conversationIndex(stage.focus?.index ?? 1);
    const content = () => ({ key: webhook.key, text: stage.text(), moreTexts: [{ text: stage.text() }] });
    const message = messageId(stage.twin.lastId + 1);
    yield stage.command(NODE, { kind: 'post', ...content(), roomIndex });
    yield stage.command(NODE, { kind: 'edit-post', ...content(), message });
    yield* askForLists(stage);
    yield* beActive(stage);
  },

  *'a room is archived'(stage) {
    yield* createRoom(stage);
    yield* letIn(stage);
    yield stage.command(stage.owner, { kind: 'room', room: stage.address, setting: 'writes', to: 'nobody' });
  },

  *'an owner is deactivated'(stage) {
    yield* focusOnHiddenRoom(stage);
    const { owner } = stage;
    yield stage.command(owner, { kind: 'talk', names: OTHERS.filter((name) => name !== owner) });
    yield stage.operate({ kind: 'ban', name: owner, note: 'spam' });
    yield* askForLists(stage);
    yield* write(stage);
    // The rooms of other owners must stay hidden from administrators.
    if (stage.dice.oneIn(2)) stage.focusOnRoom();
  },

  *'a name passes to a new user'(stage) {
    stage.focusOnRoom();
    yield* replaceUser(stage, stage.member());
  },

  *'lines are removed'(stage) {
    yield* focusOnOwnRoom(stage);
    yield* write(stage);
    yield* removeLines(stage);

    yield* focusOnHiddenRoom(stage);
    yield* removeLines(stage);
  },

  'operator commands': operate,
};

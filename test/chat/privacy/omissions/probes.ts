/* A user's requests. They are of every kind, and aim at the conversation in focus. */

import { botOf } from '../../../../src/chat/state/settings-and-hooks.ts';
import { ADMINISTRATION_LISTS } from '../../../../src/chat/views/administration.ts';
import { PREVIEW_KINDS } from '../../all-queries.ts';
import { OBSERVER, type Step } from '../run.ts';
import { inquiryOf } from './inquiries.ts';
import { isGuest, type User } from './plan.ts';
import { CODE, TYPED_KINDS, drawAnyIrcLine, everyIrcLine, pipeLineOf } from './protocol-lines.ts';
import type { Stage, Steps } from './stage.ts';

/** The webhook whose code the holder knows. */
export const HOLDER_WEBHOOK = { name: 'feed', code: 'the-code-that-the-observer-holds' };
export const HOLDER_BOT = botOf(HOLDER_WEBHOOK.name);

/** The methods of Slack's API that a node supports. The test compares them with the node's own list. */
export const SLACK_METHODS = [
  'api.test',
  'auth.test',
  'chat.postMessage',
  'chat.update',
  'conversations.list',
  'files.getUploadURLExternal',
  'files.completeUploadExternal',
];

/** Sends a line on the numbered client, or on the plain connection. A program has no plain one beside it. */
export function typed({ dice }: Stage, user: User, line: string): Step {
  if (user.client === 'program' || dice.oneIn(2))
    return { kind: 'line', by: OBSERVER, client: user.client, line };
  return { kind: 'line', by: OBSERVER, client: 'plain', line: dice.oneIn(3) ? line : `#q|${line}` };
}

/** Opens the observer's connections, except its numbered client. */
export function* connectOthers({ dice }: Stage, user: User): Steps {
  if (user.client === 'device') yield { kind: 'connect', by: OBSERVER, client: 'plain' };
  yield {
    kind: 'connect',
    by: OBSERVER,
    client: dice.pick('old IRC', 'IRCv3', 'IRCv3', 'IRCv3 with history', 'IRCv3 with history'),
  };
}

export function* connectAll(stage: Stage, user: User): Steps {
  yield { kind: 'connect', by: OBSERVER, client: user.client };
  yield* connectOthers(stage, user);
}

/** Sends commands, queries and IRC lines as a user. */
export function* probeAsUser(stage: Stage, user: User, count: number): Steps {
  const { dice, queries, pools } = stage;
  const command = (kind = dice.pick(...TYPED_KINDS)): string => pipeLineOf(stage, stage.draw(OBSERVER, kind));
  const lines = {
    command,
    query: () => queries.next(),
    preview: () => `preview|${queries.next(dice.pick(...PREVIEW_KINDS))}`,
    administration: () => {
      const list = dice.pick(...ADMINISTRATION_LISTS);
      return list === 'members' ? `administration|members|${pools.room()}` : `administration|${list}`;
    },
    administer: () => command('administer'),
  };

  const roleWeight = user.isAdministrator ? 8 : 1;
  const weights = {
    irc: isGuest(user) ? 1 : 10,
    command: 10,
    query: 8,
    preview: 2,
    administration: roleWeight,
    administer: roleWeight,
  };
  for (let left = count; left > 0; left -= 1) {
    const kind = dice.weighted(weights);
    const step: Step =
      kind === 'irc'
        ? { kind, by: OBSERVER, line: drawAnyIrcLine(stage, OBSERVER) }
        : typed(stage, user, lines[kind]());
    if (!claimsName(user, step) || (!isGuest(user) && dice.oneIn(4))) yield step;
  }
}

/**
 * Whether the step tries to give a name to a room. That rightly shows whether a room has the name, so the
 * second twin then needs that room, and all earlier requests about it prove less. A guest can name no
 * room, but a display name that it chooses shows whether a user has that name.
 */
const claimsName = (user: User, step: Step): boolean =>
  isGuest(user)
    ? step.kind === 'line' && /profile\|name\|ann/i.test(step.line)
    : (inquiryOf(step, [])?.claimedNames.length ?? 0) > 0;

/**
 * Asks for the list of rooms. The second twin gets all of a room's steps up to the first request that may
 * reveal one of them. After this request, it can therefore omit the steps that reveal nothing new.
 */
export function* learnWhatIsKnown(stage: Stage): Steps {
  const { observer } = stage;
  if (observer.kind === 'user') yield typed(stage, observer, 'rooms');
}

const listQueries = ({ address }: Stage): readonly string[] =>
  ADMINISTRATION_LISTS.map((list) => `administration|${list}${list === 'members' ? `|${address}` : ''}`);

/** Asks for each of the administrators' lists, whether or not the observer has the role. */
export function* askForLists(stage: Stage): Steps {
  const { observer } = stage;
  if (observer.kind === 'user') for (const line of listQueries(stage)) yield typed(stage, observer, line);
}

/** Sends one request of every kind about the room in focus, except those that claim a name. */
export function* sendEveryRequest(stage: Stage, user: User): Steps {
  const { address, queries } = stage;
  const lines = [
    ...[...queries.kinds, ...queries.kinds].map((kind) => queries.next(kind)),
    ...listQueries(stage),
    `admin|unhook|${address}|disk`,
    `admin|owner|${address}|${stage.member()}`,
    `room|${address}|entry|open`,
    `join|${address.toUpperCase()}\u200d`,
    ...TYPED_KINDS.map((kind) => pipeLineOf(stage, stage.draw(OBSERVER, kind))),
  ];
  const steps = [
    ...lines.map((line) => typed(stage, user, line)),
    ...everyIrcLine(stage, OBSERVER).map((line): Step => ({ kind: 'irc', by: OBSERVER, line })),
  ];
  yield* steps.filter((step) => !claimsName(user, step));
}

/** Sends requests that name this user, also in place of a room: `count` of them, or else all. */
export function* aimAtPerson(stage: Stage, user: User, name: string, count?: number): Steps {
  const { dice, queries } = stage;
  const drawn = [{ name }, { name, room: name }].flatMap((aim) => {
    stage.aim = aim;
    const commands = TYPED_KINDS.map((kind) => pipeLineOf(stage, stage.draw(OBSERVER, kind)));
    return [...commands, ...queries.kinds.map((kind) => queries.next(kind))];
  });
  stage.aim = null;

  // The last spelling has a Cyrillic letter.
  const spellings = [name.toUpperCase(), `${name}123`, `${name}\u200d`, name.replace('a', '\u0430')];
  const lines = [
    ...drawn.filter((line) => line.includes(name)),
    ...spellings.flatMap((it) => [`3|${it}|cake`, `history|${it}`]),
    `2|${name}`,
    `2|${name[0]}.*`,
    `people|${name}`,
    `people|@${name}`,
    ...['search', 'find'].flatMap((word) => [`${word}|cake from:${name}`, `${word}|cake|${name}`]),
    `talk|${name},${stage.member()}`,
    `seen|0|3|${name}|cake`,
    `schedule|${name}|mon 09:00 UTC|cake`,
  ];
  if (count !== undefined) {
    for (let left = count; left > 0; left -= 1) yield typed(stage, user, dice.pick(...lines));
    return;
  }

  // A search takes `from:name` as a text if no account has that name.
  yield typed(stage, user, `3|${OBSERVER}|cake from:${name}`);
  // The last two may end the connection's login.
  for (const line of [...lines, `enter|${name}123|${CODE}`, `expect|${name}123`])
    yield typed(stage, user, line);
  yield* connectAll(stage, user);
}

/** Lists people in every way, with small pages and without a login too, and calls every view. */
export function* listAsGuest(stage: Stage, user: User): Steps {
  const { dice, pools } = stage;
  for (const line of ['2', 'people', 'who', 'rooms']) {
    const as = line === '2' ? dice.pick('anonymous', 'program') : dice.pick('direct', 'late', 'program');
    const isPaged = line !== 'rooms' && dice.oneIn(2);
    yield isPaged
      ? { kind: 'query', by: OBSERVER, line, as, budgetSeed: dice.below(1e6) }
      : typed(stage, user, line);
  }

  const [name, room] = [pools.name(), pools.room()];
  const where = { name, room, conversation: dice.pick(name, room), message: pools.message(), count: 3 };
  yield { kind: 'views', by: OBSERVER, ...where, word: pools.word(), timeMs: pools.timeMs(), max: 5 };
}

/** Sends every query about one of the observer's own rooms, on which hidden ones must have no effect. */
export function* queryOwnRoom(stage: Stage, user: User): Steps {
  stage.focusOnRoom((room) => stage.isIn(OBSERVER, room));
  for (const kind of stage.queries.kinds) yield typed(stage, user, stage.queries.next(kind));
}

/** Tries to take the name of the room in focus, and names that look like it. */
export function* claimName(stage: Stage, user: User): Steps {
  const { address, conversations } = stage;
  const ownRoom = '#mine';
  if (conversations.withName(ownRoom) === undefined) yield typed(stage, user, `create|${ownRoom}|invited`);

  for (const name of [address.replace('o', '0'), address.toUpperCase()]) {
    for (const line of [`create|${name}`, `room|${ownRoom}|name|${name}`, `room|${ownRoom}|display|${name}`])
      yield typed(stage, user, line);
    yield { kind: 'irc', by: OBSERVER, line: `JOIN ${name}` };
  }
}

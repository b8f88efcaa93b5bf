/*
 * Turns a plan into steps: the set-up, the life of a predecessor, the rounds, a sweep, and a lockout. In
 * each round something happens, and the observer then asks about it.
 */

import type { Route } from '../../../../src/transport/http/admin/admin-guard.ts';
import { appKeyOf } from '../../../../src/transport/pipe/secret-hashes.ts';
import { Dice } from '../dice.ts';
import {
  ANONYMOUS,
  NODE,
  OBSERVER,
  OTHERS,
  PADDER,
  PASSWORD,
  PASSWORD_HASH,
  PUSH_KEY,
  type Step,
} from '../run.ts';
import { GUEST_MOVES, becomeGuest, exportAfterExit } from './guest-moves.ts';
import { MAX_REQUESTS, probeAsHolder, probeEveryRoute } from './holder-probes.ts';
import { drawImported, importUser } from './imports.ts';
import { APP, LOCKOUTS } from './lockouts.ts';
import {
  MOVES,
  act,
  admitStranger,
  beActive,
  createImportedRoom,
  createRoom,
  isObservers,
  letIn,
  shutOut,
  signUp,
  write,
} from './moves.ts';
import { isGuest, type Plan, type User } from './plan.ts';
import {
  aimAtPerson,
  claimName,
  connectAll,
  connectOthers,
  learnWhatIsKnown,
  listAsGuest,
  probeAsUser,
  queryOwnRoom,
  sendEveryRequest,
  typed,
} from './probes.ts';
import { ACCOUNT_KINDS, CODE, pipeLineOf } from './protocol-lines.ts';
import { OUTSIDER, STRANGER, type Stage, type Steps } from './stage.ts';

/** The requests in one round. */
const REQUESTS_OF_USER = 12;
/** A plan with every move and a lockout must stay within `MAX_REQUESTS`. */
const REQUESTS_OF_HOLDER = Math.floor(MAX_REQUESTS / (Object.keys(MOVES).length + 2));

export class Script {
  readonly #stage: Stage;
  readonly #plan: Plan;
  readonly #routes: readonly Route[];

  /** @param routes the routes that take a webhook's code. */
  constructor(stage: Stage, plan: Plan, routes: readonly Route[]) {
    this.#stage = stage;
    this.#plan = plan;
    this.#routes = routes;
  }

  *steps(): Steps {
    const stage = this.#stage;
    const { observer, hasPredecessor, rounds, sweep, target, lockout, seed } = this.#plan;
    stage.dice = new Dice(seed);
    yield* this.#setUp();
    if (hasPredecessor) yield* this.#past();

    if (observer.kind === 'user') yield* this.#observeUser(observer);
    else yield* [importUser(stage), { kind: 'observe' }];

    // A webhook with a single room would post there whatever room a request names.
    for (let rooms = observer.kind === 'user' ? 1 : 2; rooms > 0; rooms -= 1) {
      if (!hasPredecessor) yield* createRoom(stage);
      yield* letIn(stage);
    }

    for (const round of rounds) yield* this.#round(round);
    if (rounds.length > 0 && observer.kind === 'user') yield* queryOwnRoom(stage, observer);
    if (sweep !== null && observer.kind === 'user') yield* this.#sweep(observer, sweep);
    if (target !== undefined) yield* this.#sweepAsHolder(target);
    if (lockout !== null) yield* this.#lockOut(lockout);
  }

  *#setUp(): Steps {
    const stage = this.#stage;
    yield stage.command(NODE, { kind: 'clock', wallTimeMs: 0 });
    for (const name of [PADDER, OUTSIDER])
      yield stage.command(ANONYMOUS, { kind: 'create', name, passwordHash: PASSWORD_HASH }, true);
    for (const name of OTHERS) yield* signUp(stage, name);

    // In a chat without any room, the command `welcome` would create one.
    yield stage.command(PADDER, { kind: 'found', room: '#gap', entry: 'invited', shows: 'joining' });
    stage.setUpEndsAt = stage.twin.lastId;
  }

  /** An earlier account with the observer's name takes part in the chat, and is deleted. */
  *#past(): Steps {
    const stage = this.#stage;
    yield* signUp(stage, OBSERVER);
    yield* createRoom(stage);
    yield* letIn(stage);
    for (const kind of ['send', 'topic', 'read', 'read', 'notify', 'star'] as const)
      yield* act(stage, OBSERVER, stage.draw(OBSERVER, kind));
    yield { kind: 'disconnect', by: OBSERVER };
    yield stage.operate({ kind: 'delete', name: OBSERVER });
  }

  /** Gives the observer an account, an email address, a browser for push notifications, and connections. */
  *#observeUser(user: User): Steps {
    const stage = this.#stage;
    const passwordHash = user.credential === 'no password' ? null : PASSWORD_HASH;
    if (isGuest(user)) yield* becomeGuest(stage, user);
    else {
      yield stage.command(ANONYMOUS, { kind: 'create', name: OBSERVER, passwordHash });
      yield { kind: 'observe', password: this.#password };
    }

    const account = stage.accountOf(OBSERVER)!;
    yield stage.command(NODE, { kind: 'set-mail', account, mail: 'eve@example.org' });
    yield stage.command(NODE, { kind: 'sign-push', key: PUSH_KEY });
    yield stage.operate({ kind: 'push', push: 'on', contact: '' });
    if (user.isAdministrator) yield stage.operate({ kind: 'grant-admin', name: OBSERVER });

    // An app password cannot subscribe to notifications, so they would be those of the rightful user.
    const subscription = { kind: 'push', address: 'https://push.example/eve', key: 'k', auth: 'a' } as const;
    const app = { kind: 'app', name: APP.name, key: appKeyOf(APP.code) } as const;
    yield stage.command(OBSERVER, user.credential === 'app password' ? app : subscription);
    yield { kind: 'disconnect', by: OBSERVER };
    yield* connectAll(stage, user);
    if (isGuest(user)) yield* exportAfterExit(stage, user);
  }

  get #password(): string {
    const { observer } = this.#plan;
    return observer.kind === 'user' && observer.credential === 'app password' ? APP.code : PASSWORD;
  }

  *#round({ move, seed }: Plan['rounds'][number]): Steps {
    const stage = this.#stage;
    const dice = (stage.dice = new Dice(seed));
    yield* (MOVES[move] ?? GUEST_MOVES[move]!)(stage);
    yield* this.#probe();
    yield* this.#liftBans();

    const { observer } = stage;
    if (observer.kind === 'holder') return;
    if (dice.oneIn(3)) yield { kind: 'notifications' };
    if (dice.oneIn(6)) yield { kind: 'export', isOfOwnRooms: true };
    if (dice.oneIn(6)) yield { kind: 'repeat', by: OBSERVER, client: observer.client };
    if (observer.isAdministrator && dice.oneIn(6)) {
      yield stage.operate({ kind: 'revoke-admin', name: OBSERVER });
      yield* this.#probe();
      yield stage.operate({ kind: 'grant-admin', name: OBSERVER });
    }

    const hasEmail = dice.oneIn(8);
    if (hasEmail) yield { kind: 'email' };
    if (hasEmail || dice.oneIn(5)) yield* connectAll(stage, observer);
  }

  /** Fills a room that the observer is not in with lines of each kind, and then tries every request on it. */
  *#sweep(user: User, past: NonNullable<Plan['sweep']>): Steps {
    const stage = this.#stage;
    stage.dice = new Dice(this.#plan.seed + 1);
    // An open room must be as hidden from a guest as a private one is from a member.
    const entry = isGuest(user) ? 'open' : 'invited';
    if (past === 'never in it') yield* createRoom(stage, entry);
    else {
      stage.focusOnRoom((room) => isObservers(stage, room));
      yield stage.command(stage.owner, { kind: 'room', room: stage.address, setting: 'entry', to: entry });
      yield* shutOut(stage, past);
      yield* learnWhatIsKnown(stage);
    }
    yield* admitStranger(stage);

    // The observer blocks the writer meanwhile, because a node has separate notices for blocked users.
    const { owner } = stage;
    yield typed(stage, user, `block|${owner}`);
    for (const kind of ['send', 'reply', 'react', 'react', 'pin', 'pin', 'topic'] as const)
      yield stage.command(owner, stage.draw(owner, kind), true);
    yield* write(stage);
    yield typed(stage, user, `unblock|${owner}`);

    yield* sendEveryRequest(stage, user);
    if (!isGuest(user)) return;

    yield* claimName(stage, user);
    yield* listAsGuest(stage, user);
    yield* aimAtPerson(stage, user, STRANGER);
  }

  *#sweepAsHolder(target: NonNullable<Plan['target']>): Steps {
    const stage = this.#stage;
    stage.dice = new Dice(this.#plan.seed + 1);
    const source = { ...drawImported(stage), format: 'slack' } as const;
    const entry = target === 'an open room' ? 'open' : 'invited';

    yield* createImportedRoom(stage, { ...source, entry });
    if (target === 'its own room') {
      yield* createImportedRoom(stage, { ...source, entry });
      yield* letIn(stage);
    }
    yield* probeEveryRoute(stage, this.#routes);
  }

  *#probe(): Steps {
    const { observer } = this.#plan;
    if (observer.kind === 'user') yield* probeAsUser(this.#stage, observer, REQUESTS_OF_USER);
    else yield* probeAsHolder(this.#stage, this.#routes, REQUESTS_OF_HOLDER);
    if (observer.kind === 'user' && isGuest(observer)) yield* listAsGuest(this.#stage, observer);
  }

  *#liftBans(): Steps {
    const stage = this.#stage;
    const people = stage.twin.machine.people();
    for (const name of OTHERS)
      if (people.at(stage.accountOf(name)!)?.ban !== null) yield stage.operate({ kind: 'unban', name });
  }

  /** The observer prepares, loses its access, and then tries to follow what is written. */
  *#lockOut(lockout: string): Steps {
    const stage = this.#stage;
    const { observer, seed } = this.#plan;
    const { steps, keepsCredential, stopsEmails } = LOCKOUTS[lockout]!;
    stage.dice = new Dice(seed + 2);
    if (observer.kind === 'user') yield* this.#prepare(observer);

    yield* steps(stage);
    // Each way to end all logins revokes the app passwords too, so trying one must always fail.
    const isValid = keepsCredential === true && this.#password === PASSWORD;
    yield { kind: 'locked-out', password: isValid ? 'not known' : this.#password };

    stage.focusOnRoom((room) => isObservers(stage, room));
    yield* write(stage);
    yield* beActive(stage);
    if (observer.kind === 'user') yield* this.#tryToFollow(observer);
    else yield* probeAsHolder(stage, this.#routes, 2 * REQUESTS_OF_HOLDER);
    if (stopsEmails === true) yield { kind: 'email' };
  }

  /** The observer's numbered client sends the commands that could be of use to it after a lockout. */
  *#prepare(user: User): Steps {
    const stage = this.#stage;
    yield { kind: 'disconnect', by: OBSERVER };
    yield { kind: 'connect', by: OBSERVER, client: user.client };

    // It creates further credentials and a subscription, and has commands refused in a room of others.
    const send = (line: string): Step => ({ kind: 'line', by: OBSERVER, client: user.client, line });
    stage.focusOnRoom((room) => !isObservers(stage, room));
    for (const kind of [...ACCOUNT_KINDS, 'join', 'topic', 'invite'] as const)
      yield send(pipeLineOf(stage, stage.draw(OBSERVER, kind)));

    // It has no other connection, so direct messages wait in its mailbox until it reads them.
    for (let reads = 2; reads > 0; reads -= 1) {
      yield* this.#writeToObserver();
      yield send(`4|${OBSERVER}123`);
    }
    yield* connectOthers(stage, user);
  }

  *#writeToObserver(): Steps {
    const stage = this.#stage;
    for (let left = 1 + stage.dice.below(3); left > 0; left -= 1) {
      const body = { kind: 'send', to: OBSERVER, text: `@all ${stage.text()}`, wallTimeMs: 0 } as const;
      yield stage.command(stage.dice.pick(...OTHERS), body);
    }
  }

  *#tryToFollow(user: User): Steps {
    const stage = this.#stage;
    const { dice } = stage;

    // The authors change some of the direct messages that the observer has had, and write new ones.
    const received = stage.conversations.all
      .filter(({ kind }) => kind === 'pair')
      .flatMap(({ messages }) => messages.filter(({ text }) => text.startsWith('@all ')));
    for (const [at, { id: message, from }] of received.filter((it) => it.from !== OBSERVER).entries()) {
      // Without any edit, a repeat would have nothing to reveal.
      const change = at === 0 ? 'edit' : dice.weighted({ edit: 3, erase: 1, none: 6 });
      if (change === 'edit') yield stage.command(from, { kind: 'edit', message, text: stage.text() });
      if (change === 'erase') yield stage.command(from, { kind: 'erase', message });
    }
    yield* this.#writeToObserver();
    yield { kind: 'notifications' };

    // It uses its open connections first, and then new ones.
    yield* probeAsUser(stage, user, REQUESTS_OF_USER / 4);
    for (const line of [`0|${OBSERVER}123|${CODE}`, `enter|${OBSERVER}123|${CODE}`, `4|${OBSERVER}123`])
      yield { kind: 'line', by: OBSERVER, client: user.client, line };
    yield { kind: 'repeat', by: OBSERVER, client: user.client };
    yield* connectOthers(stage, user);
    yield* probeAsUser(stage, user, REQUESTS_OF_USER / 4);

    // Finally its client signs up anew, and repeats its commands under that login.
    yield stage.operate({ kind: 'registration', registration: 'open' });
    yield { kind: 'line', by: OBSERVER, client: user.client, line: `1|${OBSERVER}2|${PASSWORD}` };
    yield { kind: 'repeat', by: OBSERVER, client: user.client };
  }
}

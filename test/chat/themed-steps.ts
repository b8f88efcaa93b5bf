/*
 * Among more than a hundred kinds of commands, those that depend on each other rarely meet. So a run has
 * stretches in which most commands come from one "theme". Those are also aimed, because a blind draw is
 * nearly always refused: an edit needs a recent message, and its author on the connection.
 *
 * Even so, an account rarely has two of anything when it loses them. So between the themes, one user gathers
 * zero, one or several of each kind of `belongings.ts`, and then meets a command that ends them.
 */

import { LOGGED_COMMANDS, type CommandBody } from '../../src/chat/commands/index.ts';
import { OPERATOR_COMMANDS, type OperatorCommand } from '../../src/chat/operator/index.ts';
import { clientKey, connectionNumber } from '../../src/chat/ids.ts';
import type { ChatState } from '../../src/chat/state/chat-state.ts';
import { NEXT_RULES } from '../support/next-rules.ts';
import { withTicket } from '../support/with-ticket.ts';
import { AllCommands, type CommandKind } from './all-commands.ts';
import { ENDED_BY } from './belongings.ts';
import { checkedLogin, create, n1, n2, type Chat, type TestConnection } from './harness.ts';
import { NODE, isSuccess } from './inspected-chat.ts';
import { KEYS } from './post-makers.ts';
import type { Dice } from './privacy/dice.ts';
import type { Step } from './random-log.ts';
import { withFactors } from './random-factors.ts';
import { VERSION_WITH } from '../../src/chat/version-table.ts';

export const COMMAND_KINDS = [
  ...LOGGED_COMMANDS.map(({ kind }) => kind).filter((kind) => kind !== 'operate'),
  ...Object.keys(OPERATOR_COMMANDS).map((kind) => `operate ${kind}`),
] as readonly CommandKind[];

const NODE_COMMANDS: ReadonlySet<string> = new Set(
  LOGGED_COMMANDS.flatMap(({ kind, sender }) => (sender === 'node' ? [kind] : [])),
);

/** The weight of each kind. */
type Theme = Partial<Record<CommandKind, number>>;

/** Only the commands of this theme get codes, and change the settings about logins. */
const SECOND_FACTORS: Theme = {
  login: 6,
  create: 1,
  vouch: 2,
  'choose-password': 2,
  'renew-password': 2,
  'make-pass': 1,
  enter: 1,
  'expire-logins': 1,
  'operate settings': 2,
  'operate grant-admin': 1,
  'operate reset': 1,
  'operate login': 1,
  'operate require-sso': 1,
};

const THEMES: readonly Theme[] = [
  SECOND_FACTORS,
  {
    schedule: 4,
    remind: 3,
    save: 1,
    fire: 6,
    'later-change': 2,
    'later-drop': 1,
    section: 2,
    leave: 1,
    'operate delete': 1,
  },
  {
    'user-group': 12,
    'operate grant-admin': 1,
    'operate ban': 1,
    'operate unban': 1,
    'operate purge': 1,
    'operate delete': 1,
  },
  { 'operate invite-team': 2, register: 4, 'operate revoke': 2, 'invitation-email': 2, 'operate delete': 2 },
  {
    alarm: 4,
    'alarm-message': 4,
    'alarm-emailed': 1,
    'operate grant-admin': 2,
    'operate mail': 1,
    'set-mail': 2,
  },
  { 'operate invite': 4, 'operate address': 4, 'set-mail': 2, register: 1, 'operate delete': 2 },
  { 'operate grant-admin': 3, administer: 6, 'operate settings': 3, invitation: 2, 'operate unban': 1 },
  {
    profile: 10,
    picture: 3,
    'set-mail': 2,
    'operate address': 2,
    mail: 2,
    'operate remove-picture': 1,
    delete: 1,
    'operate delete': 1,
  },
  {
    'operate push': 1,
    push: 4,
    app: 4,
    'make-pass': 3,
    'change-password': 2,
    'sign-out': 2,
    'operate log-out': 1,
    'operate ban': 1,
    'operate unban': 3,
  },
  {
    'operate push': 1,
    push: 4,
    unpush: 3,
    'end-push': 1,
    app: 3,
    unapp: 1,
    'log-in-app': 3,
    'make-pass': 2,
    enter: 3,
  },
  {
    'operate login': 2,
    'operate mail': 2,
    'operate require-sso': 1,
    'operate unlink-sso': 1,
    vouch: 2,
    'operate reset': 1,
    'choose-password': 4,
  },
  {
    file: 3,
    files: 2,
    edit: 4,
    erase: 3,
    pin: 2,
    unpin: 1,
    react: 2,
    follow: 2,
    unsay: 1,
    'delete-before': 1,
  },
  {
    'operate hook': 3,
    hook: 3,
    post: 5,
    'edit-post': 3,
    unhook: 2,
    'operate unhook': 1,
    'operate delete': 1,
  },
  {
    join: 4,
    add: 4,
    invite: 2,
    leave: 1,
    remove: 2,
    rank: 2,
    'hand-on': 2,
    'operate owner': 1,
    configure: 1,
  },
  {
    'when-full': 1,
    send: 4,
    join: 2,
    leave: 8,
    'operate restore-room': 2,
    'operate delete-room': 1,
    'purge-step': 1,
  },
  {
    'operate registration': 2,
    'operate make-guest': 4,
    'operate make-member': 1,
    'operate invite': 2,
    register: 2,
    'change-password': 2,
    add: 3,
    leave: 2,
    rank: 2,
    'hand-on': 1,
    'operate owner': 1,
    'operate grant-admin': 1,
    'user-group': 1,
    app: 1,
  },
  { send: 12, file: 3, delivered: 1, configure: 1, 'limit-chat': 1, 'limit-files': 1 },
  { send: 10, file: 6, erase: 2, pin: 1, unpin: 1, 'when-full': 2, 'limit-chat': 1, 'limit-files': 1 },
];
/** These give the commands of every theme something to work on. */
const BASICS: readonly CommandKind[] = ['send', 'send', 'found', 'join'];
const LOGINS: readonly CommandKind[] = ['create', 'login', 'login', 'choose-password'];
/** Each adds one belonging of the sender, or of the user whom it names. */
const GATHERING: readonly CommandKind[] = [
  'push',
  'app',
  'section',
  'save',
  'remind',
  'schedule',
  'thread-read',
  'user-group',
  'alarm',
];

const STEPS_PER_THEME = 80;
const MAX_DRAWS = 20;
const MIN_LOGINS = 3;
/** Above the numbers of the connections that `AllCommands` opens. */
const FIRST_CONNECTION = 10_000;

/** Yields steps without end. Apply each before taking the next, because they depend on the state. */
export function* themedSteps(chat: Chat, state: ChatState, dice: Dice): Generator<Step, never> {
  const commands = new AllCommands(chat, dice, NODE_COMMANDS);
  let nextConnection = FIRST_CONNECTION;
  let usesFactors = false;

  /** Draws commands until the rules would accept one. Asking them changes nothing. */
  function aim(kind: CommandKind, senders: readonly TestConnection[], makers = commands): Step {
    for (let draws = 1; ; draws += 1) {
      const drawn = makers.make(kind);
      const sender = NODE_COMMANDS.has(drawn.kind) ? NODE : dice.among(senders)!;
      const at = { node: sender.node, number: connectionNumber(sender.number) };
      const body = withTicket(chat.machine, at, usesFactors ? withFactors(drawn, chat, dice) : drawn);

      const { result } = NEXT_RULES[state.rules - 1]!(state, at, {
        connection: at.number,
        request: null,
        body,
      });
      if (!isSuccess(result) && draws < MAX_DRAWS) continue;

      const client = chat.machine.clientAt(at.node, at.number);
      const number = client === undefined ? null : chat.machine.client(client)!.next;
      return { kind: 'command', connection: at, number, body };
    }
  }

  function stepOf(theme: Theme): Step {
    if (dice.oneIn(3)) return commands.next();

    const loggedIn = [...state.nodes.values()]
      .flatMap(({ connections }) => Array.from(connections.values(), ({ ref }) => ref))
      .filter((it) => chat.view(it)?.account);
    if (loggedIn.length <= dice.below(MIN_LOGINS))
      return aim(dice.among(LOGINS)!, [{ node: dice.pick(n1, n2), number: (nextConnection += 1) }]);

    return aim(dice.oneIn(5) ? dice.among(BASICS)! : dice.weighted(theme), loggedIn);
  }

  function* gatherAndLose(): Generator<Step> {
    const step = (connection: TestConnection, body: CommandBody, number: number | null = null): Step => ({
      kind: 'command',
      connection,
      number,
      body,
    });
    const operate = (command: OperatorCommand) => step(NODE, { kind: 'operate', operator: 'root', command });
    const connect = () => ({ node: dice.pick(n1, n2), number: (nextConnection += 1) });
    const amount = () => Array.from({ length: dice.pick(0, 1, 1, 2, 3) });

    // The user is new, so that no earlier step has taken their rights.
    const [desk, name] = [connect(), `user${nextConnection}x`];
    const makers = new AllCommands(chat, dice, NODE_COMMANDS, { name: () => name });
    yield operate({ kind: 'registration', registration: 'open' });
    yield step(desk, create(name, 'hash'));
    const inviter = chat.view(desk)?.account?.index;
    if (inviter === undefined) return;

    yield operate({ kind: 'push', push: 'on', contact: 'mailto:root@example.com' });
    yield operate({ kind: 'grant-admin', name });
    for (const kind of ['join', 'found', 'send', 'send'] as const) yield aim(kind, [desk]);
    for (const kind of GATHERING)
      for (const _ of amount()) yield aim(kind, [desk], kind === 'user-group' ? makers : commands);

    // No administrator becomes a guest. Losing that role would also withdraw the invitations.
    yield operate({ kind: 'revoke-admin', name });
    for (const _ of amount())
      yield operate({ kind: 'invite', key: dice.among(KEYS)!, uses: 1, forMs: 1e9, note: '', inviter });
    for (const _ of amount()) {
      const device = connect();
      yield step(device, { kind: 'hello-device', client: clientKey(`${device.number}`), floor: 1 });
      yield step(device, checkedLogin(chat, `${name}123`, true), 1);
    }

    // Deleting ends the most kinds. Nobody becomes a guest while sign-up is open.
    const ending = dice.pick('operate delete', ...(Object.keys(ENDED_BY) as CommandKind[]));
    if (ending === 'operate make-guest') yield operate({ kind: 'registration', registration: 'invited' });
    yield aim(ending, [desk], makers);

    // The themes need the space for their own accounts, and open sign-up.
    yield operate({ kind: 'delete', name });
    yield operate({ kind: 'registration', registration: 'open' });
  }

  const randomTheme = (): Theme =>
    Object.fromEntries(Array.from({ length: 30 }, () => [dice.among(COMMAND_KINDS), 1]));
  for (;;) {
    // The limits that `AllCommands` draws leave no space for a picture.
    const body = { kind: 'limit-files', file: 30, inAll: 2 ** 21, ofSender: 100 } as const;
    yield { kind: 'command', connection: NODE, number: null, body };

    const theme = dice.oneIn(3) ? randomTheme() : dice.among(THEMES)!;
    usesFactors = theme === SECOND_FACTORS && state.rules >= VERSION_WITH.secondFactors;
    for (let at = 0; at < STEPS_PER_THEME; at += 1) yield stepOf(theme);

    usesFactors = false;
    if (state.rules >= VERSION_WITH.guests) yield* gatherAndLose();
  }
}

/* Adds second factors and their settings to random commands, and checks what must hold for them. */

import type { CommandBody } from '../../src/chat/commands/index.ts';
import type { OperatorCommand } from '../../src/chat/operator/index.ts';
import type { FactorFields } from '../../src/chat/rules/second-factors.ts';
import type { ChatState } from '../../src/chat/state/chat-state.ts';
import { isFactorRequired } from '../../src/chat/state/second-factors.ts';
import { NO_PASSWORD } from '../../src/chat/state/settings-and-hooks.ts';
import { isLinked } from '../../src/chat/state/sso-links.ts';
import { SEED, STEP_MS, codeAt } from '../support/authenticator.ts';
import { expectEqual } from '../support/expect-equal.ts';
import type { Chat } from './harness.ts';
import type { Dice } from './privacy/dice.ts';
import type { Step } from './random-log.ts';

const TAKES_FACTOR: readonly CommandBody['kind'][] = [
  'login',
  'create',
  'register',
  'vouch',
  'choose-password',
  'renew-password',
];

export function withFactors(body: CommandBody, { nowMs }: Chat, dice: Dice): CommandBody {
  if (body.kind === 'operate') return { ...body, command: withPolicies(body.command, dice) };
  if (!TAKES_FACTOR.includes(body.kind) || dice.oneIn(3)) return body;

  // The code changes with every third command. It is valid if the phone is at most one step off.
  const wallTimeMs = (nowMs * STEP_MS) / 3;
  const code = codeAt(Math.max(0, wallTimeMs + dice.pick(-2, -1, -1, 0, 0, 1, 1, 2) * STEP_MS));
  const use = dice.pick('otp', 'otp', 'enrol', 'enrol', 'unenrol');
  const doubt = nowMs % 5 === 0 ? { isDateUnsettled: true } : {};
  return { ...body, factor: { use, code, seed: SEED, wallTimeMs }, ...doubt } as CommandBody;
}

function withPolicies(command: OperatorCommand, dice: Dice): OperatorCommand {
  if (command.kind === 'reset' && dice.oneIn(2)) return { ...command, removesFactor: true };
  if (command.kind === 'require-sso' && dice.oneIn(3)) return { ...command, required: 'all' };
  if (command.kind !== 'settings') return command;

  const values = [
    { name: 'secondFactor', value: dice.pick(null, null, '"administrators"', '"all"') },
    { name: 'loginDays', value: dice.pick(null, '1') },
  ];
  return { ...command, values };
}

/**
 * Call this before a step, and its result afterwards. That returns whether a code has opened an account.
 * `accepted` has the time step of each account's last such code, since its factor was turned on.
 */
export function watchFactors(
  chat: Chat,
  state: ChatState,
  step: Step,
  accepted: Map<number, number>,
): () => boolean {
  const guarded = new Set<number>(state.secondFactors.ascending().map(({ account }) => account));
  for (const account of accepted.keys()) if (!guarded.has(account)) accepted.delete(account);

  if (step.kind !== 'command') return () => false;
  const { connection, body } = step;
  const loginOf = () => chat.view(connection)?.account?.index ?? 0;
  const loginBefore = loginOf();

  // A `hello` only resumes the login of its client.
  const isLinkedSignOn =
    body.kind === 'vouch' && state.people.bySsoIdentity.of(body.company).some((it) => isLinked(state, it));
  const needsNoCode = isLinkedSignOn || ['log-in-app', 'enter', 'hello', 'hello-device'].includes(body.kind);

  return () => {
    expectNoLoginWithoutRequiredFactor(state);
    const account = loginOf();
    if (account === loginBefore || !guarded.has(account) || needsNoCode) return false;

    const { code = '', wallTimeMs = 0 } = (body as FactorFields).factor ?? {};
    const window = [-1, 0, 1].map((off) => Math.floor(wallTimeMs / STEP_MS) + off);
    const fresh = window.find((it) => it > (accepted.get(account) ?? -1) && codeAt(it * STEP_MS) === code);
    expectEqual(fresh !== undefined, true, `${body.kind} logs in only with a new code`);
    accepted.set(account, fresh!);
    return true;
  };
}

function expectNoLoginWithoutRequiredFactor(state: ChatState): void {
  const connections = [...state.nodes.values()].flatMap((it) => [...it.connections.values()]);
  for (const { account, app, signIn } of [...state.clients.values(), ...connections]) {
    if (
      account === null ||
      app !== '' ||
      state.secondFactors.has(account) ||
      !isFactorRequired(state, account)
    )
      continue;

    const isOldSignOn = signIn === null && state.accounts.get(account)?.passwordHash === NO_PASSWORD;
    expectEqual(
      signIn?.by === 'sso' || isOldSignOn,
      true,
      'a login without a required factor is by single sign-on',
    );
  }
}

/*
 * What an account can have several of, and the commands that must end all of it. A loop that stops after its
 * first round passes every test in which the account has only one, so the runs must reach each amount.
 */

import type { AccountIndex } from '../../src/chat/ids.ts';
import type { ChatState } from '../../src/chat/state/chat-state.ts';
import { accountWithId } from '../../src/chat/state/people.ts';
import { idOfName } from '../../src/chat/text/account-ids.ts';
import { expectEqual } from '../support/expect-equal.ts';
import { NEXT } from '../support/next-rules.ts';
import { kindOf, type CommandKind } from './all-commands.ts';
import type { Chat } from './harness.ts';
import type { Step } from './random-log.ts';
import { amountOf, everyAmountOf, type Situations } from './situations.ts';

const COUNTS = {
  clients: ({ clients }, it) => [...clients.values()].filter(({ boundTo }) => boundTo === it).length,
  devices: ({ clients }, it) =>
    [...clients.values()].filter(({ account, receivedUpTo }) => account === it && receivedUpTo !== null)
      .length,
  subscriptions: ({ subscriptionsOf }, it) => subscriptionsOf.count(it),
  'app passwords': ({ appsOf }, it) => appsOf.count(it),
  invitations: ({ people }, it) =>
    [...people.invitations.values()].filter(({ inviter }) => inviter === it).length,
  'user groups': ({ userGroupsByAccount }, it) => userGroupsByAccount.count(it),
  'scheduled posts': ({ laterOf }, it) =>
    laterOf.of(it).filter(({ target, status }) => target !== null && status !== 'failed').length,
  'saved items and reminders': ({ laterOf }, it) =>
    laterOf.of(it).filter(({ target }) => target === null).length,
  sections: ({ sectionsOf }, it) => sectionsOf.count(it),
  'thread marks': ({ activityMarks }, it) => activityMarks.get(it)?.threads?.length ?? 0,
  'alarm notices': ({ alarmNoticesOf }, it) => alarmNoticesOf.count(it),
} satisfies Record<string, (state: ChatState, account: AccountIndex) => number>;
type Belonging = keyof typeof COUNTS;

const CREDENTIALS = ['subscriptions', 'app passwords'] as const;

export const ENDED_BY: Partial<Record<CommandKind, readonly Belonging[]>> = {
  'change-password': CREDENTIALS,
  'operate log-out': [...CREDENTIALS, 'devices'],
  'operate reset': [...CREDENTIALS, 'devices'],
  'operate make-guest': [...CREDENTIALS, 'devices', 'invitations', 'user groups'],
  'operate ban': [...CREDENTIALS, 'devices', 'invitations', 'user groups', 'scheduled posts'],
  'operate delete': (Object.keys(COUNTS) as Belonging[]).filter((it) => it !== 'invitations'),
};

export const BELONGING_SITUATIONS = Object.entries(ENDED_BY).flatMap(([kind, belongings]) =>
  belongings.flatMap((it) => everyAmountOf(`${it} at ${kind}`)),
);

/** Call this before a step, and its result if the step has succeeded. */
export function watchBelongings(chat: Chat, state: ChatState, step: Step, reached: Situations): () => void {
  if (step.kind !== 'command' || state.rules < NEXT) return () => {};
  const { body, connection } = step;
  const kind = kindOf(body);

  const name = body.kind === 'operate' && 'name' in body.command ? body.command.name : null;
  const account = name === null ? chat.view(connection)?.account : accountWithId(state, idOfName(name));
  if (!account) return () => {};

  // A guest is not made a guest again, and a client's repeated request is not applied again.
  const isGuestAlready = kind === 'operate make-guest' && state.people.personOf(account.index).isGuest;
  const client = chat.machine.clientAt(connection.node, connection.number as never);
  const isRepeat = client !== undefined && step.number !== chat.machine.client(client)?.next;
  if (isGuestAlready || isRepeat) return () => {};

  const count = (it: Belonging): number => COUNTS[it](state, account.index);
  const before = (ENDED_BY[kind] ?? []).map((it) => [it, count(it)] as const);
  return () => {
    for (const [it, had] of before) {
      // Exempt: sections go as a deleted account leaves its rooms, which can take further commands.
      if (it !== 'sections' || !chat.machine.conversations().hasDepartures)
        expectEqual(count(it), 0, `${it} that are left of ${had} after ${JSON.stringify(body)}`);
      reached.add(amountOf(`${it} at ${kind}`, had));
    }
  };
}

/*
 * An order is a command from an operator of the cluster. Each is declared in one file, with its log fields, rule, route, reply and command line. To
 * add one, copy the most similar order, add its kind to `AUDIT_KINDS` (`state/people.ts`), and list it here.
 */
import type { CommandSource, Decision } from '../rules/command.ts';
import type { Codec } from '../schema/field.ts';
import { oneOf, type ValuesOf } from '../schema/group.ts';
import type { ChatState } from '../state/chat-state.ts';
import { AUDIT_KINDS, type AuditKind } from '../state/people.ts';
import { wallTimeNow } from '../state/conversation-tables.ts';
import { add } from './add.ts';
import { ban } from './ban.ts';
import { clear } from './clear.ts';
import { deletePerson } from './delete.ts';
import { exportPerson } from './export.ts';
import { hook } from './hook.ts';
import { invite } from './invite.ts';
import { address, login, mail } from './login.ts';
import { logOut } from './log-out.ts';
import type { OrderResult, OrderKind } from './order.ts';
import { pushServices } from './push-services.ts';
import { push } from './push.ts';
import { registration } from './registration.ts';
import { removePicture } from './remove-picture.ts';
import { reset } from './reset.ts';
import { revoke } from './revoke.ts';
import { settings } from './settings.ts';
import { unban } from './unban.ts';
import { unhook } from './unhook.ts';
import { purgeMessages } from './purge-messages.ts';
import { welcome } from './welcome.ts';

/** All orders, as `conclave people` lists them. */
export const ORDERS = {
  add,
  reset,
  'log-out': logOut,
  ban,
  unban,
  delete: deletePerson,
  clear,
  unsay: purgeMessages,
  'remove-picture': removePicture,
  export: exportPerson,
  registration,
  invite,
  revoke,
  welcome,
  hook,
  unhook,
  push,
  'push-services': pushServices,
  login,
  mail,
  address,
  settings,
} as const satisfies { readonly [Kind in AuditKind]: OrderKind<Kind> };

type Orders = typeof ORDERS;

/** An order with its fields. Accounts are identified by name or ID. */
export type Order = {
  [Kind in keyof Orders]: { readonly kind: Kind } & ValuesOf<Orders[Kind]['fields']>;
}[keyof Orders];

/** The codec of orders. Each begins with the index of its kind in `AUDIT_KINDS`. */
export const order = oneOf(
  'order',
  Object.fromEntries(AUDIT_KINDS.map((kind) => [kind, ORDERS[kind].fields])),
) as unknown as Codec<Order>;

/** Decides an order. A successful one gets an audit entry that names the operator. */
export function decideOrder(
  state: ChatState,
  _ref: unknown,
  { by, order }: { readonly by: string; readonly order: Order },
  from: CommandSource,
): Decision<never> {
  const decide = ORDERS[order.kind].decide as (
    state: ChatState,
    order: Order,
    from: CommandSource,
    by: string,
  ) => OrderResult | Decision<never>;
  const outcome = decide(state, order, from, by);
  if ('result' in outcome) return outcome;
  const { subject, changes, note = '', count = 0 } = outcome;
  // `deed` is the stored name of an audit entry.
  const number = state.people.deedsEver + 1;
  const deed = { number, atMs: wallTimeNow(state), by, what: order.kind, subject, note };
  return {
    result: { kind: 'ordered', subject, count },
    changes: [...changes, { kind: 'appendAudit', entry: deed }],
  };
}

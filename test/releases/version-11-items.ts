import { NO_MESSAGE, type AccountIndex } from '../../src/chat/ids.ts';
import { NO_TIME, type LaterItem } from '../../src/chat/state/later.ts';
import { SSO_REQUIRED } from '../../src/chat/state/login-and-mail.ts';
import { LIFETIME_START, loginDaysOf } from '../../src/chat/state/login-lifetime.ts';
import { isCrossed } from '../../src/chat/state/messages/message-codec.ts';
import { isBuiltIn } from '../../src/chat/state/posting-bots.ts';
import { factorPolicyOf } from '../../src/chat/state/second-factors.ts';
import { count, linesOf, stateOf } from './snapshot-contents.ts';

/** Counts what version 11 of the rules added to a snapshot of the chat. */
export function countVersion11Items(snapshot: readonly Uint8Array[]) {
  const state = stateOf(snapshot);
  const { accounts, clients, people, settings } = state;
  const persons = [...accounts.values()].map(({ index }) => people.personOf(index));
  const connections = [...state.nodes.values()].flatMap((node) => [...node.connections.values()]);
  const factors = [...state.secondFactors.values()];
  const lines = linesOf(state);

  const ownersOf = (records: Iterable<{ readonly account: AccountIndex }>): string[] =>
    [...records].flatMap(({ account }) => accounts.get(account)?.name ?? []).sort();

  return {
    secondFactor: factorPolicyOf(state),
    usersWithFactor: ownersOf(factors),
    usersWithWrongCode: ownersOf(factors.filter((it) => it.failures === 1)),
    usersWithLostFactor: ownersOf(persons.filter((it) => it.hasLostFactor)),
    hasLogoutForFactor: connections.some((it) => it.loggedOutBecause === 'second-factor'),
    ssoRequired: settings.get(SSO_REQUIRED)?.value,
    loginDays: loginDaysOf(state),
    hasLifetimeStart: settings.has(LIFETIME_START),
    signInMethods: new Set(connections.flatMap((it) => it.signIn?.by ?? [])),
    inheritedSignIns: count(clients.values(), (it) => it.signIn?.isInherited),
    usersWithLoginCode: ownersOf(persons.filter((it) => it.loginCodeSignIn)),
    usersWithSubscription: ownersOf([...state.subscriptions.values()].filter((it) => it.signIn)),
    crossedPosts: count(lines, isCrossed),
    sections: [...state.levels.values()].flatMap((it) => it.section || []).sort(),
    userGroupMembers: ownersOf(state.userGroupMembers.values()),
    userGroupAuditEntries: count(people.auditLog.values(), (it) => it.isUserGroup),
    later: Array.from(state.later.values(), describeItem).sort(),
    laterItemsEver: persons.reduce((sum, it) => sum + it.laterItemsEver, 0),
    sentReminders: count(lines, (it) => isBuiltIn(state, it.sender)),
  };
}

/** Lists the fields that are set, without the times, which differ between recordings. */
function describeItem({ status, message, target, repeat, postedMs, failure, text }: LaterItem): string {
  const parts = [
    status,
    message !== NO_MESSAGE && 'message',
    target && `${target.kind} ${target.name}`,
    repeat.split(' ').at(-1),
    postedMs !== NO_TIME && 'posted',
    failure?.reason,
    text,
  ];
  return parts.filter(Boolean).join(', ');
}

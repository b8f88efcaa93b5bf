/* Random fields for the commands of alarms. `all-commands.ts` has the other commands. */

import type { AccountIndex } from '../../src/chat/ids.ts';
import type { Chat } from './harness.ts';

export function alarmMakers(
  chat: Chat,
  pick: <const Value>(...values: readonly Value[]) => Value,
  account: () => AccountIndex,
) {
  return {
    alarm: () => ({
      fault: pick('down', 'disk', 'disk'),
      node: pick('n1', 'n2'),
      verdict: pick('faulty', 'faulty', 'well', 'unknown', 'removed'),
      text: pick('Alarm: a fault.', 'Alarm over: no fault.'),
    }),
    'alarm-message': () => ({ account: pick(account(), ...chat.machine.people().alarms.nextRecipients) }),
    'alarm-emailed'() {
      const email = pick(undefined, ...chat.machine.people().alarms.emails);
      return { account: email?.account ?? account(), number: email?.number ?? 1 };
    },
  };
}

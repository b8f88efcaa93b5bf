import * as fc from 'fast-check';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { fittedStep, interleaved, type RandomLog } from './random-conversations.ts';

const room = fc.constantFrom('#hall', '#Den');
const hook = fc.constantFrom('disk', 'Disk', 'build', 'no name');
const key = fc.constantFrom('h1', 'h2', 'h3');
const bot = fc.constantFrom('disk-bot', 'build-bot');
const address = fc.nat(10).map((it) => `https://push.example/${it}`);

const operatorCommand: fc.Arbitrary<OperatorCommand> = fc.oneof(
  fc.record({ kind: fc.constant('hook' as const), room, name: hook, key }),
  fc.record({ kind: fc.constant('unhook' as const), room, name: hook }),
  fc.record({
    kind: fc.constant('push' as const),
    push: fc.constantFrom('on', 'on', 'on', 'off'),
    contact: fc.constantFrom('', 'mailto:a@b.example'),
  }),
  fc.record({
    kind: fc.constant('push-services' as const),
    services: fc.constantFrom('', 'push.example:443'),
  }),
  fc.record({
    kind: fc.constant('reset' as const),
    name: bot,
    passwordHash: fc.constant('x'),
    forMs: fc.constant(1),
  }),
  fc.record({ kind: fc.constant('ban' as const), name: bot, note: fc.constant('') }),
  fc.record({ kind: fc.constantFrom('unban' as const, 'delete' as const, 'log-out' as const), name: bot }),
);

/** Commands for webhooks and push notifications, and commands that target webhook bots. */
const webhookOrPushCommand: fc.Arbitrary<CommandBody> = fc.oneof(
  { weight: 5, arbitrary: fc.record({ kind: fc.constant('hook' as const), room, name: hook, key }) },
  { weight: 6, arbitrary: fc.record({ kind: fc.constant('post' as const), key, text: fc.constant('x') }) },
  fc.record({ kind: fc.constant('unhook' as const), room, name: hook }),
  fc.record({ kind: fc.constant('leave' as const), room }),
  fc.record({
    kind: fc.constantFrom('remove' as const, 'invite' as const, 'hand-on' as const),
    room,
    name: bot,
  }),
  fc.record({
    kind: fc.constant('rank' as const),
    room,
    name: bot,
    rank: fc.constantFrom('operator' as const, 'banned' as const, 'none' as const),
  }),
  fc.record({
    kind: fc.constant('send' as const),
    to: bot,
    text: fc.constant('x'),
    wallTimeMs: fc.constant(1e12),
  }),
  fc.record({ kind: fc.constant('notice' as const), to: bot, text: fc.constant('x') }),
  {
    weight: 5,
    arbitrary: fc.record({
      kind: fc.constant('push' as const),
      address,
      key: fc.constantFrom('p1', 'p2'),
      auth: fc.constant('a'),
    }),
  },
  fc.record({ kind: fc.constantFrom('unpush' as const, 'end-push' as const), address }),
  fc.record({ kind: fc.constant('sign-push' as const), key: fc.constantFrom('s1', 's2') }),
  {
    weight: 5,
    arbitrary: fc.record({
      kind: fc.constant('operate' as const),
      operator: fc.constant('root'),
      command: operatorCommand,
    }),
  },
);

/** Interleaves these commands with the steps of another random log. */
export const withHooks = (log: RandomLog): RandomLog => interleaved(log, fittedStep(webhookOrPushCommand));

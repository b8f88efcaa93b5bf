/* A real state machine without Raft, behind the operators' routes for accounts and settings. */

import Fastify from 'fastify';
import { ChatMachine } from '../../../../src/chat/chat-machine.ts';
import type { CommandBody } from '../../../../src/chat/commands/index.ts';
import type { OperatorCommand } from '../../../../src/chat/operator/index.ts';
import { addPeopleRoutes } from '../../../../src/transport/http/admin/people-routes.ts';
import { addSettingsRoutes } from '../../../../src/transport/http/admin/settings-routes.ts';
import { Chat, n1 } from '../../../chat/harness.ts';
import { NEXT, NEXT_RULES } from '../../../support/next-rules.ts';
import { adminSourceWith } from './stub-admin-source.ts';

/** The cluster uses version `rules`, and its release supports up to `newestRules`. */
export function operatedChat(rules = NEXT, newestRules = rules) {
  const chat = new Chat(
    { accounts: 1_000 },
    { version: rules, machine: new ChatMachine({ rules: NEXT_RULES }) },
  );
  const submit = (body: CommandBody) => chat.do({ node: n1, number: 0 }, body);
  const operate = (command: OperatorCommand) => submit({ kind: 'operate', operator: 'root', command });

  /** Another operator's commands. Each enters the log just before the routes' next command of that kind. */
  const overtaking = new Map<OperatorCommand['kind'], OperatorCommand>();
  const app = Fastify();
  const source = adminSourceWith({
    sharedSettings: () => ({ stored: {}, nodes: [] }),
    people: {
      newestRules,
      views: () => chat.machine.people(),
      conversations: () => chat.machine.conversations(),
      wallTimeMs: Date.now,
      operate(_operator, command, done) {
        const other = overtaking.get(command.kind);
        if (other !== undefined) operate(other);
        done('done', operate(command));
      },
    },
  });
  addPeopleRoutes(app, source.people, source);
  addSettingsRoutes(app, source);

  /** Returns the body of the reply. */
  const request = async (method: 'GET' | 'POST' | 'DELETE', url: string, payload?: object) =>
    (await app.inject({ method, url, ...(payload !== undefined && { payload }) })).json();
  return { chat, submit, operate, overtaking, request };
}

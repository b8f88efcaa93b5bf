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

  const app = Fastify();
  const source = adminSourceWith({
    sharedSettings: () => ({ stored: {}, nodes: [] }),
    people: {
      newestRules,
      views: () => chat.machine.people(),
      conversations: () => chat.machine.conversations(),
      wallTimeMs: Date.now,
      operate: (_operator, command, done) => done('done', operate(command)),
    },
  });
  addPeopleRoutes(app, source.people, source);
  addSettingsRoutes(app, source);

  /** Returns the body of the reply. */
  const request = async (method: 'GET' | 'POST' | 'DELETE', url: string, payload?: object) =>
    (await app.inject({ method, url, ...(payload !== undefined && { payload }) })).json();
  return { chat, submit, operate, request };
}

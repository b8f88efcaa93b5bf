import { accountIndex, conversationIndex } from '../../../src/chat/ids.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import type { ExternalCommand } from '../../../src/transport/pipe/submissions.ts';
import { deviceAccount, wildAccount } from '../clients/workload.ts';
import type { ReferenceConversations } from '../oracle/reference-conversations.ts';
import type { Stream } from './dice.ts';
import type { NodeHost } from './node-host.ts';
import { MS } from './settings.ts';
import type { World } from './world.ts';

type Part = Extract<CommandBody, { readonly kind: 'purge-step' }>['part'];

const EVERY_MS = 15;

/** Imports a room with this one member, and a message of somebody else. `number` makes its name unique. */
function importFor(member: number, number: number): ExternalCommand {
  const line = { kind: 'text', text: 'minutes', by: 0, laterMs: 1_500_000_000_000 } as const;
  const members = [{ account: accountIndex(member), rank: 'member' }] as const;
  return {
    kind: 'bring',
    origin: `lonely ${number}`,
    beginning: { kind: 'room', name: `#lonely${number}`, topic: '', aside: '' },
    after: 0,
    authors: [{ account: accountIndex(0), name: 'gone~' }],
    lines: [{ ...line, answersBeforeMs: 0, reactions: [], file: null, isPinned: false }],
    opening: { members, entry: 'invited', shows: 'all', writes: 'all', topics: 'all' },
  };
}

/**
 * A simulated operator who repairs a full chat: purges accounts, and restores or deletes abandoned rooms. It
 * uses random nodes, and waits for no reply.
 */
export class CleanupOperator {
  readonly #world: World;
  readonly #stream: Stream;

  constructor(world: World) {
    this.#world = world;
    this.#stream = world.dice.of('cleanup');
  }

  begin(): void {
    this.#world.in(this.#stream.skewed(EVERY_MS * MS), () => {
      if (!this.#world.isFaultPhase) return;
      this.#act();
      this.begin();
    });
  }

  #act(): void {
    const stream = this.#stream;
    const { servingHosts } = this.#world;
    if (servingHosts.length === 0) return;

    const host = stream.pick(servingHosts);
    const conversations = this.#world.model.conversations!;
    const abandoned = conversations.all.filter(({ status }) => status === 'abandoned');
    const hasWebhooks = conversations.hooks.hooks.length > 0;
    if (stream.chance(hasWebhooks ? 0.3 : 0.07)) return this.#purge(host, conversations);
    if (abandoned.length > 0) return this.#restoreOrDelete(host, stream.pick(abandoned).number);
    if (stream.chance(0.15)) this.#abandonRoom(host, conversations.all.length + 1);
  }

  /** Imports a room for one shared account, and deletes it. Clients alone seldom abandon a room. */
  #abandonRoom(host: NodeHost, number: number): void {
    const user = [...this.#world.model.accounts.values()].find(({ name }) => /^w\d$/.test(name));
    if (user === undefined) return;

    host.act(({ service }) => service.nodeCommands.submit(importFor(user.index, number), () => undefined));
    this.#operate(host, { kind: 'delete', name: user.name });
  }

  #restoreOrDelete(host: NodeHost, number: number): void {
    const stream = this.#stream;
    if (stream.chance(0.4)) return this.#operate(host, { kind: 'delete-room', number });

    const name = stream.chance(0.8) ? deviceAccount(stream.below(2)) : wildAccount(stream);
    this.#operate(host, { kind: 'restore-room', number, name, newName: stream.pick(['', '', '#den']) });
  }

  /**
   * Purges a webhook's creator, or else the sender of a random line, who may be deleted. The steps name every
   * webhook, line and room of the chat, so the rules must spare those of others.
   */
  #purge(host: NodeHost, { lines, hooks, all }: ReferenceConversations): void {
    if (lines.size === 0) return;
    const stored = [...lines.values()];
    const { sender, from } =
      stored.find((it) => it.sender === hooks.hooks[0]?.creator) ?? this.#stream.pick(stored);
    const account = accountIndex(sender);
    const rooms = all.filter(({ kind, status }) => kind === 'room' && status !== 'gone');
    const parts: readonly Part[] = [
      ...hooks.hooks.map(({ bot }): Part => ({ kind: 'webhook', bot: accountIndex(bot.index) })),
      { kind: 'lines', messages: stored.map(({ id }) => id) },
      ...rooms.map(({ number }): Part => ({ kind: 'room', room: conversationIndex(number) })),
    ];

    this.#operate(host, { kind: 'purge', name: from, sinceMs: 0, accounts: 1 });
    host.act(({ service }) => {
      for (const part of parts)
        service.nodeCommands.submit({ kind: 'purge-step', account, part }, () => undefined);
    });
  }

  #operate(host: NodeHost, command: OperatorCommand): void {
    this.#world.record({ kind: 'operator', what: `orders at ${host.id}: ${JSON.stringify(command)}` });
    host.act(({ service }) => service.nodeCommands.operate('keeper', command, () => undefined));
  }
}

import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { conversationReply } from '../../../src/chat/protocol/replies.ts';
import { parseLine } from '../../../src/chat/protocol/requests.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { n1 } from '../harness.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import { withTicket } from '../../support/with-ticket.ts';
import { blocking } from '../views/blocking-views.ts';
import { NamedUsers } from './named-users.ts';

const replyOf = (result: ChatResult): string =>
  result.kind === 'done' || result.kind === 'refused' ? conversationReply(result).text : result.kind;

export const ALL = { direction: 'before', from: Infinity, max: 100 } as const;

/** A test chat whose users type lines of the pipe protocol, and get the reply as text. */
export class TypingUsers extends NamedUsers {
  /** The version of the rules that a new instance starts with. */
  static readonly version: number = NEWEST;
  /** The time of the node's clock, which each `send` reports. */
  wallTimeMs = 0;

  constructor(...names: readonly string[]) {
    super(names, { version: new.target.version });
  }

  /** Switches to the newest version of the rules. */
  upgraded(): this {
    this.chat.machine.behaviourChanged(NEWEST);
    return this;
  }

  /** Adds an upload ticket to a command with files, as a node does. */
  override do(name: string, body: CommandBody): ChatResult {
    return super.do(name, withTicket(this.chat.machine, this.connectionOf(name), body));
  }

  /** Runs a line as this user, and returns the reply. */
  type(name: string, line: string): string {
    const { request } = parseLine(line, { maxPatternLength: 100 });
    if (request.kind === 'invalid') return request.why;
    const timed = request.kind === 'send' ? { ...request, wallTimeMs: this.wallTimeMs } : request;
    const body = request.kind === 'hook' ? { ...request, key: request.code } : timed;
    return replyOf(this.do(name, body as CommandBody));
  }

  /** Runs a command that a node submits itself, and returns the reply. */
  asNode(body: CommandBody): string {
    return replyOf(this.chat.do({ node: n1, number: 0 }, body));
  }

  asOperator(command: OperatorCommand): string {
    return this.asNode({ kind: 'operate', operator: 'root', command });
  }

  /** Types each line, and returns the last reply. */
  typeAll(name: string, ...lines: readonly string[]): string {
    return lines.map((line) => this.type(name, line)).at(-1) ?? '';
  }

  texts(name: string, room: string): readonly string[] | string {
    const page = blocking(this.views).page(this.account(name), room, ALL);
    return typeof page === 'string'
      ? page
      : page.lines.filter(({ kind }) => kind === 'text').map(({ text }) => text);
  }

  room(name: string, room: string) {
    const found = blocking(this.views)
      .rooms(this.account(name))
      .find((it) => it.name === room);
    return found && { ...found, talk: found.talk };
  }

  ownerOf(room: string, viewer: string): string | undefined {
    const members = blocking(this.views).members(this.account(viewer), room);
    return typeof members === 'string' ? members : members.find(({ role }) => role === 'owner')?.name;
  }
}

/** `TypingUsers` in a cluster that has not run `conclave upgrade` since 0.5. */
export class TypingUsersOnVersion5 extends TypingUsers {
  static override readonly version = 5;
}

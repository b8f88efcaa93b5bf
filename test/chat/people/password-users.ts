import { expect } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { NEXT, NEXT_RULES } from '../../support/next-rules.ts';
import { TypingUsers } from '../conversations/typing-users.ts';
import { create, type TestConnection } from '../harness.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';

export const RESERVED = 'was used recently, and stays reserved for up to 30 days';
export const HASH = 'a hash';

/** Ann, bob and eve have passwords, and sam has none. */
export class PasswordUsers extends TypingUsers {
  static override readonly version: number = NEXT;
  readonly #connections = new Map<string, TestConnection>();

  constructor() {
    super();
    for (const name of ['ann', 'bob', 'eve']) this.signUp(name);
    this.signUp('sam', null);
  }

  override connectionOf(name: string): TestConnection {
    return this.#connections.get(name)!;
  }

  /** Returns `created`, or the reason for the refusal. */
  signUp(name: string, passwordHash: string | null = HASH): string {
    return this.signUpBy(name, create(name, passwordHash));
  }

  /** `signUp` with another command, such as `register`. */
  signUpBy(name: string, body: CommandBody): string {
    this.#connections.set(name, this.chat.connect());
    const result = this.do(name, body);
    return result.kind === 'refused' ? result.why : result.kind;
  }

  /** Lets a deleted account leave only one room with each command. */
  limitRooms(): void {
    const limits = { ...this.chat.machine.freeze().conversations.limits, roomsOfAccount: 5 };
    this.asNode({ kind: 'configure', limits });
  }

  deleteUser(name: string): void {
    expect(this.asOperator({ kind: 'delete', name })).toBe('ordered');
    while (this.views.hasDepartures) this.asNode({ kind: 'depart' });
  }

  /** @param only whom it admits. Empty if no operator has chosen that. */
  turnOnSso(only: string): void {
    const provider = { issuer: 'https://sso.example', client: 'chat', secret: '', name: 'SSO', only };
    this.asOperator({ kind: 'login', login: 'on', ...provider, mail: 'verified', days: 30 });
  }

  trimAll(): void {
    do this.asNode({ kind: 'trim' });
    while (this.views.needsTrimming);
  }

  /** Goes on with a copy from a snapshot. */
  restore(): void {
    const { machine } = this.chat;
    this.chat.machine = copyOf(machine, NEXT_RULES);
    expect(this.chat.machine.recomputeHash()).toBe(machine.stateHash());
  }
}

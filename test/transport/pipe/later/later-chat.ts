import { readLaterItem } from '../../../../src/client/later.ts';
import { readChat } from '../../../../src/client/rooms.ts';
import { ANN, GuardedChat, type Caller } from '../access/guarded-chat.ts';

/** The chat's clock starts on this Friday, at 08:00. */
export const NINE = '2027-01-15T09:00:00.000Z';
export const TEN = '2027-01-15T10:00:00.000Z';
export const DAILY = 'mon,tue,wed,thu,fri,sat,sun 09:00 UTC';

/** The lines of a query's answer, without their tags. */
export const rowsOf = (caller: Caller, query: string): string[] =>
  caller
    .must(query)
    .reply.split('\n')
    .slice(0, -1)
    .map((line) => line.split('|').slice(2).join('|'));

/** ann and bob on a device each, in bob's room #ops. */
export class LaterChat extends GuardedChat {
  bob = this.caller().must('1|bob|secret', 'create|#ops');
  ann = this.caller().must(ANN, 'join|#ops');

  items(caller = this.ann) {
    return rowsOf(caller, 'later').map(readLaterItem);
  }

  chatOf(name: string, caller = this.ann) {
    return rowsOf(caller, 'chats')
      .map(readChat)
      .find((it) => it.name === name);
  }

  textOf(id: number): string | undefined {
    return this.machine.exportViews().text(id as never)?.text;
  }

  /** The stored texts of an author, in all conversations. */
  textsBy(name: string): string[] {
    const views = this.machine.exportViews();
    const lines = [...views.rooms(), ...views.pairs()].flatMap(({ index }) => [...views.textsIn(index)]);
    return lines.filter(({ from }) => from === name).map(({ text }) => text);
  }

  /** Sends a message of bob to #ops, and returns its ID. */
  write(text: string): number {
    this.bob.must(`3|#ops|${text}`);
    return this.machine.nextMessageId - 1;
  }

  /** Submits a node's command. */
  submit(body: object): void {
    this.base.harness.n1.service.nodeCommands.submit(body as never, () => {});
    this.base.harness.settle();
  }
}

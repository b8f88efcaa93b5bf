import { textWithFile } from '../../../src/chat/text/file-address.ts';
import { withTicket } from '../../support/with-ticket.ts';
import { QueryChat } from './query-chat.ts';
import { searchAll } from './search-all.ts';

/** Ann and bob are in #hall. */
export class FileChat extends QueryChat {
  #fileCount = 0;

  constructor() {
    super(['ann', 'bob']);
    this.type('ann', 'create|#hall');
    this.type('bob', 'join|#hall');
  }

  /** Sends a message with these files as ann, and returns the ID of its first line. */
  post(caption: string, names: readonly string[]): number {
    if (names.length === 0) return this.type('ann', `3|#hall|${caption || 'nothing'}`);

    const parts = names.map((name, at) => {
      this.#fileCount += 1;
      const id = `6085${`${this.#fileCount}`.padStart(28, 'a')}`;
      const file = { id, name, type: 'image/png', bytes: 300 };
      const address = { ...file, width: 8, height: 6, isGone: false };
      return { text: textWithFile(at === 0 ? caption : '', address), file: { ...file, checksum: 'ff' } };
    });

    const body = { kind: 'files', target: { kind: 'conversation', to: '#hall' }, parts } as const;
    const result = this.do('ann', withTicket(this.chat.machine, this.connectionOf('ann'), body));
    if (result.kind === 'refused') throw new Error(JSON.stringify(result));
    return this.views.last - names.length + 1;
  }

  /** Posts enough to move everything before it into full slabs. */
  pad(): this {
    this.repeat('bob', 20, `3|#hall|${'-'.repeat(500)}`);
    return this;
  }

  /** Searches as bob, and returns the IDs of the lines found, newest first. */
  find(typed: string): readonly number[] {
    const finish = this.disk.finish.bind(this.disk);
    return searchAll(this.views, this.account('bob'), typed, { finish }).map(({ id }) => id);
  }
}

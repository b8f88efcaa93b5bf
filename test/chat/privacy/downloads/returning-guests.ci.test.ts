import { describe, expect, it, onTestFinished } from 'vitest';
import { PASSWORD } from '../run.ts';
import { FileChat, REQUESTS, fileNumbered } from './file-chat.ts';

describe('a guest who is brought back into a group conversation', () => {
  it('downloads only the files that were posted since, unlike a member who returns with her', async () => {
    const chat = new FileChat();
    onTestFinished(() => chat.close());
    const must = (name: string, ...lines: readonly string[]): void => {
      for (const line of lines) expect(chat.send(name, line), line).toBe(true);
    };
    for (const name of ['ann', 'ben', 'gus']) chat.signIn(name, `1|${name}|${PASSWORD}`);
    chat.operate({ kind: 'registration', registration: 'invited' });
    chat.operate({ kind: 'make-guest', name: 'gus' });
    chat.signIn('gus');
    must('ann', 'create|#acme|invited', 'add|#acme|ben', 'add|#acme|gus', 'talk|ben,gus');

    const rooms = chat.machine.exportViews().rooms();
    const group = rooms.find((it) => it.groupAccounts !== null)!.name;
    const post = () => {
      const file = chat.upload();
      must('ann', `file|${group}|${file.id}|`);
      return { file, id: chat.lastId };
    };

    // A node that has served a file to her before must not remember that.
    const before = post();
    expect((await chat.download('gus', before.file)).status).toBe(200);
    for (const name of ['ben', 'gus']) must(name, `leave|${group}`);
    const meanwhile = post();
    must('ann', 'talk|ben,gus');
    const since = post();

    expect((await chat.download('gus', since.file)).status).toBe(200);
    for (const { file, id } of [before, meanwhile]) {
      expect((await chat.download('ben', file)).status).toBe(200);
      for (const request of REQUESTS)
        for (const carrier of [null, id, since.id])
          expect(await chat.download('gus', file, carrier, request)).toEqual(
            await chat.download('gus', fileNumbered(0), carrier, request),
          );
    }
  });
});

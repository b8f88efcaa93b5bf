/*
 * Old messages move from memory to the history file. The tiny sizes below move nearly all of them there.
 *
 * IRC reply numbers: 366 end of member list (JOIN is done).
 */

import { expect, it, onTestFinished } from 'vitest';
import { HistoryFile } from '../../../src/disk/history-file.ts';
import { LineClient } from '../../support/line-client.ts';
import { MemoryFile } from '../../support/memory-file.ts';
import { until } from '../../support/until.ts';
import { IrcChat } from './irc-harness.ts';

it('CHATHISTORY reads the history file without blocking', async () => {
  const sizes = { slabBytes: 2_000, warmBytes: 0, pageBytes: 128, cachedPages: 512 };
  const file = new HistoryFile(new MemoryFile(setImmediate), (error) => expect.fail(error.message), sizes);
  const chat = await IrcChat.start(undefined, file);
  onTestFinished(() => chat.stop());
  const ann = await LineClient.connect({ host: '127.0.0.1', port: chat.pipePort });
  onTestFinished(() => ann.destroy());
  for (const line of [
    '1|ann',
    'create|#tea',
    'room|#tea|shows|all',
    ...Array.from({ length: 200 }, (_, at) => `3|#tea|line ${at}`),
  ])
    await ann.ask(line);
  await until('the messages are in the file', () => file.status.unwrittenBytes === 0);

  const bob = await chat.logIn('bob', { capabilities: 'batch server-time draft/chathistory' });
  bob.send('JOIN #tea');
  await bob.until(/ 366 /);
  const before = file.status;

  bob.send('CHATHISTORY AFTER #tea timestamp=1970-01-01T00:00:01.000Z 50');
  await bob.until(/BATCH -/);
  expect(bob.lines.flatMap((line) => /PRIVMSG #tea :line (\d+)/.exec(line)?.[1] ?? []).map(Number)).toEqual(
    Array.from({ length: 50 }, (_, at) => at),
  );
  // The file was read, but only asynchronously.
  expect(file.status.reads).toBeGreaterThan(before.reads);
  expect(file.status.blockingReads).toBe(before.blockingReads);
});

it("CHATHISTORY does not give a deleted account's messages the nick of its successor", async () => {
  const chat = await IrcChat.start();
  onTestFinished(() => chat.stop());
  const bob = await chat.logIn('bob', { capabilities: 'batch server-time draft/chathistory' });
  bob.send('JOIN #tea');
  await bob.until(/ 366 /);
  // The first carla writes, and deletes her account (`5|id`). Then a second carla signs up and writes.
  for (const lines of [['3|#tea|first holder', '5|carla123'], ['3|#tea|second holder']]) {
    const carla = await LineClient.connect({ host: '127.0.0.1', port: chat.pipePort });
    onTestFinished(() => carla.destroy());
    for (const line of ['1|carla', 'join|#tea', ...lines]) await carla.ask(line);
  }
  await bob.until(/^:carla!\S+ QUIT/);
  await bob.until(/second holder/);

  bob.send('CHATHISTORY LATEST #tea * 50');
  await bob.until(/:carla\[gone\]!\S+ PRIVMSG #tea :first holder/);
  expect(await bob.until(/second holder/)).toMatch(/ :carla!/);
});

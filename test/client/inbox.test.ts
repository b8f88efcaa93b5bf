/*
 * `Inbox` queues pushed messages until a caller takes them with `next`. `withdraw` drops messages that went
 * back to the server's mailbox, unless a caller is already handling them.
 */

import { describe, expect, it } from 'vitest';
import { Inbox } from '../../src/client/inbox.ts';

const message = (id: number) => ({ id, from: 'ann', time: '', text: `text ${id}` });

describe('Inbox', () => {
  it('gives each message to one waiting caller, in order', async () => {
    const inbox = new Inbox();
    inbox.add(message(1));
    const [first, second, third] = [inbox.next(), inbox.next(), inbox.next()];
    inbox.add(message(2));
    inbox.add(message(3));
    expect((await Promise.all([first, second, third])).map((received) => received?.id)).toEqual([1, 2, 3]);
  });

  it('ignores a redelivered message until its first copy is finished or withdrawn', async () => {
    const inbox = new Inbox();
    inbox.add(message(1));
    inbox.add(message(2));
    await inbox.next();

    // A caller is handling message 1, so only 2 is withdrawn, and only its second copy is queued.
    inbox.withdraw([1, 2]);
    inbox.add(message(1));
    inbox.add(message(2));
    expect((await inbox.next())?.id).toBe(2);

    inbox.markFinished(1);
    inbox.add(message(1));
    expect((await inbox.next())?.id).toBe(1);

    inbox.add({ ...message(1), time: 'in a new chat' });
    expect(inbox.size).toBe(1);
  });

  it("rejects with the interruption's error once it is empty, until it is reopened", async () => {
    const inbox = new Inbox();
    const waiting = inbox.next();
    inbox.interrupt(new Error('logged out'));
    await expect(waiting).rejects.toThrow('logged out');

    // A queued message is still returned before the error.
    inbox.add(message(1));
    expect((await inbox.next())?.id).toBe(1);
    await expect(inbox.next()).rejects.toThrow('logged out');

    inbox.open();
    const next = inbox.next();
    inbox.add(message(2));
    expect((await next)?.id).toBe(2);
  });

  it('resolves with null for an aborted caller, and for all callers once closed', async () => {
    const inbox = new Inbox();
    const controller = new AbortController();
    const [aborted, waiting] = [inbox.next(controller.signal), inbox.next()];
    controller.abort();
    expect(await aborted).toBeNull();
    inbox.add(message(1));
    expect((await waiting)?.id).toBe(1);
    inbox.add(message(2));
    inbox.close();
    expect(await inbox.next()).toBeNull();
  });
});

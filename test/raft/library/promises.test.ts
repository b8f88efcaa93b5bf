/*
 * `PromisedLog` wraps the callback-based log in promises. A rejection has the code NOT_DONE if the command
 * certainly had no effect, and IN_DOUBT if it may still be applied. The log reports a command as
 * `applied(id, index, result)`, `voided` (it will never be applied) or `lost` (its outcome is unknown).
 * Submissions and reads each get the IDs 1, 2, and so on. No test depends on the index given to `applied`.
 * `setLeftOut` reports whether the replica is removed from its cluster.
 */

import { describe, expect, it } from 'vitest';
import { readId, submissionId, type OrderedLog, type SubmitAnswer } from '../../../src/base/ordered-log.ts';
import { PromisedAdmin } from '../../../src/raft/library/administration.ts';
import { PromisedLog, ProposalError } from '../../../src/raft/library/promises.ts';

/** A stub log that never reports results itself; the tests do that by calling `PromisedLog`. */
class StubLog implements OrderedLog {
  answer: SubmitAnswer['kind'] = 'accepted';
  /** Whether a submitted command counts as already sent, so that it cannot be withdrawn. */
  numbered = false;
  submitted = 0;
  #reads = 0;

  submit(): SubmitAnswer {
    if (this.answer === 'refused') return { kind: 'refused', reason: 'full' };
    this.submitted += 1;
    return { kind: 'accepted', id: submissionId(this.submitted) };
  }

  withdraw(): 'withdrawn' | 'in-doubt' {
    return this.numbered ? 'in-doubt' : 'withdrawn';
  }

  read() {
    this.#reads += 1;
    return readId(this.#reads);
  }

  leader(): null {
    return null;
  }
}

const command = Uint8Array.of(1);
const outcomeOf = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'resolved',
    (error: unknown) => (error instanceof ProposalError ? error.code : String(error)),
  );

it('PromisedAdmin does not claim that nothing changed when a refusal’s outcome is unknown', async () => {
  const why = 'leadership changed: it may have been made or not';
  const admin = new PromisedAdmin((_request, done) => done({ kind: 'refused', why }));
  await expect(admin.removeMember('n1')).rejects.toMatchObject({
    code: 'REFUSED',
    message: `Refused: ${why}.`,
  });
});

describe('PromisedLog', () => {
  it('resolves a proposal with its result, and a read once it is safe', async () => {
    const log = new PromisedLog<string>(new StubLog());
    const [proposal, read] = [log.propose(command), log.read()];
    log.applied(submissionId(1), 7, 'done');
    log.readSafe(readId(1));
    expect(await proposal).toBe('done');
    await read;
  });

  it('rejects with NOT_DONE for a refused command, a voided command and a failed read', async () => {
    const stub = new StubLog();
    const log = new PromisedLog<string>(stub);
    const [voided, read] = [log.propose(command), log.read()];
    log.voided(submissionId(1));
    log.readFailed(readId(1), 'no-leader');
    stub.answer = 'refused';
    expect(await Promise.all([voided, read, log.propose(command)].map(outcomeOf))).toEqual([
      'NOT_DONE',
      'NOT_DONE',
      'NOT_DONE',
    ]);
  });

  it('retries readWhenSafe until it succeeds or its signal aborts', async () => {
    const log = new PromisedLog<string>(new StubLog());
    // The first attempt fails. The second follows a change of leader, and succeeds.
    const read = log.readWhenSafe();
    log.readFailed(readId(1), 'no-leader');
    await Promise.resolve();
    log.leaderChanged();
    await new Promise(setImmediate);
    log.readSafe(readId(2));
    await read;

    // The next read fails once, and is aborted before it is tried again.
    const controller = new AbortController();
    const waiting = log.readWhenSafe({ signal: controller.signal });
    log.readFailed(readId(3), 'no-leader');
    controller.abort(new Error('enough'));
    await expect(waiting).rejects.toMatchObject({
      code: 'NOT_DONE',
      message: 'The signal was aborted before the read was confirmed.',
      cause: { message: 'enough' },
    });
  });

  it('rejects with IN_DOUBT if a snapshot skipped over the command', async () => {
    const log = new PromisedLog<string>(new StubLog());
    const proposal = log.propose(command);
    log.lost(submissionId(1));
    expect(await outcomeOf(proposal)).toBe('IN_DOUBT');
  });

  it.each([
    { numbered: false, code: 'NOT_DONE' },
    { numbered: true, code: 'IN_DOUBT' },
  ])(
    'rejects all calls after a stop; a pending proposal gets $code if sent is $numbered',
    async ({ numbered, code }) => {
      const stub = new StubLog();
      stub.numbered = numbered;
      const log = new PromisedLog<string>(stub);
      const [proposal, read] = [log.propose(command), log.read()];
      log.end();
      expect(await outcomeOf(proposal)).toBe(code);
      expect(await outcomeOf(read)).toBe('NOT_DONE');
      expect(await outcomeOf(log.propose(command))).toBe('NOT_DONE');
      expect(await outcomeOf(log.read())).toBe('NOT_DONE');
    },
  );

  it('rejects all calls while the replica is removed, and works again once it is re-added', async () => {
    const stub = new StubLog();
    const log = new PromisedLog<string>(stub);
    const [proposal, read] = [log.propose(command), log.readWhenSafe()];
    log.setLeftOut(true);

    const refused = { code: 'NOT_DONE', message: expect.stringContaining('removed from its cluster') };
    await expect(proposal).rejects.toMatchObject(refused);
    await expect(read).rejects.toMatchObject(refused);
    await expect(log.propose(command)).rejects.toMatchObject(refused);
    await expect(log.readWhenSafe()).rejects.toMatchObject(refused);

    log.setLeftOut(false);
    const again = log.propose(command);
    log.applied(submissionId(stub.submitted), 7, 'done');
    expect(await again).toBe('done');

    // A stopped log stays stopped, even if the replica is re-added.
    log.end();
    log.setLeftOut(false);
    await expect(log.propose(command)).rejects.toThrow('has stopped');
  });

  it('rejects a command that is not a Uint8Array, or an invalid signal, with BAD_ARGUMENT', async () => {
    const log = new PromisedLog<string>(new StubLog());
    const text = log.propose('hi' as unknown as Uint8Array);
    await expect(text).rejects.toThrow('must be a Uint8Array, not "hi"; encode it');
    expect(await outcomeOf(log.propose([1] as unknown as Uint8Array))).toBe('BAD_ARGUMENT');
    expect(await outcomeOf(log.read({ signal: 5 as never }))).toBe('BAD_ARGUMENT');
  });

  it('rejects on abort with IN_DOUBT for a sent command, and NOT_DONE otherwise', async () => {
    const stub = new StubLog();
    const log = new PromisedLog<string>(stub);
    const controller = new AbortController();
    const { signal } = controller;
    stub.numbered = true;
    const [sent, read] = [log.propose(command, { signal }), log.read({ signal })];
    controller.abort(new Error('enough'));
    await expect(sent).rejects.toMatchObject({ code: 'IN_DOUBT', cause: { message: 'enough' } });
    await expect(read).rejects.toMatchObject({ code: 'NOT_DONE', cause: { message: 'enough' } });

    // A proposal with a signal that is already aborted is never submitted.
    await expect(log.propose(command, { signal })).rejects.toMatchObject({ code: 'NOT_DONE' });
    expect(stub.submitted).toBe(1);
  });

  it('withdraws an unsent command on abort, and rejects with NOT_DONE', async () => {
    const log = new PromisedLog<string>(new StubLog());
    const controller = new AbortController();
    const waiting = log.propose(command, { signal: controller.signal });
    controller.abort();
    expect(await outcomeOf(waiting)).toBe('NOT_DONE');
  });
});

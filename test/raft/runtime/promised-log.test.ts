import { describe, expect, it } from 'vitest';
import { readId, submissionId, type OrderedLog, type SubmitAnswer } from '../../../src/base/ordered-log.ts';
import { PromisedAdmin, PromisedLog, ProposalError } from '../../../src/raft/library/promises.ts';

/** A log that takes everything, or nothing, and answers only when the test says so. */
class SilentLog implements OrderedLog {
  answer: SubmitAnswer['kind'] = 'accepted';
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
const codeOf = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'resolved',
    (error: unknown) => (error instanceof ProposalError ? error.code : String(error)),
  );

it('does not say that nothing was done where that is not known', async () => {
  const why = 'leadership changed: it may have been made or not';
  const admin = new PromisedAdmin((_wish, done) => done({ kind: 'refused', why }));
  await expect(admin.removeMember('n1')).rejects.toMatchObject({
    code: 'REFUSED',
    message: `Refused: ${why}.`,
  });
});

describe('the ordered log as promises', () => {
  it('resolves a proposal with the result of applying it, and a read when it is safe', async () => {
    const log = new PromisedLog<string>(new SilentLog());
    const [proposal, read] = [log.propose(command), log.read()];
    log.applied(submissionId(1), 7, 'done');
    log.readSafe(readId(1));
    expect(await proposal).toBe('done');
    await read;
  });

  it('says NOT_DONE of what the log did not take, of what was voided, and of a read that failed', async () => {
    const silent = new SilentLog();
    const log = new PromisedLog<string>(silent);
    const [voided, read] = [log.propose(command), log.read()];
    log.voided(submissionId(1));
    log.readFailed(readId(1), 'no-leader');
    silent.answer = 'refused';
    expect(await Promise.all([voided, read, log.propose(command)].map(codeOf))).toEqual([
      'NOT_DONE',
      'NOT_DONE',
      'NOT_DONE',
    ]);
  });

  it('asks for a read again until it is safe, or a signal ends that', async () => {
    const log = new PromisedLog<string>(new SilentLog());
    const read = log.readWhenSafe();
    log.readFailed(readId(1), 'no-leader');
    await Promise.resolve();
    log.leaderChanged();
    await new Promise(setImmediate);
    log.readSafe(readId(2));
    await read;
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

  it('says IN_DOUBT of what a snapshot jumped over', async () => {
    const log = new PromisedLog<string>(new SilentLog());
    const proposal = log.propose(command);
    log.lost(submissionId(1));
    expect(await codeOf(proposal)).toBe('IN_DOUBT');
  });

  it.each([
    { numbered: false, code: 'NOT_DONE' },
    { numbered: true, code: 'IN_DOUBT' },
  ])(
    'answers everything when the replica has stopped, what comes later too: $code if numbered is $numbered',
    async ({ numbered, code }) => {
      const silent = new SilentLog();
      silent.numbered = numbered;
      const log = new PromisedLog<string>(silent);
      const [proposal, read] = [log.propose(command), log.read()];
      log.end();
      expect(await codeOf(proposal)).toBe(code);
      expect(await codeOf(read)).toBe('NOT_DONE');
      expect(await codeOf(log.propose(command))).toBe('NOT_DONE');
      expect(await codeOf(log.read())).toBe('NOT_DONE');
    },
  );

  it('answers everything when the replica was removed from its cluster, and works again if it is taken back', async () => {
    const silent = new SilentLog();
    const log = new PromisedLog<string>(silent);
    const [proposal, read] = [log.propose(command), log.readWhenSafe()];
    log.setLeftOut(true);
    const refused = { code: 'NOT_DONE', message: expect.stringContaining('removed from its cluster') };
    await expect(proposal).rejects.toMatchObject(refused);
    await expect(read).rejects.toMatchObject(refused);
    await expect(log.propose(command)).rejects.toMatchObject(refused);
    await expect(log.readWhenSafe()).rejects.toMatchObject(refused);
    log.setLeftOut(false);
    const again = log.propose(command);
    log.applied(submissionId(silent.submitted), 7, 'done');
    expect(await again).toBe('done');
    log.end();
    log.setLeftOut(false);
    await expect(log.propose(command)).rejects.toThrow('has stopped');
  });

  it('refuses what is no command, and says how to make one', async () => {
    const log = new PromisedLog<string>(new SilentLog());
    const text = log.propose('hi' as unknown as Uint8Array);
    await expect(text).rejects.toThrow('must be a Uint8Array, not "hi"; encode it');
    expect(await codeOf(log.propose([1] as unknown as Uint8Array))).toBe('BAD_ARGUMENT');
    expect(await codeOf(log.read({ signal: 5 as never }))).toBe('BAD_ARGUMENT');
  });

  it('waits no longer than a signal says, and tells what became of the command', async () => {
    const silent = new SilentLog();
    const log = new PromisedLog<string>(silent);
    const controller = new AbortController();
    const { signal } = controller;
    silent.numbered = true;
    const [sent, read] = [log.propose(command, { signal }), log.read({ signal })];
    controller.abort(new Error('enough'));
    await expect(sent).rejects.toMatchObject({ code: 'IN_DOUBT', cause: { message: 'enough' } });
    await expect(read).rejects.toMatchObject({ code: 'NOT_DONE', cause: { message: 'enough' } });
    await expect(log.propose(command, { signal })).rejects.toMatchObject({ code: 'NOT_DONE' });
    expect(silent.submitted).toBe(1);
  });

  it('takes back what was not sent when the signal came', async () => {
    const log = new PromisedLog<string>(new SilentLog());
    const controller = new AbortController();
    const waiting = log.propose(command, { signal: controller.signal });
    controller.abort();
    expect(await codeOf(waiting)).toBe('NOT_DONE');
  });
});

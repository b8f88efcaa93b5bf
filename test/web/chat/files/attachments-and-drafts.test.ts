/*
 * Tests that unsent input survives failures and reloads: attached files, their captions, queued messages and
 * drafts.
 * Each file is uploaded with a ticket from `upload|BYTES`, and then posted with
 * `files|TARGET|FILE_IDS|CAPTION`. Earlier pages have saved the commands `file` and `answer` too.
 * In an outgoing message, `about` is the ID of the message that it replies to (0 for none),
 * and `changes` the ID of the one that it edits.
 */

import { describe, expect, it } from 'vitest';
import type { ClientReply } from '../../../../src/client/client-types.ts';
import type { Attachment, ReplyTarget } from '../../../../src/web/chat/model/attachment.ts';
import { Attachments } from '../../../../src/web/chat/session/attachments.ts';
import { outgoingOf, refusedBy, formatSendLine } from '../../../../src/web/chat/model/outgoing.ts';
import { refusalSentence } from '../../../../src/web/chat/model/conversation.ts';
import { Drafts } from '../../../../src/web/chat/session/drafts.ts';
import { MemoryStorage } from '../../../../src/web/chat/session/device-storage.ts';
import { until } from '../../../support/until.ts';

/** A node's reply to the command `line`. */
const reply = (line: string, code: string, text = ''): ClientReply => ({
  ticket: null,
  number: 1,
  line,
  code,
  lines: [],
  text,
});

/**
 * Ann's composer for messages to ben, with a fake server. The test finishes or fails each upload, and sets
 * `refusal` to have posts refused.
 */
class FakeComposer {
  readonly storage = new MemoryStorage();
  readonly drafts = new Drafts(this.storage, 'ann');
  readonly posted: string[] = [];
  readonly uploads: { readonly done: (id: string) => void; readonly fail: (why: Error) => void }[] = [];
  maxBytes = 100;
  refusal = '';
  readonly files = new Attachments(
    {
      request: async (line) => {
        const bytes = Number(/^upload\|(\d+)/.exec(line)?.[1] ?? 0);
        if (bytes > this.maxBytes) return reply(line, 'invalid', '[the file is too large]');
        if (line.startsWith('upload|')) return reply(line, 'ok', 'http://n1/files?ticket=t');
        this.posted.push(line);
        return this.refusal === '' ? reply(line, 'ok') : reply(line, 'denied', this.refusal);
      },
      explain: refusalSentence,
      leaveNode: () => undefined,
      drafts: () => this.drafts,
    },
    {
      prepare: async (file: File) => ({ original: file, smaller: null }),
      upload: () =>
        new Promise<string>((done, fail) => {
          this.uploads.push({ done, fail });
        }),
    },
  );

  /** Attaches small files with these names. Only 'film' exceeds `maxBytes`. */
  attach(...names: readonly string[]): void {
    this.files.add(
      'ben',
      names.map((name) => new File([name === 'film' ? 'x'.repeat(1_000) : name], name)),
    );
  }

  /** The draft that the composer would show after a reload. */
  get afterReload(): string {
    return new Drafts(this.storage, 'ann').of('ben');
  }

  get attached(): readonly Attachment[] {
    return this.files.waiting.value.get('ben') ?? [];
  }

  /** Each attachment as "name state caption". The state 'on-its-way' means uploading. */
  get states(): readonly string[] {
    return this.attached.map(({ name, caption, state }) => `${name} ${state.kind} ${caption}`.trim());
  }

  /** Waits until the attachments have these `states`. An empty list means that all have been posted. */
  until(states: readonly string[]): Promise<unknown> {
    return until(states.join(), async () => this.states.join() === states.join());
  }
}

describe('files of one message', () => {
  /** Sends three files with the caption "all". The upload of the second fails, so nothing is posted yet. */
  async function afterFailedUpload(): Promise<FakeComposer> {
    const composer = new FakeComposer();
    composer.attach('one', 'two', 'three');
    composer.files.send('ben', 'all');
    for (const [index, name] of ['one', 'two', 'three'].entries()) {
      await until(`${name} is uploading`, async () => composer.uploads.length > index);
      if (name === 'two') composer.uploads[index]?.fail(new Error('The connection was lost.'));
      else composer.uploads[index]?.done(name);
    }
    await composer.until(['one uploaded all', 'two failed', 'three uploaded']);
    expect(composer.posted).toEqual([]);
    return composer;
  }

  it('are posted in order once the retry of a failed upload succeeds', async () => {
    const composer = await afterFailedUpload();
    composer.files.retry('ben', composer.attached[1] as Attachment);
    // The retry is the fourth upload. The argument of `done` becomes the file's ID.
    await until('the upload has restarted', async () => composer.uploads.length === 4);
    composer.uploads[3]?.done('two');
    await composer.until([]);
    expect(composer.posted).toEqual(['files|ben|one,two,three|all']);
  });

  it('are posted without the failed file once the user removes it', async () => {
    const composer = await afterFailedUpload();
    composer.files.remove('ben', composer.attached[1] as Attachment);
    expect(composer.posted).toEqual(['files|ben|one,three|all']);
  });

  it('keep their caption if the user removes the first ones', async () => {
    const composer = await afterFailedUpload();
    for (const file of composer.attached.slice(0, 2)) composer.files.remove('ben', file);
    expect(composer.posted).toEqual(['files|ben|three|all']);
  });

  it('skip a file that is removed while its upload ticket is being requested', async () => {
    const composer = new FakeComposer();
    composer.attach('one', 'two');

    // Removes the first file as soon as it starts uploading, which begins with the request for a ticket.
    const stop = composer.files.waiting.listen(() => {
      const [first] = composer.attached;
      if (first?.state.kind !== 'on-its-way') return;
      stop();
      composer.files.remove('ben', first);
    });

    composer.files.send('ben', '');
    const upload = await until('an upload has started', () => composer.uploads[0]);
    expect(composer.states).toEqual(['two on-its-way']);
    upload.done('two');
    await composer.until([]);
    expect(composer.posted).toEqual(['files|ben|two|']);
  });

  it('are dropped by clear(), so that the next account does not post them', async () => {
    const composer = await afterFailedUpload();
    composer.files.clear();
    expect([composer.posted, composer.states]).toEqual([[], []]);
  });
});

describe('several files', () => {
  /** Sends the files with the caption "look", and finishes their uploads. */
  async function sendFiles(
    names: readonly string[],
    replyTarget: ReplyTarget | null = null,
    refusal = '',
  ): Promise<FakeComposer> {
    const composer = Object.assign(new FakeComposer(), { refusal });
    composer.attach(...names);
    composer.files.send('ben', 'look', replyTarget);
    await upload(composer, names);
    return composer;
  }

  /** Finishes one upload for each name, which becomes its file ID. Skips the `earlierUploads`. */
  async function upload(composer: FakeComposer, names: readonly string[], earlierUploads = 0): Promise<void> {
    for (const [index, name] of names.entries())
      (await until(`${name} is uploading`, () => composer.uploads[earlierUploads + index])).done(name);
  }

  // Each letter in the first column is the name of one file.
  it.each<[string, ReplyTarget | null, readonly string[]]>([
    ['ab', null, ['files|ben|a,b|look']],
    ['ab', { id: 17, to: '#g' }, ['files|reply=17|a,b|look']],
    ['a', { id: 17, to: '#g', isComment: true }, ['files|comment=17|a|look']],
    ['abcdefghijkl', null, ['files|ben|a,b,c,d,e,f,g,h,i,j|look', 'files|ben|k,l|']],
  ])(
    'are posted with one command per ten files (files %s, reply target %j)',
    async (names, replyTarget, commands) => {
      const composer = await sendFiles(names.split(''), replyTarget);
      await composer.until([]);
      expect(composer.posted).toEqual(commands);
    },
  );

  it('are kept with their caption if the message is refused, and one retry sends them all', async () => {
    const composer = await sendFiles(['a', 'b'], null, '[ben has blocked you]');
    await composer.until(['a failed look', 'b failed']);
    expect(composer.afterReload).toBe('look');

    // Retrying one file uploads both again, and they get the new IDs c and d.
    composer.refusal = '';
    composer.files.retry('ben', composer.attached[1] as Attachment);
    await upload(composer, ['c', 'd'], 2);
    await composer.until([]);
    expect([composer.posted.at(-1), composer.afterReload]).toEqual(['files|ben|c,d|look', '']);
  });
});

it('queued comments and messages with several files are restored after a reload', () => {
  const comment = { to: '#g', text: 'a|b', about: 17, isComment: true } as const;
  const waiting = [
    formatSendLine(comment),
    'files|comment=17|x,y|a|b',
    'files|reply=17|x,y|',
    'files|ben|x,y|look',
  ];
  const saved = { version: 1, clientId: '', nextNumber: 4, shown: [], login: null, unanswered: [] } as const;

  // The second argument says that message 17 is in #g. Files appear only as their caption.
  expect(outgoingOf({ ...saved, waiting }, { 17: '#g' })).toEqual([
    comment,
    comment,
    { to: '#g', text: '', about: 17 },
    { to: 'ben', text: 'look', about: 0 },
  ]);
});

describe('caption of attached files', () => {
  it('is posted only with the files of its own message', async () => {
    const composer = new FakeComposer();
    composer.attach('one', 'two');
    composer.files.send('ben', 'both');
    composer.attach('three');
    await composer.until(['one on-its-way both', 'two waiting', 'three ready']);
    composer.files.send('ben', 'another');
    for (const [index, name] of ['one', 'two', 'three'].entries()) {
      await until(`${name} is uploading`, async () => composer.uploads.length > index);
      composer.uploads[index]?.done(name);
    }
    await composer.until([]);
    expect(composer.posted).toEqual(['files|ben|one,two|both', 'files|ben|three|another']);
    expect(composer.afterReload).toBe('');
  });

  it('is posted as a reply, like all its files, if the message has a reply target', async () => {
    const composer = new FakeComposer();
    composer.attach('one', 'two');
    composer.files.send('ben', 'both', { id: 17, to: 'ben' });
    for (const [index, name] of ['one', 'two'].entries()) {
      await until(`${name} is uploading`, async () => composer.uploads.length > index);
      composer.uploads[index]?.done(name);
    }
    await composer.until([]);
    expect(composer.posted).toEqual(['files|reply=17|one,two|both']);
  });

  it('returns to the draft after a reload, or when all its files are removed', async () => {
    const composer = new FakeComposer();
    composer.attach('one', 'two');

    // Ann types a caption and sends it, which empties the composer. She types on while the files upload.
    composer.drafts.save('ben', 'first');
    composer.files.send('ben', 'first');
    composer.drafts.save('ben', '');
    composer.drafts.save('ben', 'typed since');
    expect(composer.drafts.of('ben')).toBe('typed since');
    expect(composer.afterReload).toBe('first\ntyped since');

    // The new revision makes the composer reload the draft.
    for (const file of composer.attached) composer.files.remove('ben', file);
    expect(composer.drafts.of('ben')).toBe('first\ntyped since');
    expect(composer.drafts.revision.value).toBe(1);
  });

  it('stays with its file when the upload fails, and when the retry is refused', async () => {
    const composer = new FakeComposer();
    composer.attach('one');
    composer.files.send('ben', 'look');
    await until('the upload has started', async () => composer.uploads.length === 1);
    composer.uploads[0]?.fail(new Error('The connection broke.'));
    await composer.until(['one failed look']);
    expect(composer.afterReload).toBe('look');

    // The second upload succeeds, but the message is refused.
    const [one] = composer.attached;
    if (one !== undefined) composer.files.retry('ben', one);
    await until('the upload has restarted', async () => composer.uploads.length === 2);
    composer.refusal = '[ben has blocked you]';
    composer.uploads[1]?.done('id');
    await composer.until(['one failed look']);
    expect(composer.afterReload).toBe('look');
  });

  it('is not assigned to a file that is too large', async () => {
    const composer = new FakeComposer();
    composer.attach('film');
    await composer.until(['film failed']);
    composer.files.send('ben', 'this goes alone');
    expect(composer.states).toEqual(['film failed']);

    // With a higher limit, the same file gets the caption.
    composer.maxBytes = 10_000;
    composer.attach('film');
    composer.files.send('ben', 'look');
    await until('the upload has started', async () => composer.uploads.length === 1);
    expect(composer.states.at(-1)).toBe('film on-its-way look');
  });
});

it('refusedBy recovers the text of a refused message, reply, edit or caption', () => {
  const conversationsById = { 17: '#lobby' };
  const refused = (line: string, code = 'denied'): object | null =>
    refusedBy(reply(line, code, '[you are not in #lobby]'), conversationsById);

  const why = 'You are not in #lobby.';
  expect(refused('3|#lobby|a\\nb')).toEqual({ to: '#lobby', text: 'a\nb', about: 0, why });
  expect(refused('reply|17|a|b')).toEqual({ to: '#lobby', text: 'a|b', about: 17, why });
  expect(refused('edit|17|better')).toEqual({ to: '#lobby', text: 'better', about: 0, changes: 17, why });
  expect(refused('file|#lobby|id|look|here')).toEqual({ to: '#lobby', text: 'look|here', about: 0, why });

  // A file without a caption has no text to recover, but its author must learn that it was not sent.
  expect(refused('file|#lobby|id|')).toMatchObject({ to: '#lobby', text: '' });
  expect(refused('react|17|👍')).toMatchObject({ to: '#lobby', command: 'react|17|👍' });

  // There is nothing to recover from another command, or after a success.
  expect(refused('pin|17')).toBeNull();
  expect(refused('3|#lobby|a', 'ok')).toBeNull();
});

it('queued edits and captions are restored after a reload', () => {
  const edit = { to: 'ben', text: 'a\tb', about: 0, changes: 17 };
  const saved = { unanswered: [{ number: 3, line: formatSendLine(edit) }], waiting: ['file|ben|id|look'] };
  const state = { ...saved, version: 1, clientId: '', nextNumber: 4, shown: [], login: null } as const;

  const captionMessage = { to: 'ben', text: 'look', about: 0 };
  expect(outgoingOf(state, { 17: 'ben' })).toEqual([edit, captionMessage]);

  // The third argument lists commands to leave out.
  expect(outgoingOf(state, { 17: 'ben' }, new Set(['file|ben|id|look']))).toEqual([edit]);

  // The caption of a file that replies to message 17.
  const answer = { ...state, unanswered: [], waiting: ['answer|17|id|look'] };
  expect(outgoingOf(answer, { 17: 'ben' })).toEqual([{ ...captionMessage, about: 17 }]);
});

it('a draft, its reply target and an unfinished edit survive a room rename and a reload', () => {
  const storage = new MemoryStorage();
  const drafts = new Drafts(storage, 'ann');
  drafts.save('#Hut', 'text');
  drafts.saveReply('#hut', 17);
  drafts.saveEdit('#hut', { id: 18, text: 'better' });
  drafts.move('#hut', '#cabin');

  const reloaded = new Drafts(storage, 'Ann');
  expect([reloaded.of('#cabin'), reloaded.replyIn('#cabin'), reloaded.editIn('#cabin')]).toEqual([
    'text',
    17,
    { id: 18, text: 'better' },
  ]);
  expect([reloaded.of('#hut'), reloaded.replyIn('#hut'), reloaded.editIn('#hut')]).toEqual(['', 0, null]);

  reloaded.forget();
  expect(storage.length).toBe(0);
});

it.each(['this tab', 'another tab'])('no late reply stores a text after a sign-out in %s', (tab) => {
  const storage = new MemoryStorage();
  const drafts = new Drafts(storage, 'ann');
  const [sent, refused] = [drafts.hold('ben', 'a caption'), drafts.hold('ben', 'another')];
  drafts.save('#hall', 'a post');
  const storeAgain = drafts.take('#hall', 'a post');

  if (tab === 'this tab') drafts.forget();
  else {
    new Drafts(storage, 'ann').forget();
    drafts.stopStoring();
  }

  sent.release();
  refused.restore('ben');
  storeAgain();
  expect(storage.length).toBe(0);
});

it('a tab keeps its draft when another tab overwrites it, or when storage is full', () => {
  const storage = new MemoryStorage();
  const [here, there] = [new Drafts(storage, 'ann'), new Drafts(storage, 'ann')];
  here.save('ben', 'typed here');
  there.save('ben', 'typed there');
  expect([here.of('ben'), there.of('ben')]).toEqual(['typed here', 'typed there']);

  storage.setItem = () => {
    throw new Error('QuotaExceededError');
  };
  here.save('cleo', 'a long text');
  expect(here.of('cleo')).toBe('a long text');
});

it('hasDraft is true for a text or an unfinished edit, but not for whitespace', () => {
  const drafts = new Drafts(new MemoryStorage(), 'ann');
  drafts.save('ben', 'text');
  drafts.saveEdit('#hut', { id: 18, text: 'better' });
  drafts.save('zoe', ' ');
  expect(['ben', '#hut', 'zoe', '#den'].filter((name) => drafts.hasDraft(name))).toEqual(['ben', '#hut']);
});

it.each([
  ['/remind me to call', ''],
  ['a caption\n/remind me to call', 'a caption'],
  ['a text from another tab', 'a text from another tab'],
  ['see /remind me to call', 'see /remind me to call'],
])('a saved command takes only its own text from the draft %j', (draft, rest) => {
  const drafts = new Drafts(new MemoryStorage(), 'ann');
  drafts.save('#hall', draft);
  drafts.take('#hall', '/remind me to call');
  expect(drafts.of('#hall')).toBe(rest);
});

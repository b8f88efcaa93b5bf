import { describe, expect, it } from 'vitest';
import type { ClientReply } from '../../../../src/client/client-types.ts';
import type { Attachment, ReplyTarget } from '../../../../src/web/chat/files/files.tsx';
import { Attachments } from '../../../../src/web/chat/files/attachments.ts';
import { outgoingOf, refusedBy, formatSendLine } from '../../../../src/web/chat/model/outgoing.ts';
import { refusalSentence } from '../../../../src/web/chat/model/conversation.ts';
import { Drafts, MemoryStorage } from '../../../../src/web/chat/session/device-storage.ts';
import { until } from '../../../support/until.ts';

const reply = (line: string, code: string, text = ''): ClientReply => ({
  ticket: null,
  number: 1,
  line,
  code,
  lines: [],
  text,
});

/** A page with its field for writing to ben. What a file is uploaded as, and what the cluster says to that, is up to the test. */
class Desk {
  readonly storage = new MemoryStorage();
  readonly drafts = new Drafts(this.storage, 'ann');
  readonly posted: string[] = [];
  readonly uploads: { readonly done: (id: string) => void; readonly fail: (why: Error) => void }[] = [];
  mostBytes = 100;
  refusal = '';
  hasVersion6 = false;
  readonly files = new Attachments(
    {
      request: async (line) => {
        const bytes = Number(/^upload\|(\d+)/.exec(line)?.[1] ?? 0);
        if (bytes > this.mostBytes) return reply(line, 'full', '[nothing can be uploaded: it is too large]');
        if (line.startsWith('upload|')) return reply(line, 'ok', 'http://n1/files?ticket=t');
        this.posted.push(line);
        return this.refusal === '' ? reply(line, 'ok') : reply(line, 'denied', this.refusal);
      },
      explain: refusalSentence,
      hasVersion6: () => this.hasVersion6,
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

  attach(...names: readonly string[]): void {
    this.files.add(
      'ben',
      names.map((name) => new File([name === 'film' ? 'x'.repeat(1_000) : name], name)),
    );
  }

  /** What the field of a page says that is opened now, after this one was closed. */
  get afterReload(): string {
    return new Drafts(this.storage, 'ann').of('ben');
  }

  get attached(): readonly Attachment[] {
    return this.files.waiting.value.get('ben') ?? [];
  }

  get states(): readonly string[] {
    return this.attached.map(({ name, caption, state }) => `${name} ${state.kind} ${caption}`.trim());
  }

  until(states: readonly string[]): Promise<unknown> {
    return until(states.join(), async () => this.states.join() === states.join());
  }
}

describe('the files of one message', () => {
  async function afterFailedUpload(): Promise<Desk> {
    const desk = new Desk();
    desk.attach('one', 'two', 'three');
    desk.files.send('ben', 'all');
    for (const [place, name] of ['one', 'two', 'three'].entries()) {
      await until(`${name} is on its way`, async () => desk.uploads.length > place);
      if (name === 'two') desk.uploads[place]?.fail(new Error('The connection was lost.'));
      else desk.uploads[place]?.done(name);
    }
    await desk.until(['one uploaded all', 'two failed', 'three uploaded']);
    expect(desk.posted).toEqual([]);
    return desk;
  }

  it('are posted in order after the last upload, also if that is a retry', async () => {
    const desk = await afterFailedUpload();
    desk.files.retry('ben', desk.attached[1] as Attachment);
    await until('it is on its way again', async () => desk.uploads.length === 4);
    desk.uploads[3]?.done('two');
    await desk.until([]);
    expect(desk.posted).toEqual(['file|ben|one|all', 'file|ben|two|', 'file|ben|three|']);
  });

  it('are posted without a failed one that the user removes', async () => {
    const desk = await afterFailedUpload();
    desk.files.remove('ben', desk.attached[1] as Attachment);
    expect(desk.posted).toEqual(['file|ben|one|all', 'file|ben|three|']);
  });

  it('are uploaded without one that is cancelled while its ticket is requested', async () => {
    const desk = new Desk();
    desk.attach('one', 'two');
    const stop = desk.files.waiting.listen(() => {
      const [first] = desk.attached;
      if (first?.state.kind !== 'on-its-way') return;
      stop();
      desk.files.remove('ben', first);
    });
    desk.files.send('ben', '');
    const upload = await until('an upload has started', () => desk.uploads[0]);
    expect(desk.states).toEqual(['two on-its-way']);
    upload.done('two');
    await desk.until([]);
    expect(desk.posted).toEqual(['file|ben|two|']);
  });

  it('are not posted for the next account that signs in', async () => {
    const desk = await afterFailedUpload();
    desk.files.clear();
    expect([desk.posted, desk.states]).toEqual([[], []]);
  });
});

describe('several files under version 6', () => {
  async function sent(
    names: readonly string[],
    answers: ReplyTarget | null = null,
    refusal = '',
  ): Promise<Desk> {
    const desk = Object.assign(new Desk(), { hasVersion6: true, refusal });
    desk.attach(...names);
    desk.files.send('ben', 'look', answers);
    await upload(desk, names);
    return desk;
  }
  async function upload(desk: Desk, names: readonly string[], before = 0): Promise<void> {
    for (const [place, name] of names.entries())
      (await until(`${name} is on its way`, () => desk.uploads[before + place])).done(name);
  }

  it.each<[string, ReplyTarget | null, readonly string[]]>([
    ['ab', null, ['files|ben|a,b|look']],
    ['ab', { id: 17, to: '#g' }, ['files|reply=17|a,b|look']],
    ['a', { id: 17, to: '#g', isComment: true }, ['files|comment=17|a|look']],
    ['abcdefghijkl', null, ['files|ben|a,b,c,d,e,f,g,h,i,j|look', 'files|ben|k,l|']],
  ])('are posted with one command for every ten: %s, %j', async (names, answers, commands) => {
    const desk = await sent(names.split(''), answers);
    await desk.until([]);
    expect(desk.posted).toEqual(commands);
  });

  it('all stay with their words if the message is refused, and one retry sends them all', async () => {
    const desk = await sent(['a', 'b'], null, '[ben has blocked you]');
    await desk.until(['a failed look', 'b failed']);
    expect(desk.afterReload).toBe('look');
    desk.refusal = '';
    desk.files.retry('ben', desk.attached[1] as Attachment);
    await upload(desk, ['c', 'd'], 2);
    await desk.until([]);
    expect([desk.posted.at(-1), desk.afterReload]).toEqual(['files|ben|c,d|look', '']);
  });
});

it('a comment and several files are restored from the queue after a reload', () => {
  const comment = { to: '#g', text: 'a|b', about: 17, isComment: true } as const;
  const waiting = [
    formatSendLine(comment),
    'files|comment=17|x,y|a|b',
    'files|reply=17|x,y|',
    'files|ben|x,y|look',
  ];
  const saved = { version: 1, clientId: '', nextNumber: 4, shown: [], login: null, unanswered: [] } as const;
  expect(outgoingOf({ ...saved, waiting }, { 17: '#g' })).toEqual([
    comment,
    comment,
    { to: '#g', text: '', about: 17 },
    { to: 'ben', text: 'look', about: 0 },
  ]);
});

describe('words that go with files', () => {
  it('go with the files of their own message only', async () => {
    const desk = new Desk();
    desk.attach('one', 'two');
    desk.files.send('ben', 'both');
    desk.attach('three');
    await desk.until(['one on-its-way both', 'two waiting', 'three ready']);
    desk.files.send('ben', 'another');
    for (const [place, name] of ['one', 'two', 'three'].entries()) {
      await until(`${name} is uploaded`, async () => desk.uploads.length > place);
      desk.uploads[place]?.done(name);
    }
    await desk.until([]);
    expect(desk.posted).toEqual(['file|ben|one|both', 'file|ben|two|', 'file|ben|three|another']);
    expect(desk.afterReload).toBe('');
  });

  it('answer a message together with all files', async () => {
    const desk = new Desk();
    desk.attach('one', 'two');
    desk.files.send('ben', 'both', { id: 17, to: 'ben' });
    for (const [place, name] of ['one', 'two'].entries()) {
      await until(`${name} is uploaded`, async () => desk.uploads.length > place);
      desk.uploads[place]?.done(name);
    }
    await desk.until([]);
    expect(desk.posted).toEqual(['answer|17|one|both', 'answer|17|two|']);
  });

  it('are in the field again when the page is loaded anew, or the file is removed', async () => {
    const desk = new Desk();
    desk.attach('one', 'two');
    desk.drafts.save('ben', 'first');
    desk.files.send('ben', 'first');
    desk.drafts.save('ben', '');
    desk.drafts.save('ben', 'typed since');
    expect(desk.drafts.of('ben')).toBe('typed since');
    expect(desk.afterReload).toBe('first\ntyped since');
    const [one] = desk.attached;
    if (one !== undefined) desk.files.remove('ben', one);
    expect(desk.drafts.of('ben')).toBe('first\ntyped since');
    expect(desk.drafts.revision.value).toBe(1);
  });

  it('stay with a file that failed, and are sent with it when it is tried again', async () => {
    const desk = new Desk();
    desk.attach('one');
    desk.files.send('ben', 'look');
    await until('it is on its way', async () => desk.uploads.length === 1);
    desk.uploads[0]?.fail(new Error('The connection broke.'));
    await desk.until(['one failed look']);
    expect(desk.afterReload).toBe('look');
    const [one] = desk.attached;
    if (one !== undefined) desk.files.retry('ben', one);
    await until('it is on its way again', async () => desk.uploads.length === 2);
    desk.refusal = '[ben has blocked you]';
    desk.uploads[1]?.done('id');
    await desk.until(['one failed look']);
    expect(desk.afterReload).toBe('look');
  });

  it('are not taken by a file that is too large, or cannot be read', async () => {
    const desk = new Desk();
    desk.attach('film');
    await desk.until(['film failed']);
    desk.files.send('ben', 'this goes alone');
    expect(desk.states).toEqual(['film failed']);
    desk.mostBytes = 10_000;
    desk.attach('film');
    desk.files.send('ben', 'look');
    await until('it is on its way', async () => desk.uploads.length === 1);
    expect(desk.states.at(-1)).toBe('film on-its-way look');
  });
});

it('every text that is refused is kept: messages, answers, changes, and the words of files', () => {
  const places = { 17: '#lobby' };
  const refused = (line: string, code = 'denied'): object | null =>
    refusedBy(reply(line, code, '[you are not in #lobby]'), places);
  const why = 'You are not in #lobby.';
  expect(refused('3|#lobby|a\\nb')).toEqual({ to: '#lobby', text: 'a\nb', about: 0, why });
  expect(refused('reply|17|a|b')).toEqual({ to: '#lobby', text: 'a|b', about: 17, why });
  expect(refused('edit|17|better')).toEqual({ to: '#lobby', text: 'better', about: 0, changes: 17, why });
  expect(refused('file|#lobby|id|look|here')).toEqual({ to: '#lobby', text: 'look|here', about: 0, why });
  expect(refused('file|#lobby|id|')).toBeNull();
  expect(refused('react|17|👍')).toBeNull();
  expect(refused('3|#lobby|a', 'ok')).toBeNull();
});

it('a change of a message is sent like every other text, and goes on after a reload', () => {
  const change = { to: 'ben', text: 'a\tb', about: 0, changes: 17 };
  const saved = { unanswered: [{ number: 3, line: formatSendLine(change) }], waiting: ['file|ben|id|look'] };
  const state = { ...saved, version: 1, clientId: '', nextNumber: 4, shown: [], login: null } as const;
  const look = { to: 'ben', text: 'look', about: 0 };
  expect(outgoingOf(state, { 17: 'ben' })).toEqual([change, look]);
  expect(outgoingOf(state, { 17: 'ben' }, new Set(['file|ben|id|look']))).toEqual([change]);
  const answer = { ...state, unanswered: [], waiting: ['answer|17|id|look'] };
  expect(outgoingOf(answer, { 17: 'ben' })).toEqual([{ ...look, about: 17 }]);
});

it('an answer and an unfinished change go on after a reload, also where the room has another name', () => {
  const storage = new MemoryStorage();
  const drafts = new Drafts(storage, 'ann');
  drafts.save('#Hut', 'text');
  drafts.saveReply('#hut', 17);
  drafts.saveEdit('#hut', { id: 18, text: 'better' });
  drafts.move('#hut', '#cabin');
  const later = new Drafts(storage, 'Ann');
  expect([later.of('#cabin'), later.replyIn('#cabin'), later.editIn('#cabin')]).toEqual([
    'text',
    17,
    { id: 18, text: 'better' },
  ]);
  expect([later.of('#hut'), later.replyIn('#hut'), later.editIn('#hut')]).toEqual(['', 0, null]);
  later.forget();
  expect(storage.length).toBe(0);
});

it('a draft stays in its conversation when the browser has no room for it, or another tab writes there, too', () => {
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

it('a text and an unfinished change wait in their conversation, and a space does not', () => {
  const drafts = new Drafts(new MemoryStorage(), 'ann');
  drafts.save('ben', 'text');
  drafts.saveEdit('#hut', { id: 18, text: 'better' });
  drafts.save('zoe', ' ');
  expect(['ben', '#hut', 'zoe', '#den'].filter((talk) => drafts.hasDraft(talk))).toEqual(['ben', '#hut']);
});

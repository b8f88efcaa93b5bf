import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Highlighter, type HighlightRequest } from '../../../../src/web/chat/code/highlighter.ts';
import { grammarOf } from '../../../../src/chat/text/languages.ts';
import { tokenize } from '../../../../src/web/chat/code/tokenize.ts';

const TOKENS = [[0, 1, 'value']];

/** A worker that never answers the code `slow`, and fails on the code `broken`. */
class FakeWorker extends EventTarget {
  readonly received: string[] = [];
  isEnded = false;

  postMessage({ code }: HighlightRequest): void {
    this.received.push(code);
    const event = code === 'broken' ? new Event('error') : new MessageEvent('message', { data: TOKENS });
    if (code !== 'slow') void Promise.resolve().then(() => this.dispatchEvent(event));
  }

  terminate(): void {
    this.isEnded = true;
  }
}

describe('Highlighter', () => {
  let workers: FakeWorker[];
  let canLoad: boolean;
  let tokensOf: (code: string) => Promise<unknown>;
  beforeEach(() => {
    vi.useFakeTimers();
    workers = [];
    canLoad = true;
    const highlighter = new Highlighter(async () => {
      if (!canLoad) return null;
      const worker = new FakeWorker();
      workers.push(worker);
      return worker;
    });
    tokensOf = (code) => highlighter.tokensOf(code, 'c');
  });
  afterEach(() => void vi.useRealTimers());

  it.each(['slow', 'broken'])('ends the worker on %s code, goes on, and does not retry it', async (code) => {
    const results = Promise.all([tokensOf('1'), tokensOf(code)]);
    await vi.runAllTimersAsync();

    expect(await results).toEqual([TOKENS, []]);
    expect(await tokensOf(code)).toEqual([]);
    expect(workers.map(({ received, isEnded }) => [received, isEnded])).toEqual([
      [[code], true],
      [['1'], false],
    ]);
  });

  it('starts no worker for code that is too long', async () => {
    expect(await tokensOf('1'.repeat(16_385))).toEqual([]);
    expect(workers).toEqual([]);
  });

  it('leaves the oldest blocks plain if more than 50 wait', async () => {
    const results = await Promise.all(Array.from({ length: 52 }, (_, at) => tokensOf(`${at}`)));
    expect(results.slice(0, 3)).toEqual([[], [], TOKENS]);
  });

  it('caches only the last 100 results', async () => {
    for (let at = 0; at <= 100; at += 1) await tokensOf(`${at}`);
    for (const code of ['1', '0']) await tokensOf(code);
    expect(workers[0]?.received.slice(101)).toEqual(['0']);
  });

  it('tries again after the worker could not be loaded', async () => {
    canLoad = false;
    expect(await tokensOf('1')).toEqual([]);
    canLoad = true;
    expect(await tokensOf('1')).toEqual(TOKENS);
  });
});

describe('tokenize', () => {
  it.each([
    ...['sh', 'h', 'c++', 'C#', 'go', 'java', 'JS', 'kt', 'php', 'py', 'rb', 'rs', 'swift', 'ts'].map(
      (language) => [language, '  if (x) y', 'if', 'keyword'],
    ),
    ['css', 'a { /* b */ }', '/* b */', 'comment'],
    ['patch', ' a\n-b', '-b', 'removed'],
    ['docker', '\nFROM a', 'FROM', 'keyword'],
    ['toml', 'a = "b"', '"b"', 'string'],
    ['json', '["😀", 12]', '12', 'value'],
    ['make', 'a = b # c', '# c', 'comment'],
    ['md', 'a `b`', '`b`', 'string'],
    ['sql', ' select 1', 'select', 'keyword'],
    ['html', '<p>&lt;</p><script>let a</script>', 'let', 'keyword'],
    ['yml', 'a: 12', '12', 'value'],
  ])('finds the range of a token in %s', (language = '', code = '', word, color) => {
    const tokens = tokenize(code, grammarOf(language) ?? expect.unreachable());
    expect(tokens.map(([start, end, it]) => [code.slice(start, end), it])).toContainEqual([word, color]);
  });

  it('returns at most 2,000 tokens', () => {
    expect(tokenize('1,'.repeat(2_100), 'json')).toHaveLength(2_000);
  });

  it.each(['', 'text', 'constructor'])('has no grammar for "%s"', (language) => {
    expect(grammarOf(language)).toBeNull();
  });
});

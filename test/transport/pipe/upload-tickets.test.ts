/*
 * How a node passes the cluster times of upload tickets to the rules. A ticket is valid for `SPENT_FOR_MS`,
 * and an upload from before version 7 has no time. Each upload here is named after its ticket.
 *
 * `file`, `answer` (a file as a reply), `files` and `picture` all take the ID of an upload.
 */

import { describe, expect, it } from 'vitest';
import { SPENT_FOR_MS } from '../../../src/chat/state/spent-uploads.ts';
import type { FileService } from '../../../src/transport/pipe/files.ts';
import { RULES } from '../../../src/chat/versions.ts';
import { PipeHarness } from './pipe-harness.ts';

const NOW_MS = 2 * SPENT_FOR_MS;
const [FRESH, EXPIRED, OLD_FORMAT] = ['a', 'b', 'c'].map((it) => it.repeat(32)) as [string, string, string];
const CLUSTER_TIMES: Readonly<Record<string, number>> = { [FRESH]: NOW_MS, [EXPIRED]: 0 };
const IMAGE = { name: 'a.png', type: 'image/png', width: 1, height: 1, bytes: 1, checksum: '' };

/** Returns a function that sends a request of ann, and returns its reply. Her first message has the ID 2. */
function startChat(): (line: string, tag?: string) => string | undefined {
  const callbacks: (() => void)[] = [];
  const files: FileService = {
    site: null,
    makeKey: () => 'key',
    issueUploadTicket: () => undefined,
    // Like a majority that misses every deletion.
    ensureReplicated: (id, account, done) =>
      callbacks.push(() => done({ ...IMAGE, id, account, clusterMs: CLUSTER_TIMES[id] })),
  };

  const chat = new PipeHarness({}, {}, RULES, undefined, [], { files });
  chat.cluster.timeMs = NOW_MS;
  const ann = chat.createUser('ann');
  ann.send('create|#hall', '3|#hall|hello');

  return (line, tag = 't') => {
    const lines = [...ann.send(`#${tag}|${line}`)];
    // The stub answers later, as other nodes would.
    while (callbacks.length > 0) {
      callbacks.shift()?.();
      lines.push(...ann.send());
    }
    return lines.findLast((it) => it.startsWith(`#${tag}|`))?.slice(3);
  };
}

describe.each(['file|#hall|ID|', 'answer|2|ID|', 'files|#hall|ID|', 'picture|ID'])(
  'the request %s',
  (line) => {
    it('sends an upload once, even if the nodes still have it', () => {
      const ask = startChat();
      expect(ask(line.replace('ID', FRESH))).toMatch(/^ok/);

      // The file's message follows ann's first one, and so has the ID 3.
      const deletion = line.startsWith('picture') ? 'picture|' : 'delete|3';
      expect(ask(deletion)).toMatch(/^ok/);

      expect(ask(line.replace('ID', FRESH))).toMatch(/^conflict.*was sent already: upload it again/);
    });

    it('gets its stored result if it is repeated after the login has ended', () => {
      const ask = startChat();
      const clientId = 'c'.repeat(22);
      ask(`hello|${clientId}|1|device`);
      ask('0|ann123', '1');
      const first = ask(line.replace('ID', FRESH), '2');
      expect(first).toMatch(/^ok/);

      ask(`sign-out|clients|${clientId}`, '3');
      expect(ask(line.replace('ID', FRESH), '2')).toBe(first);
      expect(ask(line.replace('ID', FRESH), '4')).toMatch(/^denied/);
    });

    it('asks for a new upload if its ticket is from before the upgrade to version 7', () => {
      expect(startChat()(line.replace('ID', OLD_FORMAT))).toMatch(/^not-found.*upload it again/);
    });
  },
);

describe('several files in one message', () => {
  it.each([
    ['has expired', EXPIRED],
    ['has no time', OLD_FORMAT],
  ])('are refused together if one ticket %s', (_, id) => {
    const ask = startChat();
    expect(ask(`files|#hall|${FRESH},${id}|`)).toMatch(/^not-found.*upload it again/);
    expect(ask(`files|#hall|${FRESH}|`)).toMatch(/^ok/);
  });
});

describe.each(['file|ben|ID|', 'answer|2|ID|', 'files|ben|ID|', 'picture|ID'])('the request %s', (line) => {
  /** Ann has sent her only upload with `sending`, several days ago. */
  function afterSending(sending: string) {
    const files: FileService = {
      site: null,
      makeKey: () => 'key',
      issueUploadTicket: () => undefined,
      ensureReplicated: (id, account, done) =>
        done(isUnsent ? { ...IMAGE, id, account, clusterMs: NOW_MS } : null),
    };
    const chat = new PipeHarness({}, {}, RULES, undefined, [], { files });
    chat.cluster.timeMs = NOW_MS;
    const [ann, ben] = [chat.createUser('ann'), chat.createUser('ben')];
    const ask = (user: typeof ann, request: string) =>
      [...user.send(`#t|${request.replace('ID', FRESH)}`), ...user.send()].findLast((it) =>
        it.startsWith('#t|'),
      );

    let isUnsent = true;
    ann.send('create|#hall|invited', '3|#hall|hello');
    expect(ask(ann, sending)).toMatch(/^#t\|ok/);
    isUnsent = false;
    chat.cluster.timeMs += 3 * SPENT_FOR_MS;
    return { ann, ben, ask };
  }

  it.each([
    ['file|#hall|ID|', 'delete|3'],
    ['picture|ID', 'picture|'],
  ])("does not show whether another user's %s still exists", (sending, deletion) => {
    const { ann, ben, ask } = afterSending(sending);
    const before = ask(ben, line);
    expect(ask(ann, deletion)).toMatch(/^#t\|ok/);
    expect([before, ask(ben, line)]).toEqual([expect.stringMatching(/^#t\|not-found/), before]);
  });

  it('tells the sender of an old file that it was sent', () => {
    const { ann, ask } = afterSending('file|#hall|ID|');
    expect(ask(ann, line)).toContain('was sent already');
  });
});

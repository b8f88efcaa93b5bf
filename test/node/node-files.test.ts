import { pino } from 'pino';
import { describe, expect, it, onTestFinished } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import type { ChatViews } from '../../src/chat/views/chat-views.ts';
import { NodeFiles } from '../../src/node/node-files.ts';
import type { NodeSnapshot } from '../../src/raft/driver/node-status.ts';
import type { UploadTicketAnswer } from '../../src/transport/pipe/files.ts';
import { NamedUsers } from '../chat/conversations/named-users.ts';
import { n1, send } from '../chat/harness.ts';
import { copyOf } from '../chat/snapshot/snapshot-helpers.ts';
import { TestFileClock } from '../uploads/test-file-clock.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** Starts the files of a node that has no peers, until the end of the test. */
async function startFiles(views: ChatViews): Promise<NodeFiles> {
  const folderPath = temporaryFolder();
  const logger = pino({ level: 'silent' });
  const files = new NodeFiles({
    self: nodeId('n1'),
    folderPath,
    logger,
    clock: new TestFileClock(),
    credentials: () => [],
  });
  onTestFinished(() => files.close());
  await files.begin({
    views,
    raftStatus: () => ({ members: [] }) as unknown as NodeSnapshot,
    isCurrent: () => true,
    site: () => null,
  });
  return files;
}

describe('NodeFiles', () => {
  // An import asks for a fixed ID for each file, so that it can be resumed.
  it('gives an import a new, stable ID for a file that was deleted', async () => {
    const removed: string[] = [];
    // A stub of the chat state, which reports each ID in `removed` once as deleted.
    const takeChanges = () => ({ kind: 'some', added: [], removed: removed.splice(0) });
    const views = { files: () => ({ signingKeyOf: () => 'key', find: () => null, takeChanges }) };
    const files = await startFiles(views as unknown as ChatViews);
    const requestedId = 'a'.repeat(32);
    // An upload ticket is a signed permission to upload. Its first 32 characters are the file's ID.
    const issuedFileId = (): string => files.importUploadTicket(requestedId, 1)?.slice(0, 32) ?? '';
    expect(issuedFileId()).toBe(requestedId);

    const used: string[] = [];
    // Undo the import twice. Each time the next ID is new, and the same on every request.
    for (let undoCount = 0; undoCount < 2; undoCount++) {
      used.push(issuedFileId());
      removed.push(issuedFileId());
      expect(used).not.toContain(issuedFileId());
      expect(issuedFileId()).toBe(issuedFileId());
    }
  });

  it('issues no upload ticket after a restore, until a command sets the cluster time', async () => {
    const users = new NamedUsers(['ann']);
    users.chat.do({ node: n1, number: 0 }, { kind: 'sign-uploads', key: 'key' });
    // The copy is restored from a snapshot.
    users.chat.machine = copyOf(users.chat.machine);
    const files = await startFiles(users.chat.machine);

    const askForTicket = () =>
      new Promise<UploadTicketAnswer>((done) => files.issueUploadTicket(users.account('ann'), 10, done));

    expect(users.chat.machine.files().uploadKey).toBe('key');
    expect(await askForTicket()).toMatchObject({ code: 'unavailable' });

    users.do('ann', send('ann', 'hi'));
    // The fourth part of a ticket is its cluster time.
    const answer = await askForTicket();
    expect('ticket' in answer && answer.ticket.split('.')[3]).toBe(`${users.chat.nowMs}`);
  });
});

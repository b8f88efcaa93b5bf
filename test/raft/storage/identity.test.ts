import { crc32 } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { IdentityError, LogFormatError } from '../../../src/raft/storage/stores.ts';
import { readIdentity, writeIdentity, type Identity } from '../../../src/raft/storage/folder-identity.ts';
import { SimDisk } from '../../../src/raft/testing/sim-disk.ts';

const CLUSTER_ID = 'c'.repeat(32);
const FOLDER_ID = 'f'.repeat(32);
const FORMER_ID = 'e'.repeat(32);

const put = (disk: SimDisk, text: string): void =>
  disk.replaceFile('identity.json', new TextEncoder().encode(text));

const WHOLE: Identity = {
  nodeId: 'n1',
  folderId: FOLDER_ID,
  pastFolderIds: [FORMER_ID],
  clusterId: CLUSTER_ID,
  voters: ['n1', 'n2'],
  forgotCluster: true,
  doubt: { kind: 'suspect', what: 'a sentence', file: '/a/file', offset: 4096, aside: 1 },
};

describe('the identity of a data folder', () => {
  it('is none in an empty folder', () => {
    expect(readIdentity(new SimDisk())).toBeNull();
  });

  it('is read as it was written, after any crash', () => {
    const disk = new SimDisk();
    writeIdentity(disk, WHOLE);
    disk.crash(() => false);
    expect(readIdentity(disk)).toEqual(WHOLE);
  });

  it('is read as it was or refused, whichever bit of the file is flipped', () => {
    const written = new SimDisk();
    writeIdentity(written, WHOLE);
    const bytes = written.readFile('identity.json');
    const read = (harmed: Uint8Array): Identity | null | 'refused' => {
      const disk = new SimDisk();
      disk.replaceFile('identity.json', harmed);
      try {
        return readIdentity(disk);
      } catch (error) {
        if (error instanceof IdentityError) return 'refused';
        throw error;
      }
    };
    const wrong: number[] = [];
    for (let bit = 0; bit < 8 * bytes.length; bit += 1) {
      const harmed = bytes.slice();
      harmed[bit >> 3] = (harmed[bit >> 3] ?? 0) ^ (1 << (bit & 7));
      const found = read(harmed);
      if (found !== 'refused' && JSON.stringify(found) !== JSON.stringify(WHOLE)) wrong.push(bit);
    }
    expect(wrong).toEqual([]);
  });

  it('has what releases 0.1 and 0.2 look for', () => {
    const disk = new SimDisk();
    writeIdentity(disk, WHOLE);
    const fields = JSON.parse(new TextDecoder().decode(disk.readFile('identity.json')));
    expect(fields).toMatchObject({ formerFolderIds: [], membersIndex: 0, settledMembersIndex: 0 });
  });

  it('is refused in a format that this program does not read', () => {
    const disk = new SimDisk();
    const fields = { ...WHOLE, format: 3 };
    put(disk, JSON.stringify({ ...fields, check: crc32(JSON.stringify(fields)) }));
    expect(() => readIdentity(disk)).toThrow(LogFormatError);
    expect(() => readIdentity(disk)).toThrow(/has format version 3; this program reads version 2/);
  });

  it.each([
    '',
    '{',
    'null',
    '[]',
    '{"format":1}',
    '{"format":1,"nodeId":"n1","folderId":"short","clusterId":null}',
    `{"format":1,"nodeId":"n1","folderId":"${CLUSTER_ID}"}`,
    JSON.stringify({ ...WHOLE, format: 2, pastFolderIds: ['short'] }),
    JSON.stringify({ ...WHOLE, format: 2, doubt: { kind: 'tired' } }),
  ])('is refused when it cannot be understood: %s', (text) => {
    const disk = new SimDisk();
    put(disk, text);
    expect(() => readIdentity(disk)).toThrow(IdentityError);
  });
});

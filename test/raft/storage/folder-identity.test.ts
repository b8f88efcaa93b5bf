/*
 * identity.json records which node and cluster a data folder belongs to. `doubt` in it is a pending report
 * that the folder may have lost data, and `forgotCluster` means that it once held a cluster's data.
 */

import { crc32 } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { IdentityError, LogFormatError } from '../../../src/raft/storage/stores.ts';
import { readIdentity, writeIdentity, type Identity } from '../../../src/raft/storage/folder-identity.ts';
import { SimDisk } from '../../../src/raft/testing/sim-disk.ts';

const CLUSTER_ID = 'c'.repeat(32);
const FOLDER_ID = 'f'.repeat(32);
const FORMER_ID = 'e'.repeat(32);

const writeRawIdentity = (disk: SimDisk, text: string): void =>
  disk.replaceFile('identity.json', new TextEncoder().encode(text));

/** The text of an identity file with these fields and a valid checksum. */
const withChecksum = (fields: object): string =>
  JSON.stringify({ ...fields, check: crc32(JSON.stringify(fields)) });

const IDENTITY: Identity = {
  nodeId: 'n1',
  folderId: FOLDER_ID,
  pastFolderIds: [FORMER_ID],
  clusterId: CLUSTER_ID,
  voters: ['n1', 'n2'],
  forgotCluster: true,
  doubt: { kind: 'suspect', what: 'a sentence', file: '/a/file', offset: 4096, aside: 1 },
};

describe('readIdentity and writeIdentity', () => {
  it('return null for an empty folder', () => {
    expect(readIdentity(new SimDisk())).toBeNull();
  });

  it('round-trip an identity across a power failure', () => {
    const disk = new SimDisk();
    writeIdentity(disk, IDENTITY);
    disk.crash(() => false);
    expect(readIdentity(disk)).toEqual(IDENTITY);
  });

  it('never return a different identity after a single bit flip', () => {
    const written = new SimDisk();
    writeIdentity(written, IDENTITY);
    const bytes = written.readFile('identity.json');
    const read = (damaged: Uint8Array): Identity | null | 'refused' => {
      const disk = new SimDisk();
      disk.replaceFile('identity.json', damaged);
      try {
        return readIdentity(disk);
      } catch (error) {
        if (error instanceof IdentityError) return 'refused';
        throw error;
      }
    };

    const undetectedBits: number[] = [];
    for (let bit = 0; bit < 8 * bytes.length; bit += 1) {
      const damaged = bytes.slice();
      damaged[bit >> 3] = (damaged[bit >> 3] ?? 0) ^ (1 << (bit & 7));
      const found = read(damaged);
      if (found !== 'refused' && JSON.stringify(found) !== JSON.stringify(IDENTITY)) undetectedBits.push(bit);
    }
    expect(undetectedBits).toEqual([]);
  });

  it('ignore the obsolete fields that 1.2.0 and earlier releases wrote', () => {
    const fields = { format: 2, formerFolderIds: [], membersIndex: 0, settledMembersIndex: 0, ...IDENTITY };
    const disk = new SimDisk();
    const text = JSON.stringify({ ...fields, check: crc32(JSON.stringify(fields)) });
    disk.replaceFile('identity.json', new TextEncoder().encode(text));
    expect(readIdentity(disk)).toEqual(IDENTITY);
  });

  it('reject an unknown format version', () => {
    const disk = new SimDisk();
    writeRawIdentity(disk, withChecksum({ ...IDENTITY, format: 3 }));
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
  ])('throw IdentityError for the malformed file %s', (text) => {
    const disk = new SimDisk();
    writeRawIdentity(disk, text);
    expect(() => readIdentity(disk)).toThrow(IdentityError);
  });

  it.each([
    { nodeId: '' },
    { folderId: 'short' },
    { pastFolderIds: ['short'] },
    { clusterId: 'short' },
    { voters: [1] },
    { doubt: { kind: 'tired' } },
    { doubt: { ...IDENTITY.doubt, kind: 'tired' } },
  ])('throw IdentityError for a valid checksum with the malformed field %j', (field) => {
    const disk = new SimDisk();
    writeRawIdentity(disk, withChecksum({ ...IDENTITY, format: 2 }));
    expect(readIdentity(disk), 'without the malformed field').toEqual(IDENTITY);

    writeRawIdentity(disk, withChecksum({ ...IDENTITY, format: 2, ...field }));
    expect(() => readIdentity(disk)).toThrow(IdentityError);
    expect(() => readIdentity(disk)).toThrow('it does not hold a node, a folder and a cluster');
  });
});

import { describe, expect, it } from 'vitest';
import type { ChatCommand, CommandBody } from '../../src/chat/commands/index.ts';
import { clientKey, connectionNumber } from '../../src/chat/ids.ts';
import type { ChatResult } from '../../src/chat/state/result.ts';
import { logIndex, term } from '../../src/raft/core/ids.ts';
import {
  FOLDER_IDENTITY_BYTES,
  RECORDS_START,
  encodeHeader,
  encodeMark,
  markOffset,
  segmentFileName,
} from '../../src/raft/storage/segments.ts';
import { assertNothingDeleted } from './oracle/clear-refusal.ts';
import { ReferenceChat } from './oracle/reference-chat.ts';
import { LIMITS } from '../chat/harness.ts';
import { SimDisk } from '../../src/raft/testing/sim-disk.ts';

describe('a folder in doubt from which the last batch of a segment is gone', () => {
  const name = segmentFileName(1);
  const identity = new Uint8Array(8).fill(7);
  const header = {
    identity,
    sequence: 1,
    folderId: new Uint8Array(FOLDER_IDENTITY_BYTES),
    firstIndex: logIndex(1),
    previousBatch: 0,
    previousTerm: term(0),
  };

  it.each([
    ['both marks can be read', 0],
    ['the newest mark cannot be read', 1],
  ])('is found out if %s', (_, flip) => {
    const before = new Uint8Array(RECORDS_START + 64);
    before.set(encodeHeader(header));
    before.fill(1, RECORDS_START);
    for (const batch of [1, 2]) {
      const position = RECORDS_START + 32 * batch;
      const mark = { counter: batch, position, sealed: false, term: term(1), index: logIndex(1), batch };
      before.set(encodeMark(identity, { ...mark, cutTo: 0 }), markOffset(batch));
    }
    before[markOffset(2) + 30]! ^= flip;
    const disk = Object.assign(Object.create(SimDisk.prototype) as SimDisk, {
      list: () => [name],
      readFile: () => before.slice(0, RECORDS_START + 32),
    });
    Object.defineProperty(disk, 'pending', { value: [] });
    expect(() => assertNothingDeleted('n1', new Map([[name, before]]), disk)).toThrowError(
      /is there no more/,
    );
  });
});

describe('a command that the model does not know', () => {
  const wave = { kind: 'wave' } as unknown as CommandBody;
  const waved: ChatResult = { kind: 'refused', why: 'no-person', subject: 'ann', limit: 0 };
  const other: ChatResult = { kind: 'noted' };

  const ask = (chat: ReferenceChat, body: CommandBody, request: ChatCommand['request'], said: ChatResult) =>
    chat.apply('n1', { connection: connectionNumber(1), request, body }, 0, said);

  it('comes to what the machine says', () => {
    expect(ask(new ReferenceChat(LIMITS), wave, null, waved)).toEqual(waved);
  });

  it('is carried out once for a client that asks again', () => {
    const chat = new ReferenceChat(LIMITS);
    ask(chat, { kind: 'hello', client: clientKey('c1'), floor: 1 }, null, { kind: 'hello' });
    expect(ask(chat, wave, { number: 1, fingerprint: 'a' }, waved)).toEqual(waved);
    expect(ask(chat, wave, { number: 1, fingerprint: 'a' }, other)).toEqual(waved);
    expect(ask(chat, wave, { number: 1, fingerprint: 'b' }, other)).toEqual({ kind: 'conflict' });
  });
});

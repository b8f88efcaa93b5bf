/*
 * A client saves its state, so that its next run can resend the `unanswered` commands under the same numbers,
 * send the `waiting` ones, and skip the message IDs that were already `shown`. The protocol lines are
 * arbitrary examples.
 */

import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { formatSavedState, parseSavedState, type SavedState } from '../../src/client/saved-state.ts';
import { readStateFile, writeStateFile } from '../../src/client/create-client.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const state: SavedState = {
  version: 1,
  clientId: 'a'.repeat(32),
  nextNumber: 5,
  unanswered: [
    { number: 3, line: '3|wayne|hello' },
    { number: 4, line: '6|12' },
  ],
  waiting: ['2'],
  shown: [12],
  login: 'mason123',
};

let folder: string;
beforeEach(() => {
  folder = temporaryFolder();
});

describe('client state file', () => {
  it('round-trips the state, has mode 0600, and leaves no temporary file', () => {
    const path = join(folder, 'state.json');
    writeStateFile(path, { ...state, login: null });
    writeStateFile(path, state);
    expect(readStateFile(path)).toEqual(state);
    expect(statSync(path).mode & 0o777).toBe(0o600);
    expect(readdirSync(folder)).toEqual(['state.json']);
    expect(readFileSync(path, 'utf8')).toBe(formatSavedState(state));
  });

  it('reads as null if it does not exist', () => {
    expect(readStateFile(join(folder, 'none.json'))).toBeNull();
  });

  it('is rejected with its path in the error if its content is invalid', () => {
    const path = join(folder, 'state.json');
    writeFileSync(path, '{"version":2}');
    expect(() => readStateFile(path)).toThrow(path);
  });

  it('reports the error code if it cannot be written', () => {
    expect(() => writeStateFile(join(folder, 'no', 'such', 'folder'), state)).toThrow(
      /cannot be written \(ENOENT\)/,
    );
  });
});

describe('parseSavedState', () => {
  it('rejects inconsistent command numbers, invalid JSON and an invalid client ID', () => {
    const withDuplicateNumber = { ...state, unanswered: [state.unanswered[0], state.unanswered[0]] };
    expect(parseSavedState(JSON.stringify(withDuplicateNumber))).toBeUndefined();
    // An unanswered command already has the number 4.
    expect(parseSavedState(JSON.stringify({ ...state, nextNumber: 4 }))).toBeUndefined();
    expect(parseSavedState('not json')).toBeUndefined();
    expect(parseSavedState(JSON.stringify({ ...state, clientId: 'short' }))).toBeUndefined();
  });
});

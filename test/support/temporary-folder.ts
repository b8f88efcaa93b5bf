import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished, TestRunner } from 'vitest';

const foldersOfFile: string[] = [];

const deleteFolder = (folder: string): void =>
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });

/**
 * Creates an empty folder. In a test or in `beforeEach`, it is deleted when that test ends. Anywhere else,
 * such as in `beforeAll`, it is deleted after the file's last hook.
 */
export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-'));
  if (TestRunner.getCurrentTest() === undefined) foldersOfFile.push(folder);
  else onTestFinished(() => deleteFolder(folder));
  return folder;
}

/** `setup.ts` calls this after each test file. */
export const deleteFoldersOfFile = (): void => foldersOfFile.splice(0).forEach(deleteFolder);

/*
 * Tests `backupFiles`, which copies a cluster's uploaded files into a folder next to the backup. The fake
 * node answers every request with `responseStatus`, and the folder starts with one file from an earlier
 * backup.
 */

import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { backupFiles } from '../../../src/cli/admin/backup.ts';
import { PLAIN } from '../../../src/secrets/cluster-keys.ts';

const FILE_ID = 'a'.repeat(32);
const server = createServer((_request, response) => response.writeHead(responseStatus).end('{}'));
let responseStatus: number;
let folder: string;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'conclave-backup-'));
  mkdirSync(join(folder, 'a.backup.files'));
  writeFileSync(join(folder, 'a.backup.files', FILE_ID), 'a picture');
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
afterEach(async () => {
  rmSync(folder, { recursive: true });
  await new Promise((resolve) => server.close(resolve));
});

const backup = (): Promise<unknown> =>
  backupFiles(`127.0.0.1:${(server.address() as AddressInfo).port}`, join(folder, 'a.backup'), PLAIN);

it('fails and keeps the files of an earlier backup if the node cannot list its files', async () => {
  responseStatus = 503;
  await expect(backup()).rejects.toThrow('were not: 127.0.0.1');
  expect(readdirSync(join(folder, 'a.backup.files'))).toEqual([FILE_ID]);
});

it('copies nothing, without an error, from a node of a release that has no uploads', async () => {
  responseStatus = 404;
  expect(await backup()).toMatchObject({ copied: 0, missing: [] });
});

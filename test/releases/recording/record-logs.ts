import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { drainSnapshot } from '../../chat/snapshot/snapshot-helpers.ts';
import { compress } from '../folder-archive.ts';
import { replay, toHex, type RecordedLogs, type ReleasedMachine } from '../recorded-logs.ts';
import { releaseOf } from '../stored-release.ts';
import { bundleProgram } from './bundle-program.ts';
import { randomLogs } from './random-logs.ts';
import { sceneLogs } from './scenes.ts';

/**
 * Lets the state machine of a checkout apply logs that end under its newest rules, and stores them with its
 * hashes. Returns a message for the user.
 */
export async function recordLogs(checkout: string): Promise<string> {
  const Machine = await loadMachine(checkout);
  const version = new Machine().newestBehaviour;

  const logs = [...sceneLogs(version), ...randomLogs(version)].map((log) => {
    const machine = new Machine();
    const hashes = [...replay(machine, log.entries)];
    return { ...log, hashes, snapshot: drainSnapshot(machine.takeSnapshot()).map(toHex) };
  });

  const manifest = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as { version: string };
  const release = releaseOf(manifest.version);
  mkdirSync(release.folder, { recursive: true });
  writeFileSync(
    release.logs,
    compress(Buffer.from(JSON.stringify({ version, logs } satisfies RecordedLogs))),
  );
  return `the logs of version ${version} of the rules are in ${release.logs}`;
}

/** Loads the class of a checkout's state machine into this process. */
export async function loadMachine(checkout: string): Promise<new () => ReleasedMachine> {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-machine-'));
  try {
    const file = join(folder, 'machine.mjs');
    writeFileSync(file, await bundleProgram(checkout, "export * from './src/chat/chat-machine.ts';"));
    const loaded = (await import(pathToFileURL(file).href)) as { ChatMachine: new () => ReleasedMachine };
    return loaded.ChatMachine;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

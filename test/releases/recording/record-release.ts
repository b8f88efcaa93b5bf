import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { MachineClocks } from '../../support/machine-clocks.ts';
import { TestMailServer } from '../../support/mail-server.ts';
import { compress, packFolder } from '../folder-archive.ts';
import type { Contents } from '../release-contents.ts';
import { PROGRAM, releaseOf } from '../stored-release.ts';
import { bundleProgram } from './bundle-program.ts';
import { recordChatState } from './chat-state.ts';
import { OldCluster } from './old-cluster.ts';
import { recordBackup } from './record-backup.ts';
import { recordLogs } from './record-logs.ts';
import { runScenario } from './scenario.ts';

const DATA = 'data/';

/** The `THREADS` of `bin/program.js`, which a node loads from `dist`. */
const THREADS = ['uploads/file-look', 'node/history/search-thread'];

/** Writes the program of a checkout into a folder, as a release stores it. Returns the file to run. */
export async function buildProgram(checkout: string, folder: string): Promise<string> {
  const program = join(folder, PROGRAM);
  mkdirSync(dirname(program), { recursive: true });
  writeFileSync(program, await bundleProgram(checkout));

  for (const entry of THREADS) {
    const file = join(folder, `dist/${entry}.js`);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, await bundleProgram(checkout, `import './src/${entry}.ts';`));
  }

  copyFileSync(join(checkout, 'package.json'), join(folder, 'package.json'));
  return program;
}

/**
 * Bundles a checkout, runs the scenario on it, and stores the bundle, its data, its backups and its logs
 * as a release. Returns a message for the user.
 */
export async function recordRelease(checkout: string): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-release-'));
  try {
    const program = await buildProgram(checkout, folder);
    const { version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as { version: string };
    const release = releaseOf(version);
    if (existsSync(release.data))
      throw new Error(
        `Release ${version} is already recorded. If it is unpublished, delete ${release.folder}.`,
      );

    const contents = await recordData(program, folder);

    mkdirSync(release.folder, { recursive: true });
    writeFileSync(
      release.program,
      packFolder(folder, (path) => !path.startsWith(DATA)),
    );
    // Leaves out the lock files of the killed processes.
    writeFileSync(
      release.data,
      packFolder(folder, (path) => path.startsWith(DATA) && !path.endsWith('/lock')),
    );
    writeFileSync(release.contents, compress(Buffer.from(JSON.stringify(contents, null, 2))));

    await recordBackup(version, program);
    await recordLogs(checkout);
    return `version ${version} is kept in ${release.folder}`;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function recordData(program: string, folder: string): Promise<Contents> {
  // These files are not part of the release.
  const scratch = mkdtempSync(join(tmpdir(), 'conclave-scenario-'));
  const clocks = new MachineClocks(scratch);
  const cluster = new OldCluster(clocks.programFor(program), folder);
  const mailServers: TestMailServer[] = [];
  try {
    await cluster.launch();
    const scenarioDone = new AbortController();
    const watching = cluster.watch(scenarioDone.signal);
    const scenario = await runScenario({
      connect: (node) => cluster.connect(node),
      operate: (path, body, method) => cluster.operate(path, body, method),
      urlOf: (node) => cluster.urlOf(node),
      requestBackup: () => cluster.requestBackup(),
      openMailServer: async () => {
        const server = await TestMailServer.open();
        mailServers.push(server);
        return server;
      },
      skipTime: async (ms) => {
        clocks.skip(ms);
        await cluster.untilAllReady();
      },
      restartWithClockError: (errorMs) => cluster.restart(() => clocks.setError(errorMs)),
      untilDateIs: (state) => cluster.untilDateIs(state),
      // The last node takes no snapshot, so it keeps its log from the first entry on.
      takeSnapshots: async () => {
        for (const { id } of cluster.nodes.slice(0, -1)) await cluster.takeSnapshot(id);
      },
    });
    const chat = await recordChatState(program, scratch, cluster.nodes[0]?.client ?? '');
    scenarioDone.abort();
    await watching;
    await cluster.untilQuiet();
    return {
      ...scenario,
      nodes: cluster.nodes.map(({ id, peer }) => ({ id, peer })),
      chat,
      hashes: [...cluster.hashes].sort(([a], [b]) => a - b),
    };
  } finally {
    await cluster.kill();
    for (const server of mailServers) server.close();
    rmSync(scratch, { recursive: true, force: true });
  }
}

/*
 * Builds the container image from a copy of the clone, and types the commands of docs/guides/containers.md.
 * CI cannot run containers, so `Docker` performs the commands, and `Engine` runs the image in namespaces.
 * The tests run in order, and each starts from the containers that the previous one left.
 *
 * The guide's single container is named `conclave`, and those of Compose are n1, n2 and n3. Compose puts its
 * folder's name before that of a volume, as in `deploy_secret`.
 *
 * The nodes must survive a failover, an upgrade, a replacement, and a restore.
 */

import { execFile } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { NodeStatus } from '../../../src/status/node-status.ts';
import { until } from '../../support/until.ts';
import { skipRestAfterFailure } from '../steps.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { Docker } from './docker.ts';
import { Engine, whyNoContainers } from './engine.ts';

const repository = fileURLToPath(new URL('../../..', import.meta.url));
const skipReason = whyNoContainers();
if (skipReason !== null) process.stderr.write(`Skipping the test of the image: ${skipReason}.\n`);

const GUIDE = readFileSync(join(repository, 'docs/guides/containers.md'), 'utf8');
const PACKAGE = '/usr/local/lib/node_modules/conclave';
const LIBRARY = `${PACKAGE}/dist/client/index.js`;
const NODES = ['n1', 'n2', 'n3'];
/** Private files that may lie in a clone, in folders that the package includes. */
const PRIVATE_FILES = ['deploy/backups.tar', 'deploy/cluster.secret.json', 'examples/cluster.secret.json'];

let folder: string;
let engine: Engine;
let docker: Docker;

/** The commands in a section of the guide, up to the next heading: its indented lines that run `program`. */
function commandsOf(heading: string, program = 'docker'): readonly string[] {
  const section = GUIDE.split(/^#+ /m).find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const commands = section.match(new RegExp(`(?<=^ {4,})(\\(umask 077 && )?${program} .*`, 'gm'));
  if (commands === null) throw new Error(`the guide has no commands under "${heading}"`);
  return commands;
}

/** The commands for one container, in a section that also has those for Compose. */
const singleCommandsOf = (heading: string): readonly string[] =>
  commandsOf(heading).filter((command) => !command.includes('docker compose'));

const composeCommandsOf = (heading: string): readonly string[] =>
  commandsOf(heading).filter((command) => command.includes('docker compose'));

/** Types commands, and replaces `NAME.backup` with the last backup that one of them has listed. */
async function typeAll(commands: readonly string[]): Promise<void> {
  let backup = '';
  for (const command of commands) {
    const output = await docker.type(command.replace('NAME.backup', backup));
    backup = output.match(/nightly-[\w-]+\.backup$/gm)?.at(-1) ?? backup;
  }
}

/** Makes a fresh copy of the clone, adds private files, and builds the image with the guide's command. */
async function build(clone: string, built: string): Promise<void> {
  for (const name of readdirSync(repository))
    if (!/^(\.git|node_modules|dist|test|data|coverage|.*\.deb)$/.test(name))
      cpSync(join(repository, name), join(clone, name), { recursive: true });
  for (const name of PRIVATE_FILES) writeFileSync(join(clone, name), 'private');

  const [, ...args] = commandsOf('Building the image', 'podman').join('').split(' ');
  const script = fileURLToPath(new URL('build-image.sh', import.meta.url));
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: process.env['REGISTRY_CA_CERTS'] ?? '' };
  await promisify(execFile)('unshare', ['--mount', script, built, ...args], { env, cwd: clone });
}

/** Runs a script in a container, with `createClient` from the image's library. Resolves with its output. */
function runScript(container: string, script: string): Promise<string> {
  const module = `const { createClient } = await import('${LIBRARY}'); ${script}`;
  return docker.container(container).exec(['node', '--input-type=module', '--eval', module]).succeed();
}

/** Puts a hard link among the backups, as two backups that share an upload have. `tar` must unpack it. */
const addHardLink = (container: string): Promise<string> =>
  runScript(
    container,
    `const { linkSync, writeFileSync } = await import('node:fs');
    writeFileSync('/var/backups/conclave/upload', 'shared');
    linkSync('/var/backups/conclave/upload', '/var/backups/conclave/same-upload');`,
  );

/** Runs statements with a `client` of the container's node. */
const withClient = (container: string, statements: string): Promise<string> =>
  runScript(
    container,
    `const client = createClient({ nodes: ['${docker.container(container).address}:6666'] });
    ${statements};
    await client.close();`,
  );

const createAccount = (container: string, name: string): Promise<string> =>
  withClient(container, `await client.createAccount('${name}', 'a long password')`);

/** Checks that strangers are refused, and makes ann an administrator with the guide's two commands. */
async function createFirstAccount(
  container: string,
  [invite = '', grant = '']: readonly string[],
): Promise<void> {
  await expect(createAccount(container, 'eve')).rejects.toThrow('invitation');

  const code = /#invitation=(\S+)/.exec(await docker.type(invite))?.[1];
  const signUp = `echo 'register|${code}|ann|a long password' | conclave chat`;
  await docker.container(container).exec(['sh', '-c', signUp]).succeed();
  await docker.type(grant);

  // The clients of later tests sign up without an invitation.
  await docker.type(`docker exec ${container} conclave users registration open`);
}

/** Lists all accounts. It logs in as ann, whom an earlier step must have created. */
async function accountsOn(container: string): Promise<readonly string[]> {
  const list = `await client.login('ann', 'a long password');
    console.log((await client.listAccounts()).join(' '))`;
  return (await withClient(container, list)).split(' ');
}

/** The status with which a container's node responds to a request for this host name. */
async function httpStatus(container: string, path: string, host: string): Promise<number> {
  const request = JSON.stringify({
    host: docker.container(container).address,
    port: 8001,
    path,
    headers: { host },
  });
  const script = `process.getBuiltinModule('node:http').get(${request}, (reply) => console.log(reply.resume().statusCode))`;
  return Number(await runScript(container, script));
}

/** Runs the image's health check in a container, and resolves with its exit code. */
const healthCheck = (container: string): Promise<number | null> =>
  docker
    .container(container)
    .exec(engine.image.Healthcheck?.Test.slice(1) ?? [])
    .finish();

/** Waits until the containers' nodes are ready, and `conclave status` in the first one prints the text. */
async function untilStatusSays(containers: readonly string[], text: string): Promise<void> {
  for (const name of containers) await until(`${name} is ready`, () => docker.container(name).isReady());

  const [first = ''] = containers;
  await until(`the status in ${first} says "${text}"`, async () => {
    const status = docker.container(first).exec(['conclave', 'status']);
    await status.finish();
    return status.output.includes(text);
  });
}

const untilRunning = (): Promise<void> => untilStatusSays(['conclave'], 'leader n1');
const untilFaultTolerant = (): Promise<void> => untilStatusSays(NODES, 'can lose 1 more');

async function statusOf(node: string): Promise<NodeStatus> {
  const script = `console.log(await (await fetch('http://${node}:8001/status')).text())`;
  return JSON.parse(await runScript(node, script)) as NodeStatus;
}

/** Checks that every message sent before, during and after the action arrives once and in order. */
async function whileChatting(name: string, action: () => Promise<void>): Promise<void> {
  const chatter = readFileSync(new URL('../systemd/chatter.mjs', import.meta.url), 'utf8');
  const addresses = NODES.map((node) => `${node}:6666`);
  // With `--eval`, the first argument takes the place of the script's path.
  const command = ['--input-type=module', '--eval', chatter, 'chatter', LIBRARY, name, ...addresses];
  const { main } = await engine.start({ entrypoint: ['node'], command });

  await main.untilPrinted('sending');
  await action();

  // `succeed` closes the chatter's input, which makes it stop and print its report.
  const report = (await main.succeed()).split('\n').at(-1) ?? '';
  const { sent, arrived } = JSON.parse(report) as { sent: number; arrived: readonly number[] };
  expect(arrived).toEqual(Array.from({ length: sent }, (_, number) => number));
}

const secretIn = (volume: string): string =>
  readFileSync(join(engine.volumePath(volume), 'cluster.secret.json'), 'utf8');

describe.runIf(skipReason === null)(
  `the container image${skipReason === null ? '' : ` (skipped: ${skipReason})`}`,
  () => {
    beforeAll(async () => {
      folder = temporaryFolder();
      await build(join(folder, 'clone'), join(folder, 'built'));
      engine = new Engine(join(folder, 'built'), join(folder, 'engine'));
      docker = new Docker(engine, join(folder, 'clone/deploy'));
    });

    skipRestAfterFailure(() => process.stderr.write(`${engine.logs()}\n`));

    afterAll(async () => {
      // There is no engine if the build has failed.
      await (engine as Engine | undefined)?.remove();
    });

    it('keeps its health check, and contains no sources, private files or registry settings', () => {
      expect(engine.image.Healthcheck?.Test).toEqual(['CMD', 'node', `${PACKAGE}/deploy/health-check.js`]);

      const unwanted = ['src', 'node_modules', ...PRIVATE_FILES];
      expect(unwanted.filter((name) => existsSync(join(engine.root, PACKAGE, name)))).toEqual([]);
      expect(engine.image.Config.Env.filter((entry) => !/^(PATH=|CONCLAVE_)/.test(entry))).toEqual([]);
    });

    it('starts one node without root, configuration or arguments, on Node.js 26', async () => {
      const [run = '', status = ''] = commandsOf('One container');
      await docker.type(run);
      await untilRunning();

      expect(await docker.type(status)).toContain('leader n1');
      expect(await docker.type('docker exec conclave node --version')).toMatch(/^v26\./);
      expect(await docker.type('docker exec conclave cat /proc/1/status')).toMatch(/^Uid:(\t1000){4}$/m);
      expect(await healthCheck('conclave')).toBe(0);
      expect(docker.container('conclave').main.output).toContain("created the cluster's secret");
    });

    it('requires a password, and accepts another host name only once it is the public URL', async () => {
      await createFirstAccount('conclave', commandsOf('Creating the first account'));
      const withoutPassword = `await client.createAccount('eve').catch((error) => console.log(error.message))`;
      expect(await withClient('conclave', withoutPassword)).toContain('password');
      expect(await httpStatus('conclave', '/', 'localhost:9000')).toBe(200);
      expect(await httpStatus('conclave', '/', 'chat.example.com')).toBe(421);

      await typeAll(commandsOf('Opening it to other machines'));
      await until(
        'the URL applies',
        async () => (await httpStatus('conclave', '/', 'chat.example.com')) === 200,
      );
    });

    it('keeps its chat and secret in a new container with another name and address, after a kill', async () => {
      const secret = secretIn('conclave');
      await docker.container('conclave').stop('SIGKILL');
      await typeAll(['docker rm conclave', ...commandsOf('One container').slice(0, 1)]);
      await untilRunning();

      expect(secretIn('conclave')).toBe(secret);
      expect(await accountsOn('conclave')).toEqual(['ann']);
    });

    it('backs up one container, and restores it for the command that first started it', async () => {
      await addHardLink('conclave');
      await typeAll(singleCommandsOf('Backing up'));
      await docker.type('docker exec conclave conclave users create later');

      // Of the backups, only the archive is left.
      await typeAll(['docker stop conclave', 'docker volume rm conclave-backups']);
      // The guide offers to restore a folder or a file. The test of Compose names the file.
      await typeAll(
        singleCommandsOf('Restoring').map((command) => command.replace(/( restore \S+)\/NAME\.backup/, '$1')),
      );
      const [run = ''] = commandsOf('One container');
      await docker.type(run);
      await untilRunning();

      expect(await accountsOn('conclave')).toEqual(['ann']);
      await typeAll([...singleCommandsOf('Upgrading'), 'docker stop conclave']);
    });

    it('exits with 2 and names the folder if the volume belongs to root', async () => {
      const hostFolder = join(folder, 'of-root');
      mkdirSync(hostFolder);
      const { main } = await engine.start({ volumes: [`${hostFolder}:/var/lib/conclave`] });

      expect(await main.finish()).toBe(2);
      expect(main.output).toContain('/var/lib/conclave/cluster.secret.json (EACCES)');
    });

    it('asks for arguments if a mounted configuration has several nodes', async () => {
      const config = `${join(folder, 'clone/deploy/cluster.config.json')}:/etc/conclave/cluster.config.json:ro`;
      const { main } = await engine.start({ volumes: [config] });

      expect(await main.finish()).toBe(2);
      expect(main.output).toContain('Start each one with the arguments "node ID"');
    });

    it('starts three nodes from compose.yaml, and loses no message when the leader is killed', async () => {
      const [up = '', status = '', ...firstAccount] = commandsOf('Three containers with Compose');
      await docker.type(up);
      await untilFaultTolerant();
      expect(await docker.type(status)).toMatch(/^ok: /);
      await createFirstAccount('n1', firstAccount);

      const { leader } = await statusOf('n1');
      await whileChatting('kill', async () => {
        await docker.container(String(leader)).stop('SIGKILL');
        await createAccount(leader === 'n1' ? 'n2' : 'n1', 'bob');
      });

      await docker.type(`docker compose up --detach ${leader}`);
      await untilFaultTolerant();
    });

    it('loses no message while the nodes are restarted, upgraded and replaced', async () => {
      await whileChatting('roll', async () => {
        await typeAll(commandsOf('Restarting a node'));
        await untilFaultTolerant();

        // The first command of the section builds the image.
        const [, replaceContainer = '', upgrade = ''] = composeCommandsOf('Upgrading');
        for (const node of NODES) {
          await docker.type(replaceContainer.replace('n1', node));
          await untilFaultTolerant();
        }
        await docker.type(upgrade);

        await typeAll(commandsOf('Replacing a node'));
        await untilFaultTolerant();
      });
      expect(await accountsOn('n3')).toContain('ann');
    });

    it('backs up the cluster, and restores it from the copied archives', async () => {
      const [accounts, secret] = [await accountsOn('n1'), secretIn('deploy_secret')];
      await addHardLink('n1');
      await typeAll(composeCommandsOf('Backing up'));
      await createAccount('n1', 'later');

      await typeAll([
        'docker compose stop',
        'docker volume rm deploy_backups',
        'docker volume rm deploy_secret',
      ]);
      await typeAll(composeCommandsOf('Restoring'));
      await untilFaultTolerant();

      expect(await accountsOn('n3')).toEqual(accounts);
      expect(secretIn('deploy_secret')).toBe(secret);
      await docker.type('docker compose exec n1 rm -r n1.before-DATE');
    });

    it('stays healthy without a majority, although the node is not ready', async () => {
      await docker.type('docker compose stop n2 n3');
      await until('n1 is not ready', async () => (await httpStatus('n1', '/readyz', 'localhost')) === 503);
      expect(await healthCheck('n1')).toBe(0);
    });
  },
);

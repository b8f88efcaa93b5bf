/*
 * Checks the files in deploy/ without deploying them: the systemd unit, the wrapper script and the container
 * files. container/image.deep.test.ts builds and runs the image.
 */

import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { validate } from 'dockerfile-utils';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { loadConfig } from '../../src/config/load-config.ts';
import { connectionBounds } from '../../src/node/monitoring/process-and-disk.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const deployPath = (name: string): string => fileURLToPath(new URL(`../../deploy/${name}`, import.meta.url));
const read = (name: string): string => readFileSync(deployPath(name), 'utf8');

interface Compose {
  readonly services: Readonly<Record<string, ComposeService>>;
  readonly volumes: Readonly<Record<string, null>>;
}

interface ComposeService {
  readonly hostname: string;
  readonly command: readonly string[];
  readonly volumes: readonly string[];
  readonly ports: readonly string[];
  readonly restart: string;
  readonly ulimits?: { readonly nofile: number };
}

const hasSystemd = spawnSync('systemd-analyze', ['--version']).status === 0;
const hasCompose = spawnSync('docker-compose', ['--version']).status === 0;

describe('systemd unit', () => {
  it("waits for the mount of the node's data folder", () => {
    const [unitSection] = read('conclave@.service').split('[Service]');
    expect(unitSection).toMatch(/^RequiresMountsFor=.*\/var\/lib\/conclave\/%i$/m);
  });

  it('starts Node.js directly, so that signals reach it', () => {
    expect(read('conclave@.service')).toMatch(/^ExecStart=\S+\/node \S+\/bin\/conclave\.js node %i$/m);
  });

  it.runIf(hasSystemd)('passes systemd-analyze verify (skipped without systemd-analyze)', () => {
    const folder = temporaryFolder();
    const unit = join(folder, 'conclave@.service');
    // systemd-analyze checks that the executable exists, and Node.js may be installed elsewhere here.
    writeFileSync(unit, read('conclave@.service').replace('/usr/bin/node', process.execPath));
    const { status, stderr } = spawnSync('systemd-analyze', ['verify', '--man=no', unit], {
      encoding: 'utf8',
    });
    // It also reports on the host's own units.
    const complaints = stderr.split('\n').filter((line) => line.includes('conclave'));
    expect([status, complaints]).toEqual([0, []]);
  });
});

describe('deploy/conclave wrapper script', () => {
  it("uses the unit's executable and configuration, and exports the command and unit names", () => {
    const [, program = ''] = /^ExecStart=(.*) node %i$/m.exec(read('conclave@.service')) ?? [];
    expect(read('conclave')).toContain(`exec ${program} "$@"`);

    // The unit's configuration file is the wrapper's default, as in `${CONCLAVE_CONFIG:-FILE}`.
    const [, file = ''] = /^Environment=CONCLAVE_CONFIG=(.*)$/m.exec(read('conclave@.service')) ?? [];
    expect(read('conclave')).toContain(`:-${file}}`);

    // Runs the wrapper with `echo` in place of the program, to see the variables that it exports.
    const script = read('conclave').replace(
      `exec ${program} "$@"`,
      'echo "$CONCLAVE_CONFIG" "$CONCLAVE_COMMAND" "$CONCLAVE_UNIT" "$@"',
    );
    const { stdout } = spawnSync('sh', ['-c', script, 'conclave', 'status'], { encoding: 'utf8', env: {} });
    expect(stdout).toBe(`${file} conclave conclave@ status\n`);
  });
});

describe('container files', () => {
  it('have a Containerfile that passes the linter', () => {
    expect(validate(read('Containerfile'))).toEqual([]);
  });

  it.runIf(hasCompose)('pass docker-compose config (skipped without docker-compose)', () => {
    const { status, stderr } = spawnSync(
      'docker-compose',
      ['-f', deployPath('compose.yaml'), 'config', '-q'],
      {
        encoding: 'utf8',
      },
    );
    expect([status, stderr]).toEqual([0, '']);
  });

  it('ask for at most 20,000 open files, which allow as many clients as the guide says', () => {
    const { services } = parse(read('compose.yaml'), { merge: true }) as Compose;
    const { nodes, limits } = loadConfig(deployPath('cluster.config.json'));
    const guide = read('../docs/guides/containers.md');

    for (const { ulimits } of Object.values(services))
      expect(ulimits?.nofile ?? 0).toBeLessThanOrEqual(20_000);

    for (const { id } of nodes) {
      const { clients } = connectionBounds(limits.connections, services[id]?.ulimits?.nofile ?? null);
      expect(guide).toContain(`allows ${clients.toLocaleString('en-US')} clients`);
    }
  });

  it('start each configured node with its own host name and volume', () => {
    const { services, volumes } = parse(read('compose.yaml'), { merge: true }) as Compose;
    const { nodes } = loadConfig(deployPath('cluster.config.json'));

    // Besides the nodes, one service builds the image and creates the secret, and one makes backups.
    expect(Object.keys(services)).toEqual(['secret', ...nodes.map(({ id }) => id), 'backup']);
    expect(services['backup']).toMatchObject({ profiles: ['backup'] });
    expect(Object.keys(volumes)).toEqual(['secret', 'backups', ...nodes.map(({ id }) => id)]);
    expect(services['secret']).toMatchObject({
      image: 'conclave',
      pull_policy: 'never',
      build: { context: '..', dockerfile: 'deploy/Containerfile' },
    });

    for (const { id, peer, client, http, publicUrl = '' } of nodes) {
      // Container names don't resolve on the host, so the public URL needs a published port.
      const { port } = new URL(publicUrl);
      expect(services[id]?.ports).toContain(`127.0.0.1:${port}:${http.port}`);
      expect(services[id]?.restart).toBe('unless-stopped');
      expect(services[id]).toMatchObject({ hostname: id, command: ['node', id], image: 'conclave' });
      expect(services[id]?.volumes).toContain(`${id}:/var/lib/conclave`);
      expect([peer.host, client.host, http.host]).toEqual([id, id, id]);
    }
  });
});

/*
 * Tests the Prometheus metrics and `conclave doctor` on one shared cluster. It uses TLS, so that the
 * certificate metrics exist.
 */

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { METRICS } from '../../src/node/monitoring/metrics.ts';
import type { NodeStatus } from '../../src/status/node-status.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const certificates = fileURLToPath(new URL('../support/certificates/', import.meta.url));
const tls = {
  certFile: join(certificates, 'first.pem'),
  keyFile: join(certificates, 'first.key.pem'),
};

let cluster: RealCluster;

beforeAll(async () => {
  cluster = await RealCluster.launch({ tls });
});

afterAll(async () => {
  await cluster?.remove();
});

const request = (id: string, path: string): Promise<Response> =>
  fetch(`http://${formatAddress(cluster.node(id).http)}${path}`);

const scrape = async (id: string): Promise<string> => {
  const reply = await request(id, '/metrics');
  expect(reply.status).toBe(200);
  return reply.text();
};

const metricValue = (text: string, name: string): number =>
  Number(
    text
      .split('\n')
      .find((line) => line.startsWith(`${name} `))
      ?.split(' ')[1],
  );

describe('GET /metrics', () => {
  it('lists every metric once the node has a certificate and a snapshot', async () => {
    await conclave(cluster, 'snapshot', 'n1');
    const reply = await request('n1', '/metrics');
    expect([reply.status, reply.headers.get('content-type')]).toEqual([
      200,
      'text/plain; version=0.0.4; charset=utf-8',
    ]);
    const names = [...(await reply.text()).matchAll(/^# TYPE (\S+) /gm)].map(([, name]) => name);
    // These metrics appear only after the first backup.
    const later = [
      'conclave_backup_last_timestamp_seconds',
      'conclave_nightly_backup_last_run_timestamp_seconds',
    ];
    const expected = METRICS.filter(({ name }) => !later.includes(name));
    expect(names).toEqual(expected.map(({ name }) => name));
  });

  it('counts commands and connections without revealing names, texts or passwords', async () => {
    const client = await cluster.connect('n2');
    client.send('1|wilhelmina|opensesame');
    expect(await client.nextLine()).toContain('Success');
    client.send('3|wilhelmina|xylophone');
    await client.nextLine();
    const other = await cluster.connect('n2');
    other.send('0|wilhelmina123|wrongpassword');
    await other.nextLine();

    const text = await scrape('n2');
    expect(text).toMatch(/^conclave_pipe_commands_total\{result="created"\} 1$/m);
    expect(text).toMatch(/^conclave_pipe_commands_total\{result="sent"\} 1$/m);
    expect(metricValue(text, 'conclave_pipe_wrong_passwords_total')).toBe(1);
    expect(metricValue(text, 'conclave_pipe_connections_opened_total')).toBe(2);
    expect(metricValue(text, 'conclave_chat_accounts')).toBe(1);
    expect(metricValue(text, 'conclave_disk_sync_duration_seconds_count')).toBeGreaterThan(0);
    expect(text).not.toMatch(/wilhelmina|xylophone|opensesame|wrongpassword/);
  });

  it('reports the memory of indexes and caches, as `status --json` does', async () => {
    // The node caches the verified password.
    const client = await cluster.connect('n1');
    client.send('1|cornelius|opensesame');
    expect(await client.nextLine()).toContain('Success');
    const metrics = await scrape('n1');
    const stdout = await conclave.report(cluster, 'status', '--json');
    const { nodes } = JSON.parse(stdout) as { nodes: readonly { status: NodeStatus }[] };
    const { usedBytes, limitBytes } = nodes.find(({ status }) => status.node === 'n1')!.status.caches;
    expect(usedBytes).toBeGreaterThan(0);
    expect(usedBytes).toBeLessThan(limitBytes);
    expect(metricValue(metrics, 'conclave_caches_used_bytes')).toBeGreaterThan(0);
    expect(metricValue(metrics, 'conclave_caches_limit_bytes')).toBeGreaterThan(usedBytes);
  });

  it('reports the size of the majority, and that each node is part of it', async () => {
    await until('all nodes follow a leader', async () => {
      const all = await Promise.all(cluster.ids.map(scrape));
      return all.every((text) => metricValue(text, 'conclave_raft_in_quorum') === 1);
    });
    expect(metricValue(await scrape('n1'), 'conclave_raft_quorum')).toBe(2);
  });
});

describe('conclave doctor', () => {
  it('exits with 0 only if it finds no problem', async () => {
    const { code, stdout, stderr } = await conclave.attempt(cluster, 'doctor');
    expect(stderr).toBe('');
    // On a busy machine, the nodes may report warnings.
    // So both outcomes are allowed, but the exit code must agree with the output.
    expect(code === 0).toBe(stdout.startsWith('Nothing is broken: all 3 nodes are healthy'));
    expect(stdout).toMatch(
      /^Still to set up:\n- The chat has no administrator.*\n- No alarm leaves the chat/m,
    );
    expect(stdout).toContain('Not known yet: when the disks of n1, n2 and n3 will be full');
    expect(stdout).not.toContain('differs between nodes');
  });

  it('names a node that is down and the command to start it, also with --ask', async () => {
    await cluster.kill('n3');
    const address = formatAddress(cluster.node('n1').http);
    for (const args of [[], ['--ask', address]]) {
      const { stdout } = await conclave.exits(1, cluster, 'doctor', ...args);
      expect(stdout).toMatch(
        /^n3: does not answer \(.*\)\. Start it on its machine: \S+conclave\.js node n3$/m,
      );
    }
  });

  it('names a missing configuration file', async () => {
    const { code, stderr } = await conclave.attempt(cluster, 'doctor', '--config', 'missing.json');
    expect([code, stderr]).toEqual([2, expect.stringContaining('missing.json')]);
  });
});

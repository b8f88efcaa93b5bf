/*
 * Tests incoming webhooks and Web Push on one shared cluster. `PushService` is a fake push service that
 * collects the notifications in `notices`. `phone` stands for a subscribed browser, and can decrypt them.
 *
 * `conclave users`, `webhooks` and `push` are the operator's commands for accounts and those features. ann
 * owns #ops, and stays online at n1.
 */

import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { conclave } from '../support/conclave.ts';
import type { LineClient } from '../support/line-client.ts';
import { Browser, PushService } from '../support/push-service.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until, within } from '../support/until.ts';

const CA_FILE = fileURLToPath(new URL('../support/certificates/authority.pem', import.meta.url));

let cluster: RealCluster;
let ann: LineClient;
let service: PushService;

beforeAll(async () => {
  // Makes the nodes trust the test push service's certificate.
  process.env['NODE_EXTRA_CA_CERTS'] = CA_FILE;
  service = await PushService.open();
  cluster = await RealCluster.launch();
  ann = await cluster.connect('n1');
  await ann.ask('1|ann');
  await until('the cluster supports rooms', async () => (await ann.ask('create|#ops')).includes('#ops'));
});

afterAll(async () => {
  delete process.env['NODE_EXTRA_CA_CERTS'];
  await cluster?.remove();
  service?.close();
});

/** Returns the next line on ann's connection that contains the text. */
const untilAnnReceives = (text: string): Promise<string> =>
  within(
    `ann receives ${text}`,
    (async () => {
      let line = await ann.nextLine();
      while (!line.includes(text)) line = await ann.nextLine();
      return line;
    })(),
  );

const httpOf = (id: string): string => formatAddress(cluster.node(id).http);

/** Creates a webhook in #ops, and returns its URL path. */
const createWebhook = async (name: string): Promise<string> =>
  /\/hooks\/[\w-]+/.exec(await conclave.quietly(cluster, 'webhooks', 'create', 'ops', name))?.[0] ??
  'there is none';

const post = (path: string, body: string, id = 'n2'): Promise<Response> =>
  fetch(`http://${httpOf(id)}${path}`, { method: 'POST', body });

describe('webhooks', () => {
  it("deliver a text from any node to the room's members", async () => {
    const path = await createWebhook('backup');
    for (const id of cluster.ids) {
      const reply = await post(path, `no backup of ${id}`, id);
      expect([reply.status, await reply.text()]).toEqual([200, 'ok']);
      expect(await untilAnnReceives(id)).toBe(`backup-bot in #ops: no backup of ${id}`);
    }
    expect(await conclave.quietly(cluster, 'webhooks', 'list')).toMatch(/^#ops +backup +\S+/m);
  });

  it('are reported as ownerless after their creator is banned, until they are replaced', async () => {
    const bob = await cluster.connect('n3');
    await bob.ask('1|bob');
    await bob.ask('create|#build');
    // bob creates the webhook `ci`, and chooses its code.
    await bob.ask('hook|#build|ci|bob-knows-this-code');
    await ann.ask('join|#build');

    expect(await conclave.quietly(cluster, 'users', 'ban', 'bob')).toContain(
      'conclave.js webhooks create build ci',
    );
    const stdout = await conclave.report(cluster, 'doctor');
    expect(stdout).toContain('The webhook ci in #build has no owner: bob');
    expect(stdout).toContain('is banned, deleted or no longer in the room');

    // Creating it again replaces its code, so the one that bob knows stops working.
    await conclave.quietly(cluster, 'webhooks', 'create', 'build', 'ci');
    expect((await post('/hooks/bob-knows-this-code', 'x')).status).toBe(404);
    expect(await conclave.report(cluster, 'doctor')).not.toContain('has no owner');
  });
});

/** Debian's package renames the binary. */
const ALERTMANAGERS = ['alertmanager', 'prometheus-alertmanager'];
const isInstalled = (program: string): boolean => spawnSync(program, ['--version']).status === 0;
const alertmanager = ALERTMANAGERS.find(isInstalled);
const hasPrometheusAndAlertmanager = alertmanager !== undefined && isInstalled('prometheus');

describe('Prometheus and Alertmanager', () => {
  const children: ChildProcess[] = [];
  const run = (program: string, ...args: readonly string[]): void => {
    const child = spawn(program, args, { cwd: cluster.folder, stdio: 'ignore' });
    children.push(child);
  };

  afterAll(async () => {
    for (const child of children) {
      const ended = once(child, 'exit');
      if (child.kill()) await ended;
    }
  });

  it.runIf(hasPrometheusAndAlertmanager)(
    'post an alert to a room when a node dies (skipped unless both are installed)',
    async () => {
      const path = await createWebhook('alerts');
      const [alertmanagerPort = 0, prometheusPort = 0] = await cluster.ports.take(2);

      const writeConfig = (name: string, content: string): void =>
        writeFileSync(join(cluster.folder, name), content);
      writeConfig(
        'alertmanager.yml',
        `route: { receiver: chat, group_by: ['...'], group_wait: 0s }
receivers:
  - name: chat
    slack_configs:
      - api_url: http://${httpOf('n1')}${path}
        channel: '#ops'
        text: '{{ .CommonAnnotations.summary }}'
`,
      );

      // The project's own alert rules, changed to fire at once.
      const rules = readFileSync(
        fileURLToPath(new URL('../../monitoring/alerts.yml', import.meta.url)),
        'utf8',
      );
      writeConfig('alerts.yml', rules.replaceAll(/for: \w+/g, 'for: 0s'));
      writeConfig(
        'prometheus.yml',
        `global: { scrape_interval: 1s, evaluation_interval: 1s }
rule_files: [alerts.yml]
alerting: { alertmanagers: [{ static_configs: [{ targets: ['127.0.0.1:${alertmanagerPort}'] }] }] }
scrape_configs:
  - job_name: conclave
    static_configs: [{ targets: ${JSON.stringify(cluster.ids.map(httpOf))} }]
`,
      );

      run(
        alertmanager ?? '',
        '--config.file=alertmanager.yml',
        `--web.listen-address=127.0.0.1:${alertmanagerPort}`,
        '--cluster.listen-address=',
        '--storage.path=alertmanager',
      );
      run(
        'prometheus',
        '--config.file=prometheus.yml',
        `--web.listen-address=127.0.0.1:${prometheusPort}`,
        '--storage.tsdb.path=prometheus',
      );
      await until('Alertmanager is ready', async () => {
        const reply = await fetch(`http://127.0.0.1:${alertmanagerPort}/-/ready`).catch(() => null);
        return reply?.ok === true;
      });
      // `sum(up)` is the number of nodes that Prometheus reaches.
      await until('Prometheus sees all nodes', async () => {
        const reply = await fetch(`http://127.0.0.1:${prometheusPort}/api/v1/query?query=sum(up)`).catch(
          () => null,
        );
        return (await reply?.text())?.includes('"3"') === true;
      });

      await cluster.kill('n3');
      const line = await untilAnnReceives(`The node at ${httpOf('n3')} does not answer.`);
      expect(line).toMatch(/^alerts-bot in #ops: \[\[FIRING:1\] ConclaveNodeDown/);
      cluster.start('n3');
      await cluster.untilVoting('n3');
    },
  );
});

describe('push notifications', () => {
  const phone = new Browser();

  it('are lost if their node dies before sending them, but the message stays unread', async () => {
    await conclave.quietly(cluster, 'push', 'on');
    await conclave.quietly(cluster, 'push', 'services', service.name);
    const rob = await cluster.connect('n2');
    await rob.ask('1|rob');
    const subscribe = `push|${service.addressOf('rob')}|${phone.key}|${phone.auth}`;
    await until('the subscription is stored', async () =>
      (await rob.ask(subscribe)).includes('is told of messages'),
    );

    const [dora, cleo] = [await cluster.connect('n1'), await cluster.connect('n3')];
    await dora.ask('1|dora');
    await cleo.ask('1|cleo');
    // Rob is online, so the node delays the notification by 30 seconds.
    await dora.ask('3|rob|never told');
    await cluster.kill('n1');

    expect(await rob.nextLine()).toBe('dora: never told');
    const chats = await until('the others have a leader', async () => {
      const reply = await rob.ask('chats');
      return reply.includes('unread') && reply;
    });
    expect(chats).toMatch(/^\[dora, 1 unread/);

    // Once rob is offline, a message notifies him at once. It is the first notification, so dora's was lost.
    rob.destroy();
    await until('rob is offline', async () => (await cleo.ask('3|rob|told')).includes('mailbox'));
    await until('the push service has a notification', () => service.notices.length > 0);
    expect(phone.read(service.notices[0]!.body)).toMatchObject({ from: 'cleo', text: 'told' });
  });

  it('stay off after a restore, like webhooks, until an operator turns them on', async () => {
    // Besides the webhook `nightly`, the backup has one whose bot an operator banned.
    await conclave.quietly(cluster, 'webhooks', 'create', 'ops', 'banned');
    await conclave.quietly(cluster, 'users', 'ban', 'banned-bot', 'too loud');
    const path = await createWebhook('nightly');
    const backup = join(cluster.folder, 'night.backup');
    await conclave.quietly(cluster, 'backup', backup);

    const restored = await RealCluster.prepare({ nodes: 1 });
    try {
      expect(await conclave.quietly(restored, 'restore', backup)).toContain(
        'In case this is a rehearsal, push notifications are off',
      );
      restored.startAll();
      await restored.untilVoting('n1');
      expect(await conclave.quietly(restored, 'status')).toContain('conclave.js push on');

      // rob's subscription from the previous test is in the backup. This message must not notify him.
      const gus = await restored.connect('n1');
      await gus.ask('1|gus');
      await gus.ask('3|rob|a rehearsal');
      const postToRestored = async (): Promise<readonly [number, string]> => {
        const http = formatAddress(restored.node('n1').http);
        const reply = await fetch(`http://${http}${path}`, { method: 'POST', body: 'no backup' });
        return [reply.status, await reply.text()];
      };
      expect(await postToRestored()).toEqual([503, expect.stringContaining('restored from a backup')]);

      expect(await conclave.quietly(restored, 'webhooks', 'on')).toContain('banned-bot is still banned');
      expect(await postToRestored()).toEqual([200, 'ok']);

      await conclave.quietly(restored, 'push', 'on');
      expect(await conclave.quietly(restored, 'status')).not.toContain('rehearsal');

      // The restore has dropped the subscription, so rob's page renews it at his next login.
      const rob = await restored.connect('n1');
      const subscribe = `push|${service.addressOf('rob')}|${phone.key}|${phone.auth}`;
      rob.write(`0|rob123\n#p|${subscribe}\nbye\n`);
      let reply = '';
      while (!reply.startsWith('#p|')) reply = await rob.nextLine();
      expect(reply).toContain('is told of messages');
      while (!(await rob.nextLine()).includes('Goodbye'));

      await gus.ask('3|rob|for real');
      const payloads = (): readonly unknown[] => service.notices.map(({ body }) => phone.read(body));
      await until('rob is notified', () =>
        payloads().some((payload) => JSON.stringify(payload).includes('for real')),
      );
      expect(JSON.stringify(payloads())).not.toContain('a rehearsal');

      // Webhooks that an operator turns off get another status than those paused by a restore.
      await conclave.quietly(restored, 'webhooks', 'off');
      expect((await postToRestored())[0]).toBe(403);
      expect(await conclave.quietly(restored, 'webhooks', 'list')).toMatch(
        /nightly .* disabled: webhooks are off/,
      );
    } finally {
      await restored.remove();
    }
  });
});

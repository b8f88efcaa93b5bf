/*
 * Web Push with Firefox's own push client, which creates the keys, decrypts the notification, and wakes the
 * service worker. Only Mozilla's push service is replaced.
 */

import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { WebSocketServer } from 'ws';
import { sendAdminRequest } from '../../src/cli/api/admin-request.ts';
import { operatorCredentials } from '../../src/cli/api/credentials.ts';
import { formatAddress } from '../../src/config/address.ts';
import { PushService } from '../support/push-service.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { BrowserUser } from './browsers/browser-driver.ts';
import { startFirefox } from './browsers/firefox.ts';
import { findFirefox } from './browsers/installed-browsers.ts';

const CA_FILE = fileURLToPath(new URL('../support/certificates/authority.pem', import.meta.url));
const PREFERENCES = {
  'alerts.useSystemBackend': false,
  // Firefox turns this off under remote control, unless the profile sets it.
  'dom.push.connection.enabled': true,
  'dom.push.testing.allowInsecureServerURL': true,
  // The value 1 grants the permission without a prompt.
  'permissions.default.desktop-notification': 1,
};

/** Starts a server of Mozilla's push protocol, which forwards the notifications of `service` to Firefox. */
async function startRelay(service: PushService): Promise<WebSocketServer> {
  const relay = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  relay.on('connection', (socket) => {
    const send = (message: object): void => socket.send(JSON.stringify(message));
    socket.on('message', (text: Buffer) => {
      const { messageType, channelID } = JSON.parse(String(text)) as Record<string, string>;
      if (messageType === 'hello') send({ messageType, status: 200, uaid: 'firefox', use_webpush: true });
      if (messageType !== 'register' || channelID === undefined) return;

      send({ messageType, status: 200, channelID, pushEndpoint: service.addressOf(channelID) });
      service.arrivals.on(channelID, (body: Buffer) =>
        send({
          messageType: 'notification',
          channelID,
          version: String(service.notices.length),
          headers: { encoding: service.notices.at(-1)?.headers['content-encoding'] },
          data: body.toString('base64url'),
        }),
      );
    });
  });

  await once(relay, 'listening');
  return relay;
}

const firefox = findFirefox();

describe.skipIf(firefox === null)('push notifications in Firefox (skipped if not installed)', () => {
  let service: PushService;
  let relay: WebSocketServer;
  let cluster: RealCluster;
  let ann: BrowserUser;

  beforeAll(async () => {
    vi.stubEnv('NODE_EXTRA_CA_CERTS', CA_FILE);
    service = await PushService.open();
    relay = await startRelay(service);
    cluster = await RealCluster.launch({ nodes: 1 });

    const url = `ws://127.0.0.1:${(relay.address() as AddressInfo).port}/`;
    ann = new BrowserUser(await startFirefox(firefox ?? '', { ...PREFERENCES, 'dom.push.serverURL': url }));
  });

  afterAll(async () => {
    vi.unstubAllEnvs();
    await ann?.driver.close();
    await cluster?.remove();
    relay?.close();
    service?.close();
  });

  it('decrypts and shows a direct message after the user has left the page', async () => {
    const http = formatAddress(cluster.node('n1').http);
    const credentials = operatorCredentials({ config: cluster.config.file });
    const settings = { '/push': { push: 'on' }, '/push/services': { services: service.name } };
    for (const [path, body] of Object.entries(settings)) {
      const { code, message } = await sendAdminRequest(http, { method: 'POST', path, body }, credentials);
      expect(code, message).toBe('done');
    }

    await ann.driver.open(`http://${http}/`);
    await ann.focusField('Name');
    await ann.driver.type('ann');
    await ann.click('Create account');
    await ann.untilVisible('#general', '.conversation header');
    await ann.driver.click('button.account');
    await ann.click('Notifications');
    await ann.click('Notify me while the page is closed');
    await ann.untilVisible('Stop notifying me');

    // Any document of this origin can list the notifications. The icon does that without opening the chat.
    await ann.driver.open(`http://${http}/icon.svg`);
    const ben = await cluster.connect('n1');
    await ben.ask('1|ben');
    await ben.ask('3|ann|Grüße from the hut 🏔');

    const shown = await until('Firefox shows a notification', () =>
      ann.driver.run(async () => {
        const worker = await navigator.serviceWorker.ready;
        const [first] = await worker.getNotifications();
        return first !== undefined && { title: first.title, body: first.body };
      }, null),
    );
    expect(shown).toEqual({ title: 'ben', body: 'Grüße from the hut 🏔' });
  });
});

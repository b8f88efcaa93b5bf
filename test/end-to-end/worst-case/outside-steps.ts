/* Steps for which the node calls other servers: a mail server, a push service and a provider of logins, all in this process. */

import { fileURLToPath } from 'node:url';
import { CLIENT, OddProvider } from '../../support/company-provider.ts';
import { TestMailServer } from '../../support/mail-server.ts';
import { Browser, PushService } from '../../support/push-service.ts';
import { until } from '../../support/until.ts';
import type { Attempt, Step } from './steps.ts';
import { person, times } from './worst-chat.ts';

/** Nodes must trust it. */
export const AUTHORITY = fileURLToPath(new URL('../../support/certificates/authority.pem', import.meta.url));

export class OtherServers {
  readonly mail: TestMailServer;
  readonly push: PushService;
  readonly provider: OddProvider;
  readonly browser = new Browser();

  private constructor(mail: TestMailServer, push: PushService, provider: OddProvider) {
    this.mail = mail;
    this.push = push;
    this.provider = provider;
  }

  static async open(): Promise<OtherServers> {
    return new OtherServers(await TestMailServer.open(), await PushService.open(), await OddProvider.open());
  }

  close(): void {
    for (const server of [this.mail, this.push, this.provider]) server.close();
  }
}

const DONE = /^200 /;
/** Members of #big with a browser each. */
const SUBSCRIBERS = 300;
const subscriber = (at: number): string => person(1_100 + at);

const order = (path: string, body: (servers: OtherServers) => object): Step => ({
  run: async ({ http, servers }) => [await http('POST', path, body(servers))],
  expects: DONE,
});

/** Resolves with the text of the first email to this address. */
const mailTo = ({ servers }: Attempt, address: string): Promise<string> =>
  until(
    `an email to ${address} has arrived`,
    () => servers.mail.mails.find(({ to }) => to.includes(address))?.text,
  );

/** In the order in which they run. */
export const OUTSIDE_STEPS: Readonly<Record<string, Step>> = {
  'turning on email': order('/mail', ({ mail }) => ({ server: mail.address, from: 'chat@example.com' })),
  'confirming an email address': {
    async run(attempt) {
      const address = `${attempt.name}@example.com`;
      await attempt.device.send(times(100, () => `mail|${address}`));
      const [link = ''] = /\/mail\/confirm\S+/.exec(await mailTo(attempt, address)) ?? [];
      return [await attempt.get(link), await attempt.post(link, 'application/json', '{}')].slice(1);
    },
    expects: /^(200|303) /,
  },
  'asking for a password link': {
    async run(attempt) {
      const name = `forgetful${attempt.round}`;
      const address = `${name}@example.com`;
      await attempt.connect().send([`1|${name}|a password to forget`]);
      await attempt.http('POST', `/people/${name}/address`, { mail: address });
      await attempt
        .connect()
        .send(times(100, (at) => `mail|${at === 0 ? address : `nobody${at}@example.com`}`));
      return [await mailTo(attempt, address)];
    },
    expects: /#password=/,
  },
  'emailing invitations': {
    async run(attempt) {
      const to = times(20, (at) => `guest${attempt.number}x${at}@example.com`);
      await attempt.http('POST', '/invitations', { to: to.join() });
      return Promise.all(to.map((address) => mailTo(attempt, address)));
    },
    expects: /#invitation=/,
  },
  'turning on single sign-on': order('/login', ({ provider }) => ({
    issuer: provider.issuer,
    ...CLIENT,
    only: 'groups=chat',
  })),
  'turning on push notifications': {
    run: async ({ http, servers }) =>
      [
        await http('POST', '/push/services', { services: servers.push.name }),
        await http('POST', '/push', { push: 'on' }),
      ].slice(1),
    expects: DONE,
  },
  'subscribing browsers': {
    run({ connect, servers: { push, browser } }) {
      const lines = (name: string) => [
        `0|${name}123`,
        `push|${push.addressOf(name)}|${browser.key}|${browser.auth}`,
      ];
      return connect().send(times(SUBSCRIBERS, subscriber).flatMap(lines));
    },
    expects: /is told of messages/,
  },
};

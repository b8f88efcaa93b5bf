/*
 * Worst-case steps (see walk.ts) in which the node calls a mail server, a push service or an
 * identity provider. All three run in this process.
 */

import { fileURLToPath } from 'node:url';
import { hashOf } from '../../../src/transport/sso/single-sign-on.ts';
import { CLIENT, LoginBrowser, ConfigurableProvider } from '../../support/identity-providers.ts';
import { TestMailServer } from '../../support/mail-server.ts';
import { Browser, PushService } from '../../support/push-service.ts';
import { until } from '../../support/until.ts';
import type { Attempt, Step } from './steps.ts';
import { longText, person, times } from './worst-chat.ts';

/** The CA certificate of these servers, which the node must trust. */
export const AUTHORITY = fileURLToPath(new URL('../../support/certificates/authority.pem', import.meta.url));

export class ExternalServers {
  readonly mail: TestMailServer;
  readonly push: PushService;
  readonly provider: ConfigurableProvider;
  readonly browser = new Browser();

  private constructor(mail: TestMailServer, push: PushService, provider: ConfigurableProvider) {
    this.mail = mail;
    this.push = push;
    this.provider = provider;
  }

  static async open(): Promise<ExternalServers> {
    return new ExternalServers(
      await TestMailServer.open(),
      await PushService.open(),
      await ConfigurableProvider.open(),
    );
  }

  close(): void {
    for (const server of [this.mail, this.push, this.provider]) server.close();
  }
}

const DONE = /^200 /;
const TAB = 'the-code-of-a-tab';
/** The number of members of #big who subscribe to push notifications. */
const SUBSCRIBERS = 300;
const subscriber = (at: number): string => person(1_100 + at);

const operatorCommand = (path: string, body: (servers: ExternalServers) => object): Step => ({
  run: async ({ http, servers }) => [await http('POST', path, body(servers))],
  expects: DONE,
});

/** Resolves with the text of the first email to this address. */
export const mailTo = ({ servers }: Attempt, address: string): Promise<string> =>
  until(
    `an email to ${address} has arrived`,
    () => servers.mail.mails.find(({ to }) => to.includes(address))?.text,
  );

/**
 * Logs in at the provider with this email address and very large claims. Resolves with the two fields of
 * `vouch`.
 */
export async function loginTicket(attempt: Attempt, email: string): Promise<string> {
  const { provider } = attempt.servers;
  // Paced steps speed up the node's clock, so the cluster's time can be minutes ahead of the provider's.
  provider.tokenLifetimeS = 24 * 3_600;

  const groups = times(1_000, (at) => `/a/group/with/a/long/name/${at}`);
  const name = 'é'.repeat(1_000);
  Object.assign(provider.claims, {
    sub: email,
    email,
    email_verified: true,
    name,
    groups: [...groups, 'chat'],
  });
  const browser = new LoginBrowser(provider.ca);
  const callbackUrl = await browser.visit(
    `${attempt.site}/login?for=${hashOf(TAB)}`,
    `${attempt.site}/login/done`,
  );
  const { location = '' } = (await browser.open(callbackUrl)).headers;
  return `${location.replace('/#entry=', '')}|${TAB}`;
}

async function singleSignOn(attempt: Attempt, email: string): Promise<readonly string[]> {
  const ticket = await loginTicket(attempt, email);
  return attempt.connect().send([`vouch|${ticket}`]);
}

/** In the order in which they run. */
export const EXTERNAL_SERVICE_STEPS: Readonly<Record<string, Step>> = {
  'turning on email': operatorCommand('/mail', ({ mail }) => ({
    server: mail.address,
    from: 'chat@example.com',
  })),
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
  'turning on single sign-on': operatorCommand('/login', ({ provider }) => ({
    issuer: provider.issuer,
    ...CLIENT,
    only: 'groups=chat',
  })),
  'POST /login/only': operatorCommand('/login/only', () => ({ only: 'groups=chat' })),
  'POST /login/secret': operatorCommand('/login/secret', () => ({ secret: CLIENT.secret })),
  'single sign-on to a new account': {
    run: (attempt) => singleSignOn(attempt, `new${attempt.number}@example.com`),
    expects: /^ok\|/,
  },
  'single sign-on to an account in all rooms': {
    async run(attempt) {
      const name = `victim${attempt.round}`;
      await attempt.http('POST', `/people/${name}/address`, { mail: `${name}@example.com` });
      return singleSignOn(attempt, `${name}@example.com`);
    },
    expects: /^ok\|/,
  },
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
  'messages that notify nobody, and one that notifies everybody': {
    async run({ device, servers: { push } }) {
      const before = push.notices.length;
      const answers = await device.send([...times(10, (at) => `3|#big|${longText(at)}`), '3|#big|@all']);
      await until('all browsers are notified', () => push.notices.length >= before + SUBSCRIBERS - 1);
      return answers;
    },
    expects: /^ok\|/,
  },
};

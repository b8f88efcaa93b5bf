/* The routes that email imported people a password link. Each request may reach a node of its own. */

import Fastify from 'fastify';
import * as fc from 'fast-check';
import { beforeEach, describe, expect, it } from 'vitest';
import { DAY_MS, HOUR_MS } from '../../../../src/base/units.ts';
import { MAX_SHARED } from '../../../../src/chat/state/settings-and-hooks.ts';
import { shownAuditEntry } from '../../../../src/chat/views/audit-entries.ts';
import type {
  EmailedPeople,
  ImportedPeople,
} from '../../../../src/transport/http/admin/password-link-routes.ts';
import { addPeopleRoutes } from '../../../../src/transport/http/admin/people-routes.ts';
import {
  EMAILED_LINKS,
  readEmailedLinks,
  withEmailedLinks,
} from '../../../../src/transport/mail/emailed-links.ts';
import type { Email } from '../../../../src/transport/mail/mailer.ts';
import { draw } from '../../../support/draw.ts';
import { SEED } from '../../../support/seed.ts';
import { randomRuns } from '../../../support/test-depth.ts';
import { AdministeredChat } from '../../pipe/administered-chat.ts';
import { adminSourceWith } from './stub-admin-source.ts';

/** The time of the node that verifies links. */
const NOW_MS = 1.7e12;
const NAMES = ['kim', 'lee', 'max'];

let chat: AdministeredChat;
let sentAtMs: number;
let isCurrent: boolean;
/** The mail server's error for an email, if it has one. */
let refusalOf: (email: Email) => object | null;

const people = () => chat.harness.cluster.machine.people();

function importPeople(addresses: Readonly<Record<string, string>>): void {
  const fields = { account: 0, displayName: '', passwordHash: 'hash of once', forMs: DAY_MS } as const;
  const imported = Object.entries(addresses).map(([name, mail]) => ({ ...fields, origin: name, name, mail }));
  const command = { kind: 'bring-people', operator: 'root', from: 'slack.zip', people: imported } as const;
  chat.harness.n1.service.nodeCommands.submit(command, () => undefined);
  chat.harness.settle();
}

function start(): void {
  chat = new AdministeredChat(['ann']);
  chat.turnOnEmail();
  importPeople(Object.fromEntries(NAMES.map((name) => [name, `${name}@example.com`])));
  [sentAtMs, isCurrent, refusalOf] = [NOW_MS, true, () => null];
}

function newNode() {
  async function send(_server: unknown, email: Email): Promise<void> {
    const refusal = refusalOf(email);
    if (refusal !== null) throw Object.assign(new Error('refused'), refusal);
    chat.emails.push(email);
  }
  const accountMail = chat.newAccountMail({ nowMs: () => sentAtMs, mailer: { send } });

  const source = adminSourceWith({
    isCurrentWithin: async () => isCurrent,
    people: {
      views: people,
      conversations: () => chat.harness.cluster.machine.conversations(),
      wallTimeMs: () => sentAtMs,
      emailImported: (person) => accountMail.sendImportLink(person),
      operate(operator, command, done) {
        chat.harness.n1.service.nodeCommands.operate(operator, command, done);
        chat.harness.settle();
      },
    },
  });
  const app = Fastify();
  addPeopleRoutes(app, source.people, source);
  return app;
}

const email = async (names = NAMES, again = false, node = newNode()): Promise<EmailedPeople> =>
  (await node.inject({ method: 'POST', url: '/password-links', payload: { names, again } })).json();

async function skipped(): Promise<Record<string, unknown>> {
  const list: ImportedPeople = (await newNode().inject('/password-links')).json();
  return Object.fromEntries(list.people.map((it) => [it.name, it.skipped]));
}

const recipients = (): readonly string[] => chat.emails.map(({ to }) => to.replace('@example.com', ''));
const ticketIn = ({ text }: Email): string => /%7C(\S+)/.exec(text)![1]!;

/** Whether the link of the email sets the password of this account. */
function opens(name: string, sent: Email): boolean {
  return chat.open(name, `0|${name}123|${ticketIn(sent)}|a new password`).includes('is now logged in');
}

beforeEach(start);

describe('the link for an imported person', () => {
  it('opens only their own account, and only once', async () => {
    await email(['kim']);
    const sent = chat.emails[0]!;
    expect([opens('lee', sent), opens('kim', sent), opens('kim', sent)]).toEqual([false, true, false]);
  });

  it.each([
    [30 * DAY_MS - 2 * HOUR_MS, true, 'emailed'],
    [30 * DAY_MS, false, null],
  ])('after %i ms works: %s, and is sent again only if not', async (ageMs, works, reason) => {
    sentAtMs = NOW_MS - ageMs;
    await email(['kim']);

    sentAtMs = NOW_MS;
    expect([(await skipped())['kim'], opens('kim', chat.emails[0]!)]).toEqual([reason, works]);
  });

  it('ends when an operator corrects the address, which then gets a new one', async () => {
    await email();
    chat.operate({ kind: 'address', name: 'kim', mail: 'right@example.com' });
    await email();

    expect(recipients()).toEqual([...NAMES, 'right']);
    expect([opens('kim', chat.emails[0]!), opens('kim', chat.emails[3]!)]).toEqual([false, true]);
  });

  it('is in no reply or audit entry, even if the mail server quotes it', async () => {
    let ticket = '';
    refusalOf = (sent) => {
      ticket = ticketIn(sent);
      return sent.to.startsWith('max') ? { message: sent.text, responseCode: 550, command: 'DATA' } : null;
    };
    const reply = await email();

    expect(reply.people.at(-1)?.failure).toContain('reported');
    for (const part of ticket.split('.'))
      expect(JSON.stringify([reply, people().auditLog])).not.toContain(part);
    const entry = shownAuditEntry(people().auditLog.at(-1)!);
    expect(entry).toMatchObject({ what: 'password-link', subject: 'kim, lee', note: '' });
  });
});

describe('emailing imported people', () => {
  it('skips each person who needs no link or cannot get one, and says why', async () => {
    importPeople({
      none: '',
      two: 'a@example.com, b@example.com',
      twin: 'x@example.com',
      copy: 'X@example.com',
    });
    chat.operate({ kind: 'ban', name: 'kim', note: '' });
    chat.open('lee', '0|lee123|once|a new password');
    chat.turnOnSso();
    chat.open('max', '0|max123|once|a new password');
    chat.type('max', 'vouch|max|code');

    const reasons = await skipped();
    expect(reasons).toEqual({
      kim: 'deactivated',
      lee: 'signed-in',
      max: 'single-sign-on',
      none: 'no-address',
      two: 'no-address',
      twin: 'shared-address',
      copy: 'shared-address',
    });
    await email([...Object.keys(reasons), 'ann', 'nobody'], true);
    expect(recipients()).toEqual([]);
  });

  it('skips everybody while single sign-on is required of all', async () => {
    chat.turnOnSso();
    chat.operate({ kind: 'require-sso', required: 'all' });
    expect(Object.values(await skipped())).toEqual(NAMES.map(() => 'single-sign-on'));
  });

  it('gives everybody exactly one email, whichever ones the mail server refuses in earlier runs', async () => {
    const property = fc.asyncProperty(fc.array(fc.subarray(NAMES), { maxLength: 3 }), async (runs) => {
      start();
      for (const refused of [...runs, []]) {
        const refusal = { responseCode: 450, command: 'RCPT TO' };
        refusalOf = ({ to }) => (refused.some((name) => to.startsWith(name)) ? refusal : null);
        expect((await email()).stopped).toBeUndefined();
      }
      expect(recipients().toSorted()).toEqual(NAMES);
    });
    await fc.assert(property, { seed: SEED, numRuns: randomRuns(10) });
  });

  it('sends one email for simultaneous requests and repeated names, and another on request', async () => {
    const node = newNode();
    await Promise.all([email(['kim', 'KIM'], false, node), email(['kim'], false, node)]);
    expect(recipients()).toEqual(['kim']);

    await email(['kim'], true);
    expect(recipients()).toEqual(['kim', 'kim']);
  });

  it('stops at a mail server that is down, and remembers the emails before that', async () => {
    refusalOf = ({ to }) => (to.startsWith('kim') ? null : { code: 'ECONNREFUSED' });
    expect(await email()).toMatchObject({ people: [{ name: 'kim' }], stopped: expect.any(String) });
    expect(await skipped()).toEqual({ kim: 'emailed', lee: null, max: null });
  });

  it('sends nothing from a node that may be behind', async () => {
    isCurrent = false;
    expect([(await email()).code, recipients()]).toEqual(['no-leader', []]);
  });

  it('sends nothing that it could not record', async () => {
    const length = MAX_SHARED - people().sharedSettings.size;
    chat.operate({
      kind: 'settings',
      values: Array.from({ length }, (_, at) => ({ name: `s${at}`, value: '1' })),
    });
    expect([(await email()).code, recipients()]).toEqual(['refused', []]);
  });
});

describe('the record of emailed links', () => {
  it('holds 10,000 people among whom a tenth were skipped', () => {
    const draws = draw(fc.noBias(fc.nat(9)), { seed: 1, numRuns: 10_000 });
    const link = { credentialVersion: 1, untilMs: HOUR_MS };
    const links = new Map(draws.flatMap((digit, at) => (digit === 0 ? [] : [[at + 1, link] as const])));

    const stored = new Map([[EMAILED_LINKS, withEmailedLinks(new Map(), links, 0)!]]);
    expect(readEmailedLinks(stored, 0)).toEqual(links);
  });
});

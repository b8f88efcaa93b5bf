import { createPublicKey, verify } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { accountIndex, messageId } from '../../src/chat/ids.ts';
import { PushSender, newPushKey, publicKeyOf, pushTarget } from '../../src/transport/push-notices.ts';
import { isPublic } from '../../src/transport/public-addresses.ts';
import { Browser, PushService } from '../support/push-service.ts';

const RING = { account: 'bob', conversation: 'ann', from: 'ann', id: messageId(17), text: 'Grüße 👍' };
const KEY = newPushKey();
const phone = new Browser();

let service: PushService;
let sender: PushSender;

beforeEach(async () => {
  service = await PushService.open();
  sender = new PushSender(service.ca);
});

afterEach(() => service.close());

const to = (address = service.addressOf('phone')) => ({
  account: accountIndex(1),
  address,
  key: phone.key,
  auth: phone.auth,
  renewedMs: 0,
});
const rules = () => ({ key: KEY, contact: 'mailto:ops@example.org', services: [service.name] });

describe('a notice', () => {
  it('can be read by the browser that it is for, and is signed by the cluster', async () => {
    expect(await sender.send(to(), RING, rules())).toEqual({ kind: 'sent' });
    const [notice] = service.notices;
    expect(phone.read(notice!.body)).toEqual(RING);
    expect(notice!.body.toString('latin1')).not.toContain('ann');
    expect(notice!.headers).toMatchObject({ 'content-encoding': 'aes128gcm', ttl: '86400', urgency: 'high' });
    const [, token = '', key] =
      /^vapid t=(\S+), k=(\S+)$/.exec(String(notice!.headers['authorization'])) ?? [];
    expect(key).toBe(publicKeyOf(KEY));
    const [head = '', claims = '', signature = ''] = token.split('.');
    expect(JSON.parse(Buffer.from(claims, 'base64url').toString())).toMatchObject({
      aud: `https://${service.name}`,
      sub: 'mailto:ops@example.org',
    });
    const point = Buffer.from(key ?? '', 'base64url');
    const x = point.subarray(1, 33).toString('base64url');
    const y = point.subarray(33).toString('base64url');
    const publicKey = createPublicKey({ key: { kty: 'EC', crv: 'P-256', x, y }, format: 'jwk' });
    const signed = Buffer.from(`${head}.${claims}`);
    const how = { key: publicKey, dsaEncoding: 'ieee-p1363' } as const;
    expect(verify('sha256', signed, how, Buffer.from(signature, 'base64url'))).toBe(true);
  });

  it.each([
    [404, { kind: 'gone' }],
    [410, { kind: 'gone' }],
    [403, { kind: 'lost' }],
    [301, { kind: 'lost' }],
    [503, { kind: 'later', afterMs: 60_000 }],
  ])('is answered %i', async (status, outcome) => {
    service.answers.push({ status, headers: { location: service.addressOf('elsewhere') } });
    expect(await sender.send(to(), RING, rules())).toMatchObject(outcome);
    expect(service.notices).toHaveLength(1);
  });

  it('leaves a service alone for as long as it says', async () => {
    service.answers.push({ status: 429, headers: { 'retry-after': '20' } });
    expect(await sender.send(to(), RING, rules())).toEqual({ kind: 'later', afterMs: 20_000 });
    expect(await sender.send(to(), RING, rules())).toMatchObject({ kind: 'later' });
    expect(service.notices).toHaveLength(1);
  });

  it('is not held back for ever, whatever the service says', async () => {
    service.answers.push({ status: 503, headers: { 'retry-after': '99999999' } });
    expect(await sender.send(to(), RING, rules())).toEqual({ kind: 'later', afterMs: 3_600_000 });
  });

  it('is signed anew when the clock was wrong before', async () => {
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() - 24 * 3_600_000 });
    await sender.send(to(), RING, rules());
    vi.useRealTimers();
    await sender.send(to(), RING, rules());
    const ends = service.notices.map(({ headers }) => {
      const claims = /^vapid t=[^.]+\.([^.]+)/.exec(String(headers['authorization']))?.[1] ?? '';
      return (JSON.parse(Buffer.from(claims, 'base64url').toString()) as { exp: number }).exp * 1_000;
    });
    expect(ends.map((end) => end > Date.now())).toEqual([false, true]);
  });

  it('is sent without its text if it is too large', async () => {
    service.answers.push({ status: 413 });
    expect(await sender.send(to(), RING, rules())).toEqual({ kind: 'sent' });
    expect(phone.read(service.notices[1]!.body)).toEqual({ ...RING, text: '' });
  });

  it('is retried if the service is unreachable, and the next one waits without trying', async () => {
    const nobody = service.addressOf('phone');
    const known = rules();
    service.close();
    expect(await sender.send(to(nobody), RING, known)).toEqual({
      kind: 'later',
      afterMs: 60_000,
      why: expect.stringContaining('cannot be reached'),
    });
    expect(await sender.send(to(nobody), RING, known)).toEqual({
      kind: 'later',
      afterMs: expect.any(Number),
    });
  });

  it('of a long message fits into what every service takes', async () => {
    await sender.send(to(), { ...RING, text: '👍'.repeat(5_000) }, rules());
    expect(service.notices[0]!.body.length).toBeLessThan(4_096);
  });

  it.each(['👨‍👩‍👧‍👦', '🇩🇪', '"\u0301\u0301\u0301\u0301'])('is cut by bytes, between two of %s', async (one) => {
    await sender.send(to(), { ...RING, text: one.repeat(500) }, rules());
    const { body } = service.notices[0]!;
    expect(body.length).toBeLessThanOrEqual(4_096);
    const { text } = phone.read(body) as typeof RING;
    expect(Buffer.byteLength(text)).toBeGreaterThan(2_000);
    expect(text.replaceAll(one, '')).toBe('');
  });

  it('for a browser whose key is none ends its subscription', async () => {
    expect(await sender.send({ ...to(), key: 'B'.repeat(87) }, RING, rules())).toEqual({ kind: 'gone' });
  });
});

describe('nodes call', () => {
  it.each([
    'https://jmt17.google.com/fcm/send/x',
    'https://fcm.googleapis.com/fcm/send/abc',
    'https://updates.push.services.mozilla.com/wpush/v2/abc',
    'https://web.push.apple.com/abc',
    'https://wns2-par02p.notify.windows.com/w/?token=abc',
    'https://push.example:8443/abc',
  ])('%s', (address) => {
    expect(pushTarget(address, ['push.example:8443'])).not.toBe(null);
  });

  it.each([
    'http://fcm.googleapis.com/abc',
    'https://fcm.googleapis.com:8443/abc',
    'https://fcm.googleapis.com.example/abc',
    'https://me@fcm.googleapis.com/abc',
    'https://example/fcm.googleapis.com',
    'https://push.example/abc',
    'https://127.0.0.1/abc',
    'no address',
  ])('never %s', (address) => {
    expect(pushTarget(address, ['push.example:8443'])).toBe(null);
  });

  it('only public addresses, unless an operator has named the service', () => {
    const own = '0.0.0.0 10.1.2.3 100.64.0.1 127.0.0.1 169.254.169.254 172.31.0.1 192.168.1.1 224.0.0.1';
    const own6 = ':: ::1 ::ffff:10.0.0.1 fe80::1 fd00::1 64:ff9b::a00:1 2002:a00:1::1 2001:db8::1';
    for (const address of `${own} ${own6}`.split(' '))
      expect([address, isPublic(address)]).toEqual([address, false]);
    for (const address of ['142.250.1.95', '2a00:1450::1']) expect(isPublic(address)).toBe(true);
  });
});

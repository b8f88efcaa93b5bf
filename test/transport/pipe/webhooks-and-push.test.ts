/*
 * The protocol commands that manage incoming webhooks (`hook|room|name|code`) and Web Push subscriptions
 * (`push|endpoint|publicKey|authSecret`).
 */

import { describe, expect, it } from 'vitest';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { RULES } from '../../../src/chat/versions.ts';
import { mayPushTo, newPushKey, publicKeyOf } from '../../../src/transport/push-notices.ts';
import { PipeHarness } from './pipe-harness.ts';

/** The secret part of a webhook's URL. */
const CODE = 'nobody-guesses-this';

function newChat(): PipeHarness {
  const chat = new PipeHarness({}, {}, RULES, undefined, undefined, { mayPushTo });
  chat.advance(10);
  return chat;
}

describe('webhooks', () => {
  it('creates, lists and deletes a webhook', () => {
    const ann = newChat().createUser('ann');
    ann.send('create|#den');
    expect(ann.send(`hook|#den|disk|${CODE}`)).toEqual([
      '[disk-bot posts to #den whatever is sent to /hooks/ and your code]',
      '[disk-bot joined #den]',
    ]);
    expect(ann.send('hooks|#den')).toEqual(['[disk, made by ann, never used]', '[1 webhook]']);
    expect(ann.send('unhook|#den|disk-bot')[0]).toBe('[disk-bot posts to #den no more]');
    expect(ann.send('hooks|#den')).toEqual(['[0 webhooks]']);
  });

  it.each([
    ['hook|#den|disk', 'a webhook takes a code of your own'],
    ['hook|#den|disk|short', 'a webhook takes a code of your own'],
    [`hook|#den|my disk|${CODE}`, 'the name of a webhook is 1 to 28'],
    ['hook|#den', 'the name is missing'],
  ])('rejects %s with an explanation', (line, reason) => {
    expect(newChat().createUser('ann').send(line).join()).toContain(reason);
  });

  it('rejects a reserved name on a network listener', () => {
    const remoteUser = newChat().connect({ reach: 'network' });
    remoteUser.send('1|ann|a long password', 'create|#den');
    expect(remoteUser.send(`hook|#den|admin|${CODE}`).join()).toContain('admin is reserved');
  });
});

describe('push notifications', () => {
  it('refuses push and push-key until an operator enables notifications', () => {
    const ann = newChat().createUser('ann');
    const refusal = ['[this server sends no push notices]'];
    expect(ann.send('push-key')).toEqual(refusal);

    // The browser supplies these two values. An auth secret is 16 bytes in base64url.
    const [key, auth] = [publicKeyOf(newPushKey()), 'a'.repeat(22)];
    expect(ann.send(`push|https://push.example/1|${key}|${auth}`)).toEqual(refusal);
    expect(ann.send('push|http://push.example/1|x|y').join()).toContain('push takes what the browser gives');
  });

  it('refuses a subscription at a push service that is not allowed', () => {
    const chat = newChat();
    const ann = chat.createUser('ann');
    const runOperatorCommand = (command: OperatorCommand): void => {
      chat.n1.service.nodeCommands.operate('root', command, () => undefined);
      chat.settle();
    };
    const subscribe = (host: string): string =>
      ann.send(`push|https://${host}/1|${publicKeyOf(newPushKey())}|${'a'.repeat(22)}`).join();

    runOperatorCommand({ kind: 'push', push: 'on', contact: '' });
    // Google's push service is allowed by default. "This browser is told" confirms a subscription.
    expect(subscribe('jmt17.google.com')).toContain('this browser is told');
    expect(subscribe('push.example')).toContain('conclave push services');

    runOperatorCommand({ kind: 'push-services', services: 'push.example:443' });
    expect(subscribe('push.example')).toContain('this browser is told');
  });

  it('generates a signing key whose public key has the format that browsers require', () => {
    const key = newPushKey();
    expect(Buffer.from(key, 'base64url')).toHaveLength(32);
    // An uncompressed P-256 point in base64url: 65 bytes, of which the first is 4.
    expect(publicKeyOf(key)).toMatch(/^B[A-P][\w-]{85}$/);
  });
});

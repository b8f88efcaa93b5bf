/*
 * The buttons server backs the cluster page of `conclave up`, whose buttons kill local nodes, so no other
 * site may reach it. `rejectionReason` returns a sentence for a rejected request, and null for an accepted
 * one.
 */

import { describe, expect, it } from 'vitest';
import { rejectionReason } from '../../../src/cli/local/buttons-server.ts';

const ownOrigin = 'http://localhost:4000';

describe('Host and Origin check of the buttons server', () => {
  it.each([
    ['GET', { host: 'localhost:4000' }],
    ['GET', { host: '127.0.0.1:4000' }],
    ['GET', { host: 'localhost:4000', origin: ownOrigin }],
    ['POST', { host: 'localhost:4000', origin: ownOrigin }],
  ])('accepts %s with %j', (method, headers) => {
    expect(rejectionReason({ method, headers })).toBeNull();
  });

  it.each([
    ['a DNS rebinding request', 'GET', { host: 'evil.example:4000' }],
    [
      'a DNS rebinding request with a matching Origin',
      'POST',
      { host: 'evil.example', origin: 'http://evil.example' },
    ],
    ['a POST from another site', 'POST', { host: 'localhost:4000', origin: 'http://evil.example' }],
    ["a POST from a node's page", 'POST', { host: 'localhost:4000', origin: 'http://localhost:8001' }],
    ['a cross-origin GET', 'GET', { host: 'localhost:4000', origin: 'http://localhost:8001' }],
    ['a POST whose Origin is null', 'POST', { host: 'localhost:4000', origin: 'null' }],
    ['a POST without an Origin', 'POST', { host: 'localhost:4000' }],
    ['a request without a Host', 'GET', {}],
  ])('rejects %s', (_label, method, headers) => {
    expect(rejectionReason({ method, headers })).toMatch(/\.$/);
  });
});

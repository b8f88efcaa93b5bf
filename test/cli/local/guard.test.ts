import { describe, expect, it } from 'vitest';
import { rejectionReason } from '../../../src/cli/local/buttons-server.ts';

const own = 'http://localhost:4000';

describe('who may ask the server of the buttons', () => {
  it.each([
    ['GET', { host: 'localhost:4000' }],
    ['GET', { host: '127.0.0.1:4000' }],
    ['GET', { host: 'localhost:4000', origin: own }],
    ['POST', { host: 'localhost:4000', origin: own }],
  ])('%s with %j is answered', (method, headers) => {
    expect(rejectionReason({ method, headers })).toBeNull();
  });

  it.each([
    ['a rebound name', 'GET', { host: 'evil.example:4000' }],
    ['a rebound name that is honest', 'POST', { host: 'evil.example', origin: 'http://evil.example' }],
    ['another page', 'POST', { host: 'localhost:4000', origin: 'http://evil.example' }],
    ['a page of a node', 'POST', { host: 'localhost:4000', origin: 'http://localhost:8001' }],
    ['another page that reads', 'GET', { host: 'localhost:4000', origin: 'http://localhost:8001' }],
    ['a page that hides where it comes from', 'POST', { host: 'localhost:4000', origin: 'null' }],
    ['a form of another page', 'POST', { host: 'localhost:4000' }],
    ['nobody', 'GET', {}],
  ])('%s is refused', (_who, method, headers) => {
    expect(rejectionReason({ method, headers })).toMatch(/\.$/);
  });
});

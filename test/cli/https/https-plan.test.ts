import { describe, expect, it } from 'vitest';
import { judgeDns } from '../../../src/cli/https/check-dns.ts';
import { planHttps } from '../../../src/cli/https/https-plan.ts';

const name = 'chat.example.com';
const HOSTS = ['192.0.2.11', '192.0.2.12', '192.0.2.13'];
const address = '192.0.2.10';

describe('the plan for HTTPS', () => {
  it("orders from Let's Encrypt only once the terms are accepted", () => {
    expect(planHttps({ name, address }, HOSTS)).toMatchObject({ certificate: null });
    expect(planHttps({ name, address, acceptTerms: true }, HOSTS)).toEqual({
      kind: 'site',
      site: { name, address },
      certificate: { source: 'acme', directory: expect.stringMatching(/^https:.*letsencrypt/) },
    });
  });

  it('needs no address for one machine, and keeps the address that a cluster has', () => {
    expect(planHttps({ name }, ['192.0.2.11'])).toMatchObject({ site: { name } });
    expect(planHttps({ name }, HOSTS, { address })).toMatchObject({
      site: { name, address },
    });
  });

  it('keeps the authority that a cluster has, unless another is named', () => {
    const [own, other] = ['https://ca.example.com/dir', 'https://other.example.com/dir'];
    const orderWith = (options: object) =>
      planHttps({ name, acceptTerms: true, ...options }, HOSTS, { address, directory: own });
    expect(orderWith({})).toMatchObject({ certificate: { directory: own } });
    expect(orderWith({ acmeDirectory: other })).toMatchObject({ certificate: { directory: other } });
  });

  it('accepts a name and an address as people write them', () => {
    expect(planHttps({ name: 'https://Chat.Example.com/', address: '2001:DB8:0::10' }, HOSTS)).toMatchObject({
      site: { name, address: '2001:db8::10' },
    });
  });

  it('trusts each subnet of a balancer', () => {
    expect(planHttps({ name, proxy: '10.0.1.0/24, 10.0.2.0/24' }, HOSTS)).toEqual({
      kind: 'proxy',
      name,
      networks: ['10.0.1.0/24', '10.0.2.0/24'],
    });
  });

  it.each([
    [{}, 'Add --address'],
    [{ name: '192.0.2.10' }, 'must be a host name'],
    [{ address: '192.0.2.11' }, "is a machine's own"],
    [{ address: '192.0.2.10/24' }, 'must be one IP address'],
    [{ address, acmeDirectory: 'https://ca.example.com/dir' }, 'needs --accept-terms'],
    [{ address, acceptTerms: true, acmeDirectory: 'http://ca.example.com' }, 'must be an https URL'],
    [{ address, acceptTerms: true, cert: 'a', key: 'b' }, 'no certificate is ordered'],
    [{ address, cert: 'a' }, 'used together'],
    [{ address, proxy: '10.0.1.0/24' }, 'Omit --address'],
    [{ proxy: '10.0.1.0/33' }, 'must be addresses or subnets'],
    [{ proxy: '' }, 'must be addresses or subnets'],
  ])('is refused with %j', (options, why) => {
    expect(() => planHttps({ name, ...options }, HOSTS)).toThrow(why);
  });
});

describe('the check of DNS', () => {
  it.each([
    ['the floating address', ['10.0.0.10'], ['10.0.0.10'], 0, 0],
    ["two of one machine's addresses", ['8.8.8.8', '2600::1'], ['8.8.8.8', '2600::1'], 0, 0],
    ['a public address in front of a private one', ['8.8.8.8'], ['10.0.0.10'], 0, 1],
    ['nothing', [], ['10.0.0.10'], 1, 0],
    ["the machines' own addresses too", ['10.0.0.10', '10.0.0.11'], ['10.0.0.10'], 1, 0],
    ['a stray IPv6 address', ['8.8.8.8', '2600::1'], ['8.8.8.8'], 1, 0],
  ])('judges a name that leads to %s', (_what, found, expected, problems, warnings) => {
    expect(judgeDns(name, found, expected)).toMatchObject({
      problems: { length: problems },
      warnings: { length: warnings },
    });
  });
});

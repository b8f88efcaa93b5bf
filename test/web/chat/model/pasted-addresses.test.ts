import { expect, it } from 'vitest';
import { invitationUrl, readInvitationLink } from '../../../../src/chat/text/invitation-link.ts';
import { readPastedAddresses } from '../../../../src/web/chat/model/pasted-addresses.ts';

it.each([
  ['commas and duplicates', 'ann@x.org, ben@x.org,ann@x.org', []],
  ['lines', 'ann@x.org\r\n\r\nben@x.org\r\n', []],
  ['a mail program', '"Lee, Ann" <ann@x.org>; Ben Ito <ben@x.org>', []],
  ['a spreadsheet', 'Name\tEmail\nAnn\tann@x.org\nBen\tben@x.org\nCleo\t', ['Name\tEmail', 'Cleo']],
  ['mistyped addresses', 'ann@x.org, cleo.x.org, dan@, ben@x.org', ['dan@', 'cleo.x.org']],
])('a pasted list is read from %s', (_source, text, skipped) => {
  expect(readPastedAddresses(text)).toEqual({ addresses: ['ann@x.org', 'ben@x.org'], skipped });
});

it("an invitation's link carries any address, and only an account name as its sender", () => {
  const link = { code: 'w3nd-8kfa', mail: "o'neil+a&b=#%@x.org", by: 'mia.muller', guestRoom: '#acme' };
  expect(readInvitationLink(new URL(invitationUrl('https://x.org', link)).hash)).toEqual(link);
  expect(readInvitationLink('#invitation=abc&by=Call+555')).toEqual({
    code: 'abc',
    mail: '',
    by: '',
    guestRoom: '',
  });
  expect(readInvitationLink('#general')).toBeNull();
});

it.each(['Call+555', '<b>a</b>', 'https://x.org', 'a%0Ab', 'a%E2%80%AEb', 'a/7', 'a'.repeat(33)])(
  "an invitation's link cannot name %s as a guest's room",
  (room) => expect(readInvitationLink(`#invitation=abc&guest=${room}`)?.guestRoom).toBe(''),
);

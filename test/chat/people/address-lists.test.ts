/*
 * Lists of email addresses as an operator might paste them. `addressesIn` extracts the addresses, and
 * `ADDRESS_LIST` is the schema that validates such a list in the admin API.
 */

import { expect, test } from 'vitest';
import { addressesIn } from '../../../src/chat/text/mail-addresses.ts';
import { ADDRESS_LIST } from '../../../src/transport/http/admin/address-list.ts';

test.each([
  'ann@example.com bob@example.com',
  'ann@example.com\r\nbob@example.com\n',
  'Ann\tann@example.com\nBob\tbob@example.com',
  'Ann Lee <ann@example.com>; Bob <bob@example.com>',
  '"Lee, Ann (ann@old.example)" <ann@example.com>, bob@example.com (Bob)',
  '"ann@example.com","bob@example.com"',
  "'ann@example.com' <ann@example.com>; mailto:bob@example.com.",
])('addressesIn finds both addresses in %j', (text) => {
  expect(addressesIn(text)).toEqual(['ann@example.com', 'bob@example.com']);
});

test.each([
  ['Ann Lee', 'Ann Lee'],
  ['ann@example.com, bob@@example.com', 'bob@@example.com'],
])('ADDRESS_LIST rejects %j, and quotes the invalid entry', (text, invalid) => {
  expect(ADDRESS_LIST.safeParse(text).error?.issues[0]?.message).toContain(`"${invalid}" is not one`);
});

test('addressesIn keeps apostrophes, and converts international domains to Punycode', () => {
  expect(addressesIn("o'neil@example.com, info@müller.de")).toEqual([
    "o'neil@example.com",
    'info@xn--mller-kva.de',
  ]);
});

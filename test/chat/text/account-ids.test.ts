/* The protocol logs in with an account's ID, which is derived from its name. */

import { describe, expect, it } from 'vitest';
import { idOfName, nameOfId } from '../../../src/chat/text/account-ids.ts';

describe('account IDs', () => {
  it.each([
    { name: 'ann', id: 'ann123' },
    { name: 'ann123', id: 'ann123123' },
    { name: '123', id: '123123' },
  ])('convert the name $name to $id, and back', ({ name, id }) => {
    expect(idOfName(name)).toBe(id);
    expect(nameOfId(id)).toBe(name);
  });

  it.each(['ann', 'ann123x', 'ann23', 'ann123\n', ''])('leave %j unchanged, because it is no ID', (text) => {
    expect(nameOfId(text)).toBe(text);
  });
});

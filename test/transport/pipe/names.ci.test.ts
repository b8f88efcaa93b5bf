/* Which account names and display names a node accepts. */

import { describe, expect, it } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import { PipeHarness } from './pipe-harness.ts';

const INVALID = 'Please give a valid input as instructed in the documentation: ';
const created = (name: string): string => `Success New Account Creation! Your new Account ID: ${name}123`;
const taken = (name: string): string => `Username ${name} already exists. Please try a different username.`;

describe('account names', () => {
  it('accepts 1 to 32 letters, digits, underscores, hyphens and dots', () => {
    const person = new PipeHarness().connect();
    const longest = 'x'.repeat(32);
    expect(person.send('1|a', `1|${longest}`, '1|A-z_0.9')).toEqual([
      created('a'),
      created(longest),
      created('A-z_0.9'),
    ]);
  });

  it.each(['x'.repeat(33), 'two words', 'mäson', 'mаson', 'a\tb', '#tag', '@at', '!bang', 'a:b'])(
    'rejects %j as invalid input',
    (name) => {
      const [reply] = new PipeHarness().connect().send(`1|${name}`);
      expect(reply).toMatch(
        /^Please give a valid input as instructed in the documentation: a name is 1 to 32 of /,
      );
      expect(reply).toMatch(/^[^\p{Cc}]*$/u);
    },
  );

  it('matches names case-insensitively, and shows them as created', () => {
    const chat = new PipeHarness();
    const mason = chat.createUser('MaSon');
    expect(chat.connect().send('1|mAsOn')).toEqual([taken('mAsOn')]);
    expect(chat.createUser('wayne').send('3|MASON|hi', '3|mason123|ho')).toEqual([
      'Sender wayne sends a new message hi to MaSon',
      'Sender wayne sends a new message ho to MaSon',
    ]);
    expect(mason.read()).toEqual(['wayne: hi', 'wayne: ho']);
  });

  it("rejects a name that is another account's ID, or whose ID is another account's name", () => {
    const chat = new PipeHarness();
    chat.createUser('ann');
    expect(chat.connect().send('1|Ann123')).toEqual([taken('Ann123')]);
    chat.createUser('bob123');
    expect(chat.connect().send('1|bob')).toEqual([taken('bob')]);
  });

  it.each(['Receiver', 'receiver', 'RECEIVER'])(
    'reserves %s, whose messages would look like an error reply',
    (name) => {
      expect(new PipeHarness().connect().send(`1|${name}`)).toEqual([
        `${INVALID}the name ${name} is reserved`,
      ]);
    },
  );

  it.each(['__proto__', 'constructor', 'toString', 'hasOwnProperty', 'valueOf'])(
    'treats %s as an ordinary name',
    (name) => {
      const chat = new PipeHarness();
      const person = chat.connect();
      expect(person.send(`3|${name}|hi`, `0|${name}123`, `1|${name}`, '2')).toEqual([
        'Please create or login your account first',
        `user with ID : ${name}123 is not recognized in the system, please try a different name or create a new one`,
        created(name),
        `Showing all accounts: ${name}`,
      ]);
      const other = chat.createUser('other');
      other.send(`3|${name}|hi`);
      expect(person.read()).toEqual(['other: hi']);
      expect(person.send(`5|${name}123`, '2')).toEqual([
        'Your account has been deleted',
        'Showing all accounts: other',
      ]);
    },
  );
});

describe('display names', () => {
  /** Returns the reply when eve chooses this display name, in a chat that also has the account wanda. */
  const setDisplayName = (name: string, reach: 'loopback' | 'network' = 'loopback'): string => {
    const chat = new PipeHarness({}, {}, RULES);
    chat.advance(10);
    chat.createUser('wanda');
    const other = chat.n1.connect({ reach });
    other.send('1|eve|a long password');
    return other.send(`profile|name|${name}`).join();
  };

  // These names differ from "wanda" by case, invisible characters, or look-alike letters such as Cyrillic
  // ones.
  it.each([
    'Wanda',
    'wan\u{200d}da',
    'wanda\u{fe0f}',
    'Wаnda',
    'ԜАΝDА',
    'ｗａｎｄａ',
    '𝐖anda',
    'vvanda',
    'wanda\u{2800}',
    'Wanda.',
  ])("rejects %s, which looks like another account's name", (name) => {
    expect(setDisplayName(name)).toContain(
      `${name === 'Wanda' ? 'is' : 'looks like'} the name of another account`,
    );
  });

  it.each([
    'Оperator',
    'Ádmin',
    'Conclave Support',
    'Администратор',
    'Ваш администратор',
    '系统管理员',
    'ｓｕｐｐｏｒｔ',
    'аll',
  ])('rejects the official-sounding name %s on a network listener', (name) => {
    expect(setDisplayName(name, 'network')).toContain('is reserved');
  });

  it.each(['Eve', 'Ève', 'Wanda Smith', 'Wánda', 'Ванда', '王芳', 'Владимир', 'أحمد', 'Νίκος', '管理 太郎'])(
    'accepts %s',
    (name) => {
      expect(setDisplayName(name, 'network')).toBe(`[you are shown as ${name} now]`);
    },
  );
});

describe('look-alike name check after a restart', () => {
  it('scans 9,000 names over several turns without delaying messages', () => {
    const chat = new PipeHarness({ commandBurst: 100_000 }, { accounts: 20_000 });
    const creator = chat.connect();
    creator.send(...Array.from({ length: 9_000 }, (_, at) => `1|somebody${at}`), '1|mal');

    const node = chat.restart(chat.n1);
    node.log.begin();
    const [bob, zoe] = [chat.createUser('bob', node), chat.createUser('zoe', node)];
    const newcomer = node.connect({ reach: 'network' });
    // `maI` ends in a capital i, and looks like `mal`, the last account.
    newcomer.sendRaw('1|maI|a good password\n');
    bob.sendRaw('3|zoe|hi\n');

    for (let turn = 0; turn < 2; turn += 1) {
      node.log.run();
      node.turn();
    }

    expect(zoe.read()).toEqual(['bob: hi']);
    expect(newcomer.read()).toEqual([]);
    chat.settle();
    expect(newcomer.read()).toEqual([
      'Username maI looks like that of somebody else. Please try a different username.',
    ]);
  });
});

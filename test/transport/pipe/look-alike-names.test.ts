/* Names that differ only in letters such as i, I, l and L. Some of them look alike, and others do not. */

import { describe, expect, it } from 'vitest';
import { messageId } from '../../../src/chat/ids.ts';
import { MAX_PER_KEY } from '../../../src/chat/text/look-alikes.ts';
import { ConfusableNames } from '../../../src/transport/pipe/confusable-names.ts';
import { Chat } from '../../chat/harness.ts';
import { Team } from './team.ts';

/** Names that share a key with `billing-list`, and look neither like it nor like each other. */
const DECOYS = Array.from({ length: 2 * MAX_PER_KEY }, (_, at) => {
  const [a, b, c, d, e, f] = at.toString(2).padStart(6, '0').replaceAll('0', 'i').replaceAll('1', 'l');
  return `b${a}${b}${c}${d}ng-${e}${f}st`;
}).filter((it) => it !== 'billing-list');

describe('a new room', () => {
  it.each([
    ['#IT', '#LT'],
    ['#ML', '#MI'],
    ['#CI', '#CL'],
    ['#IT Büro', '#LT Büro'],
  ])('is created beside %s if it is %s', (first, second) => {
    const team = new Team();
    for (const room of [first, second]) expect(team.outcome(team.ann, `create|${room}`)).toMatch(/^ok\|/);
  });

  it('gets a number if the address that is derived from its name looks like another', () => {
    const team = new Team();
    team.ann.send('create|#q_a');
    expect(team.request(team.ann, 'create|#Q&A').join()).toMatch(/you created #q-a-\d+, shown as Q&A/);
  });

  it('cannot imitate a room after many others with the same key were attempted', () => {
    const team = new Team();
    for (const name of ['billing-list', ...DECOYS]) team.outcome(team.ann, `create|#${name}`);
    expect(team.outcome(team.ben, 'create|#bi11ing-list')).toContain(
      '#billing-list, and the names look alike',
    );
  });
});

it("a room cannot change the case of its name to imitate another's", () => {
  const team = new Team();
  team.ann.send('create|#paypal', 'create|#paypai');
  for (const line of ['room|#paypai|name|#paypaI', 'room|#paypai|display|paypaI'])
    expect(team.outcome(team.ann, line), line).toContain('#paypal, and the names look alike');
});

describe('a display name', () => {
  it('may differ from an account in a capital I and L', () => {
    const team = new Team();
    team.chat.createUser('Lan');
    expect(team.outcome(team.ann, 'profile|name|Ian')).toMatch(/^ok\|/);
  });

  it("is refused if it looks like another account's name, even if it also looks like its own", () => {
    const team = new Team();
    team.chat.createUser('alice');
    const imitator = team.chat.createUser('aiice');
    expect(imitator.send('profile|name|AIice')).toEqual(['[AIice looks like the name of another account]']);
  });
});

describe('ConfusableNames', () => {
  function indexOf(accounts: readonly string[]): ConfusableNames {
    const chat = new Chat();
    for (const name of accounts) chat.createUser(name);
    const names = new ConfusableNames(chat.machine);
    while (names.indexMore() === 'more');
    return names;
  }

  it('finds each of the accounts with one key only for the names that look like it', () => {
    const names = indexOf(['LT', 'it', 'Alice']);
    expect(['IT', 'lT', 'AIice', 'Allce'].map((it) => names.find(it))).toEqual([
      ['it'],
      ['LT'],
      ['Alice'],
      [],
    ]);
  });

  it('finds an imitation of an account that is hidden behind a crowd with the same key', () => {
    expect(indexOf([...DECOYS, 'billing-list']).find('biIIing-list')).toHaveLength(MAX_PER_KEY);
  });
});

describe('a push notification', () => {
  /** The room in ben's notification, after cleo has created a room of the same name at the same moment. */
  function roomInNotification(entry: string): string | undefined {
    const team = new Team();
    team.cleo.sendRaw(`create|#Büro|name=#a|${entry}\n`);
    team.ann.send('create|#BÜRO|name=#b');
    team.ben.send('join|#b');
    team.ann.send('3|#b|@ben hello');

    const { machine } = team.chat.cluster;
    const { account } = machine.people().byName('ben')!;
    return machine.integrations().noticeFor(account, messageId(machine.conversations().last))?.room;
  }

  it('adds the address to a room that looks like another, unless that one is hidden', () => {
    expect(['open', 'invited'].map(roomInNotification)).toEqual(['#BÜRO (#b)', '#BÜRO']);
  });
});

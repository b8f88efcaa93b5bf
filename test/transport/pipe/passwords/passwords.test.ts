import { describe, expect, it } from 'vitest';
import { passwordsAtOnce } from '../../../../src/node/settings/settings.ts';
import { PipeHarness, type Person } from '../pipe-harness.ts';

const ID = 'a-client-id-of-22-to-64_chars';
const NOTHING = 'The service is unavailable, nothing was done: ';
const BUSY = `${NOTHING}too many passwords are being checked, try again`;
const SLOW = `${NOTHING}this node is too busy to check a password in time, try again`;
const BEHIND = `${NOTHING}a command before it was not carried out in time, send them again in their order`;
const LOGGED_IN = 'user : ann is now logged in';
const WRONG =
  'user with ID : ann123 is not recognized in the system, please try a different name or create a new one';

/** A chat with an account of Ann's, whose password is `secret`. From here on passwords take until `check` is called. */
const chatOfAnn = (): PipeHarness => {
  const chat = new PipeHarness({ freeGuesses: Infinity });
  chat.connect().says('1|ann|secret', 'bye');
  chat.n1.passwords = 'by-hand';
  return chat;
};

/** The passwords that are being worked on are done: how many those were. */
const check = (chat: PipeHarness): number => {
  const { length } = chat.n1.output.passwords;
  chat.n1.answerPasswords();
  chat.settle();
  return length;
};

/** Connections that guess Ann's password, one guess behind the other. */
const guessers = (chat: PipeHarness, count: number, address: string): readonly Person[] =>
  Array.from({ length: count }, () => {
    const guesser = chat.n1.connect({}, address);
    guesser.sends('0|ann123|wrong\n'.repeat(100));
    return guesser;
  });

/** After how many rounds of passwords has the person an answer? */
const roundsUntilAnswered = (chat: PipeHarness, person: Person): number => {
  for (let rounds = 1; rounds < 1_000; rounds += 1) {
    check(chat);
    if (person.read().includes(LOGGED_IN)) return rounds;
  }
  throw new Error('never logged in');
};

describe('the turns of passwords', () => {
  it('few are worked on at once, and each that is done makes room for the next', () => {
    const chat = chatOfAnn();
    const people = Array.from({ length: 5 }, () => chat.connect());
    for (const person of people) person.sends('0|ann123|wrong\n');
    expect([check(chat), check(chat), check(chat), check(chat)]).toEqual([2, 2, 1, 0]);
    expect(people.map((person) => person.read())).toEqual(people.map(() => [WRONG]));
  });

  it('one address, however many of its connections wait, takes turns with the others', () => {
    const chat = chatOfAnn();
    // They have given no wrong password yet: nothing but their address tells them from Ann.
    guessers(chat, 200, '10.0.0.1');
    const ann = chat.n1.connect({}, '10.0.0.2');
    ann.sends('0|ann123|secret\n');
    expect(roundsUntilAnswered(chat, ann)).toBeLessThanOrEqual(2);
  });

  it('the connections of one address take turns, however much one of them has sent ahead', () => {
    const chat = chatOfAnn();
    const people = Array.from({ length: 5 }, () => chat.connect());
    for (const [n, person] of people.entries()) person.sends('0|ann123|wrong\n'.repeat(n === 0 ? 100 : 4));
    for (let round = 0; round < 10; round += 1) check(chat);
    const answers = people.map((person) => person.read().length);
    expect(Math.max(...answers) - Math.min(...answers)).toBeLessThanOrEqual(2);
  });

  it('whoever comes anew has a turn before many of the same address that came earlier', () => {
    const chat = chatOfAnn();
    guessers(chat, 200, '127.0.0.1');
    const ann = chat.connect();
    ann.sends('0|ann123|secret\n');
    expect(roundsUntilAnswered(chat, ann)).toBeLessThanOrEqual(2);
  });

  it('whoever gives wrong passwords waits for the others who do, and not who was right', () => {
    const chat = chatOfAnn();
    const ann = chat.connect();
    ann.sends('0|ann123|secret\n');
    check(chat);
    expect(ann.read()).toEqual([LOGGED_IN]);
    guessers(chat, 50, '127.0.0.1');
    for (let n = 0; n < 20; n += 1) {
      ann.sends('0|ann123|secret\n');
      expect(roundsUntilAnswered(chat, ann)).toBeLessThanOrEqual(3);
    }
  });

  it('who has mistyped has a turn all the same while others do nothing but log in', () => {
    const chat = chatOfAnn();
    const ann = chat.connect();
    ann.sends('0|ann123|wrong\n');
    check(chat);
    for (let n = 0; n < 50; n += 1) chat.connect().sends('0|ann123|secret\n'.repeat(100));
    ann.sends('0|ann123|secret\n');
    expect(roundsUntilAnswered(chat, ann)).toBeLessThanOrEqual(3);
  });
});

describe('a password that was right not long ago', () => {
  it('has its turn at once, whoever waits', () => {
    const chat = chatOfAnn();
    guessers(chat, 200, '127.0.0.1');
    chat.n1.output.known.add('secret hash of secret');
    const ann = chat.connect();
    ann.sends('0|ann123|secret\n');
    // Two of the others are being worked on, and hers as well.
    expect(check(chat)).toBe(3);
    expect(ann.read()).toEqual([LOGGED_IN]);
  });

  it('is not looked at while the account is guarded against guesses', () => {
    const chat = new PipeHarness({ freeGuesses: 1 });
    chat.connect().says('1|ann|secret', 'bye');
    const guesser = chat.connect();
    expect(guesser.says('0|ann123|wrong')).toEqual([WRONG]);
    chat.n1.output.known.add('secret hash of secret');
    expect(guesser.says('0|ann123|secret')).toEqual([expect.stringMatching(/^The service is unavailable/)]);
  });
});

describe('a password that waits for too long', () => {
  it('is told as what it is, and what was meant for that account is not done either', () => {
    const chat = chatOfAnn();
    const person = chat.connect();
    person.sends('0|ann123|secret\n3|ann|hi\n2\n1|bob\n3|ann|hi\n');
    chat.pass(5_100);
    expect(person.read()).toEqual([
      SLOW,
      BEHIND,
      'Showing all accounts: ann',
      'Success New Account Creation! Your new Account ID: bob123',
      "message from bob has been delivered to ann's mailbox",
    ]);
  });

  it('says whether it had its turn', () => {
    const chat = chatOfAnn();
    const people = [chat.connect(), chat.connect(), chat.connect()];
    for (const person of people) person.sends('0|ann123|secret\n');
    chat.pass(5_100);
    expect(people.map((person) => person.read())).toEqual([[SLOW], [SLOW], [BUSY]]);
  });

  it('is busy for a program, which may send it again under its number', () => {
    const chat = chatOfAnn();
    const program = chat.connect();
    program.says(`hello|${ID}|1`);
    program.sends('#1|0|ann123|secret\n#2|3|ann|hi\n');
    chat.pass(5_100);
    expect(program.read()).toEqual([`#1|busy|${SLOW}`, `#2|unavailable|${BEHIND}`]);
    chat.n1.passwords = 'at-once';
    expect(program.says('#1|0|ann123|secret')).toEqual([`#1|ok|${LOGGED_IN}`]);
  });

  it('takes no turn any more', () => {
    const chat = chatOfAnn();
    for (let n = 0; n < 10; n += 1) chat.connect().sends('0|ann123|secret\n');
    chat.pass(5_100);
    expect([check(chat), check(chat)]).toEqual([2, 0]);
  });

  it('has longer where clients are patient: it is checked once, and not thrown away', () => {
    const chat = chatOfAnn();
    const people = Array.from({ length: 6 }, () => chat.n1.connect({ passwordWithinMs: 24_000 }));
    for (const person of people) person.sends('0|ann123|secret\n');
    chat.pass(20_000);
    expect([check(chat), check(chat), check(chat), check(chat)]).toEqual([2, 2, 2, 0]);
    expect(people.map((person) => person.read()[0])).toEqual(people.map(() => LOGGED_IN));
    const late = chat.n1.connect({ passwordWithinMs: 24_000 });
    late.sends('0|ann123|secret\n');
    chat.pass(24_100);
    expect(late.read()).toEqual([SLOW]);
  });

  it("does not use up the cluster's time: that begins when the command is submitted", () => {
    const chat = chatOfAnn();
    const person = chat.connect();
    person.sends('0|ann123|secret\n3|ann|hi\n');
    chat.pass(4_000);
    chat.n1.log.loseQuorum();
    check(chat);
    chat.pass(4_000);
    expect(person.read()).toEqual([]);
    chat.pass(1_100);
    const why = `${NOTHING}no leader could be reached within 5 s`;
    expect(person.read()).toEqual([why, why]);
  });
});

describe('a connection that is gone', () => {
  it('has its passwords checked, for what it sent is carried out', () => {
    const chat = chatOfAnn();
    const bob = chat.person('bob');
    const ann = chat.connect();
    ann.sends('0|ann123|secret\n3|bob|hi\n');
    ann.vanishes();
    check(chat);
    expect(bob.read()).toEqual(['ann: hi']);
  });

  it.each([
    ['', {}],
    [', however patient it was', { passwordWithinMs: 60_000 }],
  ])('leaves no work behind once a command of its has run out of time%s', (_, listener) => {
    const chat = chatOfAnn();
    const gone = chat.connect(listener);
    gone.sends('0|ann123|wrong\n'.repeat(10_000));
    gone.vanishes();
    let checked = 0;
    for (let waitedMs = 0; waitedMs < 5_100; waitedMs += 100) {
      checked += check(chat);
      chat.pass(100);
    }
    expect(checked).toBeGreaterThan(40);
    check(chat);
    expect(check(chat)).toBe(0);
    expect(chat.n1.service.connections).toBe(0);
    expect(chat.n1.service.isIdle).toBe(true);
  });
});

describe('the queue', () => {
  /** Clients that have asked to wait, each with a login on its way. */
  const waiting = (chat: PipeHarness, count: number, address = '10.0.0.1'): readonly Person[] =>
    Array.from({ length: count }, (_, at) => {
      const person = chat.n1.connect({}, address);
      person.says(`hello|${ID}-${address.replaceAll('.', '-')}-${at}|1`);
      expect(person.says('queue|on')).toEqual(['!queue|ok|Your passwords wait for their turn']);
      person.sends('#1|0|ann123|secret\n');
      chat.settle();
      return person;
    });
  const placesOf = (person: Person): readonly number[] =>
    person.read().flatMap((line) => (line.startsWith('!place|') ? [Number(line.split('|')[1])] : []));

  it('lets a client wait as long as others are checked, in the order in which they came', () => {
    const chat = chatOfAnn();
    const people = waiting(chat, 40);
    const order: number[] = [];
    for (let rounds = 0; rounds < 20; rounds += 1) {
      chat.pass(3_000);
      expect(check(chat)).toBe(2);
      for (const [at, person] of people.entries())
        if (person.read().includes(`#1|ok|${LOGGED_IN}`)) order.push(at);
    }
    expect(order).toEqual(people.map((_, at) => at));
  });

  it.each([
    [undefined, 2],
    ['1', 2],
    ['many', 2],
    ['8', 6],
  ])('with UV_THREADPOOL_SIZE=%s checks %d passwords at a time', (poolSize, expected) => {
    const chat = new PipeHarness({ freeGuesses: Infinity, passwordsAtOnce: passwordsAtOnce(poolSize) });
    chat.connect().says('1|ann|secret', 'bye');
    chat.n1.passwords = 'by-hand';
    waiting(chat, 10);
    expect(check(chat)).toBe(expected);
  });

  it('tells everybody their place and about how many seconds it takes, and never that they have fallen back', () => {
    const chat = chatOfAnn();
    const people = waiting(chat, 12);
    expect(people.at(-1)!.read()).toEqual(['!place|10|2']);
    const last: number[] = [];
    for (let rounds = 0; rounds < 5; rounds += 1) {
      waiting(chat, 1, `10.0.1.${rounds}`);
      chat.pass(2_000);
      last.push(...placesOf(people.at(-1)!));
      check(chat);
    }
    expect(last.length).toBeGreaterThanOrEqual(5);
    expect(last).toEqual(last.toSorted((a, b) => b - a));
    expect(last.at(-1)).toBeLessThan(10);
  });

  it('says a word more often than a client waits for one', () => {
    const chat = chatOfAnn();
    const person = waiting(chat, 5).at(-1)!;
    person.read();
    for (let waited = 0; waited < 60_000; waited += 3_000) {
      chat.pass(3_000);
      expect(placesOf(person).length).toBeGreaterThan(0);
    }
  });

  it('is only for clients that ask for it', () => {
    const chat = chatOfAnn();
    const [plain, program] = [chat.connect(), chat.connect()];
    expect(plain.says('queue|on')).toEqual([
      expect.stringContaining('queue is for clients, say hello first'),
    ]);
    program.says(`hello|${ID}|1`);
    waiting(chat, 4);
    program.sends('#1|0|ann123|secret\n');
    chat.pass(5_100);
    expect(program.read()).toEqual([`#1|busy|${BUSY}`]);
  });

  it('is left by whoever goes, and by a client that has moved to another connection', () => {
    const chat = chatOfAnn();
    const people = waiting(chat, 10);
    for (const person of people.slice(2, 5)) person.vanishes();
    chat.connect().says(`hello|${ID}-10-0-0-1-5|1`);
    chat.pass(6_000);
    expect(people[5]!.isClosed).toBe(true);
    expect(placesOf(people[9]!).at(-1)).toBeLessThanOrEqual(7);
    for (let rounds = 0; rounds < 5; rounds += 1) check(chat);
    expect(people[9]!.read().at(-1)).toBe(`#1|ok|${LOGGED_IN}`);
  });
});

/*
 * What members see of guests on IRC, and that guests cannot log in there. Ann owns #acme, which also has bob
 * and the guest gus. Eve is a member in no room. All passwords are `secret`.
 *
 * IRC reply numbers: 320 a remark in WHOIS, 366 end of a member list, 433 nick in use.
 */

import { beforeEach, describe, expect, it } from 'vitest';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { PipeHarness, type SimulatedConnection } from '../pipe/pipe-harness.ts';
import { SimulatedIrcClient } from './simulated-irc-client.ts';
import { SimulatedIrcNodes } from './simulated-irc-nodes.ts';

let nodes: SimulatedIrcNodes;
/** Ann's connection on the pipe protocol. */
let owner: SimulatedConnection;

function operate(command: OperatorCommand): void {
  nodes.harness.n1.service.nodeCommands.operate('operator', command, () => undefined);
  nodes.harness.settle();
}

/** The names of further members, which are as long as a name can be. */
const LONG_NAMES = Array.from({ length: 10 }, (_, at) => `${'x'.repeat(31)}${at}`);

beforeEach(() => {
  nodes = new SimulatedIrcNodes(new PipeHarness());
  owner = nodes.signUp('ann', 'create|#acme');
  for (const name of ['bob', 'gus']) nodes.signUp(name, 'join|#acme', 'bye');
  for (const name of ['eve', ...LONG_NAMES]) nodes.signUp(name, 'bye');
  operate({ kind: 'registration', registration: 'invited' });
  operate({ kind: 'make-guest', name: 'gus' });
});

/** The server's own notices among these lines, each as its target and text. */
const noticesIn = (received: string): readonly string[] =>
  Array.from(received.matchAll(/^:n1\.conclave NOTICE (.*)\r$/gm), ([, notice = '']) => notice);

/** Runs an action, and returns what the client receives because of it. */
function during(client: SimulatedIrcClient, action: () => void): Promise<string> {
  action();
  return nodes.ask(client);
}

const GUS_IN_ACME = '#acme :Guests in this room: gus';

describe('guests in rooms on IRC', () => {
  it('are listed once after the member list, when a member connects or joins', async () => {
    const bob = await nodes.logIn('bob');
    const joining = await nodes.ask(await nodes.logIn('eve'), 'JOIN #acme');

    for (const received of [bob.received, joining]) {
      expect(noticesIn(received)).toEqual([GUS_IN_ACME]);
      expect(received).toMatch(/ 366 .*Guests in/s);
    }
  });

  it('are listed again when a member leaves and rejoins', async () => {
    const bob = await nodes.logIn('bob');
    expect(noticesIn(await nodes.ask(bob, 'PART #acme', 'JOIN #acme'))).toEqual([GUS_IN_ACME]);
  });

  it('cause no notice in a room without guests', async () => {
    const bob = await nodes.logIn('bob');
    expect(noticesIn(await nodes.ask(bob, 'JOIN #staff'))).toEqual([]);
  });

  it('are listed in a new group conversation', async () => {
    const bob = await nodes.logIn('bob');
    expect(noticesIn(await during(bob, () => owner.send('talk|bob,gus')))).toEqual([
      expect.stringMatching(/^#ann-bob-gus\S* :Guests in this room: gus$/),
    ]);
  });

  it('are counted beyond eight names, so that the notice fits into one line', async () => {
    for (const name of LONG_NAMES) {
      operate({ kind: 'make-guest', name });
      owner.send(`add|#acme|${name}`);
    }

    const [notice = '', ...others] = noticesIn((await nodes.logIn('bob')).received);
    expect(notice).toMatch(/^#acme :Guests in this room: (\w+, ){7}\w+ and 3 more$/);
    expect(others).toEqual([]);
  });

  it('are announced by an event and a new list when one is admitted', async () => {
    operate({ kind: 'make-guest', name: 'eve' });
    const bob = await nodes.logIn('bob');

    const received = await during(bob, () => owner.send('add|#acme|eve'));
    expect(received).toMatch(/^:eve\S+ JOIN #acme\r$.*^:eve\S+ NOTICE #acme :is here as a guest\r$/ms);
    expect(noticesIn(received)).toEqual(['#acme :Guests in this room: eve, gus']);
  });

  it('are listed again when a member of the room is made a guest, even if their number stays', async () => {
    owner.send('add|#acme|eve');
    const bob = await nodes.logIn('bob');

    const received = await during(bob, () => {
      operate({ kind: 'make-member', name: 'gus' });
      operate({ kind: 'make-guest', name: 'eve' });
    });
    expect(noticesIn(received)).toEqual(['#acme :Guests in this room: eve']);
  });

  it('are reported as gone when the last one is made a member', async () => {
    const bob = await nodes.logIn('bob');
    const received = await during(bob, () => operate({ kind: 'make-member', name: 'gus' }));
    expect(noticesIn(received)).toEqual(['#acme :This room has no guests now']);
  });

  it('cause no notice for a member who is removed from the room', async () => {
    const bob = await nodes.logIn('bob');
    expect(noticesIn(await during(bob, () => owner.send('remove|#acme|bob')))).toEqual([]);
  });
});

describe('a guest as a user on IRC', () => {
  const GUS_IS_GUEST = 'bob :gus is a guest, who sees only their own rooms';
  const sendAsGus = (...lines: readonly string[]): void =>
    void nodes.harness.connect().send('0|gus123|secret', ...lines, 'bye');

  it.each(['WHOIS', 'NS INFO'])('is marked in %s, unlike a member', async (command) => {
    const bob = await nodes.logIn('bob');
    expect(await nodes.ask(bob, `${command} gus`)).toMatch(/( 320 bob gus :|NOTICE bob :gus )is a guest, /);
    expect(await nodes.ask(bob, `${command} ann`)).not.toContain('guest');
  });

  it('is reported before their first direct message only', async () => {
    const bob = await nodes.logIn('bob');
    const received = await during(bob, () => sendAsGus('3|bob|one', '3|bob|two'));

    expect(noticesIn(received)).toEqual([GUS_IS_GUEST]);
    expect(received).toMatch(/is a guest.*PRIVMSG bob :one.*PRIVMSG bob :two/s);
  });

  it('is reported before a direct message that the member has missed', async () => {
    sendAsGus('3|bob|one');
    expect((await nodes.logIn('bob')).received).toMatch(/gus is a guest.*PRIVMSG bob .*one/s);
  });

  it('is reported with the first direct message to them, unlike a member', async () => {
    const bob = await nodes.logIn('bob');
    const received = await nodes.ask(bob, 'PRIVMSG ann :one', 'PRIVMSG GUS :two', 'PRIVMSG gus :three');
    expect(noticesIn(received)).toEqual([GUS_IS_GUEST]);
  });

  it('is reported when the history of the direct conversation is loaded', async () => {
    const bob = await nodes.logIn('bob');
    await nodes.ask(bob, 'CAP REQ :draft/chathistory batch');
    expect(noticesIn(await nodes.ask(bob, 'CHATHISTORY LATEST gus * 10'))).toEqual([GUS_IS_GUEST]);
  });
});

describe("a guest's login on IRC", () => {
  const REASON = 'guests cannot use IRC';
  const greeting = (nick: string): readonly string[] => [`NICK ${nick}`, `USER ${nick} 0 * :${nick}`];
  /** Commands that would show rooms and people to a client that is logged in. */
  const QUERIES = ['LIST', 'NAMES #acme', 'WHO *', 'WHOIS ann', 'NS INFO ann', 'CS INFO #acme', 'LUSERS'];

  function exchange(client: SimulatedIrcClient, lines: readonly string[]): string {
    client.send(...lines);
    for (let turns = 0; turns < 20; turns += 1) client.turn();
    return client.received;
  }

  const sasl = (password: string): readonly string[] => [
    'AUTHENTICATE PLAIN',
    `AUTHENTICATE ${btoa(`\0gus\0${password}`)}`,
  ];
  const LOGINS: Readonly<Record<string, (password: string) => readonly string[]>> = {
    PASS: (password) => [`PASS ${password}`, ...greeting('gus')],
    'PASS with a device': (password) => [`PASS gus@phone:${password}`, ...greeting('zoe')],
    SASL: (password) => ['CAP REQ sasl', ...greeting('gus'), ...sasl(password), 'CAP END'],
    IDENTIFY: (password) => [...greeting('gus'), `NS IDENTIFY ${password}`],
    GHOST: (password) => [...greeting('zoe'), `NS GHOST gus ${password}`],
  };

  describe.each(Object.entries(LOGINS))('by %s', (_, login) => {
    it('is refused with the reason, and shows no room or user', () => {
      const client = new SimulatedIrcClient(nodes.harness);
      exchange(client, [...QUERIES.slice(0, 1), ...login('secret'), ...QUERIES]);
      owner.send('3|#acme|hello', '3|gus|hello');

      expect(exchange(client, [])).toContain(REASON);
      expect(client.received).not.toMatch(/#acme|\b(ann|bob|eve|hello)\b/);
      expect(client.session.person).toBeNull();
    });

    it("is refused like a member's if the password is wrong", () => {
      const asGuest = exchange(new SimulatedIrcClient(nodes.harness), login('wrong'));
      operate({ kind: 'make-member', name: 'gus' });

      expect(asGuest).toContain('Wrong name or password');
      expect(asGuest).toBe(exchange(new SimulatedIrcClient(nodes.harness), login('wrong')));
    });
  });

  it.each(['NS REGISTER secret', 'REGISTER * * secret'])('is not possible by %s', (line) => {
    const client = new SimulatedIrcClient(nodes.harness);
    expect(exchange(client, [...greeting('gus'), line, ...QUERIES])).not.toMatch(/guest|#acme|\bbob\b/);
    expect(client.session.person).toBeNull();
  });

  it('is not possible without a password where temporary accounts are allowed', () => {
    const client = new SimulatedIrcClient(nodes.harness);
    client.temporaryAccounts = 'welcome';
    expect(exchange(client, greeting('gus'))).toMatch(/ 433 /);
    expect(client.session.person).toBeNull();
  });

  it("is not possible by a nick change or IDENTIFY in a member's session", async () => {
    const bob = await nodes.logIn('bob');
    expect(await nodes.ask(bob, 'NICK gus', 'NS IDENTIFY gus secret')).toMatch(/ 433 .*logged in as bob/s);
    expect(bob.session.nick).toBe('bob');
  });

  it('is refused in the session of a temporary account, which continues without the rooms of the guest', async () => {
    // A temporary account needs open sign-up, so it must be older than all guests.
    operate({ kind: 'make-member', name: 'gus' });
    operate({ kind: 'registration', registration: 'open' });
    const zoe = await nodes.connectTemporary('zoe');
    operate({ kind: 'registration', registration: 'invited' });
    operate({ kind: 'make-guest', name: 'gus' });

    expect(await nodes.ask(zoe, 'NICK gus', 'NS IDENTIFY gus secret')).toMatch(
      RegExp(` 433 .*${REASON}`, 's'),
    );
    expect(await during(zoe, () => owner.send('3|#acme|hello', '3|gus|hello'))).toBe('');
    expect(zoe.session.nick).toBe('zoe');
  });

  it('ends when a member is made a guest, and works again for a member', async () => {
    const bob = await nodes.logIn('bob');
    const received = await during(bob, () => {
      operate({ kind: 'make-guest', name: 'bob' });
      owner.send('3|#acme|hello');
    });
    expect(received).toBe('ERROR :Closing link: you were logged out by an operator\r\n');
    expect((await nodes.logIn('bob')).received).toContain(REASON);

    operate({ kind: 'make-member', name: 'bob' });
    expect((await nodes.logIn('bob')).received).toContain('JOIN #acme');
  });
});

/* Lists of recipients in `POST /invitations`, as people type, paste and save them. */

import Fastify from 'fastify';
import { describe, expect, it } from 'vitest';
import { addPeopleRoutes } from '../../../../src/transport/http/admin/people-routes.ts';
import { Chat, n1 } from '../../../chat/harness.ts';

/**
 * Posts a list to a new chat, whose node has room for `queueSpace` emails in its queue. Returns the reply,
 * the addresses that were emailed (`sent`), and the number of `uses` of each invitation that now exists.
 */
async function invite(to: string, queueSpace = Infinity) {
  const chat = new Chat();
  const sent: string[] = [];
  const app = Fastify({ bodyLimit: 16 * 1_024 });
  addPeopleRoutes(
    app,
    {
      views: () => chat.machine.people(),
      conversations: () => chat.machine.conversations(),
      wallTimeMs: Date.now,
      operate: (operator, command, done) =>
        done('done', chat.do({ node: n1, number: 0 }, { kind: 'operate', operator, command })),
      mail(address) {
        if (sent.length >= queueSpace) return 'too-many';
        sent.push(address);
        return 'sent';
      },
    },
    { logRequest: () => undefined, isCurrentWithin: async () => true },
  );
  app.decorateRequest('operator', 'root');

  const reply = await app.inject({ method: 'POST', url: '/invitations', payload: { to } });
  const { code, message } = reply.json();
  return { code, message, sent, uses: chat.machine.people().invitations.map(({ uses }) => uses) };
}

/** In the lists below, `ann@` is short for `ann@example.com`. */
const expand = (text: string): string => text.replaceAll(/@(?![\w@])/g, '@example.com');

describe('a list without a header', () => {
  it.each([
    'ann@ bob@',
    'ann@, bob@,',
    'ann@;bob@;',
    'To: ann@, bob@',
    'ann@\rbob@\r\rann@',
    '\ufeffann@\r\n,,\r\nbob@',
    '"ann@","bob@"',
    '"ann@, bob@"',
    'Lee, Ann <ann@>; Ray, Bob <bob@>',
    'van der Lee, Ann <ann@>; Ray, Bob, Dr. <bob@>;',
    'Lee, Ann <ann@>\nRay, Bob <bob@>',
    'Lee, Ann <ann@>;\nRay, Bob <bob@>; ann@',
    '"Lee; Ann (ann@old.example)" <ann@>, bob@',
    "'ann@' <ann@>; mailto:bob@",
    '"Lee, Ann" <ann@>, "Ray, Bob" <bob@>',
    "'ann@'; 'bob@'",
    'Dr. Lee, Ann (ann@) <ann@>; BOB@ <bob@>',
    'ann@\tAnn\r\nbob@\t\r\n',
    'Ann, ann@, Sales\nBob, bob@',
    'Lee, Ann;ann@\nBob;bob@',
    ',Ann,ann@\n,Bob,bob@',
    'Lee,ann@,www.example.com\nRay,bob@,www.example.com',
    'ann@;Lee;Sales\nbob@;Ray;',
    'Lee; ann@\nRay; bob@',
    'Lee\tann@\tSales\nRay\tbob@',
    '"Lee, Ann",ann@,"two\nlines"\n"Ray, ""Bob""",bob@,',
    '"Ann,ann@\n"Bob",bob@',
    'sep=|\nLee|ann@\nRay|bob@',
  ])('invites both people in %j', async (list) => {
    const sent = ['ann@example.com', 'bob@example.com'];
    expect(await invite(expand(list))).toMatchObject({ code: 'done', sent, uses: [2] });
  });

  it.each(['Lee\tann@\tSales', 'ann@\tAnn Lee', ';ann@;;', 'van der Lee, A. <ann@>'])(
    'reads %j as one person',
    async (list) => expect((await invite(expand(list))).sent).toEqual(['ann@example.com']),
  );

  it('creates an invitation without emails if it is blank', async () => {
    expect(await invite(' ')).toMatchObject({ code: 'done', sent: [], uses: [1] });
  });
});

describe('a list with a header', () => {
  it.each([
    'Email\nann@\nbob@',
    'Nom;Adresse électronique;Responsable\nAnn;ann@;boss@\nBob;bob@;boss@',
    'Username,Email\na@corp.example,ann@\nb@corp.example,bob@',
    'Name,Email,Manager\nAnn,ann@,boss@\nBob,bob@,',
    'Manager Email;Name;E-Mail-Adresse\nboss@;Lee, Ann;ann@\nboss@;Bob;bob@',
    'Name\tPersonal email\tWork email\nAnn\ta@home.example\tann@\nBob\t\tbob@',
    'Name,Address,Manager\nAnn,ann@,boss@\nBob,bob@,boss@',
    'Name,Address,Reach at\nAnn,1 High St,ann@\nBob,2 High St,bob@',
    'Email,Manager\nann@,boss@\nbob@,boss@',
    'Display name,User principal name,Proxy addresses\nAnn,ann@,SMTP:a@\nBob,bob@,SMTP:b@',
    '#TYPE Mailbox\n"Name","PrimarySmtpAddress"\n"Ann","ann@"\n"Bob","bob@"',
    'Nombre;Direcci\ufffdn de correo electr\ufffdnico;Jefe\nAnn;ann@;boss@\nBob;bob@;boss@',
    'Email addresses,,\nAs of May,,\n,,\nName,Email,Manager\nAnn,ann@,boss@\n,,\nBob,bob@,boss@',
    'sep=;\r\nName;Email\r\nAnn;ann@\r\nBob;bob@\r\n',
    '\ufffd\ufffdEmail\tManager\nann@\tboss@\nbob@\tboss@',
    'Name,Email\nAnn,ann@\n\ufeffName,Email\nBob,Bob Ray <bob@>',
    'Email,Manager\nann@,none\nbob@,boss@',
    'Name,Email,Manager\nann@,ann@,boss@\nBob,bob@,',
    'Name,Contact Email,Employee Email\nAnn,mum@home.example,ann@\nBob,,bob@',
    'Email Address [Required],Recovery Email\nann@,a@home.example\nbob@,',
    'Name,Email\nAnn,ann@,\nBob,bob@,',
    'Contacts\n\nEmail\n-----\nann@\nbob@',
    ';;;\r\n;Staff;;\r\n;Name;Email;Manager\r\n;Ann;ann@;boss@\r\n;;;\r\n;Bob;bob@;\r\n',
    'Name;E-Mail\ufffd;Chef\nJ\ufffdrg;ann@;boss@\nM\ufffdller;M\ufffdller <bob@>;boss@',
    'Vorname,E-Mail-Adresse,E-Mail: Angezeigter Name,E-Mail 2: Adresse\nAnn,ann@,Ann (ann@),a@\nBob,,,bob@',
    'Pr\ufffdnom;Adresse de messagerie;Adresse de messagerie 2\nAnn;ann@;a@\nBob;;bob@',
    'First Name,E-mail 1 - Label,E-mail 1 - Value,E-mail 2 - Value\nAnn,* Work,ann@ ::: a@,\nBob,,bob@,b@',
    'username,email,status,fullname\nann,ann@,Admin,Ann\nbob,bob@,Deactivated,Bob',
    'Name, Email\n"Ann, ann@\nBob "B" Ray, "bob@"',
    '"First Name","Notes","E-mail Address","E-mail Type","E-mail Display Name","E-mail 2 Address"\r\n' +
      '"Ann","Ask\r\nboss@","ann@","SMTP","Ann (ann@)","a@home.example"\r\n"Bob",,,,,"bob@"',
  ])('invites both people, and nobody else, in %j', async (list) => {
    const sent = ['ann@example.com', 'bob@example.com'];
    expect(await invite(expand(list))).toMatchObject({ code: 'done', sent, uses: [2] });
  });

  it('may be longer than the body of other requests', async () => {
    const rows = Array.from({ length: 500 }, (_, n) => `Person ${n},p${n}@example.com,Sales,+1 555 0100`);
    const { sent, uses } = await invite(['Name,Email,Department,Phone', ...rows].join('\r\n'));
    expect([sent.length, uses]).toEqual([500, [500]]);
  });
});

describe('an entry without exactly one address', () => {
  // Each row has a list, and a part of the error that it must get.
  it.each([
    ['Ann,ann@\nBen,ben.example.com', 'line 2: "Ben, ben.example.com" is not one'],
    ['Ben,no email\nAnn,ann@', 'line 1: "Ben, no email" is not one'],
    ['Sales Team\nann@', 'line 1: "Sales Team" is not one'],
    ['Lee, Ann <ann@>; Sales Team', '"Sales Team" is not one'],
    ['Sales Team; Lee, Ann <ann@>', '"Sales Team" is not one'],
    ['Ann <ann@>; Sales\nBob <bob@>; Support', 'line 2: "Support" is not one'],
    ['Ann <ann@>, Sales Team, Bob <bob@>', '"Sales Team" is not one'],
    ['ann@;Sales Team', '"Sales Team" is not one'],
    ['ann@, ben.example.com, cy@', '"ben.example.com" is not one'],
    ['ann@ ben.example.com cy@', 'ben.example.com cy@example.com" has several'],
    ['ann@ ben.example.com', 'ben.example.com" has stray text'],
    ['ben.example.com ann@', '"ben.example.com ann@'],
    ['ben.example.com,ann@', '"ben.example.com" is not one'],
    ['ann. lee@', '"ann. lee@example.com" has stray text'],
    ['bob@ ann. lee@', 'lee@example.com" has several'],
    ['Ann <ann lee@>', 'has stray text'],
    ['Ann,ann .lee@\nBob,bob@', 'line 1'],
    ['ann@example. com', '"ann@example. com" has stray text'],
    ['ann@exam ple.com, bob@', '"ann@exam ple.com" has stray text'],
    ['Ann,ann@example,com\nBob,bob@', 'line 1'],
    ['Ann,ann@,boss@\nBob,bob@,boss@', 'line 2: "Bob" is not one'],
    ['Name,Email,Manager\nAnn,ann@,boss@\nBen,,boss@', 'line 3: "Ben, boss@example.com" is not one'],
    ['Name,Email,Manager\nRay, Ben,,boss@', 'line 2'],
    ['Name,Manager,Email,Title\nLee, Ann,boss@,ann@,', 'has more cells than the header'],
    ['Name,Email\nAnn,Ann lee@', '"Ann lee@example.com" has stray text'],
    ['Name,Email\nAnn,ann,lee@', 'line 2'],
    ['Email\nann,lee@', 'line 2'],
    ['Name,Email\nAnn,"ann@; lee@"', 'has several'],
    ['Name,Email,Notes\nAnn,ann@,"two\nlines"\nBen,,', 'line 4: "Ben" is not one'],
    ['Name,Home,Boss\nAnn,ann@,\nBen,,boss@', 'the heading "Email"'],
    ['Name 1,Email 1,Name 2,Email 2\nAnn,ann@,Bob,bob@', 'has several'],
    ['ann@, ben.example.com\ncy@, dora.example.com', 'line 2: "dora.example.com" is not one'],
    ['ann@; Sales Team\ncy@; Marketing', 'line 2: "Marketing" is not one'],
    ['Ann Lee <ann@>, Sales, Bob Ray <bob@>', '"Sales" is not one'],
    ['Ann Lee <ann@> Ben Okafor <ben.example.com>', 'has stray text'],
    ['Ben,,Business Contacts\nAnn,ann@,Sales', 'line 1'],
    ['ann@\nann,lee@', 'line 2'],
    ['Name,Email (required),Manager\nAnn,,boss@', 'line 2'],
    ['john smith@', 'line 1: "john smith@example.com" has stray text'],
    ['ann@\nBob Ray bob@', 'line 2: "Bob Ray bob@example.com" has stray text, or a name without < >'],
    ['ann@ and bob@', 'and bob@example.com" has several'],
    ['1. Ann - ann@\n2. Bob: bob@', 'line 2: "2. Bob: bob@example.com" has stray text'],
    ['Lee, Ann <ann@>, Ray, Bob <bob@>', '"Ray" is not one'],
    ['Ann, ann@; Bob, bob@', '"Bob" is not one'],
    ['ann,lee@', '"ann" is not one'],
    ['ann@,Ann Lee', '"Ann Lee" is not one'],
    ['ben.example.com, Bob <bob@>', '"ben.example.com" is not one'],
    ['Ann\tann@\t\nBob\tbob@\t\nBen\t\tboss@', 'line 3: "Ben" is not one'],
    ['Name,Email\nLee, Ann,ann@', 'line 2'],
    ['Dept,Email\nSales,ann@\nbob@,cy@', 'line 3: "bob@example.com, cy@example.com" has several'],
    ['Name,Email\nann@,bob@', 'line 2: "ann@example.com; bob@example.com" has several'],
    ['Name  Email\n----  -----\nAnn   ann@', 'line 3: "Ann ann@example.com" has stray text'],
    ['Name;Email\nJo;j\ufffdrg@', 'line 2: "j?rg@example.com" cannot be read, because the file is not UTF-8'],
    ['ann@\n\ufffdbob@', 'line 2: "?bob@example.com" cannot be read'],
    ['Name;Email\nBen M\ufffdller;', 'line 2: "Ben …" is not one'],
    ['Ann;ann@', 'line 1: "Ann" is not one'],
    ['Lee,ann@,Sales', 'put the heading "Email" above the right column'],
    ['ann@ (Ann)', 'line 1: "ann@example.com (Ann)" has stray text'],
    ['Ann Lee (ann@)', 'line 1: "Ann Lee (ann@example.com)" has stray text'],
    ['Bob Ray [mailto:bob@]', 'has stray text'],
    ['Ann <ann@<mailto:ann@>>', 'has stray text'],
    ['ann@; bob@.', '"bob@example.com." has stray text'],
    ['Ann Lee <ann@> Bob Ray <bob@>', 'has several'],
    ['Email\nann@, bob@', 'line 2: "ann@example.com, bob@example.com" has more cells'],
    ['Name,Email,,Name,Email\nAnn,ann@,,Bob,bob@', 'has several'],
    ['Name,Email', 'at least one email address'],
  ])('in %j is named in the error, and nothing is sent', async (list, named) => {
    const message = expect.stringContaining(named);
    expect(await invite(expand(list))).toEqual({ code: 'bad-request', message, sent: [], uses: [] });
  });

  it('is named in one error with all other such entries', async () => {
    const { message } = await invite(expand('Name,Email\nAnn,\nBob,bob@\nCy,cy@@x\nDan,dan'));
    expect(message.match(/line \d/g)).toEqual(['line 2', 'line 4', 'line 5']);
  });
});

describe('the limits of a list', () => {
  it.each([
    ['100,000 characters', 'a'.repeat(100_001)],
    ['10,000 lines', 'a@b.de\n'.repeat(10_001)],
    ['1,000 addresses', Array.from({ length: 1_001 }, (_, n) => `p${n}@b.example`).join()],
  ])('refuse more than %s', async (limit, list) => {
    expect(await invite(list)).toMatchObject({ message: expect.stringContaining(limit), sent: [], uses: [] });
  });

  it('allow 10,000 lines that each end with a line break', async () => {
    expect(await invite('a@b.de\n'.repeat(10_000))).toMatchObject({ sent: ['a@b.de'] });
  });

  it("include the node's queue of emails, and the reply names the addresses that did not fit", async () => {
    // The queue has room for one email.
    const { message } = await invite(expand('ann@, bob@'), 1);
    expect(message).toContain('on its way to ann@example.com.');
    expect(message).toContain('not emailed to bob@example.com,');
  });
});

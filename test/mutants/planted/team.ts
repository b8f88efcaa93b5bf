import { plantedByUs, type Mutant } from '../mutant.ts';

const PIPE_TEST = 'test/transport/pipe/team-invitations.test.ts';
const RULES_TEST = 'test/chat/people/team-invitations.test.ts';

/** Planted bugs in the team's name, in inviting a list of addresses, and in the links that a ban voids. */
export const teamBugs: readonly Mutant[] = [
  {
    name: 'team-invites-a-member',
    origin: plantedByUs,
    breaks: "A member's address gets an invitation.",
    file: 'src/chat/rules/team-invitations.ts',
    find: 'people.byMail.of(addressOf(it)).length === 0',
    replace: 'true',
    heldBy: PIPE_TEST,
  },
  {
    name: 'team-invites-twice',
    origin: plantedByUs,
    breaks: 'A list that is pasted again emails everybody again.',
    file: 'src/chat/rules/team-invitations.ts',
    find: '!emailed.has(addressOf(it)) &&',
    replace: '',
    heldBy: PIPE_TEST,
  },
  {
    name: 'team-keeps-replaced-link',
    origin: plantedByUs,
    breaks: 'One address has two invitations.',
    file: 'src/chat/rules/team-invitations.ts',
    find: ' && !replaced.has(addressOf(it))',
    replace: '',
    heldBy: PIPE_TEST,
  },
  {
    name: 'team-fills-all-invitations',
    origin: plantedByUs,
    breaks: 'Administrators leave no invitations to operators.',
    file: 'src/chat/rules/team-invitations.ts',
    find: 'keptOfUsers + count > MAX_USER_INVITATIONS',
    replace: 'false',
    heldBy: RULES_TEST,
  },
  {
    name: 'invitation-email-claimed-twice',
    origin: plantedByUs,
    breaks: 'Two nodes send the email of one invitation.',
    file: 'src/chat/commands/accounts/invitation-email.ts',
    find: ' && before.emailClaim === undefined',
    replace: '',
    heldBy: RULES_TEST,
  },
  {
    name: 'sign-ups-push-out-actions',
    origin: plantedByUs,
    breaks: 'A flood of sign-ups empties the audit log.',
    file: 'src/chat/state/people.ts',
    find: '.filter(isAlike)',
    replace: '',
    heldBy: RULES_TEST,
  },
  {
    name: 'banned-account-confirms-address',
    origin: plantedByUs,
    breaks: "A deactivated user changes the account's address.",
    file: 'src/chat/commands/notifications/mail.ts',
    find: 'person.ban !== null && state.rules >= VERSION_WITH.activeAccountsOnly',
    replace: 'false',
    heldBy: RULES_TEST,
  },
  {
    name: 'link-survives-lifted-ban',
    origin: plantedByUs,
    breaks: 'An emailed link from before a ban works again after it.',
    file: 'src/transport/mail/mail.ts',
    find: 'return liftedBans < ',
    replace: 'return liftedBans > ',
    heldBy: PIPE_TEST,
  },
  {
    name: 'team-name-with-line-break',
    origin: plantedByUs,
    breaks: "The team's name adds lines to the protocol.",
    file: 'src/chat/state/team-name.ts',
    find: ' && !UNSAFE_CHARACTER.test(text)',
    replace: '',
    heldBy: PIPE_TEST,
  },
];

import { plantedByUs, type Mutant } from '../mutant.ts';

const FUZZ_TEST = 'test/fuzz/requests.ci.test.ts';
const OPERATOR_ROUTES = 'src/transport/http/admin/operator-command-routes.ts';

/** Planted bugs in which a parser accepts a number that the log cannot store. */
export const boundaryBugs: readonly Mutant[] = [
  {
    name: 'boundary-unsafe-message-number',
    origin: plantedByUs,
    breaks: 'A line with the message number 2^53 + 1 makes the encoder throw.',
    file: 'src/chat/schema/line.ts',
    find: 'parsePositive(typed) ?? undefined',
    replace: '(/^[1-9][0-9]{0,15}$/.test(typed) ? Number(typed) : undefined)',
    heldBy: FUZZ_TEST,
  },
  {
    name: 'boundary-unsafe-invitation-number',
    origin: plantedByUs,
    breaks: 'Revoking the invitation 2^53 + 1 makes the encoder throw.',
    file: OPERATOR_ROUTES,
    find: 'wholeParameter(1)',
    replace: 'z.coerce.number().min(1).refine(Number.isInteger)',
    heldBy: FUZZ_TEST,
  },
  {
    name: 'boundary-fractional-invitation-number',
    origin: plantedByUs,
    breaks: 'Revoking the invitation 1.5 revokes invitation 1.',
    file: OPERATOR_ROUTES,
    find: 'wholeParameter(1)',
    replace: 'z.coerce.number().min(1).max(Number.MAX_SAFE_INTEGER).transform(Math.trunc)',
    heldBy: FUZZ_TEST,
  },
];

import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { SEED_PATTERN, stepOfCode } from '../../../src/chat/rules/second-factors.ts';

it('accepts the codes of oathtool for any seed and time', async () => {
  await fc.assert(
    fc.property(fc.stringMatching(SEED_PATTERN), fc.nat(4_000_000_000), (seed, seconds) => {
      const code = execFileSync('oathtool', ['--totp', '--base32', `--now=@${seconds}`, seed], {
        encoding: 'utf8',
      });
      expect(stepOfCode(seed, code.trim(), seconds * 1_000)).toBeGreaterThanOrEqual(Math.floor(seconds / 30));
    }),
    { numRuns: 50 },
  );
});

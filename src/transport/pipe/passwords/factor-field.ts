import type { SignInRequest } from '../../../chat/protocol/sign-in-forms.ts';
import type { FactorProof } from '../../../chat/rules/second-factors.ts';
import type { PendingRequest } from '../connection.ts';
import type { PipeContext } from '../pipe-context.ts';

/**
 * The field that a prefix such as `otp` adds to a request's command. Call this before the password is
 * checked, so that the code cannot expire in the queue.
 */
export function factorFieldOf(
  { clock }: PipeContext,
  { request }: PendingRequest,
): { readonly factor?: FactorProof } {
  const { factor } = request as SignInRequest;
  if (factor === undefined) return {};

  return { factor: { ...factor, wallTimeMs: clock.exactWallTimeMs?.() ?? clock.wallTimeMs() } };
}

/* Fastify's `inject` has no TLS, and so cannot prove a key. `route-access.ci.test.ts` tests the guard. */

import { afterEach, beforeEach, vi } from 'vitest';
import { AdminGuard } from '../../../../src/transport/http/admin/admin-guard.ts';

/** Makes every request in the current suite come from an operator. */
export function sendAllAsOperator(): void {
  beforeEach(() => {
    vi.spyOn(AdminGuard.prototype, 'allows').mockReturnValue(true);
    vi.spyOn(AdminGuard.prototype, 'operatorName').mockReturnValue('root');
  });
  afterEach(() => void vi.restoreAllMocks());
}

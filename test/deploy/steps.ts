import { beforeEach } from 'vitest';

/**
 * For a group in which each test starts from the state that the previous one left. After a failure, it calls
 * `printLogs`, and skips the group's remaining tests.
 */
export function skipRestAfterFailure(printLogs: () => unknown): void {
  let hasFailed = false;

  beforeEach(({ skip, onTestFailed }) => {
    skip(hasFailed, 'an earlier step has failed');
    onTestFailed(async () => {
      hasFailed = true;
      await printLogs();
    });
  });
}

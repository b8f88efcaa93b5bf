/**
 * Returns a function that awaits one promise at a time, and rejects as soon as `stopped` does. It replaces
 * `Promise.race` in a loop, which would keep every result in memory for as long as `stopped` is pending.
 */
export function unlessStopped(stopped: Promise<never>): <Value>(step: Promise<Value>) => Promise<Value> {
  let isStopped = false;
  let rejectStep: ((reason: unknown) => void) | undefined;
  stopped.catch((reason: unknown) => {
    isStopped = true;
    rejectStep?.(reason);
  });

  return (step) =>
    new Promise((resolve, reject) => {
      rejectStep = reject;
      step.then(resolve, reject);

      // The handler above has already run, and cannot reject this step.
      if (isStopped) stopped.catch(reject);
    });
}

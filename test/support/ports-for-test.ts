import { onTestFinished } from 'vitest';
import { ReservedPorts } from './reserved-ports.ts';

/** Reserves ports of 127.0.0.1 until the current test ends. Call it in a test or in `beforeEach`. */
export function portsForTest(count: number): Promise<readonly number[]> {
  const reserved = new ReservedPorts();
  onTestFinished(() => reserved.release());
  return reserved.take(count);
}

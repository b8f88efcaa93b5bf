import { ReservedPorts } from '../../test/support/reserved-ports.ts';

/**
 * Finds free ports, and reserves them until this process exits. A test that runs beside a benchmark could
 * otherwise take one before its server listens.
 */
export const reservePorts = (count: number): Promise<readonly number[]> => new ReservedPorts().take(count);

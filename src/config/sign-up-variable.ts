/* `CONCLAVE_SIGN_UP` stands in for the key `signUp` in containers, whose configuration is ready-made. */

import { SIGN_UP_MODES, type ClusterFile } from './cluster-schema.ts';

/** The variable's value; undefined if it is unset or invalid. */
export const signUpVariable = (): ClusterFile['signUp'] =>
  SIGN_UP_MODES.find((mode) => mode === process.env['CONCLAVE_SIGN_UP']);

/** The error for an invalid value, with which a node must not start; otherwise null. */
export function signUpVariableFault(): string | null {
  const value = process.env['CONCLAVE_SIGN_UP'] ?? '';
  if (value === '' || signUpVariable() !== undefined) return null;
  return `CONCLAVE_SIGN_UP must be ${SIGN_UP_MODES.join(' or ')}, not ${JSON.stringify(value)}.`;
}

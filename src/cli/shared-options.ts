/* The options that several subcommands of `conclave` declare. */

import { type Command, InvalidArgumentError } from 'commander';
import { parseWhole } from '../base/whole-number.ts';

export const CONFIG_OPTION = [
  '--config <file>',
  'configuration file (default: $CONCLAVE_CONFIG, ./cluster.config.json, or the built-in one)',
] as const;

export const DATA_OPTION = [
  '--data <folder>',
  'data folder (overrides dataDir in the configuration)',
] as const;

export const NODES_DATA_OPTION = [
  '--data <folder>',
  'data folder of the local nodes, if they were started with --data',
] as const;

export const ASK_OPTION = [
  '--ask <address>',
  'HTTP address of any node, to use instead of a configuration',
] as const;

/** Adds the options with which a command finds a cluster and its local nodes' data. */
export const withAdminOptions = (command: Command): Command =>
  command
    .option(...CONFIG_OPTION)
    .option(...NODES_DATA_OPTION)
    .option(...ASK_OPTION);

export function wholeNumber(text: string): number {
  const value = parseWhole(text, { min: 1, max: 9_999_999 });
  if (value === null) throw new InvalidArgumentError('It must be a whole number from 1 to 9999999.');
  return value;
}

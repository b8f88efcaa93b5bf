import { valueOfText, valueText, withDefaults, type SharedValues } from '../../config/shared-settings.ts';
import { outdatedSettings, settingsOfNodes } from '../diagnose/compare-settings.ts';
import { queryCluster, type ClusterOptions } from '../api/query-cluster.ts';
import { CliError, EXIT, printError, printLines } from '../output.ts';
import { sendOperatorCommand, readAsOperator, printReply } from './people.ts';

/** `conclave settings`: prints the settings that all nodes share, or changes them. */
export async function settingsCommand(changes: readonly string[], options: ClusterOptions): Promise<number> {
  const exitCode = await showOrChange(changes, options);
  if (exitCode !== EXIT.ok) return exitCode;

  // Add notes about configuration files that are out of date. This is optional, so ignore any failure.
  const cluster = await queryCluster({ ...options, onFault: () => undefined }).catch(() => null);
  if (cluster !== null)
    for (const note of outdatedSettings(await settingsOfNodes(cluster, null))) printError(`note: ${note}.`);
  return exitCode;
}

async function showOrChange(changes: readonly string[], options: ClusterOptions): Promise<number> {
  if (changes.length > 0)
    return printReply(
      await sendOperatorCommand(options, { method: 'POST', path: '/settings', body: parseChanges(changes) }),
    );
  const { shared } = await readAsOperator<{ readonly shared: SharedValues }>(options, '/settings?shared');
  printLines(...Object.entries(withDefaults(shared)).map(([name, value]) => `${name}=${valueText(value)}`));
  return EXIT.ok;
}

/** Parses `NAME=VALUE` arguments into the values of settings. */
export function parseChanges(changes: readonly string[]): SharedValues {
  const values = new Map<string, unknown>();
  for (const change of changes) {
    const [, name, text = ''] = /^([^=]+)=(.*)$/s.exec(change) ?? [];
    if (name === undefined)
      throw new CliError(
        `${change}: expected NAME=VALUE without spaces, such as strangers.httpProxies=10.0.0.5,10.0.0.6.`,
      );
    if (values.has(name)) throw new CliError(`${name} is given twice. Separate a list with commas.`);
    values.set(name, valueOfText(name, text));
  }
  return Object.fromEntries(values);
}

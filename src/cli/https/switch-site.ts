/* For `conclave https`: changes the `site` (host name and floating address) on one machine at a time. */

import { shellCommand } from '../../base/shell-command.ts';
import type { ClusterConfig } from '../../config/cluster-config.ts';
import { resolveConfig } from '../../config/load-config.ts';
import { ADDRESS_UNIT, type Site } from '../../config/site.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import { CliError, printError } from '../output.ts';
import { StepError, replacementCommand, runOn, runStep } from '../setup/system.ts';
import { withSite } from './site-edit.ts';

/** A member's machine as it was before the command. */
export interface SiteMachine {
  readonly host: string;
  readonly status: NodeStatus;
  readonly config: ClusterConfig;
}

export function configOn(host: string, file: string): ClusterConfig {
  const text = runOn(host, shellCommand('cat', [file]));
  if (text === null) throw new CliError(`cannot read ${file} on ${host}. Let root log in there with ssh.`);
  return resolveConfig(text, file);
}

/** Writes the site into every machine's configuration, and then runs `finish`, which sets up HTTPS. */
export async function switchSite<Result>(
  machines: readonly SiteMachine[],
  site: Site | undefined,
  finish: () => Promise<Result>,
): Promise<Result> {
  // All edits come first, so that a file that cannot be edited stops the command before any restart.
  const edits = machines.map((machine) => ({ machine, text: editedText(machine.config, site) }));

  const touched: SiteMachine[] = [];
  try {
    for (const { machine, text } of edits) {
      touched.push(machine);
      changeSite(machine, site, text);
    }
    return await finish();
  } catch (error) {
    // Only a failed step towards a new name is reverted. The old URLs have stopped working, and the new name
    // may have no certificate yet, so users would be locked out.
    const isNewName = machines.every(({ config }) => config.site?.name !== site?.name);
    if (site === undefined || !isNewName || !(error instanceof StepError)) throw error;

    printError(`${error.message}\nReturning to the previous configuration`);
    for (const machine of touched) revert(machine, site);
    throw new StepError(`${error.message}\nThe chat runs as before. If you have stopped a proxy, start it.`);
  }
}

function editedText({ file, text: oldText = '' }: ClusterConfig, site: Site | undefined): string {
  const text = withSite(oldText, site);
  // Throws if the edit has made the file invalid.
  resolveConfig(text, file);
  return text;
}

/** Writes a machine's new configuration, and restarts its node as soon as the cluster can spare it. */
function changeSite({ host, status, config }: SiteMachine, site: Site | undefined, text: string): void {
  const { file, text: oldText = '' } = config;
  if (config.site?.address !== site?.address) stopAddress(host, config.site);
  if (text !== oldText) write(host, file, text);

  // An interrupted run may have written the file without restarting the node.
  const awaitsRestart = status.waitingSettings.some(({ key }) => /^(site|tls)\./.test(key));
  if (text !== oldText || awaitsRestart) runStep(host, shellCommand('conclave restart', [status.node]));
}

function revert({ host, status, config }: SiteMachine, site: Site): void {
  const oldAddress = config.site?.address;
  if (oldAddress !== site.address) stopAddress(host, site);

  write(host, config.file, config.text ?? '');
  runStep(host, shellCommand('conclave restart', [status.node]));
  if (oldAddress !== undefined)
    runStep(host, shellCommand('systemctl enable --now', [`${ADDRESS_UNIT}${oldAddress}`]));
}

function stopAddress(host: string, site: Site | undefined): void {
  if (site?.address !== undefined)
    runStep(host, shellCommand('systemctl disable --now', [`${ADDRESS_UNIT}${site.address}`]));
}

function write(host: string, file: string, text: string): void {
  if (runOn(host, replacementCommand(file, text), text) === null)
    throw new StepError(`${file} could not be written on ${host}.`);
}

/* The error with which a node or `conclave recover` stops if a log entry or a snapshot triggers a bug. */

import { conclaveCommand, type CommandOptions } from '../../base/shell-command.ts';
import { bugSiteOf } from '../../node/bug-site.ts';
import { stackWithoutMessage } from '../../transport/request-exceptions.ts';
import { CliError } from '../output.ts';

/**
 * Returns an error that names the entry or snapshot, and the way out. It has the original's stack frames, but
 * not its message, which may quote a user. Returns null if the error has another cause.
 * @param location the options with which a command finds this cluster.
 */
export function explainBug(error: unknown, node: string, location: CommandOptions): CliError | null {
  const site = bugSiteOf(error);
  if (site === null) return null;

  const { kind, index } = site;
  const explained = new CliError(
    kind === 'entry'
      ? `${node} cannot apply entry ${index} of its log, because of a bug. A corrected version of Conclave loses nothing. ` +
          'If the chat stays down and you cannot wait for one, stop all nodes. ' +
          `Then see what a recovery would drop: ${conclaveCommand('recover', [], { before: index, ...location })}`
      : `${node} cannot load its snapshot, which ends at entry ${index}, because of a bug. A corrected version of Conclave loses nothing. ` +
          `Do not restart the nodes that still run. If the chat works, move the data folder of ${node} away, and start it again. ` +
          'Otherwise, see "A snapshot cannot be loaded" in the troubleshooting guide.',
  );
  explained.stack = `${explained.message}\n${stackWithoutMessage(error)}`;
  return explained;
}

import type { ClientNode } from '../client/client-types.ts';
import { parseNodeList } from '../client/nodes.ts';
import { interactiveChat, pipedChat } from '../client/terminal/terminal-chat.ts';
import { dialAddress } from '../config/address.ts';
import { SITE_PORTS } from '../config/site.ts';
import { CliError, EXIT, coloursFor, withoutColours } from './output.ts';
import { configToRun } from './node/preflight.ts';

interface ChatOptions {
  readonly config?: string;
  /** Node addresses as `host:port`, separate or comma-separated. If given, no configuration is read. */
  readonly nodes?: readonly string[];
  /** The file that stores unanswered commands, so that a later run can resume them. */
  readonly state?: string;
}

/**
 * `conclave chat`: runs the chat in a terminal, or for a script that pipes lines into it.
 * @returns the exit code: 0 if everything was answered, else 1.
 */
export async function chatCommand(options: ChatOptions): Promise<number> {
  const { stdin, stdout, stderr } = process;
  const clientOptions = {
    nodes: nodesToConnectTo(options),
    ...(options.state === undefined ? {} : { stateFile: options.state }),
  };

  if (stdin.isTTY && stdout.isTTY) {
    const paint = coloursFor(stdout);
    const allAnswered = await interactiveChat(clientOptions, {
      input: stdin,
      output: stdout,
      dim: (text) => paint('dim', text),
      bold: (text) => paint('bold', text),
      // Without colours, markup such as `**bold**` stays as it was typed.
      paint: paint === withoutColours ? undefined : paint,
    });
    return allAnswered ? EXIT.ok : EXIT.failed;
  }

  const allAnswered = await pipedChat(clientOptions, { input: stdin, output: stdout, errors: stderr });
  return allAnswered ? EXIT.ok : EXIT.failed;
}

function nodesToConnectTo(options: ChatOptions): readonly ClientNode[] {
  if (options.nodes === undefined || options.nodes.length === 0) {
    const { nodes, site } = configToRun(options, process.cwd());
    // Any node may answer at the site's address, so that is listed once.
    if (site !== undefined && nodes.every(({ clientTls }) => clientTls?.listensEverywhere))
      return [{ id: site.name, host: site.name, port: SITE_PORTS.clientTls, secure: 'tls' }];

    // Use TLS if all nodes offer it.
    const tlsNodes = nodes.flatMap(({ id, clientTls }): ClientNode[] =>
      clientTls === undefined ? [] : [{ id, ...dialAddress(clientTls), secure: 'tls' }],
    );
    return tlsNodes.length === nodes.length
      ? tlsNodes
      : nodes.map(({ id, client }) => ({ id, ...dialAddress(client) }));
  }

  try {
    return parseNodeList(options.nodes);
  } catch (error) {
    if (error instanceof RangeError) throw new CliError(`--nodes: ${error.message}`, { cause: error });
    throw error;
  }
}

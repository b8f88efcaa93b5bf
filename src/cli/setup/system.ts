/* Wrappers around systemd, ssh and routing, for `init --start`, `https`, `join` and `restart`. */

import { spawn, spawnSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { isIP } from 'node:net';
import { shellCommand } from '../../base/shell-command.ts';
import { isThisMachine } from '../node/preflight.ts';
import { CliError, EXIT, printError, printLines, systemdTemplate } from '../output.ts';

/**
 * Returns the systemd template of the nodes, such as `conclave@`.
 * @throws {CliError} that suggests `alternative`, if Conclave was installed without one.
 */
export function requireUnit(command: string, alternative: string): string {
  const unit = systemdTemplate();
  if (unit === null) throw new CliError(`${command} needs the Conclave systemd unit. ${alternative}`);
  return unit;
}

/** Prints and runs `systemctl`. Its errors go to the terminal. @returns whether it succeeded. */
export function systemctl(verb: 'enable' | 'restart', unit: string): Promise<boolean> {
  const args = verb === 'enable' ? ['enable', '--now'] : ['restart'];
  printLines(shellCommand(verb === 'enable' ? 'systemctl enable --now' : 'systemctl restart', [unit]));
  return new Promise((resolve) => {
    spawn('systemctl', [...args, unit], { stdio: 'inherit' })
      .once('error', () => resolve(false))
      .once('close', (code) => resolve(code === 0));
  });
}

export const isActive = (unit: string): boolean => spawnSync('systemctl', ['is-active', unit]).status === 0;

/** Disables a unit that did not start, so that systemd neither retries it nor lists it as failed. */
export function disableUnit(unit: string): void {
  spawnSync('systemctl', ['disable', '--now', unit]);
  spawnSync('systemctl', ['reset-failed', unit]);
}

/** Returns the node's last error line in the journal, or else the command that shows its log. */
export function failureOf(unit: string): string {
  const { stdout } = spawnSync('journalctl', ['-u', unit, '-o', 'cat', '-n', '10'], { encoding: 'utf8' });
  const line = (stdout ?? '').split('\n').findLast((text) => text.startsWith('conclave: '));
  return (
    line?.slice('conclave: '.length) ??
    `Read its log: ${shellCommand('journalctl', [], { u: unit, o: 'cat', n: 20 })}`
  );
}

/**
 * Runs a shell command on another machine. `ssh` uses the operator's keys, and shows its usual prompts on the
 * terminal.
 * @returns its output, or null if it failed.
 */
export const ssh = (host: string, command: string, input = ''): string | null =>
  outputOf('ssh', ['-o', 'ConnectTimeout=10', '--', host, command], input);

function outputOf(file: string, args: readonly string[], input: string): string | null {
  const run = spawnSync(file, args, { input, encoding: 'utf8', stdio: ['pipe', 'pipe', 'inherit'] });
  return run.status === 0 ? run.stdout : null;
}

/** Like `isThisMachine`, but also recognizes an alias in DNS. */
export function isHere(host: string): boolean {
  if (isIP(host) !== 0 || isThisMachine(host)) return isThisMachine(host);

  // Each line begins with an address of the host.
  const { stdout } = spawnSync('getent', ['ahosts', host], { encoding: 'utf8' });
  return (stdout?.match(/^\S+/gm) ?? []).some(isThisMachine);
}

/** Like `ssh`, but needs no login for this machine. */
export const runOn = (host: string, command: string, input = ''): string | null =>
  isHere(host) ? outputOf('sh', ['-c', command], input) : ssh(host, command, input);

/** A step of a set-up has failed after its first change. The message is a sentence. */
export class StepError extends CliError {}

/** Prints and runs a shell command on a machine. @throws {StepError} */
export function runStep(host: string, command: string): void {
  printLines(isHere(host) ? command : shellCommand('ssh', [host, command]));
  if (runOn(host, command) === null) throw new StepError('that command failed.');
}

/** Runs a set-up whose steps can be repeated. @returns the exit code. */
export async function resumable(setUp: () => Promise<void>): Promise<number> {
  try {
    await setUp();
    return EXIT.ok;
  } catch (error) {
    if (!(error instanceof StepError)) throw error;
    printError(`conclave: ${error.message}`, 'Fix the cause, then run the same command again to resume.');
    return EXIT.failed;
  }
}

/** Returns a shell command that replaces a file with its input, if all of `text` has arrived there. */
export function replacementCommand(file: string, text: string): string {
  const temporary = `${file}.new`;
  return [
    // The copy has the file's owner and permissions.
    shellCommand('cp -p --remove-destination', [file, temporary]),
    shellCommand('cat >', [temporary]),
    // A connection that breaks looks like the end of the input, so `cat` succeeds even then.
    `${shellCommand('wc -c <', [temporary])} | ${shellCommand('grep -qw', [Buffer.byteLength(text)])}`,
    shellCommand('mv', [temporary, file]),
  ].join(' && ');
}

/** The local address from which this machine reaches `host`. Connecting a UDP socket sends nothing. */
export async function addressTowards(host: string): Promise<string> {
  const refuse = (cause: unknown): never => {
    throw new CliError(`cannot find a route to ${host}. Pass this machine's address with --address.`, {
      cause,
    });
  };
  const { address, family } = await lookup(host).catch(refuse);
  const socket = createSocket(family === 6 ? 'udp6' : 'udp4');
  try {
    // Any port will do.
    socket.connect(1, address);
    await once(socket, 'connect').catch(refuse);
    return socket.address().address;
  } finally {
    socket.close();
  }
}

import { spawn, type ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { vi } from 'vitest';
import { run } from '../../src/cli/main.ts';
import { until, within } from './until.ts';

/** The path of `conclave`. Its own output uses this path too, in a folder where npx would not find it. */
export const BIN = fileURLToPath(new URL('../../bin/conclave.js', import.meta.url));
/**
 * Short commands, which run in the test's process because starting a new one would take longer than the
 * command.
 */
const IN_PROCESS_COMMANDS: ReadonlySet<string> = new Set([
  'audit',
  'backup',
  'doctor',
  'export',
  'import',
  'init',
  'invitations',
  'keys',
  'limits',
  'members',
  'messages',
  'push',
  'recover',
  'replay',
  'restore',
  'rooms',
  'schema',
  'secret',
  'settings',
  'snapshot',
  'sso',
  'status',
  'transfer',
  'upgrade',
  'users',
  'webhooks',
]);

export interface CommandEnd {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface CommandResult extends CommandEnd {
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs `conclave …` as a child process, and collects its output. */
export class Command {
  readonly ended: Promise<CommandEnd>;
  stdout = '';
  stderr = '';
  readonly #child: ChildProcess;

  /**
   * @param folder the working directory.
   * @param program the entry point, to run another release.
   * @param variables additional environment variables.
   */
  constructor(
    args: readonly string[],
    folder: string,
    program = BIN,
    variables: Readonly<Record<string, string>> = {},
  ) {
    const env = { ...process.env, ...variables };
    const child = spawn(process.execPath, [program, ...args], { cwd: folder, stdio: 'pipe', env });
    this.#child = child;
    child.stdout.setEncoding('utf8').on('data', (text) => {
      this.stdout += String(text);
    });
    child.stderr.setEncoding('utf8').on('data', (text) => {
      this.stderr += String(text);
    });
    child.stdin.on('error', () => undefined);
    this.ended = new Promise((resolve) => {
      child.once('close', (code, signal) => resolve({ code, signal }));
    });
  }

  /**
   * Runs a command to completion. A short one runs in this process, unless it has input or extra variables.
   */
  static async run(
    args: readonly string[],
    folder: string,
    input = '',
    variables: Readonly<Record<string, string>> = {},
  ): Promise<CommandResult> {
    const canRunInProcess =
      IN_PROCESS_COMMANDS.has(args[0] ?? '') && input === '' && Object.keys(variables).length === 0;
    if (canRunInProcess && !isRunningInProcess) return runInProcess(args, folder);
    return Command.runProgram(args, folder, input, variables);
  }

  /** Runs a command to completion in a process of its own, which also tests the built program. */
  static async runProgram(
    args: readonly string[],
    folder: string,
    input = '',
    variables: Readonly<Record<string, string>> = {},
    program = BIN,
  ): Promise<CommandResult> {
    const command = new Command(args, folder, program, variables);
    command.#child.stdin?.end(input);
    try {
      const end = await within(`conclave ${args.join(' ')} ended`, command.ended);
      return { ...end, stdout: command.stdout, stderr: command.stderr };
    } finally {
      command.kill();
    }
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  get isOver(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
  }

  /** Waits until standard output matches the pattern, and resolves with the match. */
  untilPrinted(pattern: RegExp): Promise<RegExpExecArray> {
    return until(`${pattern} is printed`, () => {
      const match = pattern.exec(this.stdout);
      if (match !== null) return match;
      if (this.isOver) throw new Error(`ended before it printed ${pattern}:\n${this.stdout}${this.stderr}`);
      return undefined;
    });
  }

  /** Writes a line to standard input. */
  type(line: string): void {
    this.#child.stdin?.write(`${line}\n`);
  }

  signal(signal: NodeJS.Signals): void {
    if (!this.isOver) this.#child.kill(signal);
  }

  kill(): void {
    this.signal('SIGKILL');
  }
}

/** Only one command at a time can use this process's working directory and output streams. */
let isRunningInProcess = false;

async function runInProcess(args: readonly string[], folder: string): Promise<CommandResult> {
  isRunningInProcess = true;
  const before = process.cwd();
  const outputs = [process.stdout, process.stderr].map(capture);
  process.chdir(folder);
  try {
    const code = await within(`conclave ${args.join(' ')} ended`, run(['node', 'conclave', ...args]));
    const [stdout = '', stderr = ''] = outputs.map(({ text }) => text());
    return { code, signal: null, stdout, stderr };
  } finally {
    process.chdir(before);
    for (const { restore } of outputs) restore();
    isRunningInProcess = false;
  }
}

/** Captures the writes to one of this process's streams, until `restore` is called. */
function capture(stream: NodeJS.WriteStream) {
  let text = '';
  const write = vi.spyOn(stream, 'write').mockImplementation((chunk, ...rest) => {
    text += typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString();
    const written = rest.at(-1);
    if (typeof written === 'function') process.nextTick(written);
    return true;
  });
  return { text: () => text, restore: () => write.mockRestore() };
}

import { spawn, type ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { vi } from 'vitest';
import { run } from '../../src/cli/main.ts';
import { until, within } from './until.ts';

/** Also how the program names itself in a folder where npx would not find it. */
export const BIN = fileURLToPath(new URL('../../bin/conclave.js', import.meta.url));
/** They ask or tell a cluster something, and end. To start a process for one takes longer than that. */
const BRIEF: ReadonlySet<string> = new Set([
  'backup',
  'doctor',
  'init',
  'keys',
  'limits',
  'members',
  'people',
  'schema',
  'secret',
  'snapshot',
  'status',
  'transfer',
]);

export interface CommandEnd {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface CommandResult extends CommandEnd {
  readonly stdout: string;
  readonly stderr: string;
}

/** `conclave …` as a person or a script runs it: a process of its own, with its outputs kept. */
export class Command {
  readonly ended: Promise<CommandEnd>;
  stdout = '';
  stderr = '';
  readonly #child: ChildProcess;

  /**
   * @param folder the folder in which the command is typed.
   * @param program another one than this project's, by its file.
   * @param variables of the environment, besides those of this process.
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

  /** Runs a command to its end: a brief one in this process, if nothing is typed into it. */
  static async run(
    args: readonly string[],
    folder: string,
    input = '',
    variables: Readonly<Record<string, string>> = {},
  ): Promise<CommandResult> {
    const isBrief = BRIEF.has(args[0] ?? '') && input === '' && Object.keys(variables).length === 0;
    if (isBrief && !isRunningHere) return runHere(args, folder);
    const command = new Command(args, folder, BIN, variables);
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

  /** Waits until its standard output holds this, and resolves with the match. */
  untilPrinted(pattern: RegExp): Promise<RegExpExecArray> {
    return until(`${pattern} is printed`, () => {
      const match = pattern.exec(this.stdout);
      if (match !== null) return match;
      if (this.isOver) throw new Error(`ended before it printed ${pattern}:\n${this.stdout}${this.stderr}`);
      return undefined;
    });
  }

  /** Types a line into it. */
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

/** The folder and the outputs of this process are those of one command at a time. */
let isRunningHere = false;

async function runHere(args: readonly string[], folder: string): Promise<CommandResult> {
  isRunningHere = true;
  const before = process.cwd();
  const outputs = [process.stdout, process.stderr].map(recorded);
  process.chdir(folder);
  try {
    const code = await within(`conclave ${args.join(' ')} ended`, run(['node', 'conclave', ...args]));
    const [stdout = '', stderr = ''] = outputs.map(({ text }) => text());
    return { code, signal: null, stdout, stderr };
  } finally {
    process.chdir(before);
    for (const { giveBack } of outputs) giveBack();
    isRunningHere = false;
  }
}

/** Keeps what is written to a stream of this process until it is given back. */
function recorded(stream: NodeJS.WriteStream) {
  let text = '';
  const write = vi.spyOn(stream, 'write').mockImplementation((chunk, ...rest) => {
    text += typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString();
    const written = rest.at(-1);
    if (typeof written === 'function') process.nextTick(written);
    return true;
  });
  return { text: () => text, giveBack: () => write.mockRestore() };
}

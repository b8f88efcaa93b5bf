/*
 * Performs the `docker` and `docker compose` commands of docs/guides/containers.md on an `Engine`. It throws
 * for a command or option that it does not know. Ports are not published, and nothing restarts by itself.
 */

import { readFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { parse } from 'yaml';
import type { Container, ContainerOptions, Engine, Redirection } from './engine.ts';

interface Service extends ContainerOptions {
  readonly depends_on?: Readonly<Record<string, unknown>>;
}

/** The options that the guide uses. Those that change nothing here, such as `--publish`, are ignored. */
const WITH_VALUE = [
  '--name',
  '--restart',
  '--publish',
  '--volume',
  '--env',
  '--entrypoint',
  '--log-driver',
  '--log-opt',
];
const WITHOUT_VALUE = [
  '--detach',
  '--rm',
  '--interactive',
  '-T',
  '--build',
  '--no-deps',
  '--stop',
  '--force',
];

/** A command's options with their values, and the words that follow them. */
interface Arguments {
  readonly options: ReadonlyMap<string, readonly string[]>;
  readonly words: readonly string[];
}

function parseArguments(all: readonly string[]): Arguments {
  const options = new Map<string, readonly string[]>();
  const words = [...all];
  while (words[0]?.startsWith('-') === true) {
    const option = words.shift() ?? '';
    if (![...WITH_VALUE, ...WITHOUT_VALUE].includes(option)) throw new Error(`unknown option ${option}`);
    const values = WITH_VALUE.includes(option) ? words.splice(0, 1) : [];
    options.set(option, [...(options.get(option) ?? []), ...values]);
  }
  return { options, words };
}

/** The entry point and the command that `run` gives a container. The first word is the image or service. */
function overridesOf({ options, words: [, ...command] }: Arguments): ContainerOptions {
  const entrypoint = options.get('--entrypoint');
  return { ...(entrypoint && { entrypoint }), ...(command.length > 0 && { command }) };
}

export class Docker {
  readonly #engine: Engine;
  readonly #folder: string;
  readonly #services: Readonly<Record<string, Service>>;
  readonly #containers = new Map<string, Container>();

  /**
   * @param folder the folder with compose.yaml, in which the commands are typed.
   * @param variables what its `.env` would set.
   */
  constructor(engine: Engine, folder: string, variables: Readonly<Record<string, string>> = {}) {
    this.#engine = engine;
    this.#folder = folder;
    const compose = readFileSync(join(folder, 'compose.yaml'), 'utf8').replaceAll(
      /\$\{(\w+):-(.*?)\}/g,
      (_, name: string, byDefault: string) => variables[name] ?? byDefault,
    );
    this.#services = (parse(compose, { merge: true }) as { services: Record<string, Service> }).services;
  }

  /** The container with this name, or of this service. */
  container(name: string): Container {
    const container = this.#containers.get(name);
    if (container === undefined) throw new Error(`no container ${name}`);
    return container;
  }

  /**
   * Runs the commands of a line, which `&&` joins, and resolves with their output if they succeed. It ignores
   * `umask`, and `$(date …)` gives the word `DATE`, by which the guide refers to it.
   */
  async type(line: string): Promise<string> {
    const commands = line.replace(/^\(umask 077 && (.*)\)$/, '$1').replaceAll(/\$\(date [^)]*\)/g, 'DATE');

    let output = '';
    for (const command of commands.split(' && ')) output += await this.#perform(command);
    return output;
  }

  /** Runs one command, which may end in `< FILE` or `> FILE`. */
  async #perform(line: string): Promise<string> {
    // In `docker compose exec -T n1 ls > out`, the verb is `compose exec`, and the rest is ` -T n1 ls`.
    // Arguments are split at spaces, and cannot be quoted.
    const [, verb = '', rest = '', arrow, file = ''] =
      /^docker ((?:compose |volume )?\w+)(.*?)(?: ([<>]) (\S+))?$/.exec(line) ?? [];
    const args = parseArguments(rest.split(' ').slice(1));
    const [name = '', ...command] = args.words;
    const redirection =
      arrow === undefined ? {} : { [arrow === '<' ? 'input' : 'output']: join(this.#folder, file) };

    switch (verb) {
      case 'exec':
      case 'compose exec':
        return this.container(name).exec(command, redirection).succeed();
      case 'run':
        return this.#run(args, redirection);
      case 'compose run':
        await this.#runDependencies(name);
        return this.#runOnce({ ...this.#service(name), ...overridesOf(args) }, redirection);
      case 'compose up':
        await this.#up(args);
        return '';
      case 'stop':
      case 'compose stop':
        await Promise.all(this.#namedOrAll(args).map((each) => this.#stop(each)));
        return '';
      case 'compose restart':
        await this.#stop(name);
        await this.#up(args);
        return '';
      case 'rm':
      case 'compose rm':
        if (args.options.has('--stop')) await this.#stop(name);
        if (this.container(name).isRunning) throw new Error(`${name} is running`);
        this.#containers.delete(name);
        return '';
      case 'volume rm':
        this.#engine.removeVolume(name);
        return '';
      default:
        throw new Error(`unknown command: ${line}`);
    }
  }

  async #run(args: Arguments, redirection: Redirection): Promise<string> {
    if (args.words[0] !== 'conclave') throw new Error(`no image ${args.words[0]}`);
    const options = {
      volumes: args.options.get('--volume') ?? [],
      environment: args.options.get('--env') ?? [],
      ...overridesOf(args),
    };
    if (!args.options.has('--detach')) return this.#runOnce(options, redirection);

    const [name = ''] = args.options.get('--name') ?? [];
    if (this.#containers.has(name)) throw new Error(`the name ${name} is in use`);
    this.#containers.set(name, await this.#engine.start(options));
    return '';
  }

  /** Starts a container, and resolves with its output once it has ended successfully. */
  async #runOnce(options: ContainerOptions, redirection: Redirection = {}): Promise<string> {
    return (await this.#engine.start(options, redirection)).main.succeed();
  }

  /** Starts the nodes. One that runs is replaced, as after a new build. */
  async #up(args: Arguments): Promise<void> {
    for (const name of this.#namedOrAll(args)) {
      if (!args.options.has('--no-deps')) await this.#runDependencies(name);
      await this.#stop(name);
      this.#containers.set(name, await this.#engine.start(this.#service(name)));
    }
  }

  async #runDependencies(name: string): Promise<void> {
    for (const dependency of Object.keys(this.#service(name).depends_on ?? {}))
      await this.#runOnce(this.#service(dependency));
  }

  /** Stops a container if it runs. Throws unless it shuts down cleanly. */
  async #stop(name: string): Promise<void> {
    const container = this.#containers.get(name);
    if (container?.isRunning !== true) return;
    const code = await container.stop('SIGTERM');
    if (code !== 0) throw new Error(`${name} ended with ${code}:\n${container.main.output}`);
  }

  /** The names that a command was given, or else the nodes. */
  #namedOrAll({ words }: Arguments): readonly string[] {
    return words.length > 0 ? words : Object.keys(this.#services).filter((name) => /^n\d$/.test(name));
  }

  /** A service with its relative paths resolved, and its volumes named after the folder. */
  #service(name: string): Service {
    const service = this.#services[name];
    if (service === undefined) throw new Error(`no service ${name}`);
    const volumes = (service.volumes ?? []).map((volume) =>
      volume.startsWith('.') ? resolve(this.#folder, volume) : `${basename(this.#folder)}_${volume}`,
    );
    return { ...service, volumes };
  }
}

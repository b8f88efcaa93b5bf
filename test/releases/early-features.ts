/* Builds today's state machine with one feature switched on a version too early. */

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { compileFunction } from 'node:vm';
import { build, type Plugin } from 'esbuild';
import type { ReplayedFeature } from '../../src/chat/version-table.ts';
import type { ReleasedMachine } from './recorded-logs.ts';

type MachineClass = new () => ReleasedMachine;

/** Changes the table before any module reads it, because declarations copy their version when they load. */
const withEarlyFeature: Plugin = {
  name: 'early-feature',
  setup: (bundle) => {
    bundle.onLoad({ filter: /[\\/]version-table\.ts$/ }, ({ path }) => ({
      contents: `${readFileSync(path, 'utf8')}\nif (earlyFeature !== null) VERSION_WITH[earlyFeature] -= 1;`,
      loader: 'ts',
    }));
  },
};

/**
 * Bundles the state machine into a function. Each call loads all of its modules anew, with that feature
 * early, or none for null.
 */
export async function compileMachine(): Promise<(early: ReplayedFeature | null) => MachineClass> {
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(new URL('../../src/chat/chat-machine.ts', import.meta.url))],
    write: false,
    bundle: true,
    format: 'iife',
    globalName: 'loaded',
    target: 'node26',
    tsconfigRaw: {},
    plugins: [withEarlyFeature],
  });

  const source = `'use strict';\n${outputFiles[0]!.text}\nreturn loaded.ChatMachine;`;
  return compileFunction(source, ['earlyFeature']) as (early: ReplayedFeature | null) => MachineClass;
}

import { InvalidArgumentError } from 'commander';
import type { Level } from './measure.ts';
import { LOAD_KINDS, type LoadKindName } from './system/system.ts';

const USUAL_CONNECTIONS = 16;

/**
 * Parses a list such as `1,16,256/256`. Each level is `IN_FLIGHT[/CONNECTIONS]`. Connections default to 16,
 * and never exceed the messages in flight.
 */
export function parseLevels(text: string): readonly Level[] {
  return text.split(',').map((part) => {
    const [, inFlight = '', connections] = /^([1-9]\d{0,5})(?:\/([1-9]\d{0,5}))?$/.exec(part) ?? [];
    if (inFlight === '') throw new InvalidArgumentError('Levels are numbers in flight, as in 1,64,256/256.');
    const outstanding = Number(inFlight);
    return {
      inFlight: outstanding,
      connections: Math.min(outstanding, Number(connections ?? USUAL_CONNECTIONS)),
    };
  });
}

/** Whether the level has the default number of connections. */
export const isUsual = ({ inFlight, connections }: Level): boolean =>
  connections === Math.min(inFlight, USUAL_CONNECTIONS);

/** How a level is named in tables: `1024`, or `256 over 256`. */
export function levelName(level: Level): string {
  const { inFlight, connections } = level;
  return isUsual(level) ? String(inFlight) : `${inFlight} over ${connections}`;
}

/** Parses a list of load kinds such as `leader,spread`. */
export function parseKinds(text: string): readonly LoadKindName[] {
  return text.split(',').map((name) => {
    if (!(name in LOAD_KINDS))
      throw new InvalidArgumentError(`Loads are ${Object.keys(LOAD_KINDS).join(', ')}.`);
    return name as LoadKindName;
  });
}

export function parseCount(text: string): number {
  if (!/^[1-9]\d{0,8}$/.test(text)) throw new InvalidArgumentError('It is a whole number from 1.');
  return Number(text);
}

/** Parses comma-separated counts. */
export const parseCounts = (text: string): readonly number[] => text.split(',').map(parseCount);

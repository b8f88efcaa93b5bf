import { ndjsonTrace as write, type Traced } from '../../../src/raft/checker/ndjson-trace.ts';
import type { Happening, Told } from './story.ts';

const isTraced = (happening: Happening): happening is Happening & Traced =>
  happening.kind === 'core-made' || happening.kind === 'core-step' || happening.kind === 'ended';

/** The steps of the cores in a run, in the format of ../trace/README.md. */
export const ndjsonTrace = (told: readonly Told[]): string =>
  write(told.flatMap(({ atUs, happening }) => (isTraced(happening) ? [{ atUs, happening }] : [])));

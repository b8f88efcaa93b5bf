import type { TraceStep } from '../../../src/raft/checker/trace-file.ts';
import { Tracer } from '../../../src/raft/checker/tracer.ts';
import { nodeOf } from '../../../src/raft/driver/node-core.ts';
import { decodeMembers } from '../../../src/raft/driver/members-payload.ts';
import type { RunEvent, RecordedEvent } from './event-log.ts';

/** A run as one JSON object a line, in the format of ../trace/README.md. */
export function ndjsonTrace(recorded: readonly RecordedEvent[]): string {
  const tracer = new Tracer(decodeMembers, nodeOf);
  const stepOf = (happening: RunEvent): TraceStep | null => {
    if (happening.kind === 'core-made') return tracer.start(happening.node, happening.start);
    if (happening.kind === 'core-step') return tracer.step(happening.node, happening.step);
    return happening.kind === 'ended' ? tracer.crash(happening.node, happening.why) : null;
  };
  const lines = recorded.flatMap(({ atUs, happening }) => {
    const step = stepOf(happening);
    return step === null ? [] : [step.cause, ...step.events].map((line) => JSON.stringify({ atUs, ...line }));
  });
  return `${lines.join('\n')}\n`;
}

import { writeFileSync } from 'node:fs';
import type { NodeId } from '../ordered-log/index.ts';
import { revived } from '../raft/core/copy.ts';
import type { Recording } from '../raft/driver/flight-recorder.ts';
import { askCluster, operatorWays, type ClusterOptions } from './ask-cluster.ts';
import { askHttp } from './ask-node.ts';
import { CliError, EXIT, complain, say } from './output.ts';
import { judge } from './replay/judge.ts';
import { pageOf } from './replay/page.ts';
import { runAgain, type Stretch } from './replay/run-again.ts';
import { lastElection } from './replay/story.ts';
import { timeLineOf } from './replay/time-line.ts';

const TIMEOUT_MS = 10_000;
const MOST_BYTES = 2 ** 28;

/** `conclave replay`: writes a page that tells the last election step by step. */
export async function replayCommand(file: string, options: ClusterOptions): Promise<number> {
  const ways = operatorWays(options);
  const { answers, members } = await askCluster(options, ways);
  const stretches = await Promise.all(
    answers.map(async ({ node, kind }): Promise<Stretch | undefined> => {
      const at = members.find(({ id }) => id === node)?.http;
      if (kind === 'down' || at === undefined) return undefined;
      const reply = await askHttp(at, '/recording', { timeoutMs: TIMEOUT_MS, ways, mostBytes: MOST_BYTES });
      if (reply.status !== 200)
        throw new CliError(`${node} did not give out its recording (status ${reply.status}).`);
      const recording = JSON.parse(JSON.stringify(reply.exactJson()), revived) as Recording;
      return aroundLastElection(runAgain(node, recording));
    }),
  );
  const recorded = stretches.filter((stretch) => stretch !== undefined);
  const timeLine = timeLineOf(recorded);
  const judgement = judge(recorded, timeLine);
  const story = lastElection(timeLine, judgement, members.map(({ id }) => id as NodeId).toSorted());
  if (story === null) throw new CliError('no node remembers an election.');
  writeFileSync(file, pageOf(story, recorded, judgement, timeLine.offsets));
  const different = recorded.filter(({ different }) => different > 0).map(({ node }) => node);
  if (different.length > 0)
    complain(`warning: run again, the core of ${different.join(', ')} came to another state`);
  say(`${file}: how ${story.after.leader} came to lead term ${story.after.term}.`);
  return EXIT.ok;
}

/** A recording has a gap if much has happened since. */
const aroundLastElection = (stretches: readonly Stretch[]): Stretch | undefined =>
  stretches.findLast(({ steps }) => steps.some(({ before, after }) => before.term !== after.term)) ??
  stretches.at(-1);

import type { Effect } from '../../raft/core/effect.ts';
import type { Message } from '../../raft/core/messages.ts';
import { nodeOf } from '../../raft/driver/node-core.ts';
import type { Step } from './run-again.ts';

/** A step of an election, for people who have not read the paper. */
export interface Explained {
  readonly phase: 'silence' | 'asking' | 'voting' | 'leading';
  readonly what: string;
  readonly why: string;
  /** `§5.2` of the Raft paper, or `D §9.6` of Ongaro's dissertation. */
  readonly section: string;
}

type Sent<Kind extends Message['kind']> = Extract<Message, { kind: Kind }>;

const sentIn = <Kind extends Message['kind']>(step: Step, kind: Kind): Sent<Kind> | undefined =>
  step.effects.flatMap((effect) =>
    effect.kind === 'send' && effect.message.kind === kind ? [effect.message as Sent<Kind>] : [],
  )[0];

/** Null: it is no part of an election, or nothing followed from it. `noop`: index of the first entry of the new leader. */
export function explain(step: Step, noop: number): Explained | null {
  const { node, input, before, after } = step;
  const role = step.effects.find(
    (effect): effect is Extract<Effect, { kind: 'role-changed' }> => effect.kind === 'role-changed',
  );
  const majority = Math.floor(after.voters.length / 2) + 1;
  const votes = `${majority} of ${after.voters.length}`;
  if (role?.role === 'leader')
    return {
      phase: 'leading',
      what: `${node} has ${votes} votes: it leads term ${after.term}`,
      why: `It begins its term with an empty entry, number ${after.log}, and sends it to all. That also tells them who leads.`,
      section: '§5.2',
    };
  if (role?.reason === 'asked-to-take-over')
    return {
      phase: 'voting',
      what: `${before.leader} asks ${node} to take over, and it stands for election in term ${after.term}`,
      why: 'It has the whole log, so it need not ask first whether it could win.',
      section: 'D §3.10',
    };
  if (role?.role === 'candidate')
    return {
      phase: 'voting',
      what: `${node} could win, so it stands for election in term ${after.term}`,
      why: `${votes} would vote for it, itself included. It votes for itself, and writes that to its disk before it asks anybody.`,
      section: '§5.2',
    };
  if (role?.role === 'pre-candidate') return asks(step, role.reason);
  switch (input.kind) {
    case 'persisted':
      return persisted(step, noop);
    case 'receive':
      return receives(step, nodeOf(input.from), input.message, noop);
    default:
      return before.commit < noop && after.commit >= noop ? commits(step, noop) : null;
  }
}

function asks({ node, input, before }: Step, reason: string): Explained {
  const harmless = `That changes nothing yet: term ${before.term} goes on, and nobody is disturbed.`;
  if (input.kind === 'leader-suspected')
    return {
      phase: 'asking',
      what: `${node} finds ${nodeOf(input.leader)} gone, and asks: would you vote for me?`,
      why: `The connection broke, and a new one was refused, so it need not wait for its timer. ${harmless}`,
      section: 'D §9.6',
    };
  return {
    phase: 'asking',
    what: `${node} asks: would you vote for me?`,
    why: `${reason === 'leader-lost' ? `It has not heard ${before.leader} for a whole election timeout.` : 'Its timer ran out, and there is still no leader.'} ${harmless}`,
    section: 'D §9.6',
  };
}

function persisted(step: Step, noop: number): Explained | null {
  const { node, after } = step;
  if (sentIn(step, 'request-vote') !== undefined)
    return {
      phase: 'voting',
      what: `${node} asks for votes in term ${after.term}`,
      why: 'Its vote for itself is on its disk now: even after a crash it cannot vote for somebody else in this term.',
      section: '§5.2',
    };
  if (sentIn(step, 'request-vote-response')?.granted === true)
    return {
      phase: 'voting',
      what: `${node} tells ${after.vote} of its vote`,
      why: 'Not before the vote is on its disk.',
      section: '§5.2',
    };
  const accepted = sentIn(step, 'append-entries-accepted');
  if (accepted !== undefined && accepted.matchIndex >= noop && step.before.durable < noop)
    return {
      phase: 'leading',
      what: `${node} has entry ${noop} on its disk, and says so`,
      why: 'With it, its log is the same as that of the leader.',
      section: '§5.3',
    };
  return step.before.commit < noop && after.commit >= noop ? commits(step, noop) : null;
}

function commits({ node, before, after }: Step, noop: number): Explained {
  const older = noop - before.commit - 1;
  const rest =
    older === 0
      ? ''
      : ` With it the ${older === 1 ? 'entry' : `${older} entries`} before it, which the old leader had left unfinished.`;
  return after.role === 'leader'
    ? {
        phase: 'leading',
        what: `Entry ${noop} is committed: ${node} takes messages again`,
        why: `A majority has it on disk, so it can never be lost.${rest}`,
        section: '§5.4.2',
      }
    : {
        phase: 'leading',
        what: `${node} learns that entry ${noop} is committed`,
        why: 'It may now show people everything up to there.',
        section: '§5.3',
      };
}

function receives(step: Step, from: string, message: Message, noop: number): Explained | null {
  const { node, before, after } = step;
  if (message.kind === 'pre-vote') {
    const answer = sentIn(step, 'pre-vote-response');
    if (answer === undefined) return null;
    if (answer.granted)
      return {
        phase: 'asking',
        what: `${node} would vote for ${from}`,
        why: `It hears no leader either, and the log of ${from} is as complete as its own.${before.role === 'pre-candidate' && after.role === 'follower' ? ` It wanted to lead itself, and lets ${from} go first.` : ''}`,
        section: 'D §9.6',
      };
    const holdsOn = before.leader !== null && message.nextTerm > before.term;
    return {
      phase: 'asking',
      what: `${node} would not vote for ${from}${holdsOn ? ' yet' : ''}`,
      why: holdsOn
        ? `It heard ${before.leader} a moment ago, and holds on to a leader that seems to live.`
        : `${from} asks about term ${message.nextTerm}, and this node is in term ${after.term} or has more entries.`,
      section: holdsOn ? 'D §4.2.3' : '§5.4.1',
    };
  }
  if (message.kind === 'request-vote') {
    if (after.vote === from && before.vote !== from)
      return {
        phase: 'voting',
        what: `${node} votes for ${from}`,
        why: `It has not voted in term ${after.term}, and the log of ${from} is as complete as its own. The vote goes to its disk first.`,
        section: '§5.4.1',
      };
    return sentIn(step, 'request-vote-response')?.granted === false
      ? {
          phase: 'voting',
          what: `${node} does not vote for ${from}`,
          why:
            after.vote === null
              ? 'It still hears a leader, or has more entries.'
              : `Its vote of term ${after.term} is ${after.vote}'s.`,
          section: '§5.2',
        }
      : null;
  }
  if (message.kind === 'append-entries' && after.leader === from && before.leader !== from)
    return {
      phase: 'leading',
      what: before.role === 'leader' ? `${node} learns that ${from} leads now` : `${node} follows ${from}`,
      why: `Whoever speaks as leader of term ${after.term} has been elected. Both logs are the same up to entry ${message.prevLogIndex}, so it adds what is new.`,
      section: '§5.3',
    };
  return before.commit < noop && after.commit >= noop ? commits(step, noop) : null;
}

/** What stands at an arrow. */
export function inShort(message: Message): string {
  switch (message.kind) {
    case 'pre-vote':
      return 'would you?';
    case 'pre-vote-response':
      return message.granted ? 'yes' : 'no';
    case 'request-vote':
      return 'your vote?';
    case 'request-vote-response':
      return message.granted ? 'my vote' : 'no';
    case 'append-entries':
      return message.entries.length === 0
        ? 'compare'
        : `entry ${message.prevLogIndex + message.entries.length}`;
    case 'append-entries-accepted':
      return 'stored';
    case 'append-entries-rejected':
      return 'differs';
    case 'heartbeat':
      return `committed: ${message.commitIndex}`;
    case 'heartbeat-response':
      return 'heard';
    case 'read-index-request':
    case 'read-index-response':
      return 'read';
    case 'timeout-now':
      return 'take over';
    default:
      return message satisfies never;
  }
}

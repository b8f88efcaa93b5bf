import type { OrderedLog, ReadId } from '../../../src/base/ordered-log.ts';
import type { PipeContext } from '../../../src/transport/pipe/pipe-context.ts';
import { PipeService } from '../../../src/transport/pipe/pipe-service.ts';
import { RequestExceptions } from '../../../src/transport/request-exceptions.ts';

export interface ReadEvents {
  /** A read was requested. Any state from this moment on is recent enough for it. */
  readAsked(id: ReadId): void;
  /** The local replica may be read now. */
  readSafe(id: ReadId): void;
}

class FatalExceptions extends RequestExceptions {
  override report(): 'fatal' {
    return 'fatal';
  }
}

/** The real pipe service, which also reports its reads. */
export class WatchedService extends PipeService {
  readonly #events: ReadEvents;

  constructor(context: PipeContext, events: ReadEvents) {
    // An exception in a request ends the run, which is then reported with its seed.
    super({ ...context, exceptions: new FatalExceptions(), log: watched(context.log, events) });
    this.#events = events;
  }

  override readSafe(id: ReadId): void {
    this.#events.readSafe(id);
    super.readSafe(id);
  }
}

function watched(log: OrderedLog, events: ReadEvents): OrderedLog {
  return {
    submit: (command) => log.submit(command),
    withdraw: (id) => log.withdraw(id),
    leader: () => log.leader(),
    read: () => {
      const id = log.read();
      events.readAsked(id);
      return id;
    },
  };
}

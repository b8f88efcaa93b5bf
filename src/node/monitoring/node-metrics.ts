import type { DiskStall } from '../../disk/stall-watch.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import type { MetricsSource } from '../../transport/http/http-server.ts';
import { METRICS, renderMetrics, type MetricInputs } from './metrics.ts';
import type { NodeMeters } from './node-meters.ts';
import { countOpenFiles, processUsage, type DiskWatch } from './process-and-disk.ts';

type Counts = Pick<MetricInputs, 'raft' | 'pipe' | 'exceptions' | 'irc' | 'passwordHashes'>;

interface NodeMetricsParts extends Counts {
  readonly status: () => NodeStatus;
  readonly meters: () => NodeMeters;
  readonly disk: Pick<DiskWatch, 'status' | 'folderBytes'>;
  readonly diskStall: DiskStall;
}

/** Serves a node's `/metrics`. Between scrapes it only counts requests. */
export class NodeMetrics implements MetricsSource {
  readonly #parts: NodeMetricsParts;
  readonly #http = new Map<string, number>();

  constructor(parts: NodeMetricsParts) {
    this.#parts = parts;
  }

  async scrape(): Promise<{ readonly type: string; readonly text: string }> {
    const { status, meters, disk, diskStall, ...counts } = this.#parts;

    // Both need the thread pool, and a disk that hangs may block all of its threads.
    const [openFiles, folderBytes] = await diskStall
      .unlessStalled(() => Promise.all([countOpenFiles(), disk.folderBytes()]))
      .catch(() => [null, null] as const);

    const inputs = {
      ...counts,
      status: status(),
      http: this.#http,
      disk: disk.status,
      folderBytes,
      process: processUsage(openFiles),
      meters: meters(),
    };
    return renderMetrics(METRICS, inputs);
  }

  countResponse(status: number): void {
    const code = `${Math.floor(status / 100)}xx`;
    this.#http.set(code, (this.#http.get(code) ?? 0) + 1);
  }
}

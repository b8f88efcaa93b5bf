/* `renderMetrics` writes the Prometheus text format. `METRICS` defines all metrics of a node. */

import { describe, expect, it } from 'vitest';
import { BucketCounts } from '../../../src/node/monitoring/counts.ts';
import {
  METRICS,
  counter,
  renderMetrics,
  gauge,
  type Definition,
  type MetricInputs,
} from '../../../src/node/monitoring/metrics.ts';

const render = async (...definitions: readonly Definition[]): Promise<string> =>
  (await renderMetrics(definitions, {} as MetricInputs)).text;

describe('renderMetrics', () => {
  it('renders each metric with its HELP and TYPE lines', async () => {
    expect(
      await render(
        gauge('a', 'One.', () => 1.5),
        counter('b_total', 'Two.', () => 2),
      ),
    ).toBe(
      '# HELP a One.\n# TYPE a gauge\na 1.5\n\n# HELP b_total Two.\n# TYPE b_total counter\nb_total 2\n',
    );
  });

  it('omits a metric whose value is null', async () => {
    expect((await render(gauge('a', 'One.', () => null))).trim()).toBe('');
  });

  it('renders cumulative histogram buckets with inclusive bounds', async () => {
    const counts = new BucketCounts([1, 2]);
    for (const value of [0.5, 1, 2, 9]) counts.observe(value);
    const text = await render({ kind: 'histogram', name: 'h', help: 'Some.', read: () => counts });
    expect(text.trim().split('\n').slice(1)).toEqual([
      '# TYPE h histogram',
      'h_bucket{le="1"} 2',
      'h_bucket{le="2"} 3',
      'h_bucket{le="+Inf"} 4',
      'h_sum 12.5',
      'h_count 4',
    ]);
  });
});

describe('METRICS', () => {
  it('has unique names that follow the Prometheus conventions', () => {
    for (const { name, kind, help } of METRICS) {
      expect(name).toMatch(/^(conclave|process|nodejs)_[a-z0-9_]+$/);
      expect(name.endsWith('_total'), name).toBe(kind === 'counter' || kind === 'labelled-counter');
      expect(help).toMatch(/^[A-Z0-9].*\.$/);
    }
    const families = METRICS.map(({ name }) => name.replace(/_total$/, ''));
    expect(new Set(families).size).toBe(families.length);
  });
});

import { levelName } from '../levels.ts';
import { median } from '../load/summary.ts';
import type { Circumstances } from '../circumstances.ts';
import { figure, markdownTable } from '../report/table.ts';
import { shareOf, type FilesResult, type FilesSample } from './run-files.ts';

export function filesReport(
  { samples, uploadedBytes, elections }: FilesResult,
  { at, commit, machine, node }: Circumstances,
): string {
  const levels = [...new Set(samples.map(({ level }) => level))];
  const rows = levels.map((level) => {
    const own = samples.filter((sample) => sample.level === level);
    const of = (pick: (sample: FilesSample) => number): number => median(own.map(pick));
    return [
      levelName(level),
      figure(of(({ after }) => after.rate)),
      figure(of(({ uploading }) => uploading.rate)),
      shareOf(samples, level).toFixed(2),
      figure(of(({ after }) => after.p50Ms)),
      figure(of(({ uploading }) => uploading.p50Ms)),
      figure(of(({ after }) => after.p99Ms)),
      figure(of(({ uploading }) => uploading.p99Ms)),
    ];
  });
  const head = [
    'in flight',
    'alone /s',
    'uploading /s',
    'share',
    'alone ms',
    'uploading ms',
    'alone p99',
    'uploading p99',
  ];
  return [
    markdownTable(head, rows),
    '',
    `Medians of ${samples.length / Math.max(1, levels.length)} rounds; "share" is that of the rate beside an upload in the mean of those just before and after it. ${Math.round(uploadedBytes / 1e6)} MB were uploaded, with ${elections} elections. ${at}, commit ${commit}, Node ${node}, ${machine}.`,
  ].join('\n');
}

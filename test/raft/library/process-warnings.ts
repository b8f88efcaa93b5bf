import { onTestFinished, vi } from 'vitest';

/** Collects the process warnings of the current test, as `code: message`, instead of printing them. */
export function collectProcessWarnings(): string[] {
  const warnings: string[] = [];
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation((message, options) => {
    warnings.push(`${options?.code}: ${String(message)}`);
  });

  onTestFinished(() => spy.mockRestore());
  return warnings;
}

import { expect, it, onTestFinished, vi } from 'vitest';
import { rawLine } from '../../../../src/client/request-lines.ts';
import { CodePrompt } from '../../../../src/web/chat/session/code-prompt.ts';

it('closes an abandoned enrolment, which holds the password', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const prompt = new CodePrompt();

  const reply = prompt.ask('enrol', 'ann', rawLine('0|ann123|secret'), () =>
    Promise.reject(new Error('was sent')),
  );
  expect(prompt.request.value).toMatchObject({ use: 'enrol' });

  vi.runAllTimers();
  expect([await reply, prompt.request.value]).toEqual([null, null]);
});

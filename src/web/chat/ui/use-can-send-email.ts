import { useState } from 'preact/hooks';
import { fetchPageSetting, pageSetting } from '../session/page-parameters.ts';
import { useAsyncEffect } from './async-effect.ts';

/** Whether the chat has a mail server. It asks a node, because an operator may just have set one up. */
export function useCanSendEmail(): boolean {
  const [setting, setSetting] = useState(pageSetting('mail'));
  useAsyncEffect([], async () => setSetting(await fetchPageSetting('mail')));
  return setting !== null;
}

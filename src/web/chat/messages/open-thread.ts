import { useCallback, useEffect, useState } from 'preact/hooks';
import { useIsMounted } from '../ui/async-effect.ts';

/** Why a thread was opened, if not just for reading. */
export interface ThreadPurpose {
  /** The ID of the reply to scroll to. */
  readonly replyId?: number;
  /** Set if the user wants to reply. The composer then takes the focus, even on a phone. */
  readonly shouldFocusComposer?: true;
}

export interface OpenThread {
  /** The ID of the thread's first message; 0 if no thread is open. */
  readonly rootId: number;
  readonly purpose: ThreadPurpose;
  readonly open: (rootId: number, purpose?: ThreadPurpose) => void;
  readonly close: () => void;
}

/** The `history.state` of a browser history entry in which a thread is open. */
export interface ThreadEntry {
  /** The ID of the thread's first message. */
  readonly thread?: number;
  /** The reply to scroll to, until the thread has opened. */
  readonly replyId?: number;
  /**
   * Whether replies stay in the thread by default. It is stored because, after a reload, the page cannot
   * determine it until it is connected.
   */
  readonly hasComments?: boolean;
}

export const threadEntry = (): ThreadEntry => (history.state as ThreadEntry | null) ?? {};

function currentThread(): Pick<OpenThread, 'rootId' | 'purpose'> {
  const { thread = 0, replyId } = threadEntry();
  return { rootId: thread, purpose: replyId === undefined ? {} : { replyId } };
}

/**
 * Tracks the thread that is open beside the conversation. The thread has its own browser history entry, so
 * that a phone's back button closes it.
 */
export function useOpenThread(): OpenThread {
  const [thread, setThread] = useState(currentThread);
  useEffect(() => {
    const onPopState = (): void => setThread(currentThread());
    addEventListener('popstate', onPopState);
    return () => removeEventListener('popstate', onPopState);
  }, []);

  const isMounted = useIsMounted();
  const open = useCallback((rootId: number, purpose: ThreadPurpose = {}): void => {
    // The user may have left the conversation while the thread's first message was being found.
    if (!isMounted()) return;

    // A second thread takes the entry of the first, so that going back once closes it.
    if (currentThread().rootId > 0) history.replaceState({ ...threadEntry(), thread: rootId }, '');
    else history.pushState({ thread: rootId }, '');
    setThread({ rootId, purpose });
  }, []);

  return { ...thread, open, close: () => history.back() };
}

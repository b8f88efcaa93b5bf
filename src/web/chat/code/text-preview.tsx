/* Shows the beginning of a text file in its message. The file is read when the preview nears the view. */

import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { FileAddress } from '../../../chat/text/file-address.ts';
import { say } from '../i18n/say.ts';
import { connectionCount } from '../session/connection.ts';
import { useStore } from '../session/store.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';
import { Code, CopyButton, FoldButton } from './code-block.tsx';
import { measureCode, useFolding } from './folding.ts';
import { useHasBeenNear } from './in-view.ts';
import { usePreviewRows } from './preview-rows.ts';
import { extensionOf, readBeginning, type Beginning } from './text-file.ts';

interface TextPreviewProps {
  readonly file: FileAddress;
  /** The file's URL on every node. Empty while the page waits for its key. */
  readonly addresses: readonly string[];
  /** Called if the file turns out not to be text. */
  readonly onBinary: () => void;
}

export function TextPreview(props: TextPreviewProps): JSX.Element {
  const { file } = props;
  const block = useRef<HTMLDivElement>(null);
  const beginning = useBeginning(props, useHasBeenNear(block));
  const [isUnfolded, toggle] = useFolding(block, file.id);

  // PowerShell's tables begin with empty lines, which would fill the preview.
  const code = beginning?.kind === 'text' ? beginning.text.replace(/^\n+/, '').trimEnd() : '';
  const size = measureCode(code);
  const rows = usePreviewRows(block, file, beginning?.kind === 'text' ? size.rows : null);

  const renderContent = (): JSX.Element => {
    if (beginning === null) return <p dir="auto">{say('loading')}</p>;
    if (beginning.kind === 'undecodable') return <p dir="auto">{say('textNotUtf8')}</p>;
    if (beginning.kind !== 'text') return <p dir="auto">{say('textNotReachable')}</p>;

    const { text, isWhole } = beginning;
    const isLong = !isWhole || size.wraps || size.rows > rows;
    const unfoldLabel = say(isWhole ? 'showAll' : 'showMore');
    return (
      <>
        <Code code={code} language={extensionOf(file.name)} />
        {isWhole && <CopyButton text={text} />}
        {!isWhole && isUnfolded && <p dir="auto">{say('fileGoesOn')}</p>}
        {isLong && <FoldButton label={isUnfolded ? say('showLess') : unfoldLabel} onClick={toggle} />}
      </>
    );
  };

  // The notice about the encoding is as high as its words, whatever the size of the file.
  const isFolded = !isUnfolded && beginning?.kind !== 'undecodable';
  return (
    <div
      ref={block}
      class={`code-block file-text ${isFolded ? 'folded' : ''}`}
      style={{ '--rows': rows }}
      dir="ltr"
    >
      {renderContent()}
    </div>
  );
}

/** Returns null until the file is read. An unreachable file is tried again whenever the page reconnects. */
function useBeginning({ file, addresses, onBinary }: TextPreviewProps, isWanted: boolean): Beginning | null {
  const [beginning, setBeginning] = useState<Beginning | null>(null);
  const connections = useStore(connectionCount);

  useAsyncEffect([isWanted, connections, addresses[0]], async (isCurrent) => {
    const isRead = beginning !== null && beginning.kind !== 'unreachable';
    if (!isWanted || isRead || addresses.length === 0) return;

    const found = await readBeginning(addresses, extensionOf(file.name));
    if (!isCurrent()) return;
    if (found.kind === 'binary') onBinary();
    else setBeginning(found);
  });
  return beginning;
}

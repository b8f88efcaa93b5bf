/**
 * Runs in the page: scrolls until this text is seen. `most`: messages that were drawn at one time. `jumps`: how often one that was seen moved when others
 * came.
 */
export async function readOn({ text, by }: { readonly text: string; readonly by: number }): Promise<{
  readonly most: number;
  readonly jumps: number;
}> {
  const scroller = document.querySelector('.scroller') as HTMLElement;
  const frame = (): Promise<unknown> => new Promise(requestAnimationFrame);
  let most = 0;
  let jumps = 0;
  const isSeen = (row: Element): boolean => {
    const { top, bottom } = row.getBoundingClientRect();
    return row.textContent === text && bottom > 0 && top < innerHeight;
  };
  let grown = { height: 0, atMs: 0 };
  while (![...scroller.querySelectorAll('.text')].some(isSeen)) {
    if (scroller.scrollHeight > grown.height) grown = { height: scroller.scrollHeight, atMs: Date.now() };
    if (Date.now() - grown.atMs > 120_000)
      throw new Error(`The page stopped loading lines before "${text}".`);
    scroller.scrollBy(0, by);
    await frame();
    const seen = [...scroller.querySelectorAll('.message')].find(
      (row) => row.getBoundingClientRect().top > 200,
    );
    const before = seen?.getBoundingClientRect().top ?? 0;
    const place = scroller.scrollTop;
    await frame();
    // The scroller counts from its end: what comes below changes its place.
    const isStill = (by > 0 || scroller.scrollTop === place) && seen?.isConnected === true;
    if (isStill && Math.abs(seen.getBoundingClientRect().top - before) > 1) jumps += 1;
    most = Math.max(most, scroller.querySelectorAll('.message').length);
  }
  return { most, jumps };
}

/**
 * Runs in the page. Scrolls by `stepPx` per step until a message with this text is visible.
 * Returns `maxRows`, the peak number of rendered messages, and `jumps`, how often a visible message moved
 * because others were loaded.
 */
export async function scrollToText({
  text,
  stepPx,
}: {
  readonly text: string;
  readonly stepPx: number;
}): Promise<{
  readonly maxRows: number;
  readonly jumps: number;
}> {
  const scroller = document.querySelector('.scroller') as HTMLElement;
  const frame = (): Promise<unknown> => new Promise(requestAnimationFrame);
  let maxRows = 0;
  let jumps = 0;
  const isTargetVisible = (row: Element): boolean => {
    const { top, bottom } = row.getBoundingClientRect();
    return row.textContent === text && bottom > 0 && top < innerHeight;
  };
  let lastGrowth = { height: 0, atMs: 0 };
  while (![...scroller.querySelectorAll('.text')].some(isTargetVisible)) {
    if (scroller.scrollHeight > lastGrowth.height)
      lastGrowth = { height: scroller.scrollHeight, atMs: Date.now() };
    if (Date.now() - lastGrowth.atMs > 120_000)
      throw new Error(`The page stopped loading lines before "${text}".`);
    scroller.scrollBy(0, stepPx);
    await frame();
    const anchor = [...scroller.querySelectorAll('.message')].find(
      (row) => row.getBoundingClientRect().top > 200,
    );
    const before = anchor?.getBoundingClientRect().top ?? 0;
    const scrollTop = scroller.scrollTop;
    await frame();
    // scrollTop counts from the bottom, so it also changes when rows are added below while scrolling down.
    const isStill = (stepPx > 0 || scroller.scrollTop === scrollTop) && anchor?.isConnected === true;
    if (isStill && Math.abs(anchor.getBoundingClientRect().top - before) > 1) jumps += 1;
    maxRows = Math.max(maxRows, scroller.querySelectorAll('.message').length);
  }
  return { maxRows, jumps };
}

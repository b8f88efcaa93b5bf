/** The most authors that a thread's summary names, whether a node or the page computes it. */
export const MAX_REPLIERS = 4;

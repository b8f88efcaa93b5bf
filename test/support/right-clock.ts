/** The common clock of a cluster whose clocks are right. */
export const RIGHT_CLOCK = { nowMs: (): number => Date.now(), skewMs: 0 };

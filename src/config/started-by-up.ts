/* How a node knows that `conclave up` started it. Only the web pages differ then: they suggest a failover. */

/** The environment variables that `conclave up` adds for its nodes. */
export const UP_VARIABLES = { CONCLAVE_STARTED_BY: 'up' } as const;

export const isStartedByUp = (): boolean =>
  process.env['CONCLAVE_STARTED_BY'] === UP_VARIABLES.CONCLAVE_STARTED_BY;

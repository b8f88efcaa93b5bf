/** WebDriver's codes for special keys (W3C WebDriver, "Keyboard actions"). */
export const KEYS = { Enter: '\uE007', Escape: '\uE00C', ArrowUp: '\uE013' } as const;

/** The WebDriver actions that type this text, one key after the other. */
export const keyActions = (text: string): readonly object[] => [
  {
    type: 'key',
    id: 'keyboard',
    actions: Array.from(text).flatMap((value) => [
      { type: 'keyDown', value },
      { type: 'keyUp', value },
    ]),
  },
];

import { useEffect, useRef, useState } from 'preact/hooks';

const POINTER_EVENTS = [
  'pointerdown',
  'pointerup',
  'pointercancel',
  'mousedown',
  'mouseup',
  'contextmenu',
  'scroll',
];

/**
 * Returns `value`, but delays its changes while the user presses or scrolls, and for `restMs` afterwards. A
 * layout that depends on the result does not move under a finger, which would then tap the wrong thing.
 * @param restMs null ignores presses and scrolling.
 * @param isPointedAt delays the changes too, for as long as it is true.
 */
export function useSteadyValue<Value>(value: Value, restMs: number | null, isPointedAt = false): Value {
  const [isHeld, setIsHeld] = useState(false);
  const steady = useRef(value);
  if (!isPointedAt && (!isHeld || restMs === null)) steady.current = value;

  useEffect(() => {
    setIsHeld(false);
    if (restMs === null) return undefined;

    let timer: ReturnType<typeof setTimeout> | undefined;
    let isPressed = false;
    // Mouse events count too, because a tap's come after `pointerup`, and move the focus. A swipe ends its
    // press with `pointercancel`, and then fires only `scroll`. So that event prolongs a hold. It never
    // starts one, because the page also scrolls by itself.
    const onEvent = ({ type }: Event): void => {
      if (type !== 'scroll') isPressed = type.endsWith('down');
      if (isPressed) setIsHeld(true);

      clearTimeout(timer);
      if (!isPressed) timer = setTimeout(() => setIsHeld(false), restMs);
    };

    for (const type of POINTER_EVENTS) addEventListener(type, onEvent, true);
    return () => {
      clearTimeout(timer);
      for (const type of POINTER_EVENTS) removeEventListener(type, onEvent, true);
    };
  }, [restMs]);
  return steady.current;
}

import { budgets } from '../../../src/chat/state/budgets.ts';
import { Dice } from './dice.ts';

const DEFAULTS = { ...budgets };
const KEYS = Object.keys(budgets) as readonly (keyof typeof budgets)[];

/**
 * Sets most budgets between 1 and twice their square root, so that a small chat reaches them. The others keep
 * their defaults, because one small budget can keep a query from reaching another.
 */
export function shrinkBudgets(seed: number): void {
  const dice = new Dice(seed);
  for (const key of KEYS) {
    const small = Math.round((2 * Math.sqrt(DEFAULTS[key])) ** (dice.below(100) / 100));
    budgets[key] = dice.oneIn(4) ? DEFAULTS[key] : Math.min(small, DEFAULTS[key]);
  }
}

export const restoreBudgets = (): void => void Object.assign(budgets, DEFAULTS);

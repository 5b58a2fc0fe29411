import { TextBudget } from './text-budget.ts';

it('is used up for good by what is too much, however little is asked for afterwards', () => {
  const budget = new TextBudget(10, (reason) => new RangeError(reason));
  expect([budget.take(10), budget.take(0), budget.take(1), budget.take(0)]).toEqual([true, true, false, false]);
  expect(() => {
    budget.spend(0);
  }).toThrow(new RangeError('expected at most 10 characters of output, over all steps'));
});
